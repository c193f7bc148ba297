#!/usr/bin/env python3
"""Imports a real Nomad with 200 jobs and 1,000 variables, and moves every job. Two services behind Traefik move and go
back while they are asked without pause, and no request may fail through Drover.
Usage: move.py DROVER, with NOMAD_BIN set."""

import collections
import http.client
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import estate
from machine import Machine, Scheduler, fetch, isolate, machine
from rig.api import Api
from rig.wait import eventually

JOBS, VARIABLES = 200, 1000
# Each service has the name of its provider, and a Traefik of its own.
PROXIES = {"consul": 8080, "nomad": 8081}
# Traefik's provider `nomad` ignores checks, so it asks a new instance on Nomad before that listens.
NOMADS_OWN_FAILURES = {"consul": set(), "nomad": {"failed since -back: HTTP Error 502: Bad Gateway"}}
SERVES = """command = "/bin/sh"
args = ["-c", "echo ${meta.side} >local/index.html; exec busybox httpd -f -p ${NOMAD_PORT_http} -h local"]"""
SERVICE = """count = 2
shutdown_delay = "5s"
update { min_healthy_time = "3s" }
network {
  port "http" {}
}
service {
  name     = "%(name)s"
  provider = "%(name)s"
  port     = "http"
  tags     = ["traefik.enable=true", "traefik.http.routers.%(name)s.rule=Path(`/`)"]
  check {
    type     = "http"
    path     = "/"
    interval = "1s"
    timeout  = "1s"
  }
}
"""


class Load(threading.Thread):
    """Asks a proxy about 50 times a second, and counts the answers by their text."""

    def __init__(self, port: int):
        super().__init__(daemon=True)
        self.url, self.answers, self.last = f"http://127.0.0.1:{port}/", collections.Counter(), ""
        self.done, self.phase = threading.Event(), "before a move"
        eventually("the proxy's first answer", lambda: fetch(self.url))
        self.start()

    def run(self) -> None:
        while not self.done.wait(0.02):
            try:
                self.last = fetch(self.url).decode().strip()
            except (OSError, http.client.HTTPException) as error:
                self.last = f"failed {self.phase}: {error}"
            self.answers[self.last] += 1


def start_proxies(site: Machine, nomad: Scheduler, token: str) -> None:
    def source(provider: str, address: str, *more: str) -> list[str]:
        options = [f"endpoint.address={address}", "watch=true", "exposedByDefault=false", *more]
        return [f"--providers.{provider}.{option}" for option in options]

    secret = f"endpoint.token={token}"
    sources = {
        "consul": source("consulcatalog", "127.0.0.1:8500"),
        "nomad": source("nomad", nomad.address, secret)
        + source("consulcatalog", "127.0.0.1:8501", secret, "constraints=!TagRegex(`routers.consul`)"),
    }
    for name, port in PROXIES.items():
        quiet = ["--global.checkNewVersion=false", "--global.sendAnonymousUsage=false"]
        site.start(f"traefik-{name}", "traefik", f"--entrypoints.web.address=127.0.0.1:{port}", *sources[name], *quiet)


def indexes(agent: Scheduler) -> list:
    lists = ["namespaces", "acl/policies", "acl/roles", "acl/auth-methods", "acl/tokens", "vars?namespace=*"]
    found = [[one["ModifyIndex"] for one in agent.call(f"/v1/{path}")] for path in lists]
    return [*found, [job["JobModifyIndex"] for job in agent.call("/v1/jobs?namespace=*")]]


def started(agent: Scheduler) -> list[str]:
    return sorted(job["ID"] for job in agent.call("/v1/jobs?namespace=*") if not job["Stop"])


def copy(site: Machine, nomad: Scheduler, drover: Scheduler, token: str) -> None:
    theirs, ours = indexes(nomad), indexes(drover)
    report = site.imports(nomad, drover, "-dry-run")
    assert all(f"\njob-{number} " in report for number in range(JOBS)) and "would not run" not in report, report
    assert indexes(drover) == ours, "the dry run wrote"
    began = time.monotonic()
    print(site.imports(nomad, drover), end="")
    print(f"imported in {time.monotonic() - began:.1f} s")
    ours = indexes(drover)
    drover.call("/v1/system/gc", method="PUT")
    site.imports(nomad, drover)
    assert indexes(drover) == ours, "the second run wrote, or a job was collected"
    assert indexes(nomad) == theirs, "the import wrote to Nomad"
    assert not started(drover) and not drover.running()
    for stub in nomad.call("/v1/vars?namespace=*"):
        path = f"/v1/var/{stub['Path']}?namespace={stub['Namespace']}"
        assert drover.call(path)["Items"] == nomad.call(path)["Items"], path
    pipeline = Api(drover.address, token)
    for namespace, name, source in map(estate.numbered, range(JOBS)):
        assert pipeline.call(f"/v1/job/{name}/submission?namespace={namespace}&version=0")["Source"] == source, name
    # Without its record, the import must find each of Nomad's objects equal to its copy.
    for page in drover.call("/v1/vars?prefix=drover/import/"):
        drover.call(f"/v1/var/{page['Path']}", method="DELETE")
    report = site.imports(nomad, drover)
    assert "changed in Drover" not in report, report


def move(site: Machine, nomad: Scheduler, drover: Scheduler, loads: list[Load]) -> None:
    def way(direction: str, *jobs: str) -> None:
        for load in loads:
            load.phase = f"since {direction}"
        site.imports(nomad, drover, "-namespace=*", direction, *jobs)

    everything, allocs, began = started(nomad), len(nomad.running()), time.monotonic()
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda part: way("-move", *everything[part::4]), range(4)))
    print(f"moved {len(everything)} jobs with {allocs} allocations in {time.monotonic() - began:.0f} s, four at a time")
    assert (started(nomad), started(drover)) == ([], everything)
    assert (len(nomad.running()), len(drover.running())) == (0, allocs)
    assert drover.call("/v1/job/job-3")["TaskGroups"][0]["Scaling"]["Enabled"]
    eventually("answers from Drover", lambda: all(load.last == "drover" for load in loads))

    # One job of each type goes back with the services, when Nomad has collected them all.
    eventually("the collection", lambda: nomad.call("/v1/system/gc", method="PUT") or not nomad.call("/v1/jobs"))
    back = sorted([*PROXIES, *(f"job-{number}" for number in (0, 3, 4, 5, 6, 14))])
    way("-back", *back)
    assert started(nomad) == back and not set(back) & set(started(drover))
    assert nomad.call("/v1/job/job-0/submission?version=0")["Source"] == estate.numbered(0)[2]
    eventually("answers from Nomad", lambda: all(load.last == "nomad" for load in loads))


def fail_to_move(site: Machine, nomad: Scheduler, drover: Scheduler) -> None:
    """A job that stops on Nomad first, and fails on Drover."""
    picky = 'command = "/bin/sh"\nargs = ["-c", "[ ${meta.side} = nomad ] && exec sleep 3600"]'
    group = estate.SOON + 'restart { attempts = 0 }\nnetwork {\nport "a" { static = 2999 }\n}'
    nomad.run(estate.job("picky", group=group, config=picky))
    eventually("picky", lambda: any(alloc["JobID"] == "picky" for alloc in nomad.running()))
    site.imports(nomad, drover)
    error = site.imports(nomad, drover, "-move", "picky", status=1)
    assert "Exit Code: 1" in error and "It runs on Nomad as before" in error, error
    assert any(alloc["JobID"] == "picky" for alloc in nomad.running()) and "picky" not in started(drover)


def main() -> None:
    isolate("a move from Nomad", "consul", "traefik", "busybox")
    with machine(sys.argv[1]) as site:
        site.start_consul()
        nomad = site.start_nomad('client { meta { side = "nomad" } }')
        token = estate.fill(nomad, JOBS, VARIABLES)
        for name in PROXIES:
            nomad.run(
                estate.job(name, group=SERVICE % {"name": name} + estate.ANY_CONSUL * (name == "consul"), config=SERVES)
            )
        volume = nomad.call("/v1/volume/host/create", {"Volume": {"Name": "data", "PluginID": "mkdir"}})["Volume"]
        mount = 'volume "v" {\ntype = "host"\nsource = "data"\n}'
        drover = site.start_drover('client { meta { side = "drover" } }\ndiscovery { consul_port = 8501 }')
        eventually("Nomad's tasks", lambda: len(nomad.running()) == JOBS * 6 // 20 + 4, 180)
        start_proxies(site, nomad, token)
        loads = [Load(port) for port in PROXIES.values()]
        copy(site, nomad, drover, token)
        assert drover.call("/v1/volumes?type=host")[0]["HostPath"] == volume["HostPath"]
        nomad.run(estate.job("stored", group=estate.SOON + mount))
        eventually("stored", lambda: any(alloc["JobID"] == "stored" for alloc in nomad.running()))
        site.imports(nomad, drover)
        move(site, nomad, drover, loads)
        fail_to_move(site, nomad, drover)
        for name, load in zip(PROXIES, loads, strict=True):
            load.done.set()
            load.join()
            print(f"answers of the service with the provider {name}: {dict(load.answers)}")
            assert set(load.answers) - NOMADS_OWN_FAILURES[name] == {"nomad", "drover"}, "requests failed"


if __name__ == "__main__":
    main()
