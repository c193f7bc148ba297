"""A real Consul beside the cluster, with ACLs and the default to deny."""

import json
from pathlib import Path

from basics import OUTSIDE, Json, need, peer, write
from cluster import Mesh
from rig.api import Api
from rig.process import Process

ENV = {"CONSUL_HTTP_ADDR": f"{OUTSIDE}:8500", "CONSUL_HTTP_TOKEN": "root"}
API = Api(ENV["CONSUL_HTTP_ADDR"], "root", "X-Consul-Token")


def block(more: str = "") -> str:
    """What Drover's agents need in their configuration."""
    return f'consul {{\n address = "{API.address}"\n token = "root"\n auto_advertise = false\n{more}\n}}\n'


def start(m: Mesh, **more: Json) -> None:
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"master": "root"}}
    config = write(m.dir + "/consul.json", json.dumps({"disable_update_check": True, "acl": acl, **more}))
    flags = f"-dev -bind {OUTSIDE} -client {OUTSIDE} -log-level warn -config-file {config}"
    Process([peer("consul-1.8"), "agent", *flags.split()], Path(m.dir, "consul.log"))
    need(lambda: API.call("/v1/acl/tokens") and API.call("/v1/connect/ca/roots")["Roots"], "Consul")


def intend(source: str, action: str) -> None:
    intention = {"SourceName": source, "DestinationName": "api", "Action": action, "SourceType": "consul"}
    API.call("/v1/connect/intentions", intention, "POST")
