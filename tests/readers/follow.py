#!/usr/bin/env python3
"""Has Traefik, Prometheus and HAProxy follow a job through scaling, a sick instance, a canary and a node's loss.

Usage: follow.py DROVER [NOMAD]. Prints for how long requests through each proxy failed, and fails if a reader does not
arrive at the right instances. With NOMAD, Traefik's `nomad` provider goes through the same on Nomad, for comparison.
"""

import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from functools import partial
from pathlib import Path

import rig
from programs import Programs, fetch, start_cluster, start_readers
from rig.wait import eventually

REQUIRE = Path(__file__).resolve().parents[2] / ".ci/require"

JOB = """job "web" {
  group "web" {
    count          = %(count)d
    shutdown_delay = "3s"
    spread { attribute = "${node.unique.name}" }
    update {
      canary           = 1
      max_parallel     = 4
      min_healthy_time = "3s"
    }
    network {
      port "http" {}
    }
    service {
      name        = "web"
      provider    = "nomad"
      port        = "http"
      tags        = ["live", "traefik.enable=true", "traefik.http.routers.web.rule=PathPrefix(`/`)"]
      canary_tags = ["canary"]
      check {
        type     = "http"
        path     = "/"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "web" {
      driver = "raw_exec"
      env { VERSION = %(version)d }
      config {
        command = "/bin/sh"
        args    = ["-c", "P=$NOMAD_PORT_http; mkdir -p %(dir)s/$P; cd %(dir)s/$P; echo $P >index.html; echo $$ >pid; exec busybox httpd -f -p $NOMAD_ADDR_http"]
      }
    }
  }
}
"""


class Load(threading.Thread):
    """Sends 20 requests a second through a proxy, and notes when each was answered by which instance."""

    def __init__(self, url):
        super().__init__(daemon=True)
        self.url, self.answers, self.ended = url, [], False
        self.start()

    def run(self):
        while not self.ended:
            self.answers.append((time.time(), fetch(self.url)))
            time.sleep(0.05)

    def instances(self):
        return {port for _, port in self.answers[-24:]}

    def failed_seconds(self, since):
        failed = [at for at, port in self.answers if at >= since and port is None]
        return failed[-1] - failed[0] + 0.05 if failed else 0


def scenario(binary, is_drover, clean_up):
    scratch = clean_up.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
    programs = Programs(Path(scratch), clean_up)
    api, command, second_agent = start_cluster(programs, binary, is_drover)
    proxies, targets = start_readers(programs, api, is_drover)
    loads = {name: Load(url) for name, url in proxies.items()}
    readers = {name: load.instances for name, load in loads.items()} | targets
    registered = lambda tag: [one for one in fetch(f"{api}/v1/service/web") or [] if tag in one["Tags"]]
    live = lambda: {one["Port"] for one in registered("live")}
    deployment = lambda: fetch(f"{api}/v1/job/web/deployment") or {}

    def run(count, version):
        command("job", "run", "-detach", programs.file("web.hcl", JOB % dict(count=count, version=version, dir=programs.dir)))

    def settle(count, gone=frozenset()):
        eventually("the instances", lambda: len(live()) == count and not live() & gone)
        for name, instances in readers.items():
            eventually(name, lambda: instances() == live())

    def scale(count):
        run(count, 1)
        settle(count)
        eventually("the deployment", lambda: deployment().get("Status") == "successful")

    def sick():
        began, port = time.time(), min(live())
        (programs.dir / f"{port}/index.html").unlink()
        # Nomad's service API has no health, so the nomad provider fails for as long as the instance is sick.
        for name in readers.keys() - {"Traefik nomad"}:
            eventually(name, lambda: readers[name]() == live() - {port})
        time.sleep(max(0, began + 15 - time.time()))
        programs.file(f"{port}/index.html", str(port))
        settle(4)

    def canary():
        old = live()
        run(4, 2)
        eventually("the canary", lambda: registered("canary") and deployment()["TaskGroups"]["web"]["HealthyAllocs"])
        settle(4)
        command("job", "promote", "-detach", "web")
        settle(4, old)

    def lose_node():
        node = next(node["ID"] for node in fetch(f"{api}/v1/nodes") if node["Name"] == "second")
        lost = {one["Port"] for one in registered("live") if one["NodeID"] == node}
        assert lost, "no instance runs on the second node"
        # A machine without power falls silent; it does not close its connections.
        second_agent.process.signal(signal.SIGSTOP)
        for port in lost:
            os.kill(int((programs.dir / f"{port}/pid").read_text()), signal.SIGKILL)
        settle(4, lost)

    scale(6)
    steps = {"scale down": lambda: scale(2), "scale up": lambda: scale(4), "sick for 15 s": sick, "canary": canary, "node lost": lose_node}
    for title, step in steps.items():
        began = time.time()
        step()
        figures = ", ".join(f"{name} {load.failed_seconds(began):.1f} s" for name, load in loads.items())
        print(f"{'Drover' if is_drover else 'Nomad'}, {title}: {figures}", flush=True)
    for load in loads.values():
        load.ended = True


def main():
    needs = ("traefik", "prometheus", "haproxy", "busybox")
    if any([subprocess.call([REQUIRE, "readers of services", need]) for need in needs]):
        return
    binaries = zip(("drover", "nomad"), map(os.path.abspath, sys.argv[1:]))
    rig.main({name: partial(scenario, binary, name == "drover") for name, binary in binaries})


if __name__ == "__main__":
    main()
