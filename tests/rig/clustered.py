"""Makes stand-ins for the images of deploy/examples/clustered from the etcd and the Redis on the PATH.

As a script, it writes their root file systems into a folder, and prints each file with its image's name.
"""

import re
import shutil
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

from . import images
from .machines import Machine, run

# Each image with its programs. The others lie beside the first, which alone must be on the PATH.
IMAGES = {
    "etcd:v3.5.21": ("etcd", "etcdctl"),
    "redis:8-alpine": ("redis-server", "redis-cli"),
    "busybox:1": (),
}
# Without this file, a program from Go before 1.16 asks DNS first, and reads /etc/hosts only after its timeouts.
NSSWITCH = {"etc/nsswitch.conf": b"hosts: files dns\n"}


def files_of(programs: Sequence[str]) -> dict[str, Path]:
    """The programs by their paths below a prefix, with the libraries that conda's builds look for in `../lib`."""
    files = {}
    for program in programs:
        source = files[f"bin/{program}"] = Path(images.found(programs[0])).resolve().with_name(program)
        for library in re.findall(r"(\S+/\.\./lib/\S+) \(0x", run("sh", "-c", 'ldd "$0" || true', source)):
            files[f"lib/{Path(library).name}"] = Path(library)
    return files


def archives(folder: Path) -> Iterator[tuple[Path, str]]:
    for number, (name, programs) in enumerate(IMAGES.items()):
        files = {f"/usr/local/{inside}": str(source) for inside, source in files_of(programs).items()}
        yield images.archive(folder / f"clustered{number}.tar", files, images.ACCOUNTS | NSSWITCH), name


def load_clustered(machines: Sequence[Machine], scratch: Path) -> None:
    for root, name in archives(scratch):
        for machine in machines:
            images.load(machine, root, name)
        root.unlink()


def install_clustered(scratch: Path) -> None:
    """Gives `exec` tasks the images' programs. Call it when the fleet exists, and has no machine yet."""
    for name, text in NSSWITCH.items():
        (scratch / name).write_bytes(text)
    for programs in IMAGES.values():
        for inside, source in files_of(programs).items():
            copy = images.BINARIES / "clustered" / inside
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, copy)
        for program in programs:
            (images.BINARIES / program).symlink_to(f"clustered/bin/{program}")
    for applet in ("httpd", "wget"):
        (images.BINARIES / applet).symlink_to(images.found("busybox"))


if __name__ == "__main__":
    for root, name in archives(Path(sys.argv[1])):
        print(root, name)
