"""A watcher misses nothing, and does not spin.

After each write, every readable route is compared with its answer before. If the answer has changed, its index has
risen and its blocking query has returned. No index is 0 or falls, and no query returns without a higher one.
"""

import json
import re
import select
import time
from urllib.parse import quote

from mirror import Mirror
from writes import writes

# Where the ids of each path parameter are listed. Any other parameter gets the name `team`.
LISTS = {
    "alloc": "/v1/allocations?",
    "deployment": "/v1/deployments?",
    "eval": "/v1/evaluations?",
    "job": "/v1/jobs?prefix=queue/",
    "node": "/v1/nodes?",
    "policy": "/v1/scaling/policies?",
    "role": "/v1/acl/roles?",
    "rule": "/v1/acl/binding-rules?",
    "token": "/v1/acl/tokens?filter=Type==client",
    "volume": "/v1/volumes?type=host",
}
# These stream or tell of one agent. Consul's API returns only for a new answer, and has its own suite.
UNWATCHED = re.compile(r"/ui|/v1/(agent|client|consul|event|metrics|openapi|operator/snapshot$)|.*/(action|checks)$")
VARIANTS = {"type": ["type=host", "type=csi", ""], "version": ["version=0"]}
# A route is watched for this many objects. A new one takes the place of the oldest.
OBJECTS_MAX = 2
WAIT_SECONDS = 300


class Watcher:
    def __init__(self, client, route, url):
        self.client, self.route, self.url = client, route, url
        self.seen, self.query = client.ask("GET", url), None
        if self.seen.index == 0:
            client.fault(f"{route}: the index is 0", url)
        self.block(None)

    def block(self, connection):
        self.query, self.deadline = None, time.monotonic() + WAIT_SECONDS
        if self.seen.index and self.seen.status in (200, 404):
            url = f"{self.url}&index={self.seen.index}&wait={WAIT_SECONDS}s"
            self.query = self.client.send("GET", url, None, connection)

    def compare(self, write):
        def fault(kind):
            self.client.fault(f"{self.route}: {kind}", f"{self.url} after {write}: {difference(before, self.seen)}")

        before, self.seen = self.seen, self.client.ask("GET", self.url)
        if None in (before.index, self.seen.index):
            return self.block(None)
        if self.seen.index < before.index:
            fault("the index has fallen")
        elif self.seen.index == before.index and self.seen != before:
            fault("the answer has changed under the same index")
        if not self.query or self.seen.index < before.index:
            self.block(None)
        elif self.seen.index > before.index or select.select([self.query.socket], [], [], 0)[0]:
            try:
                if self.query.receive().index <= before.index and time.monotonic() < self.deadline:
                    fault("the blocking query has not waited")
                self.block(self.query)
            except TimeoutError:
                fault("the blocking query has not returned")
                self.block(None)


def difference(before, after):
    one, other = json.dumps(before), json.dumps(after)
    at = next((at for at, (mine, theirs) in enumerate(zip(one, other, strict=False)) if mine != theirs), 0)
    return f"{one[max(at - 60, 0) : at + 60]} -> {other[max(at - 60, 0) : at + 60]}"


def ids(client):
    """The ids of each kind, oldest first."""
    lists = {kind: client.get(path + "&namespace=team") for kind, path in LISTS.items()}
    return {
        kind: [one.get("AccessorID") or one["ID"] for one in sorted(found, key=lambda one: one["CreateIndex"])]
        for kind, found in lists.items()
    }


def urls(client, known):
    """Each route with the URLs under which it is watched."""
    for route, parameters in client.readable_routes:
        if UNWATCHED.match(route):
            continue
        switches = [name for name, kind in parameters.items() if kind == "boolean"]
        switched = "&".join(f"{name}=true" for name in switches if name not in ("stale", "pretty", "reverse"))
        variants = [text for name in parameters for text in VARIANTS.get(name, [])] or sorted({"", switched})
        kind = (re.findall(r"\{(\w+)\}", route) or [""])[0]
        for name in ["team", *known.get(kind, [])]:
            path = re.sub(r"\{\w+\}", quote(name, safe=""), route)
            yield from ((route, f"{path}?namespace=team&{variant}") for variant in variants)


def run(client, random, size):
    """All writes once in their order, and then `size` that the seed chooses."""
    mirror, watchers, unindexed, known, accepted = Mirror(client), {}, set(), {kind: [] for kind in LISTS}, 0
    planned = list(writes(client, random))
    planned += [random.choice(list(writes(client, random))) for _ in range(size)]
    for number, (method, path, body) in enumerate(planned):
        row = json.dumps([path, body])
        if "{deployment}" in path and number < len(planned) - size:
            # A deployment can be promoted only when its canary has been placed and runs.
            client.cluster.rest()
        for kind, found in ids(client).items():
            known[kind] = (known[kind] + [new for new in found[-1:] if new not in known[kind]])[-OBJECTS_MAX:]
            # The end of a queue's oldest child moves the others up.
            row = row.replace(f"{{{kind}}}", found[0 if kind == "job" else -1] if found else "none")
        wanted = [(route, url) for route, url in urls(client, known) if url not in unindexed]
        watchers = {url: watchers.get(url) or Watcher(client, route, url) for route, url in wanted}
        unindexed |= {url for url, watcher in watchers.items() if watcher.seen.index is None}
        path, body = json.loads(row)
        accepted += client.ask(method, f"{path}{'&' if '?' in path else '?'}namespace=team", body).status < 300
        for watcher in watchers.values():
            watcher.compare(f"{method} {path}")
        mirror.compare(f"{method} {path}")
    routes = {watcher.route for url, watcher in watchers.items() if url not in unindexed}
    assert len(routes) > 60 and accepted > 45, f"only {len(routes)} routes and {accepted} writes"
    mirror.check_types()
    return f"{len(routes)} routes, {accepted} of {len(planned)} writes accepted"
