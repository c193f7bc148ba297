"""Gives each field of each write a value that must change the outcome, and compares its effect in Nomad and Drover."""

import argparse
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compare import REQUIRE
from writes import cluster_routes, excuses, job_routes
from writes.outcome import Outcome, Request, outcome_of
from writes.regions import HOME, Regions
from writes.table import Route, Trial
from writes.verdict import Effect, Finding, judge

ROUTES = job_routes.ROUTES + cluster_routes.ROUTES
# Requests with allocations mostly wait for a node, so each program gets several at a time.
AT_ONCE = 4


def main() -> int:
    options = arguments()
    gaps = list(excuses.gaps(ROUTES))
    for gap in gaps:
        print(gap)
    need = "a Nomad binary, named by --nomad or NOMAD_BIN"
    if options.table or subprocess.call([REQUIRE, "the fields of writes", need, "test", "-n", options.nomad or ""]):
        return int(bool(gaps))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    trials = [(route, trial) for route in ROUTES for trial in route.trials]
    trials = [(route, trial) for route, trial in trials if re.search(options.only, f"{route.name} | {trial.label}")]
    requests = [requests_of(route, trial) for route, trial in trials]
    outcomes = run(options, list(dict.fromkeys(itertools.chain(*requests))))
    findings = []
    for (route, trial), own in zip(trials, requests, strict=True):
        nomad, drover = (Effect(*(side[request] for request in own)) for side in outcomes)
        if finding := judge(route, trial, nomad, drover):
            findings.append(finding)
        if options.log:
            line = {"route": route.name, "trial": trial.label, "nomad": vars(nomad), "drover": vars(drover)}
            print(json.dumps(line), file=options.log)
    return int(bool(report(trials, findings) or gaps))


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--nomad", default=os.environ.get("NOMAD_BIN"), help="Nomad's binary; NOMAD_BIN unless given")
    add("--drover", default="target/debug/drover", help="Drover's binary")
    add("--only", default="", help="run only the trials in whose `route | fields` this regular expression is found")
    add("--table", action="store_true", help="only check that the table covers the API's description")
    add("--port", type=int, default=15200, help="the first of 12 free ports")
    add("--log", type=argparse.FileType("w"), help="write the outcomes of each trial here, as a line of JSON")
    return parser.parse_args()


def requests_of(route: Route, trial: Trial) -> list[Request]:
    """The requests for the outcomes of an `Effect`."""
    stock, fields = trial.stock or route.stock, {**route.fields, **trial.beside}
    # A second request would race with what the schedulers make of the first.
    times = 1 if stock.scheduled else trial.times
    baseline = Request(route.name, json.dumps(fields), stock, trial.aim if stock.by_id else HOME, times)
    changes = [trial.varied, trial.in_query] if trial.in_query else [trial.varied]
    return [baseline, *(Request(route.name, json.dumps({**fields, **one}), stock, trial.aim, times) for one in changes)]


def run(options: argparse.Namespace, requests: Sequence[Request]) -> list[dict[Request, Outcome]]:
    """Nomad's outcomes and Drover's."""
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="writes-", ignore_cleanup_errors=True)))
        folder.chmod(0o755)
        sides = [
            Regions(os.path.abspath(program), folder / name, options.port + offset, stack)
            for name, program, offset in (("nomad", options.nomad, 0), ("drover", options.drover, 6))
        ]
        with ThreadPoolExecutor(len(sides)) as pool:
            return list(pool.map(lambda regions: run_in(regions, requests), sides))


def run_in(regions: Regions, requests: Sequence[Request]) -> dict[Request, Outcome]:
    """The requests without schedulers come last, because their evaluations would otherwise have to be processed."""
    names = {request: f"w{number:04}x" for number, request in enumerate(requests)}
    outcomes: dict[Request, Outcome] = {}
    for scheduled, single in ((True, True), (True, False), (False, True), (False, False)):
        regions.pause_schedulers(not scheduled)
        batch = [one for one in requests if (one.stock.scheduled, one.stock.single) == (scheduled, single)]
        with ThreadPoolExecutor(AT_ONCE if scheduled and not single else 1) as pool:
            outcomes.update(zip(batch, pool.map(lambda one: outcome_of(one, regions, names[one]), batch), strict=True))
    return outcomes


def report(trials: Sequence[tuple[Route, Trial]], findings: Sequence[Finding]) -> int:
    """Prints the findings, and returns how many lack a known reason."""
    unknown = [finding for finding in findings if not all(finding.reasons())]
    print("Differences with a known reason:")
    for reason, count in Counter(one for finding in findings for one in set(finding.reasons()) if one).most_common():
        print(f"{count:6} {reason}")
    print("Differences without one, with `path | Nomad | Drover`:", *unknown, sep="\n")
    routes = {route.name for route, _ in trials}
    fields = {(route.name, key) for route, trial in trials for key in trial.varied}
    print(f"{len(routes)} routes, {len(fields)} fields, {len(trials)} trials:", end=" ")
    print(f"{len(findings) - len(unknown)} differ for a known reason, {len(unknown)} without one")
    return len(unknown)


if __name__ == "__main__":
    sys.exit(main())
