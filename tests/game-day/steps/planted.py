"""Faults that Drover can neither prevent nor see. Each shows that one of the judge's rules can fail."""

from unittest.mock import patch

from rig.machines import run
from step import accident, chore

from .networks import filtered

CLOSED = "OUTPUT -p tcp --dport 443 -j REJECT --reject-with tcp-reset"


@chore(breaks="keep")
def planted_lost_row(shop):
    shop.sql("TRUNCATE orders")


@accident(breaks="keep")
def planted_lost_lines(shop):
    with patch.object(shop.sink, "accept"):
        yield


@chore(breaks="quiet")
def planted_failed_request(shop):
    shop.sql("ALTER TABLE orders RENAME TO away; SELECT pg_sleep(5); ALTER TABLE away RENAME TO orders")


@accident(breaks="tell")
def planted_silent_outage(shop):
    yield from filtered(run, CLOSED)


@chore(breaks="recover")
def planted_lasting_outage(shop):
    run("iptables", "--insert", *CLOSED.split())


@chore(breaks="clear")
def planted_lasting_condition(shop):
    shop.sh(f"drover node eligibility -disable {shop.members[0].name}")
