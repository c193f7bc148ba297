"""Makes machines of one shape, on which Drover's package is installed."""

import shutil
import subprocess
from pathlib import Path

from .host import CHECKOUT, STAND_INS, Host
from .images import BINARIES, install_binaries
from .machines import OWN_ETC, run
from .shape import Shape


class Fleet:
    """Make it after `isolate`. It hides most of /etc from the script too, which stands for the operator's workstation.

    The machines have the programs of `root`, or else of the real machine, and the variables `env`. A shell at the
    workstation needs `STAND_INS` on its PATH, and the scratch directory in MACHINES.
    """

    def __init__(self, scratch: Path, drover: Path, shape: Shape, root: Path | None) -> None:
        self.scratch, self.shape, self.root = scratch, shape, root
        self.env: dict[str, str] = {}
        self.hosts: list[Host] = []
        install_binaries([str(STAND_INS / "systemctl")])
        # A copy, because a build may replace the binary during the run.
        shutil.copy(drover, BINARIES / "drover")
        run("sh", "-ec", OWN_ETC, scratch / "etc")

    def add(self, number: int, shape: Shape | None = None) -> Host:
        host = Host(number, self.scratch, shape or self.shape, self.root, self.env)
        self.hosts.append(host)
        return host

    def switch_off(self) -> None:
        for host in self.hosts:
            host.cut_power()


def root_for(shape: Shape) -> Path | None:
    """Debian's root, if the shape needs it. Call this before `isolate`, because the first call downloads packages."""
    if not shape.needs_debian:
        return None
    return Path(subprocess.check_output([CHECKOUT / "tests/rig/debian-root"], text=True).strip())
