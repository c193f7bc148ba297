"""A mock in front of Pebble that adds what Pebble lacks of Let's Encrypt: its rate limits, and renewal information.

The limits are those of https://letsencrypt.org/docs/rate-limits/, and `replaces` follows RFC 9773. The mock checks no
signature, and passes on all that it does not refuse.
"""

import base64
import http.client
import json
import math
import re
import ssl
import threading
import time
from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from rig.machines import OUTSIDE, run
from rig.pebble import Pebble

PORT = 14001
HOUR, DAY = 3600, 86400
# Each limit is a bucket of so many tokens, which fills again within so many seconds.
LIMITS = {
    "new registrations from this IP address": (10, 3 * HOUR),
    "new orders from this account": (300, 3 * HOUR),
    "certificates for this registered domain": (50, 7 * DAY),
    "certificates for this exact set of identifiers": (5, 7 * DAY),
    "failed authorizations for this identifier": (5, HOUR),
}
ACCOUNTS, ORDERS, DOMAIN, DUPLICATES, FAILURES = LIMITS
# Let's Encrypt asks for six hours. This is the least that a client has to follow.
RENEWAL_PAUSE_SECONDS = 60

Response = tuple[int, dict[str, str], bytes]


class Problem(Exception):
    def __init__(self, status: int, kind: str, detail: str, retry_after: int = 0) -> None:
        self.status, self.kind, self.detail, self.retry_after = status, kind, detail, retry_after


@dataclass
class Certificate:
    host: str
    account: str
    window: tuple[float, float]
    is_replaced: bool = False
    questions: list[float] = field(default_factory=list)


@dataclass
class Order:
    """A request for an order, with the kind of its refusal if it got one."""

    host: str
    replaces: str
    is_exempt: bool = False
    refusal: str = ""


class LetsEncrypt(ThreadingHTTPServer):
    def __init__(self, pebble: Pebble) -> None:
        super().__init__((OUTSIDE, PORT), Handler)
        self.pebble = pebble
        self.flags = [f"-acme-directory=https://{OUTSIDE}:{PORT}/dir", f"-acme-ca-file={pebble.ca_file}"]
        self.orders: list[Order] = []
        # By their names in the renewal information, the oldest first.
        self.certificates: dict[str, Certificate] = {}
        # The validation of a host that begins with "hangs" never ends. These are the addresses of their challenges.
        self._hanging: dict[str, Any] = {}
        # While it is not 0, every request gets 503 with this Retry-After.
        self.overloaded_seconds = 0
        # How many nonces each address refuses in one row, once. Pebble refuses a few more by chance.
        self.bad_nonces = 0
        self._refused_nonces: Counter[str] = Counter()
        self._failed: set[str] = set()
        self._full_at: dict[tuple[str, str], float] = {}
        self._lock = threading.Lock()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pebble.ca_file, pebble.ca_file.with_suffix(".key"))
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def orders_of(self, suffix: str) -> list[Order]:
        return [order for order in self.orders if order.host.endswith(suffix)]

    def latest(self, host: str) -> tuple[str, Certificate]:
        return [(name, own) for name, own in list(self.certificates.items()) if own.host == host][-1]

    def spend(self, limit: str, key: str, tokens: int = 1) -> None:
        size, seconds = LIMITS[limit]
        self._full_at[limit, key] = max(self._full_at.get((limit, key), 0), time.time()) + tokens * seconds / size

    def refill(self) -> None:
        self._full_at.clear()

    def respond(self, request: "Handler", body: bytes) -> Response:
        try:
            with self._lock:
                return self._respond(request, body)
        except Problem as problem:
            headers = {"Content-Type": "application/problem+json", "Replay-Nonce": self._nonce()}
            headers |= {"Retry-After": str(problem.retry_after)} if problem.retry_after else {}
            kind = f"urn:ietf:params:acme:error:{problem.kind}"
            text = json.dumps({"type": kind, "detail": problem.detail, "status": problem.status})
            return problem.status, headers, text.encode()

    def _respond(self, request: "Handler", body: bytes) -> Response:
        path = request.path
        if self.overloaded_seconds:
            raise Problem(503, "rateLimited", "Service busy; retry later.", self.overloaded_seconds)
        if path.startswith("/renewal-info/"):
            return self._renewal_information(path.rsplit("/", 1)[1])
        if request.command != "POST":
            response = self._pass_on(request, body)
            where = {"renewalInfo": f"https://{OUTSIDE}:{PORT}/renewal-info"}
            return with_fields(response, where) if path == "/dir" else response
        if self._refused_nonces[path] < self.bad_nonces:
            self._refused_nonces[path] += 1
            raise Problem(400, "badNonce", "JWS has an invalid anti-replay nonce")
        head, payload = (json.loads(decoded(json.loads(body)[part]) or "{}") for part in ("protected", "payload"))
        if path == "/order-plz":
            return self._order(request, body, head["kid"], payload)
        if head["url"] in self._hanging:
            challenge = self._hanging[head["url"]] | {"status": "processing"}
            return 200, {"Replay-Nonce": self._nonce()}, json.dumps(challenge).encode()
        if path == "/sign-me-up" and not payload.get("onlyReturnExisting"):
            self._check(ACCOUNTS, request.client_address[0])
        status, _, text = response = self._pass_on(request, body)
        if path == "/sign-me-up" and status == 201:
            self.spend(ACCOUNTS, request.client_address[0])
        elif path.startswith("/authZ/") and status == 200:
            self._note_authorization(path, json.loads(text))
        elif path.startswith("/certZ/") and status == 200:
            self._note_certificate(head["kid"], text.decode())
        return response

    def _order(self, request: "Handler", body: bytes, account: str, payload: Any) -> Response:
        [identifier] = payload["identifiers"]
        order = Order(identifier["value"], payload.get("replaces", ""))
        try:
            self._admit(order, account)
        except Problem as problem:
            order.refusal = problem.kind
            self.orders.append(order)
            raise
        response = self._pass_on(request, body)
        if response[0] != 201:
            return response
        self.orders.append(order)
        if not order.is_exempt and not self._is_renewal(order.host):
            self.spend(ORDERS, account)
        return with_fields(response, {"replaces": order.replaces} if order.replaces else {})

    def _admit(self, order: Order, account: str) -> None:
        if order.replaces:
            earlier = self.certificates.get(order.replaces)
            if not earlier or earlier.host != order.host:
                raise Problem(400, "malformed", "`replaces` names no certificate with an identifier of this order")
            if earlier.account != account:
                raise Problem(403, "unauthorized", "another account has requested the certificate in `replaces`")
            if earlier.is_replaced:
                raise Problem(409, "alreadyReplaced", "the certificate in `replaces` has a replacement")
            order.is_exempt = earlier.window[0] <= time.time()
        if not order.is_exempt:
            self._check(DUPLICATES, order.host)
            self._check(FAILURES, order.host)
            if not self._is_renewal(order.host):
                self._check(ORDERS, account)
                self._check(DOMAIN, domain(order.host))

    def _check(self, limit: str, key: str) -> None:
        size, seconds = LIMITS[limit]
        pause = self._full_at.get((limit, key), 0) - time.time() - seconds + seconds / size
        if pause > 0:
            detail = f"too many {limit} ({size}), retry after {rfc3339(time.time() + pause)}"
            raise Problem(429, "rateLimited", detail, math.ceil(pause))

    def _is_renewal(self, host: str) -> bool:
        return any(own.host == host for own in self.certificates.values())

    def _note_authorization(self, path: str, authorization: Any) -> None:
        host = authorization["identifier"]["value"]
        if host.startswith("hangs"):
            self._hanging |= {challenge["url"]: challenge for challenge in authorization["challenges"]}
        if authorization["status"] == "invalid" and path not in self._failed:
            self._failed.add(path)
            self.spend(FAILURES, host)

    def _note_certificate(self, account: str, chain: str) -> None:
        words = "openssl x509 -noout -serial -ext authorityKeyIdentifier,subjectAltName".split()
        text = run(*words, stdin=chain)
        [host], [serial] = re.findall(r"DNS:(\S+)", text), re.findall(r"serial=(\w+)", text)
        [issuer] = re.findall(r"(?:[0-9A-F]{2}:){19}[0-9A-F]{2}", text)
        # The serial number is written as in DER, where a first bit of one would be a sign.
        parts = (issuer.replace(":", ""), "00" * (serial[0] >= "8") + serial)
        name = ".".join(base64.urlsafe_b64encode(bytes.fromhex(part)).decode().rstrip("=") for part in parts)
        order = [order for order in self.orders if order.host == host and not order.refusal][-1]
        if not order.is_exempt:
            self.spend(DUPLICATES, host)
            self.spend(DOMAIN, domain(host), int(not self._is_renewal(host)))
        if order.replaces:
            self.certificates[order.replaces].is_replaced = True
        self.certificates[name] = Certificate(host, account, (time.time() + 59 * DAY, time.time() + 61 * DAY))

    def _renewal_information(self, name: str) -> Response:
        if name not in self.certificates:
            raise Problem(404, "malformed", "Certificate not found")
        certificate = self.certificates[name]
        certificate.questions.append(time.time())
        window = dict(zip(("start", "end"), map(rfc3339, certificate.window), strict=True))
        return 200, {"Retry-After": str(RENEWAL_PAUSE_SECONDS)}, json.dumps({"suggestedWindow": window}).encode()

    def _pass_on(self, request: "Handler", body: bytes) -> Response:
        """Pebble makes its addresses from the header Host, so they lead back here."""
        return self._ask(request.command, request.path, body or None, dict(request.headers))

    def _nonce(self) -> str:
        return self._ask("HEAD", "/nonce-plz", None, {"User-Agent": "mock"})[1]["Replay-Nonce"]

    def _ask(self, method: str, path: str, body: bytes | None, headers: dict[str, str]) -> Response:
        context = ssl.create_default_context(cafile=self.pebble.ca_file)
        connection = http.client.HTTPSConnection(OUTSIDE, 14000, context=context, timeout=20)
        try:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            kept = ("Content-Type", "Location", "Replay-Nonce", "Retry-After", "Link")
            found = {name: value for name in kept if (value := response.getheader(name))}
            return response.status, found, response.read()
        finally:
            connection.close()


class Handler(BaseHTTPRequestHandler):
    server: LetsEncrypt
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        status, headers, body = self.server.respond(self, self.rfile.read(int(self.headers["Content-Length"] or 0)))
        self.send_response_only(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_HEAD = do_POST = do_GET


def with_fields(response: Response, fields: dict[str, str]) -> Response:
    status, headers, body = response
    return status, headers, json.dumps(json.loads(body) | fields).encode()


def decoded(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "==")


def domain(host: str) -> str:
    return ".".join(host.split(".")[-2:])


def rfc3339(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
