"""Runs builds and stages in lanes side by side, until none is left or the time is over."""

import time
from dataclasses import dataclass, field

import records
from catalog import Step
from ledger import Ledger
from process import Process
from records import Record

POLL_SECONDS = 0.05


@dataclass
class Builds:
    """The names of the builds that have ended in this run."""

    built: set[str] = field(default_factory=set)
    failed: list[str] = field(default_factory=list)
    # With what the machine lacks for each.
    skipped: dict[str, str] = field(default_factory=dict)


class Lanes:
    """Each lane runs one step at a time: the first of its waiting steps whose builds have ended."""

    def __init__(self, steps: list[Step], ledger: Ledger, seconds: float) -> None:
        self._waiting = list(steps)
        self._ledger = ledger
        self._deadline = time.monotonic() + seconds
        self._running: dict[str, Process] = {}
        self._begun: dict[str, Record] = {}
        self._lanes_with_a_stage: set[str] = set()
        self.builds = Builds()

    def run(self) -> None:
        """When the time is over, it interrupts builds, which cargo continues later. Stages run to their end.

        An exception, such as that of Ctrl-C, interrupts the stages too.
        """
        try:
            self._start_what_is_ready()
            while self._running:
                time.sleep(POLL_SECONDS)
                self._collect_what_has_ended()
                if time.monotonic() < self._deadline:
                    self._start_what_is_ready()
                else:
                    self._interrupt([process for process in self._running.values() if process.step.is_build])
        finally:
            self._interrupt(list(self._running.values()))

    def _start_what_is_ready(self) -> None:
        for step in list(self._waiting):
            if step.lane not in self._running and self.builds.built.issuperset(step.needs) and self._fits(step):
                self._waiting.remove(step)
                self._running[step.lane] = Process(step, self._settings_for(step))

    def _fits(self, step: Step) -> bool:
        """The first stage of a lane always fits, so that short runs also get through the long stages."""
        if step.is_build or step.lane not in self._lanes_with_a_stage:
            return True
        last = records.load(step.name)
        return last is None or time.monotonic() + last.seconds <= self._deadline

    def _settings_for(self, step: Step) -> dict[str, str]:
        if step.is_build:
            print(f"==> {step.name} (a build) begins", flush=True)
            return {}
        self._lanes_with_a_stage.add(step.lane)
        record = self._begun[step.name] = self._ledger.begin(step)
        print(f"==> {step.name} begins with seed {record.seed}", flush=True)
        return {"DROVER_SOAK_SEED": str(record.seed), "DROVER_SOAK_SIZE": str(record.size)}

    def _collect_what_has_ended(self) -> None:
        for lane, process in list(self._running.items()):
            status = process.status()
            if status is None:
                continue
            del self._running[lane]
            step, seconds = process.step, process.seconds()
            if step.is_build:
                result = self._end_build(step, status, process.lacks())
            else:
                result = self._ledger.end(step, self._begun[step.name], status, process.lacks(), seconds).result
            print(f"==> {step.name}, {seconds} s: {result}", flush=True)

    def _end_build(self, build: Step, status: int, lacks: str) -> str:
        if status != 0:
            self.builds.failed.append(build.name)
            return "failed"
        if lacks:
            self.builds.skipped[build.name] = lacks
            return "skipped"
        self.builds.built.add(build.name)
        return "built"

    def _interrupt(self, processes: list[Process]) -> None:
        for process in processes:
            process.interrupt()
        for process in processes:
            process.await_end()
            del self._running[process.step.lane]
            print(f"==> {process.step.name}, {process.seconds()} s: interrupted", flush=True)
