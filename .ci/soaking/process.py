"""Runs one build or stage in a process group of its own, so that all of it can be ended as one."""

import contextlib
import os
import signal
import subprocess
import time

from catalog import SCRIPT, Step
from records import FOLDER, log_of

# The steps of this lane only compute, so they take what the others leave.
LOW_PRIORITY_LANE = "computing"
# How long an interrupted step may take to remove its clusters and containers.
CLEAN_UP_SECONDS = 60


class Process:
    def __init__(self, step: Step, settings: dict[str, str]) -> None:
        self.step = step
        self._began = time.monotonic()
        self._notes = (FOLDER / f"{step.name}.notes").absolute()
        self._notes.write_text("")
        niceness = ["nice", "-n", "19"] if step.lane == LOW_PRIORITY_LANE else []
        with log_of(step.name).open("w") as log:
            # Not a session of its own: Linux may share the CPUs between sessions, whatever their niceness.
            self._child = subprocess.Popen(
                [*niceness, SCRIPT, step.name],
                env={**os.environ, **settings, "DROVER_NOTES": str(self._notes)},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=os.setpgrp,
            )

    def status(self) -> int | None:
        """The exit status, or None while it runs."""
        return self._child.poll()

    def seconds(self) -> int:
        return round(time.monotonic() - self._began)

    def lacks(self) -> str:
        """The needs for which it has skipped something, as `require` noted them."""
        needs = {line.split("\t")[1] for line in self._notes.read_text().splitlines()}
        return ", ".join(sorted(needs))

    def interrupt(self) -> None:
        """Sends what Ctrl-C sends, because Python's scripts clean up only after that signal."""
        self._send(signal.SIGINT)

    def await_end(self) -> None:
        """Waits for an interrupted step, and then ends its background processes, which ignore SIGINT."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._child.wait(CLEAN_UP_SECONDS)
        self._send(signal.SIGKILL)
        self._child.wait()

    def _send(self, number: signal.Signals) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._child.pid, number)
