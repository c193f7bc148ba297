"""Changes to the shop's job file that are more than a new version of the application."""

import time
from collections.abc import Iterator

from rig.wait import eventually
from shop import JOB, Shop
from step import accident, chore

IMPATIENT = ("{ auto_revert = true }", '{\nauto_revert = true\nhealthy_deadline = "45s"\nprogress_deadline = "50s"\n}')


def ids(shop: Shop, group: str) -> set[str]:
    return {alloc["ID"] for alloc in shop.allocs(group)}


def expect_a_revert(shop: Shop, right: str, wrong: str) -> None:
    database = ids(shop, "db")
    shop.deploy(IMPATIENT, (right, wrong), flags="-detach")
    assert shop.attempt("drover job wait -timeout 100s shop").returncode, "the broken version counts as healthy"
    eventually("the revert", lambda: "typo" not in str(shop.get("/v1/job/shop")), 30)
    shop.sh("drover job wait -timeout 2m shop")
    assert ids(shop, "db") == database, "the database was replaced"


@chore()
def typo_in_only_the_check_path(shop: Shop) -> None:
    """No task changes. The mistake must still reach one instance at a time, and be reverted."""
    expect_a_revert(shop, '"/health"', '"/typo"')


@chore()
def typo_in_only_the_upstream(shop: Shop) -> None:
    """The check does not ask the database, so only a new instance can show the mistake."""
    expect_a_revert(shop, 'destination_name = "${var.prefix}-db"', 'destination_name = "shop-typo"')


@chore()
def public_service_gets_another_name(shop: Shop) -> None:
    """The host's tag stays, so its route must never be empty."""
    shop.deploy(('name = "web"', 'name = "storefront"'))
    shop.await_output("drover service list", "storefront")
    shop.deploy()
    assert "storefront" not in shop.sh("drover service list"), "the former name is still registered"


@chore()
def application_is_split_off_into_a_job(shop: Shop) -> None:
    """The new job is healthy before the old one gives the host up. The way back is the same."""
    text = shop.edited(JOB)
    database, web = text.index('  group "db"'), text.index('  group "web"')
    before = ids(shop, "db")
    shop.allow_password("front")
    edits = (text[database:web], ""), ('job "shop"', 'job "front"'), ("${NOMAD_JOB_ID}", "shop")
    shop.sh("drover job run -var title=front -", shop.edited(JOB, *edits))
    shop.deploy((text[web:], "}\n"))
    eventually(
        "the new job's page", lambda: all(shop.visitor.page(one.public) == "front\n" for one in shop.members), 30
    )
    time.sleep(10)
    shop.deploy(('tags = ["https=${var.host}"]', ""))
    shop.deploy()
    shop.sh("drover job stop -purge front; drover acl policy delete default-front")
    assert ids(shop, "db") == before, "the database was replaced"


@accident()
def database_group_gets_another_name(shop: Shop) -> Iterator[None]:
    """To the scheduler, one group ends and another begins. They must take the volume in turn."""
    shop.deploy(('group "db"', 'group "postgres"'), flags="-detach")
    eventually("the renamed database", lambda: shop.allocs("postgres"), 90)
    shop.await_serving()
    yield
    shop.deploy(flags="-detach")
    shop.sh("drover job wait -timeout 2m shop")
