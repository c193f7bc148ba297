"""A log sink for OTLP over HTTP, at the address that the example shop names. It counts the lines that it accepts."""

import threading
from collections import Counter
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import BytesIO
from typing import NamedTuple

VARINT, FIXED_64, DELIMITED, FIXED_32 = 0, 1, 2, 5


class Line(NamedTuple):
    alloc: str
    task: str
    text: str


def varint(stream: BytesIO) -> int:
    byte = stream.read(1)[0]
    return byte if byte < 0x80 else byte & 0x7F | varint(stream) << 7


def fields(message: bytes, number: int, *below: int) -> Iterator[bytes]:
    """The values at a path of field numbers. `tests/logs` checks the encoding with OTLP's own definitions."""
    stream = BytesIO(message)
    while stream.tell() < len(message):
        found, wire_type = divmod(varint(stream), 8)
        if wire_type == VARINT:
            varint(stream)
            continue
        value = stream.read(varint(stream) if wire_type == DELIMITED else {FIXED_64: 8, FIXED_32: 4}[wire_type])
        if found == number:
            yield from fields(value, *below) if below else [value]


def text(message: bytes, *path: int) -> str:
    return b"".join(fields(message, *path)).decode()


def decode(request: bytes) -> Iterator[Line]:
    for resource_logs in fields(request, 1):
        labels = {text(pair, 1): text(pair, 2, 1) for pair in fields(resource_logs, 1, 1)}
        for record in fields(resource_logs, 2, 2):
            yield Line(labels["service.instance.id"], labels["nomad.task"], text(record, 5, 1).strip())


class Handler(BaseHTTPRequestHandler):
    server: "Sink"

    def do_POST(self) -> None:
        length = int(self.headers["content-length"])
        request = self.rfile.read(length)
        if len(request) < length or not self.server.is_awake.is_set():
            self.server.is_awake.wait()
            return
        self.server.accept(request)
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: 0\r\n\r\n")


class Sink(ThreadingHTTPServer):
    """While `is_awake` is cleared, requests hang, and are then dropped without a response."""

    PORT = 4318

    def __init__(self) -> None:
        super().__init__(("10.0.0.100", self.PORT), Handler)
        self.is_awake = threading.Event()
        self.is_awake.set()
        self._lines: Counter[Line] = Counter()
        self._lock = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def accept(self, request: bytes) -> None:
        with self._lock:
            self._lines.update(decode(request))

    def lines(self) -> Counter[Line]:
        with self._lock:
            return self._lines.copy()
