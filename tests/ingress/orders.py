"""Cases about when certificates are ordered. Each leaves the shop running."""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

from rig.machines import OUTSIDE, Machine, run
from rig.wait import eventually
from world import SHOP, World

CERT, ORDER = "certs/shop_test", "orders/shop_test"


def change_certificate(world: World, **items: str) -> None:
    """The client is stopped meanwhile, because it would write its own copy back."""
    [alloc] = world.allocs("ingress-acme")
    world.drover("job", "stop", "-detach", "-namespace=ingress", "ingress-acme")
    eventually(
        "the end of the client", lambda: world.get(f"/v1/allocation/{alloc['ID']}")["ClientStatus"] == "complete"
    )
    world.put(CERT, **world.variable(CERT) | items)
    world.set_up()


def make_due(world: World, seconds: int = 20) -> None:
    change_certificate(world, renew_at=str(int(time.time()) + seconds))


def machine_of_client(world: World) -> Machine:
    [alloc] = eventually("the ACME client", lambda: world.allocs("ingress-acme"))
    return next(machine for machine in world.machines if machine.name == alloc["NodeName"])


@contextmanager
def cdn(world: World, at_challenge: Callable[[], None]) -> Iterator[None]:
    """The shop's DNS record leads to a server that passes requests on over HTTPS, each to the next proxy."""
    paths: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if not paths:
                at_challenge()
            paths.append(self.path)
            status, text, _ = world.fetch(world.machines[len(paths) % 3], SHOP, self.path, verifies=False)
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(text.encode())

    with HTTPServer((OUTSIDE, 80), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        world.pebble.point(SHOP, [OUTSIDE])
        yield
        server.shutdown()
    world.pebble.point(SHOP, [world.machines[0].public])
    assert len(paths) >= 3, paths


def three_proxies_make_one_order(world: World) -> None:
    world.pebble.point(SHOP, [world.machines[0].public])
    with world.orders(1):
        world.set_up()
        world.site("shop", SHOP, count=2)
        world.await_page(SHOP, "shop")
    assert world.paths() == ["account", "allow", CERT], world.paths()
    assert round((int(world.variable(CERT)["renew_at"]) - time.time()) / 86400) == 60


def a_restart_or_a_move_orders_nothing(world: World) -> None:
    with world.orders(0):
        world.drover("alloc", "restart", "-namespace=ingress", world.allocs("ingress-acme")[0]["ID"])
        world.await_rounds()
        [alloc] = world.allocs("ingress-acme")
        world.drover("node", "eligibility", "-disable", alloc["NodeID"])
        world.drover("alloc", "stop", "-namespace=ingress", alloc["ID"])
        assert machine_of_client(world).name != alloc["NodeName"]
        world.drover("node", "eligibility", "-enable", alloc["NodeID"])


def a_certificate_of_another_directory_is_replaced(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(1):
        change_certificate(world, directory=f"{world.pebble.directory}-staging")
        world.await_page(SHOP, "shop", serial)


def a_renewal_during_an_update_fails_no_request(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(1), world.no_failed_request():
        make_due(world)
        world.site("shop", SHOP, count=2, text="new")
        world.await_page(SHOP, "new", serial)
        world.site("shop", SHOP, count=2)


def a_failed_renewal_backs_off_and_needs_attention(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    world.pebble.point(SHOP, [OUTSIDE])
    with world.orders(2):
        make_due(world)
        world.await_attention(f"drover var put -force -namespace ingress {ORDER} at=0")
        print(world.attention())
        due = int(world.variable(ORDER)["at"])
        world.drover("alloc", "stop", "-namespace=ingress", world.allocs("ingress-acme")[0]["ID"])
        eventually("the second order", lambda: world.variable(ORDER)["backoff"] == "240", 240)
        assert time.time() >= due
    assert world.await_page(SHOP, "shop") == serial
    world.pebble.point(SHOP, [world.machines[0].public])
    with world.orders(1):
        world.drover("var", "put", "-force", "-namespace", "ingress", ORDER, "at=0")
        world.await_page(SHOP, "shop", serial)
    world.await_attention("Nothing needs attention")


def an_order_through_a_cdn_outlasts_its_leader(world: World) -> None:
    serial, address = world.await_page(SHOP, "shop"), world.get("/v1/status/leader")
    leader = next(machine for machine in world.machines if address.startswith(f"{machine.private}:"))
    with world.orders(1), cdn(world, leader.agent.kill):
        world.put(ORDER, at="0")
        eventually("the challenge", leader.agent.has_ended)
        other = world.machines[leader.number % 3]
        eventually("another leader", lambda: other.get("/v1/status/leader") not in ("", address))
        leader.start_agent()
        world.await_page(SHOP, "shop", serial)


def a_client_that_is_cut_off_orders_nothing(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(1):
        # Both clients will know that the order is due, and neither has a copy that is valid.
        make_due(world, 60)
        cut = machine_of_client(world)
        other = world.machines[cut.number % 3]
        world.pebble.point(SHOP, [other.public])
        run("ip", "link", "set", f"private{cut.number}", "nomaster")
        eventually("the successor's certificate", lambda: world.fetch(other, SHOP)[2] != serial, 300)
        run("ip", "link", "set", f"private{cut.number}", "master", "private")
        world.await_page(SHOP, "shop", serial)


def a_restore_orders_nothing_that_is_valid(world: World) -> None:
    backup = world.scratch / "backup"
    # The backup has a failed order for the host, and the certificate comes after it.
    with world.orders(2):
        world.site("late", "late.test")
        eventually("the failure", lambda: world.variable("orders/late_test")["error"])
        world.drover("operator", "snapshot", "save", backup)
        world.pebble.point("late.test", [world.machines[0].public])
        world.put("orders/late_test", at="0")
        serial = world.await_page("late.test", "late")
    with world.orders(0):
        world.drover("operator", "snapshot", "restore", backup)
        eventually("the certificate", lambda: world.variable("certs/late_test"), 240)
        assert world.await_page("late.test", "late") == serial
        world.purge("late")
        world.await_rounds()
        world.put("certs/late_test", **world.variable("certs/late_test") | {"expires_at": "1"})
        eventually("the removal of the unused certificate", lambda: "certs/late_test" not in world.paths())


CASES = [
    a_restart_or_a_move_orders_nothing,
    a_certificate_of_another_directory_is_replaced,
    a_renewal_during_an_update_fails_no_request,
    a_failed_renewal_backs_off_and_needs_attention,
    an_order_through_a_cdn_outlasts_its_leader,
    a_client_that_is_cut_off_orders_nothing,
    a_restore_orders_nothing_that_is_valid,
]
