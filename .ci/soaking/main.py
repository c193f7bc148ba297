"""Works on the soak's stages that have not passed on this commit, and says what is left.

A role stands for its stages: gate, publish, or by default search.
The exit status is 0 if all stages have passed, 1 if a stage or a build has failed, and 3 if stages are left.
A skipped stage is left. DROVER_SOAK_SEED gives every stage that seed. Logs and records are in target/soak.
"""

import argparse
import contextlib
import fcntl
import math
import os
import re
import signal
import sys
import textwrap

import records
from catalog import ROLES, Catalog, Step
from lanes import Builds, Lanes
from ledger import Ledger

FAILED = 1
UNFINISHED = 3
USUAL_SIZE = 60
INTERRUPTIONS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def arguments(catalog: Catalog) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog=".ci/soak",
        usage="%(prog)s [OPTION...] [MINUTES] [ROLE|STAGE...]",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add(
        "words", nargs="*", metavar="MINUTES, ROLE, STAGE", help="begin nothing after so many minutes; run these stages"
    )
    add("--size", type=positive, default=USUAL_SIZE, help=f"the size of the searches; the default is {USUAL_SIZE}")
    add("--again", action="store_true", help="forget which stages have passed, and run them with new seeds")
    add("--status", action="store_true", help="run nothing, and only say what is left")
    options = parser.parse_intermixed_args()

    options.seconds = math.inf
    if options.words and re.fullmatch(r"\d+(\.\d+)?", options.words[0]):
        options.seconds = 60 * float(options.words.pop(0))
    known = [*ROLES, *(stage.name for stage in catalog.stages())]
    for name in options.words:
        if name not in known:
            parser.error(f"there is no role or stage {name}; there are: {' '.join(known)}")
    seed = os.environ.get("DROVER_SOAK_SEED", "")
    if seed and not seed.isdecimal():
        parser.error(f"DROVER_SOAK_SEED must be a number, and is {seed}")
    options.seed = int(seed) if seed else None
    return options


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def work(catalog: Catalog, stages: list[Step], options: argparse.Namespace) -> Builds:
    """Runs the stages that are left. Ctrl-C, SIGTERM and a closed terminal end them, and this then returns."""
    with (records.FOLDER / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("soak: another soak runs in this checkout")
        ledger = Ledger(options.size, options.seed)
        if options.again:
            ledger.forget_passes(stages)
        left = ledger.left(stages)
        lanes = Lanes(catalog.builds_for(left) + left, ledger, options.seconds)
        with contextlib.suppress(KeyboardInterrupt):
            for number in INTERRUPTIONS:
                signal.signal(number, interrupt_once)
            lanes.run()
        return lanes.builds


def interrupt_once(*_: object) -> None:
    """A second signal would cut the clean-up short, and `just` passes on the one that the terminal has sent to both."""
    for number in INTERRUPTIONS:
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def report(stages: list[Step], ledger: Ledger, builds: Builds) -> int:
    """Prints the state of the soak, and returns the exit status."""
    left = ledger.left(stages)
    print(f"soak: {len(stages) - len(left)} of {len(stages)} stages have passed")
    for build in builds.failed:
        print(f"FAILED: the build {build}, see {records.log_of(build)}")
    for build, lacks in builds.skipped.items():
        print(f"skipped: the build {build} needs {lacks}")
    for stage in stages:
        record = ledger.current(stage)
        if record and record.result == "skipped":
            print(f"skipped: {stage.name} needs {record.lacks}")
        if record and record.failures:
            verdict = "FAILED" if record.result == "failed" else f"{record.result}, but FAILED before"
            print(f"{verdict}: {stage.name} with seed {record.seed}, see {records.failed_log_of(stage.name)}")
    if left:
        print(textwrap.fill(f"left: {' '.join(stage.name for stage in left)}", 120, subsequent_indent="  "))
    if builds.failed or any(ledger.result(stage) == "failed" for stage in left):
        return FAILED
    return UNFINISHED if left else 0


def main() -> int:
    catalog = Catalog()
    options = arguments(catalog)
    stages = catalog.named(options.words or ["search"])
    records.FOLDER.mkdir(parents=True, exist_ok=True)
    builds = Builds() if options.status else work(catalog, stages, options)
    # This ledger is a new one, because the checkout may have changed meanwhile.
    ledger = Ledger(options.size, options.seed)
    return report(stages, ledger, builds)


if __name__ == "__main__":
    sys.exit(main())
