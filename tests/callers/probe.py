"""Calls ports, and prints for each how far the caller gets. Usage: probe.py UID SOURCE TARGETS

It runs in the caller's network namespace. TARGETS is JSON: a list of [protocol, address, port]. An empty SOURCE lets
the kernel choose the caller's address.
"""

# The user of a task may not be allowed to read Python's files, so everything is loaded before the change of user.
import encodings.idna  # noqa: F401
import json
import os
import socket
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from concurrent.futures import thread as _  # noqa: F401

# From the least to the most open.
OUTCOMES = NO, CERTIFICATE, TOKEN, YES = ("no", "certificate", "token", "yes")
# A dropped packet gets no response, so only this time tells that a port is closed.
SECONDS = 2
HTTP2 = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
QUESTION = b"\0\1\0\0\0\1\0\0\0\0\0\0\6consul\0\0\6\0\1"
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


def exchange(
    source: str, target: tuple[str, int], message: bytes, kind: int = socket.SOCK_STREAM, tls: bool = False
) -> bytes:
    """The response to a message, as far as its first pieces show it. It is empty if there is none."""
    try:
        with socket.socket(type=kind) as plain:
            plain.settimeout(SECONDS)
            plain.bind((source, 0))
            plain.connect(target)
            with TLS.wrap_socket(plain) if tls else plain as link:
                link.sendall(message)
                return link.makefile("rb").read() if message.startswith(b"GET") else link.recv(4096)
    except ssl.SSLError as error:
        return b"certificate required" if "CERTIFICATE_REQUIRED" in str(error) else b""
    except OSError:
        return b""


def of_http(source: str, target: tuple[str, int], path: str) -> str:
    request = f"GET {path} HTTP/1.0\r\nHost: {target[0]}\r\n\r\n".encode()
    response = exchange(source, target, request)
    if b"HTTP request to an HTTPS server" in response:
        response = exchange(source, target, request, tls=True)
    if not response or b"trusted_" in response:
        return NO
    if response == b"certificate required":
        return CERTIFICATE
    return TOKEN if response.split()[1] == b"403" else YES


def of_rpc(source: str, target: tuple[str, int]) -> str:
    if response := exchange(source, target, HTTP2):
        return NO if b"trusted_" in response or response.startswith(b"HTTP/") else YES
    response = exchange(source, target, HTTP2, tls=True)
    return {b"": NO, b"certificate required": CERTIFICATE}.get(response, YES)


def outcome(source: str, protocol: str, address: str, port: int) -> str:
    target = (address, port)
    if protocol == "rpc":
        return of_rpc(source, target)
    if protocol == "dns/udp":
        return YES if exchange(source, target, QUESTION, socket.SOCK_DGRAM) else NO
    if protocol == "dns/tcp":
        return YES if exchange(source, target, len(QUESTION).to_bytes(2, "big") + QUESTION) else NO
    return of_http(source, target, "/v1/catalog/services" if protocol == "consul" else "/v1/jobs")


if __name__ == "__main__":
    uid, source, targets = int(sys.argv[1]), sys.argv[2], json.loads(sys.argv[3])
    os.setuid(uid)
    with ThreadPoolExecutor(64) as pool:
        print(json.dumps(list(pool.map(lambda target: outcome(source, *target), targets))))
