"""Starts an agent of either program on loopback, and sends it requests and command lines."""

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from rig.agent import Agent
from rig.api import decoded

CONFIGURATION = """
name = "compared"
data_dir = "{folder}/data"
bind_addr = "127.0.0.1"
log_level = "WARN"
disable_update_check = true
advertise {{
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}}
ports {{
  http = {port}
  rpc  = {rpc}
  serf = {serf}
}}
consul {{
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
}}
server {{
  enabled          = true
  bootstrap_expect = 1
  num_schedulers   = 1
}}
client {{
  enabled           = {client}
  network_interface = "lo"
  cpu_total_compute = 4000
  memory_total_mb   = 4000
  options {{
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist"     = "raw_exec"
  }}
}}
plugin "docker" {{
  config {{
    endpoint = "unix://{folder}/no-docker"
  }}
}}
plugin "raw_exec" {{
  config {{
    enabled = true
  }}
}}
"""


class Compared(Agent):
    """A server, with or without a client. It takes `port` and the two ports behind it. `more` is configuration."""

    def __init__(self, program: str, folder: Path, port: int, client: bool, more: str = "") -> None:
        self.folder, self.client = folder, client
        folder.mkdir()
        values = dict(folder=folder, port=port, rpc=port + 1, serf=port + 2, client=json.dumps(client))
        (folder / "agent.hcl").write_text(CONFIGURATION.format(**values))
        (folder / "more.hcl").write_text(more)
        self.env = {"PATH": os.environ["PATH"], "HOME": str(folder), "TZ": "UTC", "CHECKPOINT_DISABLE": "1"}
        words = [program, "agent", f"-config={folder}/agent.hcl", f"-config={folder}/more.hcl"]
        super().__init__(words, f"http://127.0.0.1:{port}", folder / "log", self.env)

    def answer(self, method: str, path: str, body: Any = None) -> dict[str, Any]:
        """What is compared of an answer: status, body and page token. The status is 0 when the agent gave none."""
        answer = self.ask(method, path, body, timeout=30)
        body = answer.body if answer.status else "no answer"
        return {"status": answer.status, "body": body, "next": answer.headers["X-Nomad-NextToken"]}

    def get(self, path: str) -> Any:
        answer = self.ask("GET", path)
        return (answer.status == 200 and answer.body) or []

    def run(self, program: str, words: list[str], namespace: str, stdin: str) -> dict[str, Any]:
        """Exit status and output of a command line that talks to this agent."""
        env = dict(self.env, NOMAD_ADDR=self.address, NOMAD_NAMESPACE=namespace, NOMAD_CLI_SHOW_HINTS="0")
        try:
            done = subprocess.run(
                [program, *words], input=stdin, env=env, cwd=self.folder, capture_output=True, text=True, timeout=30
            )
        except subprocess.TimeoutExpired:
            return {"status": "no end", "stdout": "", "stderr": ""}
        return {"status": done.returncode, "stdout": decoded(done.stdout), "stderr": done.stderr}
