"""The routes and fields of the API's description that have no trial, and why. It also finds those without a reason."""

import fnmatch
import json
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from .table import Route

DESCRIPTION = Path(__file__).resolve().parents[3] / "docs/reference/openapi.json"

OWN = "only Drover has it"
NEEDS_PLUGIN = "it has no effect without a CSI plugin"
NEEDS_SERVERS = "it has no effect in a region with one server"
READS = dict.fromkeys(("?index", "?wait", "?stale"), "it says when a read is answered, and changes no outcome")
EVERYWHERE = {
    "?pretty": "it only indents the response",
    **dict.fromkeys(("CreateIndex", "ModifyIndex", "CreateTime", "ModifyTime", "Hash"), "the server sets it"),
}
# Patterns of paths below `/v1`, by their reason.
ROUTES = {
    OWN: """
        acl/import allocation/*/hold allocation/*/release client/admit client/call client/repair client/volume
        client/volume/* cluster/* consul/* node/*/copies node/*/reclaim node/*/repair operator/attention/*
        operator/notifications* operator/rebalance operator/snapshot/dry-run operator/whatif /ui/*
    """,
    "only Nomad's paid edition has it": "quota quota/* sentinel/*",
    "it acts on the agent's process or its peers, which all trials share": "agent/* operator/snapshot",
    "it needs an identity provider": "acl/login acl/oidc/*",
    "its outcome is a token that only a new node can use": "acl/identity/client-introduction-token",
}


def gaps(routes: Sequence[Route]) -> Iterator[str]:
    """Says where the table and the description disagree. A route that Drover always refuses needs no trial."""
    described, table = described_writes(), {route.name.replace("POST", "PUT"): route for route in routes}
    patterns = [pattern for text in ROUTES.values() for pattern in text.split()]
    for name, fields in described.items():
        if route := table.get(name):
            tried = {key for trial in route.trials for key in trial.varied}
            for key in sorted(fields - tried - route.excused.keys() - EVERYWHERE.keys()):
                yield f"{name}: {key} has neither a trial nor an excuse"
            for key in sorted(route.excused.keys() - fields):
                yield f"{name}: {key} is excused, but not described"
        elif not any(fnmatch.fnmatch(name.split()[1].removeprefix("/v1/"), pattern) for pattern in patterns):
            yield f"{name} has neither trials nor an excuse"
    for name in sorted(table.keys() - described.keys()):
        yield f"{name} has trials, but is not described"


def described_writes() -> dict[str, set[str]]:
    """The query parameters and the body's top-level fields of each write. PUT stands for POST too."""
    description = json.loads(DESCRIPTION.read_text())

    def resolved(part: Any) -> Any:
        while reference := part.get("$ref"):
            part = description
            for key in reference.split("/")[1:]:
                part = part[key]
        return part

    writes: dict[str, set[str]] = {}
    for path, operations in description["paths"].items():
        for method, operation in operations.items():
            if method == "get" or operation.get("x-refused"):
                continue
            fields = writes.setdefault(f"{'DELETE' if method == 'delete' else 'PUT'} {path}", set())
            parameters = map(resolved, operation.get("parameters", []))
            fields.update(f"?{one['name']}" for one in parameters if one["in"] == "query")
            for content in operation.get("requestBody", {}).get("content", {}).values():
                fields.update(resolved(content.get("schema", {})).get("properties", {}))
    return writes
