"""Constants, waits and requests for all cases."""

from __future__ import annotations

import http.client
import http.server
import json
import os
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar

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


def soon(test: Callable[[], T], seconds: float) -> T | None:
    end = now() + seconds
    while True:
        try:
            if found := test():
                return found
        except (OSError, Setup, LookupError, TypeError, ValueError):
            pass
        if now() > end:
            return None
        sleep(0.25)


def need(test: Callable[[], T | None], what: str, seconds: float = 90) -> T:
    if found := soon(test, seconds):
        return found
    raise Setup("never got: " + what)


def sh(line: str) -> str:
    done = subprocess.run(["bash", "-ec", line], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode:
        raise Setup(f"{line[:80]}: {done.stdout.strip()}")
    return done.stdout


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


def ask(address: str, port: int, method: str, path: str, body: Json = None, **headers: str) -> tuple[int, Json]:
    """The status and the answer. The status is 0 if there was none."""
    link = http.client.HTTPConnection(address, port, timeout=20)
    try:
        link.request(
            method,
            path,
            None if body is None else json.dumps(body),
            {k.replace("_", "-"): v for k, v in headers.items() if v},
        )
        answer = link.getresponse()
        text = answer.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)
    finally:
        link.close()
    try:
        return answer.status, json.loads(text)
    except ValueError:
        return answer.status, text


def good(what: str, result: tuple[int, Json]) -> Json:
    if result[0] != 200:
        raise Setup(f"{what}: {result[0]} {result[1]}")
    return result[1]
