"""The results of the steps, the list of those that are known to fail, and the table."""

from dataclasses import dataclass, field
from pathlib import Path

from step import STEPS

ROW = "{:<52} {:<8} {:<6} {:>9} {:>9} {:>9} {:>6} {:>9}  {}"
VISITORS = ("shop", "quorum", "queue")
HEADING = ROW.format("step", "kind", "driver", *VISITORS, "told", "recovered", "result")


def known_failures() -> dict[str, set[str]]:
    lines = Path(__file__).with_name("failing.txt").read_text().splitlines()
    rows = [line.split() for line in lines if line and not line.startswith("#")]
    return {STEPS[name].name: set(rules.split(",")) for name, rules, *_ in rows}


@dataclass
class Result:
    # Two steps at once are joined by a plus sign.
    name: str
    driver: str
    # How many of each visitor's requests have failed, such as 3/120.
    failed: dict[str, str] = field(default_factory=dict)
    told_after: float | None = None
    recovered_after: float | None = None
    # What has happened, for each broken rule. `step` means that a command or an expectation of the step has failed.
    breaches: dict[str, str] = field(default_factory=dict)

    def verdict(self) -> str:
        """Begins with FAILED if the run must fail."""
        names = self.name.split("+")
        if planted := STEPS[names[0]].breaks:
            return "found" if planted in self.breaches else f"FAILED: the rule {planted} has missed it"
        known = set().union(*(known_failures().get(name, set()) for name in names))
        if not self.breaches:
            return "ok, although failing.txt lists it" if known else "ok"
        return "known" if set(self.breaches) <= known else "FAILED"

    def __str__(self) -> str:
        kind = "chore" if all(STEPS[name].is_chore for name in self.name.split("+")) else "accident"
        times = ["-" if seconds is None else f"{seconds:.0f} s" for seconds in (self.told_after, self.recovered_after)]
        failed = [self.failed.get(visitor, "-") for visitor in VISITORS]
        row = ROW.format(self.name, kind, self.driver, *failed, *times, self.verdict())
        details = [f"    {rule}: {' '.join(text.split())[:500]}" for rule, text in self.breaches.items()]
        return "\n".join([row, *details])
