"""A machine of its own for a test: namespaces, the programs that run in them, and the agents of Nomad and Drover."""

import contextlib
import os
import re
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from rig.agent import Agent
from rig.api import Api
from rig.process import Process
from rig.wait import eventually

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/start/coming-from-nomad.md").read_text()
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
CONSUL = Api("http://127.0.0.1:8500")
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
SECOND_NODE = """name = "two"
data_dir = "%(dir)s/two-%(port)d"
ports { http = %(port)d }
client { servers = ["127.0.0.1:%(rpc)d"] }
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


def fetch(url: str) -> bytes:
    with OPENER.open(url, timeout=10) as answer:
        return answer.read()


class Scheduler(Agent):
    """The one agent of Nomad or of Drover."""

    def run(self, source: str) -> None:
        job = self.call("/v1/jobs/parse", {"JobHCL": source, "Canonicalize": True})
        self.call("/v1/jobs", {"Job": job, "Submission": {"Source": source, "Format": "hcl2"}})

    def running(self) -> list[dict]:
        return [alloc for alloc in self.call("/v1/allocations?namespace=*") if alloc["ClientStatus"] == "running"]


class Machine:
    def __init__(self, drover: str):
        self.dir, self.drover = Path(tempfile.mkdtemp()), os.path.abspath(drover)
        self.dir.chmod(0o755)
        self.programs = contextlib.ExitStack()

    def file(self, name: str, text: str) -> str:
        (self.dir / name).write_text(text)
        return str(self.dir / name)

    def start(self, name: str, *words: str) -> None:
        self.programs.enter_context(Process(words, self.dir / f"{name}.log"))

    def start_consul(self) -> None:
        self.start("consul", "consul", "agent", "-dev", "-log-level=warn", "-hcl=disable_update_check=true")
        eventually("Consul", lambda: CONSUL.call("/v1/status/leader"))

    def start_nomad(self, more: str = "", client: bool = True) -> Scheduler:
        self.file("nomad.hcl", CONFIGURATION % {"dir": self.dir, "client": str(client).lower()})
        files = [f"-config={self.dir}/nomad.hcl", f"-config={self.file('more.hcl', more)}"]
        return self.start_agent("nomad", [os.environ["NOMAD_BIN"], "agent", *files], 4646, client)

    def start_drover(self, more: str = "", client: bool = True, **variables: str) -> Scheduler:
        """With Nomad's configuration and the ports, bridge and control group that the manual gives Drover."""
        blocks = [re.findall(rf"^{name} {{$.*?^}}$", PAGE, re.S | re.M)[0] for name in ("ports", "client")]
        beside = "\n".join([f'data_dir = "{self.dir}/drover"', *blocks])
        files = [self.dir / "nomad.hcl", self.file("beside.hcl", beside), self.file("own.hcl", more)]
        words = [self.drover, "agent", *(f"-config={file}" for file in files)]
        return self.start_agent("drover", words, 5646, client, **variables)

    def start_agent(self, name: str, words: list[str], port: int, client: bool, **variables: str) -> Scheduler:
        agent = Scheduler(words, f"http://127.0.0.1:{port}", self.dir / f"{name}.log", os.environ | variables)
        self.programs.enter_context(agent)
        agent.bootstrap_acls()
        agent.await_ready(nodes=int(client))
        return agent

    def add_node(self, cluster: Scheduler, binary: str, rpc_port: int, more: str) -> None:
        """Starts the client agent `two`, which stands for a second machine."""
        shared = (self.dir / "nomad.hcl").read_text().replace("server { enabled = true bootstrap_expect = 1 }", "")
        own = SECOND_NODE % {"dir": self.dir, "port": rpc_port + 10, "rpc": rpc_port}
        files = [self.file(f"two-{rpc_port}-{at}.hcl", text) for at, text in enumerate([shared, more, own])]
        self.start(f"two-{rpc_port}", binary, "agent", *(f"-config={file}" for file in files))
        cluster.await_ready(nodes=2)

    def imports(self, nomad: Agent, drover: Agent, *words: str, status: int = 0) -> str:
        variables = {"NOMAD_ADDR": drover.address, "NOMAD_TOKEN": drover.token, "DROVER_FROM_TOKEN": nomad.token}
        command = [self.drover, "import", "-from", nomad.address, *words]
        done = subprocess.run(command, env=variables, capture_output=True, text=True)
        assert done.returncode == status, f"import {words}: status {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stderr if status == 1 else done.stdout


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
        own.programs.close()
