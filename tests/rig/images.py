"""Makes container images from this machine's binaries, and downloads nothing.

Like the official image of Traefik, each has busybox, a C library and its one binary, and no curl.
"""

import io
import re
import shutil
import subprocess
import tarfile
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path

from .machines import Machine, run

BINARIES = Path("/usr/local/sbin")
DEFAULTS_FILE = Path(__file__).resolve().parents[2] / "crates/api/src/default_images.rs"
DEFAULTS = dict(re.findall(r'pub const (\w+): &str = "(.+)";', DEFAULTS_FILE.read_text()))
# The default of `drover setup ingress`, with the place of its binary in the official image.
INGRESS = {DEFAULTS["TRAEFIK"]: "/usr/local/bin/traefik"}
TRAEFIK_ENTRYPOINT = "/entrypoint.sh"
# The Traefik that the tests can install may be older than the pinned one. It then lacks one option of the ingress.
AS_THE_PINNED_TRAEFIK = rb"""#!/bin/sh
traefik --help | grep -qi aliasheadersstrategy || for flag; do
    shift
    case $flag in
        --entrypoints.*.http.aliasheadersstrategy=delete | --entrypoints.*.http.aliasheadersstrategy=keep) ;;
        *) set -- "$@" "$flag" ;;
    esac
done
exec traefik "$@"
"""
ACCOUNTS = {
    "etc/passwd": b"root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
    "etc/group": b"root:x:0:\nnobody:x:65534:\n",
}


def found(binary: str) -> str:
    if path := shutil.which(binary):
        return path
    raise FileNotFoundError(f"{binary} is not on the PATH")


def archive(path: Path, binaries: Mapping[str, str], accounts: Mapping[str, bytes] = ACCOUNTS) -> Path:
    """Writes a root file system with busybox, and with these binaries by their paths in it, and their libraries."""
    files = {inside: found(binary) for inside, binary in {"/bin/busybox": "busybox", **binaries}.items()}
    # ldd does not list the loader of a binary without libraries, so the C library always comes along.
    for binary in [*files.values(), "/bin/true"]:
        # ldd fails for a static binary.
        listed = subprocess.run(["ldd", binary], capture_output=True, text=True).stdout
        libraries = re.findall(r"(/\S+) \(0x", listed)
        # A library that is found relative to its binary has its place among `binaries`.
        files |= {library: library for library in libraries if "/../" not in library}
    with tarfile.open(path, "w", dereference=True) as tar:

        def add(name: str, kind: bytes, mode: int, data: bytes = b"", link: str = "") -> None:
            entry = tarfile.TarInfo(name)
            entry.type, entry.mode, entry.size, entry.linkname = kind, mode, len(data), link
            tar.addfile(entry, io.BytesIO(data))

        for folder in sorted({"/etc"} | {str(parent) for inside in files for parent in Path(inside).parents} - {"/"}):
            add(folder[1:], tarfile.DIRTYPE, 0o755)
        add("tmp", tarfile.DIRTYPE, 0o1777)
        for inside, source in files.items():
            tar.add(source, inside)
        for applet in sorted(set(run("busybox", "--list").split()) - {"busybox"}):
            add(f"bin/{applet}", tarfile.SYMTYPE, 0o777, link="busybox")
        for name, text in accounts.items():
            add(name, tarfile.REGTYPE, 0o644, text)
        add(TRAEFIK_ENTRYPOINT[1:], tarfile.REGTYPE, 0o755, AS_THE_PINNED_TRAEFIK)
    return path


def load(machine: Machine, root: Path, name: str, entrypoint: str = "") -> None:
    changes = ["--change", f'ENTRYPOINT ["{entrypoint}"]'] if entrypoint else []
    machine.run("docker", "import", *changes, root, name)


def load_ingress(machines: Sequence[Machine], scratch: Path, images: Mapping[str, str] = INGRESS) -> None:
    """An earlier release has other `images`."""
    for name, inside in images.items():
        root = archive(scratch / "image.tar", {inside: Path(inside).name})
        for machine in machines:
            load(machine, root, name, TRAEFIK_ENTRYPOINT if inside.endswith("/traefik") else inside)
        root.unlink()


def load_prometheus(machines: Sequence[Machine], scratch: Path) -> None:
    root = archive(scratch / "image.tar", {"/bin/prometheus": "prometheus"})
    changes = ['--change=ENTRYPOINT ["/bin/prometheus"]', "--change=USER nobody"]
    for machine in machines:
        machine.run("docker", "import", *changes, root, "prom/prometheus:v3.13.7")
    root.unlink()


def install_binaries(binaries: Sequence[str] = ("traefik",)) -> None:
    """Puts binaries where `exec` tasks find them. Call it after `isolate`, and before the machines are made."""
    sources = [found(binary) for binary in binaries]
    _cover_binaries()
    for source in sources:
        shutil.copy(source, BINARIES)


@cache
def _cover_binaries() -> None:
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", BINARIES)
