"""Runs the two guides of the shop on machines of one shape, and visits it from outside.

On a shape where they cannot work, it checks that the first command that cannot says why.
"""

import argparse
import json
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from pathlib import Path

import rig
from make_machines import install_alert_rules
from rig.api import Api
from rig.fleet import root_for
from rig.images import load_prometheus
from rig.machines import isolate
from rig.runner import Case
from rig.shape import HELP, Shape
from rig.sink import Sink
from rig.wait import eventually
from shop_shapes import no_network_needs_attention, obstacles, the_first_command_that_cannot_work_says_why, turning_on
from shop_site import BLOCKS, COPY, SHOP, STAGING, Site

DUMPS = "default/dump/dumps"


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


def a_copy_under_another_name_gets_no_row_of_the_shop(site: Site) -> None:
    site.paste("""sed 's/^job "shop"/job "outlet"/' shop.nomad.hcl >outlet.nomad.hcl""")
    # With the same password, a call to the wrong database would succeed.
    password = "$(drover var get -item password nomad/jobs/shop)"
    site.paste(f"drover var put nomad/jobs/outlet user=postgres password={password}")
    outlet = f"-var host={COPY} -var db_port=5435 outlet.nomad.hcl"
    site.paste(f"drover job run {outlet}")
    site.await_page(COPY, "/", "Shop\n")
    site.visit(COPY, "/orders/7", "POST")
    site.paste(f"drover job run -force -var title=Outlet {outlet}")
    site.paste("drover job run -force -var title='New shop' shop.nomad.hcl")
    site.await_page(COPY, "/", "Outlet\n")
    site.await_page(SHOP, "/orders", "1\n")
    for _ in range(5):
        assert (site.visit(SHOP, "/orders"), site.visit(COPY, "/orders")) == ({"1\n"}, {"7\n"})
    site.paste("drover job stop -purge outlet")


def the_dump_has_the_migrated_table(site: Site) -> None:
    site.follow("add-a-migration-and-a-nightly-database-backup")
    dumps = site.volume(DUMPS)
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


def a_fresh_directory_gets_no_database_until_a_restore(site: Site) -> None:
    data = site.volume("default/shop/data")
    status, printed = site.terminal.paste(site.left[0].commands, 300)
    assert status != 0 and site.visit(SHOP, "/orders") == {"1\n"}, f"the restore has touched a database: {printed}"
    site.paste("drover job stop shop")
    eventually("a clean shutdown", lambda: not (data / "postmaster.pid").exists())
    shutil.rmtree(data)
    data.mkdir()
    site.paste("drover job run -detach -var title='New shop' shop.nomad.hcl")
    eventually("the refusal", lambda: "default/shop/data' " in site.paste("drover operator attention || true"))
    assert not list(data.iterdir())
    site.follow("restore-a-dump-after-the-data-is-lost")
    site.await_page(SHOP, "/orders", "1\n")


def the_mesh_admits_only_the_allowed_callers(site: Site) -> None:
    for dump in site.volume(DUMPS).glob("*.sql"):
        dump.unlink()
    site.follow("put-the-database-behind-the-mesh")
    site.await_page(SHOP, "/orders", "1\n")
    dumps = site.volume(DUMPS)
    eventually("a dump through the mesh", lambda: list(dumps.glob("*.sql")))
    site.paste("drover intention delete shop-migrate shop-db")
    status, printed = site.terminal.paste("drover job run -force -attach -var mesh=shop migrate.nomad.hcl", 300)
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
        "drover intention create shop-migrate shop-db; drover job run -force -attach -var mesh=shop migrate.nomad.hcl"
    )


def prometheus_finds_a_new_machine(site: Site) -> None:
    install_alert_rules()
    load_prometheus(site.machines, site.scratch)
    site.follow("watch-every-machine")
    found = json.loads(site.paste("drover service info -json prometheus"))[0]
    api = Api(f"http://{found['Address']}:{found['Port']}")
    assert api.call("/api/v1/rules")["data"]["groups"]
    site.fleet.add(4)
    site.paste("join_as node 10.0.0.4")
    eventually(
        "four targets that are up",
        lambda: [one["health"] for one in api.call("/api/v1/targets")["data"]["activeTargets"]] == ["up"] * 4,
    )


def every_block_has_run(site: Site) -> None:
    assert not site.left, f"the block in line {site.left[0].line} has not run"


TO_THE_FIRST_UPDATE = [all_machines_serve_the_shop, an_update_fails_no_request, no_network_needs_attention]
AFTER_THE_FIRST_UPDATE = [
    a_copy_under_another_name_gets_no_row_of_the_shop,
    the_dump_has_the_migrated_table,
    staging_and_a_tenant_get_no_production_traffic,
    a_fresh_directory_gets_no_database_until_a_restore,
    the_mesh_admits_only_the_allowed_callers,
    the_team_deploys_but_cannot_remove_the_password,
    the_sink_gets_the_lines,
    the_password_changes,
    prometheus_finds_a_new_machine,
    every_block_has_run,
]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drover", type=lambda path: Path(path).resolve())
    parser.add_argument("--shape", type=partial(Shape.parse, default=Shape(engine="docker")), default="", help=HELP)
    parser.add_argument("--machines", type=int, choices=(1, 3), default=3, help="one suffices for the first update")
    parser.add_argument("--images", type=lambda path: Path(path).resolve(), help="the real images, from `docker save`")
    end = parser.add_mutually_exclusive_group()
    end.add_argument("--first-update", action="store_true", help="end after the first update")
    end.add_argument("--turn-on", choices=("ufw", "firewalld", "nftables"), help="end with this firewall's start")
    return parser.parse_args()


def choose_cases(options: argparse.Namespace) -> list[Case] | dict[str, Case]:
    if obstacles(options.shape, options.machines):
        return [the_first_command_that_cannot_work_says_why]
    if options.turn_on:
        return {"all_machines_serve_the_shop": all_machines_serve_the_shop} | turning_on(options.turn_on)
    return TO_THE_FIRST_UPDATE + ([] if options.first_update else AFTER_THE_FIRST_UPDATE)


def show_logs(site: Site) -> None:
    for log in [*site.logs("*.stderr.*"), *sorted(site.scratch.glob("m*/agent.log"))]:
        print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-8:], sep="\n")
    print(site.terminal.paste("timeout 20 drover operator attention", 60)[1])


def main() -> None:
    options = parse_arguments()
    root = root_for(replace(options.shape, firewall=options.turn_on or options.shape.firewall))
    scratch = isolate()

    def start(clean_up: rig.CleanUp) -> Site:
        print(f"the machines have the shape {options.shape}", flush=True)
        site = Site(scratch, options.drover, options.shape, root)
        clean_up.callback(site.fleet.switch_off)
        clean_up.on_failure(lambda: show_logs(site))
        for number in range(1, options.machines + 1):
            site.fleet.add(number)
        if not obstacles(options.shape, options.machines):
            site.prepare(options.images)
        return site

    # Each case goes on in the guides where the previous one has stopped, so none can be selected.
    rig.main(choose_cases(options), world=start)


if __name__ == "__main__":
    main()
