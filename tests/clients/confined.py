"""An agent for generated requests, which hold addresses, paths and jobs that must not reach the machine.

The script and its agent have a network with only loopback, and can write only into a directory in memory. The agent has
no task driver.
"""

import contextlib
import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import requests

ADDRESS = "http://127.0.0.1:4646"
# It also hides the machine's Unix sockets, such as Docker's.
SCRATCH = Path("/run")
TIMEOUT_SECONDS = 120
CONFIG = {
    "log_level": "INFO",
    "acl": {"enabled": True},
    "client": {"options": {"driver.allowlist": "none", "driver.raw_exec.enable": "false"}},
    "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False},
}


def enter() -> None:
    """Starts the script again under bubblewrap, unless it runs there already."""
    if "DROVER_CONFINED" not in os.environ:
        apart = ["--unshare-all", "--die-with-parent", "--uid", "1000", "--cap-drop", "ALL"]
        files = ["--ro-bind", "/", "/", "--proc", "/proc", "--dev", "/dev", "--tmpfs", str(SCRATCH)]
        env = dict.fromkeys(["HOME", "TMPDIR", "HYPOTHESIS_STORAGE_DIRECTORY"], str(SCRATCH))
        env |= {"PATH": os.environ["PATH"], "DROVER_CONFINED": "1"}
        os.execvpe("bwrap", ["bwrap", *apart, *files, sys.executable, "-B", *sys.argv], env)
    has_routes = len(Path("/proc/net/route").read_text().splitlines()) > 1
    if has_routes or not os.statvfs("/").f_flag & os.ST_RDONLY:
        sys.exit("DROVER_CONFINED is set, but the script is not confined")


class Agent:
    """The agent's API, with a management token."""

    def __init__(self) -> None:
        self.log = SCRATCH / "agent.log"
        self.session = requests.Session()

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        answer = self.session.request(method, ADDRESS + path, json=body, timeout=TIMEOUT_SECONDS)
        if not answer.ok:
            raise requests.HTTPError(f"{method} {path}: {answer.status_code} {answer.text}")
        return answer.json() if answer.content else None

    def eventually(self, method: str, path: str, body: Any = None) -> Any:
        """Returns the first answer that is not empty."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(requests.RequestException):
                if answer := self.ask(method, path, body):
                    return answer
            time.sleep(0.2)
        sys.exit(f"{method} {path} had no answer within {TIMEOUT_SECONDS} s\n{self.log.read_text()}")


@contextlib.contextmanager
def agent(program: str) -> Iterator[Agent]:
    config, own = SCRATCH / "agent.json", Agent()
    config.write_text(json.dumps(CONFIG))
    command = [program, "agent", "-dev", f"-config={config}"]
    with own.log.open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            own.session.headers["X-Nomad-Token"] = own.eventually("PUT", "/v1/acl/bootstrap")["SecretID"]
            drivers = own.eventually("GET", "/v1/nodes")[0]["Drivers"] or {}
            if any(driver["Detected"] for driver in drivers.values()):
                sys.exit(f"the agent could run generated jobs: {drivers}")
            yield own
        finally:
            process.kill()
