"""Pages are the list: on every paged route, they hold each object that stayed exactly once, and in the list's order."""

import re
from urllib.parse import quote

import objects

NAMESPACES = ["team", "team-a", "team-a-b"]
NAMES = ["team", "team-a", "team_a"]
JOB_IDS = [*NAMES, "team.a", "team/a", "team%41", "team\n", "team&a+b", "team字"]
PATH_VALUES = {"pool": "default"}
NAME_KEYS = ["AccessorID", "ID", "Path", "Name"]


def populate(client):
    for namespace in NAMESPACES:
        within = f"?namespace={namespace}"
        client.put("/v1/namespace", {"Name": namespace})
        client.put(f"/v1/node/pool/{namespace}", {"Name": namespace})
        client.put("/v1/acl/token", {"Type": "management"})
        for name in JOB_IDS:
            client.put("/v1/jobs" + within, {"Job": objects.job(name, datacenter="nowhere")})
        for name in NAMES:
            client.put(f"/v1/var/{name}{within}", {"Items": {"key": "value"}})
            volume = objects.csi_volume(name) | {"Name": f"{namespace}.{name}"}
            client.put(f"/v1/volume/csi/{name}/create{within}", {"Volumes": [volume]})
        client.put("/v1/volume/host/create" + within, {"Volume": objects.host_volume(namespace)})
        group = {
            "Services": [{"Name": "team", "Provider": "nomad"}],
            "Volumes": {"data": {"Type": "host", "Source": namespace, "Sticky": True, **objects.SHARED}},
        }
        task = {"Services": group["Services"]}
        client.put("/v1/jobs" + within, {"Job": objects.job("runs", group=group, task=task)})
    client.cluster.holds("the services", "/v1/service/team?namespace=team", lambda found: len(found) == 2)
    # The end of one job releases all of these in one write, so they get the same index.
    for name in NAMES:
        waiting = objects.job(name, "batch", "nowhere", DependsOn=[{"Job": "first", "Condition": "complete"}])
        client.put("/v1/jobs", {"Job": waiting | {"ID": f"after-{name}"}})
    client.put("/v1/jobs", {"Job": objects.job("first", "batch", task={"Config": {"command": "/bin/true"}})})
    client.cluster.holds("the end of the first job", "/v1/job/first", lambda job: job["Status"] == "dead")
    client.cluster.rest()


def write(client, random):
    """Creates or removes an object between those that stay."""
    name, within = random.choice(["a", "team-", "team0", "z"]), f"?namespace={random.choice(NAMESPACES)}"
    path, body = random.choice([
        (f"/v1/job/{name}{within}&purge=true", {"Job": objects.job(name, datacenter="nowhere")}),
        (f"/v1/var/{name}{within}", {"Items": {"key": "value"}}),
        (f"/v1/node/pool/{name}", {"Name": name}),
    ])  # fmt: skip
    client.ask(*random.choice([("PUT", path, body), ("DELETE", path)]))


def names(route, listed):
    # The statuses are in the order of change, so a job that changes has left its place.
    index = "ModifyIndex" if route.endswith("statuses") else "CreateIndex"
    return [(one.get("Namespace"), next(filter(None, map(one.get, NAME_KEYS)), None), one.get(index)) for one in listed]


def walk(client, random, route, url, size):
    before, found, token = names(route, client.get(url)), [], ""
    for _ in range(2 * len(before) + 20):
        page = client.ask("GET", f"{url}&per_page={size}&next_token={quote(token, safe='')}")
        if len(page.body) > size:
            client.fault(f"{route}: a page is too large", url)
        found += names(route, page.body)
        if not (token := page.token):
            break
        if random.random() < 0.1:
            write(client, random)
    stayed = set(before) & set(names(route, client.get(url)))
    wanted, got = ([name for name in listed if name in stayed] for listed in (before, found))
    if wanted != got:
        client.fault(f"{route}: the pages are not the list", f"{url}, {size} each: {len(got)} of {len(wanted)}")


def run(client, random, size):
    populate(client)
    walked = set()
    for route, parameters in client.readable_routes:
        if not {"per_page", "reverse"} <= parameters.keys():
            continue
        path = re.sub(r"\{(\w+)\}", lambda found: PATH_VALUES.get(found[1], "team"), route)
        for kind in ["csi", "host"] if "type" in parameters else [""]:
            for namespace in ["*", "team"]:
                url = f"{path}?type={kind}&namespace={namespace}"
                if len(listed := client.get(url)) < 2:
                    continue
                walked.add(route)
                key = next(key for key in NAME_KEYS if key in listed[0])
                field = "VariableMetadata.Path" if key == "Path" else key
                narrowed = ["&filter=" + quote(f'{field} not matches "[a0-3]$"'), "&prefix=" + listed[0][key][:2], ""]
                for order in ["", "&reverse=true"]:
                    walk(client, random, route, url + order, 1)
                    for _ in range(1 + size // 20):
                        walk(client, random, route, url + order + random.choice(narrowed), random.randint(2, 9))
    assert len(walked) > 10, f"only {walked} have pages"
    return f"{len(walked)} routes"
