"""The guest as a node of a cluster, and the lasting task that each driver runs there."""

import re
import shutil
from functools import cached_property
from pathlib import Path
from typing import Any

import rig
from rig.guest import SHARE, Guest
from rig.machines import Machine, form_cluster, run

HERE = Path(__file__).resolve().parent
CHECKOUT = HERE.parents[2]
ENGINES = ("docker", "podman")
DRIVERS = ("exec", "raw_exec", *ENGINES)
PARENT = "/sys/fs/cgroup/nomad.slice"
PACKAGE = f"{SHARE}/drover.deb"
# An emulated node stalls, and is away for minutes at a reboot.
PATIENT_SERVER = """
server {
  heartbeat_grace        = "1h"
  failover_heartbeat_ttl = "1h"
}
limits { rpc_handshake_timeout = "1m" }
"""
RAW_EXEC = 'plugin "raw_exec" {\n  config { enabled = true }\n}\n'
# The emulator takes longer for a container than the test of the network waits.
NO_PROBE = "client { probe_networks = false }\n"


class Task:
    """The task `main` of a job's only allocation."""

    def __init__(self, node: "Node", job: str) -> None:
        self._guest, self._server, self.job = node.guest, node.server, job
        allocs = self._guest.eventually(
            f"an allocation of {job}", lambda: node.server.get(f"/v1/job/{job}/allocations")
        )
        self.alloc = allocs[0]["ID"]
        self.data = f"/var/lib/drover/alloc/{self.alloc}/alloc/data"

    def state(self) -> Any:
        return (self._server.get(f"/v1/allocation/{self.alloc}").get("TaskStates") or {}).get("main", {})

    def events(self) -> str:
        return "\n".join(event["DisplayMessage"] for event in self.state().get("Events") or [])

    def await_steps(self, steps: str) -> None:
        """Waits until it runs without a restart, and has noted these steps."""

        def has_them() -> bool:
            state = self.state()
            assert state.get("State") != "dead" and not state.get("Restarts"), f"{self.job}: {self.events()}"
            return state.get("State") == "running" and self._guest.shell(f"xargs <{self.data}/steps") == steps

        self._guest.eventually(f"the steps {steps!r} of {self.job}", has_them)

    def await_end(self) -> None:
        self._guest.eventually(f"the end of {self.job}", lambda: self.state().get("State") == "dead")

    def pid(self) -> str:
        return self._guest.shell(f"pgrep --oldest --full '^/bin/sh -c .* main-of-{self.job}$'")

    def cgroup(self) -> str:
        """The group with its limits. crun runs the process in one below it."""
        path = self._guest.shell(f"cut -d: -f3 /proc/{self.pid()}/cgroup")
        return "/sys/fs/cgroup" + path.removesuffix("/container")

    def await_limits(self, memory: int, memory_max: int, weight: int) -> None:
        files = ("memory.low", "memory.max", "memory.swap.max", "cpu.weight")
        expected = [str(number) for number in (memory, memory_max, 0, weight)]
        self._guest.eventually(f"the limits of {self.job}", lambda: self.read(*files) == expected)

    def read(self, *files: str) -> list[str]:
        return self._guest.shell(f"cd {self.cgroup()}; cat {' '.join(files)}").split("\n")

    def exec(self, script: str) -> str:
        words = ["-i=false", "-t=false", "-task=main", self.alloc, "/bin/sh", "-c", script]
        return self._server.drover("alloc", "exec", *words).strip()


class Node:
    def __init__(self, server: Machine, guest: Guest) -> None:
        self.server, self.guest = server, guest

    def await_drivers(self) -> None:
        def are_healthy() -> bool:
            own = next(node for node in self.server.get("/v1/nodes") if node["Name"] == self.guest.name)
            return own["Status"] == "ready" and all(own["Drivers"].get(name, {}).get("Healthy") for name in DRIVERS)

        self.guest.eventually("the node's drivers", are_healthy)

    def submit(self, file: str, job: str, driver: str) -> Task:
        """Only containers keep the file's `image`, and they get five times the `cpu`."""
        text = (HERE / file).read_text().replace("JOB", job).replace("DRIVER", driver).replace("NODE", self.guest.name)
        text = text.replace("CPU", "500" if driver in ENGINES else "100")
        self.server.drover(
            "job", "run", "-detach", "-", stdin=text if driver in ENGINES else re.sub(".* image .*", "", text)
        )
        return Task(self, job)

    @cached_property
    def lasting(self) -> dict[str, Task]:
        """By driver. They start one by one, because the emulator would take too long for several containers at once."""
        tasks = {}
        for driver in DRIVERS:
            tasks[driver] = self.submit("lasting.hcl", driver, driver)
            tasks[driver].await_steps("start:0")
        return tasks

    def unit(self, name: str, unit: str = "drover") -> str:
        return self.guest.shell(f"systemctl show --value --property={name} {unit}")


def start(clean_up: rig.CleanUp, scratch: Path, root: Path, drover: Path) -> Node:
    guest = clean_up.enter_context(Guest(2, scratch, root, _make_share(scratch, drover)))
    clean_up.on_failure(lambda: print(guest.report("drover")))
    server = Machine(1, scratch, drover)
    clean_up.callback(server.end)
    _found_cluster(server)
    guest.await_boot()
    guest.shell(f"{SHARE}/busybox-image busybox:1; docker save busybox:1 | podman load")
    guest.shell("podman tag busybox:1 docker.io/library/busybox:1")
    guest.run("dpkg", "--install", PACKAGE)
    token = server.drover("cluster", "token", "create", "-quiet").strip()
    guest.run("drover", "cluster", "join", "-timeout=9m", server.private, token)
    guest.write("/etc/drover/more.hcl", RAW_EXEC + NO_PROBE)
    guest.run("systemctl", "restart", "drover")
    node = Node(server, guest)
    node.await_drivers()
    return node


def _found_cluster(server: Machine) -> None:
    form_cluster([server])
    server.drover("operator", "scheduler", "set-config", "-memory-oversubscription=true")
    (server.dir / "config/more.hcl").write_text(PATIENT_SERVER)
    assert server.agent
    server.agent.stop()
    server.start_agent()


def _make_share(scratch: Path, drover: Path) -> Path:
    """The package has no manual page, book or notices, which would take cargo and mdBook."""
    share, parts = scratch / "share", scratch / "parts"
    for folder in (share, parts / "notices"):
        folder.mkdir(parents=True)
    for empty in ("page", "notices/none"):
        (parts / empty).touch()
    run("strip", "-o", parts / "drover", drover)
    script = """cd "$0"; deploy/packaging/tree "$1/drover" "$1/page" none "$1/notices" "$1/tree"
    rm -r "$1/tree/share/doc/drover/docs"; deploy/packaging/deb "$1/tree" 0 amd64 "$1" """
    shutil.move(run("sh", "-ec", script, CHECKOUT, parts).strip(), share / "drover.deb")
    shutil.copy(CHECKOUT / "tests/fixtures/busybox-image", share)
    shutil.rmtree(parts)
    return share
