"""The promise that a denied call stays denied. DROVER_MESH_SEED chooses the form of the deny, and the changes."""

import os
import random
import sys

import consul
from basics import need, now, sh, sleep, spawn, want
from cluster import Mesh
from job_files import job, service

QUICK_RESTARTS = 'restart {\n delay = "1s"\n attempts = 100\n}'


class Story:
    """`web` may call `api`. `shop` may not, and keeps trying."""

    def __init__(self, m: Mesh, dice: random.Random) -> None:
        self.m, self.dice, self.new_program = m, dice, m.program
        m.program, m.more = os.environ.get("DROVER_PREVIOUS", m.program), consul.block()
        m.up(nodes=1, acl=True)
        consul.start(m)
        consul.intend("web", "allow")
        for intention in dice.choice([[], [("*", "deny")], [("shop", "deny"), ("*", "allow")]]):
            consul.intend(*intention)
        for name, upstreams in (("api", []), ("web", ["api"]), ("shop", ["api"])):
            m.run(job(name, service(name, upstreams), group=QUICK_RESTARTS))
        _, self.web, self.shop = (m.deployed(name)[0] for name in ("api", "web", "shop"))
        self.tenant = m.team("tenant")
        self.save()
        spawn(self.keep_calling)

    def keep_calling(self) -> None:
        while True:
            self.shop.who(word="forbidden")
            sleep(0.2)

    def check(self) -> None:
        need(lambda: self.web.reaches("api"), "the allowed call")
        want(not self.shop.reaches("api") and not self.m.heard("api", "forbidden"), "the denied call has passed")

    def save(self) -> None:
        self.backup = f"{self.m.dir}/backup-{now()}"
        self.m.command(f"operator snapshot save {self.backup}")

    def restore(self) -> None:
        self.m.command(f"operator snapshot restore {self.backup}")
        if not self.m.more:
            self.copy_late()

    def upgrade(self) -> None:
        self.m.program = self.new_program
        for host in self.dice.sample([self.m.via, self.m.n1], 2):
            host.restart()
            self.check()

    def kill_proxies(self) -> None:
        # The case has a PID namespace of its own.
        sh("kill -9 $(pgrep -f 'connect-proxy$')")

    def another_tenant_tries(self) -> None:
        for name in ("web", "api"):
            status, _ = self.m.register(job(name, service(name), top='namespace = "tenant"'), self.tenant)
            want(status != 200, f"another tenant has registered {name}")
        for names in (("shop", "api"), ("shop", "*")):
            self.m.cli("intention", "create", "-namespace=tenant", *names, NOMAD_TOKEN=self.tenant)

    def leave_consul(self) -> None:
        if self.m.program == self.new_program and self.dice.random() < 0.5:
            self.m.command("intention copy", **consul.ENV)
        self.m.program, self.m.more = self.new_program, ""
        self.m.via.restart()
        self.m.n1.restart()
        self.copy_late()

    def copy_late(self) -> None:
        m = self.m
        need(lambda: m.tls(m.sidecar("api"), m.leaf("guest")), "a proxy that follows the servers")
        m.must_not_reach(lambda: m.tls(m.sidecar("api"), m.leaf("shop")), "api", "without Consul, the denied caller")
        need(lambda: m.cli("intention", "copy", **consul.ENV)[0] == 0, "the copy")


def denied_stays_denied(m: Mesh) -> None:
    """No restart, restore, upgrade, other tenant or departure from Consul lets a denied call pass."""
    seed = os.environ.get("DROVER_MESH_SEED", "1")
    story = Story(m, random.Random(seed))
    steps = [story.save, story.restore, story.upgrade, story.kill_proxies, story.another_tenant_tries]
    for step in story.dice.sample([*steps, story.leave_consul], len(steps) + 1):
        print(f"seed {seed}: {step.__name__}", file=sys.stderr)
        step()
        story.check()


def joining_consul(m: Mesh) -> None:
    """A deny holds when the cluster begins to use Consul, and no old allow returns when it leaves Consul again."""
    dice = random.Random(os.environ.get("DROVER_MESH_SEED", "1"))
    m.up(nodes=1, acl=True)
    for intention in dice.choice(
        [
            ["-deny shop api", "* *", "old api"],
            ["-deny * *", "web api", "old api"],
            ["-deny * api", "web api", "old api"],
            ["-deny shop *", "old *"],
        ]
    ):
        want(m.cli("intention", "create", *intention.split())[0] == 0, intention)
    names = ("api", "web", "shop", "old")
    for name in names:
        m.run(job(name, service(name, [] if name == "api" else ["api"]), group=QUICK_RESTARTS))
    _, web, shop, old = (m.deployed(name)[0] for name in names)
    need(lambda: old.reaches("api"), "the call that only Consul will deny")

    def keep_calling() -> None:
        while True:
            shop.who(word="forbidden")
            sleep(0.2)

    def restart(more: str) -> None:
        m.more = more
        m.via.restart()
        m.n1.restart()

    def check(when: str) -> None:
        need(lambda: not old.reaches("api") and web.reaches("api"), f"only the allowed call {when}")
        sleep(3)
        want(not m.heard("api", "forbidden"), f"the denied call has passed {when}")

    spawn(keep_calling)
    consul.start(m)
    consul.intend("*", "allow")
    consul.intend("old", "deny")
    restart(consul.block())
    check("beside Consul")
    m.command("intention create -deny web web")
    restart(consul.block())
    check("after a restart")
    later = m.get("/v1/consul/v1/connect/intentions/exact?source=web&destination=web")
    want(not later["Meta"], f"a restart has put a later deny in force: {later}")
    restart("")
    need(lambda: m.tls(m.sidecar("api"), m.leaf("guest")), "a proxy that follows the servers")
    m.must_not_reach(lambda: m.tls(m.sidecar("api"), m.leaf("old")), "api", "the caller that Consul denied")
    m.command("intention copy", **consul.ENV)
    check("after the copy")
    restart(consul.block())
    check("beside Consul again")
    m.command("intention create shop api")
    need(lambda: shop.reaches("api"), "the call that an operator has allowed")
