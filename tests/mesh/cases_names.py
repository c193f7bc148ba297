"""The short names in a task's /etc/hosts."""

from pathlib import Path

from basics import need
from cluster import Mesh
from job_files import job

SLEEPS = 'task "t" {\n driver = "exec"\n config {\n command = "/bin/sleep"\n args = ["600"]\n }\n}'


def stale_short_names(m: Mesh) -> None:
    """A task whose short names the agent cannot write says so in its events."""
    m.more = "discovery {\n short_names = true\n}\n"
    m.up(nodes=1)
    m.run(job("web", "", tasks=SLEEPS))
    need(lambda: [one["ClientStatus"] for one in m.stubs("web")] == ["running"], "the task")
    # Not even root can write to a directory.
    for hosts in Path(m.n1.dir).glob("alloc/*/.*/t/hosts"):
        hosts.rename(hosts.with_name("former"))
        hosts.mkdir()
    service = 'service {\n name = "db"\n provider = "nomad"\n port = "db"\n}'
    m.run(job("db", service, tasks=SLEEPS, ports='port "db" {\n static = 5432\n}'))
    need(lambda: "short names in /etc/hosts are stale" in str(m.stubs("web")), "the event", 30)
