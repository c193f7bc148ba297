"""What is written is read back. Each field of each schema is changed in turn: the write is refused, or a read shows
the new value in its order and without a further block. For a job, the diff of a plan also names the change."""

import copy
import json
import re

import objects

# The servers set these, hide them, or take them from the request's address.
NOT_THE_WRITERS = re.compile(r"(Index|Hash|CreateTime|ModifyTime)$")
NOT_OF_A_VOLUME = """AccessMode Allocations AttachmentMode Capacity Context ControllerRequired ControllersExpected
    ControllersHealthy MountFlags NodesExpected NodesHealthy Provider ProviderVersion ResourceExhausted Schedulable
    Secrets Topologies Waits"""
NOT_OF_A_JOB = """ConsulToken DispatchIdempotencyToken ForcedTime Identity.Audience NomadTokenID ParentID QueuePosition
    Scaling.ID Scaling.Namespace Scaling.Target ScalingPolicies.ID Services.Namespace Stable Status StatusDescription
    SubmitTime VaultToken Version VersionTag"""
# As in Nomad, these move into groups, checks or newer blocks, are obsolete, or get capital letters. `^` is the job.
REWRITTEN = """^.Migrate ^.Reschedule ^.Update Services.CheckRestart MaxClientDisconnect PreventRescheduleOnLost
    StopAfterClientDisconnect DiskMB Vault.Policies ChangeSignal"""
PLACING = {
    "Constraints": [{"LTarget": "a", "Operand": "=", "RTarget": "b"}],
    "Affinities": [{"LTarget": "a", "Operand": "=", "RTarget": "b", "Weight": 1}],
}


def full_job():
    """A job with the blocks that one field alone cannot make valid. No node has its datacenter."""
    spreads = {"Spreads": [{"Attribute": "a", "Weight": 1, "SpreadTarget": [{"Value": "a", "Percent": 1}]}]}
    check = {"Name": "c", "Type": "http", "Path": "/", "Interval": 9 * 10**9, "Timeout": 2 * 10**9}
    task = {
        "Actions": [{"Name": "a", "Command": "a", "Args": ["a", "b"]}],
        "Artifacts": [{"GetterSource": "http://127.0.0.1:1/a"}],
        "CSIPluginConfig": {"ID": "a", "Type": "node"},
        "Identities": [{"Name": "a", "Audience": ["a"]}],
        "Lifecycle": {"Hook": "prestart"},
        "Resources": {"Devices": [{"Name": "gpu", **PLACING}]},
        "Secrets": [{"Name": "a", "Provider": "nomad", "Path": "a"}],
        "Templates": [{"DestPath": "a", "EmbeddedTmpl": "a", "ChangeMode": "script", "ChangeScript": {"Command": "a"}}],
        "VolumeMounts": [{"Volume": "key", "Destination": "/a"}],
    }
    group = {
        "Networks": [{"DynamicPorts": [{"Label": "a"}], "ReservedPorts": [{"Label": "b", "Value": 80}]}],
        "Scaling": {"Min": 0, "Max": 9},
        "Services": [{"Name": "a", "PortLabel": "a", "Provider": "nomad", "Checks": [check]}],
        "Volumes": {"key": {"Name": "key", "Type": "host", "Source": "a"}},
    }
    job = objects.job("full", "service", "nowhere", group | PLACING | spreads, task | PLACING, **PLACING, **spreads)
    job["TaskGroups"][0]["Tasks"] += objects.job("", task={"Name": "other"})["TaskGroups"][0]["Tasks"]
    return json.loads(json.dumps(job))


def kinds(client):
    """Rows of a path that takes PUT and GET, a valid object, and the further fields that are not the writer's."""
    devices = [{"Name": name, "Count": 1} for name in "ba"]
    limit = {"CPU": 1, "Devices": devices, "NodePools": [{"NodePool": name, "CPU": 1} for name in "ba"]}
    quota = {"Name": "back", "Limits": [{"Region": "global", "RegionLimit": limit}]}
    yield "/v1/quota/{}", "back", quota, "VariablesLimit"
    yield "/v1/namespace/{}", "back", {"Name": "back"}, ""
    yield "/v1/node/pool/{}", "back", {"Name": "back"}, ""
    yield "/v1/var/{}", "back", {"Items": {"a": "b"}}, "Lock Path"
    yield "/v1/sentinel/policy/{}", "back", objects.sentinel_policy("back"), ""
    for name in "ab":
        yield "/v1/acl/policy/{}", name, objects.acl_policy(name), "RulesJSON"
    yield "/v1/acl/auth-method/{}", "back", objects.auth_method("back"), "OIDCClientSecret"
    for noun, key, body in [
        ("role", "ID", {"Name": "back", "Policies": [{"Name": "b"}, {"Name": "a"}]}),
        ("token", "AccessorID", {"Type": "client", "Policies": ["b", "a"]}),
        ("binding-rule", "ID", objects.binding_rule("back")),
    ]:
        made = client.put(f"/v1/acl/{noun}", body)[key]
        yield f"/v1/acl/{noun}/{{}}", made, body | {key: made}, "SecretID"
    yield "/v1/operator/scheduler/configuration", "", {"SchedulerAlgorithm": "binpack", "PreemptionConfig": {}}, ""
    yield "/v1/operator/autopilot/configuration", "", client.get("/v1/operator/autopilot/configuration"), ""
    made = client.put("/v1/volume/host/create", {"Volume": objects.host_volume("back")})["Volume"]["ID"]
    volume = objects.host_volume("back") | {"ID": made}
    yield "/v1/volume/host/{}", made, volume, "CapacityBytes HostPath NodePool State"
    made = client.put("/v1/volume/csi/back/create", {"Volumes": [objects.csi_volume("back")]})["Volumes"][0]
    volume = objects.csi_volume("back") | {"ExternalID": made["ExternalID"], "MountOptions": {}}
    yield "/v1/volume/csi/{}", "back", volume, NOT_OF_A_VOLUME
    yield "/v1/job/{}", "full", full_job(), f"{NOT_OF_A_JOB} {REWRITTEN}"


def changes(client, schema, value, path=()):
    """Pairs of a path and a new value, one for each field."""
    schema = client.resolved(schema)
    kind = schema.get("type") or "string"
    kind = kind if isinstance(kind, str) else kind[0]
    if "properties" in schema:
        for name, inner in schema["properties"].items():
            if name not in path:
                yield from changes(client, inner, (value or {}).get(name), (*path, name))
    elif kind == "object":
        inner = schema.get("additionalProperties")
        yield from changes(client, inner if isinstance(inner, dict) else {}, (value or {}).get("key"), (*path, "key"))
    elif kind == "array" and client.resolved(schema["items"]).get("type") != "string":
        yield from changes(client, schema["items"], (value or [None])[0], (*path, 0))
    elif kind in ("integer", "number"):
        yield path, (value if isinstance(value, int) else 0) + 2
    elif path[-1] == "Ship":
        # A read leaves out its default, which is true, so only false is a change.
        yield path, False
    elif kind != "null":
        yield path, {"array": ["b", "a"], "boolean": not value, "string": "changed"}[kind]


def changed(value, path, new):
    if not path:
        return new
    value = copy.copy(value) or ([None] if path[0] == 0 else {})
    value[path[0]] = changed(value[0] if path[0] == 0 else value.get(path[0]), path[1:], new)
    return value


def lost(written, shown, has_defaults, path=""):
    """The paths at which a read differs from what was written."""
    if isinstance(written, dict) and isinstance(shown, dict):
        for key in written.keys() | shown.keys():
            if key in written:
                yield from lost(written[key], shown.get(key), has_defaults, f"{path}.{key}")
            elif isinstance(shown[key], dict) and shown[key] and not has_defaults:
                yield f"{path}.{key}"
    elif isinstance(written, list) and isinstance(shown, list) and len(shown) >= len(written):
        for mine, theirs in zip(written, shown, strict=False):
            yield from lost(mine, theirs, has_defaults, path)
    elif written != shown:
        yield path


def names_a_field(diff):
    below = [part for key in ("Objects", "TaskGroups", "Tasks") for part in diff.get(key) or []]
    return any(field["Type"] != "None" for field in diff["Fields"] or []) or any(map(names_a_field, below))


def write(client, url, body):
    if url.startswith("/v1/volume/host/"):
        return client.ask("PUT", "/v1/volume/host/create", {"Volume": body})
    wrapped = {"job": {"Job": body}, "volume": {"Volumes": [body]}}.get(url.split("/")[2], body)
    return client.ask("PUT", url, wrapped)


def run(client, random, size):
    """Tries five times `size` fields of each kind."""
    routes, accepted = {re.sub(r"\{\w+\}", "{}", path): row for path, row in client.document["paths"].items()}, 0
    for route, name, base, excepted in kinds(client):
        url, is_job = route.format(name), route.startswith("/v1/job")

        def read(url=url):
            return (shown := client.get(url)).get("SchedulerConfig", shown)

        def counts(field, excepted=excepted):
            is_excepted = any(f".{word}." in f".^{field}." for word in excepted.split())
            return not is_excepted and not NOT_THE_WRITERS.search(field)

        assert (first := write(client, url, base)).status == 200, f"{url}: {first.body}"
        schema = client.resolved(routes[route]["get"]["responses"]["200"]["content"]["application/json"]["schema"])
        every = changes(client, schema["properties"].get("SchedulerConfig", schema), stored := read())
        every = [(path, new) for path, new in every if counts("".join(f".{key}" for key in path if key))]
        for path, new in [((), base), *random.sample(every, min(5 * size, len(every)))]:
            body = changed(base, path, new)
            plan = is_job and client.ask("PUT", url + "/plan", {"Job": body, "Diff": True})
            if write(client, url, body).status != 200:
                continue
            accepted += 1
            missing = list(filter(counts, lost(body, read(), is_job)))
            if path[-1:] == ("Create",):
                # The servers put the namespace and the job before the name of a volume that the job brings.
                missing = [field for field in missing if not field.endswith(".Source")]
            for field in missing:
                client.fault(f"{route}: {field} is not read back", f"after {path} = {new}"[:120])
            has_changed = not missing and any(lost(body, stored, True))
            if is_job and has_changed and not names_a_field(plan.body["Diff"]):
                client.fault(f"the diff does not name {path}", new)
            write(client, url, base)
    assert accepted > 60, f"only {accepted} writes were accepted"
    return f"{accepted} writes accepted"
