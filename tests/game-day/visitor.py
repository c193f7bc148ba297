"""Visitors outside the cluster, who write and read numbered rows. The shop's does that over HTTPS."""

import http.client
import itertools
import socket
import ssl
import threading
import time
from dataclasses import dataclass

HOST = "shop.example.com"
CONNECT_SECONDS = 2
RESPONSE_SECONDS = 15
# A site serves again when all requests of about this time have succeeded.
GOOD_SECONDS = 10


class BadResponse(OSError):
    """The site has accepted the connection, and has not done what was asked."""


@dataclass(frozen=True)
class Request:
    began: float
    ended: float
    # It is empty if the request has succeeded.
    error: str
    # The first address has not taken the request.
    was_diverted: bool


class Visitor(threading.Thread):
    """Takes its `addresses` in turn. It tries another after any error but `BadResponse`."""

    pause_seconds = 0.5
    # The jobs that serve it, unless it is the shop's.
    jobs: frozenset[str] = frozenset()

    def __init__(self, name: str) -> None:
        super().__init__(name=name, daemon=True)
        self.addresses: list[str] = []
        self.requests: list[Request] = []
        self.acknowledged: set[int] = set()
        self.lost: set[int] = set()
        # While a chore restarts an only instance that this visitor needs, its requests may fail.
        self.excused: list[tuple[float, float]] = []

    def run(self) -> None:
        for number in itertools.count(1):
            self.requests.append(self._visit(number))
            time.sleep(self.pause_seconds)

    def since(self, moment: float) -> list[Request]:
        return [request for request in self.requests if request.began >= moment]

    def errors_since(self, moment: float) -> list[str]:
        return [request.error for request in self.since(moment) if request.error]

    def is_served(self, since: float) -> bool:
        """Whether every address has served the last requests, all of which began after that moment."""
        count = round(GOOD_SECONDS / self.pause_seconds)
        last = self.since(since)[-count:]
        return len(last) == count and not any(request.error or request.was_diverted for request in last)

    def is_excused(self, began: float, ended: float) -> bool:
        return any(began <= end and start <= ended for start, end in self.excused)

    def _visit(self, number: int) -> Request:
        began = time.monotonic()
        addresses = self.addresses
        errors = []
        for attempt in range(len(addresses)):
            address = addresses[(number + attempt) % len(addresses)]
            try:
                self._write_or_read(address, number)
            except BadResponse as error:
                return Request(began, time.monotonic(), str(error), attempt > 0)
            except OSError as error:
                errors.append(f"{address}: {error}")
                continue
            return Request(began, time.monotonic(), "", attempt > 0)
        return Request(began, time.monotonic(), f"no address takes the request: {'; '.join(errors)}", True)

    def _write_or_read(self, address: str, number: int) -> None:
        raise NotImplementedError


class ShopVisitor(Visitor):
    """It tries another address only when it cannot connect, and so repeats no request."""

    def __init__(self, trust: ssl.SSLContext) -> None:
        super().__init__("shop")
        self.trust = trust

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

    def _write_or_read(self, address: str, number: int) -> None:
        if number % 5:
            self.page(address, path=f"/orders/{number}", method="POST")
            self.acknowledged.add(number)
        else:
            rows = self.page(address, path="/orders").split()
            self.lost |= self.acknowledged - {int(row) for row in rows if row.isdigit()}
