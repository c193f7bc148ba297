"""Checks `drover setup ingress` from outside. It needs root, traefik, pebble, etcd, and dockerd or the CNI plugins.

Usage: run.py DROVER docker|exec [WORD...]. With words, only the first case and those with one in their name run.
DROVER_INGRESS_SEED chooses the moves of the hostile team.
"""

import sys
from pathlib import Path

import faults
import limits
import options
import orders
import rig
import routes
import teams
from rig.machines import isolate
from world import World


def main(drover: str, driver: str, *words: str) -> None:
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> World:
        print(f"driver {driver}", flush=True)
        world = World(clean_up, scratch, Path(drover).resolve(), driver)
        world.start()
        return world

    cases = [case for module in (routes, orders, options, faults, limits, teams) for case in module.CASES]
    cases = [orders.three_proxies_make_one_order, *cases, routes.LAST[driver]]
    rig.main(cases, words and [cases[0].__name__, *(f"*{word}*" for word in words)], world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
