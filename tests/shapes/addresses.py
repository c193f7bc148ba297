"""Machines with one address, with only public ones, with both families, and with only IPv6."""

from cluster import Cluster, await_page, is_closed
from rig.attention import broken_networks
from rig.images import load_ingress
from rig.machines import Failed, run
from rig.shape import PUBLIC_6
from rig.wait import eventually


def visit(site: str, address: str, *flags: str) -> str:
    curl = ["curl", "-q", "-sS", "--noproxy", "*", "--max-time", "20", *flags]
    return run(*curl, "--resolve", f"{site}:443:{address}", f"https://{site}/")


def the_ingress_serves_at_each_address(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.set_up_ingress()
    cluster.pebble.point("shop.test", [host.public])
    cluster.web("shop", host, 8080, site="shop.test")
    trusted = cluster.scratch / "root.pem"
    trusted.write_text(cluster.pebble.root_pem)
    eventually("the site", lambda: visit("shop.test", host.public, "--cacert", str(trusted)) == "shop", 240)
    if PUBLIC_6 in host.shape.networks:
        assert visit("shop.test", f"[{PUBLIC_6.prefix}{host.number}]", "--cacert", str(trusted)) == "shop"


def the_ingress_refuses_nodes_without_a_private_address(cluster: Cluster) -> None:
    cluster.form(2)
    try:
        cluster.set_up_ingress()
    except Failed as refusal:
        assert "private address" in str(refusal), refusal
    else:
        raise AssertionError("`setup ingress` has not refused")


def a_local_address_stays_on_its_node(cluster: Cluster) -> None:
    """Both nodes publish port 8080 on the same local address, so that address would lead to the wrong job."""
    (first,) = cluster.form(1)
    cluster.set_up_ingress()
    second = cluster.new_host()
    if second.shape.has_docker:
        load_ingress([second], cluster.scratch)
    cluster.join(second)
    cluster.web("shop", first, 8080, site="shop.test")
    cluster.web("admin", second, 8080)
    eventually("the shop", lambda: visit("shop.test", first.public, "--insecure") == "shop")
    cluster.drover("job", "wait", "admin")
    # A node that knows this later job has also heard of the shop.
    cluster.web("later", second, 8081, site="later.test")
    eventually("the later site", lambda: visit("later.test", second.public, "--insecure") == "later")
    assert visit("shop.test", second.public, "--insecure") != "admin", "visitors get the page of a private job"
    eventually("the short name", lambda: "later" in cluster.inside("admin", "cat", "/etc/hosts").split())
    names = cluster.inside("admin", "cat", "/etc/hosts")
    assert "shop" not in names.split(), f"the shop's short name leads to the private job:\n{names}"


def tasks_call_each_other_without_a_private_address(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432)
    cluster.web("app", host, 8080, driver="podman" if host.shape.has_podman else "")
    # Podman's own network has no short names.
    address = "172.26.80.1:5432" if host.shape.has_podman else "db:5432"
    eventually("a call", lambda: cluster.call_from("app", address) == "db")
    assert is_closed(f"{host.public}:5432")
    host.sh("ip link delete drover0")
    eventually("a call to the new device", lambda: cluster.call_from("app", address) == "db")
    assert not broken_networks([host])
    host.drover("cluster", "reset", "-yes")
    cluster.members.remove(host)
    assert "drover0" not in host.sh("ip link")


def a_bridge_of_cni_gets_ipv6(cluster: Cluster) -> None:
    first, second = cluster.form(2)
    cluster.web("db", first, 5432)
    cluster.web("app", second, 8080)
    address = f"[{first.private}]:5432"
    await_page("db", address)
    eventually("a call from the other node's bridge", lambda: cluster.call_from("app", address) == "db")
    assert not broken_networks(cluster.members)


def a_node_without_ipv4_takes_no_bridge_of_docker_and_says_so(cluster: Cluster) -> None:
    host = cluster.new_host()
    printed = cluster.init(host)
    assert "IPv6" in printed, printed
    cluster.web("plain", host, 8081, driver="exec", mode="host")
    await_page("plain", f"[{host.private}]:8081")
    cluster.web("bridged", host, 8080)
    eventually("the reason", lambda: "IPv6" in host.sh("drover job status bridged"))
    assert not host.get("/v1/job/bridged/allocations")


CASES = {
    the_ingress_serves_at_each_address: ["nat", "dual-stack", "dual-stack,docker"],
    the_ingress_refuses_nodes_without_a_private_address: ["public"],
    a_local_address_stays_on_its_node: ["public", "public,docker"],
    tasks_call_each_other_without_a_private_address: ["public", "public,ufw,docker", "public,podman"],
    a_bridge_of_cni_gets_ipv6: ["ipv6"],
    a_node_without_ipv4_takes_no_bridge_of_docker_and_says_so: ["ipv6,docker"],
}
