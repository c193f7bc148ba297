"""Draws a job from the tables of blocks, as JSON and as HCL."""

import json
import re
from typing import Any

from blocks import JOB, Seconds

TYPES = ("service", "service", "service", "batch", "batch", "system", "sysbatch")
# Blocks that a type of job refuses. They are drawn only as often as odd values.
FOREIGN = {
    "service": "periodic parameterized",
    "batch": "update migrate",
    "system": "periodic parameterized migrate reschedule affinity spread",
    "sysbatch": "update migrate reschedule affinity spread",
}


def draw(random, name, kind=None, odd=None):
    """`odd` is the chance of each field to have an odd value."""
    kind = kind or random.choice(TYPES)
    odd = random.choice((0, 0.03, 0.06, 0.15)) if odd is None else odd
    job, _, lines = block(random, JOB, kind, odd)
    return dict(job, ID=name, Type=kind), "\n".join([f'job "{name}" {{', f'type = "{kind}"', *lines, "}", ""])


def plain(name: str, kind: str = "batch", count: int = 1, **more: Any) -> dict[str, Any]:
    """A job with one task that prints a line and waits."""
    config = {"command": "/bin/sh", "args": ["-c", "echo up; exec sleep 120"]}
    task = {"Name": "t", "Driver": "raw_exec", "Config": config, "Resources": {"CPU": 20, "MemoryMB": 32}}
    return {"ID": name, "Type": kind, "TaskGroups": [{"Name": "g", "Count": count, "Tasks": [task]}], **more}


def block(random, table, kind, odd):
    value, label, lines = {}, "", []
    for names, field in table.items():
        key, _, name = names.lstrip("!").partition(" ")
        name = name or re.sub(r"(?<=.)([A-Z])", r"_\1", key).lower()
        if isinstance(field[0], dict):
            inner, chance, holder = field
            if random.random() >= chance * (odd if name in FOREIGN[kind].split() else 1):
                continue
            count = 2 if holder is list and name != "network" and random.random() < 0.12 else 1
            drawn = [block(random, inner, kind, odd) for _ in range(count)]
            for _, its_label, its_lines in drawn:
                lines += [f"{name} {its_label} {{", *its_lines, "}"]
            values = [one for one, _, _ in drawn]
            value[key] = {one["Name"]: one for one in values} if holder is dict else values if holder else values[0]
        elif names[0] == "!" or random.random() < 0.35:
            one = random.choice(field[random.random() < odd])
            value[key] = int(one * 1e9) if isinstance(one, Seconds) else one
            if name == "-":
                label = json.dumps(one)
            elif isinstance(one, dict):
                lines += [f"{name} {{", *(f"{k} = {json.dumps(v)}" for k, v in one.items()), "}"]
            else:
                lines.append(f"{name} = {json.dumps(f'{one:g}s' if isinstance(one, Seconds) else one)}")
    return value, label, lines
