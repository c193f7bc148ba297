"""A client of the agent under test, with its OpenAPI document."""

import functools

from changes import Cluster
from connection import Connection


class Client:
    def __init__(self, address, token):
        self.address, self.token = address, token
        self.connection, self.cluster = Connection(address, token), Cluster(address, token)
        self.document = self.get("/v1/openapi.json")
        self.faults = {}

    def fault(self, kind, example):
        """Keeps the first example of each kind."""
        self.faults.setdefault(kind, example)

    def send(self, method, path, body=None, connection=None):
        """Returns the connection on which the answer will come. Without one, it opens a new one."""
        connection = connection or Connection(self.address, self.token)
        connection.send(method, path, body)
        return connection

    def ask(self, method, path, body=None):
        return self.send(method, path, body, self.connection).receive()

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

    @functools.cached_property
    def readable_routes(self):
        """Each path that takes GET, with the types of its query parameters by name."""
        routes = []
        for path, methods in self.document["paths"].items():
            if "get" in methods:
                given = map(self.resolved, methods["get"].get("parameters", []))
                routes.append((path, {one["name"]: one["schema"].get("type") for one in given if one["in"] == "query"}))
        return routes
