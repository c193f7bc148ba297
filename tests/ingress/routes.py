"""Cases about the command, and about where requests go. Each leaves the shop as it has found it."""

import copy
import json
import os
import re
import signal
import socket
import time
from functools import partial
from pathlib import Path

from rig.api import Api
from rig.machines import OUTSIDE, Machine
from rig.process import Process
from rig.wait import eventually
from world import SHOP, World, proxy_process, proxy_processes, refusal


def a_request_may_take_longer_than_a_minute(world: World) -> None:
    connection = socket.create_connection((world.machines[0].public, 443), 20)
    with world.pebble.trust().wrap_socket(connection, server_hostname=SHOP) as stream:
        stream.sendall(f"GET / HTTP/1.1\r\nHost: {SHOP}\r\n".encode())
        time.sleep(65)
        stream.sendall(b"\r\n")
        assert stream.recv(12) == b"HTTP/1.1 200"


def a_repetition_and_the_printed_files_change_nothing(world: World) -> None:
    def version() -> int:
        return world.get("/v1/job/ingress-proxy?namespace=ingress")["Version"]

    before, first = (version(), proxy_processes()), world.machines[0]
    with world.orders(0), world.no_failed_request():
        world.set_up()
        assert "It was" in world.set_up("-allow=tenant=other.test")
        (world.scratch / "printed").write_text(world.set_up("-print"))
        first.run("sh", "-c", f'cd {world.scratch} && PATH="{first.binary.parent}:$PATH" sh printed')
    assert "tenant" not in world.variable("allow")["list"]
    assert (version(), proxy_processes()) == before


def no_proxy_is_root_or_has_a_token(world: World) -> None:
    for pid in proxy_processes():
        assert "Uid:\t65534\t65534" in Path(f"/proc/{pid}/status").read_text()
        assert b"TOKEN" not in Path(f"/proc/{pid}/environ").read_bytes()
        assert sorted(os.listdir(f"/proc/{pid}/root/secrets")) == ["api.sock", "traefik"]
    response = Api(f"http://{world.machines[0].public}").ask("GET", "/cart")
    assert (response.status, response.headers["Location"]) == (302, f"https://{world.machines[0].public}/cart")


def the_proxies_policy_cannot_change_the_rules(world: World) -> None:
    token = "-token=" + json.loads(world.drover("acl", "token", "create", "-json", "-policy=ingress-proxy"))["SecretID"]
    world.drover("var", "get", token, "-namespace=ingress", "certs/shop_test")
    for path in ("allow", "settings"):
        assert "403" in refusal(partial(world.drover, "var", "put", "-force", token, "-namespace=ingress", path, "a=b"))
    assert "needs a management token" in refusal(lambda: world.set_up(token))


def the_proxy_refuses_huge_headers(world: World) -> None:
    statuses = [world.statuses(SHOP, headers={"Cookie": "a=" + "x" * size}) for size in (4_000, 100_000)]
    assert statuses == [{200}, {431}], statuses


def only_a_trusted_proxy_names_the_visitor(world: World) -> None:
    def visitors() -> set[str]:
        return {world.fetch(machine, SHOP, "/cgi-bin/visitor")[1].strip() for machine in world.machines}

    with world.orders(0):
        world.set_up(f"-trusted-proxy={OUTSIDE}/32")
        assert visitors() == {f"192.0.2.7, {OUTSIDE}"}, visitors()
        world.set_up()
        assert visitors() == {OUTSIDE}, visitors()


def namespaces_stay_apart_and_a_host_has_one_owner(world: World) -> None:
    world.pebble.point("shop.staging.test", [world.machines[1].public])
    with world.orders(1):
        world.site("shop", SHOP, "shop.staging.test", namespace="staging", text="staging", more='provider = "nomad"')
        world.site("shop", SHOP, "tenant.test", namespace="tenant", text="tenant")
        world.await_attention("the allow list does not give that host")
        world.site("copy", SHOP)
        world.site("admin", service="admin")
        world.await_page("shop.staging.test", "staging")
        world.await_page(SHOP, "shop")
        for host in ("tenant.test", "admin", "admin.test"):
            world.await_status(host, 404)
        world.await_attention('the older job "shop" has that host')
        world.purge("copy")
        world.drover("job", "stop", "-detach", "shop")
        world.await_status(SHOP, 503)
        world.site("shop", SHOP, count=2)
        for job in (("shop", "staging"), ("shop", "tenant"), ("admin", "default")):
            world.purge(*job)
        world.await_page(SHOP, "shop")
        world.await_calm()


def a_free_address_gets_no_route(world: World) -> None:
    (world.scratch / "outside").mkdir()
    (world.scratch / "outside/ok").touch()
    words = ["busybox", "httpd", "-f", "-p", f"{OUTSIDE}:8081", "-h", str(world.scratch / "outside")]
    with Process(words, world.scratch / "outside.log"), world.orders(0):
        world.site("free", "free.test", more=f'address = "{OUTSIDE}"', port="static = 8081")
        world.await_status("free.test", 503)
    world.purge("free")


def a_service_of_the_mesh_has_a_route_while_its_check_passes(world: World) -> None:
    world.pebble.point("mesh.test", [world.machines[2].public])
    with world.orders(1):
        world.site("mesh", "mesh.test", service="mesh", more="connect {\n sidecar_service {}\n }")
        world.await_page("mesh.test", "mesh")
    world.drover("alloc", "exec", "-task=web", "-job", "mesh", "rm", "/local/ok")
    world.await_status("mesh.test", 503)
    world.purge("mesh")
    world.await_status("mesh.test", 404)


def a_proxy_restarts_and_serves_without_a_leader(world: World) -> None:
    serial = world.await_page(SHOP, "shop")
    with world.orders(0):
        for machine in world.machines[1:]:
            machine.agent.kill()
        own = proxy_process(world.machines[0])
        os.kill(own, signal.SIGKILL)
        eventually("a new proxy", lambda: len(proxy_processes() - {own}) == 3)
        assert world.await_page(SHOP, "shop") == serial
        with world.no_failed_request():
            world.machines[0].agent.kill()
            for machine in world.machines:
                machine.start_agent()
            eventually("a leader", world.paths)
            world.await_rounds()


def the_guide_leads_to_a_site(world: World) -> None:
    """Its blocks run as they are, so the ingress uses Docker."""
    page = (Path(__file__).parents[2] / "docs/guides/ingress.md").read_text()
    first, pebble = world.machines[0], world.pebble
    pebble.point("hello.example.com", [first.public])
    acme = [f"DROVER_ACME_DIRECTORY={pebble.directory}", f"DROVER_ACME_CA_FILE={pebble.ca_file}"]
    for block in re.findall(r"^```sh\n(.*?)^```", page, re.M | re.S):
        first.run(
            "env", "-C", world.scratch, f"PATH={first.binary.parent}:{first.env['PATH']}", *acme, "sh", "-ec", block
        )
    world.await_page("hello.example.com", "Hello\n")


def a_cluster_without_acls_gets_advice_and_then_a_site(world: World) -> None:
    """Its one machine has no Docker."""
    machine, plain = Machine(4, world.scratch, world.machines[0].binary), copy.copy(world)
    plain.machines, plain.drover, plain.get = [machine], machine.drover, machine.get
    machine.env["DROVER_CONTEXT"] = "none"
    (machine.dir / "config").mkdir()
    (machine.dir / "config/agent.hcl").write_text(f"""
        data_dir  = "{machine.dir}/data"
        bind_addr = "127.0.0.1"
        server {{ enabled = true bootstrap_expect = 1 }}
        client {{ enabled = true node_pool = "edge" network_interface = "eth0" }}
    """)
    machine.start_agent()
    try:
        eventually("the node", lambda: "ready" in plain.drover("node", "status"))
        assert "-node-pool" in refusal(plain.set_up)
        assert "-host-network=default" in refusal(lambda: plain.set_up("-node-pool=edge"))
        plain.set_up("-node-pool=edge", "-host-network=default")
        world.pebble.point("plain.test", [machine.public])
        plain.site("plain", "plain.test")
        plain.await_page("plain.test", "plain")
    finally:
        machine.end()


# These change the ingress or make a second account, so one of them ends each run.
LAST = {"docker": the_guide_leads_to_a_site, "exec": a_cluster_without_acls_gets_advice_and_then_a_site}
CASES = [
    a_repetition_and_the_printed_files_change_nothing,
    no_proxy_is_root_or_has_a_token,
    the_proxies_policy_cannot_change_the_rules,
    the_proxy_refuses_huge_headers,
    only_a_trusted_proxy_names_the_visitor,
    namespaces_stay_apart_and_a_host_has_one_owner,
    a_free_address_gets_no_route,
    a_request_may_take_longer_than_a_minute,
    a_service_of_the_mesh_has_a_route_while_its_check_passes,
    a_proxy_restarts_and_serves_without_a_leader,
]
