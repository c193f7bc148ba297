"""Proxies that log in to a real Consul with ACLs."""

from __future__ import annotations

import os
import subprocess
import sys

from basics import OUTSIDE, SPREADS, Json, ask, good, need, peer, soon, want, write
from cluster import Mesh

CONSUL = """disable_update_check = true
acl { enabled = true  default_policy = "deny"  tokens { master = "root" } }
"""
AGENTS = f"""consul {{
  address        = "{OUTSIDE}:8500"
  token          = "root"
  auto_advertise = false
  service_identity {{}}
}}
"""
# A blocking query of the proxy may last a minute before Consul refuses the next.
NEW_LOGIN_SECONDS = 120


def consul(method: str, path: str, body: Json = None) -> tuple[int, Json]:
    return ask(OUTSIDE, 8500, method, f"/v1/{path}", body, X_Consul_Token="root")


def logins() -> list[str]:
    tokens = good("the tokens", consul("GET", "acl/tokens"))
    return [token["AccessorID"] for token in tokens if token.get("AuthMethod")]


def intend(source: str, action: str) -> None:
    intention = {"SourceName": source, "DestinationName": "api", "Action": action, "SourceType": "consul"}
    good("the intention", consul("POST", "connect/intentions", intention))


def lost_token(m: Mesh) -> None:
    """When Consul has lost the tokens of proxies, they log in again and follow its intentions."""
    m.more = AGENTS
    m.up()
    flags = f"-dev -bind {OUTSIDE} -client {OUTSIDE} -log-level warn -config-file {write(m.dir + '/c.hcl', CONSUL)}"
    subprocess.Popen([peer("consul-1.8"), "agent", *flags.split()], stdout=sys.stderr)
    need(lambda: consul("GET", "acl/tokens")[0] == 200, "Consul")
    setup = [m.program, "setup", "consul", "-y", f"-jwks-url=http://{m.via.ip}:4646/.well-known/jwks.json"]
    env = os.environ | {"CONSUL_HTTP_ADDR": f"{OUTSIDE}:8500", "CONSUL_HTTP_TOKEN": "root"}
    subprocess.run(setup, env=env, check=True)
    intend("*", "allow")
    web = m.pair()

    lost = logins()
    want(lost, "no service has logged in")
    for accessor in lost:
        good("the deletion", consul("DELETE", f"acl/token/{accessor}"))
    intend("other", "deny")
    want(soon(lambda: len(logins()) == len(lost), NEW_LOGIN_SECONDS), "a service has not logged in again")
    want(soon(lambda: web.reaches("api"), SPREADS), "the call fails after the new logins")
    intend("web", "deny")
    want(soon(lambda: not web.reaches("api"), SPREADS), "an intention has no effect after the new logins")
