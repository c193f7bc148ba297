"""Plays one step, or two at once, and judges both sites by the five rules of contributing/game-day.md."""

import json
import threading
import time
import traceback
from collections import Counter
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from rig.host import DATA
from report import Result
from rig.sink import Line
from rig.wait import eventually, within
from second_site import REDIS
from shop import POSTGRES, Shop, note
from step import Place, Step
from visitor import Request, Visitor

TELL_SECONDS = 90
# Failures that are further apart belong to different outages.
GAP_SECONDS = 15
# An accident lasts until the operator must have been told, or until each visitor has been served for this long.
HARMLESS_SECONDS = 45
LONGEST_ACCIDENT_SECONDS = 240
RECOVER_SECONDS = 180
# A crash loop is over after three minutes at most, and a condition ends after a good minute.
CLEAR_SECONDS = 270
SHIP_SECONDS = 120
LOOK_SECONDS = 5


@dataclass(frozen=True)
class Look:
    """What the operator sees. `conditions` has ids with their kinds, and is `None` if no leader responds."""

    at: float
    conditions: frozenset[tuple[str, str]] | None
    alerts: frozenset[tuple[str, str]]

    def tells_of(self, culprits: set[str]) -> bool:
        is_named = self.conditions is None or any(subject in culprits for subject, _ in self.conditions)
        return is_named and bool(self.alerts)

    def __str__(self) -> str:
        conditions = "no leader" if self.conditions is None else f"conditions {sorted(self.conditions)}"
        return f"{conditions}, alerts {sorted(self.alerts)}"


def outages(requests: list[Request]) -> list[tuple[float, float]]:
    found: list[tuple[float, float]] = []
    for request in requests:
        if request.error:
            continues = found and request.began - found[-1][1] < GAP_SECONDS
            found.append((found.pop()[0] if continues else request.began, request.ended))
    return found


class Judge:
    def __init__(self, shop: Shop) -> None:
        self.shop = shop
        self.visitors = shop.visitors
        self.looks = [self._look()]
        self.saw_two_primaries = False
        threading.Thread(target=self._watch, daemon=True).start()

    def _look(self) -> Look:
        done = self.shop.attempt("timeout 10 drover operator attention -json")
        conditions = None
        if done.returncode in (0, 2):
            self._listed = json.loads(done.stdout)["Items"]
            conditions = frozenset((item["ID"], item["Kind"]) for item in self._listed)
        return Look(time.monotonic(), conditions, self.shop.monitor.alerts())

    def _watch(self) -> None:
        noted: Counter[str] = Counter()
        while True:
            time.sleep(LOOK_SECONDS)
            look = self._look()
            if str(look) != str(self.looks[-1]):
                note(f"operator: {look} {[item['Reason'] for item in self._listed if look.conditions]}")
            self.looks.append(look)
            self.saw_two_primaries |= self._primaries(POSTGRES) > self.shop.databases or self._primaries(REDIS) > 1
            for visitor in self.visitors:
                requests = visitor.requests[noted[visitor.name] :]
                noted[visitor.name] += len(requests)
                if errors := [request.error for request in requests if request.error]:
                    note(f"{visitor.name}: {len(errors)} of {len(requests)} failed: {errors[0]}")

    def _primaries(self, pattern: str) -> int:
        """A child has its parent's command line for a moment, so this counts their PID namespaces."""
        found = set()
        for host in self.shop.hosts:
            for process in host.task_processes(pattern):
                with suppress(OSError):
                    found.add(Path(f"/proc/{process}/ns/pid").readlink())
        return len(found)

    def play(self, steps: list[Step], result: Result) -> None:
        began = time.monotonic()
        culprits = {step.job for step in steps}
        try:
            self._act(steps, culprits)
        except Exception as error:
            traceback.print_exc()
            result.breaches["step"] = f"{type(error).__name__}: {error}"
        else:
            note("the step is over")
            self._judge_ending(result)
        if self.saw_two_primaries:
            result.breaches["keep"] = "two primaries have run at once"
        looks = [look for look in self.looks if look.at >= began]
        result.told_after = next((look.at - began for look in looks if look.tells_of(culprits)), None)
        if all(step.is_chore for step in steps):
            self._judge_chore(result, began, looks)
        for visitor in self.visitors:
            self._judge_visits(result, visitor, began, culprits)

    def _judge_visits(self, result: Result, visitor: Visitor, began: float, culprits: set[str]) -> None:
        requests = visitor.since(began)
        result.failed[visitor.name] = f"{sum(bool(request.error) for request in requests)}/{len(requests)}"
        if visitor.lost:
            result.breaches["keep"] = f"the {visitor.name} has lost acknowledged rows: {sorted(visitor.lost)[:10]}"
        # A condition of the shop says nothing about the second site.
        if visitor.jobs:
            culprits = culprits - {"shop"} | visitor.jobs
        for start, end in outages(requests):
            due = next((look for look in self.looks if start + TELL_SECONDS <= look.at <= end), None)
            if due and not due.tells_of(culprits):
                result.breaches["tell"] = f"after {TELL_SECONDS} s of failed requests to the {visitor.name}: {due}"

    def _act(self, steps: list[Step], culprits: set[str]) -> None:
        """Adds the machines at fault to `culprits`. An accident can yield further ids."""
        finders = {Place.DATABASE_HOST: self.shop.database_host, Place.WEB_HOST: self.shop.web_host}
        hosts = {step.place: finders[step.place]() for step in steps if step.place in finders}
        culprits.update(self.shop.node(host) for host in hosts.values())
        note(f"machines: {[host.name for host in hosts.values()]}; leader: {self.shop.leader().name}")
        began = time.monotonic()
        with ExitStack() as accidents:
            for step in steps:
                arguments = [self.shop, hosts[step.place]] if step.place in hosts else [self.shop]
                if step.is_chore:
                    step.act(*arguments)
                else:
                    culprits.update(accidents.enter_context(contextmanager(step.act)(*arguments)) or ())
            if not all(step.is_chore for step in steps):
                caused = time.monotonic()
                within(LONGEST_ACCIDENT_SECONDS, lambda: self._has_lasted(began, caused))
                note("the cause is removed")

    def _has_lasted(self, began: float, caused: float) -> bool:
        def has_seen_enough(visitor: Visitor) -> bool:
            start, end = (outages(visitor.since(began)) or [(caused, caused)])[-1]
            was_judged = any(start + TELL_SECONDS <= look.at <= end for look in self.looks)
            return was_judged or visitor.requests[-1].ended - max(end, caused) > HARMLESS_SECONDS

        return all(map(has_seen_enough, self.visitors))

    def _judge_chore(self, result: Result, began: float, looks: list[Look]) -> None:
        errors = [
            f"{visitor.name}: {request.error}"
            for visitor in self.visitors
            for request in visitor.since(began)
            if request.error and not visitor.is_excused(request.began, request.ended)
        ]
        counted = [look for look in looks if not any(one.is_excused(look.at, look.at) for one in self.visitors)]
        alerts = {alert for look in counted for alert in look.alerts}
        errors += [f"{name} has fired" for name, state in alerts if state == "firing"]
        if errors:
            result.breaches["quiet"] = f"{errors[0]} ({len(errors)} in all)"

    def _judge_ending(self, result: Result) -> None:
        undone = time.monotonic()
        unserved = list(self.visitors)

        def are_all_served() -> bool:
            unserved[:] = [visitor for visitor in self.visitors if not visitor.is_served(undone)]
            return not unserved

        if not within(RECOVER_SECONDS, are_all_served):
            errors = unserved[0].errors_since(time.monotonic() - 2 * GAP_SECONDS) or ["a machine does not serve"]
            result.breaches["recover"] = f"{unserved[0].name}: {errors[-1]}"
            return
        if not within(CLEAR_SECONDS, self.is_calm):
            result.breaches["clear"] = str(self.looks[-1])
        requests = [request for visitor in self.visitors for request in visitor.since(undone)]
        troubles = [request.ended for request in requests if request.error or request.was_diverted]
        result.recovered_after = max(troubles, default=undone) - undone
        written = eventually("the log files", self._lines_on_disks)
        if not within(SHIP_SECONDS, lambda: not self._unshipped(written)):
            missing = self._unshipped(written)
            result.breaches["keep"] = f"the sink lacks {len(missing)} lines, such as {missing[:3]}"

    def _unshipped(self, written: Counter[Line]) -> list[Line]:
        """A power cut leaves half a line or zeros at a file's end, and the next line follows without a break."""
        received = self.shop.sink.lines()

        def follows_a_cut(line: Line) -> bool:
            return any(line._replace(text=line.text[start:]) in received for start in range(1, len(line.text)))

        return [line for line in written - received if not follows_a_cut(line)]

    def is_calm(self) -> bool:
        """Several looks count, because an alert comes a scrape later than its condition."""
        last = self.looks[-4:]
        assert time.monotonic() - last[-1].at < 120, "the judge's watcher has ended"
        return all(look.conditions == frozenset() and not look.alerts for look in last)

    def _lines_on_disks(self) -> Counter[Line]:
        lines: Counter[Line] = Counter()
        for host in (host for host in self.shop.hosts if host.is_on):
            for file in host.path(DATA).glob("**/alloc/logs/[!.]*.std???.[0-9]*"):
                task, _, number = file.name.rsplit(".", 2)
                # A line can span two files, and the last one may be unfinished.
                whole = file.read_bytes().decode(errors="replace").split("\n")[(0 if number == "0" else 1) : -1]
                lines.update(Line(file.parents[2].name, task, text.strip()) for text in whole if text.strip())
        return lines
