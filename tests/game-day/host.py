"""A machine that can lose its power: it has its own processes, control groups, boot id and disk."""

import fcntl
import os
import re
import signal
import struct
import uuid
from contextlib import suppress
from pathlib import Path

from rig.cgroups import remove_cgroups
from rig.machines import Machine, run
from rig.process import Process
from rig.wait import eventually

DATA = "/var/lib/drover"
EXT4_IOC_SHUTDOWN = 0x8004587D
WITHOUT_FLUSH = 2
MOUNTS = """
mount -o loop,noinit_itable "$0/disk" /var/lib
mount --bind "$0/config" /etc/drover
mkdir -p /var/lib/backups
mount --bind /var/lib/backups /var/backups
mount --bind "$0/boot_id" /proc/sys/kernel/random/boot_id
mkdir -p /run/systemd/system
"""


class Host(Machine):
    """It has Drover's usual directories, and the stand-in for systemctl runs its agent."""

    def __init__(self, number: int, scratch: Path, drover: Path, env: dict[str, str], has_docker: bool) -> None:
        self._env = env
        self._has_docker = has_docker
        self._cgroup = f"{scratch.name}-m{number}"
        self.is_on = False
        super().__init__(number, scratch, drover)

    def boot(self) -> None:
        """Starts all but the agent."""
        if not (self.dir / "disk").exists():
            self._install()
        (self.dir / "boot_id").write_text(f"{uuid.uuid4()}\n")
        namespaces = ["--net", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child"]
        # The shell is the first process, because it collects orphans.
        words = ["unshare", *namespaces, "sh", "-c", "echo booted; while :; do sleep infinity; done"]
        (self.dir / "console").write_text("")
        self._power = Process(words, self.dir / "console")
        eventually(f"the boot of {self.name}", lambda: self._power.log.read_text() == "booted\n")
        self.move_into(int(run("pgrep", "--parent", str(self._power.pid))), "--ipc", "--pid")
        self.is_on = True
        self.run("sh", "-ec", MOUNTS, self.dir)
        if self._has_docker:
            self.start_docker()

    def _install(self) -> None:
        self.env |= self._env | {"HOME": str(self.dir), "JOURNAL": str(self.dir / "agent.log")}
        (self.dir / "config").mkdir()
        (self.dir / "config/rig.hcl").write_text(f'client {{ cgroup_parent = "{self._cgroup}" }}\n')
        run("mkfs.ext4", "-q", "-m0", "-N50000", "-Jsize=16", self.dir / "disk", "8G")

    def start_docker(self) -> None:
        self.start_engine(f"--cgroup-parent=/{self._cgroup}")

    def stop_docker(self) -> None:
        self.sh("kill $(cat /run/docker.pid)")
        eventually("the end of the engine", self.engine.has_ended)

    def sh(self, line: str) -> str:
        return self.run("sh", "-ec", line)

    def path(self, inside: str) -> Path:
        return Path(f"/proc/{self.pid}/root{inside}")

    def systemctl(self, verb: str) -> None:
        self.run("systemctl", verb, "drover")

    def power_on(self) -> None:
        self.boot()
        self.systemctl("start")

    def shut_down(self) -> None:
        self.path("/run/stopping").touch()
        self.systemctl("stop")
        if self._has_docker:
            self.stop_docker()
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
        if self.engine:
            self.engine.kill()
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
        return [f"private{self.number}", f"public{self.number}"]

    def pause(self) -> None:
        for cable in self.cables():
            run("ip", "link", "set", cable, "nomaster")
        self._signal_all(signal.SIGSTOP)

    def resume(self) -> None:
        self._signal_all(signal.SIGCONT)
        for cable in self.cables():
            run("ip", "link", "set", cable, "master", cable.rstrip("0123456789"))

    def _signal_all(self, number: int) -> None:
        # nsenter stops with its child, so the engine's is continued too.
        self.sh(f"kill -{number:d} -1")
        if self.engine:
            self.engine.signal(number)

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
