"""Checks `drover setup ingress` from outside. It needs root, traefik, lego, pebble, and dockerd or the CNI plugins.

Usage: run.py DROVER docker|exec [WORD...]. With words, only the first case and those with one in their name run.
"""

import sys
import time
from pathlib import Path

import orders
import routes
from rig.machines import isolate
from world import World


def show_logs(world: World) -> None:
    for log in sorted(world.scratch.glob("m*/data/alloc/*/alloc/logs/[lt]*")) + sorted(world.scratch.glob("m*/*.log")):
        print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-15:], sep="\n")
    print(world.pebble.process.tail(), world.attention(), sep="\n")


def main(drover: str, driver: str, *words: str) -> None:
    world = World(isolate(), Path(drover).resolve(), driver)
    cases = routes.CASES + orders.CASES + [routes.LAST[driver]]
    chosen = [case for case in cases if not words or any(word in case.__name__ for word in words)]
    try:
        world.start()
        for case in [orders.three_proxies_make_one_order, *chosen]:
            began = time.monotonic()
            case(world)
            print(f"ok {driver} {case.__name__} ({time.monotonic() - began:.0f} s)", flush=True)
    except Exception:
        show_logs(world)
        raise
    finally:
        for machine in world.machines:
            machine.end()


if __name__ == "__main__":
    main(*sys.argv[1:])
