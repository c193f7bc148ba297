"""The machines of one case. Each has a private and a public address, and the script is their neighbour and visitor."""

import itertools
import json
from pathlib import Path
from typing import Any

import rig
from rig.cgroups import remove_cgroups
from rig.machines import Failed, Machine
from rig.process import Process
from rig.wait import eventually

CHECKOUT = Path(__file__).resolve().parents[2]
NOBODY = 65534
SERVER = "server {\n enabled = true\n bootstrap_expect = 1\n}\n"
ALONE = SERVER + "client { enabled = true }\n"
ACLS = "acl { enabled = true }\n"
NUMBERS = itertools.count(1)


class Site:
    def __init__(self, scratch: Path, drover: Path, clean_up: rig.CleanUp) -> None:
        self.scratch, self.drover, self.clean_up = scratch, drover, clean_up

    def machine(self) -> Machine:
        machine = Machine(next(NUMBERS), self.scratch, self.drover)
        (machine.dir / "config").mkdir()
        machine.env |= {"HOME": str(machine.dir), "TMPDIR": str(machine.dir)}
        cgroup = f"{self.scratch.name}-{machine.name}"
        (machine.dir / "config/rig.hcl").write_text(f'client {{ cgroup_parent = "{cgroup}" }}\n')
        self.clean_up.callback(remove_cgroups, cgroup)
        self.clean_up.callback(_end, machine)
        self.clean_up.on_failure(lambda: print(machine.agent.tail() if machine.agent else ""))
        return machine

    def by_hand(self, config: str) -> Machine:
        machine = self.machine()
        start(machine, config)
        return machine


def _end(machine: Machine) -> None:
    if (machine.dir / "data/client").exists():
        machine.end()
    elif machine.agent:
        machine.agent.stop()


def start(machine: Machine, config: str) -> Process:
    """Starts the agent, or starts it again, with this configuration."""
    if machine.agent:
        machine.agent.stop()
        machine.agent.log.unlink()
    (machine.dir / "config/agent.hcl").write_text(config)
    (machine.dir / "config/data.hcl").write_text(f'data_dir = "{machine.dir / "data"}"\n')
    machine.start_agent()
    return machine.agent


def start_dev(machine: Machine, config: str = "") -> None:
    (machine.dir / "config/agent.hcl").write_text(config)
    machine.agent = machine.start("agent", machine.binary, "agent", "-dev", "-config", machine.dir / "config")


def await_nodes(machine: Machine, count: int = 1) -> None:
    eventually("the nodes", lambda: [node["Status"] for node in machine.get("/v1/nodes")] == ["ready"] * count)


def bootstrap(machine: Machine) -> None:
    token = eventually("the first token", lambda: machine.drover("acl", "bootstrap", "-t", "{{.SecretID}}"))
    machine.env["NOMAD_TOKEN"] = token.strip()


def run_job(machine: Machine, name: str, script: str, namespace: str = "default", **group: Any) -> None:
    """Runs a shell's script in a task of `exec`."""
    config = {"command": "/bin/sh", "args": ["-c", script]}
    task = {"Name": "t", "Driver": "exec", "Config": config, "Resources": {"CPU": 20, "MemoryMB": 32}}
    job = {"ID": name, "Namespace": namespace, "TaskGroups": [{"Name": "g", "Tasks": [task], **group}]}
    machine.drover("namespace", "apply", namespace)
    machine.drover("job", "run", "-detach", "-json", "-", stdin=json.dumps({"Job": job}))


def printed(machine: Machine, job: str, namespace: str = "default") -> str:
    """What the job's task has printed before the line `end`."""

    def look() -> str | None:
        text = machine.drover("alloc", "logs", "-namespace", namespace, "-job", job)
        return text if text.endswith("end\n") else None

    return eventually(f"the output of {job}", look).removesuffix("end\n")


def refusal(machine: Machine, *words: str | Path) -> str:
    """What a command prints that must fail."""
    try:
        text = machine.run(*words)
    except Failed as error:
        return str(error)
    raise rig.Failure(f"{words} has succeeded: {text}")
