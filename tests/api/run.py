"""Runs one generated check against a new agent that has ACLs, a node, and a CSI plugin named `team`.

`tests/suites/api/generated.rs` starts the agent. `docs/internals/testing.md` says how to choose seed and size.
"""

import os
import sys
from random import Random

import pages
import read_back
import watchers
from client import Client

check, address, token = sys.argv[1:]
seed, size = int(os.environ.get("DROVER_FUZZ_SEED", "1")), int(os.environ.get("DROVER_API_SIZE", "20"))
client = Client(address, token)
try:
    summary = {"pages": pages, "read_back": read_back, "watchers": watchers}[check].run(client, Random(seed), size)
finally:
    for kind, example in sorted(client.faults.items()):
        print(f"{kind}: {example}"[:600])
print(f"{check}, seed {seed}: {summary}, {len(client.faults)} faults")
sys.exit(bool(client.faults))
