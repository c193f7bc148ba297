#!/usr/bin/env python3
"""Backups and artifacts work with a real SeaweedFS, which checks signatures and checksums.

Usage: tests/clouds/seaweed.py DROVER, as root, with `weed` on the PATH and the packages of requirements.txt. The script
runs itself again in a network that has only loopback, and with an `/etc/hosts` of its own.
"""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import boto3
from botocore.exceptions import BotoCoreError, ClientError
from rig.agent import Agent
from rig.process import Process
from rig.wait import eventually

ROOT = Path(__file__).resolve().parents[2]
KEYS = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "made-up", "AWS_REGION": "north-1"}
STORE = "http://127.0.0.1:8333"
# The domain itself has no address, so only a request with the bucket in its host arrives.
HOSTS = "127.0.0.1 localhost locked.store.test files.store.test\n"
OBJECTS = {"site/index": "front", "site/deep/a é+": "back", "site-old/index": "old", "empty": "", "bare/": ""}
SITE = ["./deep/a é+=back", "./index=front"]
ARTIFACTS = {
    f"{STORE}/files/site": SITE,
    f"{STORE}/files/site/": SITE,
    f"{STORE}/files/empty": ["./empty="],
    f"{STORE}/files/bare": [],
    "http://files.store.test:8333/site?bucket_in_host=true": SITE,
    "http://files.store.test:8333/site/index?bucket_in_host=true": ["./index=front"],
}
SHOW_FILES = 'cd local; find . -type f | sort | while read -r name; do echo "$name=$(cat "$name")"; done; echo end'
CONFIG = f"""
bind_addr = "127.0.0.1"
server {{
  enabled          = true
  bootstrap_expect = 1
  snapshot_schedule {{
    interval = "2s"
    retain   = 2
    retain_days = 0
    s3 {{ bucket = "locked"  prefix = "east"  endpoint = "http://store.test:8333"  bucket_in_host = true }}
  }}
}}
client {{
  enabled           = true
  network_interface = "lo"
  options {{ "driver.allowlist" = "raw_exec" }}
  artifact {{ set_environment_variables = "{",".join(KEYS)}" }}
}}
plugin "raw_exec" {{ config {{ enabled = true }} }}
"""


class Store:
    """SeaweedFS with the bucket `files`, and the bucket `locked` that has Object Lock."""

    def __init__(self, scratch: Path) -> None:
        keys = {"accessKey": KEYS["AWS_ACCESS_KEY_ID"], "secretKey": KEYS["AWS_SECRET_ACCESS_KEY"]}
        users = scratch / "users.json"
        users.write_text(json.dumps({"identities": [{"name": "tester", "credentials": [keys], "actions": ["Admin"]}]}))
        words = "weed server -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=16 -volume.max=50 -s3"
        more = [f"-dir={scratch}", f"-s3.config={users}", "-s3.domainName=store.test"]
        sockets = [f"-{part}.localSocket={scratch}/{part}.sock" for part in ("s3", "filer")]
        self.process = Process([*words.split(), *more, *sockets], scratch / "weed.log", cwd=scratch)
        self.s3 = boto3.client("s3", endpoint_url=STORE, region_name="us-east-1")
        eventually("SeaweedFS", self.answers)
        self.s3.create_bucket(Bucket="files")
        for key, text in OBJECTS.items():
            self.s3.put_object(Bucket="files", Key=key, Body=text.encode())
        self.s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        lock = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}}
        self.s3.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration=lock)

    def answers(self) -> bool:
        assert not self.process.has_ended(), self.process.tail()
        try:
            return bool(self.s3.list_buckets())
        except (BotoCoreError, ClientError):
            return False

    def backups(self) -> list[str]:
        return [one["Key"] for one in self.s3.list_objects_v2(Bucket="locked", Prefix="east/d").get("Contents", [])]


def fetched(drover: Path, agent: Agent, name: str, source: str) -> list[str]:
    """The files that a task finds, each as `PATH=TEXT`."""
    config = {"command": "/bin/sh", "args": ["-c", SHOW_FILES]}
    task = {"Name": "t", "Driver": "raw_exec", "Config": config, "Artifacts": [{"GetterSource": f"s3::{source}"}]}
    agent.call("/v1/jobs", {"Job": {"ID": name, "Type": "batch", "TaskGroups": [{"Name": "g", "Tasks": [task]}]}})

    def output() -> list[str] | None:
        lines = subprocess.run([drover, "alloc", "logs", "-job", name], capture_output=True).stdout.decode().split("\n")
        return lines if "end" in lines else None

    return agent.eventually(source, output)[:-2]


def restore_a_locked_backup(drover: Path, agent: Agent, store: Store, file: Path) -> None:
    first = agent.eventually("a backup", store.backups)[0]
    agent.eventually("its retention", lambda: first not in store.backups())
    version = store.s3.list_object_versions(Bucket="locked", Prefix=first)["Versions"][0]["VersionId"]
    kept = store.s3.get_object(Bucket="locked", Key=first, VersionId=version)
    assert kept["ObjectLockMode"] == "COMPLIANCE", kept
    file.write_bytes(kept["Body"].read())
    subprocess.run([drover, "operator", "snapshot", "restore", file], check=True, timeout=120)
    print("a backup has outlasted its deletion in a bucket with Object Lock, and was restored")


def main() -> int:
    if os.getpid() != 1:
        wrapper = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        for need in (["weed"], ["root with namespaces", *wrapper, "ip", "link"]):
            if subprocess.run([ROOT / ".ci/require", "buckets in SeaweedFS", *need]).returncode:
                return 0
        with tempfile.TemporaryDirectory(prefix="seaweed-") as folder:
            env = {"PATH": os.environ["PATH"], "TMPDIR": folder, "HOME": folder, "AWS_EC2_METADATA_DISABLED": "true"}
            return subprocess.run([*wrapper, sys.executable, "-B", "-u", *sys.argv], env=env | KEYS).returncode

    drover, scratch = Path(sys.argv[1]).resolve(), Path(tempfile.gettempdir())
    (scratch / "hosts").write_text(HOSTS)
    subprocess.run(["mount", "--bind", scratch / "hosts", "/etc/hosts"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    store = Store(scratch)
    (scratch / "agent.hcl").write_text(f'data_dir = "{scratch}/agent"{CONFIG}')
    words: list[str | Path] = [drover, "agent", "-config", scratch / "agent.hcl"]
    with Agent(words, "http://127.0.0.1:4646", scratch / "agent.log") as agent:
        agent.await_ready(1)
        for number, (source, expected) in enumerate(ARTIFACTS.items()):
            found = fetched(drover, agent, f"fetch-{number}", source)
            assert found == expected, f"{source}: {found}"
        print("tasks have fetched objects and folders, with the bucket in the path and in the host")
        restore_a_locked_backup(drover, agent, store, scratch / "backup.snap")
    return 0


if __name__ == "__main__":
    sys.exit(main())
