"""Checks `drover setup ingress` from outside. It needs root, traefik, lego, pebble, and dockerd or the CNI plugins.

Usage: run.py DROVER docker|exec [WORD...]. With words, only the first case and those with one in their name run.
"""

import sys
from pathlib import Path

import orders
import rig
import routes
from rig.machines import isolate
from world import World


def show_logs(world: World) -> None:
    for log in sorted(world.scratch.glob("m*/data/alloc/*/alloc/logs/[lt]*")) + sorted(world.scratch.glob("m*/*.log")):
        print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-15:], sep="\n")
    print(world.pebble.process.tail(), world.attention(), sep="\n")


def main(drover: str, driver: str, *words: str) -> None:
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> World:
        print(f"driver {driver}", flush=True)
        world = World(scratch, Path(drover).resolve(), driver)
        for machine in world.machines:
            clean_up.callback(machine.end)
        clean_up.on_failure(lambda: show_logs(world))
        world.start()
        return world

    cases = [orders.three_proxies_make_one_order, *routes.CASES, *orders.CASES, routes.LAST[driver]]
    rig.main(cases, words and [cases[0].__name__, *(f"*{word}*" for word in words)], world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
