"""What the rule on callers refuses beyond the table. Each refusal names a key, which then lets the caller in."""

import json

from rig.machines import Machine, run
from rig.shape import PUBLIC
from rig.wait import eventually
from site_of_case import ACLS, ALONE, NOBODY, SERVER, Site, await_nodes, bootstrap, refusal, start, start_dev

CURL = ["curl", "-q", "-sS", "--noproxy", "*", "-m10", "-w", " %{http_code}"]
DISCOVERY = 'discovery {\n dns_port = 8600\n consul_port = 8500\n bind_addr = "0.0.0.0"\n}\n'


def trusting(*entries: str, key: str = "networks") -> str:
    return f"trusted_{key} = {json.dumps(entries)}\n"


def node_of(address: str) -> str:
    return f'client {{\n enabled = true\n servers = ["{address}"]\n}}\n'


def visit(machine: Machine, path: str = "/v1/jobs", *flags: str, port: int = 4646) -> str:
    return eventually("a response", lambda: run(*CURL, *flags, f"http://{machine.public}:{port}{path}"))


def is_refused(response: str, key: str) -> bool:
    return response.endswith(" 403") and f"trusted_{key}" in response


def await_refused_start(machine: Machine, *words: str) -> None:
    eventually("the agent's end", machine.agent.has_ended)
    assert all(word in machine.agent.tail() for word in (*words, "trusted_networks")), machine.agent.tail()


def a_visitor_is_refused_on_every_port_until_a_key_lists_it(site: Site) -> None:
    machine = site.by_hand(ALONE + DISCOVERY + 'bind_addr = "0.0.0.0"\n')
    await_nodes(machine)
    dig = ["dig", f"@{machine.public}", "-p8600", "+tries=1", "+time=2", "consul", "SOA"]
    assert is_refused(visit(machine), "networks") and is_refused(visit(machine, "/ui/"), "networks")
    assert is_refused(visit(machine, "/v1/jobs", "-H", "X-Forwarded-For: 127.0.0.1", "-d", "{}"), "networks")
    assert is_refused(visit(machine, "/v1/kv/a", port=8500), "networks")
    assert "no servers could be reached" in run("sh", "-c", '"$@"; true', "sh", *dig)
    start(machine, ALONE + DISCOVERY + trusting(PUBLIC.gateway))
    await_nodes(machine)
    assert visit(machine) == "[] 200" and visit(machine, "/v1/catalog/services", port=8500).endswith(" 200")
    assert "NOERROR" in run(*dig)


def a_visitor_gets_no_first_token(site: Site) -> None:
    machine = site.by_hand(SERVER + ACLS)
    for path in ("/v1/acl/bootstrap", "/v1/acl/%62ootstrap"):
        assert is_refused(visit(machine, path, "-XPOST"), "networks")
    bootstrap(machine)
    assert visit(machine, "/v1/jobs", "-H", f"X-Nomad-Token: {machine.env['NOMAD_TOKEN']}") == "[] 200"


def a_nodes_own_acl_block_opens_nothing_while_its_servers_have_none(site: Site) -> None:
    server = site.by_hand(SERVER)
    node = site.by_hand(node_of(server.private) + ACLS)
    await_nodes(server)
    assert is_refused(visit(node), "networks")


def a_region_with_acls_forwards_no_visitor_to_a_region_without(site: Site) -> None:
    east, west = site.machine(), site.machine()
    start(west, 'region = "west"\n' + SERVER + trusting(east.public))
    start(east, 'region = "east"\n' + SERVER + ACLS + trusting(west.public))
    bootstrap(east)
    eventually("the join", lambda: east.drover("server", "join", f"{west.public}:4647"))
    assert eventually("a response of the other region", lambda: east.get("/v1/namespaces?region=west"))
    assert is_refused(visit(east, "/v1/namespaces?region=west"), "networks")
    assert is_refused(visit(east, "/v1/namespace/a?region=west", "-d", '{"Name": "a"}'), "networks")
    page = "/ui/administration/namespaces?region=west"
    assert "Default shared namespace" in west.run(*CURL, f"http://{east.private}:4646{page}")
    assert "Default shared namespace" not in visit(east, page)


def a_refused_node_logs_the_key_and_a_server_does_not_start_without_its_nodes(site: Site) -> None:
    server = site.by_hand(SERVER + ACLS)
    bootstrap(server)
    node = site.by_hand(node_of(server.private))
    eventually("the reason in the node's log", lambda: "trusted_networks" in node.agent.tail())
    assert server.get("/v1/nodes") == []
    start(server, SERVER + ACLS + trusting(node.private))
    await_nodes(server)
    start(server, SERVER + ACLS)
    await_refused_start(server, f'the node "{node.name}" at {node.private}')
    start(server, SERVER + ACLS + trusting("10.0.0.0/24"))
    await_nodes(server)


def a_server_does_not_start_without_its_peers(site: Site) -> None:
    first, second = site.machine(), site.machine()
    pair = "server {\n enabled = true\n bootstrap_expect = 2\n}\n"
    joining = pair + f'server {{\n server_join {{ retry_join = ["{second.public}"] }}\n}}\n'
    start(first, joining)
    await_refused_start(first, f"the server at {second.public}")
    assert "trusted_networks" in refusal(first, first.binary, "config", "validate", first.dir / "config")
    start(first, joining + trusting(str(PUBLIC)))
    start(second, pair + trusting(str(PUBLIC)))
    eventually("two servers", lambda: len(second.get("/v1/status/peers")) == 2 and second.get("/v1/status/leader"))
    start(second, pair)
    await_refused_start(second, f'the server "{first.name}" at {first.public}')


def loopback_serves_no_foreign_host_name(site: Site) -> None:
    machine = site.by_hand(ALONE + DISCOVERY)
    await_nodes(machine)

    def ask(host: str, url: str = "127.0.0.1:4646/v1/jobs", *flags: str) -> str:
        return machine.run(*CURL, "-H", f"Host: {host}", *flags, f"http://{url}")

    upgrade = ["-H", "Connection: Upgrade", "-H", "Upgrade: websocket"]
    for url, flags in [("4646/v1/jobs", []), ("8500/v1/kv/a", []), ("4646/v1/client/allocation/a/exec", upgrade)]:
        assert is_refused(ask("pages.example:4646", f"127.0.0.1:{url}", *flags), "hosts")
    assert ask("localhost:4646") == ask("agent") == ask("[::1]:4646") == "[] 200"
    private = f"{machine.private}:4646/v1/jobs"
    assert ask("drover.example", private) == "[] 200"
    # The key also turns the check on where a container's published port leads.
    start(machine, ALONE + trusting("drover.example", key="hosts"))
    await_nodes(machine)
    assert ask("drover.example") == "[] 200" and is_refused(ask("pages.example", private), "hosts")


def development_mode_serves_the_user_who_started_it_and_no_other(site: Site) -> None:
    machine = site.machine()

    def ask_as(uid: int, *flags: str) -> str:
        return machine.run("setpriv", f"--reuid={uid}", *CURL, *flags, "http://127.0.0.1:4646/v1/jobs")

    machine.env["SUDO_UID"] = "4242"
    start_dev(machine)
    await_nodes(machine)
    assert ask_as(4242) == "[] 200" and is_refused(ask_as(NOBODY), "users")
    assert is_refused(ask_as(NOBODY, "--interface", machine.private), "users")
    machine.agent.stop()
    start_dev(machine, trusting("nobody", key="users"))
    await_nodes(machine)
    assert ask_as(NOBODY) == "[] 200" and is_refused(ask_as(4243), "users")


CASES = {
    f"keys.{case.__name__}": case
    for case in [
        a_visitor_is_refused_on_every_port_until_a_key_lists_it,
        a_visitor_gets_no_first_token,
        a_nodes_own_acl_block_opens_nothing_while_its_servers_have_none,
        a_region_with_acls_forwards_no_visitor_to_a_region_without,
        a_refused_node_logs_the_key_and_a_server_does_not_start_without_its_nodes,
        a_server_does_not_start_without_its_peers,
        loopback_serves_no_foreign_host_name,
        development_mode_serves_the_user_who_started_it_and_no_other,
    ]
}
