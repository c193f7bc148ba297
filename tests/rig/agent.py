"""Starts an agent of Drover or Nomad, and waits until it can work."""

import uuid
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TypeVar

from .api import Api
from .process import Process
from .wait import Late, eventually

T = TypeVar("T")


class Ended(AssertionError):
    """An agent has ended while a script waited for it."""


class Agent(Api):
    """An agent that starts at once, and is stopped at the end of a `with` block.

    `words` is its whole command line, and `address` the one that its configuration gives to its API. The agent inherits
    the script's environment, unless `env` gives it another.
    """

    def __init__(
        self, words: Sequence[str | Path], address: str, log: Path, env: Mapping[str, str] | None = None
    ) -> None:
        super().__init__(address)
        self._words = words
        self._env = env
        self.process = Process(words, log, env)

    def __enter__(self) -> "Agent":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.stop()

    def start_again(self) -> None:
        """Starts an agent that has ended with the same command line."""
        self.process = Process(self._words, self.process.log, self._env)

    def eventually(self, what: str, look: Callable[[], T | None]) -> T:
        """Like `wait.eventually`, but it fails at once if the agent has ended, and its errors show the agent's log."""

        def while_running() -> T | None:
            if self.process.has_ended():
                raise Ended(f"the agent ended before {what}\n{self.process.tail()}")
            return look()

        try:
            return eventually(what, while_running)
        except Late as late:
            raise Late(f"{late}\n{self.process.tail()}") from None

    def bootstrap_acls(self) -> None:
        """Makes the first management token, which later requests carry."""
        secret = {"BootstrapSecret": str(uuid.uuid4())}
        self.token = self.eventually("the bootstrap", lambda: self.call("/v1/acl/bootstrap", secret))["SecretID"]

    def await_ready(self, nodes: int) -> None:
        """Waits until the cluster stores a variable, which takes a leader and a key, and has so many ready nodes."""

        def ready_nodes() -> int:
            return sum(node["Status"] == "ready" for node in self.call("/v1/nodes"))

        self.eventually("the first write", lambda: self.call("/v1/var/up", {"Items": {"a": "b"}}))
        self.ask("DELETE", "/v1/var/up")
        self.eventually(f"{nodes} ready nodes", lambda: ready_nodes() >= nodes)
