"""A machine as Drover's package leaves it, with the firewall and the engines of its shape.

It has its own processes, control groups, boot id and small disk, so it can lose its power.
"""

import fcntl
import json
import os
import re
import shutil
import signal
import struct
import uuid
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from .cgroups import remove_cgroups
from .firewalls import blocks_for
from .images import BINARIES
from .machines import Machine, run
from .process import Process
from .shape import PRIVATE, Shape
from .wait import eventually

CHECKOUT = Path(__file__).resolve().parents[2]
STAND_INS = CHECKOUT / "tests/rig/stand-ins"
DATA = "/var/lib/drover"
EXT4_IOC_SHUTDOWN = 0x8004587D
WITHOUT_FLUSH = 2
# Nothing of systemd runs, and crun refuses a real machine that has both versions of cgroups.
PODMAN_SETTINGS = '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\n'


class Host(Machine):
    """The stand-in for systemctl runs its services. `fleet.py` makes it, with the programs of `root` if that is set."""

    def __init__(self, number: int, scratch: Path, shape: Shape, root: Path | None, env: Mapping[str, str]) -> None:
        self._root = root
        self._env = env
        self._cgroup = f"{scratch.name}-m{number}"
        self.is_on = False
        super().__init__(number, scratch, BINARIES / "drover", shape)

    def boot(self) -> None:
        """Starts all but the agent."""
        if not (self.dir / "disk").exists():
            self._install()
        (self.dir / "boot_id").write_text(f"{uuid.uuid4()}\n")
        namespaces = ["--net", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child"]
        root = [self._root, self.dir.parent, CHECKOUT, BINARIES] if self._root else []
        (self.dir / "console").write_text("")
        words = ["unshare", *namespaces, CHECKOUT / "tests/rig/boot", self.dir, *root]
        self._power = Process(words, self.dir / "console")
        eventually(f"the boot of {self.name}", lambda: self._power.has_ended() or "booted" in self._power.tail())
        assert not self._power.has_ended(), self._power.tail()
        self.move_into(int(run("pgrep", "--parent", str(self._power.pid))), "--ipc", "--pid")
        self.is_on = True
        self._let_ssh_in()
        self._start_services()

    def _install(self) -> None:
        self.env["PATH"] = f"{BINARIES}:{'/usr/sbin:/usr/bin' if self._root else self.env['PATH']}"
        self.env["DROVER_TEST_SIGNING_KEY"] = str(CHECKOUT / "tests/fixtures/signing-key.der")
        self.env |= {"HOME": str(self.dir), "JOURNALS": str(self.dir), **self._env}
        self.env["UNIT"] = str(CHECKOUT / "deploy/systemd/drover.service")
        (self.dir / "config").mkdir()
        shutil.copy(CHECKOUT / "deploy/agent.hcl", self.dir / "config")
        (self.dir / "config/rig.hcl").write_text(f'client {{ cgroup_parent = "{self._cgroup}" }}\n')
        run("mkfs.ext4", "-q", "-m0", "-N50000", "-Jsize=16", self.dir / "disk", "8G")
        # The images stay off the disk, so that a step which fills or copies it deals only with Drover's files.
        docker = {"data-root": str(self.dir / "docker"), "exec-opts": ["native.cgroupdriver=cgroupfs"]}
        settings = {
            "docker/daemon.json": json.dumps(docker | {"cgroup-parent": f"/{self._cgroup}"}),
            "containers/containers.conf.d/rig.conf": PODMAN_SETTINGS,
            "machine-id": f"{uuid.uuid4().hex}\n",
            "resolv.conf": f"nameserver {self.shape.networks[0].gateway}\n",
        }
        etc = self.dir / ("changes/etc" if self._root else "etc")
        if not self._root:
            shutil.copytree(self.dir.parent / "etc", etc, symlinks=True)
        for name, text in settings.items():
            (etc / name).parent.mkdir(parents=True, exist_ok=True)
            (etc / name).write_text(text)

    def _let_ssh_in(self) -> None:
        """The stand-ins for ssh and scp find the machine under its address, and under the one that the manual shows."""
        self.path("/run/environment").write_text("".join(f"{name}={value}\n" for name, value in self.env.items()))
        for address in (self.private, f"{PRIVATE.prefix}{self.number}"):
            (self.dir.parent / address).write_text(str(self.pid))

    def _start_services(self) -> None:
        self.sh("mkdir -p /run/systemd/system")
        # Docker learns of firewalld through this bus, also of one that starts later.
        if self._root:
            self.systemctl("start", "dbus")
        if self.shape.has_firewall:
            for block in blocks_for(self.shape.firewall):
                self.sh(self.shape.adapt(block))
        if self.shape.has_docker:
            self.systemctl("start", "docker")
        if self.shape.has_podman:
            self.systemctl("start", "podman.socket")

    def sh(self, line: str) -> str:
        return self.run("sh", "-ec", line)

    def path(self, inside: str) -> Path:
        return Path(f"/proc/{self.pid}/root{inside}")

    def systemctl(self, verb: str, unit: str = "drover") -> None:
        self.run("systemctl", verb, unit)

    def power_on(self) -> None:
        self.boot()
        self.systemctl("start")

    def shut_down(self) -> None:
        self.path("/run/stopping").touch()
        self.systemctl("stop")
        self.systemctl("stop", "docker")
        self.run("sync", "--file-system", "/var/lib")
        self.cut_power()

    def cut_power(self) -> None:
        """No peer gets a reset, and the disk loses what was not synced."""
        if not self.is_on:
            return
        self.is_on = False
        self.pause()
        self.fail_disk()
        for cable in self.cables():
            run("ip", "link", "delete", cable)
        os.kill(self.pid, signal.SIGKILL)
        eventually(f"the end of {self.name}", self._power.has_ended)
        eventually("the release of its disk", lambda: not run("losetup", "--associated", self.dir / "disk"))
        remove_cgroups(self._cgroup)

    def fail_disk(self) -> None:
        """From now on, every access to the disk gives an I/O error."""
        folder = os.open(self.path("/var/lib"), os.O_RDONLY)
        try:
            # Without the mount, this would be the real machine's file system.
            device = run("losetup", "--noheadings", "--output=NAME", "--associated", self.dir / "disk").strip()
            assert os.fstat(folder).st_dev == os.stat(device).st_rdev, f"{self.name} has not mounted its disk"
            fcntl.ioctl(folder, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(folder)

    def cables(self) -> list[str]:
        return [f"{link}{self.number}" for link in self.links()]

    def pause(self) -> None:
        for cable in self.cables():
            run("ip", "link", "set", cable, "nomaster")
        self._signal_all(signal.SIGSTOP)

    def resume(self) -> None:
        self._signal_all(signal.SIGCONT)
        for cable in self.cables():
            run("ip", "link", "set", cable, "master", cable.rstrip("0123456789"))

    def _signal_all(self, number: int) -> None:
        self.sh(f"kill -{number:d} -1")

    def task_processes(self, pattern: str) -> list[int]:
        """The processes of this machine's tasks whose command line or control group matches."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                groups = (process / "cgroup").read_text()
                if f"/{self._cgroup}/" in groups and re.search(pattern, (process / "cmdline").read_text() + groups):
                    found.append(int(process.name))
        return found

    def signal_task(self, pattern: str, number: int) -> list[int]:
        found = self.task_processes(pattern)
        assert found, f"no process on {self.name} matches {pattern!r}"
        send(found, number)
        return found


def send(processes: list[int], number: int) -> None:
    for process in processes:
        with suppress(ProcessLookupError):
            os.kill(process, number)
