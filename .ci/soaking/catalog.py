"""Reads the builds and stages that `.ci/soak-stages` declares."""

import subprocess
from dataclasses import dataclass

SCRIPT = ".ci/soak-stages"
ROLES = ("gate", "publish", "search")


@dataclass(frozen=True)
class Step:
    """A function of the script. A build has no record, because cargo knows what is left of it."""

    name: str
    # One of ROLES, or "build".
    role: str
    lane: str
    # The builds that have to end first.
    needs: tuple[str, ...]

    @property
    def is_build(self) -> bool:
        return self.role == "build"


class Catalog:
    """All steps, in the order in which each lane runs them."""

    def __init__(self) -> None:
        listing = subprocess.run([SCRIPT, "--list"], stdout=subprocess.PIPE, text=True, check=True).stdout
        rows = (line.split("\t") for line in listing.splitlines())
        self._steps = [Step(name, role, lane, tuple(needs.split())) for name, role, lane, needs in rows]

    def stages(self) -> list[Step]:
        return [step for step in self._steps if not step.is_build]

    def named(self, words: list[str]) -> list[Step]:
        """The stages of these names or roles, each once and in the order of the words."""
        named = (stage for word in words for stage in self.stages() if word in (stage.name, stage.role))
        return list(dict.fromkeys(named))

    def builds_for(self, stages: list[Step]) -> list[Step]:
        needed = {name for stage in stages for name in stage.needs}
        return [step for step in self._steps if step.name in needed]
