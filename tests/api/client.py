"""A client of the agent under test, with its OpenAPI document."""

import http.client
import json
import socket
import time
from collections import namedtuple
from urllib.parse import urlsplit

PATIENCE_SECONDS = 30
Answer = namedtuple("Answer", "status index token body")


def read(response):
    body = response.read()
    is_json = body and response.getheader("Content-Type", "").startswith("application/json")
    index = response.getheader("X-Nomad-Index")
    body = json.loads(body) if is_json else body.decode(errors="replace")
    return Answer(response.status, index and int(index), response.getheader("X-Nomad-NextToken"), body)


class Client:
    def __init__(self, address, token):
        self.host, self.token = urlsplit(address).netloc, token
        self.connection = None
        self.document = self.get("/v1/openapi.json")
        self.faults = {}

    def fault(self, kind, example):
        """Keeps the first example of each kind."""
        self.faults.setdefault(kind, example)

    def send(self, method, path, body=None, connection=None):
        connection = connection or http.client.HTTPConnection(self.host, timeout=PATIENCE_SECONDS)
        data = None if body is None else json.dumps(body)
        connection.request(method, path, data, {"X-Nomad-Token": self.token})
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def ask(self, method, path, body=None):
        self.connection = self.send(method, path, body, self.connection)
        return read(self.connection.getresponse())

    def must(self, method, path, body=None):
        answer = self.ask(method, path, body)
        assert answer.status < 300, f"{method} {path}: {answer.body}"
        return answer.body

    def get(self, path):
        return self.must("GET", path)

    def put(self, path, body=None):
        return self.must("PUT", path, body)

    def resolved(self, schema):
        """A schema without its reference and its alternative `null`."""
        if "$ref" in schema:
            _, _, section, name = schema["$ref"].split("/")
            return self.resolved(self.document["components"][section][name])
        return self.resolved(schema["anyOf"][0]) if "anyOf" in schema else schema

    def readable_routes(self):
        """Each path that takes GET, with the types of its query parameters by name."""
        for path, methods in self.document["paths"].items():
            if "get" in methods:
                given = map(self.resolved, methods["get"].get("parameters", []))
                yield path, {one["name"]: one["schema"].get("type") for one in given if one["in"] == "query"}


def eventually(attempt):
    """The first true result, or the last one when the patience is over."""
    end = time.monotonic() + PATIENCE_SECONDS
    while not (result := attempt()) and time.monotonic() < end:
        time.sleep(0.05)
    return result
