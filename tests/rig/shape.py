"""The ways in which ordinary machines differ: their addresses, their firewall and their container engine.

>>> print(Shape.parse("ufw,nat"), Shape.parse("ipv6", Shape(engine="both")))
nat,ufw,no-engine ipv6,no-firewall,both
>>> Shape.parse("7") == Shape.parse("7"), len({Shape.parse(str(seed)) for seed in range(999)}) == len(SHAPES)
(True, True)
>>> Shape("ipv6").adapt("ssh root@10.0.0.2 drover cluster join 10.0.0.1; curl 10.0.0.$n:4646; allow 10.0.0.0/24")
"ssh root@10.0.0.2 drover cluster join '[fd00::1]'; curl [fd00::$n]:4646; allow fd00::/64"
"""

import itertools
import random
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import NamedTuple


class Network(NamedTuple):
    """One address family on a link. Machines take their numbers, and the script, which is their gateway, takes 100."""

    link: str
    prefix: str
    bits: int

    @property
    def gateway(self) -> str:
        return f"{self.prefix}100"

    @property
    def is_ipv6(self) -> bool:
        return ":" in self.prefix

    def __str__(self) -> str:
        return f"{self.prefix}{'' if self.is_ipv6 else 0}/{self.bits}"


PRIVATE, PRIVATE_6 = Network("private", "10.0.0.", 24), Network("private", "fd00::", 64)
PUBLIC, PUBLIC_6 = Network("public", "203.0.113.", 24), Network("public", "2001:db8::", 64)
# The agent listens in the first network. The last one of each family has the default route.
ADDRESSES = {
    "private-and-public": (PRIVATE, PUBLIC),
    "nat": (PRIVATE,),
    "public": (PUBLIC,),
    "dual-stack": (PRIVATE, PUBLIC, PRIVATE_6, PUBLIC_6),
    "ipv6": (PRIVATE_6, PUBLIC_6),
}
FIREWALLS = ("no-firewall", "ufw", "firewalld")
ENGINES = ("docker", "podman", "both", "no-engine")
# No seed draws nftables, where Drover adds no rules, so that the machine is as good as the rules that a test writes.
NAMES = {"addresses": tuple(ADDRESSES), "firewall": (*FIREWALLS, "nftables"), "engine": ENGINES}
HELP = "a seed, or names with commas: " + "; ".join(", ".join(names) for names in NAMES.values())


@dataclass(frozen=True)
class Shape:
    addresses: str = "private-and-public"
    firewall: str = "no-firewall"
    engine: str = "no-engine"

    @staticmethod
    def parse(text: str, default: "Shape | None" = None, fits: Callable[["Shape"], bool] = bool) -> "Shape":
        """A number draws among the shapes that fit. Names replace the values of `default`, or raise `ValueError`."""
        if text.isdigit():
            return random.Random(int(text)).choice([shape for shape in SHAPES if fits(shape)])
        fields = {name: field for field, names in NAMES.items() for name in names}
        given = [name for name in text.split(",") if name]
        if not set(given) <= set(fields) or len({fields[name] for name in given}) < len(given):
            raise ValueError(f"{text} is no shape. Give {HELP}")
        return replace(default or Shape(), **{fields[name]: name for name in given})

    def __str__(self) -> str:
        return f"{self.addresses},{self.firewall},{self.engine}"

    @property
    def networks(self) -> tuple[Network, ...]:
        return ADDRESSES[self.addresses]

    @property
    def has_firewall(self) -> bool:
        return self.firewall != "no-firewall"

    @property
    def has_docker(self) -> bool:
        return self.engine in ("docker", "both")

    @property
    def has_podman(self) -> bool:
        return self.engine in ("podman", "both")

    @property
    def needs_debian(self) -> bool:
        """Whether it takes its programs from `debian-root`. Other shapes use those of the real machine."""
        return self.has_firewall or self.has_podman

    def adapt(self, text: str) -> str:
        """Puts the agents' addresses in the place of those that the manual shows. ssh and scp know both."""
        network = self.networks[0]
        text = text.replace(str(PRIVATE), str(network))
        if network.is_ipv6:
            text = text.replace("ip saddr", "ip6 saddr")
            text = re.sub(r"(drover (?:cluster join|context add) (?:.* )?)10\.0\.0\.(\d+)", r"\1'[fd00::\2]'", text)
            # curl would take plain brackets for a range, like the inner ones.
            text = re.sub(r"10\.0\.0\.(\[\d-\d\])", rf"\\[{network.prefix}\1\\]", text)
            text = re.sub(r"(?<!root@)10\.0\.0\.([\w$]+)(?=:\d)", rf"[{network.prefix}\1]", text)
        return re.sub(r"(?<!root@)10\.0\.0\.", network.prefix, text)


SHAPES = [Shape(*values) for values in itertools.product(ADDRESSES, FIREWALLS, ENGINES)]
