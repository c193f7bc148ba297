"""A cluster that a test forms machine by machine, with small web servers as its jobs."""

import json
from pathlib import Path

from rig.fleet import Fleet
from rig.host import Host
from rig.images import archive, install_binaries, load, load_ingress
from rig.machines import Failed, run
from rig.pebble import Pebble
from rig.shape import Shape
from rig.wait import eventually

IMAGE = "docker.io/library/busybox:1"
# A packet that a firewall drops gets no answer, so only this time tells that a port is closed.
CALL_SECONDS = "5"
WEB = """
job "%(name)s" {
  constraint {
    attribute = "${node.unique.name}"
    value     = "%(node)s"
  }
  group "web" {
    update { min_healthy_time = "1s" }
    network {
      mode = "%(mode)s"
      port "http" {
        static = %(port)d
        %(network)s
      }
    }
    service {
      name = "%(name)s"
      port = "http"
      tags = %(tags)s
    }
    task "web" {
      driver      = "%(driver)s"
      kill_signal = "SIGKILL"
      config {
        %(config)s
        command = "busybox"
        args    = ["sh", "-c", "echo -n %(name)s >/local/index.html; exec busybox httpd -f -p %(listen)s -h /local"]
      }
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
"""


class Cluster:
    def __init__(self, scratch: Path, drover: Path, shape: Shape, root: Path | None) -> None:
        self.scratch, self.shape = scratch, shape
        self.driver = "docker" if shape.has_docker else "exec"
        self.pebble = Pebble(scratch)
        self.fleet = Fleet(scratch, drover, shape, root)
        self.members: list[Host] = []
        self._image = archive(scratch / "busybox.tar", {})

    def new_host(self, shape: Shape | None = None) -> Host:
        host = self.fleet.add(len(self.fleet.hosts) + 1, shape)
        if host.shape.has_docker:
            load(host, self._image, IMAGE)
        if host.shape.has_podman:
            host.run("podman", "import", self._image, IMAGE)
        return host

    def init(self, host: Host) -> str:
        """Returns what the command has printed, with its warnings."""
        printed = host.sh("drover cluster init 2>&1")
        self._await_member(host)
        return printed

    def join(self, host: Host, flags: str = "") -> str:
        token = self.drover("cluster", "token", "create", "-quiet", "-role=node").strip()
        printed = host.sh(f"drover cluster join {flags} {self.members[0].private} {token} 2>&1")
        self._await_member(host)
        return printed

    def _await_member(self, host: Host) -> None:
        self.members.append(host)
        ready = ["ready"] * len(self.members)
        eventually(host.name, lambda: [node["Status"] for node in self.members[0].get("/v1/nodes")] == ready)

    def form(self, count: int) -> list[Host]:
        """One machine that is the server and a node, and further nodes."""
        self.init(self.new_host())
        for _ in range(count - 1):
            self.join(self.new_host())
        return list(self.members)

    def drover(self, *words: str, stdin: str = "") -> str:
        return self.members[0].drover(*words, stdin=stdin)

    def web(
        self,
        name: str,
        host: Host,
        port: int,
        driver: str = "",
        mode: str = "",
        public: bool = False,
        site: str = "",
        everywhere: bool = False,
    ) -> None:
        """Runs a job whose page is its name. By default it is in a bridge: its engine's, or else that of CNI.

        In the machine's network it listens on its port's address, or `everywhere`.
        """
        driver = driver or self.driver
        mode = mode or ("bridge" if driver == "exec" else "host")
        values = {"name": name, "node": host.name, "port": port, "driver": driver, "mode": mode}
        values["network"] = 'host_network = "public"' if public else ""
        values["tags"] = json.dumps([f"https={site}"] if site else [])
        values["config"] = "" if driver == "exec" else f'image = "{IMAGE}"\nports = ["http"]'
        if everywhere and driver != "exec":
            values["config"] += '\nnetwork_mode = "host"'
        values["listen"] = "$NOMAD_ADDR_http" if (driver, mode) == ("exec", "host") and not everywhere else port
        self.drover("job", "run", "-detach", "-", stdin=WEB % values)

    def inside(self, job: str, *words: str) -> str:
        return self.drover("alloc", "exec", "-i=false", "-t=false", "-job", job, "busybox", *words)

    def call_from(self, job: str, address: str) -> str:
        return self.inside(job, "timeout", CALL_SECONDS, "busybox", "wget", "-qO-", f"http://{address}/")

    def set_up_ingress(self) -> str:
        if self.driver == "docker":
            load_ingress(self.members, self.scratch)
        else:
            install_binaries()
        flags = [f"-driver={self.driver}", "-email=ops@shop.test", "-allow=default", *self.pebble.flags]
        return self.drover("setup", "ingress", *flags)

    def show_logs(self) -> None:
        for log in sorted(self.scratch.glob("m*/agent.log")):
            print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-12:], sep="\n")
        if self.members:
            print(self.members[0].sh("timeout 20 drover operator attention 2>&1 || true"))

    def end(self) -> None:
        # Podman's control groups lie outside the machine's.
        for host in self.fleet.hosts:
            if host.shape.has_podman:
                host.systemctl("stop")
                host.run("podman", "rm", "--all", "--force", "--time=0")
        self.fleet.switch_off()


def call(address: str, caller: Host | None = None) -> str:
    """The page at `HOST:PORT`, as a machine or the script gets it."""
    curl = ["curl", "-q", "-gsSf", "--noproxy", "*", "--max-time", CALL_SECONDS, f"http://{address}/"]
    return caller.run(*curl) if caller else run(*curl)


def await_page(page: str, address: str, caller: Host | None = None) -> None:
    eventually(f"{page} at {address}", lambda: call(address, caller) == page)


def is_closed(address: str, caller: Host | None = None) -> bool:
    try:
        call(address, caller)
    except Failed:
        return True
    return False
