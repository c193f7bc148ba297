"""Runs one task on an agent, and collects what its user could see of it."""

import functools
import json
import re
import subprocess
from dataclasses import dataclass, field
from typing import Any

from agents import Compared
from node_files import FileServer
from rig.wait import within

END = "== end"
NEXT = "== next"
TIMEOUT = 120
# What `docker inspect` says about the engine and the moment, or what the task prints anyway.
UNCOMPARED = {"Hostname", "ConsoleSize", "MaskedPaths", "ReadonlyPaths"}
UNCOMPARED |= {"CapAdd", "CapDrop", "Dns", "DnsOptions", "DnsSearch", "ExtraHosts"}
PRINTED_FILES = ("/etc/hosts", "/etc/resolv.conf")


@dataclass
class Case:
    """A task that prints what it has got, and then `END`. `@SERVER@` in it stands for the server of `files`.

    `NEXT` divides the output into one part for each of `titles`, so that one difference does not hide another.
    `traits` are words about the task, which let a known reason apply only where it should.
    """

    task: dict[str, Any]
    titles: list[str]
    network: dict[str, Any] = field(default_factory=dict)
    services: list[dict[str, Any]] = field(default_factory=list)
    files: dict[str, bytes] = field(default_factory=dict)
    traits: list[str] = field(default_factory=list)


def shell(script: str, **more: Any) -> dict[str, Any]:
    config = {"command": "/bin/sh", "args": ["-c", f"{script}; echo; echo {END}"]}
    return {"Driver": "raw_exec", "Config": config, **more}


def job_of(name: str, case: Case) -> dict[str, Any]:
    task = {"Name": "t", "Resources": {"CPU": 50, "MemoryMB": 32}, "KillTimeout": 10**8, **case.task}
    group = {
        "Name": "g",
        "Tasks": [task],
        "Networks": [case.network],
        "Services": case.services,
        "RestartPolicy": {"Attempts": 0, "Mode": "fail"},
        "ReschedulePolicy": {"Attempts": 0, "Unlimited": False},
    }
    return {"Job": {"ID": name, "Name": name, "Type": "batch", "TaskGroups": [group]}}


def observe(agent: Compared, name: str, case: Case) -> dict[str, Any]:
    """The `status` is "ran" or "failed", and errors are not compared by their words."""
    with FileServer(case.files) as server:
        job = json.loads(json.dumps(job_of(name, case)).replace("@SERVER@", server.address))
        answer = agent.answer("PUT", "/v1/jobs", job)
        try:
            refusal = {"status": "refused", "why": answer["body"]}
            seen = watch(agent, name, case.titles) if answer["status"] == 200 else refusal
        finally:
            agent.ask("DELETE", f"/v1/job/{name}")
            within(30, lambda: all(one["ClientStatus"] in ("complete", "failed") for one in allocations(agent, name)))
            agent.ask("DELETE", f"/v1/job/{name}?purge=true")
        if seen["status"] != "ran":
            return {"status": seen["status"], "body": Unworded(seen["why"])}
        return masked(
            dict(seen, requests=sorted(server.requests, key=str)),
            [(server.address, "<server>"), (str(agent.folder), "<agent>")],
        )


class Unworded(str):
    """A reason that is shown if only one of the programs has one."""

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Unworded)

    __hash__ = str.__hash__


def allocations(agent: Compared, name: str) -> list[dict[str, Any]]:
    return agent.get(f"/v1/job/{name}/allocations")


def watch(agent: Compared, name: str, titles: list[str]) -> dict[str, Any]:
    def settled() -> tuple[dict[str, Any], str] | None:
        for alloc in allocations(agent, name):
            output = str(agent.get(f"/v1/client/fs/cat/{alloc['ID']}?path=alloc/logs/t.stdout.0"))
            if alloc["ClientStatus"] == "failed" or (alloc["ClientStatus"] != "pending" and END in output):
                return alloc, output
        return None

    alloc, output = within(TIMEOUT, settled) or ({}, "")
    if END not in output:
        events = ((alloc.get("TaskStates") or {}).get("t") or {}).get("Events") or []
        why = "; ".join(event["DisplayMessage"] for event in events if re.search("Fail|Kill|Termin", event["Type"]))
        return {"status": "failed" if alloc else "waits", "why": why}
    alloc = agent.get(f"/v1/allocation/{alloc['ID']}")
    parts = output.replace("\r\n", "\n").partition(END)[0].split(NEXT)
    seen = {"status": "ran", "output": {title: part.split("\n") for title, part in zip(titles, parts, strict=False)}}
    if alloc["Job"]["TaskGroups"][0]["Tasks"][0]["Driver"] == "docker":
        seen |= {"container": container(alloc["ID"]), "services": services(agent, alloc)}
    masks = [(r"\b[0-9a-f]{64}\b|(?<![\w-])[0-9a-f]{12}\b", "<container>"), (r"(172\.[12]7)\.\d+\.\d+", r"<in \1>")]
    ports = alloc["AllocatedResources"]["Shared"].get("Ports") or []
    return masked(seen, masks + [(rf"\b{port['Value']}\b", f"<port {port['Label']}>") for port in ports])


def masked(value: Any, masks: list[tuple[str, str]]) -> Any:
    """The value with each pattern replaced, in its keys, texts and numbers."""
    if isinstance(value, dict):
        return {masked(key, masks): masked(inner, masks) for key, inner in value.items()}
    if isinstance(value, list):
        return [masked(inner, masks) for inner in value]
    return value if value is None else functools.reduce(lambda text, mask: re.sub(*mask, text), masks, str(value))


def container(alloc_id: str) -> dict[str, Any]:
    [found] = json.loads(subprocess.check_output(["docker", "inspect", f"t-{alloc_id}"]))
    described = {key: value for key, value in (found["Config"] | found["HostConfig"]).items() if key not in UNCOMPARED}
    # The sources lie in each agent's directories. The output shows the part of them within the allocation.
    described["Binds"] = [
        bind.split(":", 1)[1] for bind in described["Binds"] or [] if bind.split(":")[1] not in PRINTED_FILES
    ]
    described["Mounts"] = [
        {**mount, "Source": None} for mount in described.get("Mounts") or [] if mount["Target"] not in PRINTED_FILES
    ]
    # The engine ignores the ports of a container on the machine's network.
    for key in ("ExposedPorts", "PortBindings"):
        described[key] = None if described["NetworkMode"] == "host" else described.get(key)
    environment = dict(pair.split("=", 1) for pair in described.pop("Env"))
    return (plain(described) or {}) | {"Env": environment}


def services(agent: Compared, alloc: dict[str, Any]) -> list[dict[str, Any]]:
    group = alloc["Job"]["TaskGroups"][0]
    count = len((group["Services"] or []) + (group["Tasks"][0]["Services"] or []))
    path = f"/v1/allocation/{alloc['ID']}/services"
    within(20, lambda: len(agent.get(path)) == count)
    return (
        plain([{key: one[key] for key in ("ServiceName", "Address", "Port", "Tags")} for one in agent.get(path)]) or []
    )


def plain(value: Any) -> Any:
    """The value with unset, empty and false ones alike, and its lists in a fixed order."""
    if isinstance(value, dict):
        value = {key: inner if key in ("Cmd", "Entrypoint") else plain(inner) for key, inner in value.items()}
        return value if any(inner is not None for inner in value.values()) else None
    if isinstance(value, list):
        return sorted(map(plain, value), key=lambda one: json.dumps(one, sort_keys=True)) or None
    return value or None
