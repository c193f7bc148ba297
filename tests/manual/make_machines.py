"""Makes the machines of docs/operate/production.md inside a page's namespaces, and leaves them running there.

Usage: make_machines.py DROVER SCRATCH SHAPE
"""

import sys
from pathlib import Path

from rig.fleet import Fleet, root_for
from rig.host import CHECKOUT
from rig.machines import lay_links, run
from rig.shape import Shape

NUMBERS = (1, 2, 3, 4, 5, 11, 12, 13)


def install_alert_rules() -> None:
    """Puts them where the package does on the workstation."""
    run("mount", "-t", "tmpfs", "none", "/usr/share/doc")
    run("install", "-D", "-m644", CHECKOUT / "deploy/prometheus/alerts.yml", "/usr/share/doc/drover/alerts.yml")


def main(drover: str, scratch: str, names: str) -> None:
    shape = Shape.parse(names)
    lay_links()
    install_alert_rules()
    fleet = Fleet(Path(scratch), Path(drover), shape, root_for(shape))
    for number in NUMBERS:
        fleet.add(number).sh(f"echo machine{number} >/proc/sys/kernel/hostname")


if __name__ == "__main__":
    main(*sys.argv[1:])
