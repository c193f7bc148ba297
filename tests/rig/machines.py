"""Machines in network namespaces, with the addresses of a shape, and a Docker engine for each that asks for one.

The script first moves into namespaces of its own. They have no route to the real machine's network, and every process
in them ends with the script. So several scripts can run side by side with the same addresses. All of it needs root.
"""

import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .process import Process
from .shape import PRIVATE, PUBLIC, Network, Shape
from .wait import eventually

# The script's own address in the public network.
OUTSIDE = PUBLIC.gateway
DEVICES = {"public": "eth0", "private": "eth1"}
PLAIN = Shape()
COMMAND_SECONDS = 600
# Runs a command in namespaces that end with it. The shell is the first process, because Python collects no orphans.
APART = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", '"$@"; exit $?', "sh"]
# Replaces /etc by the directory $0, which has room for /etc/drover and names no real resolver.
OWN_ETC = """mkdir -p "$0/drover"; cp -L /etc/passwd /etc/group /etc/hosts /etc/ld.so.cache "$0"
cp -a /etc/alternatives "$0"; echo nameserver 10.0.0.100 >"$0/resolv.conf"; mount --bind "$0" /etc"""

# As a cloud does. Visitors are in the script's own network, so their packets pass its hook `output`.
NAT = "table ip cloud { chain output { type nat hook output priority -100; ip daddr %s dnat to %s; }; }"


class Failed(OSError):
    """A command has failed. Waits tolerate it, like every `OSError`."""


def run(*words: str | Path, stdin: str = "", env: dict[str, str] | None = None) -> str:
    """Returns the standard output, or raises `Failed` with both streams."""
    done = subprocess.run(words, input=stdin, env=env, capture_output=True, text=True, timeout=COMMAND_SECONDS)
    if done.returncode:
        raise Failed(f"{' '.join(map(str, words))}: status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def isolate() -> Path:
    """Runs the script again in new namespaces. Only that run returns, with a directory that is removed after it.

    If the first run gets SIGTERM or SIGINT, or is killed, the second gets SIGTERM.
    """
    if "RIG_SCRATCH" not in os.environ:
        with tempfile.TemporaryDirectory(prefix="rig") as scratch:
            os.chmod(scratch, 0o755)
            status = _run_again(scratch)
        sys.exit(status)
    threading.Thread(target=_end_with_pipe, args=[int(os.environ.pop("RIG_PIPE"))], daemon=True).start()
    lay_links()
    return Path(os.environ.pop("RIG_SCRATCH"))


def lay_links() -> None:
    """Makes the private and the public link in the script's network, which must be a new one."""
    run("ip", "link", "set", "lo", "up")
    for network in (PRIVATE, PUBLIC):
        run("ip", "link", "add", network.link, "up", "address", "02:00:00:00:00:01", "type", "bridge")
        run(*_address_command(network, network.gateway, network.link))


def _address_command(network: Network, address: str, device: str) -> list[str]:
    # Without nodad, an address of IPv6 is unusable for its first second.
    return ["ip", "address", "replace", f"{address}/{network.bits}", "dev", device, *["nodad"] * network.is_ipv6]


def _run_again(scratch: str) -> int:
    """Neither `unshare` nor the shell passes a signal on, so closing a pipe tells the second run to end."""
    reader, writer = os.pipe()
    with open(writer, "wb", buffering=0) as pipe:
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, lambda *_: pipe.close())
        env = os.environ | {"RIG_SCRATCH": scratch, "RIG_PIPE": str(reader)}
        return subprocess.run([*APART, sys.executable, "-B", *sys.argv], env=env, pass_fds=[reader]).returncode


def _end_with_pipe(reader: int) -> None:
    os.read(reader, 1)
    os.kill(os.getpid(), signal.SIGTERM)


class Machine:
    """Its cables are the script's devices `privateN` and `publicN`, and its files lie in `dir`.

    Its agent listens at `private`, which is a public address if it has no other. Visitors reach it at `public`.
    """

    def __init__(self, number: int, scratch: Path, drover: Path, shape: Shape = PLAIN) -> None:
        self.number, self.name, self.binary, self.shape = number, f"m{number}", drover, shape
        public = next((network for network in shape.networks if network.link == "public"), PUBLIC)
        self.private, self.public = f"{shape.networks[0].prefix}{number}", f"{public.prefix}{number}"
        if shape.addresses == "nat":
            run("nft", "-f", "-", stdin=NAT % (self.public, self.private))
        self.dir = scratch / self.name
        self.dir.mkdir()
        self.env = {name: os.environ[name] for name in ("PATH", "DROVER_TEST_SIGNING_KEY") if name in os.environ}
        # All machines share a home, so each has the context that `cluster init` saves.
        self.env["HOME"] = str(scratch / "home")
        (scratch / "home").mkdir(exist_ok=True)
        self.agent: Process | None = None
        self.engine: Process | None = None
        self.boot()

    def boot(self) -> None:
        holder = Process(["unshare", "--net", "--mount", "--uts", "sleep", "infinity"], self.dir / "holder.log")
        eventually("the namespaces", lambda: Path(f"/proc/{holder.pid}/comm").read_text() == "sleep\n")
        self.move_into(holder.pid)
        # Another test may remove the real list of the bridge's addresses, and a machine would then give one out twice.
        self.run("sh", "-ec", 'mkdir -p "$0" "$1"; mount --bind "$0" "$1"', self.dir / "cni", "/var/lib/cni")

    def move_into(self, pid: int, *more_namespaces: str) -> None:
        """Makes the namespaces of this process the machine's, and connects them to its links."""
        self.pid = pid
        self._enter = ["nsenter", f"--target={pid}", "--net", "--mount", "--uts", *more_namespaces]
        for link in self.links():
            peer = ["peer", "name", DEVICES[link], "netns", str(pid)]
            run("ip", "link", "add", f"{link}{self.number}", "up", "master", link, "type", "veth", *peer)
        commands = [f"echo {self.name} >/proc/sys/kernel/hostname", "ip link set lo up"]
        for network in self.shape.networks:
            run(*_address_command(network, network.gateway, network.link))
            device = DEVICES[network.link]
            commands.append(" ".join(_address_command(network, f"{network.prefix}{self.number}", device)))
            commands += [f"ip link set {device} up", f"ip route replace default via {network.gateway}"]
        self.run("sh", "-ec", "; ".join(commands))
        # This hides the real machine's Docker and systemd.
        self.run("sh", "-ec", "mount -t tmpfs -o mode=755 none /run; mount --make-rshared /")

    def links(self) -> list[str]:
        return [link for link in DEVICES if any(network.link == link for network in self.shape.networks)]

    def run(self, *words: str | Path, stdin: str = "") -> str:
        return run(*self._enter, *words, stdin=stdin, env=self.env)

    def start(self, name: str, *words: str | Path) -> Process:
        return Process([*self._enter, *words], self.dir / f"{name}.log", self.env)

    def drover(self, *words: str | Path, stdin: str = "") -> str:
        return self.run(self.binary, *words, stdin=stdin)

    def get(self, path: str) -> Any:
        """Reads from the API with the management token. Raises `Failed` for an error, whose text is no JSON."""
        text = self.drover("operator", "api", "-X", "GET", path)
        try:
            return json.loads(text)
        except ValueError:
            raise Failed(f"GET {path}: {text}") from None

    def start_engine(self, *flags: str) -> None:
        settings = self.dir / "daemon.json"
        settings.write_text(
            json.dumps({"data-root": str(self.dir / "docker"), "exec-opts": ["native.cgroupdriver=cgroupfs"]})
        )
        self.engine = self.start("engine", "dockerd", "--config-file", settings, *flags)
        eventually(f"the engine of {self.name}", lambda: self.run("docker", "version"))

    def set_up(self, verb: str, *words: str) -> str:
        """Runs `cluster init` or `cluster join` with this machine's directories."""
        folders = [f"-{kind}-dir={self.dir / kind}" for kind in ("config", "data", "backup")]
        return self.drover("cluster", verb, "-no-start", f"-advertise={self.private}", *folders, *words)

    def start_agent(self) -> None:
        self.agent = self.start("agent", self.binary, "agent", "-config", self.dir / "config")

    def end(self) -> None:
        """Ends the tasks, whose control groups would outlive the namespaces."""
        if self.agent:
            self.agent.kill()
            self.drover("agent", "-config", self.dir / "config", "-end-tasks")
        if self.engine:
            self.engine.stop()


def form_cluster(machines: Sequence[Machine]) -> Any:
    """Makes up to three machines servers and nodes. Returns what `cluster init -json` has printed."""
    first = machines[0]

    def await_nodes(count: int) -> None:
        ready = ["ready"] * count
        eventually(f"{count} ready nodes", lambda: [node["Status"] for node in first.get("/v1/nodes")] == ready)

    founded = json.loads(first.set_up("init", "-json"))
    first.start_agent()
    await_nodes(1)
    for number, machine in enumerate(machines[1:]):
        machine.set_up("join", first.private, founded["JoinTokens"][number])
        machine.start_agent()
    await_nodes(len(machines))
    return founded
