#!/usr/bin/env python3
"""Moves a job with a shared CSI volume from a real Nomad and back, and checks the order of the plugin's calls from
the two. Usage: volumes.py DROVER, with NOMAD_BIN set and the tests' csi-plugin beside DROVER."""

import json
import shutil
import sys
from pathlib import Path

import estate
from machine import Scheduler, isolate, machine
from rig.wait import eventually

PLUGIN = """csi_plugin {
  id                     = "disks"
  type                   = "monolith"
  stage_publish_base_dir = "%s/nomad/client/csi/monolith/disks"
}"""
GROUP = """volume "v" {
  type            = "csi"
  source          = "data"
  access_mode     = "multi-node-multi-writer"
  attachment_mode = "file-system"
}"""
MOUNT = 'volume_mount {\nvolume = "v"\ndestination = "/data"\n}'
WRITES = 'command = "/bin/busybox"\nargs = ["sh", "-c", "echo ${meta.side} >>/data/log; exec /bin/busybox sleep 3600"]'
UP, DOWN = ["Attach", "Stage", "Publish"], ["Unpublish", "Unstage", "Detach"]


def settings(side: str) -> str:
    root = f'chroot_env {{ "{shutil.which("busybox")}" = "/bin/busybox" }}'
    return f'client {{\nmeta {{ side = "{side}" }}\n{root}\n}}'


def await_plugin(agent: Scheduler) -> None:
    fields = ("ControllersHealthy", "NodesHealthy")
    eventually("the plugin", lambda: all(agent.call("/v1/plugin/csi/disks")[field] for field in fields), 60)


def main() -> None:
    isolate("a CSI volume's move from Nomad", "busybox")
    with machine(sys.argv[1]) as site:
        nomad, store = site.start_nomad(settings("nomad")), site.dir / "storage"
        program = f'command = "{Path(site.drover).with_name("csi-plugin")}"\nargs = ["{store}", "one"]'
        plugin = estate.job("disks", job='type = "system"', group=estate.SOON, config=program, task=PLUGIN % site.dir)
        nomad.run(plugin.replace("memory = 32", "memory = 200"))
        await_plugin(nomad)
        volume = {"ID": "data", "Name": "data", "PluginID": "disks", "RequestedCapacityMin": 1 << 20}
        volume["RequestedCapabilities"] = [{"AccessMode": "multi-node-multi-writer", "AttachmentMode": "file-system"}]
        volume["MountOptions"] = {"FSType": "ext4", "MountFlags": ["noatime"]}
        nomad.call("/v1/volume/csi/data/create", {"Volumes": [volume]})
        external = nomad.call("/v1/volume/csi/data")["ExternalID"]
        log = store / "data" / external / "log"
        log.parent.chmod(0o777)
        nomad.run(estate.job("db", driver="exec", group=estate.SOON + GROUP, config=WRITES, task=MOUNT))
        eventually("the first write", log.read_text, 30)

        drover = site.start_drover(settings("drover"))
        assert 'its plugin "disks" does not run on Drover yet' in site.imports(nomad, drover, status=2)
        drover.call("/v1/jobs", {"Job": drover.call("/v1/job/disks") | {"Stop": False}})
        await_plugin(drover)
        trial = site.imports(nomad, drover, "-dry-run")
        assert "comes with the import" in trial and "a volume that its plugin attaches" in trial, trial
        assert "does not give out its mount flags" in site.imports(nomad, drover)
        copy = drover.call("/v1/volume/csi/data")
        assert (copy["ExternalID"], copy["MountOptions"]["FSType"]) == (external, "ext4"), copy
        assert "CSI volume 0 0 1 0 0 0" in " ".join(site.imports(nomad, drover).split())

        nomad.run(estate.job("dump", job='type = "batch"\nparameterized {}', group=GROUP))
        assert 'job "dump" uses the volume "data" too' in site.imports(nomad, drover, "-force", "-move", "db", status=1)
        nomad.call("/v1/job/dump", method="DELETE")
        for direction in ("-move", "-back"):
            site.imports(nomad, drover, "-timeout=1m", direction, "db")
        assert log.read_text().split() == ["nomad", "drover", "nomad"]
        calls = [json.loads(line) for line in (store / "calls" / external).read_text().splitlines()]
        steps = [call["call"] for call in calls if call["call"] in UP + DOWN]
        # A cluster may repeat a call, which the specification allows.
        steps = [step for before, step in zip([None, *steps], steps, strict=False) if step != before]
        assert steps == UP + DOWN + UP + DOWN + UP, steps
        print("the volume went to Drover and back, and each cluster had detached it before the other attached it")


if __name__ == "__main__":
    main()
