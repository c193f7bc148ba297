"""Connections."""

from __future__ import annotations

import hashlib
import os
import random
import socket

from basics import (
    APP_PORT,
    SPREADS,
    UPSTREAM,
    Wrong,
    ask,
    good,
    soon,
    want,
    write,
)
from cluster import Mesh
from job_files import EXPOSED, SCRIPT, job, service, task
from traffic import all_of


def across_nodes(m: Mesh) -> None:
    """An upstream leads to a task on another node, and the tasks get Nomad's variables for it."""
    m.up()
    web = m.pair(job("api", service("count-api"), "n2"), job("web", service("web", ["count-api"], port=""), "n1"))
    want(web.answerers() == {m.allocs("api")[0].id}, "not every request is answered")
    found = [web.env.get(f"NOMAD_UPSTREAM_{part}_count_api") for part in ("ADDR", "IP", "PORT")]
    want(
        found == [f"127.0.0.1:{UPSTREAM}", "127.0.0.1", str(UPSTREAM)],
        f"the variables NOMAD_UPSTREAM_*_count_api are {found}",
    )


def port_label(m: Mesh) -> None:
    """If the service's port is a label with `to`, the proxy delivers to that port."""
    m.up()
    m.pair(job("api", service("api", port="http"), "n2", ports=f'port "http" {{ to = {APP_PORT} }}'))


def half_close_and_bulk(m: Mesh) -> None:
    """32 MiB arrive whole in each direction, and the answer comes after the caller has closed its half."""
    m.up()
    web = m.pair()
    data = b"".join(random.Random(number).randbytes(1 << 20) for number in range(32))
    try:
        with web.dial() as link:
            link.sendall(b"SEND 32\n")
            got = all_of(link)
        want(got == data, f"{len(got)} of {len(data)} bytes came back, or other ones")
        with web.dial() as link:
            link.settimeout(120)
            link.sendall(b"SUM\n" + data)
            link.shutdown(socket.SHUT_WR)
            got = all_of(link)
    except OSError as error:
        raise Wrong(f"a transfer ends with {error!r}") from error
    want(got.decode() == hashlib.sha256(data).hexdigest(), f"after a half-close the answer is {got[:80]!r}")


def first_and_last_call(m: Mesh) -> None:
    """The upstream works for the first call of a prestart task, and for a call that a task makes 7 s after
    its stop signal."""
    m.up()
    m.run(job("api", service("api"), "n2"))
    m.deployed("api")
    tasks = task("first", "call", 'lifecycle { hook = "prestart" }') + task(more='kill_timeout = "25s"', FAREWELL="7")
    m.run(job("web", service("web", ["api"]), "n1", tasks=tasks))
    m.deployed("web")
    good("stop", m.raw("DELETE", "/v1/job/web"))
    soon(lambda: len(m.notes("web", "calls")) == 2, 45)
    calls = m.notes("web", "calls")
    want([line.split()[0] for line in calls] == ["api", "api"], f"the first and the last call got {calls}")


def sick_instance(m: Mesh) -> None:
    """Connections go to all healthy instances, and to none whose check fails."""
    m.up()
    web = m.pair(job("api", service("api", more=SCRIPT), count=2))
    sick, well = (alloc.id for alloc in m.allocs("api"))
    want(
        soon(lambda: web.answerers() == {sick, well}, SPREADS),
        f"two instances are healthy, and the answers come from {web.answerers()}",
    )
    write(f"{m.dir}/{sick}.sick", "")
    want(soon(lambda: web.answerers() == {well}, SPREADS + 5), "an instance whose check fails still gets connections")
    os.remove(f"{m.dir}/{sick}.sick")
    want(
        soon(lambda: web.answerers() == {sick, well}, SPREADS + 5), "an instance that has recovered gets no connections"
    )


def exposed_check(m: Mesh) -> None:
    """An exposed check reaches a task on loopback, and its port serves no other path."""
    m.up()
    m.pair(job("api", service("api", more=EXPOSED), "n2"))
    api = m.allocs("api")[0]
    address = m.port(
        api, m.get("/v1/job/api")["TaskGroups"][0]["Services"][0]["Checks"][0]["PortLabel"] or "connect-proxy-api"
    )
    want(ask(*address, "GET", "/health")[0] == 200, "the exposed path does not answer")
    for path in ("/private", "/health/private", "/health/../private"):
        status = ask(*address, "GET", path)[0]
        want(status != 200 and not m.heard("api", "private"), f"the check's port passes {path} on to the task")
    write(f"{m.dir}/{api.id}.sick", "")
    want(
        soon(lambda: m.must("GET", "/v1/health/service/api?passing") == [], SPREADS + 5),
        "the check passes although the task answers 503",
    )


def tuned_sidecar(m: Mesh) -> None:
    """A file that tunes Envoy runs as it is: its resources count, and its metrics port answers."""
    m.up()
    config = 'config {\n protocol = "http"\n envoy_prometheus_bind_addr = "0.0.0.0:9102"\n}'
    tuned = "sidecar_task {\n resources {\n cpu = 50\n memory = 48\n}\n}"
    m.run(
        job("api", service("api", proxy=config, connect=tuned), "n2", ports='port "metrics" { to = 9102 }'),
        job("web", service("web", ["api"]), "n1"),
    )
    api, web = m.deployed("api")[0], m.deployed("web")[0]

    def fetch() -> bool:
        with web.dial() as link:
            link.sendall(b"GET / HTTP/1.1\r\nHost: api\r\nConnection: close\r\n\r\n")
            return api.id.encode() in all_of(link)

    want(soon(fetch, SPREADS), "an HTTP request gets no answer")
    memory = m.get("/v1/allocation/" + api.id)["AllocatedResources"]["Tasks"]["connect-proxy-api"]["Memory"]["MemoryMB"]
    want(memory == 48, f"the sidecar has {memory} MB instead of 48")
    status, text = ask(*m.port(api, "metrics"), "GET", "/metrics")
    want(status == 200 and "# TYPE " in str(text), f"the metrics port answers {status} {str(text)[:80]}")
