"""Ingress gateways."""

import socket
from functools import partial

from basics import SPREADS, soon, want
from cluster import Mesh
from job_files import job, service
from traffic import Who, who


def gateway_job(name: str, port: int, mode: str = "bridge", listener: str = "") -> str:
    ingress = f'ingress {{\nlistener {{\nport = {port}\n{listener}\nservice {{ name = "api" }}\n}}\n}}'
    text = f'service {{\nname = "{name}"\nport = "in"\nconnect {{\ngateway {{\n{ingress}\n}}\n}}\n}}'
    return job(name, text, tasks="# The proxy is the only task.", mode=mode, ports=f'port "in" {{ static = {port} }}')


def gateway(m: Mesh) -> None:
    """A call from outside passes a gateway, in a bridge and in the node's network, and a deny stops it."""
    m.up(nodes=1)
    m.run(job("api", service("api")), gateway_job("bridged", 8098), gateway_job("direct", 8099, "host"))
    for name, port in (("bridged", 8098), ("direct", 8099)):
        dial = partial(socket.create_connection, (m.n1.ip, port), 15)
        want(soon(lambda dial=dial: isinstance(who(dial), Who), 120), f"no call passes {name}: {m.stubs(name)}")
        m.intend(name, "api", "deny")
        soon(lambda dial=dial: not isinstance(who(dial), Who), SPREADS)
        m.must_not_reach(dial, "api", "a denied gateway")
        want(soon(lambda name=name: m.get(f"/v1/job/{name}/deployment")["Status"] == "successful", 120), "no success")
    for text, words in (
        (gateway_job("other", 80, listener='protocol = "http"'), "protocol"),
        (gateway_job("other", 80, "host").replace("static = 80", ""), "static = 80"),
    ):
        status, answer = m.register(text)
        want(status != 200 and words in answer, f"{status} {answer}")
