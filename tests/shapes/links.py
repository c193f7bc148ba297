"""Faults of the link between two nodes, which no rule on either machine shows."""

from collections.abc import Iterator
from contextlib import contextmanager

from cluster import Cluster, await_page
from rig.attention import TELL_SECONDS, await_sound_networks, broken_networks
from rig.machines import run
from rig.wait import eventually

# The agents' own ports are spared, so that the nodes can still report.
SWITCH = """table bridge switch { chain forward {
  type filter hook forward priority 0
  tcp dport 4646-4648 accept
  tcp sport 4646-4648 accept
  %s drop
}; }"""


@contextmanager
def dropping(packets: str) -> Iterator[None]:
    run("nft", "-f", "-", stdin=SWITCH % packets)
    yield
    run("nft", "delete table bridge switch")


def await_reason(cluster: Cluster, word: str) -> None:
    broken = eventually("`network broken`", lambda: broken_networks(cluster.members), TELL_SECONDS)
    for host, reason in broken.items():
        print(f"    {host.name}: {reason}")
        assert word in reason


def a_wrong_mtu_is_named(cluster: Cluster) -> None:
    """The link loses long packets without a word, as a tunnel does whose ends have too large an MTU."""
    with dropping("meta length > 1400"):
        cluster.form(2)
        await_reason(cluster, "MTU")
    await_sound_networks(cluster.members)


def closed_task_ports_are_named_and_stop_no_placement(cluster: Cluster) -> None:
    """A cloud's firewall lets only the agents' ports through."""
    with dropping("tcp dport 20000-32000"):
        cluster.form(2)
        await_reason(cluster, "firewall")
        for host in broken_networks(cluster.members):
            cluster.web(host.name, host, 8080)
            await_page(host.name, f"{host.private}:8080")
    await_sound_networks(cluster.members)


CASES = {a_wrong_mtu_is_named: ["docker"], closed_task_ports_are_named_and_stop_no_placement: ["no-engine"]}
