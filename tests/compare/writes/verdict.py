"""Judges a trial by what its field has changed in each program."""

import json
import re
from dataclasses import dataclass

from .known import KNOWN
from .outcome import NO_OBJECTS, Outcome
from .table import Route, Trial

SHOWN_PATHS = 6


@dataclass(frozen=True)
class Effect:
    """One program's outcomes without the field, with it, and with its equivalent in the query if there is one."""

    baseline: Outcome
    varied: Outcome
    in_query: Outcome | None = None

    @property
    def paths(self) -> set[str]:
        return unequal(self.baseline, self.varied)


@dataclass(frozen=True)
class Finding:
    """`lines` has `path | Nomad's value | Drover's value` for each path at which the programs differ."""

    heading: str
    lines: list[str]

    def reasons(self) -> list[str | None]:
        """The known reason of each line."""
        texts = [f"{self.heading} | {line}" for line in self.lines or [""]]
        return [next((reason for pattern, reason in KNOWN if re.search(pattern, text)), None) for text in texts]

    def __str__(self) -> str:
        open_lines = [line for line, reason in zip(self.lines, self.reasons(), strict=False) if not reason]
        return "\n    ".join([self.heading, *(line[:400] for line in open_lines[:SHOWN_PATHS])])


def judge(route: Route, trial: Trial, nomad: Effect, drover: Effect) -> Finding | None:
    """Only paths that the field has changed count, so a difference of the plain request is reported once."""
    paths = unequal(nomad.varied, drover.varied)
    if trial.varied:
        paths &= nomad.paths | drover.paths
    if failures := [
        one[NO_OBJECTS] for side in (nomad, drover) for one in (side.baseline, side.varied) if NO_OBJECTS in one
    ]:
        return Finding(f"{route.name} | {trial.label} | its objects could not be made", failures)
    if not trial.varied:
        kind = "the plain request differs"
    elif nomad.paths and drover.paths:
        kind = "the effects differ"
    elif nomad.paths or drover.paths:
        kind = f"{'Drover' if nomad.paths else 'Nomad'} ignores it"
        if drover.paths and drover.varied == drover.in_query:
            kind += ", and Drover takes it as in the query"
        paths = nomad.paths | drover.paths
    else:
        return Finding(f"{route.name} | {trial.label} | both ignore it", []) if trial.must_change else None
    lines = [
        f"{path} | {json.dumps(nomad.varied.get(path))} | {json.dumps(drover.varied.get(path))}"
        for path in sorted(paths, key=lambda path: (path != "status", path))
    ]
    return Finding(f"{route.name} | {trial.label} | {kind}", lines) if lines else None


def unequal(left: Outcome, right: Outcome) -> set[str]:
    return {path for path in left.keys() | right.keys() if left.get(path) != right.get(path)}
