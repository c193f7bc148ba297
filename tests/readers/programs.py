"""Starts a cluster and the unmodified readers of its services, on fixed ports of one loopback address."""

import contextlib
import http.client
import json
import os
import signal
import subprocess
import time
import urllib.request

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
  options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault" "driver.allowlist" = "raw_exec" }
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


class Programs(contextlib.ExitStack):
    """Child processes with their files; they end in reverse order when the block is left."""

    def __init__(self, directory):
        super().__init__()
        self.dir = directory
        self.push(lambda error, *_: error and print((directory / "log").read_text()[-4000:]))

    def file(self, name, text):
        (self.dir / name).write_text(text)
        return str(self.dir / name)

    def start(self, *words):
        with open(self.dir / "log", "a") as log:
            child = self.enter_context(subprocess.Popen(words, cwd=self.dir, stdout=log, stderr=log))
        self.callback(child.terminate)
        return child


def start_cluster(programs, binary, is_drover):
    """A server with a node, and a second node, with default timings. Returns the API, the command line and the second agent."""

    def agent(name, host, ports, more):
        text = AGENT % dict(name=name, host=host, server=HOST, ports=ports, ports_end=ports + 3999) + more
        return programs.start(binary, "agent", f"-data-dir={programs.dir / name}", "-config", programs.file(f"{name}.hcl", text))

    def command(*words):
        subprocess.run([binary, *words], env=os.environ | {"NOMAD_ADDR": api}, check=True, capture_output=True)

    api = f"http://{HOST}:4646"
    agent("first", HOST, 20000, "server { enabled = true bootstrap_expect = 1 }\n" + (DISCOVERY if is_drover else ""))
    second = agent("second", "127.0.36.2", 24000, "")

    def remove_tasks():
        """Tasks and their mounts would outlive the agents."""
        second.send_signal(signal.SIGCONT)
        command("job", "stop", "-purge", "-detach", "-no-shutdown-delay", "web")
        for _ in range(30):
            for host in (HOST, "127.0.36.2"):
                fetch(f"http://{host}:4646/v1/client/gc")
            if not any(programs.dir.glob("*/alloc/*/web")):
                return
            time.sleep(1)

    programs.callback(remove_tasks)
    return api, command, second


def start_readers(programs, api, is_drover):
    """Returns the URL of each proxy, and for each other reader a function that gives the ports that it sees."""

    def traefik(port, provider, address):
        options = [f"--providers.{provider}.{option}" for option in (f"endpoint.address={address}", "watch=true", "exposedByDefault=false")]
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
    programs.file("prometheus.yml", json.dumps({"scrape_configs": [{"job_name": "web", "consul_sd_configs": [discovery]}]}))
    programs.start("prometheus", f"--web.listen-address={HOST}:9090")
    proxies |= {"Traefik consulCatalog": traefik(8081, "consulcatalog", f"{HOST}:8500"), "HAProxy": f"http://{HOST}:8082"}
    return proxies, {"Prometheus": targets}
