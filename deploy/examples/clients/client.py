#!/usr/bin/env python3
"""Registers a job, dispatches it again and again, and follows each run's events. It stays correct through failovers.

Usage: client.py SECONDS, with a server or a load balancer in NOMAD_ADDR. It needs only Python's own library.
"""

import json
import os
import sys
import time
import uuid
from datetime import datetime, timezone
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

API = os.environ.get("NOMAD_ADDR", "http://127.0.0.1:4646") + "/v1"
PATIENCE_SECONDS = 300
PASSING_ERRORS = ("no-leader", "not-carried-out", "outcome-unknown")


def log(text: str) -> None:
    print(f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%S.%f}"[:-3] + f"Z client: {text}", flush=True)


def pause_after(error: Exception, deadline: float) -> None:
    """Waits before the next attempt, or raises an error that no further attempt would mend."""
    pause = 0.5
    if isinstance(error, HTTPError):
        if error.code != 429 and error.headers["X-Drover-Error-Code"] not in PASSING_ERRORS:
            raise RuntimeError(f"{error}: {error.read().decode()}")
        pause = float(error.headers["Retry-After"] or pause)
    if time.monotonic() > deadline:
        raise error
    log(f"trying again after: {error}")
    time.sleep(pause)


def call(path: str, body: Any = None) -> Any:
    """A write that fails may have happened all the same, so it must be safe to repeat."""
    request = Request(API + path, None if body is None else json.dumps(body).encode())
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            with urlopen(request, timeout=10) as response:
                return json.load(response)
        except (OSError, HTTPException) as error:
            pause_after(error, deadline)


def await_end(job: str, index: int) -> None:
    """Follows a job's events from an index on. After a break, any server goes on from the last index."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            # A stream that is alive has a line every 30 seconds.
            with urlopen(f"{API}/event/stream?topic=Job:{job}&index={index}", timeout=35) as stream:
                if "X-Drover-Events-Lost" in stream.headers and call(f"/job/{job}")["Status"] == "dead":
                    return
                for line in stream:
                    # A break can cut the last line short.
                    if not line.endswith(b"\n") or time.monotonic() > deadline:
                        break
                    for event in json.loads(line).get("Events", []):
                        index = event["Index"]
                        if event["Payload"]["Job"]["Status"] == "dead":
                            return
            raise ConnectionError(f"the events of {job} have ended before its run")
        except (OSError, HTTPException) as error:
            pause_after(error, deadline)


def main(seconds: str) -> None:
    job, end, runs = f"report-{uuid.uuid4()}", time.monotonic() + float(seconds), 0
    config = {"command": "/bin/sleep", "args": ["0.2"]}
    task = {"Name": "work", "Driver": "raw_exec", "Config": config, "Resources": {"CPU": 20, "MemoryMB": 32}}
    groups = [{"Name": "work", "Tasks": [task]}]
    # To register the same job twice changes nothing.
    call("/jobs", {"Job": {"ID": job, "Type": "batch", "ParameterizedJob": {}, "TaskGroups": groups}})
    while runs == 0 or time.monotonic() < end:
        runs += 1
        # Each attempt has the same token, so the servers launch one run for all of them.
        run = call(f"/job/{job}/dispatch?idempotency_token={runs}", {})
        await_end(run["DispatchedJobID"], run["JobCreateIndex"])
        log(f"run {runs} has ended")
        if (launched := len(call(f"/jobs?prefix={job}/"))) != runs:
            sys.exit(f"{runs} dispatches have launched {launched} runs")


if __name__ == "__main__":
    main(*sys.argv[1:2] or sys.exit(__doc__))
