#!/usr/bin/env python3
"""Validates docs/reference/openapi.json, generates a Python client from it, and has that register and read a job.

Usage: generated.py DROVER. It needs the packages in requirements.txt, and starts `DROVER agent -dev` on free ports.
"""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from openapi_spec_validator import OpenAPIV31SpecValidator
from rig.agent import Agent
from rig.wait import eventually

DOCUMENT = Path(__file__).resolve().parents[2] / "docs/reference/openapi.json"


def generate(directory: Path) -> None:
    """Writes the package `drover_client`. A warning means that the generator left something out, so it fails too."""
    settings = directory / "generator.json"
    settings.write_text(json.dumps({"post_hooks": []}))
    options = [f"--path={DOCUMENT}", f"--config={settings}", f"--output-path={directory / 'drover_client'}"]
    command = [sys.executable, "-m", "openapi_python_client", "generate", "--meta=none", "--fail-on-warning"]
    subprocess.run(command + options, check=True)
    sys.path.insert(0, str(directory))


@contextlib.contextmanager
def development_agent(program: str, directory: Path) -> Iterator[str]:
    """Yields the address of its API."""
    with contextlib.ExitStack() as held:
        listeners = [held.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(3)]
        http, rpc, serf = (listener.getsockname()[1] for listener in listeners)
    config = directory / "agent.hcl"
    config.write_text(f"ports {{\n  http = {http}\n  rpc = {rpc}\n  serf = {serf}\n}}\n")
    words = [program, "agent", "-dev", f"-config={config}"]
    with Agent(words, f"http://127.0.0.1:{http}", directory / "agent.log") as agent:
        agent.await_ready(nodes=1)
        yield agent.address


def register_and_read(address: str) -> None:
    from drover_client import Client, models
    from drover_client.api.cluster import get_v1_nodes
    from drover_client.api.jobs import delete_v1_job_job, get_v1_job_job, get_v1_job_job_allocations, put_v1_jobs
    from drover_client.api.scheduling import get_v1_allocation_alloc

    client = Client(base_url=address, raise_on_unexpected_status=True, httpx_args={"trust_env": False})
    assert isinstance(get_v1_nodes.sync(client=client), list)

    task = models.TaskInput.from_dict({"Name": "greet", "Driver": "raw_exec", "Config": {"command": "/bin/true"}})
    group = models.TaskGroupInput(name="app", tasks=[task])
    job = models.JobInput(id="generated", type_="batch", task_groups=[group])
    registered = put_v1_jobs.sync(client=client, body=models.JobRegisterRequest(job=job, enforce_index=True))
    assert isinstance(registered, models.JobRegisterResponse) and registered.eval_id, registered

    read = get_v1_job_job.sync("generated", client=client)
    assert isinstance(read, models.Job), read
    assert read.job_modify_index == registered.job_modify_index, read
    assert isinstance(read.task_groups[0], models.TaskGroup) and read.task_groups[0].tasks[0].name == "greet", read

    def completed() -> list[Any]:
        allocations = get_v1_job_job_allocations.sync("generated", client=client)
        return [allocation for allocation in allocations if allocation.client_status == "complete"]

    allocation = get_v1_allocation_alloc.sync(eventually("the job's end", completed)[0].id, client=client)
    assert allocation.job.id == "generated", allocation

    delete_v1_job_job.sync("generated", client=client, purge=True)
    assert get_v1_job_job.sync_detailed("generated", client=client).status_code == 404


def main() -> None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    OpenAPIV31SpecValidator(json.loads(DOCUMENT.read_text())).validate()
    print("the document is valid OpenAPI 3.1")
    with tempfile.TemporaryDirectory(prefix="drover-generated-") as name:
        generate(Path(name))
        with development_agent(os.path.abspath(sys.argv[1]), Path(name)) as address:
            register_and_read(address)
    print("the generated client has registered, read and stopped a job")


if __name__ == "__main__":
    main()
