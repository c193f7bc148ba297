"""One bash into which the blocks of a page are pasted in turn, so that variables and background programs stay."""

import contextlib
import os
import select
import shlex
import signal
import subprocess
from pathlib import Path

# The shell is the first process of a process namespace, so all that a page has started ends with it. It has a network
# of its own, where the default ports are free.
ISOLATED = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
if os.geteuid() != 0:
    ISOLATED.append("--map-root-user")


class Stuck(Exception):
    """The shell has ended, or a block has not."""


class Terminal:
    def __init__(self, wrapper: list[str], directory: Path, environment: dict[str, str], scratch: Path):
        self.scratch, self.count = scratch, 0
        self.shell = subprocess.Popen(
            [*wrapper, "bash"],
            cwd=directory,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        self.paste(Path(__file__).with_name("wait.bash").read_text(), 60)

    def paste(self, commands: str, seconds: float) -> tuple[int, str]:
        """Returns the status of the last command that failed, or 0, and all that the commands printed."""
        self.count += 1
        script, printed = self.scratch / f"{self.count}.sh", self.scratch / f"{self.count}.out"
        script.write_text(f"trap 'status_of_block=$?' ERR\n{commands}\n")
        files = f"{shlex.quote(str(script))} </dev/null >{shlex.quote(str(printed))} 2>&1"
        self.shell.stdin.write(f"status_of_block=0; . {files}; echo $status_of_block\n")
        self.shell.stdin.flush()
        status = self.shell.stdout.readline() if select.select([self.shell.stdout], [], [], seconds)[0] else ""
        text = printed.read_text(errors="replace")
        if not status:
            raise Stuck(f"the block ended the shell, or did not end within {seconds} s. It printed:\n{text}")
        return int(status), text

    def close(self) -> None:
        """Ends what still runs as closing a terminal would, and gives it time to clean up."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGTERM)
        with contextlib.suppress(BrokenPipeError):
            self.shell.stdin.close()
        try:
            self.shell.wait(60)
        except subprocess.TimeoutExpired:
            os.killpg(self.shell.pid, signal.SIGKILL)
