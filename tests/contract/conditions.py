"""What must hold before a request, so that it sees the state that Nomad showed.

After every write to a job, a deployment, an allocation or a node, the cluster also comes to rest, as `changes.py`
defines that.
"""

import json
import re

SCHEDULER = "/v1/operator/scheduler/configuration"
# This is an hour, and a few nanoseconds that make the sum unlike any other number in an answer.
EXTENSION_NS = 3_600_000_000_007
HOUR_NS = 3_600 * 10**9
NEVER_HEALTHY = {"MinHealthyTime": HOUR_NS, "HealthyDeadline": HOUR_NS, "ProgressDeadline": 2 * HOUR_NS}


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


class Deadlines:
    """Extends the deadlines of deployments, some of which give a task only five seconds to start."""

    def __init__(self):
        self.originals = {}

    def extended(self, body):
        """A copy of a request's body, in which each deadline of its job is an hour later."""
        body = json.loads(json.dumps(body))
        for group in body["Job"].get("TaskGroups", []):
            if body["Job"]["ID"] == "sys":
                # The recording of this job shows an allocation that runs and is not yet healthy.
                group["Update"] = dict(NEVER_HEALTHY)
            for key in {"HealthyDeadline", "ProgressDeadline"} & set(group.get("Update") or {}):
                original = group["Update"][key]
                group["Update"][key] += EXTENSION_NS
                self.originals[str(original + EXTENSION_NS)] = str(original)
        return body

    def restored(self, answer):
        """The answer with the scenario's own number wherever it repeats an extended one."""
        return json.loads(re.sub(r"\d{13,}", lambda found: self.originals.get(found[0], found[0]), json.dumps(answer)))
