"""Changes and outages."""

from __future__ import annotations

import os
import select
import signal
import socket
import subprocess
import sys
import time
from itertools import pairwise
from pathlib import Path

from basics import (
    need,
    sh,
    sleep,
    want,
)
from cluster import Mesh
from job_files import EXPOSED, SCRIPT, job, service, task
from traffic import Line, Traffic


def rolling_update(m: Mesh) -> None:
    """No request fails during an update of a job that has no shutdown_delay."""
    m.up()
    traffic = Traffic(m.pair(job("api", service("api", more=SCRIPT), count=2)))
    m.run(job("api", service("api", more=SCRIPT), count=2, tasks=task(V="2")))
    m.deployed("api")
    want(traffic.must_be_clean("the update")[-1].version == "2", "the old version still answers")


def drain(m: Mesh) -> None:
    """No request fails while a node is drained."""
    m.up()
    traffic = Traffic(m.pair(job("api", service("api", more=SCRIPT), count=2)))
    need(lambda: [alloc.node for alloc in m.allocs("api")] == ["n1", "n2"], "an instance on each node", 0)
    node = next(one["ID"] for one in m.get("/v1/nodes") if one["Name"] == "n2")
    m.put(f"/v1/node/{node}/drain", {"DrainSpec": {"Deadline": 3600 * 10**9}})
    need(
        lambda: (
            sorted((one["NodeName"], one["ClientStatus"]) for one in m.stubs("api"))
            == [("n1", "running")] * 2 + [("n2", "complete")]
        ),
        "the drain's end",
    )
    traffic.must_be_clean("the drain")


def agents_killed(m: Mesh) -> None:
    """Open and new connections work while both client agents are dead, and after they have started again."""
    m.up()
    web = m.pair()
    line, traffic = Line(web), Traffic(web)
    for node in m.nodes:
        node.kill()
    sleep(5)
    want(line.works(), "an open connection ends with the agents")
    for node in m.nodes:
        node.start()
    for node in m.nodes:
        node.wait_until_up()
    sleep(8)
    want(line.works(), "an open connection ends when the agents start again")
    traffic.must_be_clean("the agents' restart")
    want(
        not m.restarts("api") and not m.restarts("web"),
        f"tasks were restarted: {m.restarts('api')} {m.restarts('web')}",
    )


def agent_stays_away(m: Mesh) -> None:
    """The only instance is called while it counts as lost, also by a new caller, until it is denied or stopped."""
    m.heartbeat_grace = "5s"
    m.up()
    web = m.pair()
    traffic = Traffic(web)
    m.n2.kill()
    need(lambda: [one["ClientStatus"] for one in m.stubs("api")] == ["lost"], "a lost allocation", 90)
    m.run(job("late", service("late", ["api"]), "n1"))
    late = m.deployed("late")[0]
    late.must_reach("api", when="from a caller that has started since")
    traffic.must_be_clean("the agent's absence")
    for line in ("job explain web", "intention check web api"):
        want("no healthy instance" not in m.cli(*line.split())[1], f"{line} says that the calls fail")
    m.intend("late", "api", "deny")
    need(lambda: not late.reaches("api"), "the end of a denied caller's calls", 20)
    web.must_reach("api", when="while another caller is denied")
    # Any change of a node or a service would make the servers look again, so the last ones have to be over.
    sleep(15)
    m.command("job stop -detach api")
    need(lambda: not web.reaches("api"), "the end of calls to a stopped job", 10)


def proxy_restarts(m: Mesh) -> None:
    """A restart and a crash of the only instance's proxy fail no new call, also while a connection is open."""
    m.up()
    web = m.pair(job("api", service("api", more=EXPOSED), "n2"))
    api = m.allocs("api")[0]

    def crash() -> None:
        for pid in sh("pgrep -f 'connect-proxy$'").split():
            if api.id in os.readlink(f"/proc/{pid}/cwd"):
                os.kill(int(pid), signal.SIGKILL)

    def restart() -> None:
        m.put(f"/v1/client/allocation/{api.id}/restart", {"TaskName": "connect-proxy-api"})

    for restarts, end in enumerate([restart, crash], 1):
        line, answered = Line(web), [time.monotonic()]
        end()
        # Longer than the interval of the proxy's check, which must not take the instance out afterwards.
        while time.monotonic() < answered[0] + 8:
            want(web.reaches("api"), f"a call fails after the {end.__name__}")
            answered.append(time.monotonic())
        want(not line.works() and m.restarts("api") == {"connect-proxy-api": restarts}, "the proxy is the old one")
        print(f"{end.__name__}: out for {max(b - a for a, b in pairwise(answered)):.2f} s", file=sys.stderr)


def servers_lost(m: Mesh) -> None:
    """Open and new connections work while no server runs, and when the server returns."""
    m.up()
    web = m.pair()
    line, traffic = Line(web), Traffic(web)
    m.via.kill()
    sleep(25)
    want(line.works(), "an open connection ends while no server runs")
    m.via.start()
    m.via.wait_until_up()
    sleep(15)
    want(line.works(), "an open connection ends when the server returns")
    traffic.must_be_clean("the outage")


def frozen_proxy(m: Mesh) -> None:
    """A frozen proxy fails its check and is restarted, and one that works is left alone, also after an upgrade."""
    new_program, m.program = m.program, os.environ.get("DROVER_PREVIOUS", m.program)
    m.up(nodes=1)
    m.run(job("api", service("api"), group='restart {\n attempts = 0\n mode = "fail"\n}'))
    api, pid = m.deployed("api")[0], sh("pgrep -f 'connect-proxy$'")
    m.run(job("web", service("web", ["api"])))
    web, m.program = m.deployed("web")[0], new_program
    m.n1.restart()
    sh(f"kill -STOP {pid}")
    need(lambda: "is frozen" in str(m.get(f"/v1/client/allocation/{api.id}/checks")), "a failed check", 60)
    need(lambda: web.reaches("api"), "a call after the restart")
    m.sidecar("web")
    restarts = m.restarts("api") | m.restarts("web")
    want(restarts == {"connect-proxy-api": 1}, f"the restarts are {restarts}")


def busy_proxy(m: Mesh) -> None:
    """A proxy that waits for a CPU for longer than a frozen one may be silent passes its check, and is left alone."""
    m.up(nodes=1)
    m.run(job("api", service("api")))
    api, pid = m.deployed("api")[0], sh("pgrep -f 'connect-proxy$'").strip()
    is_v1 = os.path.isdir("/sys/fs/cgroup/cpu")
    group = Path("/sys/fs/cgroup", "cpu" if is_v1 else "", Path(m.dir).name + "-busy")
    group.mkdir()
    quota, unlimited = (group / "cpu.cfs_quota_us", "-1") if is_v1 else (group / "cpu.max", "max")
    sh(f"echo 1000000 >{group}/cpu.cfs_period_us; echo 1000 >{quota}" if is_v1 else f"echo 1000 1000000 >{quota}")
    hogs = [subprocess.Popen(["sh", "-c", "read go; while :; do :; done"], stdin=subprocess.PIPE) for _ in range(16)]
    try:
        # They begin only under the quota, or they would starve the whole machine.
        for hog in hogs:
            (group / "cgroup.procs").write_text(str(hog.pid))
            os.setpriority(os.PRIO_PROCESS, hog.pid, -20)
            hog.stdin.close()
        sh(f"echo {pid} >{group}/cgroup.procs; chrt --idle -p 0 {pid}")
        need(lambda: is_silent(pid, 25), "a proxy that is silent for 25 seconds", 200)
        checks = m.get(f"/v1/client/allocation/{api.id}/checks")
    finally:
        for hog in hogs:
            hog.kill()
        quota.write_text(unlimited)
    want({check["Status"] for check in checks.values()} == {"success"}, f"the checks are {checks}")
    need(lambda: not is_silent(pid, 3), "a response of the same process")
    want(not m.restarts("api"), f"the restarts are {m.restarts('api')}")


def is_silent(proxy_pid: str, seconds: int) -> bool:
    with socket.socket(socket.AF_UNIX) as control:
        control.connect(f"/proc/{proxy_pid}/cwd/mesh.sock")
        control.shutdown(socket.SHUT_WR)
        return not select.select([control], [], [], seconds)[0]


def bridge_address(m: Mesh) -> None:
    """A service that is registered at its address in the bridge is reached from another node."""
    m.up()
    m.pair(job("api", service("api", more='address_mode = "alloc"'), "n2"))
