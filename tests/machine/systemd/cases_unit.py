"""The package's unit under systemd: restarts, an upgrade, a reboot and a reset."""

from cases_limits import await_limits
from node import PACKAGE, Node

DROP_INS = "/etc/systemd/system/drover.service.d"


def an_idle_node_leaves_podman_alone(node: Node) -> None:
    def rests_for_several_looks() -> bool:
        state, since = node.unit("ActiveState", "podman"), node.unit("InactiveEnterTimestampMonotonic", "podman")
        return state == "inactive" and float(node.guest.shell("cut -d' ' -f1 /proc/uptime")) - int(since) / 1e6 > 20

    node.guest.eventually("a rest of Podman's service", rests_for_several_looks)
    node.await_drivers()


def the_unit_has_its_settings(node: Node) -> None:
    guest = node.guest
    guest.write("/etc/drover/wrong.hcl", "broken {\n")
    assert guest.shell("systemctl restart drover || echo refused") == "refused"
    guest.write("/etc/drover/drover.env", "GREETING=hello\n")
    guest.shell("systemctl stop drover; rm /etc/drover/wrong.hcl; systemctl start drover")
    agent = f"/proc/{node.unit('MainPID')}"
    assert "GREETING=hello" in guest.run("cat", f"{agent}/environ").split("\0")
    assert (
        guest.shell(f"cat {agent}/oom_score_adj /sys/fs/cgroup/system.slice/drover.service/cpu.weight") == "-900\n1000"
    )


def tasks_outlive_the_agent(node: Node) -> None:
    guest = node.guest

    def pids() -> list[str]:
        return [task.pid() for task in node.lasting.values()]

    def survive(script: str, line: str = "reattached to task") -> None:
        def count() -> int:
            return guest.run("journalctl", "--output=cat", "--unit=drover").count(line)

        former = count()
        guest.shell(script)
        guest.eventually(f"the agent after {script}", lambda: count() > former)
        _await_tasks(node, "start:0")
        assert pids() == expected, script
        await_limits(node, node.lasting)

    expected = pids()
    survive("systemctl restart drover")
    survive("systemctl daemon-reload; systemctl reload drover", "configuration reloaded")
    survive("systemctl kill --kill-whom=main --signal=KILL drover")
    guest.run("systemctl", "stop", "drover")
    assert node.unit("Result") == "success"
    # This setting makes systemd refuse openat2.
    guest.write(f"{DROP_INS}/strict.conf", "[Service]\nRestrictSUIDSGID=yes\n")
    survive("systemctl daemon-reload; systemctl start drover")
    strict = node.submit("lasting.hcl", "strict", "exec")
    strict.await_steps("start:0")
    assert node.server.drover("alloc", "fs", strict.alloc, "alloc/data/steps") == "start:0\n"
    node.server.drover("job", "stop", "-detach", "strict")
    strict.await_end()
    survive(f"rm {DROP_INS}/strict.conf; systemctl daemon-reload; systemctl restart drover")


def needrestart_leaves_the_agent_alone(node: Node) -> None:
    former = node.unit("MainPID")
    node.guest.run("dpkg", "--install", PACKAGE)
    # This is how Ubuntu's servers run it after each upgrade.
    told = node.guest.shell("needrestart -r a -l 2>&1")
    assert "drover.service" in told.partition("deferred")[2] and node.unit("MainPID") == former, told


def tasks_stop_in_order_at_a_reboot(node: Node) -> None:
    _await_tasks(node, "start:0")
    # The tasks take longer than this, so the agent has to ask for more.
    node.guest.write(f"{DROP_INS}/short.conf", "[Service]\nTimeoutStopSec=8\n")
    node.guest.run("systemctl", "daemon-reload")
    node.guest.reboot()
    _await_tasks(node, "start:0 pre_stop signal sidecar start:0")
    node.guest.shell(f"rm {DROP_INS}/short.conf; systemctl daemon-reload")


def a_reset_needs_no_podman(node: Node) -> None:
    guest = node.guest
    node.server.drover("job", "stop", "-detach", node.lasting["podman"].job)
    guest.eventually("the end of Podman's containers", lambda: not guest.run("podman", "ps", "--quiet"))
    guest.shell("systemctl stop podman.socket podman.service; test -S /run/podman/podman.sock")
    guest.run("drover", "cluster", "reset", "-yes")
    assert (node.unit("ActiveState"), node.unit("UnitFileState")) == ("inactive", "disabled")
    assert not guest.shell("pgrep -a drover || docker ps --quiet")
    guest.run("drover", "cluster", "init", "-timeout=9m")
    assert node.unit("ActiveState") == "active"


def _await_tasks(node: Node, steps: str) -> None:
    """A command runs only in a task that the present agent has found."""
    for task in node.lasting.values():
        task.await_steps(steps)
        node.guest.eventually(f"a command in {task.job}", lambda task=task: task.exec("echo here"))
