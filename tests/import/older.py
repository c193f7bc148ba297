#!/usr/bin/env python3
"""Moves jobs with the keys of Nomad 1.4 to 1.9 to Drover and back. Usage: older.py DROVER, with such a NOMAD_BIN."""

import sys

import estate
from machine import isolate, machine
from rig.wait import eventually

HOUR = 3600 * 10**9
SERVICE = 'network {\nport "p" {}\n}\nservice {\nname = "db"\nprovider = "nomad"\nport = "p"\n}\n'
READS = 'template {\ndata = "{{ range nomadService `db` }}{{ end }}"\ndestination = "local/db"\n}'
# For each job, the older field and the one in Disconnect.
FIELDS = {"db": ("MaxClientDisconnect", "LostAfter"), "worker": ("StopAfterClientDisconnect", "StopOnClientAfter")}


def job(name: str, group: str, task: str = "") -> str:
    """A file that Nomad 1.4 takes too."""
    text = estate.job(name, job='datacenters = ["dc1"]', group=estate.SOON + group, task=task)
    return text.replace("disabled      = true", "")


def main() -> None:
    isolate("the import from an older Nomad")
    with machine(sys.argv[1]) as site:
        nomad = site.start_nomad("")
        nomad.run(job("db", SERVICE + 'max_client_disconnect = "1h"'))
        nomad.run(job("worker", 'stop_after_client_disconnect = "1h"', READS))
        nomad.run(job("agent", "").replace(estate.SOON, "").replace("datacenters", 'type = "system"\ndatacenters'))
        eventually("the tasks", lambda: len(nomad.running()) == 3, 60)
        drover = site.start_drover("")

        trial = site.imports(nomad, drover, "-dry-run")
        for part in ("for max_client_disconnect", "for stop_after_client_disconnect", 'the service "db" of job "db"'):
            assert part in trial, trial
        assert "does not have these fields" not in trial, trial
        site.imports(nomad, drover)
        site.imports(nomad, drover, "-timeout=1m", "-move", *FIELDS, "agent")
        for name, (_, new) in FIELDS.items():
            assert drover.call(f"/v1/job/{name}")["TaskGroups"][0]["Disconnect"][new] == HOUR

        nomad.call("/v1/job/worker?purge=true", method="DELETE")
        site.imports(nomad, drover, "-timeout=1m", "-back", *FIELDS, "agent")
        for name, (old, new) in FIELDS.items():
            group = nomad.call(f"/v1/job/{name}")["TaskGroups"][0]
            assert (group[old] or group["Disconnect"][new]) == HOUR, group
        print("the jobs kept their settings for a lost node, to Drover and back")


if __name__ == "__main__":
    main()
