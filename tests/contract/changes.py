"""Waits for changes of a cluster with blocking queries. `tests/cli` and `tests/api` hold links to this file."""

import time
from urllib.parse import quote

from rig.api import Api
from rig.wait import PATIENCE_SECONDS, Late, attempts

# A condition raises these while an answer lacks what it looks for.
NOT_YET = (AttributeError, LookupError, OSError, TypeError)
PENDING = "/v1/evaluations?namespace=*&status=pending"
CHANGING = "/v1/allocations?namespace=*&filter=" + quote(
    'ClientStatus == "pending" or (ClientStatus == "running" and DesiredStatus != "run")'
)


def is_due(evaluation):
    return (evaluation.get("WaitUntil") or "0001").startswith("0001")


def awaits_restart(alloc):
    """Such an allocation is pending for as long as its restart policy says."""
    return alloc["DesiredStatus"] == "run" and any(task["Restarts"] for task in (alloc["TaskStates"] or {}).values())


class Cluster(Api):
    def __init__(self, address, token=""):
        super().__init__(address, token)
        # The path of the last request, and the index of its answer, which is 0 on a route without one.
        self.path, self.index = "", 0
        # The index of the evaluations when the cluster was last at rest.
        self.rested_at = None

    def ask(self, method, path, body=None, timeout=PATIENCE_SECONDS):
        answer = super().ask(method, path, body, timeout)
        self.path, self.index = path, int(answer.headers.get("X-Nomad-Index", 0)) if method == "GET" else 0
        return answer

    def has_changed(self):
        """Blocks until the last answer is out of date, or for ten seconds. False at once if it had no index."""
        path, index = self.path, self.index
        if index:
            self.ask("GET", f"{path}{'&' if '?' in path else '?'}index={index}&wait=10s")
        return self.index > index

    def until(self, what, look):
        """Returns the first true result of `look`, or raises `Late`.

        `look` runs again when the last answer that it has read changes. On a route without an index, it runs again
        after a pause that grows.
        """
        deadline, result = time.monotonic() + PATIENCE_SECONDS, None
        for _ in attempts():
            while time.monotonic() < deadline:
                self.index = 0
                try:
                    if result := look():
                        return result
                except NOT_YET as error:
                    result = error
                if not self.has_changed():
                    break
        last = self.path and self.ask("GET", self.path).text[:1000]
        raise Late(f"waited in vain for {what}; the last attempt gave {result!r} after {self.path}: {last}")

    def holds(self, what, path, condition):
        """Returns the first body at `path` that meets the condition, whatever its status is."""
        return self.until(what, lambda: condition(body := self.ask("GET", path).body) and [body])[0]

    def rest(self):
        """Waits until the scheduler has no work, and the node has started and stopped what it was told to.

        Deployments, drains and restarts go on without the scheduler, so a step that shows one needs its own condition.
        """
        while True:
            self.until("the scheduler to finish", lambda: not any(map(is_due, self.call(PENDING))))
            if self.index == self.rested_at:
                return
            self.rested_at = self.index
            self.until("allocations to start and stop", lambda: all(map(awaits_restart, self.call(CHANGING))))

    def await_node(self):
        def is_ready(nodes):
            return nodes[0]["Status"] == "ready" and nodes[0]["Drivers"]["raw_exec"]["Healthy"]

        self.holds("a ready node", "/v1/nodes", is_ready)
