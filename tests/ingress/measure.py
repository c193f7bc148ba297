"""Prints what 1,000 hosts cost an idle machine, and how many idle connections fit into its proxy. It judges nothing.

Usage: measure.py DROVER [WORD...], with an optimized binary and what run.py needs. It takes half an hour.
The one machine is server and node, so its agent's share is an upper bound for a node's. It runs the same ten jobs with
one host and with all, so the difference is what the hosts cost.
"""

import os
import sys
import time
from pathlib import Path

import rig
from faults import idle_connections
from rig.machines import isolate, run
from rig.wait import eventually
from world import SHOP, World, proxy_process

JOBS, HOSTS = 10, 1000
SECONDS = 130


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def own_megabytes(pid: int) -> int:
    return int(Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0]) // 1024


def print_costs(world: World) -> None:
    [machine] = world.machines
    pids = {"the agent": machine.agent.pid, "Traefik": proxy_process(machine)}
    before = {name: cpu_seconds(pid) for name, pid in pids.items()}
    time.sleep(SECONDS)
    for name, pid in pids.items():
        print(f"    {name}: {(cpu_seconds(pid) - before[name]) / SECONDS:.2%} of a core, {own_megabytes(pid)} MB")


def print_connections(world: World) -> None:
    [machine], count, began = world.machines, 0, time.monotonic()
    pid = proxy_process(machine)
    # The first letters of a next request keep Traefik from closing the early connections before the last is open.
    with idle_connections(world, machine, "GET /") as connections:
        try:
            for count in connections:
                if count % 500 == 0:
                    print(f"    {count} connections after {time.monotonic() - began:.0f} s: {own_megabytes(pid)} MB")
        except OSError as error:
            print(f"    {count} connections, and then {error!r}")
    world.await_page(SHOP, "shop")


def serve(world: World, count: int) -> None:
    """The certificates come from openssl, since so many orders would take an hour."""
    hosts, key = [f"site{number}.test" for number in range(1, count)], world.scratch / "site.key"
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=site".split()
    items = {"directory": world.pebble.directory, "expires_at": str(int(time.time()) + 90 * 86400)}
    for host in hosts:
        chain = run(*request, "-addext", f"subjectAltName=DNS:{host}", "-keyout", key)
        world.put(f"certs/{host.replace('.', '_')}", crt=chain, key=key.read_text(), **items)
    for number in range(1, JOBS):
        world.site(f"site{number}", *hosts[number - 1 :: JOBS - 1], service=f"site{number}")
    assert all(host["Certificate"] for host in world.hosts()), "the ingress has not taken all certificates"

    def is_probed() -> bool:
        return [bool(host["Proxies"][0]["Status"]) for host in world.hosts()] == [True] * count

    # The proxy's counts have their full size only after the node has asked for each host.
    eventually("a round of probes", is_probed, 1200)
    assert world.pebble.orders() == 1


def set_up(world: World) -> None:
    world.point(SHOP)
    world.set_up(f"-host-limit={HOSTS}")
    world.site("shop", SHOP)
    world.await_page(SHOP, "shop")


def connections_beside_one_host(world: World) -> None:
    print_connections(world)


def cpu_with_one_host(world: World) -> None:
    serve(world, 1)
    print_costs(world)


def cpu_with_many_hosts(world: World) -> None:
    serve(world, HOSTS)
    print_costs(world)


def connections_beside_many_hosts(world: World) -> None:
    print_connections(world)


def main(drover: str, *words: str) -> None:
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> World:
        world = World(clean_up, scratch, Path(drover).resolve(), "exec", count=1)
        world.start()
        set_up(world)
        return world

    cases = [
        connections_beside_one_host,
        cpu_with_one_host,
        cpu_with_many_hosts,
        connections_beside_many_hosts,
    ]
    rig.main(cases, [f"*{word}*" for word in words], world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
