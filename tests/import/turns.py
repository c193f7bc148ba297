#!/usr/bin/env python3
"""Moves jobs with a static port on two nodes from a real Nomad and back, with a failure and with killed commands. One
copy must always run, and never two on a node. Usage: turns.py DROVER, with NOMAD_BIN set."""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import estate
from machine import Machine, Scheduler, isolate, machine
from rig.wait import eventually

# While the file `.fail` exists, only one task starts on Drover.
SCRIPT = """[ "$3" = drover ] && [ -e "$1.fail" ] && ! mkdir "$1.first" && exit 3
trap 'sleep 0.5; echo "-$2" >>"$1"; exit' INT TERM
echo "+$2" >>"$1"
while :; do sleep 1 & wait; done
"""
CAREFUL = 'update {\nmin_healthy_time = "1s"\nauto_revert = true\ncanary = 1\n}\nscaling {\nmin = 2\nmax = 3\n}\n'
# For each job, its type, the settings of its group, and whether it has a second group without a port.
JOBS = {
    "system": ("system", estate.SOON, False),
    "service": ("service", f"count = 2\n{CAREFUL}", False),
    "groups": ("service", f"count = 2\n{estate.SOON}", True),
}
# How many steps a command announces before it is killed, and the command that follows.
KILLS = [(2, "-back"), (3, "-back"), (4, "-move")]


def job(site: Machine, name: str, port: int) -> str:
    kind, group, has_second = JOBS[name]
    group += f'restart {{\nattempts = 0\nmode = "fail"\n}}\nnetwork {{\nport "p" {{ static = {port} }}\n}}'
    words = f'"{site.dir}/task.sh", "{site.dir}/{name}", "${{node.unique.name}}", "${{meta.side}}"'
    second = f'group "app" {{\n{estate.SOON}task "t" {{\ndriver = "raw_exec"\nconfig {{\n{estate.SLEEP}\n}}\n}}\n}}'
    own = f'type = "{kind}"\ndatacenters = ["dc1"]\n{second * has_second}'
    text = estate.job(name, job=own, group=group, config=f'command = "/bin/sh"\nargs = [{words}]')
    # Nomad 1.4 does not have this key.
    return text.replace("disabled      = true", "")


def kill_a_move(site: Machine, nomad: Scheduler, drover: Scheduler, name: str, steps: int) -> None:
    variables = {"NOMAD_ADDR": drover.address, "NOMAD_TOKEN": drover.token, "DROVER_FROM_TOKEN": nomad.token}
    words = [site.drover, "import", "-from", nomad.address, "-timeout=1m", "-move", name]
    with subprocess.Popen(words, env=variables, stderr=subprocess.PIPE, text=True) as command:
        told = ""
        while told.count("ing group") < steps:
            line = command.stderr.readline()
            assert line, told
            told += line
        command.kill()


class Story:
    """The moves of one job."""

    def __init__(self, site: Machine, nomad: Scheduler, drover: Scheduler, name: str) -> None:
        self.site, self.nomad, self.drover, self.name = site, nomad, drover, name
        self.first_settings = self.settings(nomad)

    def settings(self, cluster: Scheduler) -> list:
        groups = cluster.call(f"/v1/job/{self.name}")["TaskGroups"]
        assert "drover-import" not in str(groups), groups
        return [(one["Count"], one["Update"]["AutoRevert"], (one["Scaling"] or {}).get("Min")) for one in groups]

    def move(self, direction: str, status: int = 0) -> None:
        name = self.name
        told = self.site.imports(self.nomad, self.drover, "-timeout=1m", direction, name, status=status)
        assert status == 0 or "It runs on Nomad as before" in told, told
        notes, serving = (self.site.dir / name).read_text().split(), set()
        for note in notes:
            assert (note[1:] in serving) == (note[0] == "-"), f"{name} ran twice on a node: {notes}"
            serving ^= {note[1:]}
            assert serving, f"{name} ran nowhere: {notes}"
        home = self.drover if (direction, status) == ("-move", 0) else self.nomad
        assert sum(alloc["JobID"] == name for alloc in home.running()) == 2 + JOBS[name][2], told
        assert self.settings(self.nomad) == self.settings(self.drover) == self.first_settings

    def move_and_return_and_fail(self) -> None:
        self.move("-move")
        self.move("-back")
        assert (self.site.dir / self.name).read_text().count("+") == 6, f"a task of {self.name} was restarted"
        self.site.file(f"{self.name}.fail", "")
        self.move("-move", status=1)
        (self.site.dir / f"{self.name}.fail").unlink()


def main() -> None:
    isolate("a move of one machine at a time")
    with machine(sys.argv[1]) as site:
        old, new = (f'client {{ meta {{ side = "{side}" }} }}' for side in ("nomad", "drover"))
        nomad, drover = site.start_nomad(old), site.start_drover(new)
        site.add_node(nomad, os.environ["NOMAD_BIN"], 4647, old)
        site.add_node(drover, site.drover, 5647, new)
        site.file("task.sh", SCRIPT)
        for port, name in enumerate(JOBS, 2001):
            nomad.run(job(site, name, port))
        eventually("the tasks", lambda: len(nomad.running()) == 2 * len(JOBS) + 1)
        site.imports(nomad, drover)
        stories = [Story(site, nomad, drover, name) for name in JOBS]
        with ThreadPoolExecutor() as pool:
            list(pool.map(Story.move_and_return_and_fail, stories))
            for steps, direction in KILLS:
                list(pool.map(partial(kill_a_move, site, nomad, drover, steps=steps), JOBS))
                # No move may run now. This import copies every job, and rightly refuses one that changes under it.
                site.imports(nomad, drover)
                list(pool.map(partial(Story.move, direction=direction), stories))
        print(f"{', '.join(JOBS)}: one copy always ran, through a failure and {len(KILLS)} killed commands")


if __name__ == "__main__":
    main()
