"""Connections that are opened inside an allocation's network, as its task would."""

from __future__ import annotations

import ctypes
import socket
import uuid
from collections.abc import Callable
from dataclasses import dataclass

from basics import (
    SPREADS,
    UPSTREAM,
    Wrong,
    sleep,
    soon,
    spawn,
    want,
)


@dataclass(frozen=True)
class Who:
    """The task that has answered."""

    job: str
    version: str
    alloc: str
    port: str


def line_of(link: socket.socket) -> str:
    data = b""
    while not data.endswith(b"\n") and (byte := link.recv(1)):
        data += byte
    return data.decode(errors="replace")


def all_of(link: socket.socket) -> bytes:
    return b"".join(iter(lambda: link.recv(1 << 16), b""))


def who(dial: Callable[[], socket.socket], word: str = "") -> Who | str:
    """Asks once, on a new connection. A text says why there was no answer."""
    try:
        with dial() as link:
            link.sendall(f"WHO {word}\n".encode())
            words = line_of(link).split()
    except OSError as error:
        return repr(error)
    return Who(*words) if len(words) == 4 and len(words[2]) == 36 else f"closed after {words}"


@dataclass
class Alloc:
    id: str
    node: str
    pid: int
    env: dict[str, str]

    def dial(self, port: int = UPSTREAM) -> socket.socket:
        """A connection to loopback, opened inside the allocation's network."""
        libc = ctypes.CDLL(None, use_errno=True)
        with open("/proc/thread-self/ns/net") as home, open(f"/proc/{self.pid}/ns/net") as there:
            if libc.setns(there.fileno(), 0):
                raise OSError(ctypes.get_errno(), "cannot enter the allocation's network")
            link = socket.socket()
            libc.setns(home.fileno(), 0)
        link.settimeout(15)
        try:
            link.connect(("127.0.0.1", port))
        except OSError:
            link.close()
            raise
        return link

    def who(self, port: int = UPSTREAM, word: str = "") -> Who | str:
        return who(lambda: self.dial(port), word)

    def reaches(self, name: str, port: int = UPSTREAM) -> bool:
        found = self.who(port)
        return isinstance(found, Who) and found.job == name

    def must_reach(self, name: str, port: int = UPSTREAM, when: str = "") -> None:
        if not soon(lambda: self.reaches(name, port), SPREADS):
            raise Wrong(f"no answer from {name} {when}: {self.who(port)}")

    def answerers(self, times: int = 30) -> set[str]:
        """The allocations that answer, and the errors."""
        return {found.alloc if isinstance(found, Who) else found for found in (self.who() for _ in range(times))}


class Line:
    """A connection that stays open."""

    def __init__(self, caller: Alloc) -> None:
        self.link = caller.dial()
        self.link.sendall(b"ECHO\n")
        want(self.works(), "a new connection does not echo")

    def works(self) -> bool:
        word = uuid.uuid4().hex + "\n"
        try:
            self.link.sendall(word.encode())
            return line_of(self.link) == word
        except OSError:
            return False


class Traffic:
    """Opens up to fifty connections a second, and never tries one again."""

    def __init__(self, caller: Alloc) -> None:
        self.results: list[Who | str] = []
        self.going = True

        def run() -> None:
            while self.going:
                self.results.append(caller.who())
                sleep(0.02)

        self.thread = spawn(run)

    def must_be_clean(self, during: str) -> list[Who]:
        sleep(2)
        self.going = False
        self.thread.join()
        failed = [one for one in self.results if isinstance(one, str)]
        want(
            not failed, f"{len(failed)} of {len(self.results)} requests failed during {during}, first with {failed[:1]}"
        )
        want(len(self.results) >= 10, f"only {len(self.results)} requests were answered during {during}")
        return [one for one in self.results if isinstance(one, Who)]
