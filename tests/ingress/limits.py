"""Cases about a CA that refuses, delays and advises as Let's Encrypt does. They leave the ingress with its mock."""

import time

from lets_encrypt import DAY, DUPLICATES, RENEWAL_PAUSE_SECONDS, Order
from rig.wait import eventually
from world import SHOP, World, seconds


def a_rate_limit_is_waited_out_and_holds_up_no_other_host(world: World) -> None:
    ca = world.use_mock()
    world.point("limited.test", "unlimited.test")
    ca.spend(DUPLICATES, "limited.test", 5)
    with world.orders(1):
        world.site("limited", "limited.test", "unlimited.test")
        print("   ", world.await_condition("limited.test", "order failed", "rateLimited: too many certificates"))
        world.await_page("unlimited.test", "limited")
    pause = seconds(world.host("limited.test")["Order"]["NextAt"]) - time.time()
    assert 7 * DAY / 5 - 600 < pause < 7 * DAY / 5 + 60, pause
    assert [order.refusal for order in ca.orders if order.host == "limited.test"] == ["rateLimited"], ca.orders
    ca.refill()
    with world.orders(1):
        world.put("orders/limited_test", at="0")
        world.await_page("limited.test", "limited")
    world.purge("limited")


def a_busy_ca_is_left_alone_for_as_long_as_it_asks(world: World) -> None:
    ca = world.use_mock()
    serial = world.await_page(SHOP, "shop")
    ca.overloaded_seconds = 3000
    with world.orders(0), world.no_failed_request():
        world.make_due(SHOP)
        world.await_condition(SHOP, "order failed", "503")
    ca.overloaded_seconds = 0
    assert 2400 < seconds(world.host(SHOP)["Order"]["NextAt"]) - time.time() < 3060, world.host(SHOP)
    with world.orders(1):
        world.put("orders/shop_test", at="0")
        world.await_page(SHOP, "shop", serial)


def a_row_of_bad_nonces_fails_no_order(world: World) -> None:
    ca = world.use_mock()
    world.point("nonces.test")
    ca.bad_nonces = 4
    with world.orders(1):
        world.site("nonces", "nonces.test")
        world.await_rounds()
        ca.bad_nonces = 0
        assert not world.host("nonces.test")["Order"], world.host("nonces.test")["Order"]
    world.purge("nonces")


def renewal_information_brings_a_renewal_forward(world: World) -> None:
    """The CA announces a revocation. The renewal is free of the limit only because it names what it replaces."""
    ca = world.use_mock()
    serial, (name, certificate) = world.await_page(SHOP, "shop"), ca.latest(SHOP)
    with world.orders(0):
        eventually("a question about the certificate", lambda: certificate.questions)
    with world.orders(1), world.no_failed_request():
        ca.spend(DUPLICATES, SHOP, 5)
        certificate.window = (time.time() - 3600, time.time() - 1800)
        world.await_page(SHOP, "shop", serial)
    ca.refill()
    assert ca.orders[-1] == Order(SHOP, name, is_exempt=True), ca.orders[-1]
    assert certificate.questions[-1] - certificate.questions[-2] >= RENEWAL_PAUSE_SECONDS, certificate.questions


def a_refusal_of_replaces_leads_to_a_plain_order(world: World) -> None:
    ca = world.use_mock()
    for change, kind in (({"is_replaced": True}, "alreadyReplaced"), ({"account": "another"}, "unauthorized")):
        serial, (name, certificate) = world.await_page(SHOP, "shop"), ca.latest(SHOP)
        vars(certificate).update(change)
        with world.orders(1):
            world.make_due(SHOP)
            world.await_page(SHOP, "shop", serial)
        assert ca.orders[-2:] == [Order(SHOP, name, refusal=kind), Order(SHOP, "")], ca.orders[-2:]


def a_host_that_hangs_holds_up_no_other(world: World) -> None:
    ca, others = world.use_mock(), [f"quick{number}.test" for number in range(5)]
    world.point(*others)
    with world.orders(6):
        world.site("hangs", "hangs.test")
        eventually("the order that hangs", lambda: ca.orders_of("hangs.test"))
        world.site("quick", *others)
        for host in others:
            world.await_page(host, "quick")
        assert world.host("hangs.test")["Order"]["Error"] == "", "the others have waited for its end"
        world.await_condition("hangs.test", "order failed", "has not finished the order in time")
        world.purge("hangs")
    world.purge("quick")


def namespaces_take_turns(world: World) -> None:
    ca, crowd = world.use_mock(), [f"hangs{number}.staging.test" for number in range(40)]
    world.point("turn.test")
    world.site("crowd", *crowd, namespace="staging")
    eventually("the crowd's orders", lambda: len(ca.orders_of(".staging.test")) >= 3)
    world.site("turn", "turn.test")
    world.await_page("turn.test", "turn")
    assert len(ca.orders_of(".staging.test")) == 3, ca.orders_of(".staging.test")
    world.purge("crowd", "staging")
    world.purge("turn")
    world.await_calm()


CASES = [
    a_rate_limit_is_waited_out_and_holds_up_no_other_host,
    renewal_information_brings_a_renewal_forward,
    a_refusal_of_replaces_leads_to_a_plain_order,
    a_busy_ca_is_left_alone_for_as_long_as_it_asks,
    a_row_of_bad_nonces_fails_no_order,
    a_host_that_hangs_holds_up_no_other,
    namespaces_take_turns,
]
