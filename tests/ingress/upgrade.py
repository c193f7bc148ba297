"""Upgrades a cluster of release 0.5.0 with its ingress, under a visitor. It needs lego, and what run.py needs.

Usage: upgrade.py DROVER docker|exec. DROVER_PREVIOUS names the binary of that release.
"""

import http.client
import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import rig
from rig.images import DEFAULTS, archive, install_binaries, load
from rig.machines import isolate
from rig.wait import eventually
from world import SHOP, World, proxy_processes, repeated

LEGO_IMAGE = "goacme/lego:v4.35.2"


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


def the_old_release_serves_a_site(world: World) -> None:
    world.point(SHOP)
    # The machines have only the image that this release names.
    world.set_up(*[f"-traefik={DEFAULTS['TRAEFIK']}"] * (world.driver == "docker"))
    world.site("shop", SHOP, count=2)
    world.await_page(SHOP, "shop")
    eventually("lego's account", lambda: world.variable("account")["tar"])


def its_ingress_outlasts_the_upgrade_of_each_agent(new: Path, world: World) -> None:
    def is_healthy() -> bool:
        nodes = [node["Status"] for node in world.get("/v1/nodes")]
        return world.get("/v1/operator/autopilot/health")["Healthy"] and set(nodes) == {"ready"}

    def has_new_level() -> bool:
        levels = world.get("/v1/agent/self")["stats"]["feature_levels"]
        return int(levels["cluster"]) > old_level

    proxies, old_level = proxy_processes(), int(world.get("/v1/agent/self")["stats"]["feature_levels"]["cluster"])
    with world.no_failed_request():
        for machine in world.machines:
            machine.agent.stop()
            machine.binary = new
            machine.start_agent()
            # The cluster's health is a few seconds old, so the new agent has to answer first.
            eventually("the new agent", partial(machine.get, "/v1/jobs"))
            eventually("a healthy cluster", is_healthy)
        eventually("the new feature level", has_new_level)
        world.point("second.test")
        world.site("second", "second.test", service="second")
        world.await_page("second.test", "second")
        world.await_attention("An earlier release has set up the job ingress-proxy")
    assert proxy_processes() == proxies


def the_command_takes_over_without_an_order_or_a_failed_request(world: World) -> None:
    serials = {host: world.await_page(f"{host}.test", host) for host in ("shop", "second")}
    with world.orders(0), visitor_with_all_addresses(world):
        assert "The job ingress-acme is removed" in world.set_up()
        world.await_answers(SHOP, 501)
    assert {host: world.await_page(f"{host}.test", host) for host in serials} == serials
    assert [job["ID"] for job in world.get("/v1/jobs?namespace=ingress")] == ["ingress-proxy"]
    assert "ingress-acme" not in [policy["Name"] for policy in world.get("/v1/acl/policies")]
    world.await_calm()
    assert "earlier release" not in world.attention()


def the_next_orders_use_the_old_account(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    world.point("third.test")
    with world.orders(2), world.no_failed_request():
        world.make_due(SHOP)
        world.site("third", "third.test", service="third")
        world.await_page(SHOP, "shop", serial)
        world.await_page("third.test", "third")
    assert sorted(world.variable("account")) == ["email", "key", "thumbprint"]


def main(drover: str, driver: str) -> None:
    old, new = Path(os.environ["DROVER_PREVIOUS"]).resolve(), Path(drover).resolve()
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> World:
        if driver == "exec":
            install_binaries(["lego"])
        world = World(clean_up, scratch, old, driver)
        world.start()
        if driver == "docker":
            root = archive(scratch / "lego.tar", {"/lego": "lego"})
            for machine in world.machines:
                load(machine, root, LEGO_IMAGE, "/lego")
        return world

    cases = [
        the_old_release_serves_a_site,
        its_ingress_outlasts_the_upgrade_of_each_agent,
        the_command_takes_over_without_an_order_or_a_failed_request,
        the_next_orders_use_the_old_account,
    ]
    named = {case.__name__: case for case in cases}
    named[cases[1].__name__] = partial(cases[1], new)
    rig.main(named, world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
