#!/usr/bin/env python3
"""Has schemathesis send valid and invalid requests to every operation of an agent's OpenAPI document.

It fails on a panic, on a 5xx that the operation does not describe itself, and on a status, a content type or a body
that the document does not allow. It needs bubblewrap and the packages in requirements.txt.
"""

import argparse
import collections
import random
import re
import sys
from typing import Any

import confined
import hypothesis
import requests
import schemathesis
from rig.agent import Agent
from schemathesis.core.failures import FailureGroup
from schemathesis.specs.openapi import checks

HEAD_CHECKS = [checks.status_code_conformance, checks.content_type_conformance]
# Reads come while the known objects are as they were made.
METHODS = ["get", "put", "post", "delete"]
TIMEOUT_SECONDS = 120


def known_objects(agent: Agent) -> dict[str, list[str]]:
    """Makes objects, and returns values for parameters that lead to them. Generated names would only get 404."""
    task = {"Name": "known", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}
    job = {"ID": "known", "TaskGroups": [{"Name": "known", "Tasks": [task], "Scaling": {"Max": 3}}]}
    policy = {"Scope": "submit-job", "EnforcementLevel": "advisory", "Policy": "main = true"}
    rules = {"Rules": 'node { policy = "read" }'}
    kinds = {"namespace": {}, "node/pool": {}, "quota": {}, "acl/policy": rules, "sentinel/policy": policy}
    for kind, body in kinds.items():
        agent.call(f"/v1/{kind}/known", {"Name": "known"} | body)
    agent.call("/v1/var/known", {"Items": {"a": "b"}})
    volume = {"Volume": {"Name": "known", "PluginID": "mkdir"}}
    return {name: ["known"] for name in ["job", "pool", "quota", "variable"]} | {
        "eval": [agent.call("/v1/jobs", {"Job": job})["EvalID"]],
        "deployment": [agent.eventually("a deployment", lambda: agent.call("/v1/deployments"))[0]["ID"]],
        "node": [agent.call("/v1/nodes")[0]["ID"]],
        "volume": [agent.eventually("a volume", lambda: agent.call("/v1/volume/host/create", volume))["Volume"]["ID"]],
        "role": [agent.call("/v1/acl/role", {"Name": "known", "Policies": [{"Name": "known"}]})["ID"]],
        "token": [agent.call("/v1/acl/token", {"Type": "management"})["AccessorID"]],
        "policy": ["known", agent.call("/v1/scaling/policies")[0]["ID"]],
        "namespace": ["default", "default", "known", "*"],
        "type": ["host", "csi"],
        "what": ["ls", "stat", "cat"],
    }


def steer(case: schemathesis.Case, known: dict[str, list[str]], dice: random.Random) -> None:
    """Brings a request past the first checks more often, and keeps it from waiting."""
    share = dice.choice([0.2, 1])
    case.query = {name: value for name, value in (case.query or {}).items() if dice.random() < share}
    if dice.random() < 0.9:
        case.query.pop("region", None)
    for parameters in [case.path_parameters or {}, case.query]:
        for name in parameters:
            if name in known and dice.random() < 0.5:
                parameters[name] = dice.choice(known[name])
    if "index" in case.query:
        case.query["wait"] = "1ms"


def fault(case: schemathesis.Case, answer: requests.Response) -> str | None:
    described = case.operation.definition.raw["responses"].get(str(answer.status_code), {})
    # Every operation refers to the common 500. Only a description of its own says that a request can cause one.
    if answer.status_code >= 500 and "description" not in described:
        names_region = "region" in case.query or '"Region"' in repr(answer.request.body)
        if not (names_region and answer.text == "No path to region"):
            return f"an undocumented {answer.status_code}: {answer.text[:200]!r}"
    # Nomad's recorded answer for another type has no body. The document can say that only in words.
    if case.operation.label == "GET /v1/plugins" and case.query.get("type") != "csi" and not answer.content:
        return None if answer.ok else f"an empty {answer.status_code}"
    is_stream = any("x-stream" in content for content in described.get("content", {}).values())
    if is_stream:
        answer.close()
    try:
        case.validate_response(answer, checks=HEAD_CHECKS + ([] if is_stream else [checks.response_schema_conformance]))
    except FailureGroup as group:
        return "; ".join(f"{answer.status_code} {one.title}: {one.message[:300]}" for one in group.exceptions)
    return None


def cases(operation: Any, examples: int, seed: int) -> list[schemathesis.Case]:
    """The requests are made before any is sent, because the agent's state changes and none can be repeated."""
    made: list[schemathesis.Case] = []
    settings = hypothesis.settings(
        max_examples=examples, database=None, deadline=None, suppress_health_check=list(hypothesis.HealthCheck)
    )
    for mode in schemathesis.GenerationMode:
        collect = hypothesis.given(operation.as_strategy(generation_mode=mode))(lambda case: made.append(case))
        hypothesis.seed(f"{seed} {operation.label}")(settings(collect))()
    return made


def run(agent: Agent, options: argparse.Namespace) -> bool:
    document, known = agent.call("/v1/openapi.json"), known_objects(agent)
    # A generated token would replace the real one.
    del document["security"]
    operations = [result.ok() for result in schemathesis.openapi.from_dict(document).get_all_operations()]
    operations = [operation for operation in operations if re.search(options.only, operation.label)]
    statuses: collections.Counter[int] = collections.Counter()
    session = requests.Session()
    session.headers["X-Nomad-Token"] = agent.token
    failed = 0
    for operation in sorted(operations, key=lambda operation: METHODS.index(operation.method.lower())):
        dice, faults = random.Random(f"{options.seed} {operation.label}"), {}
        for case in cases(operation, options.examples, options.seed):
            steer(case, known, dice)
            request = case.as_transport_kwargs(base_url=confined.ADDRESS)
            with session.request(**request, stream=True, timeout=TIMEOUT_SECONDS) as answer:
                statuses[answer.status_code] += 1
                if why := fault(case, answer):
                    faults[why[:40]] = f"{why}\n    {answer.request.path_url[:300]} {answer.request.body!r:.500}"
        failed += bool(faults)
        for why in faults.values():
            print(f"{operation.label}: {why}", flush=True)
    panics = [line for line in agent.process.log.read_text(errors="replace").splitlines() if "panicked" in line]
    print(*panics, f"seed {options.seed}: {failed} of {len(operations)} operations failed", sep="\n")
    print(f"{statuses.total()} answers by status: {dict(sorted(statuses.items()))}")
    return bool(operations) and not failed and not panics


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drover", help="the program")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--examples", type=int, default=5, help="valid requests for each operation, and invalid ones")
    parser.add_argument("--only", default="", help="a regular expression for operations, such as 'GET /v1/job'")
    options = parser.parse_args()
    confined.enter()
    with confined.agent(options.drover) as agent:
        sys.exit(0 if run(agent, options) else 1)


if __name__ == "__main__":
    main()
