"""Removes the control groups of a test's agents, which outlive its namespaces."""

import os
from pathlib import Path

from .wait import eventually

ROOT = Path("/sys/fs/cgroup")


def remove_cgroups(parent: str) -> None:
    """`parent` is the agents' `cgroup_parent`, or a pattern. It waits for their processes to end."""

    def remove() -> bool:
        for top in [*ROOT.glob(parent), *ROOT.glob(f"*/{parent}")]:
            for group, _, _ in os.walk(top, topdown=False):
                os.rmdir(group)
        return True

    eventually(f"the removal of the cgroups {parent}", remove)
