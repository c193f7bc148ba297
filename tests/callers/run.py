"""Checks who may call an agent, and what a name means to each caller. Usage: run.py DROVER [CASE...]

It needs root, curl, dig, ss, setpriv, busybox, nft and the CNI plugins. JOBS cases run at once, by default four.
"""

import os
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import keys
import names
import rig
import table
import tasks
from rig.machines import isolate
from site_of_case import Site

CASES = table.CASES | keys.CASES | names.CASES | tasks.CASES


def main(drover: str, *chosen: str) -> None:
    scratch = isolate()

    def on_its_own_site(case: Callable[[Site], None], clean_up: rig.CleanUp) -> None:
        case(Site(scratch, Path(drover).resolve(), clean_up))

    cases = {name: partial(on_its_own_site, case) for name, case in CASES.items()}
    rig.main(cases, chosen, jobs=int(os.environ.get("JOBS", 4)))


if __name__ == "__main__":
    main(*sys.argv[1:])
