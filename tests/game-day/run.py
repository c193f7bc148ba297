"""Puts two example sites through chores and accidents, and judges them from outside. See contributing/game-day.md."""

import argparse
import itertools
import json
import random
import shutil
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from report import HEADING, Result
from rig.shape import HELP, Shape
from shop import ROOT, can_run_on, driver_of
from step import can_overlap
from steps import STEPS

# Each driver with its machines, as far as --shape says nothing else.
DRIVERS = {"docker": Shape(engine="docker"), "exec": Shape()}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drover", type=Path)
    parser.add_argument("steps", nargs="*", help="steps in their order, and A+B for two at once; default: all")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="draws order, drivers and pairs")
    parser.add_argument("--driver", choices=DRIVERS, help="default: the seed draws one for each step")
    parser.add_argument("--shape", default="", help=f"of the machines; {HELP}")
    parser.add_argument("--clusters", type=int, default=4, help="how many run side by side; default: 4")
    parser.add_argument("--pairs", type=int, default=6, help="how many pairs a run of all steps adds; default: 6")
    parser.add_argument("--list", action="store_true", help="only print what would run")
    arguments = parser.parse_intermixed_args()
    try:
        arguments.shapes = shapes_by_driver(arguments.shape, arguments.driver)
    except ValueError as error:
        parser.error(str(error))
    for name in (name for given in arguments.steps for name in given.split("+")):
        if name not in STEPS:
            parser.error(f"there is no step {name}; --list prints all")
    for name in arguments.steps:
        if not drivers_for(name, arguments.shapes):
            parser.error(f"{name} needs another driver")
    return arguments


def shapes_by_driver(text: str, chosen: str | None) -> dict[str, Shape]:
    """A shape that has an engine decides the driver."""

    def fits(shape: Shape) -> bool:
        return can_run_on(shape) and chosen in (None, driver_of(shape))

    shapes = [Shape.parse(text, default, fits) for default in DRIVERS.values()]
    if not any(map(fits, shapes)):
        raise ValueError("the shop needs a private IPv4 address, and uses Docker exactly if the machines have it")
    return {driver_of(shape): shape for shape in shapes if fits(shape)}


def drivers_for(name: str, offered: dict[str, Shape]) -> list[str]:
    return [driver for driver in offered if all(driver in STEPS[part].drivers for part in name.split("+"))]


def draw(arguments: argparse.Namespace) -> list[Result]:
    chance = random.Random(arguments.seed)
    names = arguments.steps
    if not names:
        real = [step for step in STEPS.values() if not step.breaks]
        pairs = [f"{a.name}+{b.name}" for a, b in itertools.permutations(real, 2) if can_overlap(a, b)]
        names = [*STEPS, *chance.sample(pairs, arguments.pairs)]
        chance.shuffle(names)
    return [Result(name, chance.choice(drivers)) for name in names if (drivers := drivers_for(name, arguments.shapes))]


class Day:
    def __init__(self, drover: Path, shapes: dict[str, Shape], waiting: list[Result], folder: Path) -> None:
        self.drover = drover
        self.shapes = shapes
        self.waiting = waiting
        self.folder = folder
        self.results: list[Result] = []
        self._lock = threading.Lock()
        self._numbers = itertools.count(1)

    def _take(self, drivers: list[str]) -> Result | None:
        with self._lock:
            found = next((step for step in self.waiting if step.driver in drivers), None)
            if found:
                self.waiting.remove(found)
            return found

    def drop_waiting_steps(self) -> None:
        with self._lock:
            self.waiting.clear()

    def work(self) -> None:
        while first := self._take(list(DRIVERS)):
            self._use_cluster(first)

    def _use_cluster(self, step: Result | None) -> None:
        """Plays steps on a new cluster until one breaks a rule, so that no step inherits a fault."""
        folder = self.folder / f"cluster{next(self._numbers)}"
        folder.mkdir()
        shape = str(self.shapes[step.driver])
        words = [sys.executable, "-B", Path(__file__).with_name("cluster.py"), self.drover, shape, folder]
        with (
            (folder / "diary").open("w") as diary,
            subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=diary, text=True) as cluster,
        ):
            while step:
                print(step.name, file=cluster.stdin, flush=True)
                if line := cluster.stdout.readline():
                    step = Result(**json.loads(line))
                else:
                    step.breaches["set-up"] = (folder / "diary").read_text()[-500:]
                self.results.append(step)
                print(f"{step}\n    see {folder}" if step.breaches else step, flush=True)
                step = None if step.breaches else self._take([step.driver])


def main() -> int:
    arguments = parse_arguments()
    waiting = draw(arguments)
    if arguments.list:
        print(*(f"{step.name} {step.driver}" for step in waiting), sep="\n")
        return 0
    if any(step.driver == "docker" for step in waiting) and not shutil.which("dockerd"):
        sys.exit("Docker's engine is not installed. `--driver exec` works without it.")
    (ROOT / "target/game-day").mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{arguments.seed}-", dir=ROOT / "target/game-day"))
    shapes = " and ".join(map(str, arguments.shapes.values()))
    print(f"seed {arguments.seed}, {len(waiting)} steps on {shapes}, logs in {folder}\n{HEADING}", flush=True)
    day = Day(arguments.drover.resolve(), arguments.shapes, waiting, folder)
    with ThreadPoolExecutor(arguments.clusters) as pool:
        try:
            for worker in [pool.submit(day.work) for _ in range(arguments.clusters)]:
                worker.result()
        finally:
            # Ctrl-C reaches only this thread, and the workers would go on with new clusters.
            day.drop_waiting_steps()
    verdicts = [result.verdict() for result in day.results]
    failed = sum(verdict.startswith("FAILED") for verdict in verdicts)
    print(f"{len(verdicts)} steps: {failed} have failed, and {verdicts.count('known')} more are in failing.txt")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
