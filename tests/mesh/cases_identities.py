"""Certificates, and who gets them."""

from __future__ import annotations

import socket
import ssl
import uuid

from basics import (
    Json,
    need,
    sh,
    sleep,
    spawn,
    want,
)
from cluster import Mesh
from job_files import job, service
from traffic import Who, line_of, who


def no_plaintext(m: Mesh) -> None:
    """What two tasks send each other cannot be read on the wire between their nodes."""
    m.up()
    web, frames, word = m.pair(), [], uuid.uuid4().hex.encode()
    tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
    tap.bind(("vn2", 0))

    def listen() -> None:
        while True:
            frames.append(tap.recv(1 << 17))

    spawn(listen)
    with web.dial() as link:
        link.sendall(b"ECHO\n")
        for _ in range(20):
            link.sendall(word * 30 + b"\n")
            want(line_of(link).encode() == word * 30 + b"\n", "the echo differs")
    need(lambda: sum(map(len, frames)) > 2 * 20 * 30 * len(word), "the traffic in the capture", 5)
    want(not any(word in frame for frame in list(frames)), "the payload is on the wire in the clear")


def certificates(m: Mesh) -> None:
    """Roots and leaves have Consul's form, and an ordinary TLS 1.2 or 1.3 client with a leaf reaches a sidecar."""
    m.up()
    m.pair()
    roots, leaf = m.roots(), m.must("GET", "/v1/agent/connect/ca/leaf/guest")
    want(
        [root["ID"] for root in roots["Roots"] if root["Active"]] == [roots["ActiveRootID"]],
        "not exactly one root is active",
    )
    want(
        m.must("GET", "/v1/connect/ca/roots")["ActiveRootID"] == roots["ActiveRootID"], "the two lists of roots differ"
    )
    want((leaf["Service"], leaf["ServiceURI"]) == ("guest", m.uri("guest")), f"the leaf is for {leaf['ServiceURI']}")
    address, guest = m.sidecar("api"), m.leaf("guest")
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        found = who(lambda version=version: m.tls(address, guest, version))
        want(isinstance(found, Who), f"a client with a leaf and {version.name} gets {found}")
    with m.tls(address, guest) as link:
        shown: Json = link.getpeercert()
    uris = [value for kind, value in shown["subjectAltName"] if kind == "URI"]
    want(uris == [m.uri("api")], f"the sidecar's certificate names {uris}")


def strangers(m: Mesh) -> None:
    """A client without TLS, without a certificate, or with one of another authority does not reach the task."""
    m.up()
    web = m.pair()
    address = m.port(m.allocs("api")[0], "connect-proxy-api")
    m.must_not_reach(lambda: socket.create_connection(address, 5), "api", "a client without TLS")
    m.must_not_reach(lambda: m.tls(address), "api", "a client without a certificate")
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1"
    sh(f"""cd {m.dir}; {new} -subj /CN=other -keyout ca.key -out ca.crt
           {new} -subj /CN=web -CA ca.crt -CAkey ca.key -keyout other.key -out other.crt \
                 -addext subjectAltName=URI:{m.uri("web")} \
                 -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=clientAuth
           cat other.crt other.key > other.pem""")
    m.must_not_reach(
        lambda: m.tls(address, m.dir + "/other.pem"), "api", "a client with a certificate of another authority"
    )
    want(isinstance(who(lambda: m.tls(address, m.leaf("web"))), Who), "the same client with a real leaf is refused too")
    web.must_reach("api", when="after the refusals")


def other_namespace(m: Mesh) -> None:
    """A job in another namespace that uses a service's name is refused, or gets neither its traffic nor its rights."""
    m.up()
    web = m.pair()
    m.put("/v1/namespace/other", {"Name": "other"})
    m.intend("*", "api", "deny")
    m.intend("web", "api", "allow")
    top = 'namespace = "other"'
    m.run(job("honest", service("honest"), "n2", top=top))
    for name in ("api", "web"):
        status, answer = m.register(job("twin-" + name, service(name, ["api"]), "n1", top=top))
        if status != 200:
            want(name in str(answer) and "namespace" in str(answer), f"the refusal does not say why: {status} {answer}")
            continue
        twin = m.deployed("twin-" + name, "other")[0]
        sleep(3)
        want(web.answerers() == {m.allocs("api")[0].id}, f"the other namespace's {name} gets or disturbs api's traffic")
        m.must_not_reach(twin.dial, "api", f"the other namespace's {name}")


def tokens(m: Mesh) -> None:
    """With access control, neither a caller without a token nor a reader gets a leaf or writes an intention."""
    m.up(nodes=1, acl=True)
    m.put("/v1/acl/policy/reader", {"Name": "reader", "Rules": 'namespace "default" { policy = "read" }'})
    reader = m.put("/v1/acl/token", {"Type": "client", "Policies": ["reader"]})["SecretID"]
    m.roots()
    m.leaf("api")
    path = m.intend("web", "api", "deny")
    for name, token in (("no token", ""), ("a reader's token", reader)):
        for method, where, body in (
            ("GET", "/v1/agent/connect/ca/leaf/api", None),
            ("DELETE", path, None),
            ("POST", "/v1/connect/intentions", {"SourceName": "x", "DestinationName": "api", "Action": "allow"}),
        ):
            status = m.consul(method, where, body, token)[0]
            want(status == 403, f"{method} {where} with {name} answers {status}")
