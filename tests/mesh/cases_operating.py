"""What an operator sees and does."""

from __future__ import annotations

import os
import socket
import subprocess
import sys

from basics import (
    OUTSIDE,
    SPREADS,
    TOKEN,
    UPSTREAM,
    Json,
    ask,
    good,
    need,
    peer,
    sh,
    soon,
    want,
)
from cluster import Mesh
from job_files import job, service, task
from traffic import Line, Traffic, Who, who


def says_why(m: Mesh) -> None:
    """The caller's log, its metrics, `intention check` and `job explain` name each cause."""
    m.up(nodes=1)
    config = 'config { envoy_prometheus_bind_addr = "0.0.0.0:9102" }'
    caller = job("web", service("web", ["api", "deaf", "gone", "web"], proxy=config), ports='port "m" { to = 9102 }')
    web = m.pair(job("api", service("api") + service("deaf", port="1")), caller)
    web.must_reach("web", UPSTREAM + 3)
    line = Line(web)
    want(m.cli("intention", "create", "-deny", "web", "api")[0] == 0, "the command fails")
    want(soon(lambda: not line.works(), SPREADS), "a deny leaves an open connection")
    logs = f"/v1/client/fs/logs/{web.id}?task=connect-proxy-web&plain=true&type=stderr"
    for port, text in enumerate(["api: denied", "deaf: nothing is listening", "gone: no healthy instance"], UPSTREAM):
        web.who(port)
        need(lambda text=text: "web => " + text in m.get(logs), text)
    want('destination="api",cause="denied"} 1' in ask(*m.port(web, "m"), "GET", "/metrics")[1], "no refusal is counted")
    want([m.cli("intention", "check", "web", to)[0] for to in ("api", "gone", "web")] == [2, 2, 0], "check is wrong")
    told = " ".join(m.cli("job", "explain", "web")[1].split())
    want("web => api denies it" in told and "gone has no healthy instance" in told, told)
    refusal = m.cli("alloc", "exec", "-i=false", "-task", "connect-proxy-web", web.id, "id")[1]
    want("no command can run" in refusal, refusal)
    want(m.cli("alloc", "logs", web.id)[0] == 0, "the proxy counts as a task to choose from")
    m.run(job("api", service("api") + service("deaf")))
    need(lambda: web.reaches("api", UPSTREAM + 1), "a call to the corrected port")
    m.run(job("clash", service("clash", ["api"], proxy=config.replace("9102", str(UPSTREAM)))))
    need(lambda: "before it was ready" in str(m.get("/v1/job/clash/allocations")), "the event of a failed proxy")
    want(not m.get("/v1/job/clash/allocations")[0]["TaskStates"]["app"]["StartedAt"], "a task runs without its proxy")


def failing_calls(m: Mesh) -> None:
    """Calls that keep failing need attention until one works, also if the agent restarts."""
    m.up(nodes=1)
    web = m.pair(job("api", service("api")), job("web", service("web", ["api", "gone"])))
    want(m.cli("intention", "create", "-deny", "*", "*")[0] == 0, "the command fails")
    told = " ".join(m.cli("job", "explain", "web")[1].split())
    want("gone has no healthy instance" in told, told)

    def listed() -> str:
        web.who()
        lines = m.cli("operator", "attention")[1].splitlines()
        return "".join(line for line in lines if "upstream fails" in line)

    told = need(listed, "the condition")
    want("from web to api keep failing: denied" in told and "gone" not in told, told)
    status, told = m.cli("job", "wait", "-timeout=3s", "web")[:2]
    want(status != 0 and "keep failing" in " ".join(told.split()), told)
    m.nodes[0].kill()
    m.nodes[0].start()
    m.nodes[0].wait_until_up()
    need(lambda: m.cli("intention", "delete", "*", "*")[0] == 0, "the intention's end")
    need(lambda: "well again" in listed(), "the condition's end")
    want(m.cli("job", "wait", "-timeout=30s", "web")[0] == 0, "job wait does not succeed again")
    want(str(m.stubs("web")).count("Upstream Unavailable") == 1, "the new agent repeats the event")


def stalls(m: Mesh) -> None:
    """Handshakes that stall and readers that stop hold up no other call, and fit into the proxy's memory."""
    m.up(nodes=1)
    web = m.pair(job("api", service("api")))
    address, stopped = m.sidecar("api"), [web.dial() for _ in range(40)]
    for link in stopped:
        link.sendall(b"SEND 64\n")
    for _ in range(700):
        stopped.append(socket.create_connection(address, 15))
        stopped[-1].sendall(b"\x16\x03\x01\x3f\xff" + bytes(8000))
    want(web.answerers() == {m.allocs("api")[0].id}, "a call fails beside them")
    want(not m.restarts("api") and not m.restarts("web"), "a task has restarted")
    want(set(sh("ps -o uid= -p $(pgrep -d, -f 'connect-proxy$')").split()) == {"65534"}, "a proxy keeps its privileges")


def rotation(m: Mesh) -> None:
    """No call fails in a rotation, also for a node that does not hear of it. A backup restores the authority."""
    m.up()
    web = m.pair()
    line, traffic, first = Line(web), Traffic(web), m.roots()["ActiveRootID"]
    want(m.cli("operator", "snapshot", "save", m.dir + "/backup")[0] == 0, "no backup")

    def serial() -> Json:
        with m.tls(m.sidecar("web"), m.leaf("guest")) as link:
            return (link.getpeercert() or {})["serialNumber"]

    before = serial()
    m.n2.kill()
    m.must("PUT", "/v1/connect/ca/rotate")
    need(lambda: serial() != before, "a new leaf in the running proxy")
    traffic.must_be_clean("the rotation")
    want(line.works() and len(m.roots()["Roots"]) == 2, "an open connection or the former root is gone")
    m.n2.start()
    m.intend("web", "api", "deny")
    restored = m.cli("operator", "snapshot", "restore", m.dir + "/backup")
    want("web => api" in restored[1] and "mesh root" in restored[1], f"the restore says only {restored}")
    need(lambda: m.roots()["ActiveRootID"] == first and serial() == before, f"the first root, after {restored}")
    web.must_reach("api")


def start_without_servers(m: Mesh) -> None:
    """A proxy that restarts while no server runs has its allows and its denies."""
    m.up(nodes=1)
    m.intend("guest", "api", "deny")
    quick = 'restart { delay = "1s" }'
    web = m.pair(job("api", service("api"), group=quick), job("web", service("web", ["api"]), group=quick))
    address, guest, roots = m.sidecar("api"), m.leaf("guest"), m.roots()
    m.roots = lambda: roots
    m.via.kill()
    # The case has a PID namespace of its own.
    sh("kill -9 $(pgrep -f 'connect-proxy$')")
    web.must_reach("api", when="after both proxies were killed")
    m.must_not_reach(lambda: m.tls(address, guest), "api", "a denied caller")


def teams(m: Mesh) -> None:
    """A task gets its own leaf, also in a template, and a team writes the intentions of its own services."""
    m.up(nodes=1, acl=True)
    m.put("/v1/namespace/other", {"Name": "other"})
    text = "{{ (caLeaf `web`).Service }} {{ len caRoots }} {{ range connect `api` }}{{ .Name }}{{ end }}"
    template = f'template {{\n data = "{text}"\n destination = "local/out"\n change_mode = "noop"\n}}'
    native = 'service {\n name = "web"\n port = "8080"\n connect { native = true }\n}'
    m.run(job("api", service("api"), top='namespace = "other"'), job("web", native, tasks=task(more=template)))
    web = m.deployed("web")[0]
    need(lambda: m.get(f"/v1/client/fs/cat/{web.id}?path=app/local/out") == "web 1 api-sidecar-proxy", "the template")
    rules = 'namespace "default" { capabilities = ["read-job", "write-intentions", "mesh-certificate"] }'
    m.put("/v1/acl/policy/team", {"Name": "team", "Rules": rules})
    team = m.put("/v1/acl/token", {"Type": "client", "Policies": ["team"]})["SecretID"]
    exact = "/v1/connect/intentions/exact?source=web&destination="
    for token, writes in ((team, 200), (web.env["CONSUL_HTTP_TOKEN"], 403)):
        leaves = [m.consul("GET", "/v1/agent/connect/ca/leaf/" + name, None, token)[0] for name in ("web", "api", "x")]
        written = [m.consul("PUT", exact + name, {"Action": "allow"}, token)[0] for name in ("web", "api", "*")]
        want(leaves + written == [200, 403, 403, writes, 403, 403], f"{leaves} {written}")
    m.intend("secret", "api", "deny")
    own = web.env["CONSUL_HTTP_TOKEN"]
    for path in ("connect/intentions", "config/service-intentions", "connect/intentions/match?by=destination&name=api"):
        want("secret" not in str(m.consul("GET", "/v1/" + path, None, own)), f"a task reads another team's {path}")
    want(len(m.consul("GET", "/v1/connect/intentions", None, own)[1]) == 1, "a task does not see its own intention")
    for target, status in (("web", 200), ("api", 403)):
        asked = {"Target": target, "ClientCertURI": m.uri("secret")}
        want(m.consul("POST", "/v1/agent/connect/authorize", asked, own)[0] == status, f"authorize for {target}")
    rules = 'namespace "other" { capabilities = ["mesh-certificate"] }'
    m.put("/v1/acl/policy/acts", {"Name": "acts", "Rules": rules, "JobACL": {"Namespace": "default", "JobID": "web"}})
    good("authorize with mesh-certificate", m.consul("POST", "/v1/agent/connect/authorize", asked, own))
    good("purge", m.raw("DELETE", "/v1/job/web?purge=true"))
    need(lambda: m.must("GET", "/v1/health/connect/web") == [], "the end of the service")
    want(m.register(job("twin", service("web"), top='namespace = "other"'))[0] != 200, "an intention keeps no name")
    want(m.cli("intention", "create", "-namespace=other", "-deny", "*", "pay")[0] == 0, "the command fails")
    want(m.register(job("pay", service("pay")))[0] != 200, "a management token reserves no name")


def beside_consul(m: Mesh) -> None:
    """A task and a service behind Consul's own proxy call each other, and a deny in Consul stops both."""
    m.more = f'consul {{\n address = "{OUTSIDE}:8500"\n auto_advertise = false\n}}\n'
    m.up(nodes=1)
    env = {
        **os.environ,
        "CONSUL_HTTP_ADDR": OUTSIDE + ":8500",
        "NOMAD_JOB_ID": "old",
        "NOMAD_ALLOC_ID": TOKEN,
        "V": "1",
    }

    def consul(line: str) -> subprocess.Popen[bytes]:
        return subprocess.Popen([peer("consul-1.8"), *line.split()], env=env, stdout=sys.stderr)

    consul(f"agent -dev -bind {OUTSIDE} -client {OUTSIDE} -log-level warn -hcl disable_update_check=true")
    need(lambda: ask(OUTSIDE, 8500, "GET", "/v1/connect/ca/roots")[1]["Roots"], "Consul")
    subprocess.Popen([sys.executable, m.dir + "/app.py", m.dir, "serve"], env=env)
    consul(
        f"connect proxy -service old -service-addr 127.0.0.1:8080 -listen {OUTSIDE}:21000 -register -upstream web:9191"
    )
    m.run(job("web", service("web", ["old"])))
    web = m.deployed("web")[0]

    def both() -> list[bool]:
        back = who(lambda: socket.create_connection(("127.0.0.1", 9191), 15))
        return [web.reaches("old"), isinstance(back, Who)]

    want(soon(lambda: all(both()), SPREADS), f"the two calls give {both()}")
    consul("intention create -deny * *").wait()
    want(soon(lambda: not any(both()), SPREADS), f"after a deny, the two calls give {both()}")
    want("uses Consul" in m.cli("intention", "create", "web", "old")[1], "an intention without effect gets no warning")
    said = m.command("intention copy", CONSUL_HTTP_ADDR=env["CONSUL_HTTP_ADDR"])
    want("Copied: * => * (deny)" in said, f"the copy from a Consul without ACLs says {said}")
