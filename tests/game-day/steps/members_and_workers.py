"""What happens to a service with a quorum, to a single instance, and to a queue."""

import signal
import time
from collections.abc import Iterator

from rig.host import Host, send
from rig.machines import run
from rig.wait import eventually, within
from second_site import ETCD, REDIS
from shop import Shop, note
from step import Place, accident, chore

from .maintenance import await_return

# Long enough for a condition that is shown after 30 seconds to reach the alert rules.
WATCH_SECONDS = 50


def kinds(shop: Shop, job: str) -> set[str]:
    return {item["Kind"] for item in shop.attention() if item["ID"] == job}


def member_processes(shop: Shop, but: Host) -> list[list[int]]:
    return [host.task_processes(ETCD) for host in shop.second.member_hosts if host is not but]


def await_update(shop: Shop) -> None:
    shop.sh("drover job wait -timeout 4m etcd")
    version = shop.get("/v1/job/etcd")["Version"]
    assert [alloc["JobVersion"] for alloc in shop.second.allocs("etcd")] == [version] * 3
    assert f'"{10000 + shop.second.updates}"' in shop.sh("drover job inspect etcd | grep SNAPSHOT"), "it was reverted"


@chore(job="etcd")
def update_the_members(shop: Shop) -> None:
    shop.second.update_members()
    await_update(shop)


@chore(job="etcd")
def update_while_a_member_fails_its_check(shop: Shop) -> None:
    """The update must begin with that member. It is the middle one, which no order by index takes first."""
    host = shop.second.member_hosts[1]
    shop.second.take_leadership_from(host)
    others = member_processes(shop, but=host)
    frozen = host.signal_task(ETCD, signal.SIGSTOP)
    eventually("the report of the check", lambda: "unhealthy" in kinds(shop, "etcd"))
    shop.second.update_members("-detach")
    eventually("the end of the member that hangs", lambda: not set(frozen) & set(host.task_processes(ETCD)))
    assert member_processes(shop, but=host) == others, "a member that serves was stopped first"
    await_update(shop)


@accident(job="etcd")
def update_while_a_member_is_off(shop: Shop) -> Iterator[list[str]]:
    """The update must wait, say for whom, and go on by itself."""
    host = shop.web_host()
    node, name = shop.node(host), f"member[{shop.second.member_hosts.index(host)}]"
    others = member_processes(shop, but=host)
    host.cut_power()
    shop.await_output(f"drover node status {node}", "Status = (down|disconnected)")
    began = time.monotonic()
    shop.second.updates += 1
    plan = shop.sh("drover job plan -diff=false - 2>&1 || true", shop.second.text("etcd"))
    shop.second.deploy("etcd", flags="-detach")
    yield [node]
    explanation = shop.sh("drover job explain etcd | head -n 9 || true")
    assert member_processes(shop, but=host) == others, "a second member was stopped"
    assert not shop.second.quorum.errors_since(began), "the quorum was lost"
    assert name in plan.partition("Warning")[2], f"the plan does not warn of {name}: {plan}"
    assert name in explanation and "job proceed" in explanation, f"job explain does not say why: {explanation}"
    assert "stalled" in explanation, f"the waiting update needs no attention: {explanation}"
    host.power_on()
    await_update(shop)
    assert not shop.second.quorum.errors_since(began), "the update has gone on before the member served"


@chore(Place.WEB_HOST, job="etcd")
def patch_a_machine_with_a_member(shop: Shop, host: Host) -> None:
    """An alert that is pending would fire during a longer maintenance. That of the drain itself waits for an hour."""

    def alerts() -> set[str]:
        return {name for name, _ in shop.monitor.alerts()} - {"DroverNodeTakesNoWork"}

    member = host.task_processes(ETCD)
    shop.sh(f"timeout 120 drover node drain -enable -yes -keep-protected {host.name}")
    pending = within(WATCH_SECONDS, alerts)
    assert not pending, f"the drain makes {pending} pending"
    assert host.task_processes(ETCD) == member, "the drain has stopped the member"
    host.shut_down()
    pending = within(WATCH_SECONDS, lambda: "DroverJobNeedsAttention" in alerts())
    assert not pending, f"a job raises an alert while the machine is off: {shop.attention()}"
    host.power_on()
    await_return(shop, host)
    shop.sh(f"drover node eligibility -enable {host.name}")
    shop.second.await_members()
    shop.sh("drover operator rebalance -yes")


@chore(Place.WEB_HOST, job="etcd")
def hold_a_member_and_copy_its_files(shop: Shop, host: Host) -> None:
    alloc, folder = shop.second.member_on(host), host.path(shop.second.member_volume(host)["HostPath"])
    shop.sh(f"drover alloc hold {alloc}")
    assert not host.task_processes(ETCD), "the command has returned before the member's end"
    run("cp", "-a", folder / "etcd", folder / "copy")
    run("rm", "-r", folder / "etcd")
    host.systemctl("restart")
    assert not within(30, lambda: host.task_processes(ETCD)), "the member has started during the repair"
    run("mv", "-T", folder / "copy", folder / "etcd")
    run("sync", "--file-system", folder)
    shop.sh(f"drover alloc release {alloc}")
    shop.second.await_members()


@accident(job="etcd")
def machine_with_a_member_is_lost_for_good(shop: Shop) -> Iterator[list[str]]:
    """After `cluster remove -force`, the member must start on a new machine without a further command to Drover."""
    old = shop.host_without_single_data()
    node = shop.node(old)
    old.cut_power()
    yield [node]
    shop.second.renew_membership(old)
    shop.give_up(old)
    new = shop.new_host()
    shop.join(new, "both")
    shop.second.member_has_moved(old, new)
    shop.await_serving()
    shop.publish(shop.members)
    shop.await_servers()


@accident(job="files")
def release_breaks_the_single_instance(shop: Shop) -> Iterator[None]:
    """Nothing serves, so the revert must come when the restarts are used up, and not at the deadline."""
    version = shop.get("/v1/job/files")["Version"]
    began = time.monotonic()
    shop.second.deploy("files", ('"/local"', '"/lcoal"'), flags="-detach")
    eventually("the revert", lambda: shop.get("/v1/job/files")["Version"] == version + 2, 80)
    note(f"the revert has come after {time.monotonic() - began:.0f} s")
    yield


@accident(Place.DATABASE_HOST, job="queue")
def queue_freezes(_: Shop, host: Host) -> Iterator[None]:
    processes = host.signal_task(REDIS, signal.SIGSTOP)
    yield
    send(processes, signal.SIGCONT)


@chore(job="worker")
def workers_exit_cleanly(shop: Shop) -> None:
    """Each ends more often than its restarts would allow for crashes."""
    shop.second.deploy("worker", flags="-var max_items=4")
    before = {alloc["ID"] for alloc in shop.second.allocs("worker")}

    def have_all_exited_often() -> bool:
        assert not kinds(shop, "worker"), f"clean exits need attention: {shop.attention()}"
        logs = [shop.attempt(f"drover alloc logs {alloc}").stdout for alloc in before]
        time.sleep(3)
        return all(log.count("is done") > 4 * 4 for log in logs)

    eventually("four exits of each worker", have_all_exited_often, 180)
    assert {alloc["ID"] for alloc in shop.second.allocs("worker")} == before, "a worker was replaced"
    shop.second.deploy("worker")


@chore(job="import")
def stop_a_queue_of_runs(shop: Shop) -> None:
    def unfinished() -> list[str]:
        return [job["ID"] for job in shop.get("/v1/jobs?prefix=import/") if job["Status"] != "dead"]

    shop.second.deploy("import", ("sleep 60", "sleep 600"))
    for number in range(6):
        shop.sh(f"drover job dispatch -detach -meta name=import-{number} import")
    said = shop.sh("drover job stop import 2>&1")
    assert "-children" in said, f"the command does not say that the runs go on: {said}"
    assert len(unfinished()) == 6, "runs have ended without the flag"
    shop.sh("drover job stop -children import")
    eventually("the end of all runs", lambda: not unfinished(), 60)
    shop.sh("drover job stop -purge import")


@accident(job="import")
def dispatched_run_fails(shop: Shop) -> Iterator[None]:
    once = ('group "import" {', 'group "import" {\nrestart { attempts = 0 }\nreschedule { attempts = 0 }')
    shop.second.deploy("import", once, ("sleep 60", "exit 3"))
    said = shop.sh("drover job dispatch -detach -meta name=broken import")
    child = next(word for word in said.split() if word.startswith("import/"))
    shop.await_output("drover job explain import", child)
    yield
    shop.sh("drover job acknowledge import; drover job stop -purge import")
