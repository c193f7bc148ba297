"""What must hold before a request, so that it sees the state that Nomad showed.

After every write to a job, a deployment, an allocation or a node, the cluster also comes to rest, as `changes.py`
defines that.
"""

SCHEDULER = "/v1/operator/scheduler/configuration"


def has_printed(cluster, path):
    cluster.holds("the task's output", path, lambda log: log.endswith("\n"))


def is_healthy(cluster, path):
    cluster.holds("a healthy allocation", path, lambda allocs: allocs[0]["DeploymentStatus"]["Healthy"])


# By scenario and by the label of the step. A condition gets the path that the step is about to ask for.
BEFORE = {
    "rest.fs": {"log of stdout": has_printed, "log of stderr": has_printed},
    "run.dispatch.payload": {"what the task printed": has_printed},
    "run.lifecycle": {"GET /v1/job/life/allocations": is_healthy},
}

# Nomad got this many writes of a scenario before its scheduler saw the first, and the recording shows that.
UNSCHEDULED_WRITES = {"jobs.tags": 2}

# The matrices take the first evaluation of this list, which is in the order of random ids, and read it after many
# writes. Drover keeps only a job's last 64 finished evaluations, so they must take the newest.
NEWEST_FIRST = "/v1/job/svc/evaluations"


def pause_scheduler(cluster, is_paused):
    cluster.call(SCHEDULER, cluster.call(SCHEDULER)["SchedulerConfig"] | {"PauseEvalBroker": is_paused})
