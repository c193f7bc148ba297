"""Runs one test of networks on new machines. Usage: case.py DROVER CASE"""

import sys
from dataclasses import replace
from pathlib import Path

import addresses
import firewalls
import links
import mesh_ports
import private_ports
import rig
from cluster import Cluster
from rig.fleet import root_for
from rig.machines import isolate
from rig.shape import Shape

MODULES = (addresses, firewalls, links, mesh_ports, private_ports)
CASES = {
    f"{test.__name__}@{names}": (test, Shape.parse(names))
    for module in MODULES
    for test, shapes in module.CASES.items()
    for names in shapes
}


def main(drover: str, name: str) -> None:
    test, shape = CASES[name]
    # Some tests turn a firewall on by themselves, so all have Debian's programs.
    root = root_for(replace(shape, firewall="ufw"))
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> Cluster:
        cluster = Cluster(scratch, Path(drover), shape, root)
        clean_up.callback(cluster.end)
        clean_up.on_failure(cluster.show_logs)
        return cluster

    rig.main([test], world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
