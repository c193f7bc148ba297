"""Prepares the places where pages run: an empty directory with a network of its own, or the checkout with Docker."""

import os
import re
import shlex
import socket
import subprocess
import sys
from argparse import Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from rig.cgroups import remove_cgroups
from rig.fleet import root_for
from rig.host import STAND_INS
from rig.shape import Shape
from terminal import ISOLATED, Stuck, Terminal

ROOT = Path(__file__).resolve().parents[2]
# The defaults of docker-compose.yml, which the pages show.
PORTS = {"HTTP1": 14646, "HTTP2": 24646, "HTTP3": 34646, "HTTP4": 15646, "RPC1": 14647, "RPC2": 24647}
# The words in whose place a reader pastes what `cluster init` has printed. machines.bash sets variables of these names.
PASTED = re.compile(r"\b(?:FIRST_TOKEN|SECOND_TOKEN|CA_PIN|MANAGEMENT_TOKEN|BACKUP_KEY)\b")
ASKS_FOR_TOKEN = re.compile(r"^drover context add -ca-pin CA_PIN production \S+$", re.MULTILINE)


def as_pasted(text: str) -> str:
    """Fills in what `cluster init` has printed. The shell has no terminal, at which a reader pastes the token."""
    return PASTED.sub(r'"$\g<0>"', ASKS_FOR_TOKEN.sub(r"\g<0> MANAGEMENT_TOKEN", text))
# The machines as the pages describe them.
ONE_PRIVATE_ADDRESS = Shape("nat")
SHORT_CHAOS = "--time 0 --faults KillLeader,MinorityLeads --rate 10 --min-rate 0"

# A terminal, and a function that adapts the text of a block to the place. None if the machine lacks something.
Place = Iterator[tuple[Terminal, Callable[[str], str]] | None]


def require(page: str, need: str, *command: str) -> bool:
    return subprocess.run([ROOT / ".ci/require", page, need, *command]).returncode == 0


def environment(options: Namespace) -> dict[str, str]:
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("NOMAD_", "COMPOSE_"))}
    return kept | {"PATH": f"{options.drover.parent}:{kept['PATH']}", "TZ": "UTC", "DROVER_CONTEXT": "none"}


@contextmanager
def empty_directory(page: str, options: Namespace, scratch: Path) -> Place:
    has_programs = all(require(page, need) for need in ("curl", "jq", "ip"))
    if not (has_programs and require(page, "namespaces", *ISOLATED, "true")):
        yield None
        return
    home = scratch / "home"
    home.mkdir()
    # These pages must not find the machine's Docker. Only `start_engine` listens at this address.
    own = {"HOME": home, "XDG_CONFIG_HOME": home / ".config", "TMPDIR": scratch, "DOCKER_HOST": f"unix://{home}/sock"}
    own |= {"DOCKER_CONTEXT": "", "DROVER_CONTEXT": "", "CHECKOUT": ROOT}
    terminal = Terminal(ISOLATED, home, environment(options) | own, scratch)
    try:
        hide = f"mount -t tmpfs none '{ROOT}'" if options.hide_checkout else ""
        status, printed = terminal.paste(f"ip link set lo up\n{hide}", 60)
        if status:
            raise OSError(f"cannot prepare the namespaces: {printed}")
        yield terminal, lambda text: text
    finally:
        terminal.close()


def can_start_engine(page: str) -> bool:
    return (
        all(require(page, need) for need in ("docker", "dockerd", "iptables"))
        and require(page, "a static busybox", "sh", "-c", 'found=$(command -v busybox) && ! ldd "$found"')
        and require(page, "root", "test", str(os.geteuid()), "=", "0")
    )


def start_engine(page: str, terminal: Terminal) -> bool:
    """Starts a Docker engine in the terminal of an empty directory. False if the machine lacks something for it."""
    if not can_start_engine(page):
        return False
    script = Path(__file__).with_name("engine.bash").read_text()
    status, printed = terminal.paste(f"{script}\nstart_engine {shlex.quote(str(ROOT))}", 300)
    if status:
        raise OSError(f"cannot start a Docker engine: {printed}")
    return True


@contextmanager
def prepared(page: str, options: Namespace, scratch: Path, script: str, begin: str, end: str) -> Place:
    """An empty directory, in which commands of a script beside this file run before and after the page."""
    with empty_directory(page, options, scratch) as place:
        if place:
            status, printed = place[0].paste(f"{Path(__file__).with_name(script).read_text()}\n{begin}", 300)
            if status:
                raise OSError(f"{begin} failed: {printed}")
        yield place
        if place:
            # A page that has left its shell stuck has failed already.
            with suppress(Stuck, OSError):
                place[0].paste(end, 60)


@contextmanager
def small_cluster(page: str, options: Namespace, scratch: Path) -> Place:
    with prepared(page, options, scratch, "small-cluster.bash", "a_cluster_with_a_job", "end_the_cluster") as place:
        yield place


@contextmanager
def machines(page: str, options: Namespace, scratch: Path, shape: Shape | None = None) -> Place:
    """They have the shape of the options, unless the page needs a certain one."""
    shape = shape or options.shape
    has_programs = all(require(page, need) for need in ("promtool", "nsenter", "nft", "pgrep", "mkfs.ext4"))
    is_root = require(page, "root", "test", str(os.geteuid()), "=", "0")
    if not (has_programs and is_root and require(page, "a loop device", "losetup", "--find")):
        yield None
        return
    # The page has another home, and so another cache.
    variables = {"MACHINES": scratch, "DROVER_DEBIAN_ROOT": root_for(shape) or ""}
    make = [sys.executable, "-B", Path(__file__).with_name("make_machines.py"), options.drover, scratch, shape]
    begin = [
        shlex.join(["export", *(f"{name}={value}" for name, value in variables.items())]),
        f"PATH={shlex.quote(str(STAND_INS))}:$PATH",
        shape.adapt(Path(__file__).with_name("machines.bash").read_text()),
        shlex.join(map(str, make)),
    ]
    try:
        with empty_directory(page, options, scratch) as place:
            if place:
                status, printed = place[0].paste("\n".join(begin), 600)
                if status:
                    raise OSError(f"cannot make the machines: {printed}")
            yield place and (place[0], lambda text: shape.adapt(as_pasted(text)))
    finally:
        remove_cgroups(f"{scratch.name}-m*")


@contextmanager
def machines_with_engines(page: str, options: Namespace, scratch: Path) -> Place:
    has_plugins = require(page, "containernetworking-plugins", "test", "-x", "/usr/lib/cni/bridge")
    if not (has_plugins and can_start_engine(page)):
        yield None
        return
    with machines(page, options, scratch, ONE_PRIVATE_ADDRESS) as place:
        yield place


@contextmanager
def machines_with_etcd(page: str, options: Namespace, scratch: Path) -> Place:
    if not all(require(page, need) for need in ("etcd", "redis-server")):
        yield None
        return
    with machines_with_engines(page, options, scratch) as place:
        yield place


@contextmanager
def with_bridges(page: str, options: Namespace, scratch: Path) -> Place:
    if not (require(page, "busybox") and require(page, "root", "test", str(os.geteuid()), "=", "0")):
        yield None
        return
    with empty_directory(page, options, scratch) as place:
        yield place


@contextmanager
def with_dig(page: str, options: Namespace, scratch: Path) -> Place:
    if not require(page, "dig"):
        yield None
        return
    with empty_directory(page, options, scratch) as place:
        yield place


@contextmanager
def with_traefik(page: str, options: Namespace, scratch: Path) -> Place:
    if not (require(page, "traefik") and can_start_engine(page)):
        yield None
        return
    with empty_directory(page, options, scratch) as place:
        yield place


def has_postgres(page: str) -> bool:
    return require(page, "PostgreSQL", "sh", "-c", 'test -x "$(pg_config --bindir)/postgres"')


@contextmanager
def with_postgres(page: str, options: Namespace, scratch: Path) -> Place:
    if not (has_postgres(page) and require(page, "root", "test", str(os.geteuid()), "=", "0")):
        yield None
        return
    with empty_directory(page, options, scratch) as place:
        yield place


@contextmanager
def beside_nomad(page: str, options: Namespace, scratch: Path) -> Place:
    nomad, need = os.environ.get("NOMAD_BIN", ""), "a Nomad binary, named by NOMAD_BIN"
    has_programs = all(require(page, need) for need in ("consul-1.8", "traefik", "busybox", "setpriv"))
    if not (require(page, need, "test", "-n", nomad) and has_programs and has_postgres(page)):
        yield None
        return
    with machines(page, options, scratch, ONE_PRIVATE_ADDRESS) as place:
        if place:
            place[0].paste(f"NOMAD_BIN={shlex.quote(os.path.abspath(nomad))}", 60)
        yield place


@contextmanager
def checkout_with_docker(page: str, options: Namespace, scratch: Path) -> Place:
    if not (
        require(page, "a Docker engine", "docker", "info")
        and require(page, "docker compose", str(ROOT / "deploy/cluster"), "compose", "version")
        and all(require(page, need) for need in ("curl", "jq", "busybox"))
    ):
        yield None
        return
    project, free = f"drover-manual-{os.getpid()}", free_ports(options.port)
    ports = {name: next(free) for name in PORTS}
    chaos = f"--port {next(free)} --report {scratch}/chaos-report.md {'' if options.whole else SHORT_CHAOS}"

    def adapt(text: str) -> str:
        for name, default in PORTS.items():
            text = text.replace(f":{default}", f":{ports[name]}")
        return re.sub(r"^deploy/chaos(?!.*--help)[^#\n]*", lambda found: f"{found[0]} {chaos} ", text, flags=re.M)

    variables = environment(options) | {f"DROVER_{name}": str(port) for name, port in ports.items()}
    variables |= {"COMPOSE_PROJECT_NAME": project, "DROVER_BIN": options.drover, "DROVER_IMAGE": "drover:manual"}
    terminal = Terminal([], ROOT, variables, scratch)
    try:
        yield terminal, adapt
    finally:
        terminal.close()
        listed = ["docker", "volume", "ls", "-q", "--filter", f"name={project}_"]
        if volumes := subprocess.run(listed, capture_output=True, text=True).stdout:
            if "server-east" in volumes:
                variables["COMPOSE_FILE"] = "docker-compose.regions.yml"
            subprocess.run([ROOT / "deploy/cluster", "compose", "logs", "--no-color", "--tail", "5"], env=variables)
            subprocess.run([ROOT / "deploy/cluster", "down"], env=variables)


def free_ports(first: int) -> Iterator[int]:
    """The system's own choice would lie among the ports of outgoing connections, and be lost while a server is down."""
    for port in range(first, 65536):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        yield port
