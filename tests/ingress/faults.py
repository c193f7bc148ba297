"""Cases about what needs attention, and what does not. Each leaves the shop as it has found it."""

import socket
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from resource import RLIMIT_NOFILE, getrlimit, setrlimit

import sites
from rig.machines import Machine
from rig.wait import eventually
from world import SHOP, World, proxy_process, repeated

CERT, ORDER = "certs/shop_test", "orders/shop_test"


@contextmanager
def idle_connections(world: World, machine: Machine, unfinished: str = "") -> Iterator[Iterator[int]]:
    """Each step opens a connection to the shop, and yields their number.

    It stays open after one request and the beginning of another. Without that, Traefik closes it after three minutes.
    """
    context, most = world.pebble.trust(), getrlimit(RLIMIT_NOFILE)[1]
    setrlimit(RLIMIT_NOFILE, (most, most))

    def connect() -> Iterator[int]:
        for count in range(1, most - 100):
            plain = socket.create_connection((machine.public, 443), 20)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            stream = streams.enter_context(context.wrap_socket(plain, server_hostname=SHOP))
            stream.sendall(f"HEAD / HTTP/1.1\r\nHost: {SHOP}\r\n\r\n".encode())
            if not stream.recv(4096):
                raise ConnectionError("the proxy has closed the connection")
            stream.sendall(unfinished.encode())
            yield count

    with ExitStack() as streams:
        yield connect()


def a_damaged_certificate_needs_attention_and_is_replaced(world: World) -> None:
    world.point("other.test")
    world.site("other", "other.test", service="other")
    world.await_page("other.test", "other")
    good, other = world.variable(CERT), world.variable("certs/other_test")
    damages = [{"crt": good["crt"][:300]}, {"key": other["key"]}, {"crt": other["crt"], "key": other["key"]}]
    with world.orders(1), world.no_failed_request("other.test", ("other",)):
        # The next order waits, so that the damage lasts.
        world.put(ORDER, at=str(int(time.time()) + 3600))
        for damage in [*damages, {"crt": "{{ broken"}]:
            world.put(CERT, **good)
            eventually("a sound shop", lambda: not world.conditions(SHOP))
            world.put(CERT, **good | damage)
            print("   ", world.await_condition(SHOP, "bad certificate", f"The variable {CERT}"))
        world.drover("var", "purge", "-namespace=ingress", ORDER)
        world.await_page(SHOP, "shop")
    world.purge("other")
    world.await_calm()


def a_proxy_that_presents_a_wrong_certificate_needs_attention(world: World) -> None:
    file = Path(f"/proc/{proxy_process(world.machines[1])}/root/secrets/traefik/certificates.yml")
    empty, rendered = '{"tls": {"options": {"default": {"minVersion": "VersionTLS12"}}}}', []

    def keep_empty() -> None:
        """The agent writes the file again for a host that an earlier case has just removed."""
        if (text := file.read_text()) != empty:
            rendered.append(text)
            file.write_text(empty)

    with repeated(keep_empty):
        world.await_condition(SHOP, "bad certificate", "The proxy on m2 presents another certificate")
        assert [proxy["NodeName"] for proxy in world.host(SHOP)["Proxies"] if proxy["Fault"]] == ["m2"]
        assert "presents another certificate" in world.drover("ingress", "status", SHOP)
    file.write_text(rendered[-1])
    world.await_calm()


def an_unreachable_instance_needs_attention(world: World) -> None:
    """Its check passes, since that runs on its own node, and the other instance answers the visitors."""
    address = world.host(SHOP)["Routes"][0]["Backends"][0]
    ip, port = address.split(":")
    machine = next(machine for machine in world.machines if machine.private == ip)
    rule = f'type filter hook prerouting priority -300; iifname "eth1" tcp dport {port} drop;'
    machine.run("nft", "-f", "-", stdin=f"table ip slip {{ chain early {{ {rule} }}; }}")
    print("   ", world.await_condition(SHOP, "requests fail", f"cannot connect to the instance at {address}"))
    machine.run("nft", "delete table ip slip")
    world.await_calm()


def errors_that_only_visitors_get_need_attention(world: World) -> None:
    world.point("broken.test")
    world.site("broken", "broken.test", service="broken", **sites.recorder(hangs_up_on="GET"))
    world.await_answers("broken.test", 200)
    with repeated(lambda: world.statuses("broken.test"), 0.5):
        world.await_condition("broken.test", "requests fail", "gives 502 or 504")
    world.purge("broken")
    world.await_calm()


def grpc_to_a_task_that_speaks_plain_http_needs_attention(world: World) -> None:
    world.point("mistaken.test")
    world.site("mistaken", "mistaken.test grpc", service="mistaken")
    print("   ", world.await_condition("mistaken.test", "requests fail"))
    world.purge("mistaken")
    world.await_calm()


def an_applications_own_status_is_no_fault_and_the_probe_changes_nothing(world: World) -> None:
    kinds = {"missing": (404, ""), "locked": (401, ""), "strict": (200, "OPTIONS")}
    for name, (status, hangs_up_on) in kinds.items():
        world.point(f"{name}.test")
        world.site(name, f"{name}.test", service=name, **sites.recorder(status, hangs_up_on))

    def is_probed_often(name: str) -> bool:
        assert not [host for host in world.hosts() if host["Conditions"]], world.attention()
        # Four failures in a row would be a fault.
        return len([head for head in world.heads(name) if head.startswith("OPTIONS")]) >= 6 * len(world.machines)

    for name, (status, hangs_up_on) in kinds.items():
        world.await_answers(f"{name}.test", status)
        eventually(f"many probes of {name}", lambda name=name: is_probed_often(name))
        heads = world.heads(name)
        assert {head.split()[0] for head in heads} == ({"OPTIONS", "HEAD"} if hangs_up_on else {"OPTIONS"}), heads
        assert all("User-Agent: drover-probe" in head for head in heads), heads
    for name in kinds:
        world.purge(name)


def a_dropped_host_needs_attention_until_it_is_acknowledged(world: World) -> None:
    host = "dropped.test"
    world.point(host)
    with world.orders(1):
        for is_meant in (False, True):
            world.site("dropped", host, service="dropped")
            world.await_page(host, "dropped")
            assert not world.conditions(host)
            world.site("dropped", service="dropped")
            world.await_status(host, 404)
            world.await_condition(host, "dropped", "drover job acknowledge -namespace default dropped")
            if is_meant:
                assert "dropped" in world.drover("job", "acknowledge", "-namespace", "default", "dropped")
        world.await_calm()
    world.purge("dropped")


def a_host_moves_only_to_a_healthy_job(world: World) -> None:
    """The older job wins a host, so it is the one that can take it from a job that serves."""
    host = "moving.test"
    world.point(host)
    world.site("older", service="older")
    world.site("younger", host, service="younger")
    world.await_page(host, "younger")
    with world.orders(0), world.no_failed_request(host, ("younger", "older")):
        world.site("older", host, service="older", check="/never", text="sick", detach=True)
        eventually("the sick instance", lambda: f"https={host}" in str(world.get("/v1/service/older")))
        world.await_rounds()
        assert [route["JobID"] for route in world.host(host)["Routes"]] == ["younger"]
        world.site("older", host, service="older")
        world.await_page(host, "older")
        world.await_condition(host, "refused", 'the older job "older" has that host')
        world.purge("younger")
    world.purge("older")
    world.await_calm()


def lost_rules_keep_the_routes_and_need_attention(world: World) -> None:
    with world.orders(0), world.no_failed_request():
        for lose in (["var", "purge", "-namespace=ingress", "allow"], ["acl", "policy", "delete", "ingress-proxy"]):
            world.drover(*lose)
            world.await_condition("ingress-proxy", "ingress fails", "drover setup ingress")
            world.set_up()
            world.await_calm()


def a_proxy_that_was_killed_for_memory_needs_attention(world: World) -> None:
    machine = world.machines[2]
    world.set_up("-memory=128")
    pid = proxy_process(machine)
    large_head = f"GET / HTTP/1.1\r\nHost: {SHOP}\r\nCookie: {'x' * 60_000}"
    with idle_connections(world, machine, large_head) as connections:
        with suppress(OSError):
            max(connections)
        eventually("the end of the proxy", lambda: not Path(f"/proc/{pid}").exists())
    print("   ", world.await_condition("ingress-proxy", "out of memory"))
    world.await_page(SHOP, "shop")
    world.drover("job", "acknowledge", "-namespace=ingress", "ingress-proxy")
    world.await_calm()
    world.set_up()


CASES = [
    a_damaged_certificate_needs_attention_and_is_replaced,
    a_proxy_that_presents_a_wrong_certificate_needs_attention,
    an_unreachable_instance_needs_attention,
    errors_that_only_visitors_get_need_attention,
    grpc_to_a_task_that_speaks_plain_http_needs_attention,
    an_applications_own_status_is_no_fault_and_the_probe_changes_nothing,
    a_dropped_host_needs_attention_until_it_is_acknowledged,
    a_host_moves_only_to_a_healthy_job,
    lost_rules_keep_the_routes_and_need_attention,
    a_proxy_that_was_killed_for_memory_needs_attention,
]
