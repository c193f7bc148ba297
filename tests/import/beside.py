#!/usr/bin/env python3
"""Runs Nomad and Drover on one machine with the manual's settings, and checks that Drover changes nothing of Nomad's:
containers, cgroups, bridge, firewall rules, entries in Consul. Usage: beside.py DROVER, with NOMAD_BIN set."""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import estate
from machine import CONSUL, PAGE, ROOT, Machine, fetch, isolate, machine
from rig.wait import eventually

IMAGE, PAUSE = "beside:1", "beside-pause:1"
HTTPD = 'command = "/bin/busybox"\nargs = ["httpd", "-f", "-p", "8000", "-h", "/bin"]'
BRIDGED = (
    estate.ANY_CONSUL
    + """network {
  mode = "bridge"
  port "http" { to = 8000 }
}
service {
  name = "web"
  port = "http"
}
"""
)
# The agents register themselves in Consul too.
SETTINGS = "consul { auto_advertise = true }\n"
SETTINGS += f'client {{ chroot_env {{ "{shutil.which("busybox")}" = "/bin/busybox" }} }}\n'
JOBS = {
    "container": estate.job("container", driver="docker", group=BRIDGED, config=f'image = "{IMAGE}"\n{HTTPD}'),
    "process": estate.job("process", driver="exec", group=BRIDGED, config=HTTPD),
    "plain": estate.job("plain"),
}
# An entry that the agent's node would own, to show that the agent has looked for leftovers in Consul.
LEFTOVER = "_drover-task-leftover"


def printed(*words: str) -> str:
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def consul(path: str, body: dict | None = None) -> dict:
    return CONSUL.call(f"/v1/agent/{path}", body)


def start_engine(site: Machine) -> None:
    """An engine of its own, whose bridge and firewall rules stay in this network."""
    site.start(
        "dockerd",
        "dockerd",
        f"--data-root={site.dir}/docker",
        "--storage-driver=vfs",
        "--config-file",
        site.file("daemon.json", "{}"),
    )
    eventually("the engine", lambda: subprocess.run(["docker", "info"], capture_output=True).returncode == 0)
    printed(str(ROOT / "tests/fixtures/busybox-image"), IMAGE)
    container = printed("docker", "create", IMAGE, "sleep", "3600").strip()
    printed("docker", "commit", container, PAUSE)
    printed("docker", "rm", container)


def cgroups_of(allocs: list[str]) -> list[Path]:
    """Other tests remove their cgroups meanwhile. `os.walk` passes over a folder that is gone; `Path.glob` fails."""
    folders = (folder for folder, _, _ in os.walk("/sys/fs/cgroup"))
    return [Path(folder) for folder in folders if "/nomad" in folder and any(id in folder for id in allocs)]


def on_the_machine(allocs: list[str]) -> dict[str, set[str]]:
    """All that could be Nomad's."""
    ids = printed("docker", "ps", "-aq").split()
    limits = ("cgroup.procs", "cpuset.cpus", "cpu.shares", "cpu.weight", "memory.limit_in_bytes", "memory.max")
    files = [file for group in cgroups_of(allocs) for name in limits if (file := group / name).exists()]
    addresses = json.loads(printed("ip", "-j", "address", "show", "nomad"))[0]["addr_info"]
    return {
        "containers": set(
            printed("docker", "inspect", "-f", "{{.Name}} {{.State.Pid}} {{.State.StartedAt}}", *ids).splitlines()
        ),
        "cgroup files": {f"{file} {file.read_text()}" for file in files},
        "bridge addresses and ports": {
            f"{one['local']}/{one['prefixlen']}" for one in addresses if one["family"] == "inet"
        }
        | {link["ifname"] for link in json.loads(printed("ip", "-j", "link", "show", "master", "nomad"))},
        "firewall rules": {line for line in printed("iptables-save").splitlines() if line.startswith("-A")},
        "Consul entries": {json.dumps(entry, sort_keys=True) for entry in consul("services").values()},
    }


def instances() -> list[dict]:
    return [entry for entry in consul("services").values() if entry["Service"] == "web"]


def assert_answering(count: int) -> None:
    entries = instances()
    assert len(entries) == count, entries
    for entry in entries:
        eventually(
            f"an answer of {entry['ID']}", lambda entry=entry: fetch(f"http://127.0.0.1:{entry['Port']}/busybox"), 20
        )


def live_beside(site: Machine, jobs: list[str], check: Callable[[str], None], **variables: str) -> None:
    """Drover starts the same jobs, is killed, comes back, stops them and collects what is left."""
    drover = site.start_drover(SETTINGS, **variables)
    for name in jobs:
        drover.run(JOBS[name])
    services = len(jobs) - 1
    eventually("Drover's tasks", lambda: len(drover.running()) == len(jobs) and len(instances()) == 2 + services)
    assert_answering(2 + services)
    check("while Drover runs the same jobs")
    node = drover.call("/v1/nodes")[0]["ID"]
    drover.process.kill()
    consul("service/register", {"ID": LEFTOVER, "Name": "leftover", "Meta": {"drover-node": node}})
    drover.start_again()
    eventually("Drover's look for leftovers", lambda: LEFTOVER not in consul("services"))
    assert_answering(2 + services)
    check("after a restart of Drover")
    for name in jobs:
        drover.call(f"/v1/job/{name}?purge=true", method="DELETE")
    eventually("the collection", lambda: drover.call("/v1/client/gc") or not any(site.dir.glob("drover/alloc/*-*")))
    drover.process.stop()
    assert_answering(2)
    check("after Drover has cleaned up")
    shutil.rmtree(site.dir / "drover")


def main() -> None:
    isolate("Drover beside Nomad", "consul", "dockerd", "busybox", "iptables", "/usr/lib/cni/bridge")
    with machine(sys.argv[1]) as site:
        start_engine(site)
        site.start_consul()
        plugin = re.search(r"```hcl\n(.*?)```", PAGE, re.S)[1].replace(
            "config {", f'config {{\ninfra_image = "{PAUSE}"'
        )
        nomad = site.start_nomad(SETTINGS + plugin)
        for source in JOBS.values():
            nomad.run(source)
        eventually("Nomad's tasks", lambda: len(nomad.running()) == len(JOBS) and len(instances()) == 2)
        allocs = sorted(alloc["ID"] for alloc in nomad.running())
        before = on_the_machine(allocs)
        assert all(before.values()), before
        assert_answering(2)
        print("Nomad has", ", ".join(f"{len(found)} {kind}" for kind, found in before.items()))

        def check(moment: str) -> None:
            now = on_the_machine(allocs)
            lost = {kind: before[kind] - now[kind] for kind in before if not before[kind] <= now[kind]}
            assert not lost, f"{moment}: {lost}"
            assert now["bridge addresses and ports"] == before["bridge addresses and ports"], moment
            assert sorted(alloc["ID"] for alloc in nomad.running()) == allocs, moment
            print(f"all unchanged {moment}")

        print("without Docker, where CNI plugins make Drover's bridge:")
        live_beside(site, ["process", "plain"], check, DOCKER_HOST=f"unix://{site.dir}/none")
        printed("ip", "link", "delete", "drover")
        print("with Docker:")
        live_beside(site, list(JOBS), check)
        for name in JOBS:
            nomad.call(f"/v1/job/{name}", method="DELETE")
        eventually("the end of Nomad's tasks", lambda: not nomad.running())


if __name__ == "__main__":
    main()
