"""Commands of the operator that hit the wrong target, are forgotten, or break off."""

import json
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from rig.wait import eventually
from shop import POSTGRES, WEB, Shop, note
from step import accident, chore

IN_DATABASE = "drover alloc exec -job -group db -task postgres shop"


@chore()
def sql_import_is_cut_off_halfway(shop: Shop) -> None:
    """The guide's command for loading a dump dies before its input ends. `psql -1` must not commit that half."""
    shop.sql("CREATE TABLE prices AS SELECT generate_series(1, 100) AS cents")
    half = "echo 'DELETE FROM prices; INSERT INTO prices VALUES (1);'; sleep 17"
    open_imports = "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'"
    with ThreadPoolExecutor() as pool:
        pool.submit(shop.attempt, f"({half}) | timeout -s KILL 15 {IN_DATABASE} psql -1 -v ON_ERROR_STOP=1 -f -")
        eventually("the import's transaction", lambda: int(shop.sql(open_imports)), 15)
    eventually("the end of the import", lambda: not int(shop.sql(open_imports)), 30)
    rows = int(shop.sql("SELECT count(*) FROM prices; DROP TABLE prices"))
    assert rows == 100, f"half of the import was committed: {rows} of 100 rows are left"


@chore()
def agent_restarts_under_a_manual_export(shop: Shop) -> None:
    """A short file must not come with status 0, and the export must not stay behind with its locks."""
    host = shop.database_host()
    query = "COPY (SELECT repeat('x', 9000), pg_sleep(0.2) FROM generate_series(1, 1000)) TO STDOUT"
    exports = "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'COPY%'"
    with ThreadPoolExecutor() as pool:
        export = pool.submit(shop.attempt, f"timeout 60 {IN_DATABASE} psql -q", query)
        eventually("the export", lambda: int(shop.sql(exports)), 20)
        host.systemctl("restart")
    done = export.result()
    note(f"the export has status {done.returncode} after {len(done.stdout.splitlines())} rows: {done.stderr}")
    assert done.returncode not in (0, 124) and done.stderr, "the command has not reported the broken export"
    eventually("the end of the abandoned export", lambda: not int(shop.sql(exports)), 60)
    shop.await_servers()


@chore()
def restart_is_repeated_after_a_wrong_password(shop: Shop) -> None:
    """`job restart` waits for the first instance. The operator gives up, fixes the secret and restarts again."""
    shop.sh("drover var get -out json nomad/jobs/shop >right.json")
    shop.sh("drover var put -merge nomad/jobs/shop password=mistyped >/dev/null")
    done = shop.attempt("timeout 30 drover job restart -group web -on-error fail shop")
    note(done.stdout + done.stderr)
    assert done.returncode, "the restart has succeeded with a wrong password"
    shop.sh("drover var put -force -in json - <right.json >/dev/null")
    shop.sh("timeout 120 drover job restart -group web -on-error fail shop")
    for alloc in shop.allocs("web"):
        checks = shop.get(f"/v1/client/allocation/{alloc['ID']}/checks").values()
        assert {check["Status"] for check in checks} == {"success"}, "the proxy's check has counted for the service's"


@chore()
def drain_is_cancelled_for_the_other_machine(shop: Shop) -> None:
    """The first drain has already taken one instance, so the second must wait for its replacement."""
    wrong = shop.web_host()
    right = next(host for host in shop.members if host is not wrong and host.task_processes(WEB))
    shop.sh(
        f"drover node drain -enable -yes -detach {wrong.name}; sleep 2; drover node drain -disable -yes {wrong.name}"
    )
    shop.sh(f"drover node drain -enable -yes -detach {right.name}")
    eventually("the move of the second instance", lambda: not right.task_processes(WEB))
    shop.sh(f"drover node drain -disable -yes {right.name}; drover job wait -timeout 2m shop")
    shop.await_serving()


@accident()
def playbook_drains_every_machine_together(shop: Shop) -> Iterator[None]:
    """Nothing can move. Until the deadline, the database and one instance must go on serving."""
    database = shop.database_host()
    primary = min(database.task_processes(POSTGRES))
    began = time.monotonic()
    shop.sh("".join(f"drover node drain -enable -yes -detach {host.name} & " for host in shop.members) + "wait")
    assert all(node["SchedulingEligibility"] == "ineligible" for node in shop.get("/v1/nodes"))
    yield
    for host in shop.members:
        shop.sh(f"drover node drain -disable -yes {host.name}")
    eventually("two instances", lambda: len(shop.allocs("web")) == 2)
    assert primary in database.task_processes(POSTGRES), "the database has restarted"
    shop.expect_no_failure(began)


@accident()
def scheduler_is_left_paused(shop: Shop) -> Iterator[None]:
    """It was paused for maintenance. A later release goes nowhere, and `job explain` must say why."""
    shop.sh("drover operator scheduler set-config -pause-eval-broker=true")
    shop.release(flags="-detach")
    yield
    explanation = shop.sh("drover job explain shop || true")
    shop.sh("drover operator scheduler set-config -pause-eval-broker=false; drover job wait -timeout 2m shop")
    assert shop.visitor.page(shop.members[0].public) == f"v{shop.releases}\n", "the release was forgotten"
    assert "pause" in explanation.lower(), f"job explain does not name the pause: {explanation}"


@accident()
def live_registrations_are_deleted_as_stale(shop: Shop) -> Iterator[None]:
    """A cleanup script removes the application's entries. They must come back, or the operator must be told."""
    for entry in json.loads(shop.sh("drover service info -json web")):
        shop.sh(f"drover service delete web {entry['ID']}")
    yield
    explanation = shop.sh("drover job explain shop || true")
    shop.sh("timeout 120 drover job restart -group web -on-error fail shop")
    assert "registration was deleted" in explanation, f"job explain blames only the checks: {explanation}"


@accident(job="ingress-proxy")
def ingress_policy_is_tidied_away_before_a_release(shop: Shop) -> Iterator[None]:
    """No token has the policy, so it looks unused. `setup ingress` must be the whole repair."""
    shop.sh("drover acl policy delete ingress-proxy")
    shop.release()
    yield
    shop.expect_condition("ingress-proxy", "ingress fails", "drover setup ingress")
    shop.set_up_ingress()
