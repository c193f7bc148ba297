"""Starts an agent in each way that the manual teaches, calls each of its ports, and compares with the manual."""

import json
import re
import sys
from collections.abc import Callable
from pathlib import Path

import rig
from probe import NO, OUTCOMES
from rig.machines import Machine, run
from rig.shape import PRIVATE, PUBLIC
from rig.wait import eventually
from site_of_case import ACLS, ALONE, CHECKOUT, NOBODY, SERVER, Site, await_nodes, bootstrap, run_job, start, start_dev

PAGE = CHECKOUT / "docs/reference/callers.md"
PROBE = [sys.executable, "-B", Path(__file__).with_name("probe.py")]
# The block of the guide on services.
DISCOVERY = "discovery {\n dns_port = 8600\n consul_port = 8500\n}\n"
PROTOCOLS = {"API": "api", "RPC": "rpc", "Consul's API": "consul", "a private port": "api", "a public port": "api"}
TASK_PORTS = {8081: "a private port", 8082: "a public port"}
Rows = dict[str, list[str]]
# Starts the agent. Returns its machine, and one on which commands reach its cluster, if it can run another team's task.
Way = Callable[[Site], tuple[Machine, Machine | None]]


def dev(site: Site) -> tuple[Machine, Machine]:
    machine = site.machine()
    start_dev(machine, DISCOVERY)
    return machine, machine


def demo(site: Site) -> tuple[Machine, None]:
    machine = site.machine()
    machine.agent = machine.start("demo", machine.binary, "demo")
    eventually("the demo's link", lambda: "Ctrl-C" in machine.agent.tail(3))
    return machine, None


def packaged(site: Site) -> tuple[Machine, Machine]:
    machine = site.by_hand((CHECKOUT / "deploy/agent.hcl").read_text())
    return machine, machine


def least(site: Site) -> tuple[Machine, Machine]:
    machine = site.by_hand(ALONE + DISCOVERY)
    return machine, machine


def least_node(site: Site) -> tuple[Machine, Machine]:
    server = site.by_hand(SERVER)
    return site.by_hand(f'client {{\n enabled = true\n servers = ["{server.private}"]\n}}\n'), server


def with_acls(site: Site) -> tuple[Machine, Machine]:
    machine = site.by_hand(ALONE + ACLS)
    bootstrap(machine)
    return machine, machine


def with_certificates(site: Site, more: str) -> Machine:
    machine = site.machine()
    machine.run("sh", "-ec", 'cd "$0"; "$1" tls ca create; "$1" tls cert create -server', machine.dir, machine.binary)
    files = {"ca_file": "nomad-agent-ca", "cert_file": "global-server-nomad", "key_file": "global-server-nomad-key"}
    keys = "".join(f' {key} = "{machine.dir}/{name}.pem"\n' for key, name in files.items())
    start(machine, f"{ALONE}{more}tls {{\n http = true\n rpc = true\n verify_server_hostname = true\n{keys}}}\n")
    machine.env |= {"NOMAD_ADDR": "https://127.0.0.1:4646", "NOMAD_CACERT": f"{machine.dir}/nomad-agent-ca.pem"}
    return machine


def with_tls(site: Site) -> tuple[Machine, Machine]:
    machine = with_certificates(site, "")
    return machine, machine


def with_both(site: Site) -> tuple[Machine, Machine]:
    machine = with_certificates(site, ACLS)
    bootstrap(machine)
    return machine, machine


def founded(site: Site) -> tuple[Machine, Machine]:
    machine = site.machine()
    machine.set_up("init")
    machine.start_agent()
    await_nodes(machine)
    ports = [{"Label": "private", "Value": 8081}, {"Label": "public", "Value": 8082, "HostNetwork": "public"}]
    serve = "busybox httpd -p 8081 -h /local; exec busybox httpd -f -p 8082 -h /local"
    run_job(machine, "ports", serve, Networks=[{"ReservedPorts": ports}])
    return machine, machine


def joined(site: Site) -> tuple[Machine, Machine]:
    server, node = site.machine(), site.machine()
    server.set_up("init")
    server.start_agent()
    await_nodes(server)
    server.drover("node", "eligibility", "-disable", server.name)
    node.set_up("join", server.private, server.drover("cluster", "token", "create", "-quiet", "-role=node").strip())
    node.start_agent()
    return node, server


WAYS: dict[str, Way] = {
    "`agent -dev`": dev,
    "`drover demo`": demo,
    "the package's configuration": packaged,
    "by hand": least,
    "by hand, only a node": least_node,
    "by hand with ACLs": with_acls,
    "by hand with TLS": with_tls,
    "by hand with both": with_both,
    "`cluster init`": founded,
    "`cluster join`, only a node": joined,
}


def manuals_table() -> dict[str, Rows]:
    section = PAGE.read_text().partition("## What answers")[2].partition("\n## ")[0]
    lines = [line for line in section.splitlines() if line.startswith("|")][2:]
    table: dict[str, Rows] = {}
    way = ""
    for first, ports, *outcomes in ([cell.strip() for cell in line.split("|")[1:-1]] for line in lines):
        way = first or way
        table.setdefault(way, {}).update(dict.fromkeys(ports.split(", "), outcomes))
    return table


def listeners(machine: Machine) -> list[tuple[str, str, int]]:
    """The name in the table, the protocol and the number of each port that any process of the machine listens on."""
    found = set()
    for line in machine.run("ss", "-Hltun").splitlines():
        kind, _, _, _, local, *_ = line.split()
        address, _, number = local.rpartition(":")
        port = int(number)
        if port in (53, 8600):
            found.add(("DNS on the bridge" if port == 53 else "DNS", f"dns/{kind}", port))
        elif kind == "udp":
            found.add((f"UDP {port}", "dns/udp", port))
        else:
            name = {8500: "Consul's API", **TASK_PORTS}.get(port) or kind_of(machine, address, port)
            found.add((name, PROTOCOLS.get(name, "api"), port))
    return sorted(found)


def kind_of(machine: Machine, address: str, port: int) -> str:
    """Root on the machine itself gets a response from every port."""
    host = "127.0.0.1" if address in ("*", "0.0.0.0") else address
    curl = 'curl -q -sk --noproxy "*" -m5 "https://$0/v1/agent/health" "http://$0/v1/agent/health"; true'
    if '"ok":' in machine.run("sh", "-c", curl, f"{host}:{port}"):
        return "API"
    as_root = call(["nsenter", f"--net=/proc/{machine.pid}/ns/net"], 0, "", [["rpc", host, port]])
    return "a task's port" if as_root == [NO] else "RPC"


def call(enter: list[str], uid: int, source: str, targets: list[list[str | int]]) -> list[str]:
    return json.loads(run(*enter, *PROBE, str(uid), source, json.dumps(targets)))


def tasks_of_another_team(machine: Machine, commands: Machine | None) -> list[tuple[int, int]]:
    """A process in the network of each task, with its user: one in the machine's network, and one in a bridge."""
    if commands is None:
        return [(machine.pid, NOBODY)]
    eventually("a ready node", lambda: "ready" in commands.drover("node", "status"))
    found = []
    for digit, mode in enumerate(["host", "bridge"]):
        command = f"sleep 9{machine.number:03}{digit}"
        run_job(commands, mode, f"exec {command}", "another-team", Networks=[{"Mode": mode}])
        pid = int(eventually(f"the task in the network {mode}", lambda c=command: run("pgrep", "-xf", c)))
        found.append((pid, Path(f"/proc/{pid}").stat().st_uid))
    return found


def observe(machine: Machine, tasks: list[tuple[int, int]]) -> Rows:
    ports = listeners(machine)
    own = re.findall(r"inet ([\d.]+)", machine.run("ip", "-4", "address"))
    # A visitor's packet reaches the private address behind NAT, with the visitor's own address as its source.
    visitor = [([], 0, PUBLIC.gateway, [machine.public, machine.private])]
    neighbour = [([], 0, PRIVATE.gateway, [machine.private])]
    task = [(["nsenter", f"--net=/proc/{pid}/ns/net"], uid, "", own) for pid, uid in tasks]
    rows = {name: [NO] * 3 for name, _, _ in ports}
    for column, callers in enumerate([visitor, neighbour, task]):
        for enter, uid, source, addresses in callers:
            called = [(name, [protocol, address, port]) for name, protocol, port in ports for address in addresses]
            for (name, _), outcome in zip(
                called, call(enter, uid, source, [target for _, target in called]), strict=True
            ):
                rows[name][column] = max(rows[name][column], outcome, key=OUTCOMES.index)
    return rows


def case(way: str) -> Callable[[Site], None]:
    def check(site: Site) -> None:
        machine, commands = WAYS[way](site)
        tasks, expected = (tasks_of_another_team(machine, commands), manuals_table().get(way))

        def agrees() -> bool:
            if (observed := observe(machine, tasks)) != expected:
                raise rig.Failure(f"the manual has {expected},\nand the agent does {observed}")
            return True

        # A node tests its network through ports of its own, for a second or two.
        eventually(f"the row of {way}", agrees, 60, tolerated=(rig.Failure,))

    return check


def the_manual_has_no_other_way(_: Site) -> None:
    assert list(manuals_table()) == list(WAYS)


CASES = {f"table.{start.__name__}": case(way) for way, start in WAYS.items()}
CASES["table.ways"] = the_manual_has_no_other_way
