"""Linux accepts a packet for any of its addresses on any link. A neighbour on the public link must not gain by that."""

from cluster import Cluster, await_page, is_closed
from rig.host import Host
from rig.shape import Shape
from rig.wait import eventually

GUARD = "drover-private"


def neighbour_of(cluster: Cluster, host: Host) -> Host:
    """A machine with only the public link, which sends all its packets to `host`."""
    neighbour = cluster.new_host(Shape("public"))
    neighbour.sh(f"ip route replace default via {host.public}")
    return neighbour


def a_stranger_reaches_only_public_ports(cluster: Cluster) -> None:
    host, other = cluster.form(2)
    cluster.web("db", host, 5432)
    cluster.web("plain", host, 8081, driver="exec", mode="host")
    cluster.web("www", host, 80, public=True)
    cluster.web("far", other, 8082)
    private = {"db": f"{host.private}:5432", "plain": f"{host.private}:8081", "far": f"{other.private}:8082"}
    for page, address in private.items():
        await_page(page, address)
    in_the_bridge = cluster.inside("db", "ip", "-4", "-o", "address", "show", "eth0").split()[3].partition("/")[0]
    await_page("db", f"{in_the_bridge}:5432", host)
    stranger = neighbour_of(cluster, host)
    # With this route, the other node's answers would arrive too.
    other.sh(f"ip route add {stranger.public} via {host.private}")
    await_page("www", f"{host.public}:80", stranger)
    reached = [one for one in [*private.values(), f"{in_the_bridge}:5432"] if not is_closed(one, stranger)]
    assert not reached, f"the stranger reads {reached}"


def a_machine_of_the_cluster_reaches_a_private_port_over_the_public_link(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432)
    member, stranger = neighbour_of(cluster, host), neighbour_of(cluster, host)
    cluster.join(member)
    await_page("db", f"{host.private}:5432", member)
    assert is_closed(f"{host.private}:5432", stranger)


def the_guard_outlasts_a_flush_and_the_agent_but_not_a_reset(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("plain", host, 8081, driver="exec", mode="host")
    address, stranger = f"{host.private}:8081", neighbour_of(cluster, host)
    await_page("plain", address)
    assert is_closed(address, stranger)
    host.sh("nft flush ruleset")
    eventually("the guard's return", lambda: is_closed(address, stranger))
    host.systemctl("stop")
    await_page("plain", address)
    assert is_closed(address, stranger)
    host.drover("cluster", "reset", "-yes")
    cluster.members.remove(host)
    assert GUARD not in host.sh("nft list tables")


def a_key_turns_the_guard_off(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432)
    address, stranger = f"{host.private}:5432", neighbour_of(cluster, host)
    await_page("db", address)
    assert is_closed(address, stranger)
    host.path("/etc/drover/open.hcl").write_text("client { guard_private_ports = false }\n")
    host.systemctl("restart")
    await_page("db", address, stranger)


CASES = {
    a_stranger_reaches_only_public_ports: ["ufw,docker", "no-engine"],
    a_machine_of_the_cluster_reaches_a_private_port_over_the_public_link: ["docker"],
    the_guard_outlasts_a_flush_and_the_agent_but_not_a_reset: ["no-engine"],
    a_key_turns_the_guard_off: ["no-engine"],
}
