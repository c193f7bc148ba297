#!/usr/bin/env python3
"""A cluster forms through moto by tags alone, follows a replaced server, fetches from Cloud Storage, and is restored.

Usage: tests/clouds/run.py DROVER, as root and with the packages of requirements.txt. The script runs itself again in a
network that has only loopback, so nothing can reach a real cloud. Then it runs seaweed.py.
"""

import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from rig.agent import Agent
from stand_ins import BUCKET, GOOGLE_TOKEN, MOTO, OBJECT, REGION, SMALL, Aws, serve_the_rest

ROOT = Path(__file__).resolve().parents[2]
ENVIRONMENT = {
    "PATH": os.environ["PATH"],
    "AWS_EC2_METADATA_SERVICE_ENDPOINT": SMALL,
    "STORAGE_EMULATOR_HOST": SMALL,
}
JOIN = f'server_join {{ retry_join = ["provider=aws tag_key=role tag_value=scheduler endpoint={MOTO}"] }}'
NODE = f"""
client {{
  enabled = true
  {JOIN}
  artifact {{
    instance_metadata_url     = "{SMALL}"
    set_environment_variables = "STORAGE_EMULATOR_HOST"
  }}
}}
plugin "raw_exec" {{ config {{ enabled = true }} }}
"""
JOB = """
job "greet" {
  type = "batch"
  task "greet" {
    driver = "raw_exec"
    artifact { source = "gcs::https://www.googleapis.com/storage/v1/shop/app/greeting" }
    config {
      command = "/bin/cat"
      args    = ["local/greeting"]
    }
  }
}
"""


class Site:
    """Machines at `127.0.0.HOST`, with their files in one directory."""

    def __init__(self, drover: Path, scratch: Path) -> None:
        self.drover, self.scratch = drover, scratch
        self.aws = Aws(scratch / "moto.log")
        serve_the_rest(self.aws.role)
        self.instances: dict[int, str] = {}
        self.agents: dict[int, Agent] = {}
        self.key = scratch / "snapshot.key"
        self.key.write_text("k" * 40)

    def start(self, host: int, role: str, blocks: str) -> Agent:
        ip, config = f"127.0.0.{host}", self.scratch / f"{host}.hcl"
        self.instances[host] = self.aws.launch(ip, role)
        own = f'name = "m{host}"\ndata_dir = "{self.scratch}/{host}"\nbind_addr = "{ip}"\n'
        config.write_text(own + f'advertise {{ http = "{ip}"  rpc = "{ip}"  serf = "{ip}" }}\n' + blocks)
        words: list[str | Path] = [self.drover, "agent", "-config", config]
        self.agents[host] = Agent(words, f"http://{ip}:4646", self.scratch / f"{host}.log", ENVIRONMENT)
        return self.agents[host]

    def start_server(self, host: int, expect: int = 3) -> Agent:
        s3 = f's3 {{ bucket = "{BUCKET}"  prefix = "east"  region = "{REGION}"  endpoint = "{MOTO}" }}'
        schedule = f'snapshot_schedule {{ interval = "2s"  retain = 2  retain_days = 0  {s3} }}'
        backups = f'snapshot_key_file = "{self.key}"\n{schedule}'
        block = f"server {{\nenabled = true\nbootstrap_expect = {expect}\nraft_multiplier = 4\n{JOIN}\n{backups}\n}}"
        return self.start(host, "scheduler", block)

    def terminate(self, host: int) -> None:
        self.agents[host].process.kill()
        self.aws.ec2.terminate_instances(InstanceIds=[self.instances[host]])

    def command(self, agent: Agent, *words: str | Path) -> str:
        env = {"NOMAD_ADDR": agent.address, "HOME": str(self.scratch)}
        done = subprocess.run([self.drover, *words], env=env, capture_output=True, text=True, timeout=120)
        if done.returncode:
            raise OSError(f"{words}: {done.stdout}{done.stderr}")
        return done.stdout


def await_voters(agent: Agent, hosts: set[int]) -> None:
    def voters() -> set[str]:
        return {one["Address"] for one in agent.call("/v1/operator/raft/configuration")["Servers"] if one["Voter"]}

    agent.eventually(f"the voters {hosts}", lambda: voters() == {f"127.0.0.{host}:4647" for host in hosts})


def form_and_replace(site: Site) -> Agent:
    """Returns a server. The node sleeps while all servers are replaced, so only a new look-up leads it to them."""
    node = site.start(20, "node", NODE)
    server = [site.start_server(host) for host in (11, 12, 13)][0]
    server.await_ready(1)
    await_voters(server, {11, 12, 13})
    print("three servers and a node have met by their tags")

    node.process.signal(signal.SIGSTOP)
    for old in (11, 12, 13):
        site.terminate(old)
        server = site.start_server(old + 3)
        await_voters(server, {old + 1, old + 2, old + 3})
    node.process.signal(signal.SIGCONT)
    new = {f"127.0.0.{host}:4647" for host in (14, 15, 16)}
    node.eventually("a session with a new server", lambda: new & set(node.call("/v1/agent/servers")))
    print("each server was replaced at a new address, and the node has found the new ones")
    return server


def fetch_an_artifact(site: Site, server: Agent) -> None:
    job = site.scratch / "greet.nomad.hcl"
    job.write_text(JOB)
    site.command(server, "job", "run", "-detach", job)
    server.eventually("the artifact", lambda: site.command(server, "alloc", "logs", "-job", "greet") == OBJECT)
    print("a task has read its artifact from Cloud Storage")


def lose_everything_and_restore(site: Site, server: Agent) -> None:
    server.call("/v1/var/db", {"Items": {"password": "kept"}})
    before = server.eventually("a backup", site.aws.backups)
    server.eventually("newer backups in place of the old", lambda: not set(before) & set(site.aws.backups()))
    for host in (14, 15, 16, 20):
        site.terminate(host)
    kept = site.aws.backups()
    # The leader may have ended between a write and its deletion.
    assert len(kept) in (2, 3), kept

    fresh = site.start_server(30, expect=1)
    fresh.await_ready(0)
    file = site.scratch / "backup.snap"
    file.write_bytes(site.aws.s3.get_object(Bucket=BUCKET, Key=kept[-1])["Body"].read())
    site.command(fresh, "operator", "snapshot", "restore", "-key-file", site.key, file)
    assert fresh.call("/v1/var/db")["Items"] == {"password": "kept"}
    assert fresh.call("/v1/job/greet")["ID"] == "greet"
    own = fresh.eventually("the new cluster's backup", lambda: set(site.aws.backups()) - set(kept))
    fresh.eventually("its retention", lambda: not own <= set(site.aws.backups()))
    assert set(kept) <= set(site.aws.backups()), "a new cluster has deleted the old one's backups"
    print(f"a new cluster was restored from s3://{BUCKET}/{kept[-1]}")


def main() -> int:
    if os.getpid() != 1:
        wrapper = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        need = [ROOT / ".ci/require", "tests/clouds", "root with namespaces", *wrapper, "ip", "link"]
        if subprocess.run([str(word) for word in need]).returncode:
            return 0
        with tempfile.TemporaryDirectory(prefix="clouds-") as scratch:
            env = {"PATH": os.environ["PATH"], "TMPDIR": scratch, "HOME": scratch, "AWS_EC2_METADATA_DISABLED": "true"}
            status = subprocess.run([*wrapper, sys.executable, "-B", "-u", *sys.argv], env=env).returncode
        seaweed = Path(__file__).with_name("seaweed.py")
        return status or subprocess.run([sys.executable, "-B", seaweed, sys.argv[1]]).returncode

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    site = Site(Path(sys.argv[1]).resolve(), Path(tempfile.gettempdir()))
    server = form_and_replace(site)
    fetch_an_artifact(site, server)
    lose_everything_and_restore(site, server)
    for agent in site.agents.values():
        log = agent.process.log.read_text()
        secrets = (site.aws.role["SecretAccessKey"], site.aws.role["SessionToken"], GOOGLE_TOKEN)
        assert not any(secret in log for secret in secrets), f"{agent.process.log.name} has a secret"
    return 0


if __name__ == "__main__":
    sys.exit(main())
