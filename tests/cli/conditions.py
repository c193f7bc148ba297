"""What must hold before a step, so that it sees the state that Nomad showed. Steps count from 1, as in `open.txt`.

Before every step the cluster is also at rest, as `changes.py` defines that.
"""

import time


def alloc_of(cluster, job):
    return cluster.call(f"/v1/job/{job}/allocations")[0]["ID"]


def has_printed(job, **streams):
    def wait(cluster):
        logs = f"/v1/client/fs/logs/{alloc_of(cluster, job)}?task=t&plain=true"
        for stream, text in streams.items():
            cluster.holds(f"{job} to print {text!r}", f"{logs}&type={stream}", lambda log, text=text: text in log)

    return wait


def has_written(job, name, size):
    def wait(cluster):
        path = f"/v1/client/fs/stat/{alloc_of(cluster, job)}?path=t/local/{name}"
        cluster.holds(f"{job} to write {name}", path, lambda file: file["Size"] == size)

    return wait


def has_restarted(job, times):
    def runs_again(allocs):
        task = allocs[0]["TaskStates"]["t"]
        return task["Restarts"] == times and task["State"] == "running"

    return lambda cluster: cluster.holds(f"restart {times} of {job}", f"/v1/job/{job}/allocations", runs_again)


def drain_has_ended(cluster):
    cluster.holds("the end of the drain", "/v1/nodes", lambda nodes: not nodes[0]["Drain"])


def servers_are_healthy(cluster):
    cluster.holds("healthy servers", "/v1/operator/autopilot/health", lambda health: health["Healthy"])


def next_second_has_begun(cluster):
    """A periodic job's child is named after the second of its launch."""
    second = int(time.time())
    cluster.until("the next second", lambda: int(time.time()) > second)


BEFORE = {
    "alloc-actions": {
        1: has_written("act", "trapped", 0),
        # A shell takes two signals that arrive together for one, and the third signal ends it.
        2: has_printed("act", stdout="usr1\n"),
        3: has_printed("act", stdout="usr1\nusr1\n"),
        8: has_restarted("act2", 1),
        10: has_restarted("act2", 2),
    },
    "alloc-fs": {1: has_written("afs", "f.txt", 14)},
    "alloc-logs": {1: has_printed("log", stdout="line 5\n", stderr="err 5\n")},
    "job-periodic": {2: next_second_has_begun},
    "job-restart": {2: has_restarted("res", 1), 3: has_restarted("res", 2)},
    "node-drain": {4: drain_has_ended, 15: drain_has_ended},
    "server-operator": {9: servers_are_healthy},
}

# Replacements in job files, by a text that only that file has. No step prints what is replaced.
EDITS = {
    # The task gives a sign that it can take a signal.
    "trap 'echo usr1' USR1;": {"USR1;": "USR1; : > local/trapped;"},
    # The case waits for the end of all children, and one without a payload would be restarted for minutes.
    "cat local/in.txt": {"cat local/in.txt": "cat local/in.txt || true"},
    # `deployment fail` finds the canary not yet healthy, however late the command starts.
    "exec sleep 778": {'"100ms"': '"1h"', '"20s"': '"2h"', '"30s"': '"3h"'},
    # The task's exit ends the deployment, and no deadline does, however late the task starts.
    'job "fd"': {'"3s"': '"1h"', '"4s"': '"2h"', '"5s"': '"3h"'},
}


def edited(job_file):
    for mark, replacements in EDITS.items():
        if mark in job_file:
            for old, new in replacements.items():
                job_file = job_file.replace(old, new)
    return job_file
