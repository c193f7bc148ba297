"""Runs the two guides of the shop on three machines with Docker, and visits it from outside. Usage: shop.py DROVER"""

import json
import os
import re
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import rig
from page import blocks
from places import PASTED, ROOT
from rig.api import Api
from rig.images import load_ingress, load_prometheus
from rig.machines import OWN_ETC, Machine, isolate, run
from rig.pebble import Pebble
from rig.postgres import load_postgres
from rig.sink import Sink
from rig.wait import eventually
from run import run_block
from terminal import Terminal

BLOCKS = blocks(ROOT / "docs/start/site.md") + blocks(ROOT / "docs/start/site-operations.md")
EXAMPLE = ROOT / "deploy/examples/shop"
SHOP, STAGING = "shop.example.com", "staging.example.com"
INSTALLED = """for dir in /etc/drover /var/lib /var/backups; do mkdir -p "$0$dir"; mount --bind "$0$dir" $dir; done
mkdir -p /run/systemd/system /var/lib/root"""


class Site:
    def __init__(self, scratch: Path, drover: Path) -> None:
        self.scratch, self.home, self.pebble = (scratch, scratch / "home", Pebble(scratch))
        (scratch / "root.pem").write_text(self.pebble.root_pem)
        shutil.copytree(EXAMPLE, self.home)
        run("sh", "-ec", OWN_ETC, scratch / "etc")
        self.binary = drover
        self.machines = [self.add_machine(number) for number in (1, 2, 3)]
        for machine in self.machines:
            machine.start_engine()
        load_ingress(self.machines, scratch)
        load_postgres(self.machines, scratch)
        for host in (SHOP, STAGING):
            self.pebble.point(host, [machine.public for machine in self.machines])
        env = {"HOME": self.home, "TMPDIR": scratch, "MACHINES": scratch, "CHECKOUT": ROOT}
        env |= {"DROVER_ACME_DIRECTORY": self.pebble.directory, "DROVER_ACME_CA_FILE": self.pebble.ca_file}
        env["UNIT"] = ROOT / "deploy/systemd/drover.service"
        env["PATH"] = f"{ROOT}/tests/manual/stand-ins:{drover.parent}:{os.environ['PATH']}"
        self.terminal, self.left = Terminal([], self.home, env, scratch), list(BLOCKS)
        self.paste(Path(__file__).with_name("machines.bash").read_text())

    def add_machine(self, number: int) -> Machine:
        machine = Machine(number, self.scratch, self.binary)
        machine.run("sh", "-ec", INSTALLED, machine.dir)
        # The stand-in for ssh enters the namespaces of this process.
        (self.scratch / machine.private).write_text(str(machine.pid))
        return machine

    def paste(self, commands: str) -> str:
        status, printed = self.terminal.paste(commands, 600)
        assert status == 0, printed
        return printed

    def follow(self, section: str) -> None:
        assert self.left[0].section == section, self.left[0].section
        while self.left and self.left[0].section == section:
            run_block(self.terminal, self.left.pop(0), lambda text: PASTED.sub(r'"$\g<0>"', text))

    def visit(self, host: str, path: str = "/", method: str = "GET") -> set[str]:
        """The pages that the three machines give. Raises `Failed` if a request fails."""
        curl = ["curl", "-q", "-sSf", "-m30", "--noproxy", "*", "--cacert", self.scratch / "root.pem", "-X", method]
        return {run(*curl, "--resolve", f"{host}:443:{one.public}", f"https://{host}{path}") for one in self.machines}

    def await_page(self, host: str, path: str, text: str) -> None:
        eventually(f"{text!r} at {host}{path}", lambda: self.visit(host, path) == {text}, 240)

    def volume(self, name: str) -> Path:
        listed = json.loads(self.paste("drover operator api -X GET '/v1/volumes?type=host'"))
        wanted = next(volume["ID"] for volume in listed if volume["Name"] == name)
        return next(self.scratch.glob(f"m*/var/lib/drover/host_volumes/{wanted}"))

    def logs(self, pattern: str) -> list[Path]:
        return sorted(self.scratch.glob(f"m*/var/lib/drover/alloc/*/alloc/logs/{pattern}"))


def all_machines_serve_the_shop(site: Site) -> None:
    site.follow("turn-the-machines-into-a-cluster")
    site.follow("connect-an-application-to-its-database")
    site.await_page(SHOP, "/", "Shop\n")
    site.visit(SHOP, "/orders/1", "POST")


def an_update_fails_no_request(site: Site) -> None:
    with ThreadPoolExecutor() as pool:
        update = pool.submit(site.follow, "update-the-site")

        def is_done() -> bool:
            assert site.visit(SHOP, "/orders") == {"1\n"}
            return update.done()

        eventually("the update", is_done, 600, tolerated=())
        update.result()
    assert site.visit(SHOP) == {"New shop\n"}


def the_dump_has_the_migrated_table(site: Site) -> None:
    site.follow("add-a-migration-and-a-nightly-database-backup")
    dumps = site.volume("dumps")
    dump = eventually("a dump", lambda: next(dumps.glob("*.sql"), None))
    assert "(number, placed)" in dump.read_text()
    shutil.copy(dump, site.home / "dump.sql")


def staging_and_a_tenant_get_no_production_traffic(site: Site) -> None:
    site.follow("run-the-same-files-as-a-staging-environment")
    # The tenant runs the same services, and claims production's host too.
    block = next(block for block in BLOCKS if block.section == "run-the-same-files-as-a-staging-environment")
    commands = re.sub(r"drover setup.*\n", "", block.commands).replace(STAGING, SHOP)
    site.paste(commands.replace("staging", "tenant").replace("5433", "5434"))
    site.await_page(STAGING, "/", "Shop\n")
    site.visit(STAGING, "/orders/2", "POST")
    for _ in range(5):
        assert site.visit(SHOP) == {"New shop\n"}
        assert (site.visit(SHOP, "/orders"), site.visit(STAGING, "/orders")) == ({"1\n"}, {"2\n"})


def an_emptied_volume_gets_no_database_until_a_restore(site: Site) -> None:
    data = site.volume("db")
    status, printed = site.terminal.paste(site.left[0].commands, 300)
    assert status != 0 and site.visit(SHOP, "/orders") == {"1\n"}, f"the restore has touched a database: {printed}"
    site.paste("drover job stop shop")
    eventually("a clean shutdown", lambda: not (data / "postmaster.pid").exists())
    run("find", data, "-mindepth", "1", "-delete")
    site.paste("drover job run -detach shop.nomad.hcl")
    eventually("the refusal", lambda: any("once had data" in log.read_text() for log in site.logs("postgres.stderr.*")))
    assert not list(data.iterdir())
    site.follow("restore-a-dump-after-the-data-is-lost")
    site.await_page(SHOP, "/orders", "1\n")


def the_mesh_admits_only_the_allowed_callers(site: Site) -> None:
    for dump in site.volume("dumps").glob("*.sql"):
        dump.unlink()
    site.follow("put-the-database-behind-the-mesh")
    site.await_page(SHOP, "/orders", "1\n")
    dumps = site.volume("dumps")
    eventually("a dump through the mesh", lambda: list(dumps.glob("*.sql")))
    site.paste("drover intention delete shop-migrate shop-db")
    status, printed = site.terminal.paste("drover job run -force -attach migrate.mesh.nomad.hcl", 300)
    assert status != 0 and "psql: error" in printed, printed


def the_team_deploys_but_cannot_remove_the_password(site: Site) -> None:
    site.follow("let-the-developers-deploy")
    refused = site.paste("! NOMAD_TOKEN=$(cat ada.token) drover var purge nomad/jobs/shop")
    assert "Permission denied" in refused, refused


def the_sink_gets_the_lines(site: Site) -> None:
    sink = Sink()
    site.follow("collect-the-shop's-output")
    site.visit(SHOP, "/orders/3", "POST")
    eventually("the order's line", lambda: any("POST /orders/3" in line.text for line in sink.lines()))


def the_password_changes(site: Site) -> None:
    again = site.left[0].commands.replace("shop_2", "shop_3")
    site.follow("change-the-database's-password")
    site.paste(again)
    assert site.visit(SHOP, "/orders") == {"1\n3\n"}
    assert "ALTER TABLE" in site.paste(
        "drover intention create shop-migrate shop-db; drover job run -force -attach migrate.mesh.nomad.hcl"
    )


def prometheus_finds_a_new_machine(site: Site) -> None:
    run("mount", "-t", "tmpfs", "none", "/usr/share/doc")
    run("install", "-D", ROOT / "deploy/prometheus/alerts.yml", "/usr/share/doc/drover/alerts.yml")
    load_prometheus(site.machines, site.scratch)
    site.follow("watch-every-machine")
    found = json.loads(site.paste("drover service info -json prometheus"))[0]
    api = Api(f"http://{found['Address']}:{found['Port']}")
    assert api.call("/api/v1/rules")["data"]["groups"]
    site.add_machine(4)
    site.paste("join_as node 10.0.0.4")
    eventually(
        "four targets that are up",
        lambda: [one["health"] for one in api.call("/api/v1/targets")["data"]["activeTargets"]] == ["up"] * 4,
    )


def every_block_has_run(site: Site) -> None:
    assert not site.left, f"the block in line {site.left[0].line} has not run"


CASES = [
    all_machines_serve_the_shop,
    an_update_fails_no_request,
    the_dump_has_the_migrated_table,
    staging_and_a_tenant_get_no_production_traffic,
    an_emptied_volume_gets_no_database_until_a_restore,
    the_mesh_admits_only_the_allowed_callers,
    the_team_deploys_but_cannot_remove_the_password,
    the_sink_gets_the_lines,
    the_password_changes,
    prometheus_finds_a_new_machine,
    every_block_has_run,
]


def show_logs(site: Site) -> None:
    for log in [*site.logs("*.stderr.*"), *site.home.glob("*.log")]:
        print(f"--- {log.name}", *log.read_text(errors="replace").splitlines()[-8:], sep="\n")


def end_machines(site: Site) -> None:
    site.terminal.paste("end_machines", 180)
    for machine in site.machines:
        machine.end()


def main(drover: str) -> None:
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> Site:
        site = Site(scratch, Path(drover).resolve())
        clean_up.callback(end_machines, site)
        clean_up.on_failure(lambda: show_logs(site))
        return site

    # Each case goes on in the guides where the previous one has stopped, so none can be selected.
    rig.main(CASES, world=start)


if __name__ == "__main__":
    main(*sys.argv[1:])
