"""A kept connection to the agent. `http.client` would take half of a check's processor time to parse headers."""

import json
import socket
from collections import namedtuple
from urllib.parse import urlsplit

from rig.wait import PATIENCE_SECONDS

Answer = namedtuple("Answer", "status index token body")


class Connection:
    def __init__(self, address, token):
        self.address, self.token, self.socket = urlsplit(address), token, None

    def send(self, method, path, body=None):
        if not self.socket:
            self.socket = socket.create_connection((self.address.hostname, self.address.port), PATIENCE_SECONDS)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.file = self.socket.makefile("rb")
        data = b"" if body is None else json.dumps(body).encode()
        headers = f"Host: {self.address.netloc}\r\nX-Nomad-Token: {self.token}\r\nContent-Length: {len(data)}\r\n"
        self.socket.sendall(f"{method} {path} HTTP/1.1\r\n{headers}\r\n".encode() + data)

    def chunks(self):
        while size := int(self.file.readline(), 16):
            yield self.file.read(size + 2)[:-2]
        self.file.readline()

    def receive(self):
        """The answer to the last request. Raises `TimeoutError` when the patience is over."""
        if not (first := self.file.readline()):
            raise ConnectionError("the agent has closed the connection without an answer")
        headers = {}
        while line := self.file.readline().decode().strip():
            name, _, value = line.partition(":")
            headers[name.lower()] = value.strip()
        is_chunked = headers.get("transfer-encoding") == "chunked"
        body = b"".join(self.chunks()) if is_chunked else self.file.read(int(headers.get("content-length", 0)))
        if headers.get("connection") == "close":
            self.socket = None
        is_json = body and headers.get("content-type", "").startswith("application/json")
        body, index = json.loads(body) if is_json else body.decode(errors="replace"), headers.get("x-nomad-index")
        return Answer(int(first.split()[1]), index and int(index), headers.get("x-nomad-nexttoken"), body)
