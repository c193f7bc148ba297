"""Replays scenarios on a fresh agent: `replay.py NEEDS ADDRESS PREFIX...`.

`contract.py` and the scenarios stay as they made the recordings, and wait as `patient.py` says. Drover adds two rules
of its own: a read never has the index 0, and an answer has no `null` where Nomad's has no key.
"""

import functools
import http.client
import sys

import patient

import contract

needs, address, *prefixes = sys.argv[1:]
recorded_differ, recorded_compare, recorded_load = contract.differ, contract.compare, contract.load


def differ(want, got, at=""):
    found = recorded_differ(want, got, at)
    if isinstance(want, dict) and isinstance(got, dict):
        found += [f"{at}.{key}: null (recorded no key)" for key in got if got[key] is None and key not in want]
    return found


def compare(recorded, new):
    for step in recorded:
        is_read = step["method"] == "GET" or step["path"].startswith(("/v1/search", "/v1/jobs/statuses"))
        if is_read and (step["headers"] or {}).get("X-Nomad-Index") == "0":
            step["headers"]["X-Nomad-Index"] = "1"
    return recorded_compare(recorded, new)


def load(folder):
    recorded_load(folder)
    every = contract.SCENARIOS | {"rest.blocking": ("server", patient.blocking_queries)}
    contract.SCENARIOS = {
        name: (kind, functools.partial(patient.Client.play, name=name, needs=kind, steps=steps))
        for name, (kind, steps) in every.items()
        if name.startswith(tuple(prefixes))
    }


contract.differ, contract.compare, contract.load, contract.Client = differ, compare, load, patient.Client
http.client.HTTPConnection = patient.Connection
sys.argv[1:] = ["check", "-v", "--needs", needs, "--addr", address]
sys.exit(contract.main())
