"""A visitor outside the cluster, who writes and reads numbered rows over HTTPS."""

import http.client
import itertools
import socket
import ssl
import threading
import time
from dataclasses import dataclass

HOST = "shop.example.com"
PAUSE_SECONDS = 0.5
CONNECT_SECONDS = 2
RESPONSE_SECONDS = 15


class BadResponse(OSError):
    """The site has accepted the connection, and has not responded with the status 200."""


@dataclass(frozen=True)
class Request:
    began: float
    ended: float
    # It is empty if the request has succeeded.
    error: str
    # The first address has not accepted the connection.
    was_diverted: bool


class Visitor(threading.Thread):
    """Takes the host's `addresses` in turn. It tries another only when it cannot connect, and repeats no request."""

    def __init__(self, trust: ssl.SSLContext) -> None:
        super().__init__(daemon=True)
        self.trust = trust
        self.addresses: list[str] = []
        self.requests: list[Request] = []
        self.acknowledged: set[int] = set()
        self.lost: set[int] = set()

    def run(self) -> None:
        for number in itertools.count(1):
            self.requests.append(self._visit(number))
            time.sleep(PAUSE_SECONDS)

    def since(self, moment: float) -> list[Request]:
        return [request for request in self.requests if request.began >= moment]

    def page(self, address: str, host: str = HOST, path: str = "/", method: str = "GET") -> str:
        with socket.create_connection((address, 443), CONNECT_SECONDS) as stream:
            stream.settimeout(RESPONSE_SECONDS)
            stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection = http.client.HTTPConnection(host)
            try:
                connection.sock = self.trust.wrap_socket(stream, server_hostname=host)
                connection.request(method, path)
                response = connection.getresponse()
                body = response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                raise BadResponse(f"{address}: {error!r}") from error
            finally:
                connection.close()
        if response.status != 200:
            raise BadResponse(f"{address}: {response.status} {body.strip()}")
        return body

    def _visit(self, number: int) -> Request:
        began = time.monotonic()
        addresses = self.addresses
        for attempt in range(len(addresses)):
            try:
                self._write_or_read(addresses[(number + attempt) % len(addresses)], number)
            except BadResponse as error:
                return Request(began, time.monotonic(), str(error), attempt > 0)
            except OSError:
                continue
            return Request(began, time.monotonic(), "", attempt > 0)
        return Request(began, time.monotonic(), "no address accepts a connection", True)

    def _write_or_read(self, address: str, number: int) -> None:
        if number % 5:
            self.page(address, path=f"/orders/{number}", method="POST")
            self.acknowledged.add(number)
        else:
            rows = self.page(address, path="/orders").split()
            self.lost |= self.acknowledged - {int(row) for row in rows if row.isdigit()}
