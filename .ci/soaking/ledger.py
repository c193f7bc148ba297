"""Decides from the records which stages are left, and with which seed each runs."""

import random
import shutil
from dataclasses import replace

import records
from catalog import Step
from digests import current_commit
from records import Record, Result

SEEDS = 2**30
# Stages that were cut short go on first. Those that did not pass come last, or one of them could use up every run.
ORDER: dict[Result | None, int] = {"interrupted": 0, "skipped": 2, "failed": 3}


class Ledger:
    """The results on the checkout as it is when this is made. `seed` replaces the seeds that would be drawn."""

    def __init__(self, size: int, seed: int | None) -> None:
        self._size = size
        self._seed = seed
        self._commit = current_commit()

    def current(self, stage: Step) -> Record | None:
        """The stage's record, if it is about this commit and at least this size."""
        record = records.load(stage.name)
        if record is None or record.size < self._size or self._seed not in (None, record.seed):
            return None
        return record if record.commit == self._commit else None

    def result(self, stage: Step) -> Result | None:
        record = self.current(stage)
        return record.result if record else None

    def left(self, stages: list[Step]) -> list[Step]:
        """Those that have not passed, in the order in which they are to run."""
        unpassed = [stage for stage in stages if self.result(stage) != "passed"]
        return sorted(unpassed, key=lambda stage: ORDER.get(self.result(stage), 1))

    def forget_passes(self, stages: list[Step]) -> None:
        for stage in stages:
            if self.result(stage) == "passed":
                records.forget(stage.name)

    def begin(self, stage: Step) -> Record:
        last = records.load(stage.name)
        seed = random.randrange(SEEDS)
        # A stage keeps its seed until it passes. With a new one, a failure could go away without a fix.
        if last and last.result != "passed":
            seed = last.seed
        record = Record(
            commit=self._commit,
            seed=seed if self._seed is None else self._seed,
            size=self._size,
            result="interrupted",
            seconds=last.seconds if last else 0,
            failures=last.failures if last and last.commit == self._commit else 0,
        )
        records.save(stage.name, record)
        return record

    def end(self, stage: Step, begun: Record, status: int, lacks: str, seconds: int) -> Record:
        if status != 0:
            shutil.copyfile(records.log_of(stage.name), records.failed_log_of(stage.name))
            record = replace(begun, result="failed", seconds=seconds, failures=begun.failures + 1)
        elif lacks:
            record = replace(begun, result="skipped", seconds=seconds, lacks=lacks)
        elif current_commit() != begun.commit:
            record = replace(begun, result="outdated", seconds=seconds)
        else:
            record = replace(begun, result="passed", seconds=seconds)
        records.save(stage.name, record)
        return record
