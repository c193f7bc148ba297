"""Intentions."""

from __future__ import annotations

import re

from basics import (
    SPREADS,
    soon,
    want,
)
from cluster import Mesh
from job_files import job, service


def deny_takes_effect(m: Mesh) -> None:
    """A deny stops one caller within seconds and no other, the sidecar's log names both sides, and removing
    it lets the caller in."""
    m.up()
    m.run(job("shop", service("shop", ["api"]), "n1"))
    web, shop = m.pair(), m.deployed("shop")[0]
    path = m.intend("web", "api", "deny")
    m.must_be_denied(web, "api", "a denied caller")
    shop.must_reach("api", when="for a caller that is not denied")
    m.must("DELETE", path)
    web.must_reach("api", when="after the intention was deleted")
    logs = f"/v1/client/fs/logs/{m.allocs('api')[0].id}?task=connect-proxy-api&plain=true&origin=start&type="
    lines = "\n".join(str(m.raw("GET", logs + kind)[1]) for kind in ("stdout", "stderr")).splitlines()
    want(
        any(re.search("(?i)den(y|ied)", line) and "web" in line and "api" in line for line in lines),
        "the log of api's sidecar does not say who was denied",
    )


def precedence(m: Mesh) -> None:
    """Intentions are listed and matched by precedence, and `check` and `authorize` agree with that."""
    m.up(nodes=1)

    def allowed(source: str, destination: str) -> bool:
        checked = m.must("GET", f"/v1/connect/intentions/check?source={source}&destination={destination}")["Allowed"]
        body = {"Target": destination, "ClientCertURI": m.uri(source), "ClientCertSerial": "01"}
        want(
            soon(lambda: m.must("POST", "/v1/agent/connect/authorize", body)["Authorized"] == checked, SPREADS),
            f"check and authorize differ for {source} => {destination}",
        )
        return bool(checked)

    want(allowed("web", "api"), "without intentions and access control, a connection is denied")
    rules = [("*", "*", "deny"), ("web", "*", "allow"), ("*", "db", "deny"), ("api", "db", "allow")]
    paths = [m.intend(*rule) for rule in rules]
    listed = [
        (one["SourceName"], one["DestinationName"], one["Precedence"])
        for one in m.must("GET", "/v1/connect/intentions")
    ]
    want(listed == [("api", "db", 9), ("*", "db", 8), ("web", "*", 6), ("*", "*", 5)], f"the list is {listed}")
    matched = [
        one["Precedence"] for one in m.must("GET", "/v1/connect/intentions/match?by=destination&name=api")["api"]
    ]
    want(matched == [6, 5], f"the intentions that match api have the precedences {matched}")
    verdicts = [allowed(*pair) for pair in (("api", "db"), ("web", "db"), ("web", "api"), ("db", "api"))]
    want(verdicts == [True, False, True, False], f"the verdicts are {verdicts}")
    for body in (
        {"SourceName": "api", "DestinationName": "db", "Action": "deny"},
        {"SourceName": "a", "DestinationName": "b", "Action": "maybe"},
        {"SourceName": "we*", "DestinationName": "b", "Action": "deny"},
    ):
        want(m.consul("POST", "/v1/connect/intentions", body)[0] >= 400, f"{body} is accepted")
    m.must("PUT", paths[3], {"SourceName": "api", "DestinationName": "db", "Action": "deny", "SourceType": "consul"})
    want(m.must("GET", paths[3])["Action"] == "deny" and not allowed("api", "db"), "an update has no effect")
    m.must("DELETE", paths[3])
    want(m.consul("GET", paths[3])[0] >= 400, "a deleted intention can be read")


def intentions_by_name(m: Mesh) -> None:
    """The forms of Consul 1.9 and later, `exact` and the entry `service-intentions`, show and change the same
    intentions."""
    m.up()
    web, exact = m.pair(), "/v1/connect/intentions/exact?source=web&destination=api"
    want(m.must("PUT", exact, {"Action": "deny"}) is True, "PUT exact does not answer true")
    m.must_be_denied(web, "api", "a caller that `exact` denies")
    sources = [(one["Name"], one["Action"]) for one in m.must("GET", "/v1/config/service-intentions/api")["Sources"]]
    want(sources == [("web", "deny")], f"the entry has the sources {sources}")
    m.must(
        "PUT",
        "/v1/config",
        {
            "Kind": "service-intentions",
            "Name": "api",
            "Sources": [{"Name": "*", "Action": "deny"}, {"Name": "web", "Action": "allow"}],
        },
    )
    web.must_reach("api", when="after the entry allowed it")
    want(m.must("GET", exact)["Action"] == "allow", "`exact` does not show what the entry has set")
    m.must("DELETE", exact)
    m.must_be_denied(web, "api", "a caller that the entry's wildcard denies")
    m.must("DELETE", "/v1/config/service-intentions/api")
    web.must_reach("api", when="after the entry was deleted")
