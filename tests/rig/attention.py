"""Reads what the nodes say about their networks, and runs the commands that they name, as an operator would."""

import re
from collections.abc import Sequence

from .host import DATA, Host
from .wait import eventually

# A node must report a fault so soon after a change of its firewall.
TELL_SECONDS = 120
# The next test of the network takes up to a minute, and the condition lasts for another.
CLEAR_SECONDS = 300


def broken_networks(hosts: Sequence[Host]) -> dict[Host, str]:
    """The reason of each node that needs attention as `network broken`. The first host has the management token."""
    reasons = {
        item["ID"]: condition["Reason"]
        for item in hosts[0].get("/v1/operator/attention")["Items"]
        for condition in (item, *item["Others"])
        if condition["Kind"] == "network broken"
    }
    ids = {host: host.path(f"{DATA}/client/client-id").read_text().strip() for host in hosts}
    return {host: reasons[node] for host, node in ids.items() if node in reasons}


def run_named_commands(host: Host, text: str) -> None:
    """Runs what stands between backticks in each sentence that begins with "Run"."""
    sentences = re.findall(r"\b[Rr]un (`[^`]+`(?:[^`.]*`[^`]+`)*)", text)
    assert sentences, f"{host.name} names no command: {text}"
    for command in re.findall(r"`([^`]+)`", " ".join(sentences)):
        print(f"    {host.name}$ {command}", flush=True)
        host.sh(command)


def await_sound_networks(hosts: Sequence[Host]) -> None:
    def are_sound() -> bool:
        if broken := broken_networks(hosts):
            raise OSError({host.name: reason for host, reason in broken.items()})
        return True

    eventually("the end of `network broken`", are_sound, CLEAR_SECONDS)
