"""Runs a program beside a test, with its output in a log."""

import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

# A program that has not ended so long after SIGTERM is killed.
STOP_SECONDS = 60


class Process:
    """A program that starts at once, and is stopped at the end of a `with` block.

    It inherits the script's environment, unless `env` gives it another.
    """

    def __init__(
        self, words: Sequence[str | Path], log: Path, env: Mapping[str, str] | None = None, cwd: Path | None = None
    ) -> None:
        self.log = log
        with log.open("a") as output:
            self._child = subprocess.Popen(
                words, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=env, cwd=cwd
            )
        self.pid = self._child.pid

    def __enter__(self) -> "Process":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def has_ended(self) -> bool:
        return self._child.poll() is not None

    def signal(self, number: int) -> None:
        self._child.send_signal(number)

    def kill(self) -> None:
        """Sends SIGKILL, and waits for the end."""
        self._child.kill()
        self._child.wait()

    def stop(self) -> None:
        """Sends SIGTERM, and waits for the end."""
        self._child.terminate()
        try:
            self._child.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()

    def tail(self, lines: int = 20) -> str:
        """The end of the log, under a heading."""
        last = self.log.read_text(errors="replace").splitlines()[-lines:]
        return "\n".join([f"--- the end of {self.log.name}:", *last])
