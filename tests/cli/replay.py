"""Replays cases on a fresh agent in development mode: `replay.py PROGRAM ADDRESS CASE...`.

`record.py` and `cases.py` stay as they made the recordings, and they run and compare the steps. This script replaces
how they wait. No step is repeated and no case sleeps: each step waits for the conditions of `conditions.py`.
"""

import functools
import json
import re
import shutil
import sys
import time
from types import SimpleNamespace
from urllib.parse import quote

import record
from changes import PENDING, Cluster
from conditions import BEFORE, edited
from rig.wait import PATIENCE_SECONDS

CLOSED_DEFAULTS = re.compile(r"These defaults concern this configuration.*\n(  \* .*\n)+")

program, address, *chosen = sys.argv[1:]
cluster = Cluster(address)


class Case(record.Ctx):
    name = ""

    def file(self, name, text):
        return super().file(name, edited(text))

    def submit(self, text, **options):
        return super().submit(edited(text), **options)

    def run(self, *argv, **options):
        cluster.rest()
        if condition := BEFORE.get(self.name, {}).get(len(self.steps) + 1):
            condition(cluster)
        return super().run(*argv, **options | {"timeout": PATIENCE_SECONDS})

    def api(self, method, path, body=None):
        answer = cluster.ask(method, path, body)
        return answer.body if answer.status == 200 else None

    def wait(self, fn, seconds=None):
        """Until the scheduler has seen the last write, the previous deployment or allocation could satisfy `fn`."""
        cluster.rest()
        return cluster.until(f"the condition in {fn.__code__.co_filename}:{fn.__code__.co_firstlineno}", fn)

    def idle(self):
        cluster.rest()

    def clean_up(self):
        """Ends the tasks, which would outlive the agent."""
        for job in cluster.call("/v1/jobs?namespace=*"):
            path = f"/v1/job/{quote(job['ID'], safe='')}?purge=true&namespace={job['Namespace']}"
            cluster.call(path, method="DELETE")
        cluster.rest()
        shutil.rmtree(self.dir)
        shutil.rmtree(self.home)


def collect_garbage():
    """Removes what earlier cases have left, because some steps list all objects of a kind."""
    lists = [f"/v1/{kind}?namespace=*" for kind in ("evaluations", "allocations", "deployments")]
    if any(map(cluster.call, lists)):
        cluster.holds("the end of delayed evaluations", PENDING, lambda pending: pending == [])
        cluster.call("/v1/system/gc", method="PUT")
        for path in lists:
            cluster.holds("the collection of garbage", path, lambda objects: objects == [])


def case(name, needs="server"):
    """Takes the place of `record.case`, whose `--only` would also choose each case that begins with a name."""

    def register(steps):
        def run(context):
            collect_garbage()
            context.name = name
            steps(context)

        if name in chosen:
            record.CASES[name] = (needs, run)

    return register


def compare_step(recorded, printed, *others):
    """Drover's `var put` prints no secrets unless `-out` asks, and its `config validate` also lists closed defaults."""
    variable = record.as_json(recorded["stdout"])
    if recorded["argv"][:2] == ["var", "put"] and "-out" not in recorded["argv"] and variable:
        del variable["Items"]
        recorded = recorded | {"stdout": json.dumps(variable, indent=2)}
    if recorded["argv"][:2] == ["config", "validate"]:
        printed = printed | {"stderr": CLOSED_DEFAULTS.sub("", printed["stderr"])}
    return recorded_compare_step(recorded, printed, *others)


recorded_compare_step, record.cmp_step = record.cmp_step, compare_step
# The comparison cleans each line several times.
recorded_clean = functools.cache(record.clean)
record.clean = lambda line, names: recorded_clean(line, tuple(names))
record.Ctx, record.case = Case, case
record.time = SimpleNamespace(time=time.time, sleep=lambda seconds: None)
cluster.await_node()
sys.argv[1:] = ["check", "-v", "--bin", program, "--addr", address]
sys.exit(record.main())
