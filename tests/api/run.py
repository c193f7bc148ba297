"""Runs one generated check against a new agent that has ACLs, a node, and a CSI plugin named `team`.

`tests/suites/api/generated.rs` starts the agent. `contributing/testing.md` says how to choose seed and size.
"""

import os
import sys
from functools import partial
from random import Random
from types import ModuleType

import pages
import read_back
import rig
import watchers
from client import Client

name, address, token = sys.argv[1:]
seed, size = int(os.environ.get("DROVER_FUZZ_SEED", "1")), int(os.environ.get("DROVER_API_SIZE", "20"))


def run(check: ModuleType, clean_up: rig.CleanUp) -> None:
    client = Client(address, token)
    clean_up.on_failure(lambda: show_faults(client))
    print(f"seed {seed}: {check.run(client, Random(seed), size)}")
    if client.faults:
        raise rig.Failure(f"{len(client.faults)} faults")


def show_faults(client: Client) -> None:
    for kind, example in sorted(client.faults.items()):
        print(f"{kind}: {example}"[:600])


rig.main({check.__name__: partial(run, check) for check in (pages, read_back, watchers)}, [name])
