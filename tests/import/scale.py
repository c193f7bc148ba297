#!/usr/bin/env python3
"""Times the import of a real Nomad with 200 jobs and 1,000 variables, and of one with ten times as many.

Usage: scale.py DROVER, with NOMAD_BIN set. DROVER_RUNS says how often each size is imported.
"""

import os
import resource
import shutil
import statistics
import sys
import time
from pathlib import Path

import estate
from machine import isolate, machine

RUNS = int(os.environ.get("DROVER_RUNS", "3"))
FIGURES = ["seconds", *(f"processor seconds of {name}" for name in ("the command", "Nomad", "Drover"))]
FIGURES += ["seconds of a repeated run"]


def seconds(*pids: int) -> list[float]:
    """The time, and the processor time of the commands that have ended and of each of these processes."""
    ticks = [sum(map(int, Path(f"/proc/{pid}/stat").read_text().split()[13:15])) for pid in pids]
    commands = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    return [time.monotonic(), commands, *(count / os.sysconf("SC_CLK_TCK") for count in ticks)]


def measure(scale: int) -> list[float]:
    """The median of each of the figures."""
    runs = []
    with machine(sys.argv[1]) as site:
        nomad = site.start_nomad(client=False)
        estate.fill(nomad, 200 * scale, 1000 * scale)
        for _ in range(RUNS):
            drover = site.start_drover(client=False)
            pids = nomad.process.pid, drover.process.pid
            before = seconds(*pids)
            site.imports(nomad, drover)
            run = [end - start for start, end in zip(before, seconds(*pids), strict=True)]
            assert len(drover.call("/v1/jobs?namespace=*")) == 200 * scale
            began = time.monotonic()
            site.imports(nomad, drover)
            runs.append([*run, time.monotonic() - began])
            drover.process.stop()
            shutil.rmtree(site.dir / "drover")
    return [statistics.median(column) for column in zip(*runs, strict=True)]


def main() -> None:
    isolate("the time of an import")
    small, large = measure(1), measure(10)
    print(f"runs: {RUNS}; medians on {os.cpu_count()} cores, under a load of {os.getloadavg()[0]:.1f}")
    for name, one, ten in zip(FIGURES, small, large, strict=True):
        print(f"{name}: {one:.2f}, and at ten times the size {ten:.2f}, which is {ten / one:.1f} times as much")


if __name__ == "__main__":
    main()
