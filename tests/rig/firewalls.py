"""The commands of the manual's page "Firewalls". The tests turn a firewall on in no other way."""

import re
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs/operate/firewalls.md"


def blocks_for(firewall: str) -> list[str]:
    """The first block turns the firewall on, and allows nothing for the bridges."""
    section = re.search(rf"^## {firewall}\n(.*?)(?=^## |\Z)", PAGE.read_text(), re.M | re.S)
    assert section, f"{PAGE} has no section {firewall}"
    return re.findall(r"^```sh\n(.*?)^```", section[1], re.M | re.S)
