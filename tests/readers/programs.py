"""Starts a cluster and the unmodified readers of its services, on fixed ports of one loopback address."""

import http.client
import json
import os
import signal
import subprocess
import urllib.request

from rig.agent import Agent
from rig.process import Process
from rig.wait import within

HOST = "127.0.36.1"
DISCOVERY = f'discovery {{ bind_addr = "{HOST}" dns_port = 8600 consul_port = 8500 }}'
AGENT = """name = "%(name)s"
bind_addr = "%(host)s"
disable_update_check = true
advertise { http = "%(host)s" rpc = "%(host)s" serf = "%(host)s" }
client {
  servers = ["%(server)s"]
  min_dynamic_port = %(ports)d
  max_dynamic_port = %(ports_end)d
  enabled = true
  network_interface = "lo"
  cpu_total_compute = 4000
  options {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist" = "raw_exec"
  }
}
plugin "raw_exec" { config { enabled = true } }
consul { auto_advertise = false client_auto_join = false server_auto_join = false }
"""
HAPROXY = f"""resolvers drover
  nameserver agent {HOST}:8600
  accepted_payload_size 8192
listen web
  mode http
  timeout connect 1s
  timeout client 5s
  timeout server 5s
  bind {HOST}:8082
  server-template web 12 _web._live.service.consul resolvers drover resolve-opts allow-dup-ip init-addr none
"""


def fetch(url):
    """The JSON at a URL; None for any failure."""
    try:
        return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=2))
    except (OSError, ValueError, http.client.HTTPException):
        return None


class Programs:
    """Child processes with their files; they end in reverse order with the case."""

    def __init__(self, directory, clean_up):
        self.dir, self.clean_up = directory, clean_up
        clean_up.on_failure(lambda: print((directory / "log").read_text()[-4000:]))

    def file(self, name, text):
        (self.dir / name).write_text(text)
        return str(self.dir / name)

    def start(self, *words):
        self.clean_up.enter_context(Process(words, self.dir / "log", cwd=self.dir))


def start_cluster(programs, binary, is_drover):
    """A server with a node, and a second node, with default timings.

    Returns the API's address, the command line and the second agent.
    """

    def agent(name, host, ports, more):
        text = AGENT % dict(name=name, host=host, server=HOST, ports=ports, ports_end=ports + 3999) + more
        words = [binary, "agent", f"-data-dir={programs.dir / name}", "-config", programs.file(f"{name}.hcl", text)]
        return programs.clean_up.enter_context(Agent(words, f"http://{host}:4646", programs.dir / "log"))

    def command(*words):
        subprocess.run([binary, *words], env=os.environ | {"NOMAD_ADDR": api}, check=True, capture_output=True)

    api = f"http://{HOST}:4646"
    server = "server { enabled = true bootstrap_expect = 1 }\n" + (DISCOVERY if is_drover else "")
    first = agent("first", HOST, 20000, server)
    second = agent("second", "127.0.36.2", 24000, "")
    first.await_ready(nodes=2)

    def collected():
        for one in (first, second):
            one.ask("GET", "/v1/client/gc", timeout=2)
        return not any(programs.dir.glob("*/alloc/*/web"))

    def remove_tasks():
        """Tasks and their mounts would outlive the agents."""
        second.process.signal(signal.SIGCONT)
        command("job", "stop", "-purge", "-detach", "-no-shutdown-delay", "web")
        within(30, collected)

    programs.clean_up.callback(remove_tasks)
    return api, command, second


def start_readers(programs, api, is_drover):
    """Returns the URL of each proxy, and for each other reader a function that gives the ports that it sees."""

    def traefik(port, provider, address):
        settings = (f"endpoint.address={address}", "watch=true", "exposedByDefault=false")
        options = [f"--providers.{provider}.{setting}" for setting in settings]
        quiet = ["--global.checkNewVersion=false", "--global.sendAnonymousUsage=false"]
        programs.start("traefik", f"--entrypoints.web.address={HOST}:{port}", *options, *quiet)
        return f"http://{HOST}:{port}"

    def targets():
        found = (fetch(f"http://{HOST}:9090/api/v1/targets") or {}).get("data", {}).get("activeTargets", [])
        labels = [target["discoveredLabels"] for target in found]
        return {int(one["__meta_consul_service_port"]) for one in labels if one["__meta_consul_health"] == "passing"}

    proxies = {"Traefik nomad": traefik(8080, "nomad", api)}
    if not is_drover:
        return proxies, {}
    programs.start("haproxy", "-f", programs.file("haproxy.cfg", HAPROXY))
    discovery = {"server": f"{HOST}:8500", "tags": ["live"], "refresh_interval": "1s"}
    scraped = {"job_name": "web", "consul_sd_configs": [discovery]}
    programs.file("prometheus.yml", json.dumps({"scrape_configs": [scraped]}))
    programs.start("prometheus", f"--web.listen-address={HOST}:9090")
    proxies["Traefik consulCatalog"] = traefik(8081, "consulcatalog", f"{HOST}:8500")
    proxies["HAProxy"] = f"http://{HOST}:8082"
    return proxies, {"Prometheus": targets}
