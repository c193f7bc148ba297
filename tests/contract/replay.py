"""Runs `contract.py`, which stays as it made the recordings, with two rules of Drover's own.

A read never has the index 0, and an answer has no `null` where Nomad's has no key.
"""

import sys

import contract

recorded_differ, recorded_compare = contract.differ, contract.compare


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


contract.differ, contract.compare = differ, compare
sys.exit(contract.main())
