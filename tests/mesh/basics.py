"""Constants, waits and requests for all cases."""

from __future__ import annotations

import os
import shutil
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar

from rig.api import Api
from rig.machines import run
from rig.wait import eventually, within

T = TypeVar("T")
Json = Any
OUTSIDE, UPSTREAM, APP_PORT = "10.9.0.254", 9000, 8080
TOKEN = "7a0c1d52-3b1e-4f55-9c86-2d4e6f8a0b13"
# How long a change of an intention or of an instance's health may take to reach a proxy, in seconds.
SPREADS = 30
now, sleep = time.monotonic, time.sleep


class Wrong(Exception):
    """The product did not do what is right."""


class Setup(Exception):
    """The case did not get as far as its question."""


def want(holds: object, why: str) -> None:
    if not holds:
        raise Wrong(why)


# What a look at an unfinished cluster may raise.
NOT_YET = (OSError, Setup, LookupError, TypeError, ValueError)


def soon(test: Callable[[], T], seconds: float) -> T | None:
    return within(seconds, test, NOT_YET)


def need(test: Callable[[], T | None], what: str, seconds: float = 120) -> T:
    return eventually(what, test, seconds, NOT_YET)


def sh(line: str) -> str:
    return run("bash", "-ec", line)


def write(path: str, text: str, mode: int = 0o644) -> str:
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, mode)
    return path


def spawn(work: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread


def peer(name: str) -> str:
    found = shutil.which(name, path=os.environ["PATH"])
    if not found:
        raise Setup(f"this needs the program {name} on the PATH")
    return found


def ask(address: str, port: int, method: str, path: str, body: Json = None, token: str = "") -> tuple[int, Json]:
    """The status and the answer. The status is 0 if there was none."""
    header = "X-Consul-Token" if port == 8500 else "X-Nomad-Token"
    answer = Api(f"{address}:{port}", token, header).ask(method, path, body)
    return answer.status, answer.body


def good(what: str, result: tuple[int, Json]) -> Json:
    if result[0] != 200:
        raise Setup(f"{what}: {result[0]} {result[1]}")
    return result[1]
