"""What cgroups v2 do for the tasks of each driver: limits, statistics and `alloc exec`."""

from node import ENGINES, PARENT, Node, Task

MIB = 1 << 20
# As in lasting.hcl.
MEMORY, MEMORY_MAX = 32 * MIB, 64 * MIB
WEIGHTS = {"exec": 4, "raw_exec": 4, "docker": 19, "podman": 19}
TAKE_TOO_MUCH = "dd if=/dev/zero of=/dev/null bs=200M count=1 2>/dev/null; echo $?"
DOCKERS_OOM_KILLS = "docker events --since 0 --until $(date +%s) --filter event=oom"


def tasks_have_their_limits(node: Node) -> None:
    await_limits(node, node.lasting)
    # A newer runc or crun tells systemd this weight, and a reload resets all that systemd knows of.
    scope = node.lasting["docker"].cgroup().rpartition("/")[2]
    node.guest.shell(f"systemctl set-property --runtime {scope} CPUWeight=58; systemctl daemon-reload")
    await_limits(node, node.lasting)


def the_drivers_share_the_processor_by_their_cpu(node: Node) -> None:
    tasks = [node.lasting[driver] for driver in ("exec", *ENGINES)]
    statistics = " ".join(f"{task.cgroup()}/cpu.stat" for task in tasks)

    def used_seconds() -> list[float]:
        return [int(word) / 1e6 for word in node.guest.shell(f"sed -n 's/^usage_usec //p' {statistics}").split()]

    for task in tasks:
        node.guest.shell(f"touch {task.data}/busy; kill -USR2 {task.pid()}")
    first = used_seconds()

    def enough_use() -> list[float] | None:
        used = [now - before for now, before in zip(used_seconds(), first, strict=True)]
        return used if sum(used) > 15 else None

    process, *containers = node.guest.eventually("15 seconds of work", enough_use)
    node.guest.run("rm", *(f"{task.data}/busy" for task in tasks))
    assert all(3 < container / process < 8 for container in containers), (process, containers)


def statistics_are_the_kernels(node: Node) -> None:
    for driver, task in node.lasting.items():
        task.exec("dd if=/dev/zero of=/dev/null bs=20M count=1")
        [peak] = task.read("memory.peak")
        used = node.server.get(f"/v1/client/allocation/{task.alloc}/stats")["Tasks"]["main"]["ResourceUsage"]
        memory = used["MemoryStats"]
        assert 0 < memory["Usage"] < memory["MaxUsage"] and 20 * MIB < int(peak) <= memory["MaxUsage"], (driver, used)


def alloc_exec_runs_within_the_task(node: Node) -> None:
    for driver, task in node.lasting.items():
        assert task.exec("echo $NOMAD_JOB_NAME $(cat $NOMAD_SECRETS_DIR/word)") == f"{driver} pre_stop"
        _outlive_an_oom_kill(node, task)


def a_task_over_its_memory_is_killed(node: Node) -> None:
    for driver in WEIGHTS:
        task = node.submit("hungry.hcl", f"hungry-{driver}", driver)
        task.await_end()
        # On a slow machine, systemd may remove a container's group before Docker has read its count of kills.
        is_known = driver != "docker" or task.alloc in node.guest.shell(DOCKERS_OOM_KILLS)
        print(f"{driver}: the kill is {'known' if is_known else 'unknown to the engine'}")
        assert ("OOM Killed" if is_known else "Exit Code: 137") in task.events(), f"{driver}: {task.events()}"


def an_old_oom_kill_is_not_blamed_for_a_restart_of_docker(node: Node) -> None:
    task = node.lasting["docker"]
    _outlive_an_oom_kill(node, task)
    node.guest.run("systemctl", "restart", "docker")
    task.await_end()
    assert "OOM Killed" not in task.events(), task.events()


def limits_outlast_the_last_container(node: Node) -> None:
    processes = {driver: task for driver, task in node.lasting.items() if driver not in ENGINES}
    for driver in ENGINES:
        node.server.drover("job", "stop", "-detach", driver)
    node.guest.eventually("the end of all containers", lambda: ".scope" not in node.guest.run("ls", PARENT))
    node.guest.run("systemctl", "daemon-reload")
    await_limits(node, processes)
    assert {"cpu", "cpuset", "memory"} <= set(node.guest.run("cat", f"{PARENT}/cgroup.subtree_control").split())


def await_limits(node: Node, tasks: dict[str, Task]) -> None:
    for driver, task in tasks.items():
        assert task.cgroup().rpartition("/")[0] == PARENT, task.cgroup()
        task.await_limits(memory=MEMORY, memory_max=MEMORY_MAX, weight=WEIGHTS[driver])
    protected = str(MEMORY * len(tasks))
    node.guest.eventually("the parent's protection", lambda: node.guest.shell(f"cat {PARENT}/memory.low") == protected)


def _outlive_an_oom_kill(node: Node, task: Task) -> None:
    def last_event() -> int:
        return max(
            (event["Time"] for event in task.state()["Events"] if "OOM kill:" in event["DisplayMessage"]), default=0
        )

    former = last_event()
    assert task.exec(TAKE_TOO_MUCH) == "137", task.job
    node.guest.eventually(f"the event of {task.job}", lambda: last_event() > former)
    assert task.state()["State"] == "running", task.events()
