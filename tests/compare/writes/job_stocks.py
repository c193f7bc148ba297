"""Jobs, and the evaluations, allocations and deployments that follow from them."""

import dataclasses
from collections.abc import Mapping
from typing import Any

from jobs import plain

from .regions import HOME, Site
from .table import Stock

HOUR_NS = 3600 * 10**9
SOURCE = {"Source": "the source", "Format": "hcl2"}


def job(name: str = "@name@", kind: str = "batch", count: int = 1, cpu: int = 20, **more: Any) -> dict[str, Any]:
    made = plain(name, kind, count, **more)
    group = made["TaskGroups"][0]
    group["EphemeralDisk"] = {"SizeMB": 10}
    group["Tasks"][0]["Resources"]["CPU"] = cpu
    # Nomad starts a process for each task's logs.
    group["Tasks"][0]["LogConfig"] = {"Disabled": True, "MaxFiles": 1, "MaxFileSizeMB": 1}
    return made


def picked(value: Any, keys: str) -> dict[str, Any]:
    return {key: (value or {}).get(key) for key in keys.split()}


def register(site: Site, *versions: Mapping[str, Any]) -> None:
    for version in versions:
        answer = site.put("/v1/jobs", {"Job": version})
        site.made.update(index=answer["JobModifyIndex"], eval=answer["EvalID"])


def purge(site: Site) -> None:
    site.put(f"/v1/job/{site.name}?purge=true", method="DELETE")


# Jobs that no scheduler sees.


def versions(site: Site) -> list[dict[str, Any]]:
    return [
        picked(one, "Version Region Namespace Stop Stable Meta VersionTag")
        | {"Count": one["TaskGroups"][0]["Count"], "CPU": one["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"]}
        for one in (site.get(f"/v1/job/{site.name}/versions") or {"Versions": []})["Versions"]
    ]


def evaluations(site: Site) -> list[str]:
    return sorted(f"{one['TriggeredBy']} {one['Priority']}" for one in site.get(f"/v1/job/{site.name}/evaluations"))


def history(site: Site) -> dict[str, Any]:
    return {"versions": versions(site), "evaluations": evaluations(site)}


def history_and_source(site: Site) -> dict[str, Any]:
    return history(site) | picked(site.get(f"/v1/job/{site.name}/submission?version=1"), "Source")


def history_and_events(site: Site) -> dict[str, Any]:
    status = site.get(f"/v1/job/{site.name}/scale")
    return history(site) | {"events": status["TaskGroups"]["g"]["Events"]}


def children(site: Site) -> list[dict[str, Any]]:
    launched = [site.get(f"/v1/job/{one['ID']}") for one in site.get(f"/v1/jobs?prefix={site.name}/")]
    return [picked(one, "ID Priority Meta Payload DispatchIdempotencyToken") for one in launched]


def make_one(site: Site) -> None:
    """The job's meta says where it is, so that a plan or a list shows which job it has read."""
    register(site, job(site.name, Meta={"place": "/".join(site.place)}))


def make_two(site: Site) -> None:
    """Their priority says in which region they are, and `@index@` is that of the older one."""
    older = job(site.name, Priority=50 if site.place.region == HOME.region else 60)
    register(site, older)
    site.put("/v1/jobs", {"Job": older | {"ID": f"{site.name}-newer"}})


def make_three(site: Site) -> None:
    register(site, *(job(site.name, Meta={"version": str(number)}) for number in range(3)))


def make_tagged(site: Site) -> None:
    make_three(site)
    site.put(f"/v1/job/{site.name}/versions/{site.name}/tag", {"Version": 1})


def make_parameterized(site: Site) -> None:
    register(site, job(site.name, ParameterizedJob={"Payload": "optional", "MetaOptional": ["key"]}))


def make_parent(site: Site) -> None:
    make_parameterized(site)
    site.made["child"] = site.put(f"/v1/job/{site.name}/dispatch", {})["DispatchedJobID"]


def make_periodic(site: Site) -> None:
    register(site, job(site.name, Periodic={"Enabled": True, "SpecType": "cron", "Spec": "0 0 1 1 * 2099"}))


def make_named_after_place(site: Site) -> None:
    register(site, job("-".join([site.name, *site.place])))


JOB = Stock(make_one, history)
SUBMITTED = Stock(make_one, history_and_source)
SCALED = Stock(make_one, history_and_events)
TWO_JOBS = Stock(make_two)
VERSIONS = Stock(make_three, history)
TAGGED = Stock(make_tagged, history)
PARAMETERIZED = Stock(make_parameterized, children)
PARENT = Stock(make_parent)
# Two launches are one job if they fall into the same second, so their number says nothing.
PERIODIC = Stock(make_periodic, lambda site: children(site)[:1])
NAMED_AFTER_PLACE = Stock(make_named_after_place)
EVALUATION = Stock(make_one, evaluations, by_id=True)

# Jobs with allocations.


def waiting(site: Site, count: int = 1, **more: Any) -> dict[str, Any]:
    """A service whose task waits for a variable, and so costs no process. Only a request makes it healthy."""
    made = job(site.name, "service", count, **more)
    group = made["TaskGroups"][0]
    group["ShutdownDelay"] = 1
    group["Update"] = {"HealthCheck": "manual", "MaxParallel": 1}
    template = '{{ with nomadVar "nomad/jobs/' + site.name + '" }}{{ .key }}{{ end }}'
    group["Tasks"][0]["Templates"] = [{"EmbeddedTmpl": template, "DestPath": "local/file"}]
    return made


def allocations(site: Site) -> list[dict[str, Any]]:
    return sorted(site.get(f"/v1/job/{site.name}/allocations"), key=lambda one: one["CreateIndex"])


def allocation(site: Site) -> Any:
    return site.get(f"/v1/allocation/{site.made['alloc']}")


def place(site: Site, version: Mapping[str, Any], status: str = "") -> None:
    """Waits for a new allocation of each group, and for the last one's status. The last one is `@alloc@`."""
    wanted = len(allocations(site)) + len(version["TaskGroups"])
    register(site, version)
    site.made["alloc"] = site.eventually("the allocations", lambda: allocations(site)[wanted - 1]["ID"])
    if status:
        site.eventually(f"the status {status}", lambda: allocation(site)["ClientStatus"] == status)


def make_deployed(site: Site) -> None:
    place(site, waiting(site))
    site.made["deployment"] = site.get(f"/v1/job/{site.name}/deployment")["ID"]


def make_canaries(site: Site, groups: str = "g") -> None:
    """Each letter is a group with a healthy canary. Drover promotes only canaries that run."""
    old, new = waiting(site), job(site.name, "service")
    new["TaskGroups"][0]["Update"] = {"HealthCheck": "manual", "Canary": 1}
    for version in (old, new):
        place(site, version | {"TaskGroups": [version["TaskGroups"][0] | {"Name": name} for name in groups]})
    site.eventually(
        "the canaries", lambda: all(one["ClientStatus"] == "running" for one in allocations(site)[len(groups) :])
    )
    deployment = site.made["deployment"] = site.get(f"/v1/job/{site.name}/deployment")["ID"]
    body = {"DeploymentID": deployment, "HealthyAllocationIDs": [one["ID"] for one in allocations(site)[len(groups) :]]}
    site.put(f"/v1/deployment/allocation-health/{deployment}", body)


def make_running(site: Site, *more_tasks: Mapping[str, Any]) -> None:
    version = job(site.name)
    tasks = version["TaskGroups"][0]["Tasks"]
    tasks += [tasks[0] | task for task in more_tasks]
    place(site, version, "running")
    site.eventually(
        "the tasks", lambda: all(one["State"] != "pending" for one in allocation(site)["TaskStates"].values())
    )


def make_three_tasks(site: Site) -> None:
    """`t` and `u` run, and `before` has ended."""
    make_running(
        site, {"Name": "u"}, {"Name": "before", "Config": {"command": "true"}, "Lifecycle": {"Hook": "prestart"}}
    )


def make_failed(site: Site) -> None:
    version = job(site.name)
    group = version["TaskGroups"][0]
    group["Tasks"][0]["Config"] = {"command": "/missing"}
    group["RestartPolicy"] = {"Attempts": 0, "Mode": "fail"}
    group["ReschedulePolicy"] = {"Attempts": 1, "Interval": 24 * HOUR_NS, "Delay": HOUR_NS}
    place(site, version, "failed")


def make_ended(site: Site) -> None:
    place(site, waiting(site))
    site.eventually("the directory", lambda: has_directory(site))
    site.put(f"/v1/job/{site.name}", method="DELETE")
    site.eventually("the end", lambda: allocation(site)["ClientStatus"] in ("complete", "failed"))


def make_service(site: Site) -> None:
    version = job(site.name)
    version["TaskGroups"][0]["Services"] = [{"Name": site.name, "Provider": "nomad"}]
    place(site, version, "running")
    site.made["id"] = site.eventually("the service", lambda: site.get(f"/v1/service/{site.name}")[0]["ID"])


def make_dead(site: Site) -> None:
    register(site, job(site.name, count=0))
    site.put(f"/v1/job/{site.name}", method="DELETE")
    path = f"/v1/job/{site.name}/evaluations"
    site.eventually("the evaluations", lambda: all(one["Status"] != "pending" for one in site.get(path)))


def deployment(site: Site) -> dict[str, Any]:
    return picked(site.get(f"/v1/deployment/{site.made['deployment']}"), "Status")


def promoted(site: Site) -> dict[str, bool]:
    groups = site.get(f"/v1/deployment/{site.made['deployment']}")["TaskGroups"]
    return {name: group["Promoted"] for name, group in groups.items()}


def health(site: Site) -> str:
    return str(picked(allocation(site).get("DeploymentStatus"), "Healthy"))


def transition(site: Site) -> Any:
    return allocation(site).get("DesiredTransition")


def orders(site: Site) -> dict[str, list[str]]:
    """What each task was told to do."""
    return {
        task: sorted({one["DisplayMessage"] for one in state["Events"] if "Signal" in one["Type"]})
        for task, state in allocation(site)["TaskStates"].items()
    }


def last_signal(site: Site) -> list[int]:
    return [one["Signal"] for one in allocation(site)["TaskStates"]["t"]["Events"] if one["Type"] == "Terminated"]


def has_directory(site: Site) -> bool:
    return bool(site.get(f"/v1/client/fs/ls/{site.made['alloc']}"))


DEPLOYMENT = Stock(make_deployed, deployment, purge, by_id=True, scheduled=True)
HEALTH = dataclasses.replace(DEPLOYMENT, look=health)
CANARY = dataclasses.replace(DEPLOYMENT, make=make_canaries, look=promoted)
CANARIES = dataclasses.replace(CANARY, make=lambda site: make_canaries(site, "gh"))
ALLOCATION = dataclasses.replace(DEPLOYMENT, look=transition)
FAILED = dataclasses.replace(ALLOCATION, make=make_failed)
TASK = dataclasses.replace(DEPLOYMENT, make=make_running, look=orders, late=True)
KILLED_TASK = dataclasses.replace(TASK, look=last_signal)
TASKS = dataclasses.replace(TASK, make=make_three_tasks)
ENDED = dataclasses.replace(DEPLOYMENT, make=make_ended, look=has_directory)
SERVICE = dataclasses.replace(
    DEPLOYMENT, make=make_service, look=lambda site: len(site.get(f"/v1/service/{site.name}"))
)
DEAD = Stock(make_dead, lambda site: bool(versions(site)), namespaced=False, scheduled=True, single=True, late=True)
