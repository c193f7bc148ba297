"""Who reaches a private port: no visitor does, whichever address it calls and whatever holds the port."""

import shutil

from cluster import Cluster, await_page, is_closed
from rig.attention import TELL_SECONDS, broken_networks
from rig.host import Host
from rig.machines import OUTSIDE, run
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


def serve(host: Host, page: str, address: str) -> None:
    """Starts one of the machine's daemons, which writes its pid to /run/PAGE/pid."""
    httpd = f"busybox httpd -f -p {address} -h . >/dev/null 2>&1 & echo $! >pid"
    host.sh(f"mkdir /run/{page}; cd /run/{page}; echo -n {page} >index.html; {httpd}")


def a_process_that_listens_everywhere_is_closed_on_the_public_addresses(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432, mode="host", everywhere=True)
    cluster.web("www", host, 8080, mode="host", everywhere=True, public=True)
    await_page("db", f"{host.private}:5432")
    await_page("db", f"[fd00::{host.number}]:5432")
    for address in (host.public, f"[2001:db8::{host.number}]"):
        await_page("www", f"{address}:8080")
        assert is_closed(f"{address}:5432"), address
    host.systemctl("restart")
    assert is_closed(f"{host.public}:5432")
    cluster.drover("job", "stop", "-detach", "db")
    eventually("the end of its rule", lambda: "5432" not in host.sh(f"nft list table inet {GUARD}"))


def the_number_of_a_private_port_stays_open_for_others(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432)
    cluster.web("admin", host, 8080)
    cluster.web("www", host, 8080, public=True)
    await_page("db", f"{host.private}:5432")
    serve(host, "daemon", f"{host.public}:5432")
    await_page("daemon", f"{host.public}:5432")
    await_page("www", f"{host.public}:8080")
    await_page("admin", f"{host.private}:8080")
    stranger = neighbour_of(cluster, host)
    assert is_closed(f"{host.private}:5432", stranger) and is_closed(f"{host.private}:8080", stranger)


def behind_nat_a_visitor_reaches_only_public_ports(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432)
    cluster.web("www", host, 8080, public=True)
    curl = ["curl", "-q", "-s", "--noproxy", "*", "--max-time", "5", "--interface", OUTSIDE]
    as_visitor = ["sh", "-c", '"$@" || true', "sh", *curl]
    await_page("db", f"{host.private}:5432")
    eventually("the public port", lambda: run(*as_visitor, f"{host.public}:8080") == "www")
    assert run(*as_visitor, f"{host.public}:5432") == ""


def a_chosen_interface_keeps_ports_private_that_were_published_everywhere(cluster: Cluster) -> None:
    """Without the key, the first port is like one that release 0.6 has published."""
    host = cluster.new_host()
    cluster.members.append(host)
    agent = 'data_dir = "/var/lib/drover"\nbind_addr = "127.0.0.1"\nserver {\nenabled = true\nbootstrap_expect = 1\n}\n'
    client = 'client {\nenabled = true\nnetwork_interface = "eth1"\n%s\n}\n'
    config = host.path("/etc/drover/agent.hcl")
    config.write_text(agent + client % "bind_wildcard_default_host_network = true")
    host.systemctl("start")
    eventually("the node", lambda: "ready" in host.drover("node", "status"))
    cluster.web("old", host, 5432, mode="bridge")
    await_page("old", f"{host.public}:5432")
    config.write_text(agent + client % "")
    host.systemctl("restart")
    eventually("the takeover", lambda: is_closed(f"{host.public}:5432"))
    cluster.web("new", host, 5433, mode="bridge")
    for page, port in (("old", 5432), ("new", 5433)):
        await_page(page, f"{host.private}:{port}")
        assert is_closed(f"{host.public}:{port}"), page


def a_node_without_nft_says_so_and_runs_its_jobs(cluster: Cluster) -> None:
    host = cluster.new_host()
    host.run("mount", "--bind", "/bin/false", shutil.which("nft") or "/usr/sbin/nft")
    cluster.init(host)
    cluster.web("db", host, 5432, mode="host")
    await_page("db", f"{host.private}:5432")
    broken = eventually("`network broken`", lambda: broken_networks(cluster.members), TELL_SECONDS)
    assert "guard_private_ports" in broken[host], broken


def a_bridge_gets_the_rules_for_the_metadata_service(cluster: Cluster) -> None:
    """It only reads the rules. The tests of the crate `drivers` send packets through them, to a mock."""
    (host,) = cluster.form(1)
    cluster.web("db", host, 5432)
    await_page("db", f"{host.private}:5432")
    assert "169.254.169.254 reject" in host.sh("nft list ruleset")
    host.path("/etc/drover/open.hcl").write_text("client { allow_cloud_metadata = true }\n")
    host.systemctl("restart")
    eventually("their end", lambda: "169.254.169.254" not in host.sh("nft list ruleset"))


def a_job_does_not_get_the_port_of_a_daemon(cluster: Cluster) -> None:
    def reserved() -> list[str]:
        node = host.get("/v1/node/" + host.get("/v1/nodes")[0]["ID"])
        return [port for port in ("5432", "8081", "9100", "9200") if port in str(node["ReservedResources"])]

    host = cluster.new_host()
    serve(host, "early", "9100")
    await_page("early", f"{host.private}:9100")
    cluster.init(host)
    cluster.web("db", host, 5432)
    cluster.web("plain", host, 8081, mode="host", everywhere=True)
    await_page("db", f"{host.private}:5432")
    await_page("plain", f"{host.private}:8081")
    host.systemctl("restart")
    eventually("the new agent", lambda: cluster.inside("db", "echo", "up"))
    assert reserved() == ["9100"]
    serve(host, "late", "9200")
    await_page("late", f"{host.private}:9200")
    cluster.web("first", host, 9100)
    cluster.web("second", host, 9200)
    eventually("the refusal", lambda: "another program" in str(host.get("/v1/job/second/allocations")))
    eventually("its reservation", lambda: reserved() == ["9100", "9200"])
    await_page("late", f"{host.private}:9200")
    assert not host.get("/v1/job/first/allocations")
    host.sh("kill $(cat /run/early/pid)")
    await_page("first", f"{host.private}:9100")


CASES = {
    a_process_that_listens_everywhere_is_closed_on_the_public_addresses: ["dual-stack,no-engine", "dual-stack,docker"],
    the_number_of_a_private_port_stays_open_for_others: ["no-engine", "docker"],
    behind_nat_a_visitor_reaches_only_public_ports: ["nat,no-engine", "nat,docker"],
    a_chosen_interface_keeps_ports_private_that_were_published_everywhere: ["no-engine", "docker"],
    a_node_without_nft_says_so_and_runs_its_jobs: ["no-engine"],
    a_bridge_gets_the_rules_for_the_metadata_service: ["docker"],
    a_job_does_not_get_the_port_of_a_daemon: ["no-engine", "docker"],
    a_stranger_reaches_only_public_ports: ["ufw,docker", "no-engine"],
    a_machine_of_the_cluster_reaches_a_private_port_over_the_public_link: ["docker"],
    the_guard_outlasts_a_flush_and_the_agent_but_not_a_reset: ["no-engine"],
    a_key_turns_the_guard_off: ["no-engine"],
}
