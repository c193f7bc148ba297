"""A Prometheus outside the cluster, with the shipped alert rules as they are."""

import json
from pathlib import Path

from rig.api import Api
from rig.process import Process

ADDRESS = "127.0.0.1:9090"


class Monitor:
    def __init__(self, folder: Path, rules: Path, ca_file: Path, token: str) -> None:
        folder.mkdir()
        self._targets = folder / "targets.json"
        scrape = {
            "job_name": "drover",
            "honor_labels": True,
            "scheme": "https",
            "tls_config": {"ca_file": str(ca_file)},
            "authorization": {"credentials": token},
            "metrics_path": "/v1/metrics",
            "params": {"format": ["prometheus"]},
            "file_sd_configs": [{"files": [str(self._targets)]}],
        }
        intervals = {"scrape_interval": "10s", "scrape_timeout": "5s", "evaluation_interval": "5s"}
        config = folder / "prometheus.yml"
        config.write_text(json.dumps({"global": intervals, "rule_files": [str(rules)], "scrape_configs": [scrape]}))
        flags = [f"--config.file={config}", f"--storage.tsdb.path={folder}/data", f"--web.listen-address={ADDRESS}"]
        Process(["prometheus", *flags], folder / "prometheus.log")
        self.api = Api(f"http://{ADDRESS}")

    def watch(self, addresses: list[str]) -> None:
        self._targets.write_text(json.dumps([{"targets": [f"{address}:4646" for address in addresses]}]))

    def alerts(self) -> frozenset[tuple[str, str]]:
        """The name of each alert, with `pending` or `firing`."""
        alerts = self.api.call("/api/v1/alerts")["data"]["alerts"]
        return frozenset((alert["labels"]["alertname"], alert["state"]) for alert in alerts)


def targets_up(prometheus: Api) -> int:
    return sum(target["health"] == "up" for target in prometheus.call("/api/v1/targets")["data"]["activeTargets"])
