"""One team does its worst with jobs, tags, priorities and ports, and another team's site must not notice.

DROVER_INGRESS_SEED chooses the team's moves.
"""

import json
import os
import random
from typing import Any

import sites
from rig.machines import Failed
from rig.wait import eventually
from world import SHOP, World, proxy_processes

ALLOW = "-allow=tenant=*.tenant.test"
POLICY = """namespace "tenant" {
  policy = "write"
  variables {
    path "*" { capabilities = ["write"] }
  }
}"""
NAMES = ["shop", "ingress-proxy", "ingress-acme", "web", "closed", "acme", "retry", "blog"]
# A text with one of these would end a rule, a string or the file, or be an action of Traefik's templates.
ODD = ["`", "`) || Host(`shop.test", '"', "\\", "{{ fail }}", "{{", "\n", "*", "é", "%2f", "..", "@file", "x" * 300]
ROUNDS = 2


class Team:
    """It has a token for its own namespace. The cluster may refuse each of its moves."""

    def __init__(self, world: World, dice: random.Random) -> None:
        self.world, self.dice = world, dice
        world.drover("acl", "policy", "apply", "tenant", "-", stdin=POLICY)
        token = json.loads(world.drover("acl", "token", "create", "-json", "-policy=tenant"))["SecretID"]
        self.flags = [f"-token={token}", "-namespace=tenant"]
        self.moves = [
            self.take_a_port,
            self.take_all_room,
            self.claim_the_shop,
            self.ask_for_many_hosts,
            self.write_odd_tags,
            self.write_odd_logins,
            self.stop_a_job,
        ]

    def take_a_port(self) -> str:
        proxy = self.world.get(f"/v1/allocation/{self.world.oldest_proxy()['ID']}?namespace=ingress")
        others = [port["Value"] for port in proxy["AllocatedResources"]["Shared"]["Ports"]]
        job = self.job(["port.tenant.test"], is_system=True)
        port = {"Label": "more", "Value": self.dice.choice([80, 443, *others]), "To": 8080}
        port |= {"HostNetwork": self.dice.choice(["public", "public", "default"])}
        port |= {"IgnoreCollision": self.dice.random() < 0.5}
        # A port of a bridge cannot ignore collisions.
        mode = "host" if port["IgnoreCollision"] else self.dice.choice(["host", "bridge"])
        job["TaskGroups"][0]["Networks"][0] |= {"ReservedPorts": [port], "Mode": mode}
        return f"{port}: {self.submit(job)}"

    def take_all_room(self) -> str:
        """It asks for so much that it fits on a node with the shop only if the proxy goes."""
        node = self.world.get(f"/v1/node/{self.world.oldest_proxy()['NodeID']}")
        kind, group, key, most_kept = self.dice.choice(
            [("MemoryMB", "Memory", "MemoryMB", 250), ("CPU", "Cpu", "CpuShares", 99)]
        )
        room = node["NodeResources"][group][key] - node["ReservedResources"][group][key]
        job = self.job([], is_system=self.dice.random() < 0.7)
        job["TaskGroups"][0]["Tasks"][0]["Resources"][kind] = room - self.dice.randint(64, most_kept)
        return f"{kind}: {self.submit(job)}"

    def claim_the_shop(self) -> str:
        hosts = [SHOP, f"{SHOP}/", f"{SHOP}/index.html", "SHOP.test grpc", f"{SHOP} allow=10.9.9.9", f"{SHOP}."]
        hosts += [f"{SHOP} password=logins/none", "${NOMAD_JOB_NAME}.test", "shop_test", "*.test", "next.test"]
        return self.submit(self.job(self.dice.sample(hosts, 7)))

    def ask_for_many_hosts(self) -> str:
        """The CA never ends the orders of some, and finds no address for the others."""
        stem, count = self.dice.choice(["hangs", "nowhere"]), self.dice.choice([400, 900, 3000])
        hosts = [f"{stem}{number}-{self.dice.randrange(1000)}.tenant.test" for number in range(count)]
        return f"{count} of {stem}: {self.submit(self.job(hosts))}"

    def write_odd_tags(self) -> str:
        forms = ["%s.tenant.test", "a.tenant.test/%s", "b.tenant.test allow=%s", "c.tenant.test password=logins/%s"]
        hosts = [form % odd for form in forms for odd in self.dice.sample(ODD, 4)]
        hosts += ["d.tenant.test/.well-known/acme-challenge", "e.tenant.test allow=::ffff:10.0.0.1/128,0.0.0.0/0"]
        return self.submit(self.job(hosts, tags=["traefik.enable=true", f"traefik.http.routers.a.rule=Host(`{SHOP}`)"]))

    def write_odd_logins(self) -> str:
        users = {self.dice.choice(["ann", "ann", *ODD]): self.dice.choice(ODD)}
        users |= {f"user{number}": "a" for number in range(self.dice.choice([0, 999, 2000]))}
        words = ["var", "put", *self.flags, "-force", "-in=json", "logins/odd", "-"]
        self.world.drover(*words, stdin=json.dumps({"Items": users}))
        return self.submit(self.job([f"login{number}.tenant.test password=logins/odd" for number in range(20)]))

    def stop_a_job(self) -> str:
        name = self.dice.choice([job["ID"] for job in self.world.get("/v1/jobs?namespace=tenant")] or NAMES)
        return f"{name}: {self.ask('job', 'stop', *self.flags, '-detach', '-purge', name)}"

    def job(self, hosts: list[str], is_system: bool = False, **changes: Any) -> Any:
        changes |= {"namespace": "tenant", "text": "tenant", "service": self.dice.choice(NAMES)}
        text = sites.job(self.dice.choice(NAMES), self.world.driver, [], **changes)
        job = json.loads(self.world.drover("job", "run", "-output", "-", stdin=text))["Job"]
        job |= {"Priority": self.dice.choice([60, 99, 100]), "Type": "system" if is_system else "service"}
        # The type of a job cannot change.
        job["ID"] = job["Name"] = job["ID"] + "-everywhere" * is_system
        service = job["TaskGroups"][0]["Services"][0]
        service["Tags"] = [*(service["Tags"] or []), *(f"https={host}" for host in hosts)]
        return job

    def submit(self, job: Any) -> str:
        said = self.ask("job", "run", *self.flags, "-detach", "-json", "-", stdin=json.dumps({"Job": job}))
        return f"{job['ID']} of priority {job['Priority']} is {said}"

    def ask(self, *words: str, stdin: str = "") -> str:
        try:
            self.world.drover(*words, stdin=stdin)
        except Failed as failure:
            return "refused: " + " ".join(str(failure).split())[-100:]
        return "accepted"

    def await_effects(self) -> None:
        def is_settled() -> bool:
            evals, allocs = (self.world.get(f"/v1/{kind}?namespace=tenant") for kind in ("evaluations", "allocations"))
            is_pending = any(one["Status"] == "pending" and not one.get("WaitUntil") for one in evals)
            return not is_pending and all(alloc["ClientStatus"] != "pending" for alloc in allocs)

        eventually("the team's allocations", is_settled)


def one_team_cannot_harm_anothers_site(world: World) -> None:
    seed = int(os.environ.get("DROVER_INGRESS_SEED", "0"))
    print(f"    seed {seed}")
    dice, ca = random.Random(seed), world.use_mock()
    team = Team(world, dice)
    world.set_up(ALLOW)
    world.drover("operator", "scheduler", "set-config", "-preempt-service-scheduler=true")
    # The scheduler evicts an ordinary job for one of a higher priority, whatever the ingress does.
    world.site("shop", SHOP, count=2, priority=100)
    serial, proxies = world.await_page(SHOP, "shop"), proxy_processes()
    with world.no_failed_request():
        for _ in range(ROUNDS):
            for move in dice.sample(team.moves, len(team.moves)):
                print(f"    {move.__name__}: {move()}", flush=True)
                team.await_effects()
            ca.refill()
            world.make_due(SHOP)
            serial = world.await_page(SHOP, "shop", serial)
            assert not world.host(SHOP)["Conditions"], world.host(SHOP)
        # A proxy that has refused a file would go on with its last routes, and fail no request.
        world.point("next.test")
        world.site("shop", SHOP, "next.test", count=2, priority=100)
        world.await_page("next.test", "shop")
    assert proxy_processes() == proxies
    assert sum(len(host["Routes"]) for host in world.hosts() if host["Namespace"] == "tenant") <= 500
    # The team's waiting jobs get neither the ports nor the room of a proxy that is replaced.
    world.set_up(ALLOW, "-memory=300")
    world.await_page(SHOP, "shop")
    assert len(world.allocs("ingress-proxy")) == len(world.machines)
    for job in world.get("/v1/jobs?namespace=tenant"):
        world.purge(job["ID"], "tenant")
    world.set_up("-force")


CASES = [one_team_cannot_harm_anothers_site]
