"""A real Alertmanager takes the leader's notifications, also through a restart of both. It needs root.

Usage: webhook.py DROVER FOLDER, with Debian's package prometheus-alertmanager unpacked in FOLDER
"""

import json
import sys

from rig.agent import Agent
from rig.api import Api
from rig.machines import isolate, run
from rig.process import Process
from rig.wait import eventually

ADDRESS = "127.0.0.1:9093"


def main(drover: str, package: str) -> None:
    scratch = isolate()
    # Debian's build reads its templates from a fixed path.
    run("mount", "--bind", f"{package}/usr/share", "/usr/share")
    alertmanager = f"{package}/usr/bin/prometheus-alertmanager"
    (scratch / "routes.yml").write_text(json.dumps({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]}))
    words = [alertmanager, f"--config.file={scratch}/routes.yml", f"--storage.path={scratch}/alerts"]
    words += [f"--web.listen-address={ADDRESS}", "--cluster.listen-address="]
    notifications = {"alertmanager_url": f"http://{ADDRESS}/api/v2/alerts", "delay": "1s"}
    server = {"enabled": True, "bootstrap_expect": 1, "notifications": notifications}
    config = scratch / "agent.json"
    config.write_text(json.dumps({"data_dir": f"{scratch}/data", "bind_addr": "127.0.0.1", "server": server}))
    agent = Agent([drover, "agent", "-config", str(config)], "http://127.0.0.1:4646", scratch / "agent.log")

    def await_jobs(*wanted: tuple[str, str]) -> None:
        def listed() -> list[tuple[str, str]]:
            alerts = [alert["labels"] for alert in Api(f"http://{ADDRESS}").call("/api/v2/alerts")]
            return [(labels["id"], labels["kind"]) for labels in alerts if labels["subject"] == "job"]

        eventually(f"the alerts {wanted}", lambda: listed() == list(wanted))

    task = {"Name": "main", "Driver": "exec", "Config": {"command": "true"}}
    job = {"Job": {"ID": "web", "TaskGroups": [{"Name": "web", "Tasks": [task]}]}}
    with Process(words, scratch / "alertmanager.log"):
        eventually("the registration", lambda: agent.call("/v1/jobs", job))
        await_jobs(("web", "not placed"))
    agent.process.kill()
    agent.start_again()
    eventually("the warning", lambda: "webhook fails" in str(agent.call("/v1/operator/attention")["Warnings"]))
    with Process(words, scratch / "alertmanager.log"):
        await_jobs(("web", "not placed"))
        agent.call("/v1/job/web", method="DELETE")
        await_jobs()
    print("ok")


if __name__ == "__main__":
    main(*sys.argv[1:])
