"""Runs the site's guide and the tests of networks on machines of many shapes. Usage: run.py DROVER [CASE...]

It needs root, what tests/manual/shop.py needs, and the root of tests/rig/debian-root. JOBS cases run at once, by
default three. Each is a process of its own, because it needs namespaces of its own.
"""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

import pairs
import rig
from case import CASES
from rig.shape import Shape

SHOP = Path(__file__).parents[1] / "manual/shop.py"
FIREWALLS = ("ufw", "firewalld", "nftables")


def run_script(words: list[str | Path], _: rig.CleanUp) -> None:
    done = subprocess.run([sys.executable, "-B", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode:
        raise rig.Failure(done.stdout)
    # The indented lines show what Drover has advised.
    print(*(line for line in done.stdout.splitlines(keepends=True) if line.startswith("    ")), sep="", end="")


def main(drover: str, *names: str) -> None:
    def guide(shape: Shape, machines: int) -> list[str | Path]:
        return [SHOP, drover, f"--shape={shape}", f"--machines={machines}", "--first-update"]

    scripts = {f"guide@{machines}x{shape}": guide(shape, machines) for shape, machines in pairs.choose()}
    scripts |= {f"network.site_under@{name}": [SHOP, drover, f"--turn-on={name}"] for name in FIREWALLS}
    scripts |= {f"network.{name}": [Path(__file__).with_name("case.py"), drover, name] for name in CASES}
    cases = {name: partial(run_script, words) for name, words in scripts.items()}
    rig.main(cases, names, jobs=int(os.environ.get("JOBS", 3)))


if __name__ == "__main__":
    main(*sys.argv[1:])
