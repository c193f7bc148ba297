"""Which namespace a service's name means to each kind of caller, with the settings of the guide on services."""

import json

from rig.machines import Machine
from rig.wait import eventually
from site_of_case import ALONE, Site, await_nodes, printed, run_job
from table import DISCOVERY

ADDRESSES = {"default": "10.1.0.1", "staging": "10.2.0.1", "shop": "10.3.0.1"}
DIG = "dig @127.0.0.1 -p 8600 +short"


def serve(machine: Machine, name: str, namespace: str) -> None:
    service = {"Name": name, "Address": ADDRESSES[namespace], "Provider": "nomad", "Tags": [namespace]}
    run_job(machine, name, "exec sleep 3600", namespace, Services=[service])
    eventually(f"{name} in {namespace}", lambda: resolve(machine, f"{name}.service.{namespace}.ns"))


def resolve(machine: Machine, name: str) -> list[str]:
    return machine.run(*DIG.split(), f"{name}.consul").split()


def read(machine: Machine, path: str) -> list | dict:
    return json.loads(machine.run("curl", "-q", "-sSf", "--noproxy", "*", f"http://127.0.0.1:8500/v1/{path}"))


def means(machine: Machine, name: str, namespace: str | None) -> bool:
    """True if DNS and Consul's API give a caller who is no task just that namespace's instance."""
    listed = [instance["Service"]["Address"] for instance in read(machine, f"health/service/{name}")]
    return listed == resolve(machine, f"{name}.service") == ([ADDRESSES[namespace]] if namespace else [])


def a_name_means_one_namespace_to_a_caller_who_is_no_task(site: Site) -> None:
    machine = site.by_hand(ALONE + DISCOVERY)
    await_nodes(machine)
    for name, namespace in [
        ("db", "default"),
        ("db", "staging"),
        ("cart", "shop"),
        ("web", "shop"),
        ("web", "staging"),
    ]:
        serve(machine, name, namespace)
    assert means(machine, "db", "default") and means(machine, "cart", "shop")
    eventually("no guess between two teams", lambda: means(machine, "web", None))
    assert read(machine, "catalog/services") == {"db": ["default"], "cart": ["shop"], "web": []}
    # While production's database is stopped, its name must not lead to that of staging.
    machine.drover("job", "stop", "-detach", "db")
    eventually("the end of the instance", lambda: not resolve(machine, "db.service.default.ns"))
    assert means(machine, "db", None)
    machine.drover("job", "stop", "-detach", "-purge", "db")
    eventually("the only namespace with the name", lambda: means(machine, "db", "staging"))


def a_name_means_its_own_namespace_to_a_task_in_the_machines_network(site: Site) -> None:
    machine = site.by_hand(ALONE + DISCOVERY)
    await_nodes(machine)
    for name, namespace in [("db", "default"), ("db", "staging"), ("cart", "shop")]:
        serve(machine, name, namespace)
    # The first question leaves before the driver has reported the task's start.
    script = f"{DIG} db.service.consul; {DIG} +tcp db.service.consul; {DIG} cart.service.consul; echo end; sleep 3600"
    for namespace in ADDRESSES:
        run_job(machine, "asks", script, namespace)
    for namespace, expected in [("default", 2), ("staging", 2), ("shop", 1)]:
        assert printed(machine, "asks", namespace).split() == [ADDRESSES[namespace]] * expected, namespace
    # The agent is the parent of such a command, as of a script check.
    for command in ([*DIG.split(), "db.service.consul"], ["sh", "-c", f"({DIG} db.service.consul); true"]):
        answer = machine.drover("alloc", "exec", "-namespace=staging", "-job", "asks", *command)
        assert answer.split() == [ADDRESSES["staging"]], answer


CASES = {
    f"names.{case.__name__}": case
    for case in [
        a_name_means_one_namespace_to_a_caller_who_is_no_task,
        a_name_means_its_own_namespace_to_a_task_in_the_machines_network,
    ]
}
