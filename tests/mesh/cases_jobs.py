"""Job files and the catalogue."""

from __future__ import annotations

from basics import (
    APP_PORT,
    UPSTREAM,
    good,
    soon,
    want,
)
from cluster import Mesh
from job_files import EXPOSED, job, service


def stored_job(m: Mesh) -> None:
    """The stored job has Nomad's task and port for the sidecar, and the same job again is no new version."""
    m.up(nodes=1)
    text = job("api", service("api", ["db"], more=EXPOSED))
    m.run(text)
    stored = m.get("/v1/job/api")
    group = stored["TaskGroups"][0]
    added = [(one["Name"], one["Kind"], one["Lifecycle"]) for one in group["Tasks"] if one["Name"] != "app"]
    want(
        added == [("connect-proxy-api", "connect-proxy:api", {"Hook": "prestart", "Sidecar": True})],
        f"the added tasks are {added}",
    )
    ports = {port["Label"]: port["To"] for port in group["Networks"][0]["DynamicPorts"]}
    label = group["Services"][0]["Checks"][0]["PortLabel"]
    want(
        label.startswith("svc_api_ck_") and ports == {"connect-proxy-api": -1, label: -1},
        f"the ports are {ports}, the check's is {label!r}",
    )
    m.run(text)
    m.put("/v1/jobs", {"Job": stored})
    want(
        m.get("/v1/job/api")["Version"] == 0,
        "registering the same file, or the job as it was read, makes a new version",
    )


def invalid_jobs(m: Mesh) -> None:
    """What cannot work is refused in Nomad's words."""
    m.up(nodes=1)
    m.run(job("valid", service("valid")))
    for words, text in {
        'uses network mode "host"': job("a", service("a"), mode="host"),
        "must not contain uppercase characters": job("a", service("Api")),
        "using same address for upstreams": job("a", service("a", ["x"]) + service("b", ["y"])),
        "provider nomad cannot include Connect blocks": job("a", service("a", more='provider = "nomad"')),
        "must be exclusively native": job("a", service("a", connect="native = true")),
        "requires use of sidecar_proxy": job(
            "a", f'service {{\n name = "a"\n port = "p"\n{EXPOSED}\n}}', ports='port "p" {}'
        ),
    }.items():
        status, answer = m.register(text)
        want(status >= 400 and words in str(answer), f"expected a refusal with {words!r}, got {status} {answer}")


def unbuilt_is_named(m: Mesh) -> None:
    """What is not built is refused by its name. It is never accepted and ignored."""
    m.up(nodes=1)
    m.run(job("valid", service("valid")))
    upstream = 'upstreams {{\n destination_name = "x"\n local_bind_port = 9000\n {}\n}}'.format
    for key, text in {
        "destination_peer": service("a", proxy=upstream('destination_peer = "partner"')),
        "destination_type": service("a", proxy=upstream('destination_type = "prepared_query"')),
        "gateway": 'service {\n name = "a"\n port = "p"\n connect {\n gateway {\n mesh {}\n}\n}\n}',
    }.items():
        status, answer = m.register(job("a", text, ports='port "p" {}'))
        want(status >= 400 and key in str(answer), f"a job with {key} gets {status} {answer}")
    rule = {"Name": "web", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}]}
    status, answer = m.consul("PUT", "/v1/config", {"Kind": "service-intentions", "Name": "api", "Sources": [rule]})
    want(status >= 400 and "Permissions" in str(answer), f"an intention with HTTP rules gets {status} {answer}")


def catalogue(m: Mesh) -> None:
    """Each sidecar is a service of the kind connect-proxy, with its service's tags or its own, and leaves
    with its job."""
    m.up()
    m.pair(
        job("api", service("api", more='tags = ["one"]'), "n2"),
        job("web", service("web", ["api"], more='tags = ["two"]', sidecar='tags = ["own"]'), "n1"),
    )
    names = m.must("GET", "/v1/catalog/services")
    tags = {name: names.get(name) for name in ("api", "api-sidecar-proxy", "web", "web-sidecar-proxy")}
    want(list(tags.values()) == [["one"], ["one"], ["two"], ["own"]], f"the catalogue has {tags}")
    want(
        m.sidecar("api") == m.port(m.allocs("api")[0], "connect-proxy-api"),
        "the sidecar's address is not that of its port",
    )
    found = m.must("GET", "/v1/health/connect/web")[0]["Service"]
    facts = (
        found["Kind"],
        found["Service"],
        found["Proxy"]["DestinationServiceName"],
        found["Proxy"]["LocalServicePort"],
        [(up["DestinationName"], up["LocalBindPort"]) for up in found["Proxy"]["Upstreams"]],
    )
    want(
        facts == ("connect-proxy", "web-sidecar-proxy", "web", APP_PORT, [("api", UPSTREAM)]),
        f"health/connect/web says {facts}",
    )
    want(
        [one["ServiceName"] for one in m.must("GET", "/v1/catalog/connect/api")] == ["api-sidecar-proxy"],
        "catalog/connect/api lacks the sidecar",
    )
    good("stop", m.raw("DELETE", "/v1/job/api"))
    want(
        soon(lambda: m.must("GET", "/v1/health/connect/api") == [], 30),
        "the sidecar stays in the catalogue after its job has stopped",
    )
