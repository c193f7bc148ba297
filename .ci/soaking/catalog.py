"""Reads the builds and stages that `.ci/soak-stages` declares, and says which files decide a stage's result."""

import subprocess
from dataclasses import dataclass
from functools import cache

from digests import Sources, is_among, is_product

SCRIPT = ".ci/soak-stages"
# No stage depends on these, unless it says that it reads them. A stage's own code counts through `Step.code`.
UNREAD = (".ci", ".github", "bench", "docs", "*.md", "tests/soak", "tests/tiers.txt")


@dataclass(frozen=True)
class Step:
    """A function of the script. A build has no record, because cargo knows what is left of it."""

    kind: str
    name: str
    lane: str
    # The builds that have to end first.
    needs: tuple[str, ...]
    # Patterns of the tests' files and pages that it uses.
    reads: tuple[str, ...]
    # A digest of its function, and of the functions that the steps share.
    code: str

    @property
    def is_build(self) -> bool:
        return self.kind == "build"

    @property
    def is_for_release(self) -> bool:
        return self.kind == "release-stage"


class Catalog:
    """All steps, in the order in which each lane runs them."""

    def __init__(self) -> None:
        listing = subprocess.run([SCRIPT, "--list"], stdout=subprocess.PIPE, text=True, check=True).stdout
        rows = (line.split("\t") for line in listing.splitlines())
        self.steps = {
            name: Step(kind, name, lane, tuple(needs.split()), tuple(reads.split()), code)
            for kind, name, lane, needs, reads, code in rows
        }
        self._claimed = tuple({*UNREAD, *(pattern for step in self.steps.values() for pattern in step.reads)})

    def stages(self) -> list[Step]:
        return [step for step in self.steps.values() if not step.is_build]

    def builds_for(self, stages: list[Step]) -> list[Step]:
        needed = {name for stage in stages for name in stage.needs}
        return [step for step in self.steps.values() if step.name in needed]

    def inputs_of(self, stage: Step, sources: Sources) -> str:
        """A digest of the files that it reads, and of those that no stage claims.

        So a new folder counts for every stage until one claims it, and cannot leave a pass standing by mistake.
        """
        return sources.digest(
            lambda path: counts_for_all(path, self._claimed) or is_among(path, stage.reads), stage.code
        )


@cache
def counts_for_all(path: str, claimed: tuple[str, ...]) -> bool:
    return is_product(path) or not is_among(path, claimed)
