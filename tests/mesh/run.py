"""Tries the service mesh from outside. Usage: run.py DROVER [CASE...]

A case is a function in cases_*.py that has a description. Each gets its agents in network, mount and PID namespaces of
its own, with no route out. It needs root, iptables, the CNI plugins and openssl; some need Traefik or Consul.
DROVER_PREVIOUS names the binary of the previous release, with which the cases about upgrades then begin.
"""

import importlib
import inspect
import os
import re
import shutil
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path

import rig
from basics import sh
from cluster import Mesh
from rig.cgroups import remove_cgroups
from rig.machines import APART

CASES = {
    name: case
    for file in sorted(Path(__file__).parent.glob("cases_*.py"))
    for name, case in vars(importlib.import_module(file.stem)).items()
    if inspect.isfunction(case) and case.__module__ == file.stem and case.__doc__
}


def run_apart(program: str, name: str, clean_up: rig.CleanUp) -> None:
    folder = tempfile.mkdtemp(prefix="mesh.")
    os.chmod(folder, 0o755)
    clean_up.callback(lambda: clean_up.failed or shutil.rmtree(folder))
    clean_up.callback(remove_cgroups, f"{Path(folder).name}-*")
    env = {key: value for key, value in os.environ.items() if not re.match("(?i)NOMAD_|CONSUL_|.*_proxy$", key)}
    words = [*APART, sys.executable, "-B", __file__, program, name]
    done = subprocess.run(words, env=env | {"MESH_DIR": folder}, capture_output=True, text=True, timeout=420)
    if done.returncode:
        raise rig.Failure(f"{done.stderr[-1500:]}The logs are in {folder}.")


drover = os.path.abspath(sys.argv[1])
if "MESH_DIR" in os.environ:
    # This also hides the machine's Docker engine, so that CNI plugins make the bridges.
    sh("mount -t tmpfs none /run; mount -t tmpfs none /var/lib")
    CASES[sys.argv[2]](Mesh(drover, os.environ["MESH_DIR"]))
else:
    rig.main({name: partial(run_apart, drover, name) for name in CASES}, sys.argv[2:])
