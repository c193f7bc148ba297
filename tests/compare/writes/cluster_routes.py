"""The write routes of everything but jobs and what follows from them, with their objects and a trial for each field."""

import dataclasses
import time
from collections.abc import Callable
from typing import Any

from .excuses import NEEDS_PLUGIN, NEEDS_SERVERS, OWN, READS
from .job_routes import NAME, WRONG_ID
from .job_stocks import HOUR_NS, picked
from .regions import FAR, SCHEDULER, Site
from .table import TOKEN, Fields, Route, Stock, Trial, each

AUTOPILOT = "/v1/operator/autopilot/configuration"
META = {"key": "value"}
RULES = 'node { policy = "read" }'


def read(path: str, keys: str = "") -> Callable[[Site], Any]:
    """Reads a path, in which `{name}` and the keys of `Site.made` are replaced. With `keys`, only those count."""

    def look(site: Site) -> Any:
        found = site.get(path.format(name=site.name, **site.made))
        return picked(found, keys) if keys else found

    return look


def stored(path: str, body: Fields, namespaced: bool = False) -> Stock:
    """An object that is written and read at one path, and has the trial's name."""

    def make(site: Site) -> None:
        answer = site.put(path.format(name=site.name), {"Name": site.name, **body})
        site.made["index"] = picked(answer, "ModifyIndex")["ModifyIndex"]

    return Stock(make, read(path), namespaced=namespaced)


def created(path: str, part: str, body: Callable[[Site], Fields], key: str = "ID") -> Stock:
    """An object of a region that gets an id, which is `part` in its path."""

    def make(site: Site) -> None:
        site.made[part] = site.put(path, body(site))[key]

    return Stock(make, read(f"{path}/{{{part}}}"), namespaced=False, by_id=True)


def listed(path: str, key: str = "Name", make: Callable[[Site], object] = lambda _: None) -> Stock:
    """The objects of a region that have the trial's name in `key`. The request under trial creates them."""
    return Stock(make, lambda site: [one for one in site.get(path) if one[key] == site.name], namespaced=False)


def configuration(path: str, body: Fields, key: str = "") -> Stock:
    def look(site: Site) -> Any:
        return site.get(path)[key] if key else site.get(path)

    def reset(site: Site) -> None:
        site.put(path, body)

    return Stock(reset, look, reset, namespaced=False, scheduled=True, single=True)


# Variables.

VARIABLE = stored("/v1/var/{name}", {"Items": {"key": "old"}}, namespaced=True)


def make_lock(site: Site) -> None:
    site.made["lock"] = site.put(f"/v1/var/{site.name}?lock-acquire", {"Items": META, "Lock": {"TTL": "1h"}})["Lock"][
        "ID"
    ]


LOCK = dataclasses.replace(VARIABLE, make=make_lock)
VARIABLES = [
    Route(
        "PUT /v1/var/{variable}",
        VARIABLE,
        {"Items": META},
        [
            *each({"Items": {"key": "new"}, "?cas": 0, "?lock-acquire": ""}),
            Trial({"Lock": {"TTL": "1h", "LockDelay": "1m"}}, {"?lock-acquire": ""}),
            *each({"?lock-renew": "", "?lock-release": ""}, {"Items": None, "Lock": {"ID": "@lock@"}}, LOCK),
            Trial({"Path": "@name@/another"}, must_change=False),
            Trial({"ModifyIndex": 1}, must_change=False),
        ],
    ),
    Route("DELETE /v1/var/{variable}", VARIABLE, {}, each({"?cas": 1})),
    Route(
        "PUT /v1/search/fuzzy",
        Stock(lambda site: site.put("/".join(["/v1/var", site.name, *site.place]), {"Items": META})),
        {"Text": NAME, "Context": "vars"},
        each({"Text": "none", "Context": "nodes"}),
        READS,
    ),
]

# Namespaces and node pools.

NAMESPACE = stored("/v1/namespace/{name}", {"Description": "old"})
POOL = stored("/v1/node/pool/{name}", {"Description": "old"})
NAMESPACE_FIELDS = {
    "Name": "*",
    "Description": "new",
    "Meta": META,
    "Quota": "none",
    "Capabilities": {"DisabledTaskDrivers": ["docker"]},
    "NodePoolConfiguration": {"Default": "all"},
    "VaultConfiguration": {"Default": "another"},
    "ConsulConfiguration": {"Default": "another"},
    "RequiredExtraClaims": META,
    "OptionalExtraClaims": META,
}
POOL_FIELDS = {
    "Name": "*",
    "Description": "new",
    "Meta": META,
    "NodeIdentityTTL": "2h",
    "SchedulerConfiguration": {"SchedulerAlgorithm": "spread"},
}
OF_DROVER = {"PreemptOthers": OWN}
GROUPINGS = [
    Route("PUT /v1/namespace", NAMESPACE, {"Name": NAME}, each(NAMESPACE_FIELDS), excused=OF_DROVER),
    Route("PUT /v1/namespace/{namespace}", NAMESPACE, {"Name": NAME}, each(NAMESPACE_FIELDS), excused=OF_DROVER),
    Route("DELETE /v1/namespace/{namespace}", NAMESPACE),
    Route("PUT /v1/node/pools", POOL, {"Name": NAME}, each(POOL_FIELDS)),
    Route("PUT /v1/node/pool/{pool}", POOL, {"Name": NAME}, each(POOL_FIELDS)),
    Route("DELETE /v1/node/pool/{pool}", POOL),
]

# Nodes.


def note_node(site: Site) -> None:
    site.made["node"] = site.node


def reset_node(site: Site) -> None:
    note_node(site)
    site.put(f"/v1/node/{site.node}/drain", {"MarkEligible": True})
    site.put(f"/v1/node/{site.node}/eligibility", {"Eligibility": "eligible"})


def drain_node(site: Site) -> None:
    reset_node(site)
    site.put(f"/v1/node/{site.node}/drain", DRAIN)


def drain_of(site: Site) -> dict[str, Any]:
    """The drain of an empty node ends at once, but its meta stays. An earlier trial's has another name."""
    node = site.get(f"/v1/node/{site.node}")
    meta = picked(node["LastDrain"], "Meta")["Meta"] or {}
    return picked(node, "SchedulingEligibility") | {"Meta": meta.get(site.name)}


def node_meta(site: Site) -> Any:
    return site.get("/v1/client/metadata")["Meta"].get(site.name)


def forget_node_meta(site: Site) -> None:
    site.put("/v1/client/metadata", {"Meta": {site.name: None}}, "POST")


DRAIN = {"DrainSpec": {"Deadline": HOUR_NS}}
NODE = Stock(reset_node, drain_of, reset_node, namespaced=False, by_id=True, scheduled=True, single=True)
NODE_META = Stock(note_node, node_meta, forget_node_meta, namespaced=False, by_id=True, single=True)
WRONG_NODE = Trial({"NodeID": WRONG_ID}, must_change=False)
NODES = [
    Route(
        "PUT /v1/node/{node}/drain",
        NODE,
        DRAIN,
        [
            *each({"DrainSpec": None, "Meta": {NAME: "why"}}),
            Trial({"MarkEligible": True}, {"DrainSpec": None}, dataclasses.replace(NODE, make=drain_node)),
            WRONG_NODE,
        ],
    ),
    Route(
        "PUT /v1/node/{node}/eligibility",
        NODE,
        {"Eligibility": "ineligible"},
        [Trial({"Eligibility": "eligible"}), WRONG_NODE],
    ),
    Route("PUT /v1/node/{node}/evaluate", NODE),
    # A region has only one node, so the purge names another.
    Route("PUT /v1/node/{node}/purge", Stock(lambda site: site.made.update(node=WRONG_ID)), excused={"?force": OWN}),
    Route(
        "POST /v1/client/metadata",
        NODE_META,
        {"Meta": {NAME: "value"}, "NodeID": "@node@"},
        each({"Meta": {NAME: "another"}, "NodeID": WRONG_ID, "?node_id": WRONG_ID}),
    ),
    Route(
        "PUT /v1/client/identity/renew",
        Stock(note_node, namespaced=False, by_id=True),
        {"NodeID": "@node@"},
        [
            Trial({"NodeID": WRONG_ID}),
            Trial({"?node_id": WRONG_ID}, must_change=False),
            Trial({"?node_id": WRONG_ID}, {"NodeID": None}, must_change=False),
        ],
    ),
    Route("PUT /v1/client/gc", NODE, {"?node_id": "@node@"}, each({"?node_id": WRONG_ID})),
]

# Volumes.


def volumes(site: Site) -> list[dict[str, Any]]:
    found = site.get("/v1/volumes?type=host")
    return [picked(one, "Name Namespace PluginID") for one in found if one["Name"] == site.name]


def make_volume(site: Site) -> None:
    volume = site.put("/v1/volume/host/create", {"Volume": NEW_VOLUME | {"Name": site.name}})["Volume"]
    site.made["volume"] = volume["ID"]


def make_folder(site: Site) -> None:
    site.made.update(node=site.node, folder=str(site.agent.folder))


NEW_VOLUME = {"Name": NAME, "PluginID": "mkdir"}
OLD_VOLUME = {"Name": NAME, "NodeID": "@node@", "HostPath": "@folder@"}
CSI_VOLUMES = {"Volumes": [{"ID": NAME, "Name": NAME, "PluginID": "none"}]}
NO_OBJECT = Stock(lambda site: site.made.update(claim=WRONG_ID, key=WRONG_ID), namespaced=False)
VOLUMES = [
    *(
        Route(
            f"PUT /v1/volume/host/{verb}",
            Stock(make_folder, volumes),
            {"Volume": volume},
            [
                Trial({"Volume": volume | {"Namespace": FAR.namespace}}),
                Trial({"?namespace": "default"}, {"Volume": volume | {"Namespace": FAR.namespace}}, must_change=False),
                Trial({"PolicyOverride": True}, {TOKEN: "@writer@"}, must_change=False),
            ],
        )
        for verb, volume in (("create", NEW_VOLUME), ("register", OLD_VOLUME))
    ),
    Route("DELETE /v1/volume/host/{volume}", Stock(make_volume, volumes, by_id=True)),
    Route("DELETE /v1/volumes/claim/{claim}", NO_OBJECT),
    # Without a plugin all of these are refused, but the refusal shows where a request has gone.
    *(
        Route(name, NO_OBJECT, fields, excused=dict.fromkeys(excused.split(), NEEDS_PLUGIN))
        for name, fields, excused in (
            ("PUT /v1/volumes", CSI_VOLUMES | {"?type": "csi"}, "Volumes PolicyOverride ?trust_id"),
            ("PUT /v1/volume/csi/{volume}", CSI_VOLUMES, "Volumes PolicyOverride ?trust_id"),
            ("PUT /v1/volume/csi/{volume}/create", CSI_VOLUMES, "Volumes PolicyOverride"),
            ("DELETE /v1/volume/csi/{volume}", {}, "?force"),
            ("DELETE /v1/volume/csi/{volume}/delete", {}, ""),
            ("DELETE /v1/volume/csi/{volume}/detach", {"?node": WRONG_ID}, "?node"),
            (
                "PUT /v1/volumes/snapshot",
                {"Snapshots": [{"SourceVolumeID": NAME, "PluginID": "none"}]},
                "Snapshots Index KnownLeader LastContact NextToken",
            ),
            ("DELETE /v1/volumes/snapshot", {"?plugin_id": "none", "?snapshot_id": NAME}, "?plugin_id ?snapshot_id"),
        )
    ),
]

# The operator's settings.

SCHEDULER_FIELDS = {
    "?cas": 10**9,
    "SchedulerAlgorithm": "binpack",
    "MemoryOversubscriptionEnabled": True,
    "PauseEvalBroker": True,
    "RejectJobRegistration": True,
    "PreemptionConfig": {"BatchSchedulerEnabled": True},
    "NodeLimitForFeasibilityChecks": 7,
}
AUTOPILOT_FIELDS = {
    "?cas": 10**9,
    "CleanupDeadServers": True,
    "LastContactThreshold": "3s",
    "ServerStabilizationTime": "7s",
    "MaxTrailingLogs": 700,
    "MinQuorum": 3,
    "EnableRedundancyZones": True,
    "DisableUpgradeMigration": True,
    "EnableCustomUpgrades": True,
}
TOLERANT = {"LastContactThreshold": "1s", "ServerStabilizationTime": "10s", "MaxTrailingLogs": 250}
OPERATOR = [
    Route(
        f"PUT {SCHEDULER}",
        configuration(SCHEDULER, {"SchedulerAlgorithm": "binpack"}, "SchedulerConfig"),
        {"SchedulerAlgorithm": "spread"},
        each(SCHEDULER_FIELDS),
    ),
    Route(
        f"PUT {AUTOPILOT}",
        configuration(AUTOPILOT, TOLERANT),
        TOLERANT | {"MaxTrailingLogs": 500},
        each(AUTOPILOT_FIELDS),
    ),
    Route(
        "PUT /v1/operator/keyring/rotate",
        Stock(namespaced=False, single=True),
        {},
        [Trial({"?publish_time": 4 * 10**18}), Trial({"?full": "true"}, {"?publish_time": 4 * 10**18})],
    ),
    Route("DELETE /v1/operator/keyring/key/{key}", NO_OBJECT),
    Route("DELETE /v1/operator/raft/peer", NO_OBJECT, {"?id": WRONG_ID}, each({"?id": NAME})),
    Route(
        "PUT /v1/operator/raft/transfer-leadership",
        NO_OBJECT,
        {"?id": WRONG_ID},
        excused=dict.fromkeys(("?id", "?address"), NEEDS_SERVERS),
    ),
]

# Access control.

WRITER = [{"Name": "writer"}]
METHOD = {
    "Name": NAME,
    "Type": "JWT",
    "TokenLocality": "local",
    "MaxTokenTTL": "1h",
    # The address is used only at a login.
    "Config": {"JWKSURL": "http://127.0.0.1:1/keys"},
}


def make_policy(site: Site) -> None:
    site.put(f"/v1/acl/policy/{site.name}", {"Name": site.name, "Rules": RULES})


def make_method(site: Site) -> None:
    site.put("/v1/acl/auth-method", METHOD | {"Name": site.name})


def role(site: Site) -> Fields:
    make_policy(site)
    return {"Name": site.name, "Policies": [{"Name": site.name}]}


def rule(site: Site) -> Fields:
    make_method(site)
    return {"AuthMethod": site.name, "BindType": "policy", "BindName": "old"}


def forget_method(site: Site) -> None:
    """Only one method can be the default."""
    site.agent.ask("DELETE", f"/v1/acl/auth-method/{site.name}")


POLICY = Stock(make_policy, read("/v1/acl/policy/{name}", "Description Rules JobACL"), namespaced=False)
ROLE = created("/v1/acl/role", "role", role)
RULE = created("/v1/acl/binding-rule", "rule", rule)
ACL_TOKEN = created(
    "/v1/acl/token", "token", lambda site: {"Name": "old", "Type": "client", "Policies": ["old"]}, "AccessorID"
)
NEW_METHOD = Stock(look=read("/v1/acl/auth-method/{name}"), clear=forget_method, namespaced=False, single=True)
OLD_METHOD = dataclasses.replace(NEW_METHOD, make=make_method)
ROLE_BODY = {"Name": NAME, "Policies": [{"Name": NAME}], "Description": "new"}
ROLE_FIELDS = {"ID": WRONG_ID, "Name": "@name@-new", "Description": "another", "Policies": WRITER}
RULE_BODY = {"AuthMethod": NAME, "BindType": "policy", "BindName": "new"}
RULE_FIELDS = {
    "ID": WRONG_ID,
    "AuthMethod": "none",
    "BindType": "role",
    "BindName": "another",
    "Description": "new",
    "Selector": "admin in list.roles",
}
TOKEN_BODY = {"Name": NAME, "Type": "client", "Policies": ["new"]}
TOKEN_FIELDS = {
    "AccessorID": WRONG_ID,
    "Name": "another",
    "Type": "management",
    "Policies": ["another"],
    "Roles": [{"Name": "none"}],
    "Global": True,
    "ExpirationTTL": "1h",
    "ExpirationTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600)),
}
METHOD_FIELDS = {
    "Name": "*",
    "Type": "none",
    "TokenLocality": "global",
    "TokenNameFormat": "${auth_method_name}",
    "MaxTokenTTL": "2h",
    "Default": True,
    "Config": {"JWKSURL": "http://127.0.0.1:1/other-keys"},
}
SECRET = Trial({"SecretID": "no secret"}, must_change=False)
ACCESS = [
    Route(
        "PUT /v1/acl/policy/{policy}",
        POLICY,
        {"Name": NAME, "Rules": RULES, "Description": "new"},
        [
            *each({"Name": "another", "Description": "another", "Rules": 'agent { policy = "read" }'}),
            Trial({"JobACL": {"Namespace": "default", "JobID": NAME}}),
            Trial({"RulesJSON": {"Agent": {"Policy": "read"}}}, must_change=False),
        ],
    ),
    Route("DELETE /v1/acl/policy/{policy}", POLICY),
    Route("PUT /v1/acl/role", listed("/v1/acl/roles", make=make_policy), ROLE_BODY, each(ROLE_FIELDS)),
    Route("PUT /v1/acl/role/{role}", ROLE, ROLE_BODY | {"ID": "@role@"}, each(ROLE_FIELDS)),
    Route("DELETE /v1/acl/role/{role}", ROLE),
    Route("PUT /v1/acl/token", listed("/v1/acl/tokens"), TOKEN_BODY, [*each(TOKEN_FIELDS), SECRET]),
    Route(
        "PUT /v1/acl/token/{token}", ACL_TOKEN, TOKEN_BODY | {"AccessorID": "@token@"}, [*each(TOKEN_FIELDS), SECRET]
    ),
    Route("DELETE /v1/acl/token/{token}", ACL_TOKEN),
    Route("PUT /v1/acl/auth-method", NEW_METHOD, METHOD, each(METHOD_FIELDS)),
    Route("PUT /v1/acl/auth-method/{method}", OLD_METHOD, METHOD | {"MaxTokenTTL": "3h"}, each(METHOD_FIELDS)),
    Route("DELETE /v1/acl/auth-method/{method}", OLD_METHOD),
    Route(
        "PUT /v1/acl/binding-rule",
        listed("/v1/acl/binding-rules", "AuthMethod", make_method),
        RULE_BODY,
        each(RULE_FIELDS),
    ),
    Route("PUT /v1/acl/binding-rule/{rule}", RULE, RULE_BODY | {"ID": "@rule@"}, each(RULE_FIELDS)),
    Route("DELETE /v1/acl/binding-rule/{rule}", RULE),
    Route(
        "PUT /v1/acl/bootstrap", NO_OBJECT, excused={"BootstrapSecret": "every region starts with it, and only once"}
    ),
    Route("PUT /v1/acl/token/onetime", NO_OBJECT),
    Route(
        "PUT /v1/acl/token/onetime/exchange",
        Stock(
            lambda site: site.made.update(site.put("/v1/acl/token/onetime")["OneTimeToken"]),
            namespaced=False,
            by_id=True,
            single=True,
        ),
        {"OneTimeSecretID": "@OneTimeSecretID@"},
        each({"OneTimeSecretID": WRONG_ID}),
    ),
]

ROUTES = VARIABLES + GROUPINGS + NODES + VOLUMES + OPERATOR + ACCESS
