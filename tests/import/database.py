#!/usr/bin/env python3
"""Moves a PostgreSQL container on a bind mount from a real Nomad and back, while a client writes to it. No acknowledged
row may be lost, and two servers may never run. Usage: database.py DROVER POSTGRESQL_PREFIX, with NOMAD_BIN set."""

import os
import subprocess
import sys
import threading
from pathlib import Path

import estate
from beside import IMAGE, printed, start_engine
from machine import Scheduler, isolate, machine
from rig.wait import eventually

NOBODY = 65534
ROWS_PER_STEP = 100
DOCKER = """plugin "docker" {
  config {
    volumes { enabled = true }
    gc {
      image = false
      dangling_containers { enabled = false }
    }
  }
}"""
# A static port would be another reason to stop first.
GROUP = 'network {\nport "db" {}\n}\nupdate { min_healthy_time = "5s" }'
# The second node comes later, and stands for a machine without the data.
GROUP += '\naffinity {\nattribute = "${node.unique.name}"\nvalue = "two"\nweight = 100\n}'
GROUP += '\nrestart {\nattempts = 0\nmode = "fail"\n}'
TASK = f'user = "{NOBODY}"\nkill_signal = "SIGINT"\nkill_timeout = "30s"'


def job(prefix: Path, data: Path) -> str:
    """The image is a busybox, and gets PostgreSQL and its libraries through read-only mounts."""
    borrowed = [path for path in (prefix, "/lib", "/lib64", "/usr/lib", "/etc/passwd") if os.path.exists(path)]
    volumes = "".join(f'"{path}:{path}:ro", ' for path in borrowed)
    script = "rm /data/fail-once && exit 3; "
    script += f"[ -e /data/PG_VERSION ] || {prefix}/bin/initdb -U postgres /data; "
    script += f"exec {prefix}/bin/postgres -D /data -k '' -h 127.0.0.1 -p $NOMAD_PORT_db"
    config = f'image = "{IMAGE}"\nnetwork_mode = "host"\ncommand = "sh"\nargs = ["-c", "{script}"]\n'
    config += f'volumes = [{volumes}"{data}:/data"]'
    text = estate.job("db", driver="docker", group=GROUP, config=config, task=TASK)
    return text.replace("memory = 32", "memory = 300").replace("cpu    = 20", "cpu = 1000")


class Client(threading.Thread):
    """Writes numbered rows to each instance that either cluster runs, as clients behind a load balancer would."""

    def __init__(self, prefix: Path, clusters: list[Scheduler]) -> None:
        super().__init__(daemon=True)
        self.psql = [prefix / "bin/psql", "-qAt", "-h", "127.0.0.1", "-U", "postgres"]
        self.clusters = clusters
        self.acknowledged: set[int] = set()
        self.refused = 0
        self.most_servers = 0
        self.done = threading.Event()

    def ports(self) -> list[int]:
        allocs = [alloc for cluster in self.clusters for alloc in cluster.call("/v1/allocations?resources=true")]
        running = [alloc for alloc in allocs if alloc["ClientStatus"] == "running"]
        return [alloc["AllocatedResources"]["Shared"]["Ports"][0]["Value"] for alloc in running]

    def sql(self, port: int, statement: str) -> str:
        done = subprocess.run([*self.psql, "-p", str(port), "-c", statement], capture_output=True, text=True)
        if done.returncode:
            raise OSError(done.stderr)
        return done.stdout

    def run(self) -> None:
        while not self.done.wait(0.01):
            self.most_servers = max(self.most_servers, len(printed("docker", "ps", "-q").split()))
            for port in self.ports() * 5:
                number = len(self.acknowledged) + self.refused
                try:
                    self.sql(port, f"INSERT INTO rows VALUES ({number})")
                    self.acknowledged.add(number)
                except OSError:
                    self.refused += 1

    def check(self, step: str) -> None:
        before = len(self.acknowledged)
        eventually(f"rows {step}", lambda: len(self.acknowledged) > before + ROWS_PER_STEP)
        expected = self.acknowledged.copy()
        stored = {int(row) for row in self.sql(self.ports()[0], "SELECT * FROM rows").split()}
        lost = expected - stored
        print(f"{step}: {len(expected)} rows acknowledged, {len(lost)} lost, {self.refused} refused")
        assert not lost and self.most_servers == 1, f"{self.most_servers} servers have run at once"


def is_bound(version: dict) -> bool:
    return "node.unique.name" in str(version["TaskGroups"][0]["Constraints"])


def main() -> None:
    isolate("a database's move from Nomad", "busybox", "dockerd")
    prefix = Path(sys.argv[2]).resolve()
    with machine(sys.argv[1]) as site:
        start_engine(site)
        data = site.dir / "data"
        data.mkdir(mode=0o700)
        os.chown(data, NOBODY, NOBODY)
        nomad = site.start_nomad(DOCKER)
        drover = site.start_drover(DOCKER)
        nomad.run(job(prefix, data))
        client = Client(prefix, [nomad, drover])
        create = "CREATE TABLE rows (number int)"
        eventually("the table", lambda: [client.sql(port, create) for port in client.ports()])
        site.add_node(nomad, os.environ["NOMAD_BIN"], 4647, DOCKER)
        site.add_node(drover, site.drover, 5647, DOCKER)
        client.start()
        client.check("on Nomad")
        site.imports(nomad, drover)
        (data / "fail-once").touch()
        told = site.imports(nomad, drover, "-timeout=2m", "-move", "db", status=1)
        assert "It runs on Nomad as before" in told, told
        assert is_bound(drover.call("/v1/job/db")), "a failed allocation was free to leave its data"
        client.check("after a move that failed")
        site.imports(nomad, drover)
        for direction, target in (("-move", drover), ("-back", nomad), ("-move", drover)):
            site.imports(nomad, drover, "-timeout=2m", direction, "db")
            client.check(f"after {direction}")
            assert [alloc["NodeName"] for alloc in nomad.running() + drover.running()] == ["one"]
            last, first = target.call("/v1/job/db/versions")["Versions"][:2]
            assert is_bound(first) and first["Stable"], "the allocation was updated before it was healthy"
            assert not is_bound(last)
        client.done.set()
        client.join()
        drover.call("/v1/job/db", method="DELETE")
        eventually("the end of the database", lambda: not drover.running())


if __name__ == "__main__":
    main()
