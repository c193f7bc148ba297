"""A whole Debian 13 machine in qemu, on the script's private and public link.

It has its own kernel, systemd, cgroups v2, swap, AppArmor, Docker and Podman, and no firewall is on. Without KVM it
boots in about three minutes and starts a container in ten seconds or more, so only what needs it should run there.
"""

import lzma
import os
import shlex
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from .machines import Failed, run
from .process import Process
from .shape import PRIVATE, PUBLIC
from .wait import eventually

T = TypeVar("T")

# The limit of each wait. It only ends a test that has failed already.
PATIENCE_SECONDS = 1200
# The files of `share` are at this path in the guest.
SHARE = "/share"
# Fixed addresses let the emulator reuse the code that it has translated.
KERNEL_OPTIONS = "rw console=ttyS0 quiet mitigations=off norandmaps init_on_alloc=0 net.ifnames=0"
# On a busy host, systemd would give up on the emulator's disks and services.
PATIENT_SYSTEMD = (
    f"systemd.default_timeout_start_sec={PATIENCE_SECONDS} systemd.default_device_timeout_sec={PATIENCE_SECONDS} "
    "systemd.service_watchdogs=no"
)
WANTED = ("systemd-networkd.service", "podman.socket")
MASKED = (
    *("firewalld.service", "ufw.service", "postgresql.service", "netavark-dhcp-proxy.service"),
    *("netavark-dhcp-proxy.socket", "e2scrub_reap.service", "getty.target", "timers.target"),
)
# It copies the guest's own files, so that the shared root stays as it is.
FIRST_PROGRAM = """#!/busybox sh
/busybox mount -t devtmpfs dev /dev
/busybox insmod /disk.ko
/busybox mount -t ext4 /dev/vda /disk
/busybox cp -r /own/. /disk
exec /busybox switch_root /disk /sbin/init
"""


class Guest:
    """It boots at once from a copy of the root of `debian-root`, and loses its power at the end of a `with` block."""

    def __init__(self, number: int, scratch: Path, root: Path, share: Path) -> None:
        self.number, self.name, self.private = number, f"m{number}", f"{PRIVATE.prefix}{number}"
        self.dir = scratch / self.name
        self.dir.mkdir()
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.dir / "key")
        self._make_first_files(root)
        self._power = Process(self._emulator(root, self._make_disks(root, share)), self.dir / "console")

    def __enter__(self) -> "Guest":
        return self

    def __exit__(self, *_: object) -> None:
        self._power.kill()

    def run(self, *words: str | Path, stdin: str = "") -> str:
        """Runs a command as root. Returns the standard output, or raises `Failed` with both streams."""
        options = {
            "BatchMode": "yes",
            "StrictHostKeyChecking": "no",
            "UserKnownHostsFile": "/dev/null",
            "LogLevel": "ERROR",
            "ConnectTimeout": 120,
            "ServerAliveInterval": 60,
            # A login costs the emulator seconds, so all commands share one, with a cheap exchange of keys.
            "KexAlgorithms": "curve25519-sha256",
            "ControlMaster": "auto",
            "ControlPath": self.dir / "ssh",
            "ControlPersist": "yes",
        }
        flags = ["-F", "none", "-i", self.dir / "key", *(f"-o{name}={value}" for name, value in options.items())]
        return run("ssh", *flags, f"root@{self.private}", shlex.join(map(str, words)), stdin=stdin)

    def shell(self, script: str) -> str:
        return self.run("sh", "-ec", script).strip()

    def write(self, path: str, text: str) -> None:
        self.run("install", "-D", "-m", "644", "/dev/stdin", path, stdin=text)

    def eventually(self, what: str, look: Callable[[], T | None]) -> T:
        """Like `wait.eventually`, with the patience that an emulator needs. It fails at once if that has ended."""

        def while_on() -> T | None:
            assert not self._power.has_ended(), self._power.tail()
            return look()

        return eventually(what, while_on, PATIENCE_SECONDS)

    def await_boot(self) -> None:
        self.eventually(f"a login on {self.name}", self._boot_id)
        # A unit that has failed matters only to the test that needs it.
        self.eventually("the end of the boot", lambda: self._system_state() in ("running", "degraded"))

    def reboot(self) -> None:
        former = self._boot_id()
        # The command must return before its connection ends.
        self.run("systemd-run", "--on-active=1", "--timer-property=AccuracySec=1", "systemctl", "reboot")
        self.eventually(f"the next boot of {self.name}", lambda: self._boot_id() != former)
        self.await_boot()

    def report(self, unit: str) -> str:
        """The end of a unit's journal, or of the console if nobody can log in."""
        try:
            return self.run("journalctl", "--no-pager", "--lines=60", f"--unit={unit}")
        except Failed:
            return self._power.tail(60)

    def _system_state(self) -> str:
        return self.shell("systemctl is-system-running --wait || true")

    def _boot_id(self) -> str:
        return self.run("cat", "/proc/sys/kernel/random/boot_id")

    def _own_files(self) -> dict[str, str]:
        files = {
            "etc/hostname": f"{self.name}\n",
            "etc/hosts": f"127.0.0.1 localhost {self.name}\n::1 localhost\n",
            "etc/fstab": f"/dev/vda / ext4 defaults\n/dev/vdb {SHARE} ext4 defaults\n/dev/vdc none swap defaults\n",
            "root/.ssh/authorized_keys": (self.dir / "key.pub").read_text(),
            # Podman asks this before it searches dpkg's lists, which takes an emulator longer than the agent waits.
            "usr/bin/dlocate": "#!/bin/sh\necho ii none 0\n",
        }
        for index, network in enumerate((PUBLIC, PRIVATE)):
            gateway = f"Gateway={network.gateway}\n" if network is PUBLIC else ""
            address = f"Address={network.prefix}{self.number}/{network.bits}\nIPv6AcceptRA=no\n{gateway}"
            files[f"etc/systemd/network/{network.link}.network"] = f"[Match]\nName=eth{index}\n[Network]\n{address}"
        return files

    def _make_first_files(self, root: Path) -> None:
        first = self.dir / "first"
        files = {"init": FIRST_PROGRAM} | {f"own/{path}": text for path, text in self._own_files().items()}
        for path, text in files.items():
            (first / path).parent.mkdir(parents=True, exist_ok=True)
            (first / path).write_text(text)
            (first / path).chmod(0o755 if text.startswith("#!") else 0o644)
        for folder in ("dev", "disk"):
            (first / folder).mkdir()
        shutil.copy(root / "usr/bin/busybox", first)
        driver = max(root.glob("usr/lib/modules/*/kernel/drivers/block/virtio_blk.ko.xz"))
        (first / "disk.ko").write_bytes(lzma.decompress(driver.read_bytes()))
        pack = "find . | ./busybox cpio -o -H newc >../initrd"
        subprocess.run(["sh", "-ec", pack], cwd=first, check=True, capture_output=True)

    def _make_disks(self, root: Path, share: Path) -> list[Path]:
        disks = [self.dir / name for name in ("disk", "share", "swap")]
        for disk, files in zip(disks[:2], (root, share), strict=True):
            run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", "-d", files, disk, "16G")
        run("truncate", "--size=1G", disks[2])
        run("mkswap", disks[2])
        return disks

    def _emulator(self, root: Path, disks: list[Path]) -> list[str | Path]:
        has_kvm = os.access("/dev/kvm", os.W_OK) and os.environ.get("DROVER_ACCEL") != "tcg"
        # Newer models have vector instructions, which are slower in the emulator than the code without them.
        processor = ["-accel", "kvm", "-cpu", "host"] if has_kvm else ["-accel", "tcg,tb-size=512", "-cpu", "Westmere"]
        units = [*(f"systemd.wants={unit}" for unit in WANTED), *(f"systemd.mask={unit}" for unit in MASKED)]
        words: list[str | Path] = ["nice", "-5", "qemu-system-x86_64", "-machine", "q35", *processor, "-m", "3072"]
        words += ["-smp", "1", "-nodefaults", "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci"]
        words += ["-kernel", max(root.glob("boot/vmlinuz-*")), "-initrd", self.dir / "initrd"]
        words += ["-append", " ".join([KERNEL_OPTIONS, PATIENT_SYSTEMD, *units])]
        for disk in disks:
            words += ["-drive", f"file={disk},if=virtio,format=raw,cache=unsafe"]
        for index, link in enumerate((PUBLIC.link, PRIVATE.link)):
            cable = f"{link}{self.number}"
            run("ip", "tuntap", "add", cable, "mode", "tap")
            run("ip", "link", "set", cable, "up", "master", link)
            words += ["-netdev", f"tap,id={link},ifname={cable},script=no,downscript=no"]
            words += ["-device", f"virtio-net-pci,netdev={link},mac=52:54:00:00:0{index}:{self.number:02x},romfile="]
        return words
