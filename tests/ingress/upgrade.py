"""Upgrades a cluster from the previous release's `cluster init` under a visitor, without an edit of its configuration.

Usage: upgrade.py DROVER docker|exec. DROVER_PREVIOUS names the binary of that release. It needs what run.py needs.
"""

import base64
import http.client
import io
import json
import os
import socket
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import rig
from rig.images import DEFAULTS, INGRESS, load_ingress
from rig.machines import isolate
from rig.wait import eventually
from world import SHOP, World, proxy_processes, repeated

OLD_TRAEFIK = "traefik:v3.7.13"
PRIVATE_PORT = 6379


@contextmanager
def visitor_with_all_addresses(world: World) -> Iterator[None]:
    """Like a browser, it tries the next address after a refused connection, and after nothing else.

    It prints what a visitor who knows only one address would see.
    """
    failures, refused_at, visits = [], {machine.name: [] for machine in world.machines}, []

    def visit() -> None:
        first = len(visits) % len(world.machines)
        visits.append(first)
        for machine in (world.machines[first], world.machines[first - 1]):
            try:
                if (answer := world.fetch(machine, SHOP)[:2]) != (200, "shop"):
                    failures.append((machine.name, answer))
                return
            except ConnectionRefusedError:
                refused_at[machine.name].append(time.monotonic())
            except (OSError, http.client.HTTPException) as error:
                failures.append((machine.name, error))
                return
        failures.append("two addresses have refused")

    with repeated(visit, 0.02):
        yield
    for name, times in refused_at.items():
        print(f"    {name} refused {len(times)} connections within {times[-1] - times[0] if times else 0:.1f} s")
    assert not failures, failures
    print(f"    none of {len(visits)} requests failed")


def connects(address: str) -> bool:
    """The script calls a private address as a neighbour, and a public one as a visitor."""
    try:
        socket.create_connection((address, PRIVATE_PORT), 3).close()
    except OSError:
        return False
    return True


def the_old_release_serves_a_site_and_a_private_port_to_visitors(world: World) -> None:
    world.point(SHOP)
    world.set_up()
    world.site("shop", SHOP, count=2)
    world.await_page(SHOP, "shop")
    config = {"command": "busybox", "args": ["httpd", "-f", "-p", str(PRIVATE_PORT), "-h", "/local"]}
    task = {"Name": "cache", "Driver": "exec", "Config": config, "Resources": {"CPU": 20, "MemoryMB": 32}}
    group = {
        "Name": "cache",
        "Tasks": [task],
        "Networks": [{"ReservedPorts": [{"Label": "db", "Value": PRIVATE_PORT}]}],
    }
    job = {"ID": "cache", "Type": "system", "TaskGroups": [group]}
    world.drover("job", "run", "-detach", "-json", "-", stdin=json.dumps({"Job": job}))
    eventually("the open port", lambda: all(connects(machine.public) for machine in world.machines))


def the_new_binary_names_what_the_upgrade_closes(new: Path, world: World) -> None:
    first = world.machines[0]
    validated = first.run("sh", "-c", '"$0" config validate "$1" 2>&1', new, first.dir / "config")
    assert "env.allowlist" in validated and "callers with a public one" in validated, validated
    # `cluster init` has closed these from the start.
    assert not any(word in validated for word in ("API serves", "RPC serves", "qemu", "Podman", "namespace.")), (
        validated
    )
    report = first.run(new, "operator", "upgrade-check")
    listed = [line for line in report.splitlines() if line.startswith("* ")]
    assert len(listed) == 1 and '"cache"' in listed[0] and str(PRIVATE_PORT) in listed[0], report


def its_tasks_outlast_the_upgrade_of_each_agent(new: Path, world: World) -> None:
    def is_healthy() -> bool:
        nodes = [node["Status"] for node in world.get("/v1/nodes")]
        return world.get("/v1/operator/autopilot/health")["Healthy"] and set(nodes) == {"ready"}

    def level() -> int:
        return int(world.get("/v1/agent/self")["stats"]["feature_levels"]["cluster"])

    def starts() -> set[tuple[str, int]]:
        allocs = [*world.allocs("shop", "default"), *world.allocs("cache", "default")]
        return {(alloc["ID"], task["Restarts"]) for alloc in allocs for task in alloc["TaskStates"].values()}

    proxies, old_level, old_starts = proxy_processes(), level(), starts()
    with world.no_failed_request():
        for machine in world.machines:
            machine.agent.stop()
            machine.binary = new
            machine.start_agent()
            # The cluster's health is a few seconds old, so the new agent has to answer first.
            eventually("the new agent", partial(machine.get, "/v1/jobs"))
            eventually("a healthy cluster", is_healthy)
        eventually("the new feature level", lambda: level() > old_level)
        world.point("second.test")
        world.site("second", "second.test", service="second")
        world.await_page("second.test", "second")
        if world.driver == "docker":
            world.await_attention(f"runs {OLD_TRAEFIK}")
    assert proxy_processes() == proxies and starts() == old_starts
    assert all(connects(machine.private) and not connects(machine.public) for machine in world.machines)


def store_as_release_0_5(world: World) -> None:
    """A cluster that has not run `setup ingress` since then has lego's job, and its account as an archive of files."""
    key = base64.b64decode(world.variable("account")["key"])
    pem = subprocess.run(["openssl", "ec", "-inform", "der"], input=key, capture_output=True, check=True).stdout
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        entry = tarfile.TarInfo("accounts/ca/ops@shop.test/keys/ops@shop.test.key")
        entry.size = len(pem)
        tar.addfile(entry, io.BytesIO(pem))
    world.put("account", tar=base64.b64encode(packed.getvalue()).decode())
    task = {"Name": "lego", "Driver": "exec", "Config": {"command": "/bin/sleep", "args": ["3600"]}}
    job = {"ID": "ingress-acme", "Namespace": "ingress", "TaskGroups": [{"Name": "acme", "Tasks": [task]}]}
    world.drover("job", "run", "-detach", "-json", "-", stdin=json.dumps({"Job": job}))
    world.drover("acl", "policy", "apply", "ingress-acme", "-", stdin='node { policy = "read" }')


def the_command_takes_over_without_an_order_or_a_failed_request(world: World) -> None:
    serials = {host: world.await_page(f"{host}.test", host) for host in ("shop", "second")}
    store_as_release_0_5(world)
    with world.orders(0), visitor_with_all_addresses(world):
        assert "The job ingress-acme is removed" in world.set_up()
        world.await_answers(SHOP, 501)
    assert {host: world.await_page(f"{host}.test", host) for host in serials} == serials
    assert [job["ID"] for job in world.get("/v1/jobs?namespace=ingress")] == ["ingress-proxy"]
    assert "ingress-acme" not in [policy["Name"] for policy in world.get("/v1/acl/policies")]
    world.await_calm()
    assert OLD_TRAEFIK not in world.attention()


def the_next_orders_use_the_old_account(world: World) -> None:
    serial, accounts = world.await_page(SHOP, "shop"), world.pebble.accounts()
    world.point("third.test")
    with world.orders(2), world.no_failed_request():
        world.make_due(SHOP)
        world.site("third", "third.test", service="third")
        world.await_page(SHOP, "shop", serial)
        world.await_page("third.test", "third")
    assert sorted(world.variable("account")) == ["email", "key", "thumbprint"] and world.pebble.accounts() == accounts


def main(drover: str, driver: str) -> None:
    old, new = Path(os.environ["DROVER_PREVIOUS"]).resolve(), Path(drover).resolve()
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> World:
        world = World(clean_up, scratch, old, driver)
        world.start()
        if driver == "docker":
            load_ingress(world.machines, scratch, {OLD_TRAEFIK: INGRESS[DEFAULTS["TRAEFIK"]]})
        return world

    cases = [
        the_old_release_serves_a_site_and_a_private_port_to_visitors,
        the_new_binary_names_what_the_upgrade_closes,
        its_tasks_outlast_the_upgrade_of_each_agent,
        the_command_takes_over_without_an_order_or_a_failed_request,
        the_next_orders_use_the_old_account,
    ]
    named = {case.__name__: partial(case, new) if case in cases[1:3] else case for case in cases}
    rig.main(named, world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
