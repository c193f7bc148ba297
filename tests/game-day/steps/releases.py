"""The developers' daily work, and releases that go wrong."""

import secrets

from rig.wait import eventually
from shop import DUMPS, JOB
from step import accident, chore
from visitor import HOST

TAG = "https=${var.host}"
UPDATE = "update { auto_revert = true }"
# A bad release is given up after a minute, instead of the default ten.
IMPATIENT = (UPDATE, 'update {\nauto_revert = true\nhealthy_deadline = "45s"\nprogress_deadline = "1m"\n}')


def titles(shop):
    return {shop.visitor.page(host.public).strip() for host in shop.members * 2}


def await_revert(shop, *edits):
    version = shop.get("/v1/job/shop")["Version"]
    shop.deploy(IMPATIENT, *edits, flags="-detach")
    eventually("the revert", lambda: shop.get("/v1/job/shop")["Version"] == version + 2, 180)


def dump(shop):
    host, volume = shop.volume(DUMPS)
    host.sh(f"rm -f {volume['HostPath']}/*.sql")
    shop.sh("drover job periodic force dump")
    written = eventually("a dump", lambda: next(host.path(volume["HostPath"]).glob("*.sql"), None))
    assert "COPY public.orders" in written.read_text()


@chore()
def release(shop):
    shop.release()
    assert titles(shop) == {f"v{shop.releases}"}
    if shop.driver == "exec":
        logs = "".join((host.dir / "agent.log").read_text(errors="replace") for host in shop.members)
        assert "cannot remove the allocation's network" not in logs, "a node without Docker warns about Docker"


@chore()
def promote_a_canary_and_revert(shop):
    version = shop.get("/v1/job/shop")["Version"]
    shop.release((UPDATE, "update { canary = 1 }"), flags="-detach")
    shop.await_output("drover operator attention", "needs promotion")
    shop.sh(f"drover job promote shop; drover job wait shop; drover job revert shop {version}; drover job wait shop")
    shop.releases -= 1
    assert titles(shop) == {f"v{shop.releases}"}


@chore()
def scale_up_and_down(shop):
    for count in (4, 1, 2):
        shop.sh(f"drover job scale shop web {count}; drover job wait shop")
        assert len(shop.allocs("web")) == count


@chore()
def restart_the_application(shop):
    shop.sh("drover job restart -on-error fail -group web shop")


@chore()
def rename_the_web_group(shop):
    text = shop.edited(JOB)
    renamed = text[text.index('group "web"') : text.rindex("}")].replace('group "web"', 'group "front"')
    both = ('group "web"', renamed + 'group "web"')
    for edits in ([both], [('group "web"', 'group "front"')], [both], []):
        shop.deploy(*edits)


@chore()
def migrate(shop):
    assert "ALTER TABLE" in shop.sh("drover job run -force -attach -var mesh=shop migrate.nomad.hcl")


@chore()
def nightly_dump(shop):
    dump(shop)


@chore()
def change_the_password(shop):
    former = shop.sh("drover var get -item user nomad/jobs/shop").strip()
    user, password = f"shop_{secrets.token_hex(4)}", secrets.token_hex()
    shop.sql(f"CREATE USER {user} PASSWORD '{password}' IN ROLE postgres; ALTER USER {user} SET role = postgres")
    shop.sh(f"drover var put -force nomad/jobs/shop user={user} password={password}")
    shop.sh("drover job restart -group web -on-error fail shop")
    shop.sql(f"ALTER USER {former} PASSWORD NULL")


@chore()
def change_a_database_setting(shop):
    with shop.restarting_the_database():
        shop.deploy(('"127.0.0.1"]', '"127.0.0.1", "-N", "77"]'))
    assert shop.sql("SHOW max_connections") == "77\n"
    assert "was shut down at" in shop.sh("drover alloc logs -stderr -job -group db -task postgres shop")
    with shop.restarting_the_database():
        shop.deploy()


@chore()
def debug(shop):
    alloc = shop.allocs("web")[0]["ID"]
    shop.await_output(f"drover alloc logs -task web {alloc}", "POST /orders/")
    assert shop.sh(f"drover alloc exec -task web {alloc} psql -Atc 'SELECT 7'") == "7\n"
    assert "Memory" in shop.sh(f"drover alloc status -stats {alloc}")
    shop.sh(f"drover job history -p shop; drover job explain shop; drover alloc checks {alloc}")


@accident()
def release_crashes(shop):
    await_revert(shop, ('file("app.pl")', '"die"'))
    yield


@accident()
def release_lacks_its_artifact(shop):
    await_revert(shop, ('task "web" {', 'task "web" {\nartifact { source = "http://10.0.0.100:1/app.tar.gz" }'))
    yield


@accident()
def release_misspells_its_upstream(shop):
    await_revert(shop, ('destination_name = "${var.prefix}-db"', 'destination_name = "shop-bd"'))
    yield


@accident()
def database_option_is_misspelt(shop):
    shop.deploy(('args  = ["postgres"', 'agrs  = ["postgres"'), flags="-detach")
    yield
    shop.deploy()


@accident(job=HOST)
def release_drops_the_host(shop):
    """The job stays healthy, so only the host can tell."""
    shop.deploy((f'tags = ["{TAG}"]', ""))
    yield
    shop.expect_condition(HOST, "dropped", '"shop"')
    shop.deploy()


@accident(job=HOST)
def release_misspells_the_host(shop):
    shop.deploy((TAG, "https=shop.exmaple.com"))
    yield
    shop.expect_condition(HOST, "dropped", '"shop"')
    shop.expect_condition("shop.exmaple.com", "order failed", '"shop"')
    shop.deploy()


@accident(job=HOST)
def release_misspells_a_restriction(shop):
    """The route must close, although the visitor's address is the one that was meant."""
    shop.deploy((TAG, f"{TAG} alow=0.0.0.0/0"))
    yield
    shop.expect_condition(HOST, "refused", "allow=")
    assert " 503 " in shop.visitor.requests[-1].error, "the route is not closed"
    shop.deploy()


@accident(job="dump")
def nightly_dump_fails(shop):
    once = ('max_run_duration = "2h"', "restart { attempts = 0 }\nreschedule { attempts = 0 }")
    shop.sh("drover job run -var mesh=shop -", shop.edited("dump.nomad.hcl", once, ("--clean", "--claen")))
    shop.sh("drover job periodic force dump")
    yield
    shop.sh("drover job run -var mesh=shop dump.nomad.hcl")
    dump(shop)


@accident()
def agents_die_during_a_release(shop):
    before = {alloc["ID"] for alloc in shop.allocs("web")}
    shop.release(flags="-detach")
    eventually("the first stop", lambda: before - {alloc["ID"] for alloc in shop.allocs("web")})
    for host in shop.members:
        host.sh("kill -KILL $(cat /run/drover.main)")
    yield
    for host in shop.members:
        host.systemctl("start")
    eventually("the new version alone", lambda: titles(shop) == {f"v{shop.releases}"}, 180)


@accident()
def power_fails_during_a_change_of_count(shop):
    host = shop.web_host()
    node = shop.node(host)
    shop.sh("drover job scale -detach shop web 3")
    host.cut_power()
    yield [node]
    host.power_on()
    shop.sh("drover job wait -timeout 3m shop; drover job scale shop web 2")
