"""Runs the shipped rules in a real Prometheus against three servers and two nodes. It takes ten minutes.

Usage: live.py DROVER PROMETHEUS

A hung task, a crash loop and a stuck periodic job have to fire, also through a change of leader. Meanwhile another job
is updated and drained all the time, and none of its alerts may even be pending.
"""

import json
import socket
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from rig.agent import Agent
from rig.api import Api
from rig.process import Process
from rig.wait import attempts, eventually

RULES = Path(__file__).resolve().parents[2] / "deploy/prometheus/alerts.yml"
SECOND = 10**9
BROKEN = {"hung", "crashing", "nightly"}
SERVE = f"exec {sys.executable} -m http.server -b 127.0.0.1 $NOMAD_PORT_p"


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def start(home: Path, name: str, rpc: int, role: dict) -> Agent:
    ports = {"http": free_port(), "rpc": rpc, "serf": free_port()}
    config = {"name": name, "data_dir": str(home / name), "bind_addr": "127.0.0.1", "ports": ports, **role}
    config["advertise"] = dict.fromkeys(ports, "127.0.0.1")
    config |= {"telemetry": {"prometheus_metrics": True}, "discovery": {"find_consul": False}}
    file = home / f"{name}.json"
    file.write_text(json.dumps(config))
    return Agent([sys.argv[1], "agent", "-config", file], f"http://127.0.0.1:{ports['http']}", home / f"{name}.log")


def run(api: Api, name: str, script: str, group: dict, **keys: object) -> None:
    task = {"Name": "t", "Driver": "raw_exec", "Config": {"command": "/bin/sh", "args": ["-c", script]}}
    api.call("/v1/jobs", {"Job": {"ID": name, "TaskGroups": [{"Name": "g", "Tasks": [task], **group}], **keys}})


def checked(count: int) -> dict:
    check = {"Type": "http", "Path": "/", "Interval": 3 * SECOND, "Timeout": 3 * SECOND}
    service = {"Name": "x", "Provider": "nomad", "PortLabel": "p", "Checks": [check]}
    return {"Count": count, "Networks": [{"DynamicPorts": [{"Label": "p"}]}], "Services": [service]}


def await_deployment(api: Api, name: str, version: int) -> None:
    def has_succeeded() -> bool:
        deployment = api.call(f"/v1/job/{name}/deployment")
        return bool(deployment) and (deployment["JobVersion"], deployment["Status"]) == (version, "successful")

    eventually(f"version {version} of {name}", has_succeeded, 600)


def break_jobs(api: Api) -> None:
    on_first = [{"LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "n1"}]
    run(api, "hung", SERVE, checked(1), Constraints=on_first)
    restart = {"Attempts": 500, "Interval": 3600 * SECOND, "Delay": 3 * SECOND, "Mode": "delay"}
    run(api, "crashing", "sleep 15; exit 1", {"RestartPolicy": restart}, Constraints=on_first)
    schedule = {"Spec": "*/10 * * * * * *", "SpecType": "cron", "ProhibitOverlap": True}
    run(api, "nightly", "exec sleep 900", {}, Type="batch", Periodic=schedule, Constraints=on_first)
    await_deployment(api, "hung", 0)
    api.call(f"/v1/client/allocation/{api.call('/v1/job/hung/allocations')[0]['ID']}/signal", {"Signal": "SIGSTOP"})


def update_and_drain(api: Api) -> None:
    """Each new allocation takes longer to start than a gap may otherwise last."""
    run(api, "web", SERVE, checked(4))
    await_deployment(api, "web", 0)
    run(api, "web", f"sleep 40; {SERVE}", checked(4))
    await_deployment(api, "web", 1)
    node = next(node["ID"] for node in api.call("/v1/nodes") if node["Name"] == "n2")
    assert any(alloc["ClientStatus"] == "running" for alloc in api.call(f"/v1/node/{node}/allocations"))
    api.call(f"/v1/node/{node}/drain", {"DrainSpec": {"Deadline": 3600 * SECOND}})
    eventually("the drain", lambda: not api.call(f"/v1/node/{node}")["Drain"], 600)


def check(servers: list[Agent], prometheus: Api) -> None:
    def firing() -> set[str]:
        alerts = prometheus.call("/api/v1/alerts")["data"]["alerts"]
        return {one["labels"].get("job", one["labels"]["alertname"]) for one in alerts if one["state"] == "firing"}

    break_jobs(servers[0])
    update_and_drain(servers[0])
    eventually("three alerts", lambda: firing() == BROKEN, 600)
    leader = next(one for one in servers if one.call("/v1/agent/self")["stats"]["nomad"]["leader"] == "true")
    leader.process.kill()
    # This is longer than the rules look back.
    for _ in attempts(150):
        assert firing() == BROKEN, firing()
    of_web = prometheus.call('/api/v1/query?query=count_over_time(ALERTS{job="web"}[1h])')["data"]["result"]
    assert not of_web, of_web
    print("ok: three alerts have fired through an election, and none for the update or the drain")


def main() -> None:
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        ports = [free_port() for _ in range(3)]
        peers = [f"127.0.0.1:{port}" for port in ports]
        role: dict = {"server": {"enabled": True, "bootstrap_expect": 3, "server_join": {"retry_join": peers}}}
        servers = [stack.enter_context(start(home, f"s{port}", port, role)) for port in ports]
        client = {"enabled": True, "servers": peers, "network_interface": "lo"}
        role = {"client": client, "plugin": {"raw_exec": {"config": {"enabled": True}}}}
        for name in ["n1", "n2"]:
            stack.callback(end_tasks, home / f"{name}.json")
            stack.enter_context(start(home, name, free_port(), role))
        servers[0].await_ready(2)
        scrape = {"job_name": "drover", "honor_labels": True, "metrics_path": "/v1/metrics"}
        scrape["params"] = {"format": ["prometheus"]}
        scrape["static_configs"] = [{"targets": [one.address.removeprefix("http://") for one in servers]}]
        intervals = {"scrape_interval": "15s", "evaluation_interval": "5s"}
        config = {"global": intervals, "rule_files": [str(RULES)], "scrape_configs": [scrape]}
        (home / "prometheus.yml").write_text(json.dumps(config))
        address = f"127.0.0.1:{free_port()}"
        stack.enter_context(Process([sys.argv[2], f"--web.listen-address={address}"], home / "log", cwd=home))
        check(servers, Api(f"http://{address}"))


def end_tasks(config: Path) -> None:
    with Process([sys.argv[1], "agent", "-config", config, "-end-tasks"], config.with_suffix(".log")) as ending:
        eventually("the end of the tasks", ending.has_ended)


if __name__ == "__main__":
    main()
