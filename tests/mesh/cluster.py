"""Servers and nodes, each in a network of its own."""

from __future__ import annotations

import json
import os
import shutil
import socket
import ssl
import subprocess
import uuid
from collections.abc import Callable
from pathlib import Path

from basics import (
    OUTSIDE,
    SPREADS,
    TOKEN,
    UPSTREAM,
    Json,
    Wrong,
    ask,
    good,
    need,
    sh,
    sleep,
    soon,
    want,
    write,
)
from job_files import job, service
from rig.process import Process
from traffic import Alloc, who


class Host:
    def __init__(self, mesh: Mesh, name: str, number: int) -> None:
        self.mesh, self.name, self.number, self.ip = mesh, name, number, f"10.9.0.{number}"
        self.server, self.dir = name[0] == "s", f"{mesh.dir}/{name}"
        self.agent: Process | None = None
        sh(f"""ip netns add {name}; ip link add v{name} type veth peer name eth0 netns {name}
               ip link set v{name} master hub up
               ip -n {name} link set lo up; ip -n {name} addr add {self.ip}/24 dev eth0
               ip -n {name} link set eth0 up""")

    def spawn(self, log: str, *args: str) -> Process:
        words = ["nsenter", "--net=/run/netns/" + self.name, *args]
        return Process(words, Path(f"{self.dir}.{log}"), cwd=Path(self.mesh.dir))

    def start(self) -> None:
        mesh = self.mesh
        servers = json.dumps([one.ip + ":4647" for one in mesh.servers])
        text = (
            f'name = "{self.name}"\ndata_dir = "{self.dir}"\nbind_addr = "{self.ip}"\n'
            f'acl {{ enabled = {json.dumps(mesh.acl)} }}\n'
        )
        if self.server and mesh.acl and mesh.program != os.environ.get("DROVER_PREVIOUS"):
            # These clusters have no TLS.
            text += f'trusted_networks = ["{OUTSIDE}/24"]\n'
        if self.server:
            text += f'server {{\n enabled = true\n bootstrap_expect = {len(mesh.servers)}\n'
            text += f' heartbeat_grace = "{mesh.heartbeat_grace}"\n'
            text += (
                f' server_join {{\n retry_join = {json.dumps([one.ip for one in mesh.servers])}\n'
                f' retry_interval = "1s"\n }}\n}}\n'
            )
        else:
            text += (
                f'client {{\n enabled = true\n servers = {servers}\n network_interface = "eth0"\n'
                f' cni_path = "{mesh.cni}"\n'
                f' cgroup_parent = "{Path(mesh.dir).name}-{self.name}"\n'
            )
            text += " cpu_total_compute = 4000\n memory_total_mb = 4000\n gc_disk_usage_threshold = 100\n}\n"
        text += (
            DROVER
            + mesh.more
            + ("" if self.server else f'discovery {{\n bind_addr = "{self.ip}"\n consul_port = 8500\n}}\n')
        )
        self.agent = self.spawn("log", mesh.program, "agent", "-config", write(self.dir + ".hcl", text))

    def kill(self) -> None:
        if self.agent:
            self.agent.kill()

    def restart(self) -> None:
        self.kill()
        self.start()
        self.wait_until_up()

    def wait_until_up(self) -> None:
        need(lambda: ask(self.ip, 4646, "GET", "/v1/agent/health")[0] == 200, self.name + " healthy")


DROVER = """plugin "raw_exec" {
 config {
  enabled = true
  no_cgroups = true
 }
}
plugin "docker" {
 config {
  enabled = false
  gc { image = false }
 }
}
"""


class Mesh:
    def __init__(self, program: str, folder: str) -> None:
        self.program, self.dir, self.more = program, folder, ""
        self.acl, self.token, self.heartbeat_grace = False, "", "60s"
        self.cni = next(
            (path for path in ("/opt/cni/bin", "/usr/lib/cni", "/usr/libexec/cni") if os.path.exists(path + "/bridge")),
            "",
        )

    def up(self, servers: int = 1, nodes: int = 2, acl: bool = False) -> None:
        self.acl = acl
        shutil.copy(os.path.join(os.path.dirname(__file__), "app.py"), self.dir)
        sh(f"ip link set lo up; ip link add hub type bridge; ip addr add {OUTSIDE}/24 dev hub; ip link set hub up")
        self.servers = [Host(self, f"s{i + 1}", i + 1) for i in range(servers)]
        self.nodes = [Host(self, f"n{i + 1}", i + 11) for i in range(nodes)]
        self.via = self.servers[0]
        if self.nodes:
            self.n1, self.n2 = self.nodes[0], self.nodes[-1]
        for host in self.servers:
            host.start()
        need(lambda: self.get("/.well-known/jwks.json")["keys"], "a leader")
        if acl:
            self.token = self.put("/v1/acl/bootstrap", {"BootstrapSecret": TOKEN})["SecretID"]
        for host in self.nodes:
            host.start()
        need(
            lambda: (
                sum(
                    node["Status"] == "ready" and node["Drivers"]["raw_exec"]["Healthy"]
                    for node in self.get("/v1/nodes")
                )
                == nodes
            ),
            "ready nodes",
        )
        need(
            lambda: all(self.consul("GET", "/v1/catalog/services", via=host)[0] == 200 for host in self.nodes),
            "Consul's API",
        )

    def cli(self, *words: str, **env: str) -> tuple[int, str]:
        env = {**os.environ, "NOMAD_ADDR": f"http://{self.via.ip}:4646", "NOMAD_TOKEN": self.token, **env}
        done = subprocess.run([self.program, *words], env=env, text=True, capture_output=True)
        return done.returncode, done.stdout + done.stderr

    def command(self, line: str, **env: str) -> str:
        status, text = self.cli(*line.split(), **env)
        want(status == 0, f"{line}: {text}")
        return text

    def team(self, namespace: str) -> str:
        """Makes a namespace, and returns a token that may run jobs and write intentions there."""
        self.put(f"/v1/namespace/{namespace}", {"Name": namespace})
        rules = f'namespace "{namespace}" {{\n policy = "write"\n capabilities = ["write-intentions"]\n}}'
        self.put(f"/v1/acl/policy/{namespace}", {"Name": namespace, "Rules": rules})
        return str(self.put("/v1/acl/token", {"Type": "client", "Policies": [namespace]})["SecretID"])

    # Nomad's API

    def raw(self, method: str, path: str, body: Json = None, token: str = "") -> tuple[int, Json]:
        return ask(self.via.ip, 4646, method, path, body, token or self.token)

    def get(self, path: str) -> Json:
        return good("GET " + path, self.raw("GET", path))

    def put(self, path: str, body: Json = None) -> Json:
        return good("PUT " + path, self.raw("PUT", path, body))

    def parse(self, text: str) -> Json:
        parsed = self.put("/v1/jobs/parse", {"JobHCL": text.replace("@DIR@", self.dir)})
        return parsed

    def register(self, text: str, token: str = "") -> tuple[int, Json]:
        parsed = self.parse(text)
        return self.raw("PUT", "/v1/jobs?namespace=" + (parsed.get("Namespace") or "default"), {"Job": parsed}, token)

    def run(self, *texts: str) -> None:
        for text in texts:
            status, answer = self.register(text)
            want(status == 200, f"a job is refused: {status} {answer}")

    def deployed(self, name: str, namespace: str = "default") -> list[Alloc]:
        """Waits until the job's current version is deployed."""

        def done() -> bool:
            found = self.get(f"/v1/job/{name}/deployment?namespace={namespace}")
            return bool(
                found["Status"] == "successful"
                and found["JobVersion"] == self.get(f"/v1/job/{name}?namespace={namespace}")["Version"]
            )

        if not soon(done, 120):
            states = [
                (key, state["State"], state["Events"][-1]["DisplayMessage"])
                for one in self.stubs(name, namespace)
                for key, state in (one["TaskStates"] or {}).items()
                if state["Events"]
            ]
            raise Wrong(f"{name} is not deployed after two minutes: {states or 'nothing is placed'}")
        return self.allocs(name, namespace)

    def stubs(self, name: str, namespace: str = "default") -> list[Json]:
        return list(self.get(f"/v1/job/{name}/allocations?namespace={namespace}"))

    def allocs(self, name: str, namespace: str = "default") -> list[Alloc]:
        def one(stub: Json) -> Alloc:
            with open(f"{self.dir}/{stub['ID']}.json") as file:
                return Alloc(stub["ID"], stub["NodeName"], **json.load(file))

        return need(
            lambda: sorted(
                (
                    one(stub)
                    for stub in self.stubs(name, namespace)
                    if stub["DesiredStatus"] == "run" and stub["ClientStatus"] == "running"
                ),
                key=lambda alloc: alloc.node,
            ),
            "the tasks of " + name,
        )

    def pair(self, api: str = "", web: str = "") -> Alloc:
        """Deploys `api` on n2 and `web` on n1, whose upstream it is. Returns web's allocation once that gets
        answers."""
        self.run(api or job("api", service("api"), "n2"), web or job("web", service("web", ["api"]), "n1"))
        self.deployed("api")
        caller = self.deployed("web")[0]
        caller.must_reach("api", when="after both are deployed")
        return caller

    def port(self, alloc: Alloc, label: str) -> tuple[str, int]:
        ports = self.get("/v1/allocation/" + alloc.id)["AllocatedResources"]["Shared"]["Ports"]
        found = [(port["HostIP"], port["Value"]) for port in ports if port["Label"] == label]
        want(found, f"the allocation has no port {label}")
        return found[0]

    def restarts(self, name: str) -> dict[str, int]:
        """The tasks of a job that have been restarted."""
        return {
            key: state["Restarts"]
            for one in self.stubs(name)
            for key, state in one["TaskStates"].items()
            if state["Restarts"]
        }

    def notes(self, name: str, kind: str) -> list[str]:
        """What a job's tasks have `heard`, or what their own `calls` have returned."""
        if not os.path.exists(path := f"{self.dir}/{name}.{kind}"):
            return []
        with open(path) as file:
            return file.read().splitlines()

    def heard(self, name: str, word: str) -> bool:
        return any(word in line for line in self.notes(name, "heard"))

    def must_not_reach(self, dial: Callable[[], socket.socket], name: str, what: str) -> None:
        word = uuid.uuid4().hex
        answers = [who(dial, word) for _ in range(3)]
        sleep(0.5)
        want(not self.heard(name, word), f"{what} reaches {name}: {answers[0]}")

    def must_be_denied(self, caller: Alloc, name: str, what: str, port: int = UPSTREAM) -> None:
        soon(lambda: not caller.reaches(name, port), SPREADS)
        self.must_not_reach(lambda: caller.dial(port), name, what)

    # Consul's API

    def consul(
        self, method: str, path: str, body: Json = None, token: str | None = None, via: Host | None = None
    ) -> tuple[int, Json]:
        return ask((via or self.n1).ip, 8500, method, path, body, token=self.token if token is None else token)

    def must(self, method: str, path: str, body: Json = None) -> Json:
        status, answer = self.consul(method, path, body)
        want(status == 200, f"{method} {path} answers {status} {answer}")
        return answer

    def intend(self, source: str, destination: str, action: str) -> str:
        """Returns the intention's path."""
        body = {"SourceName": source, "DestinationName": destination, "Action": action, "SourceType": "consul"}
        return "/v1/connect/intentions/" + str(self.must("POST", "/v1/connect/intentions", body)["ID"])

    def roots(self) -> Json:
        soon(lambda: self.consul("GET", "/v1/agent/connect/ca/roots")[1]["Roots"], SPREADS)
        return self.must("GET", "/v1/agent/connect/ca/roots")

    def uri(self, name: str) -> str:
        return f"spiffe://{self.roots()['TrustDomain']}/ns/default/dc/dc1/svc/{name}"

    def leaf(self, name: str) -> str:
        """A file with the certificate and the key of a service."""
        leaf = self.must("GET", "/v1/agent/connect/ca/leaf/" + name)
        return write(f"{self.dir}/{name}.pem", leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])

    def tls(
        self, address: tuple[str, int], certificate: str = "", version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3
    ) -> ssl.SSLSocket:
        """Connects as any TLS client would: with no server name and no ALPN."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.maximum_version = False, version
        context.load_verify_locations(cadata="\n".join(root["RootCert"] for root in self.roots()["Roots"]))
        if certificate:
            context.load_cert_chain(certificate)
        return context.wrap_socket(socket.create_connection(address, 15))

    def sidecar(self, name: str) -> tuple[str, int]:
        found = need(
            lambda: self.must("GET", f"/v1/health/connect/{name}?passing"), "a healthy sidecar of " + name, 30
        )[0]
        return found["Service"]["Address"] or found["Node"]["Address"], found["Service"]["Port"]
