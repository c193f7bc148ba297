"""Cases about when certificates are ordered. Each leaves the shop running."""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

from rig.machines import OUTSIDE, Machine, run
from rig.wait import eventually
from world import SHOP, World, seconds

CERT, ORDER = "certs/shop_test", "orders/shop_test"


@contextmanager
def cdn(world: World, host: str, proxies: list[Machine], at_challenge: Callable[[], None]) -> Iterator[None]:
    """The host's DNS record leads to a server that passes requests on over HTTPS, each to the next proxy."""
    paths: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if not paths:
                at_challenge()
            paths.append(self.path)
            status, text, _ = world.fetch(proxies[len(paths) % len(proxies)], host, self.path, verifies=False)
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(text.encode())

    with HTTPServer((OUTSIDE, 80), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        world.pebble.point(host, [OUTSIDE])
        yield
        server.shutdown()
    world.point(host)
    assert len(paths) >= 3, paths


def three_proxies_make_one_order(world: World) -> None:
    world.point(SHOP)
    with world.orders(1):
        world.set_up()
        world.site("shop", SHOP, count=2)
        serial = world.await_page(SHOP, "shop")
    world.await_answers(SHOP, 501)
    reports = sorted(f"reports/{alloc['NodeID']}" for alloc in world.allocs("ingress-proxy"))
    assert world.paths() == ["account", "allow", CERT, *reports, "settings"], world.paths()
    shop = world.host(SHOP)
    assert round((seconds(shop["Certificate"]["RenewAt"]) - time.time()) / 86400) == 60, shop
    assert int(shop["Certificate"]["Serial"], 16) == int(serial, 16), shop
    assert [(route["JobID"], len(route["Backends"])) for route in shop["Routes"]] == [("shop", 2)], shop
    row = world.drover("ingress", "status").splitlines()[1].split()
    assert row[:4] + row[-1:] == [SHOP, "default", "shop", "2/2", "ok"], row


def a_restart_or_a_move_orders_nothing(world: World) -> None:
    with world.orders(0):
        alloc = world.oldest_proxy()
        world.drover("alloc", "restart", "-namespace=ingress", alloc["ID"])
        world.await_rounds()
        world.drover("alloc", "stop", "-namespace=ingress", alloc["ID"])
        eventually("a new proxy", lambda: len(world.allocs("ingress-proxy")) == 3)
        assert world.oldest_proxy()["NodeID"] != alloc["NodeID"]
        world.await_page(SHOP, "shop")


def a_certificate_of_another_directory_is_replaced(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(1):
        world.put(CERT, **world.variable(CERT) | {"directory": f"{world.pebble.directory}-staging"})
        world.await_page(SHOP, "shop", serial)


def a_renewal_during_an_update_fails_no_request(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(1), world.no_failed_request(pages=("shop", "new")):
        world.make_due(SHOP, 3)
        world.site("shop", SHOP, count=2, text="new")
        world.await_page(SHOP, "new", serial)
        world.site("shop", SHOP, count=2)


def a_lost_account_is_made_again(world: World) -> None:
    """First the CA loses the account, and then the cluster its key."""
    for lose in (world.pebble.restart, lambda: world.drover("var", "purge", "-namespace=ingress", "account")):
        serial, key, orders = world.await_page(SHOP, "shop"), world.variable("account")["key"], world.pebble.orders()
        lose()
        accounts = world.pebble.accounts()
        world.make_due(SHOP)
        world.await_page(SHOP, "shop", serial)
        assert world.variable("account")["key"] != key
        assert (world.pebble.accounts(), world.pebble.orders()) == (accounts + 1, orders + 1)
    # Later cases count on one account.
    world.pebble.restart()
    with world.orders(1):
        world.make_due(SHOP)


def a_failed_renewal_backs_off_and_needs_attention(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    # Pebble must not remember that the host was valid.
    world.pebble.restart()
    world.pebble.point(SHOP, [OUTSIDE])
    with world.orders(2):
        world.make_due(SHOP)
        print(
            "   ", world.await_condition(SHOP, "order failed", f"drover var put -force -namespace ingress {ORDER} at=0")
        )
        due = int(world.variable(ORDER)["at"])
        world.drover("alloc", "stop", "-namespace=ingress", world.oldest_proxy()["ID"])
        eventually("the second order", lambda: world.variable(ORDER)["backoff"] == "240", 240)
        assert time.time() >= due
        eventually("its failure", lambda: world.variable(ORDER)["failures"] == "2")
    assert world.await_page(SHOP, "shop") == serial
    world.point(SHOP)
    with world.orders(1):
        world.drover("var", "put", "-force", "-namespace", "ingress", ORDER, "at=0")
        world.await_page(SHOP, "shop", serial)
    world.await_calm()


def a_corrected_setting_ends_the_backoff(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    # This root signs the sites' certificates, and not that of the CA's own address.
    (wrong := world.scratch / "wrong.pem").write_text(world.pebble.root_pem)
    with world.orders(0):
        world.set_up(f"-acme-ca-file={wrong}")
        world.make_due(SHOP)
        world.await_condition(SHOP, "order failed", "cannot talk to the CA")
    # As after many failures, so that no wait of this case outlasts the backoff.
    world.put(ORDER, **world.variable(ORDER) | {"at": str(int(time.time()) + 3600)})
    with world.orders(1):
        world.set_up()
        world.await_page(SHOP, "shop", serial)


def an_order_through_a_cdn_outlasts_its_leader(world: World) -> None:
    """The host is new, because Pebble may skip the challenge of one that it knows."""

    def leader() -> Machine:
        address = world.get("/v1/status/leader")
        return next(machine for machine in world.machines if address.startswith(f"{machine.private}:"))

    # An order ends with the agent that makes it.
    if world.machine_of(alloc := world.oldest_proxy()) == leader():
        world.drover("alloc", "stop", "-namespace=ingress", alloc["ID"])
        eventually("a new proxy", lambda: len(world.allocs("ingress-proxy")) == 3)
        world.await_page(SHOP, "shop")
    lost, address = leader(), world.get("/v1/status/leader")
    others = [machine for machine in world.machines if machine != lost]
    with world.orders(1), cdn(world, "cdn.test", others, lost.agent.kill):
        world.site("cdn", "cdn.test", detach=True)
        eventually("the challenge", lost.agent.has_ended)
        eventually("another leader", lambda: others[0].get("/v1/status/leader") not in ("", address))
        lost.start_agent()
        world.await_page("cdn.test", "cdn")
    world.purge("cdn")


def a_node_that_is_cut_off_orders_nothing(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(1):
        # The node knows that the order will be due, and still takes it for its own when another has the turn.
        world.make_due(SHOP, 30)
        world.await_rounds()
        cut = world.machine_of(world.oldest_proxy())
        other = world.machines[cut.number % 3]
        world.pebble.point(SHOP, [other.public])
        run("ip", "link", "set", f"private{cut.number}", "nomaster")
        eventually("the successor's certificate", lambda: world.fetch(other, SHOP)[2] != serial, 300)
        run("ip", "link", "set", f"private{cut.number}", "master", "private")
        world.await_page(SHOP, "shop", serial)
        eventually("three proxies", lambda: len(world.allocs("ingress-proxy")) == 3)
    world.point(SHOP)


def a_restore_orders_nothing_that_is_valid(world: World) -> None:
    backup = world.scratch / "backup"
    # The backup has a failed order for the host, and the certificate comes after it.
    with world.orders(2):
        world.site("late", "late.test")
        eventually("the failure", lambda: world.variable("orders/late_test")["error"])
        world.drover("operator", "snapshot", "save", backup)
        world.point("late.test")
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
    a_lost_account_is_made_again,
    a_failed_renewal_backs_off_and_needs_attention,
    a_corrected_setting_ends_the_backoff,
    an_order_through_a_cdn_outlasts_its_leader,
    a_node_that_is_cut_off_orders_nothing,
    a_restore_orders_nothing_that_is_valid,
]
