"""Works on the soak's stages that have not passed on these sources, and says what is left.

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

import receipt
import records
from catalog import Catalog, Step
from lanes import Builds, Lanes
from ledger import Ledger, NoPassToKeep

FAILED = 1
UNFINISHED = 3
USUAL_SIZE = 60
INTERRUPTIONS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def arguments(catalog: Catalog) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog=".ci/soak",
        usage="%(prog)s [OPTION...] [MINUTES] [STAGE...]",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("words", nargs="*", metavar="MINUTES, STAGE", help="begin nothing after so many minutes; run only these stages")
    add("--release", action="store_true", help="also run the stages that only a release needs")
    add("--size", type=positive, default=USUAL_SIZE, help=f"the size of the searches; the default is {USUAL_SIZE}")
    add("--again", action="store_true", help="forget which stages have passed, and run them with new seeds")
    add("--keep", action="store_true", help="run nothing, and let the named stages' earlier passes count after a fix")
    add("--status", action="store_true", help="run nothing, and only say what is left")
    options = parser.parse_intermixed_args()

    options.seconds = math.inf
    if options.words and re.fullmatch(r"\d+(\.\d+)?", options.words[0]):
        options.seconds = 60 * float(options.words.pop(0))
    known = [stage.name for stage in catalog.stages()]
    for name in options.words:
        if name not in known:
            parser.error(f"there is no stage {name}; there are: {' '.join(known)}")
    if options.keep and (options.again or options.status or not options.words):
        parser.error("--keep needs the stages that the fix cannot affect, and neither --again nor --status")
    seed = os.environ.get("DROVER_SOAK_SEED", "")
    if seed and not seed.isdecimal():
        parser.error(f"DROVER_SOAK_SEED must be a number, and is {seed}")
    options.seed = int(seed) if seed else None
    return options


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def chosen_stages(catalog: Catalog, options: argparse.Namespace) -> list[Step]:
    if options.words:
        return [catalog.steps[name] for name in dict.fromkeys(options.words)]
    return [stage for stage in catalog.stages() if options.release or not stage.is_for_release]


def work(catalog: Catalog, stages: list[Step], options: argparse.Namespace) -> Builds:
    """Runs the stages that are left. Ctrl-C, SIGTERM and a closed terminal end them, and this then returns."""
    with (records.FOLDER / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("soak: another soak runs in this checkout")
        ledger = Ledger(catalog, options.size, options.seed)
        if options.keep:
            try:
                ledger.keep(stages, receipt.read())
            except NoPassToKeep as names:
                sys.exit(f"soak: nothing was kept, because these stages have no pass to keep: {names}")
            return Builds()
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
    if sentence := receipt.sentence_on_kept({stage.name: one for stage in stages if (one := ledger.current(stage))}):
        print(sentence)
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


def renew_receipt(catalog: Catalog) -> None:
    """Writes down each stage that has passed with at least the usual size, also if others are left."""
    ledger = Ledger(catalog, USUAL_SIZE, None)
    results = {stage.name: ledger.current(stage) for stage in catalog.stages()}
    passes = {name: record for name, record in results.items() if record and record.result == "passed"}
    if passes or receipt.FILE.exists():
        receipt.write(passes)
        print(f"Commit {receipt.FILE}, which shows other checkouts and deploy/release what has passed.")


def main() -> int:
    catalog = Catalog()
    options = arguments(catalog)
    stages = chosen_stages(catalog, options)
    records.FOLDER.mkdir(parents=True, exist_ok=True)
    Ledger(catalog, USUAL_SIZE, None).adopt(receipt.read())
    builds = Builds() if options.status else work(catalog, stages, options)
    # This ledger is a new one, because the sources may have changed meanwhile.
    ledger = Ledger(catalog, options.size, options.seed)
    status = report(stages, ledger, builds)
    if (options.release or options.keep) and not options.status:
        renew_receipt(catalog)
    if not options.words and not options.release:
        names = " ".join(stage.name for stage in catalog.stages() if stage.is_for_release)
        print(f"A release also needs these, which --release adds: {names}")
    return status


if __name__ == "__main__":
    sys.exit(main())
