"""The visitors of the second site, who call its services from the private network."""

import base64
import http.client
import json
import socket
import time
from contextlib import closing
from typing import Any

from visitor import CONNECT_SECONDS, RESPONSE_SECONDS, BadResponse, Visitor

ETCD_PORT, REDIS_PORT, FILES_PORT = 2379, 6379, 8000
# A member without a quorum does not refuse a request, but lets it wait.
MEMBER_SECONDS = 3
# An item that has no result after this time makes the reads fail.
WORK_SECONDS = 30
# In the order in which an item passes them, so that one which moves is still seen.
LISTS = ("items", "taken-0", "taken-1")


def call(address: str, port: int, path: str, seconds: float, body: str | None = None) -> str:
    with closing(http.client.HTTPConnection(address, port, CONNECT_SECONDS)) as connection:
        try:
            connection.connect()
            connection.sock.settimeout(seconds)
            connection.request("GET" if body is None else "POST", path, body)
            response = connection.getresponse()
            text = response.read().decode()
        except http.client.HTTPException as error:
            raise OSError(f"port {port}: {error!r}") from error
    if response.status != 200:
        raise OSError(f"port {port}: {response.status} {text.strip()}")
    return text


def etcd(address: str, verb: str, keys: dict[str, str], **options: bool) -> Any:
    encoded = {name: base64.b64encode(key.encode()).decode() for name, key in keys.items()}
    return json.loads(call(address, ETCD_PORT, f"/v3/kv/{verb}", MEMBER_SECONDS, json.dumps(encoded | options)))


def redis(address: str, command: str) -> list[str]:
    """Returns the strings of the reply, which must be a number or a list."""
    with socket.create_connection((address, REDIS_PORT), CONNECT_SECONDS) as stream, stream.makefile() as reply:
        stream.settimeout(RESPONSE_SECONDS)
        stream.sendall(f"{command}\r\n".encode())
        first = reply.readline().strip()
        if not first.startswith((":", "*")):
            raise BadResponse(f"{address}: Redis says {first!r}")
        lines = [reply.readline() for _ in range(2 * int(first[1:]) if first[0] == "*" else 0)]
    if not all(line.endswith("\n") for line in lines):
        raise BadResponse(f"{address}: the reply of Redis breaks off")
    return [line.strip() for line in lines[1::2]]


class QuorumVisitor(Visitor):
    """Like etcd's own client, it repeats a request at the next member. A request fails if all three fail it."""

    jobs = frozenset({"etcd"})

    def __init__(self) -> None:
        super().__init__("quorum")

    def _write_or_read(self, address: str, number: int) -> None:
        if number % 20:
            etcd(address, "put", {"key": f"rows/{number}"})
            self.acknowledged.add(number)
        else:
            rows = etcd(address, "range", {"key": "rows/", "range_end": "rows0"}, keys_only=True).get("kvs", [])
            self.lost |= self.acknowledged - {int(base64.b64decode(row["key"]).removeprefix(b"rows/")) for row in rows}


class QueueVisitor(Visitor):
    """It gives the workers items, and looks for their results in `files`. Its one address has both services."""

    pause_seconds = 1
    jobs = frozenset({"queue", "worker", "files"})

    def __init__(self) -> None:
        super().__init__("queue")
        self._given: dict[int, float] = {}

    def _write_or_read(self, address: str, number: int) -> None:
        if number % 2:
            redis(address, f"RPUSH items {number}")
            self._given[number] = time.monotonic()
            self.acknowledged.add(number)
            return
        waiting = {int(item) for name in LISTS for item in redis(address, f"LRANGE {name} 0 -1") if item.isdigit()}
        listing = call(address, FILES_PORT, "/cgi-bin/files", RESPONSE_SECONDS)
        # This server gives no length, so only the last line's end shows that the list is whole.
        if not listing.endswith("\n"):
            raise BadResponse(f"{address}: the list of files breaks off")
        undone = self.acknowledged - {int(name) for name in listing.split() if name.isdigit()}
        self.lost |= undone - waiting
        if late := [item for item in undone & waiting if time.monotonic() - self._given[item] > WORK_SECONDS]:
            raise BadResponse(f"no worker has done item {min(late)} within {WORK_SECONDS} s")
