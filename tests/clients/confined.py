"""An agent for generated requests, which hold addresses, paths and jobs that must not reach the machine.

The script and its agent have a network with only loopback, and can write only into a directory in memory. The agent has
no task driver.
"""

import contextlib
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from rig.agent import Agent

ADDRESS = "http://127.0.0.1:4646"
# It also hides the machine's Unix sockets, such as Docker's.
SCRATCH = Path("/run")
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


@contextlib.contextmanager
def agent(program: str) -> Iterator[Agent]:
    """A development agent, whose requests carry a management token."""
    config = SCRATCH / "agent.json"
    config.write_text(json.dumps(CONFIG))
    with Agent([program, "agent", "-dev", f"-config={config}"], ADDRESS, SCRATCH / "agent.log") as own:
        own.bootstrap_acls()
        own.await_ready(nodes=1)
        drivers = own.call("/v1/nodes")[0]["Drivers"] or {}
        if any(driver["Detected"] for driver in drivers.values()):
            sys.exit(f"the agent could run generated jobs: {drivers}")
        yield own
