"""Selects, times and reports the cases of a script, and cleans up after them. No case gets a second try."""

import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from fnmatch import fnmatchcase
from typing import Any, NoReturn

Case = Callable[[Any], object]


class Failure(Exception):
    """A case has failed, and the message says all about it. Other exceptions are reported with their traceback."""


class Skipped(Exception):
    """The machine lacks something for a case, and `.ci/require` has recorded what."""


class Interrupted(BaseException):
    """SIGTERM or SIGINT has arrived. It is no `Exception`, so that a case which tolerates errors still ends."""


class CleanUp(ExitStack):
    """What to undo at the end, in reverse order. `failed` tells the callbacks whether a case or the set-up failed."""

    failed = False

    def on_failure(self, show: Callable[[], object]) -> None:
        self.callback(lambda: self.failed and show())

    def __exit__(self, kind: Any, error: BaseException | None, trace: Any) -> None:
        if isinstance(error, Interrupted):
            super().__exit__(kind, error, trace)
        else:
            # The contexts do not see a failure, so that none of them can swallow it or omit its own end.
            self.failed |= error is not None and not isinstance(error, Skipped)
            super().__exit__(None, None, None)


def main(
    cases: Sequence[Case] | Mapping[str, Case],
    names: Sequence[str] = (),
    *,
    world: Callable[[CleanUp], object] | None = None,
    jobs: int = 1,
) -> NoReturn:
    """Runs the cases that `names` selects, or all, in the order of `cases`. A name may have a shell's wildcards.

    With `world`, every case gets what that function has set up. The first failure then ends the run, because later
    cases build on earlier ones. Without it, each case gets a `CleanUp` of its own, and `jobs` cases run at once.

    Exits with 1 after a failure, with 2 if a name matches no case, and with 128 plus the number of a signal.
    """
    chosen, run = _select(cases, names), _Run()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, run.interrupt)
    if world:
        run.in_one_world(chosen, world)
    else:
        run.independently(chosen, jobs)
    for name in chosen:
        if name not in run.verdicts:
            print(f"not run {name}")
    verdicts = list(run.verdicts.values())
    print(f"{verdicts.count('ok')} of {len(chosen)} cases passed", flush=True)
    sys.exit(128 + run.signal if run.signal else int("FAIL" in verdicts))


def _select(cases: Sequence[Case] | Mapping[str, Case], names: Sequence[str]) -> dict[str, Case]:
    named = cases if isinstance(cases, Mapping) else {case.__name__: case for case in cases}
    assert len(named) == len(cases), "two cases have the same name"
    patterns = names or ["*"]
    if unknown := [pattern for pattern in patterns if not any(fnmatchcase(name, pattern) for name in named)]:
        print(f"error: no case matches {', '.join(unknown)}. The cases are:", *named, sep="\n  ", file=sys.stderr)
        sys.exit(2)
    return {name: case for name, case in named.items() if any(fnmatchcase(name, pattern) for pattern in patterns)}


class _Run:
    def __init__(self) -> None:
        self.verdicts: dict[str, str] = {}
        self.signal = 0
        self._is_interruptible = False

    def interrupt(self, number: int, _frame: object) -> None:
        """Ends a case in the main thread at once. A clean-up, and a case in another thread, go on to their end."""
        self.signal = number
        if self._is_interruptible:
            self._is_interruptible = False
            raise Interrupted

    def in_one_world(self, cases: Mapping[str, Case], set_up: Callable[[CleanUp], object]) -> None:
        with self._reported("the set-up or the clean-up", is_case=False), CleanUp() as clean_up:
            with self._interruptible():
                world = set_up(clean_up)
            for name, case in cases.items():
                with self._reported(name), self._interruptible():
                    case(world)
                clean_up.failed = self.verdicts[name] == "FAIL"
                if clean_up.failed or self.signal:
                    break

    def independently(self, cases: Mapping[str, Case], jobs: int) -> None:
        def run(name: str) -> None:
            if not self.signal:
                with self._reported(name), CleanUp() as clean_up, self._interruptible():
                    cases[name](clean_up)

        with ThreadPoolExecutor(jobs) as pool:
            # Only the main thread can be interrupted, so a single job stays in it.
            list(map(run, cases) if jobs == 1 else pool.map(run, cases))

    @contextmanager
    def _reported(self, name: str, is_case: bool = True) -> Iterator[None]:
        began, verdict, details = time.monotonic(), "ok", ""
        try:
            yield
        except Interrupted:
            verdict = "interrupted"
        except Skipped:
            verdict = "skipped"
        except Failure as failure:
            verdict, details = "FAIL", f"{failure}\n"
        # A case that calls `sys.exit(0)` must not end the run as if all had passed.
        except (Exception, SystemExit):
            verdict, details = "FAIL", traceback.format_exc()
        if is_case or verdict != "ok":
            self.verdicts[name] = verdict
            print(f"{verdict} {name} ({time.monotonic() - began:.0f} s)\n{details}", end="", flush=True)

    @contextmanager
    def _interruptible(self) -> Iterator[None]:
        self._is_interruptible = threading.current_thread() is threading.main_thread()
        try:
            if self.signal:
                raise Interrupted
            yield
        finally:
            self._is_interruptible = False
