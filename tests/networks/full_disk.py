"""Cases in which a server's disk is really full: the kernel refuses its writes, on a small file system of its own."""

import errno
import functools
import itertools
import os
import threading
from collections.abc import Callable
from pathlib import Path

from basics import Wrong, noise, sh, spawn
from host import Host
from net import Net

# Slightly more than a case needs. The log takes up to 192 MiB, and the tables and snapshots up to 100 MiB more.
DISK_MIB = 320
# Frequent snapshots and a short log, so that a server also writes and installs snapshots in a short case.
SERVER_TEXT = "raft_snapshot_threshold = 100\nraft_trailing_logs = 50"


class Ledger:
    """Writes new variables through each server without pause, and keeps the value of each acknowledged one."""

    def __init__(self, servers: list[Host]) -> None:
        self.acknowledged: dict[str, str] = {}
        self.done = threading.Event()
        self.threads = [spawn(functools.partial(self.write, server)) for server in servers]

    def write(self, server: Host) -> None:
        for number in itertools.count():
            path, value = f"kept/{server.name}-{number}", noise(20_000)
            status, _ = server.ask("PUT", f"/v1/var/{path}", {"Items": {"a": value}})
            if status == 200:
                self.acknowledged[path] = value
            if self.done.wait(0.01 if status == 200 else 0.25):
                return

    def await_more(self, net: Net, count: int, moment: str) -> None:
        wanted = len(self.acknowledged) + count
        net.within(30, f"{count} writes are taken {moment}", lambda: len(self.acknowledged) >= wanted)

    def stop(self) -> None:
        self.done.set()
        for thread in self.threads:
            thread.join()

    def check(self, net: Net) -> None:
        """Every server has the same variables at the same indexes, and among them each acknowledged value."""

        def agree() -> bool:
            first, *others = (server.get("/v1/vars?prefix=kept/&stale") for server in net.servers)
            return all(listed == first for listed in others)

        net.writes(30)
        net.within(30, "the servers have the same variables", agree)
        for server, (path, value) in itertools.product(net.servers, self.acknowledged.items()):
            status, answer = server.ask("GET", f"/v1/var/{path}?stale")
            if status != 200 or answer["Items"] != {"a": value}:
                raise Wrong(f"{server.name} has lost {path}, which was acknowledged: {status} {answer!s:.80}")


def mount_small_disk(server: Host) -> None:
    """The mount and its loop device end with the case's mount namespace."""
    image = f"{server.dir}.img"
    sh(f"truncate -s {DISK_MIB}M {image}; mkfs.ext4 -q -m 0 {image}")
    sh(f"mkdir {server.dir}; mount -o loop {image} {server.dir}")


def fill(ballast: Path) -> None:
    """Makes the file grow until its disk has no free block."""
    with ballast.open("ab") as file:
        step = 1 << 24
        while step:
            try:
                os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, step)
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                step //= 4


def fills_up(net: Net, who: str) -> None:
    """The disk of the leader or of a follower fills up under load, and is emptied again. The server goes on without a
    restart, no node loses its task, and no acknowledged write is lost, also after all servers have been killed."""
    for server in net.build(nodes=1, server_text=SERVER_TEXT).servers:
        mount_small_disk(server)
    leader = net.form()
    full = leader if who == "leader" else net.others(leader)[0]
    ballast, ledger = Path(full.dir, "ballast"), Ledger(net.servers)
    ledger.await_more(net, 20, "before the disk is full")

    def keep_full_until(what: str, holds: Callable[[], bool]) -> None:
        def look() -> bool:
            # The server frees some room itself, when it removes a segment or a snapshot.
            fill(ballast)
            return holds()

        net.within(30, what, look)

    keep_full_until("the server lacks room", lambda: "no space for another log segment" in full.proc.log.read_text())
    if full is leader:
        keep_full_until("another server takes over", lambda: "leadership lost" in full.proc.log.read_text())
    else:
        keep_full_until("the follower's log stands still", lambda: "the disk is full" in full.proc.log.read_text())
    ledger.await_more(net, 60, "while the disk is full")
    if not full.has("first"):
        raise Wrong(f"{full.name} answers no stale read on a full disk")
    ballast.unlink()
    ledger.await_more(net, 20, "after the disk was full")
    ledger.stop()
    if full.proc.has_ended():
        raise Wrong(f"{full.name} has ended: {full.proc.tail(3)}")
    ledger.check(net)
    net.nodes_work(30)
    net.nodes_kept()

    for server in net.servers:
        server.kill()
    for server in net.servers:
        server.start()
    ledger.check(net)
    net.note(f"{len(ledger.acknowledged)} acknowledged writes are kept")
