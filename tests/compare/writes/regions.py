"""Two joined regions of one program, with two namespaces and one node each."""

import contextlib
import functools
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from agents import Compared
from rig.wait import eventually

T = TypeVar("T")

SCHEDULER = "/v1/operator/scheduler/configuration"
# No region replicates another, so a namespace, a pool or a policy shows in which region it was written. By default,
# Nomad's fuzzy search would read too few objects to find those of a trial.
CONFIGURATION = """
region = "{region}"
acl {{
  enabled = true
}}
server {{
  search {{
    fuzzy_enabled = true
    limit_query   = 10000
    limit_results = 100
  }}
}}
"""
PATIENCE_SECONDS = 20


class Place(NamedTuple):
    region: str
    namespace: str


HOME = Place("east", "default")
FAR = Place("west", "other")
PLACES = [Place(region, namespace) for region in ("east", "west") for namespace in ("default", "other")]


@dataclass
class Site:
    """One trial's objects in one place. They are called `name`, and `made` has their ids for `@key@` in a request."""

    agent: Compared
    place: Place
    name: str
    made: dict[str, Any] = field(default_factory=dict)

    def get(self, path: str) -> Any:
        """An empty list unless the status is 200."""
        return self.agent.get(self.target(path))

    def put(self, path: str, body: Any = None, method: str = "PUT") -> Any:
        return self.agent.call(self.target(path), body, method)

    def target(self, path: str) -> str:
        return f"{path}{'&' if '?' in path else '?'}namespace={self.place.namespace}"

    def eventually(self, what: str, look: Callable[[], T | None]) -> T:
        return eventually(what, look, PATIENCE_SECONDS, (OSError, LookupError, TypeError))

    @property
    def node(self) -> str:
        return node_of(self.agent)


@functools.cache
def node_of(agent: Compared) -> str:
    return str(agent.call("/v1/nodes")[0]["ID"])


class Regions:
    """Takes six ports. One secret is a management token in both regions, and `writer` may write jobs in `HOME`."""

    def __init__(self, program: str, folder: Path, port: int, stack: contextlib.ExitStack) -> None:
        folder.mkdir()
        self.agents: dict[str, Compared] = {}
        for offset, region in ((0, HOME.region), (3, FAR.region)):
            self.agents[region] = Compared(
                program, folder / region, port + offset, True, CONFIGURATION.format(region=region)
            )
            stack.enter_context(self.agents[region])
        self.home, far = self.agents.values()
        self.home.bootstrap_acls()
        far.eventually("the bootstrap", lambda: far.call("/v1/acl/bootstrap", {"BootstrapSecret": self.home.token}))
        far.token = self.home.token
        for agent in self.agents.values():
            agent.await_ready(nodes=1)
            agent.call("/v1/namespace", {"Name": FAR.namespace})
        # Nomad joins at the port for gossip, and Drover at the one for RPC.
        for offset in (5, 4):
            if self.home.ask("PUT", f"/v1/agent/join?address=127.0.0.1:{port + offset}").body["num_joined"]:
                break
        self.home.eventually("the other region", lambda: self.home.call(f"/v1/nodes?region={FAR.region}"))
        self.home.call("/v1/acl/policy/writer", {"Name": "writer", "Rules": 'namespace "*" { policy = "write" }'})
        self.writer = self.home.call("/v1/acl/token", {"Type": "client", "Policies": ["writer"]})["SecretID"]

    def pause_schedulers(self, paused: bool) -> None:
        for agent in self.agents.values():
            agent.call(SCHEDULER, {"PauseEvalBroker": paused})
