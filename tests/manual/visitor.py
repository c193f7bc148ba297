#!/usr/bin/env python3
"""Uses the site of coming-from-nomad.bash through either proxy until SIGTERM, and then judges what it has seen.
Usage: visitor.py DATABASE_LOG"""

import itertools
import re
import signal
import sys
import threading
import time
from pathlib import Path

from rig.api import Answer, Api

PROXIES = [Api("http://10.0.0.11:80"), Api("http://10.0.0.12:80")]
# The other requests do not need the database, and may never fail.
WRITE_EVERY = 5


def ask(path: str, first: int) -> Answer:
    answer = PROXIES[first].ask("GET", path)
    return answer if answer.status == 200 else PROXIES[1 - first].ask("GET", path)


def outage(log: Path) -> tuple[float, float]:
    """From the database's only stop to its second start, by its own log."""
    (stop,) = re.findall(r"^(\S+) .*received fast shutdown request", log.read_text(), re.M)
    _, start = re.findall(r"^(\S+) .*ready to accept connections", log.read_text(), re.M)
    return float(stop), float(start)


def main() -> None:
    done = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: done.set())
    failed, written = [], set()
    for number in itertools.count():
        if done.is_set():
            break
        writes, began = number % WRITE_EVERY == 0, time.time()
        answer = ask(f"/cgi-bin/rows?{number}" if writes else "/", number % 2)
        if answer.status != 200:
            failed.append((writes, began, time.time(), answer.status, answer.text))
        elif writes:
            written.add(str(number))
        time.sleep(0.05)
    stop, start = outage(Path(sys.argv[1]))
    lost = [(began, *why) for writes, began, ended, *why in failed if not (writes and ended > stop and began < start)]
    assert not lost, f"{len(lost)} requests failed outside the database's move at {stop}: {lost[:5]}"
    assert written and written <= set(ask("/cgi-bin/rows", 0).text.split()), "acknowledged rows are missing"
    print(f"Of {number} requests, {len(failed)} failed, all in the {start - stop:.1f} s of the database's move.")


if __name__ == "__main__":
    main()
