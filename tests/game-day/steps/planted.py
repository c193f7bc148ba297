"""Faults that Drover can neither prevent nor see. Each shows that one of the judge's rules can fail."""

import time
from unittest.mock import patch

from rig.machines import run
from rig.wait import eventually
from second_visitors import ETCD_PORT, FILES_PORT, etcd
from step import accident, chore

from .networks import filtered


def closed(port):
    return f"OUTPUT -p tcp --dport {port} -j REJECT --reject-with tcp-reset"


@chore(breaks="keep")
def planted_lost_row(shop):
    shop.sql("TRUNCATE orders")


@chore(breaks="keep")
def planted_lost_key(shop):
    etcd(shop.second.quorum.addresses[0], "deleterange", {"key": f"rows/{max(shop.second.quorum.acknowledged)}"})


@chore(breaks="keep")
def planted_lost_result(shop):
    host, volume = shop.volume("default/files/data")
    eventually("a result", lambda: host.sh(f"rm {volume['HostPath']}/[0-9]* && echo removed"))


@accident(breaks="keep")
def planted_lost_lines(shop):
    with patch.object(shop.sink, "accept"):
        yield


@chore(breaks="quiet")
def planted_failed_request(shop):
    shop.sql("ALTER TABLE orders RENAME TO away; SELECT pg_sleep(5); ALTER TABLE away RENAME TO orders")


@chore(breaks="quiet")
def planted_failed_write(shop):
    for _ in filtered(run, closed(ETCD_PORT)):
        time.sleep(3)


@accident(breaks="tell")
def planted_silent_queue(shop):
    yield from filtered(run, closed(FILES_PORT))


@accident(breaks="tell")
def planted_silent_outage(shop):
    yield from filtered(run, closed(443))


@chore(breaks="recover")
def planted_lasting_outage(shop):
    run("iptables", "--insert", *closed(443).split())


@chore(breaks="clear")
def planted_lasting_condition(shop):
    shop.sh(f"drover node eligibility -disable {shop.members[0].name}")
