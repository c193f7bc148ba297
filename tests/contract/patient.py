"""Replaces how the scenarios wait, so that a slow machine sees what a fast one sees. No step is repeated."""

import http.client
import re
import time

from changes import Cluster
from conditions import BEFORE, NEWEST_FIRST, UNSCHEDULED_WRITES, pause_scheduler
from rig.wait import PATIENCE_SECONDS

import contract

# A write to one of these may give the scheduler work.
SCHEDULED = re.compile(r"/v1/(jobs?|deployment|allocation|node)\b(?!/(parse|statuses|pool))")


class Connection(http.client.HTTPConnection):
    """Ignores the scenarios' time limits, the shortest of which is two seconds."""

    def __init__(self, host, port=None, timeout=None):
        super().__init__(host, port, timeout=PATIENCE_SECONDS)


class Client(contract.Client):
    def __init__(self, addr, token=None):
        super().__init__(addr, token)
        self.cluster, self.conditions, self.unscheduled_writes = Cluster(addr), {}, 0

    def play(self, name, needs, steps):
        self.cluster.token, self.conditions = self.root, dict(BEFORE.get(name, {}))
        self.unscheduled_writes = UNSCHEDULED_WRITES.get(name, 0)
        if self.unscheduled_writes:
            pause_scheduler(self.cluster, True)
        if needs in ("dev", "devacl"):
            self.cluster.await_node()
        steps(self)
        assert not self.conditions, f"no step has the label of these conditions: {list(self.conditions)}"

    def call(self, method, path, body=None, **options):
        if condition := self.conditions.pop(options.get("label") or f"{method} {path}", None):
            condition(self.cluster, path)
        status, answer, headers = super().call(method, path, body, **options)
        if path == NEWEST_FIRST and status == 200 and options.get("quiet"):
            answer.sort(key=lambda evaluation: -evaluation["ModifyIndex"])
        if method != "GET" and status == 200 and SCHEDULED.match(path):
            self.follow_write()
        return status, answer, headers

    def follow_write(self):
        if self.unscheduled_writes:
            self.unscheduled_writes -= 1
            if self.unscheduled_writes:
                return
            pause_scheduler(self.cluster, False)
        self.cluster.rest()

    def until(self, path, ok, seconds=None):
        return self.cluster.holds(f"the condition in {ok.__code__.co_filename}:{ok.__code__.co_firstlineno}", path, ok)

    def settle(self, job, seconds=None):
        self.cluster.rest()


def blocking_queries(client):
    """The scenario `rest.blocking` without its upper bounds on durations.

    A query that waits although it should not, or for the default of five minutes, outlasts the connection's patience.
    """
    client.put("/v1/namespace", {"Name": "block-ns"}, quiet=True)
    # Without a write the pools have the index 1, and a query for that index would rightly wait.
    client.put("/v1/node/pools", {"Name": "block-pool"}, quiet=True)
    client.delete("/v1/node/pool/block-pool", quiet=True)
    for path in ("/v1/namespaces", "/v1/node/pools", "/v1/evaluations", "/v1/deployments"):
        index = int(client.get(path, quiet=True)[2]["X-Nomad-Index"])
        assert index > 1, f"no index of {path} lies in the past"
        past = client.get(f"{path}?index=1&wait=10m", quiet=True)[0]
        began = time.monotonic()
        future, _, headers = client.get(f"{path}?index={index + 100000}&wait=200ms", quiet=True)
        has_waited, is_kept = time.monotonic() - began > 0.19, int(headers["X-Nomad-Index"]) >= index
        seen = {"past": past, "at once": past != 0, "future": future, "waited": has_waited, "index kept": is_kept}
        client.note(f"blocking {path}", seen)
    client.get("/v1/nodes?index=0&wait=1ms", label="index 0 does not block")
    client.get("/v1/nodes?index=-1", label="negative index")
    client.get("/v1/nodes?index=1&wait=5", label="wait with no unit")
    client.get("/v1/nodes?wait=100ms&stale=true", label="stale and wait")
    client.delete("/v1/namespace/block-ns", quiet=True)
