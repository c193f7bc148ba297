"""The cases of the shop that depend on its machines: where the guide must stop, and a firewall that is turned on."""

import textwrap
from functools import partial

from rig.attention import TELL_SECONDS, await_sound_networks, broken_networks, run_named_commands
from rig.firewalls import blocks_for
from rig.runner import Case
from rig.shape import Shape
from rig.wait import within
from shop_site import SHOP, Site

SETUP = "drover setup ingress"


def obstacles(shape: Shape, machines: int) -> list[tuple[str, ...]]:
    """Why the guide cannot work there. Each reason has the words with which a command would give it and its remedy."""
    reasons = {
        ("docker", "-driver"): not shape.has_docker,
        ("IPv6",): shape.addresses == "ipv6" and shape.has_docker,
        ("private address",): shape.addresses == "public" and machines > 1,
    }
    return [words for words, holds in reasons.items() if holds]


def the_first_command_that_cannot_work_says_why(site: Site) -> None:
    printed = ""
    while not site.left[0].commands.startswith(SETUP):
        printed += site.follow_block()
    if site.shape.addresses == "ipv6" and site.shape.has_docker:
        assert "IPv6" in printed, f"`cluster init` gives no warning:\n{printed}"
    status, printed = site.terminal.paste(site.left[0].commands, 600)
    print(textwrap.indent(printed, "    "), end="")
    assert status != 0, f"`{SETUP}` has not refused"
    expected = obstacles(site.shape, len(site.machines))
    assert any(all(word in printed for word in words) for words in expected), f"it has none of {expected}"
    assert "ingress-proxy" not in site.paste("drover job status -namespace '*'"), "it has left a job behind"


def no_network_needs_attention(site: Site) -> None:
    broken = broken_networks(site.machines)
    assert not broken, list(broken.values())


def turning_on(firewall: str) -> dict[str, Case]:
    return {f"the_site_outlasts_{firewall}_or_the_nodes_name_the_fix": partial(_turn_on, firewall)}


def _turn_on(firewall: str, site: Site) -> None:
    for machine in site.machines:
        machine.sh(site.shape.adapt(blocks_for(firewall)[0]))
    within(TELL_SECONDS, lambda: len(broken_networks(site.machines)) == len(site.machines))
    broken = broken_networks(site.machines)
    for machine, reason in broken.items():
        print(f"    {machine.name}: {reason}")
        run_named_commands(machine, reason)
    if broken:
        site.await_page(SHOP, "/orders", "1\n")
        await_sound_networks(site.machines)
    # Each proxy takes the two instances in turn, and each of those calls the database anew.
    for _ in range(4):
        assert site.visit(SHOP, "/orders") == {"1\n"}
