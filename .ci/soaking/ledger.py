"""Decides from the records which stages are left, and with which seed each runs."""

import random
import shutil
from dataclasses import replace

import records
from catalog import Catalog, Step
from digests import Sources
from records import Record, Result

SEEDS = 2**30
# Stages that were cut short go on first. Those that did not pass come last, or one of them could use up every run.
ORDER: dict[Result | None, int] = {"interrupted": 0, "skipped": 2, "failed": 3}


class NoPassToKeep(Exception):
    """The last attempt at these stages was no pass, or there was none."""


class Ledger:
    """The results on the sources as they are when this is made. `seed` replaces the seeds that would be drawn."""

    def __init__(self, catalog: Catalog, size: int, seed: int | None) -> None:
        self._catalog = catalog
        self._size = size
        self._seed = seed
        self._sources = Sources()

    def current(self, stage: Step) -> Record | None:
        """The stage's record, if it is about these sources and at least this size."""
        record = records.load(stage.name)
        if record is None or record.size < self._size or self._seed not in (None, record.seed):
            return None
        return record if record.inputs == self._catalog.inputs_of(stage, self._sources) else None

    def result(self, stage: Step) -> Result | None:
        record = self.current(stage)
        return record.result if record else None

    def left(self, stages: list[Step]) -> list[Step]:
        """Those that have not passed, in the order in which they are to run."""
        unpassed = [stage for stage in stages if self.result(stage) != "passed"]
        return sorted(unpassed, key=lambda stage: ORDER.get(self.result(stage), 1))

    def adopt(self, passes: dict[str, Record]) -> None:
        """Takes over another checkout's passes on these sources, unless this one has its own result on them."""
        for stage in self._catalog.stages():
            own, other = records.load(stage.name), passes.get(stage.name)
            inputs = self._catalog.inputs_of(stage, self._sources) if other else None
            if other and other.inputs == inputs and (own is None or own.inputs != inputs):
                records.save(stage.name, other)

    def keep(self, stages: list[Step], passes: dict[str, Record]) -> None:
        """Lets passes on earlier sources count for these. `passes` are those of the receipt.

        It keeps none if the last attempt at one of the stages was no pass, because that could hide a failure.
        """
        earlier = {stage: records.load(stage.name) or passes.get(stage.name) for stage in stages}
        passed = {stage: record for stage, record in earlier.items() if record and record.result == "passed"}
        if unpassed := [stage.name for stage in stages if stage not in passed]:
            raise NoPassToKeep(" ".join(unpassed))
        for stage, record in passed.items():
            inputs, ran_on = self._catalog.inputs_of(stage, self._sources), record.kept_from or record.inputs
            records.save(stage.name, replace(record, inputs=inputs, kept_from="" if ran_on == inputs else ran_on))

    def forget_passes(self, stages: list[Step]) -> None:
        for stage in stages:
            if self.result(stage) == "passed":
                records.forget(stage.name)

    def begin(self, stage: Step) -> Record:
        last = records.load(stage.name)
        inputs = self._catalog.inputs_of(stage, self._sources)
        seed = random.randrange(SEEDS)
        # A stage keeps its seed until it passes. With a new one, a failure could go away without a fix.
        if last and last.result != "passed":
            seed = last.seed
        record = Record(
            inputs=inputs,
            seed=seed if self._seed is None else self._seed,
            size=self._size,
            result="interrupted",
            seconds=last.seconds if last else 0,
            failures=last.failures if last and last.inputs == inputs else 0,
        )
        records.save(stage.name, record)
        return record

    def end(self, stage: Step, begun: Record, status: int, lacks: str, seconds: int) -> Record:
        if status != 0:
            shutil.copyfile(records.log_of(stage.name), records.failed_log_of(stage.name))
            record = replace(begun, result="failed", seconds=seconds, failures=begun.failures + 1)
        elif lacks:
            record = replace(begun, result="skipped", seconds=seconds, lacks=lacks)
        elif self._catalog.inputs_of(stage, Sources()) != begun.inputs:
            record = replace(begun, result="outdated", seconds=seconds)
        else:
            record = replace(begun, result="passed", seconds=seconds)
        records.save(stage.name, record)
        return record
