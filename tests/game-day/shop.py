"""The example shop on three machines, as its two guides leave it, the second site, and the workstation."""

import itertools
import json
import math
import re
import secrets
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any

from monitor import Monitor, targets_up
from rig.clustered import IMAGES, install_clustered, load_clustered
from rig.fleet import Fleet
from rig.host import Host
from rig.images import BINARIES, install_binaries, load_ingress
from rig.machines import COMMAND_SECONDS, Failed
from rig.pebble import Pebble
from rig.postgres import install_entrypoint, load_postgres
from rig.shape import PRIVATE, Shape
from rig.sink import Sink
from rig.wait import eventually
from second_site import SecondSite
from visitor import HOST, ShopVisitor, Visitor

ROOT = Path(__file__).resolve().parents[2]
JOB = "shop.mesh.nomad.hcl"
DATABASE, DUMPS = "default/shop/data", "default/dump/dumps"
POLICY = 'namespace "default" { variables { path "nomad/jobs/shop" { capabilities = ["read"] } } }'
# All that differs in the examples' files on machines without Docker.
FOR_EXEC = {
    '"docker"': '"exec"',
    'image = "postgres:17"': 'command = "docker-entrypoint.sh"',
    'image = "prom/prometheus:v3.13.7"': 'command = "prometheus"',
    "image   = var.image": "",
    'ports = ["http"]': "",
    **{f'image   = "{image}"': "" for image in IMAGES},
}
# These match the command lines or the control groups of the tasks' processes.
POSTGRES = "^postgres\0-h"
WEB = "^perl\0-e"
TRAEFIK = "--entrypoints"
DB_SIDECAR = "connect-proxy-shop-db"

Edit = tuple[str, str]


def note(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def driver_of(shape: Shape) -> str:
    return "docker" if shape.has_docker else "exec"


def can_run_on(shape: Shape) -> bool:
    """The shop's tasks call each other in bridges and between machines."""
    return PRIVATE in shape.networks


class Shop:
    def __init__(self, scratch: Path, drover: Path, shape: Shape, root: Path | None) -> None:
        self.scratch = scratch
        self.driver = driver_of(shape)
        self.home = scratch / "home"
        shutil.copytree(ROOT / "deploy/examples/shop", self.home)
        shutil.copytree(ROOT / "deploy/examples/clustered", self.home, dirs_exist_ok=True)
        shutil.copy(ROOT / "deploy/prometheus/alerts.yml", self.home)
        if self.driver == "exec":
            for file, (old, new) in itertools.product(self.home.glob("*.hcl"), FOR_EXEC.items()):
                file.write_text(file.read_text().replace(old, new))
        self.pebble = Pebble(scratch)
        self.visitor = ShopVisitor(self.pebble.trust())
        self.second = SecondSite(self)
        self.visitors = [self.visitor, self.second.quorum, self.second.queue]
        install_binaries(["traefik", "prometheus"])
        self.fleet = Fleet(scratch, drover, shape, root)
        if self.driver == "exec":
            install_clustered(scratch)
        self.env = self.fleet.env = install_entrypoint(BINARIES, root)
        if engine := shutil.which("dockerd"):
            self.env["PATH"] += f":{Path(engine).parent}"
        self.sink = Sink()
        # All machines that have ever existed, and the members of the cluster.
        self.hosts = self.fleet.hosts
        self.members: list[Host] = []
        self.releases = 0
        self.databases = 1

    def open(self) -> None:
        first = self.new_host()
        founded = json.loads(first.drover("cluster", "init", "-json", f"-advertise={first.private}"))
        self.members.append(first)
        self.sh(f"drover context add -ca-pin {founded['CAPin']} shop {first.private} {founded['ManagementToken']}")
        self.sh(f"drover cluster ca show -pem >drover-ca.pem; echo {founded['BackupKey']} >backup.key")
        rules, ca_file = self.home / "alerts.yml", self.home / "drover-ca.pem"
        self.monitor = Monitor(self.scratch / "monitor", rules, ca_file, founded["ManagementToken"])
        for _ in range(2):
            self.join(self.new_host(), "both")
        self.publish(self.members)
        self.second.start_members()
        self.set_up_ingress()
        self.put_password("default")
        self.sh("drover intention create -deny '*' '*'; drover intention create shop-web shop-db")
        for job in ("migrate", "dump"):
            self.allow_password(job)
            self.sh(f"drover intention create shop-{job} shop-db")
        self.deploy()
        self.sh("drover job run -var mesh=shop dump.nomad.hcl; drover job periodic force dump")
        eventually("the volume of the dumps", lambda: DUMPS in str(self.get("/v1/volumes?type=host")))
        self.second.open()
        self.await_serving()
        eventually("three scraped machines", lambda: targets_up(self.monitor.api) == 3)
        for visitor in self.visitors:
            visitor.start()
        eventually("the first rows", lambda: all(visitor.acknowledged for visitor in self.visitors))

    def new_host(self) -> Host:
        host = self.fleet.add(len(self.hosts) + 1)
        shutil.copy(self.home / "log-sink.hcl", host.dir / "config")
        if self.driver == "docker":
            load_ingress([host], self.scratch)
            load_postgres([host], self.scratch)
            load_clustered([host], self.scratch)
        else:
            # These stand for the variables of PostgreSQL's image.
            (host.dir / "config/image.hcl").write_text('client { options { "env.allowlist" = "PGDATA,PGHOST" } }')
        return host

    def join(self, host: Host, role: str) -> None:
        token = self.sh(f"drover cluster token create -quiet -role {role}")
        note(host.drover("cluster", "join", self.members[0].private, "-", stdin=token))
        self.members.append(host)
        self._follow_members()

    def remove(self, host: Host) -> None:
        self.publish([member for member in self.members if member is not host])
        self.sh(f"drover cluster remove {host.name}")
        self.members.remove(host)
        host.drover("cluster", "reset", "-yes")
        self._follow_members()

    def give_up(self, host: Host) -> None:
        """Removes a machine that is off for good."""
        self.members.remove(host)
        self.publish(self.members)
        self.sh(f"drover cluster remove -force {host.name}")
        self._follow_members()

    def _follow_members(self) -> None:
        self.monitor.watch([host.private for host in self.members])
        self.sh("drover context refresh")

    def publish(self, hosts: list[Host]) -> None:
        """Points the shop's DNS records at these machines."""
        self.visitor.addresses = [host.public for host in hosts]
        self.pebble.point(HOST, self.visitor.addresses)

    def set_up_ingress(self, flags: str = "") -> None:
        acme = " ".join(self.pebble.flags)
        self.sh(f"drover setup ingress -driver {self.driver} -email ops@example.com -allow default {acme} {flags}")

    def put_password(self, namespace: str) -> None:
        self.sh(f"drover var put -namespace {namespace} nomad/jobs/shop user=postgres password={secrets.token_hex()}")

    def allow_password(self, job: str) -> None:
        self.sh(f"drover acl policy apply -namespace default -job {job} default-{job} -", POLICY)

    def attempt(self, line: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["sh", "-ec", line],
            input=stdin,
            cwd=self.home,
            env={"PATH": self.env["PATH"], "HOME": str(self.home)},
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
        )

    def sh(self, line: str, stdin: str = "") -> str:
        """Runs a command line at the workstation, and returns its standard output."""
        note(f"$ {line}")
        done = self.attempt(line, stdin)
        print(*(done.stdout + done.stderr).splitlines()[-25:], sep="\n", flush=True)
        if done.returncode:
            raise Failed(f"{line}: status {done.returncode}: {(done.stderr or done.stdout)[-300:]}")
        return done.stdout

    def get(self, path: str) -> Any:
        done = self.attempt(f"drover operator api -X GET '{path}'")
        try:
            return json.loads(done.stdout)
        except ValueError:
            raise Failed(f"GET {path}: {done.stdout}{done.stderr}") from None

    def attention(self) -> list[Any]:
        return json.loads(self.attempt("drover operator attention -json").stdout)["Items"]

    def expect_condition(self, subject: str, kind: str, words: str) -> None:
        """The subject of that id must have this condition now, with these words in its reason."""
        listed = [one for item in self.attention() if item["ID"] == subject for one in (item, *item["Others"])]
        found = any(one["Kind"] == kind and words in one["Reason"] for one in listed)
        assert found, f"{subject} is not listed as {kind} with {words}: {listed}"

    def edited(self, file: str, *edits: Edit) -> str:
        text = (self.home / file).read_text()
        for old, new in edits:
            assert old in text, f"{file} does not have {old!r}"
            text = text.replace(old, new)
        return text

    def deploy(self, *edits: Edit, flags: str = "") -> str:
        """Runs the shop's job with these changes to its file. Without any, it undoes earlier ones."""
        return self.sh(f"drover job run -var title=v{self.releases} {flags} -", self.edited(JOB, *edits))

    def release(self, *edits: Edit, flags: str = "") -> None:
        self.releases += 1
        self.deploy(*edits, flags=flags)

    def run_script(self, name: str, script: str, job: str = "", task: str = "") -> None:
        """Registers a job of another team. `job` and `task` are further lines of those blocks."""
        self.sh("drover namespace apply other")
        image = 'image = "postgres:17"' if self.driver == "docker" else ""
        config = f'config {{\n{image}\ncommand = "sh"\nargs = ["-c", {json.dumps(script)}]\n}}'
        body = f'task "main" {{\ndriver = "{self.driver}"\n{config}\n{task}\n}}'
        self.sh("drover job run -namespace other -detach -", f'job "{name}" {{\n{job}\ngroup "main" {{\n{body}\n}}\n}}')

    def sql(self, statement: str) -> str:
        return self.sh("drover alloc exec -job -group db -task postgres shop psql -qAt -v ON_ERROR_STOP=1", statement)

    def allocs(self, group: str) -> list[Any]:
        wanted = {"TaskGroup": group, "DesiredStatus": "run", "ClientStatus": "running"}
        return [alloc for alloc in self.get("/v1/job/shop/allocations") if wanted.items() <= alloc.items()]

    def database_host(self) -> Host:
        return next(host for host in self.members if host.task_processes(POSTGRES))

    def web_host(self) -> Host:
        """A machine that runs the application, and not the database."""
        others = [host for host in self.members if not host.task_processes(POSTGRES)]
        found = [host for host in others if host.task_processes(WEB)]
        assert found, "both instances of the application run on the database's machine"
        return found[0]

    def host_without_single_data(self) -> Host:
        """A machine whose only data is that of a member of etcd."""
        with_data = [self.volume(name)[0] for name in (DATABASE, DUMPS)]
        return next(host for host in self.members if host not in with_data)

    def spread_out(self) -> None:
        """An earlier accident may have left both instances of the application on one machine."""
        if len({alloc["NodeID"] for alloc in self.allocs("web")}) == 1:
            self.sh("drover operator rebalance -yes -job shop; drover job wait shop")

    def leader(self) -> Host:
        address = self.get("/v1/status/leader")
        return next(host for host in self.members if address.startswith(f"{host.private}:"))

    def node(self, host: Host) -> str:
        return host.path("/var/lib/drover/client/client-id").read_text().strip()

    def volume(self, name: str) -> tuple[Host, Any]:
        found = next(volume for volume in self.get("/v1/volumes?type=host") if volume["Name"] == name)
        host = next(host for host in self.members if self.node(host) == found["NodeID"])
        return host, self.get(f"/v1/volume/host/{found['ID']}")

    def volume_on(self, host: Host, name: str) -> Any:
        listed = self.get(f"/v1/volumes?type=host&node_id={self.node(host)}")
        return next(self.get(f"/v1/volume/host/{volume['ID']}") for volume in listed if volume["Name"] == name)

    def await_output(self, line: str, pattern: str) -> str:
        """Waits until a command prints a match, and returns the match."""

        def look() -> str:
            done = self.attempt(line)
            if found := re.search(pattern, " ".join((done.stdout + done.stderr).split())):
                return found[0]
            raise Failed(done.stdout + done.stderr)

        return eventually(f"{pattern!r} from {line}", look)

    def await_servers(self) -> None:
        self.await_output("drover operator autopilot health", "Healthy: true FailureTolerance: 1")

    def await_serving(self, host: str = HOST) -> None:
        addresses = [member.public for member in self.members] * 2
        eventually(f"{host} everywhere", lambda: [self.visitor.page(one, host, "/orders") for one in addresses], 240)

    def expect_no_failure(self, since: float) -> None:
        for visitor in self.visitors:
            errors = visitor.errors_since(since)
            assert not errors, f"{len(errors)} requests to the {visitor.name} have failed: {errors[0]}"

    def restarting_the_database(self) -> AbstractContextManager[None]:
        """Requests to the shop may fail until it has its only database again."""
        return excusing(self.visitor, self.await_serving)

    def restarting_the_queue(self) -> AbstractContextManager[None]:
        """Requests to the queue may fail until it has its single instances again. The quorum is never excused."""
        return excusing(self.second.queue, self.second.await_queue)


@contextmanager
def excusing(visitor: Visitor, await_return: Callable[[], None]) -> Iterator[None]:
    began = time.monotonic()
    visitor.excused.append((began, math.inf))
    yield
    await_return()
    visitor.excused[-1] = (began, time.monotonic())
