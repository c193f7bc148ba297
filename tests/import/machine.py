"""A machine of its own for a test: namespaces, the programs that run in them, and the agents of Nomad and Drover."""

import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/start/coming-from-nomad.md").read_text()
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# What both agents read. Nomad must ask no outside address.
CONFIGURATION = """
name = "one"
data_dir = "%(dir)s/nomad"
bind_addr = "127.0.0.1"
disable_update_check = true
advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }
acl { enabled = true }
server { enabled = true bootstrap_expect = 1 }
client {
  enabled = %(client)s
  network_interface = "lo"
  cpu_total_compute = 20000
  gc_disk_usage_threshold = 99
  cni_path = "/usr/lib/cni:/opt/cni/bin"
  options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,vault" }
}
consul { address = "127.0.0.1:8500" auto_advertise = false server_auto_join = false client_auto_join = false }
plugin "raw_exec" { config { enabled = true } }
"""


def isolate(test: str, *programs: str) -> None:
    """Runs the script again in namespaces of its own, with which all its processes end, or skips it."""
    if os.getpid() == 1:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        for shared in ("/run", "/var/lib/cni"):
            os.makedirs(shared, exist_ok=True)
            subprocess.run(["mount", "-t", "tmpfs", "none", shared], check=True)
        sys.stdout.reconfigure(line_buffering=True)
        return
    wrapper = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    needs = [["a Nomad binary, named by NOMAD_BIN", "test", "-n", os.environ.get("NOMAD_BIN", "")]]
    needs += [["root", *wrapper, "true"], *([program] for program in ("ip", *programs))]
    if any(subprocess.run([ROOT / ".ci/require", test, *need]).returncode for need in needs):
        sys.exit(0)
    # A longer name would make the paths of plugins' sockets too long.
    with tempfile.TemporaryDirectory(prefix="import-") as scratch:
        again = subprocess.run([*wrapper, sys.executable, "-B", *sys.argv], env=os.environ | {"TMPDIR": scratch})
    sys.exit(again.returncode)


def eventually(what: str, look: Callable[[], Any], seconds: float = 180) -> Any:
    deadline, last = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if last := look():
                return last
        except OSError as error:
            last = error
        time.sleep(0.25)
    raise AssertionError(f"waited in vain for {what}: {last}")


def fetch(url: str) -> bytes:
    with OPENER.open(url, timeout=10) as answer:
        return answer.read()


@dataclass
class Agent:
    address: str
    token: str
    process: subprocess.Popen

    def call(self, path: str, body: Any = None, method: str | None = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        method = method or ("GET" if body is None else "PUT")
        request = urllib.request.Request(self.address + path, data, {"X-Nomad-Token": self.token}, method=method)
        try:
            with OPENER.open(request, timeout=60) as answer:
                return json.loads(answer.read() or "null")
        except urllib.error.HTTPError as error:
            raise OSError(f"{method} {path}: {error.code} {error.read().decode()}") from None

    def run(self, source: str) -> None:
        job = self.call("/v1/jobs/parse", {"JobHCL": source, "Canonicalize": True})
        self.call("/v1/jobs", {"Job": job, "Submission": {"Source": source, "Format": "hcl2"}})

    def running(self) -> list[dict]:
        return [alloc for alloc in self.call("/v1/allocations?namespace=*") if alloc["ClientStatus"] == "running"]


class Machine:
    def __init__(self, drover: str):
        self.dir, self.drover = Path(tempfile.mkdtemp()), os.path.abspath(drover)
        self.dir.chmod(0o755)
        self.programs: list[subprocess.Popen] = []

    def file(self, name: str, text: str) -> str:
        (self.dir / name).write_text(text)
        return str(self.dir / name)

    def start(self, name: str, *words: str, **variables: str) -> subprocess.Popen:
        with open(self.dir / f"{name}.log", "a") as log:
            self.programs.append(subprocess.Popen(words, stdout=log, stderr=log, env=os.environ | variables))
        return self.programs[-1]

    def start_consul(self) -> None:
        self.start("consul", "consul", "agent", "-dev", "-log-level=warn", "-hcl=disable_update_check=true")
        eventually("Consul", lambda: len(fetch("http://127.0.0.1:8500/v1/status/leader")) > 4)

    def start_nomad(self, more: str = "", client: bool = True) -> Agent:
        self.file("nomad.hcl", CONFIGURATION % {"dir": self.dir, "client": str(client).lower()})
        files = [f"-config={self.dir}/nomad.hcl", f"-config={self.file('more.hcl', more)}"]
        return ready(self.start("nomad", os.environ["NOMAD_BIN"], "agent", *files), 4646, client)

    def drover_process(self, more: str = "", **variables: str) -> subprocess.Popen:
        """With Nomad's configuration and the second file of the manual."""
        beside = re.search(r"beside\.hcl <<END\n(.*?)^END$", PAGE, re.S | re.M)[1].replace("$PWD", str(self.dir))
        files = [self.dir / "nomad.hcl", self.file("beside.hcl", beside), self.file("own.hcl", more)]
        return self.start("drover", self.drover, "agent", *(f"-config={file}" for file in files), **variables)

    def start_drover(self, more: str = "", client: bool = True, **variables: str) -> Agent:
        return ready(self.drover_process(more, **variables), 5646, client)

    def imports(self, nomad: Agent, drover: Agent, *words: str, status: int = 0) -> str:
        variables = {"NOMAD_ADDR": drover.address, "NOMAD_TOKEN": drover.token, "DROVER_FROM_TOKEN": nomad.token}
        command = [self.drover, "import", "-from", nomad.address, *words]
        done = subprocess.run(command, env=variables, capture_output=True, text=True)
        assert done.returncode == status, f"import {words}: status {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stderr if status == 1 else done.stdout


def ready(process: subprocess.Popen, port: int, client: bool) -> Agent:
    agent = Agent(f"http://127.0.0.1:{port}", "", process)
    agent.token = eventually(
        "the bootstrap", lambda: agent.call("/v1/acl/bootstrap", {"BootstrapSecret": str(uuid.uuid4())})
    )["SecretID"]
    eventually("a root key", lambda: agent.call("/v1/operator/keyring/keys"))
    if client:
        eventually("a ready node", lambda: any(node["Status"] == "ready" for node in agent.call("/v1/nodes")))
    return agent


@contextlib.contextmanager
def machine(drover: str) -> Iterator[Machine]:
    """Ends the programs when the block is left, and shows the ends of their logs after a failure."""
    own = Machine(drover)
    try:
        yield own
    except BaseException:
        for log in sorted(own.dir.glob("*.log")):
            print(f"--- the end of {log.name}:", *log.read_text().splitlines()[-12:], sep="\n")
        raise
    finally:
        for program in reversed(own.programs):
            program.terminate()
            program.wait()
