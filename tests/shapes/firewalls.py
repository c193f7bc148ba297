"""The machine's own firewall: before `cluster init`, after it, and Docker's rules beside Podman."""

import re
from collections.abc import Callable
from dataclasses import replace

from cluster import Cluster, await_page, call, is_closed
from rig.attention import TELL_SECONDS, await_sound_networks, broken_networks, run_named_commands
from rig.firewalls import blocks_for
from rig.host import Host
from rig.machines import Failed
from rig.process import Process
from rig.shape import PRIVATE
from rig.wait import eventually

ANOTHER_MACHINE = f"{PRIVATE.gateway}:8999"
# What each firewall would load at its next start.
LASTING_RULES = {"ufw": "ufw show added", "firewalld": "firewall-cmd --permanent --list-all-zones"}


def start_callers(cluster: Cluster, host: Host) -> Callable[[], bool]:
    """Returns a function with which a task calls its own node's service, the resolver and another machine."""
    (cluster.scratch / "index.html").write_text("elsewhere")
    Process(["busybox", "httpd", "-f", "-p", ANOTHER_MACHINE, "-h", cluster.scratch], cluster.scratch / "httpd.log")
    cluster.web("db", host, 5432)
    cluster.web("app", host, 8080)
    for job in ("db", "app"):
        cluster.drover("job", "wait", job)
    node = host.get(f"/v1/node/{host.get('/v1/nodes')[0]['ID']}")

    def calls_work() -> bool:
        resolver = node["Attributes"]["unique.dns.address"]
        found = cluster.inside("app", "nslookup", "-type=a", "db.service.consul", resolver)
        pages = [cluster.call_from("app", address) for address in (f"{host.private}:5432", ANOTHER_MACHINE)]
        return host.private in found and pages == ["db", "elsewhere"]

    return calls_work


def host_without_its_firewall(cluster: Cluster) -> Host:
    return cluster.new_host(replace(cluster.shape, firewall="no-firewall"))


def tasks_call_each_other_after_the_page(cluster: Cluster) -> None:
    host = cluster.new_host()
    printed = cluster.init(host)
    eventually("the calls", start_callers(cluster, host))
    await_page("app", f"{host.private}:8080")
    assert "Run `" not in printed, printed
    assert not broken_networks([host])


def init_opens_no_port_and_reset_takes_its_allowances_back(cluster: Cluster) -> None:
    host = cluster.new_host()
    listing = LASTING_RULES[host.shape.firewall]
    before = host.sh(listing)
    printed = cluster.init(host)
    bridge = "docker0" if host.shape.has_docker else "nomad"
    added = [line for line in host.sh(listing).splitlines() if line not in before.splitlines()]
    assert any(bridge in line for line in added) and bridge in printed, f"it has added {added}:\n{printed}"
    cluster.web("plain", host, 8081, driver="exec", mode="host", public=True)
    await_page("plain", f"{host.public}:8081", host)
    assert is_closed(f"{host.public}:8081")
    host.drover("cluster", "reset", "-yes")
    cluster.members.remove(host)
    assert host.sh(listing) == before


def init_names_the_rules_that_it_may_not_add(cluster: Cluster) -> None:
    host = host_without_its_firewall(cluster)
    host.sh(blocks_for(cluster.shape.firewall)[0])
    printed = cluster.init(host)
    assert "Warning" in printed, printed
    run_named_commands(host, printed[printed.index("Warning") :])
    eventually("the calls", start_callers(cluster, host))
    await_sound_networks([host])


def a_later_firewall_is_named_with_its_fix(cluster: Cluster) -> None:
    host = host_without_its_firewall(cluster)
    cluster.init(host)
    calls_work = start_callers(cluster, host)
    eventually("the calls", calls_work)
    # `cluster init` has prepared ufw for this day.
    host.sh("ufw --force reset")
    host.sh(blocks_for(cluster.shape.firewall)[0])
    reason = eventually("`network broken`", lambda: broken_networks([host]), TELL_SECONDS)[host]
    assert cluster.shape.firewall in reason, reason
    run_named_commands(host, reason)
    eventually("the calls", calls_work)
    await_sound_networks([host])


def a_join_that_cannot_connect_names_the_firewall(cluster: Cluster) -> None:
    first, second = host_without_its_firewall(cluster), host_without_its_firewall(cluster)
    first.sh("ufw --force enable")
    printed = cluster.init(first)
    try:
        cluster.join(second, "-timeout 15s")
    except Failed as refusal:
        assert "firewall" in str(refusal), refusal
    else:
        raise AssertionError("`cluster init` has opened a port")
    command = re.search(r"ufw allow from [^`\n]+", printed)
    assert command, f"`cluster init` does not say how to let the other machines in:\n{printed}"
    first.sh(command[0])
    cluster.join(second)


def a_port_of_podman_answers_beside_docker_or_the_node_names_the_fix(cluster: Cluster) -> None:
    first, second = cluster.form(2)
    cluster.web("site", first, 8080, driver="podman")
    address = f"{first.private}:8080"
    await_page("site", address, first)
    eventually("an answer or `network broken`", lambda: broken_networks(cluster.members) or call(address, second))
    for host, reason in broken_networks(cluster.members).items():
        run_named_commands(host, reason)
    await_page("site", address, second)
    await_sound_networks(cluster.members)


def a_public_port_of_podman_that_ufw_closes_is_named_with_its_fix(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    cluster.web("site", host, 80, driver="podman", public=True)
    cluster.web("other", host, 8080, driver="podman")
    address = f"{host.public}:80"
    cluster.drover("job", "wait", "site")
    assert is_closed(address)
    reason = eventually("`network broken`", lambda: broken_networks([host]), TELL_SECONDS)[host]
    assert ":80." in reason and "8080" not in reason, reason
    run_named_commands(host, reason)
    await_page("site", address)
    await_sound_networks([host])


CASES = {
    tasks_call_each_other_after_the_page: [
        f"{firewall},{engine}" for firewall in ("ufw", "firewalld", "nftables") for engine in ("docker", "no-engine")
    ],
    init_opens_no_port_and_reset_takes_its_allowances_back: ["ufw,docker", "firewalld"],
    init_names_the_rules_that_it_may_not_add: ["nftables"],
    # The running site has each firewall with Docker.
    a_later_firewall_is_named_with_its_fix: ["ufw,docker", "ufw", "firewalld", "nftables"],
    a_join_that_cannot_connect_names_the_firewall: ["ufw"],
    a_port_of_podman_answers_beside_docker_or_the_node_names_the_fix: ["both"],
    a_public_port_of_podman_that_ufw_closes_is_named_with_its_fix: ["ufw,podman", "nat,ufw,podman"],
}
