"""Checks short names and separate namespaces on a cluster from `cluster init`. Usage: run.py DROVER [CASE...]

It needs root, dockerd, dig, cc and musl-gcc. One machine is the server, and the other runs the tasks. The first
case always runs, because it starts the tasks that the others ask.
"""

import json
import sys
from pathlib import Path

import rig
from rig.images import archive, install_binaries, load
from rig.machines import Machine, form_cluster, isolate, run
from rig.wait import eventually

PRODUCTION, STAGING, MOVED, OWN = (f"10.0.0.{last}" for last in (201, 202, 203, 204))
BRIDGE = 'network { mode = "bridge" }'
RESOLVER = 'network {\nmode = "bridge"\ndns { servers = ["${attr.unique.dns.address}"] }\n}'
FAILING = 'port = "p"\ncheck {\ntype = "tcp"\ninterval = "1h"\ntimeout = "1s"\n}'
# Each task notes its own address, and what both C libraries find for `db`. A container's log would need the agent.
GROUP = """
group "%(name)s" {
  %(blocks)s
  restart { delay = "1s" }
  task "%(name)s" {
    driver      = "%(driver)s"
    kill_signal = "SIGKILL"
    identity { env = true }
    config {
      %(config)s
      command = "/bin/sh"
      args    = ["-c", "cd /local; hostname -i >>own; while :; do echo $(glibc db) $(musl db) >>db; sleep 0.3; done"]
    }
    env { PATH = "/usr/local/sbin:/bin" }
    resources {
      cpu    = 20
      memory = 32
    }
  }
}
"""
ASKERS = ("plain", "bridge", "exec")


def group(name: str, blocks: str = "", config: str = "", driver: str = "docker") -> str:
    config += '\nimage = "lookup:1"' if driver == "docker" else ""
    return GROUP % {"name": name, "blocks": blocks, "config": config, "driver": driver}


def service(name: str, address: str, more: str = "") -> str:
    return f'service {{\nname = "{name}"\naddress = "{address}"\n{more}\n}}\n'


class World:
    def __init__(self, scratch: Path, drover: Path) -> None:
        source = Path(__file__).with_name("lookup.c")
        run("cc", source, "-o", scratch / "glibc")
        run("musl-gcc", "-static", source, "-o", scratch / "musl")
        binaries = {f"/bin/{name}": str(scratch / name) for name in ("glibc", "musl")}
        install_binaries(list(binaries.values()))
        self.image = archive(scratch / "image.tar", binaries)
        # Nothing answers at this address of the script, so a name that is not in /etc/hosts fails soon.
        (scratch / "resolv.conf").write_text("nameserver 10.0.0.100\noptions timeout:3 attempts:1\n")
        run("mount", "--bind", scratch / "resolv.conf", "/etc/resolv.conf")
        self.server, self.node = (Machine(number, scratch, drover) for number in (1, 2))
        self.drover = self.server.drover

    def start(self) -> None:
        self.node.start_engine()
        load(self.node, self.image, "lookup:1")
        form_cluster([self.server])
        token = self.drover("cluster", "token", "create", "-role=node", "-quiet").strip()
        self.node.set_up("join", self.server.private, token)
        (self.node.dir / "config/consul.hcl").write_text("discovery { consul_port = 8500 }")
        self.node.start_agent()
        self.drover("namespace", "apply", "staging")
        for namespace, address in (("default", PRODUCTION), ("staging", STAGING)):
            self.register(namespace, service("db", address))
        eventually("both services", lambda: len(self.catalog("ns=*")) == 2)

    def job(self, namespace: str, name: str, *groups: str) -> None:
        place = 'constraint {\nattribute = "${node.unique.name}"\nvalue = "m2"\n}\nupdate { max_parallel = 0 }'
        text = f'job "{name}" {{\n{place}{"".join(groups)}}}'
        self.drover("job", "run", "-detach", f"-namespace={namespace}", "-", stdin=text)

    def register(self, namespace: str, *services: str) -> None:
        self.job(namespace, "db", group("db", 'network {\nport "p" {}\n}\n' + "".join(services), driver="exec"))

    def log(self, task: str, name: str = "db") -> list[str]:
        files = self.node.dir.glob(f"data/alloc/*/{task}/local/{name}")
        return [line for file in files for line in file.read_text().splitlines()]

    def await_address(self, address: str, tasks: tuple[str, ...] = ASKERS) -> None:
        """Waits for three new lookups with this result in each task."""
        seen, wanted = ({task: len(self.log(task)) for task in tasks}, [f"{address} {address}"] * 3)
        eventually(f"{address} in {tasks}", lambda: all(self.log(task)[seen[task] :][-3:] == wanted for task in tasks))

    def container(self, task: str) -> str:
        return self.node.run("docker", "ps", "-q", f"--filter=name=^{task}-").strip()

    def inside(self, task: str, command: str) -> str:
        return self.node.run("docker", "exec", self.container(task), "sh", "-c", command).strip()

    def catalog(self, query: str) -> list[str]:
        return [one["ServiceAddress"] for one in self.server.get(f"/v1/consul/v1/catalog/service/db?{query}")]


def the_first_lookup_finds_the_own_namespace(world: World) -> None:
    askers = [group("plain"), group("bridge", BRIDGE), group("exec", BRIDGE, driver="exec")]
    world.job("staging", "asks", *askers, group("own", config=f'extra_hosts = ["db:{OWN}"]'), group("dns", RESOLVER))
    world.job("default", "asks", group("production"))
    for task, address in (dict.fromkeys(ASKERS, STAGING) | {"production": PRODUCTION, "own": OWN}).items():
        world.await_address(address, (task,))
        assert set(world.log(task)) == {f"{address} {address}"}, (task, world.log(task))
    assert world.log("plain", "own")[0].startswith("172."), world.log("plain", "own")
    assert eventually("a lookup with the job's resolver", lambda: world.log("dns"))[0] == "none none"


def a_long_name_covers_one_namespace(world: World) -> None:
    assert world.inside("dns", "musl db.service.consul") == STAGING
    assert world.inside("dns", "glibc db.service.default.ns.consul") == PRODUCTION
    found = world.node.run("dig", "+time=20", "@127.0.0.1", "-p8600", "+short", "db.service.consul")
    assert found.split() == [PRODUCTION]
    bridge = world.inside("dns", "sed -n 's/nameserver //p' /etc/resolv.conf")
    assert STAGING in world.inside("plain", f"nslookup -type=a db.service.consul {bridge}")
    assert world.node.run("dig", "+time=20", f"@{bridge}", "+short", "db.service.consul").split() == [PRODUCTION]


def a_read_of_the_catalog_covers_one_namespace(world: World) -> None:
    assert [world.catalog(query) for query in ("", "ns=staging", "ns=other")] == [[PRODUCTION], [STAGING], []]
    header = "X-Consul-Token: " + world.inside("plain", "echo $NOMAD_TOKEN")
    for query, address in (("", STAGING), ("ns=default", PRODUCTION)):
        found = world.node.run("curl", "-sf", "-H", header, f"http://127.0.0.1:8500/v1/health/service/db?{query}")
        assert [one["Service"]["Address"] for one in json.loads(found)] == [address], found


def no_lookup_fails_without_agents_or_behind_a_firewall(world: World) -> None:
    rule = ["INPUT", "-s", "172.16.0.0/12", "-j", "DROP"]
    world.node.run("iptables", "-I", *rule)
    world.server.agent.kill()
    world.node.agent.kill()
    world.await_address(STAGING)
    world.node.start_agent()
    world.node.run("docker", "kill", world.container("plain"))
    eventually("a restart without a server", lambda: len(world.log("plain", "own")) == 2)
    world.await_address(STAGING)
    assert all(set(world.log(task)) == {f"{STAGING} {STAGING}"} for task in ASKERS)
    world.server.start_agent()
    eventually("the server", lambda: world.catalog(""))
    world.node.run("iptables", "-D", *rule)


def a_name_follows_its_service_and_prefers_passing_instances(world: World) -> None:
    world.register("staging", service("db", STAGING, FAILING), service("db", MOVED))
    world.await_address(MOVED)
    world.register("staging", service("db", STAGING, FAILING))
    world.await_address(STAGING)
    assert not any("none" in line for task in ASKERS for line in world.log(task))


def a_missing_service_is_not_taken_from_another_namespace(world: World) -> None:
    world.register("staging")
    world.await_address("none")
    assert world.inside("dns", "musl db.service.consul") == "none"
    assert not any(PRODUCTION in line for task in ASKERS for line in world.log(task))
    assert set(world.log("production")) == {f"{PRODUCTION} {PRODUCTION}"}
    assert set(world.log("own")) == {f"{OWN} {OWN}"}


def a_large_namespace_gives_a_bounded_file(world: World) -> None:
    for half in "ab":
        services = "".join(service(f"{half}{number}", STAGING) for number in range(505))
        world.job("staging", half, group(half, services, driver="exec"))
    eventually("1,000 names", lambda: world.inside("plain", "grep -c '^1.*#drover' /etc/hosts") == "1000")
    assert "too many services" in world.server.agent.log.read_text()


CASES = [
    the_first_lookup_finds_the_own_namespace,
    a_long_name_covers_one_namespace,
    a_read_of_the_catalog_covers_one_namespace,
    no_lookup_fails_without_agents_or_behind_a_firewall,
    a_name_follows_its_service_and_prefers_passing_instances,
    a_missing_service_is_not_taken_from_another_namespace,
    a_large_namespace_gives_a_bounded_file,
]


def show_logs(world: World) -> None:
    print(*(f"{task}: {world.log(task)[-3:]}" for task in ASKERS), sep="\n")
    print(world.node.agent and world.node.agent.tail())


def main(drover: str, *names: str) -> None:
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> World:
        world = World(scratch, Path(drover).resolve())
        clean_up.callback(world.server.end)
        clean_up.callback(world.node.end)
        clean_up.on_failure(lambda: show_logs(world))
        world.start()
        return world

    rig.main(CASES, names and [CASES[0].__name__, *names], world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
