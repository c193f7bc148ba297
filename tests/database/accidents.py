"""Writes numbered rows to the guide's PostgreSQL through accidents of its node. It needs root.

Usage: unshare --net python3 accidents.py DROVER POSTGRESQL_PREFIX

No acknowledged row may be lost, and two primaries may never run. Each machine has its own processes and mounts, and
sees its own disk at the same path, so that a clone is exact and killing the agent is a power cut.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
from contextlib import ExitStack, suppress
from pathlib import Path

from rig.agent import Agent
from rig.wait import eventually

DROVER, PG = (str(Path(path).resolve()) for path in sys.argv[1:3])
GUIDE = (Path(__file__).resolve().parents[2] / "docs/guides/database.md").read_text()
ENV = os.environ | {"PGHOST": "127.0.0.1", "PGPORT": "25432", "PGUSER": "postgres", "PGPASSWORD": "secret"}
ENV |= {"NOMAD_ADDR": "http://127.0.0.1:4646", "NOMAD_VAR_pg": PG, "NOMAD_VAR_volume": "data", "PGCONNECT_TIMEOUT": "5"}


def output(*words: str, text: str = "") -> str:
    done = subprocess.run(words, env=ENV, input=text, capture_output=True, text=True, timeout=180, check=False)
    if done.returncode not in (0, 2) or (done.returncode and words[0] != DROVER):
        raise OSError(f"{words}: {done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def sql(statement: str) -> str:
    return output(f"{PG}/bin/psql", "-qAt", "-c", statement)


def primaries() -> int:
    """A child has its parent's command line for a moment, so this counts their PID namespaces."""
    found = set()
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            is_ours = (process / "ns/net").readlink() == Path("/proc/self/ns/net").readlink()
            if is_ours and (process / "cmdline").read_bytes().startswith(b"postgres\0-h"):
                found.add((process / "ns/pid").readlink())
    return len(found)


class Writer(threading.Thread):
    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.acknowledged: list[int] = []
        self.refused = self.most_primaries = 0
        self.done = threading.Event()

    def run(self) -> None:
        while not self.done.wait(0.05):
            number = len(self.acknowledged) + self.refused
            self.most_primaries = max(self.most_primaries, primaries())
            try:
                sql(f"INSERT INTO rows VALUES ({number})")
                self.acknowledged.append(number)
            except OSError:
                self.refused += 1

    def goes_on(self, after: str) -> None:
        before = len(self.acknowledged)
        eventually(f"rows after {after}", lambda: len(self.acknowledged) > before + 30)
        print(f"{after}: {len(self.acknowledged)} rows, {self.refused} refused")


def agent(home: Path, disk: str, port: int, role: dict) -> Agent:
    (home / disk).mkdir(exist_ok=True)
    config = {"data_dir": str(home / "mounted"), "bind_addr": "127.0.0.1", "ports": {"http": port}, **role}
    file = home / f"{disk}.json"
    file.write_text(json.dumps(config | {"discovery": {"find_consul": False}}))
    boot = f"mount --bind {home / disk} {home}/mounted && exec {DROVER} agent -config {file}"
    words = ["unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c", boot]
    env = ENV | {"DOCKER_HOST": f"unix://{home}/none"}
    return Agent(words, f"http://127.0.0.1:{port}", home / f"{disk}.log", env)


def power_off(machine: Agent) -> None:
    machine.process.kill()
    eventually("the end of the database", lambda: primaries() == 0)


def main(home: Path, stack: ExitStack) -> None:
    def start(disk: str, port: int, role: dict) -> Agent:
        started = agent(home, disk, port, role)
        stack.callback(lambda: started.process.kill())
        return started

    def until_told(text: str) -> None:
        eventually(text, lambda: text in output(DROVER, "operator", "attention"))

    output("ip", "link", "set", "lo", "up")
    (home / "mounted").mkdir()
    server = start("server", 4646, {"server": {"enabled": True, "bootstrap_expect": 1}})
    root = {path: path for path in ("/bin", "/etc", "/lib", "/lib64", "/usr", PG)}
    client = {"enabled": True, "servers": ["127.0.0.1:4647"], "memory_total_mb": 1000, "chroot_env": root}
    role = {"name": "node", "client": client}
    node = start("node", 5651, role)
    server.await_ready(1)
    capability = {"AccessMode": "single-node-single-writer", "AttachmentMode": "file-system"}
    volume = {"Name": "data", "Parameters": {"uid": "65534"}, "RequestedCapabilities": [capability]}
    server.call("/v1/volume/host/create", {"Volume": volume})
    server.call("/v1/var/nomad/jobs/db", {"Items": {"password": "secret"}})
    output(DROVER, "job", "run", "-", text=re.findall(r"db.nomad.hcl <<'END'\n(.*?\n)END", GUIDE, re.DOTALL)[0])
    sql("CREATE TABLE rows (number int)")
    writer = Writer()
    writer.start()
    writer.goes_on("the start")

    subprocess.run(["cp", "-a", home / "node", home / "clone"], check=False)
    clone = start("clone", 5652, role)
    until_told("127.0.0.1:5652 is a copy")
    writer.goes_on("a clone")

    assert "No other node can run" in output(
        DROVER, "node", "drain", "-enable", "-yes", "-detach", "-deadline=1s", "node"
    )
    until_told("the group is protected")
    writer.goes_on("a refused drain")
    output(DROVER, "node", "drain", "-disable", "-yes", "node")

    server.call("/v1/namespace", {"Name": "other"})
    task = {"Name": "t", "Driver": "exec", "Config": {"command": "/bin/true"}, "Resources": {"MemoryMB": 800}}
    hog = {"ID": "hog", "Namespace": "other", "Type": "system", "Priority": 100}
    server.call("/v1/jobs", {"Job": hog | {"TaskGroups": [{"Name": "g", "Tasks": [task]}]}})
    until_told("not placed")
    writer.goes_on("another team's system job")
    server.call("/v1/job/hog?namespace=other", method="DELETE")
    assert writer.refused == 0, "nothing so far may have disturbed the database"

    power_off(node)
    until_told("has stopped sending heartbeats")
    node.start_again()
    writer.goes_on("a reboot beside the clone")

    power_off(node)
    for name in ("client", "alloc"):
        shutil.rmtree(home / "node" / name)
    node.start_again()
    eventually("the volume", lambda: output(DROVER, "node", "reclaim", "-yes", "node"))
    writer.goes_on("a reinstallation")

    writer.done.set()
    writer.join()
    lost = set(writer.acknowledged) - set(map(int, sql("TABLE rows").split()))
    assert not lost, f"acknowledged rows are lost: {sorted(lost)}"
    assert writer.most_primaries == 1 and "task started" not in clone.process.log.read_text(), "two primaries"
    print("ok")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory, ExitStack() as agents:
        main(Path(directory), agents)
