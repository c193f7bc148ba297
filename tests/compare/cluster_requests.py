"""Episodes of requests about everything but jobs."""

import jobs
from job_requests import pages

PATHS = ["a", "a", "a/b", "a/c", "b-c", "B", "nomad/jobs/x", "nomad/odd", "a.b", "x" * 129]
NAMES = ["one", "one", "one-2", "Two", "a_b", "a.b", "x" * 129]


def variables(p):
    for _ in range(7):
        path = p.pick(*PATHS)
        p.learn("index", f"/v1/var/{path}", lambda variable: variable["ModifyIndex"])
        check = p.some(cas=[0, 1, "@index@", "@index@", -1])
        if p.random.random() < 0.75:
            items = p.pick({"k": "v"}, {"k": "w", "é": "<&>"}, {"k": ""}, {"": "v"}, {}, None)
            p.ask("PUT", "/v1/var/{}", path, {"Items": items}, **check)
        else:
            p.ask("DELETE", "/v1/var/{}", path, **check)
        p.ask("GET", "/v1/var/{}", p.pick(path, *PATHS[:3]))
    pages(p, "/v1/vars", **p.some(prefix=["a", "a/", "b"], filter=['Path contains "b"'], namespace=["*"]))


def locks(p):
    lock = p.some(0.6, TTL=["30s", "1m", "1s", "25h"], LockDelay=["20s", "0s", "-1s"])
    if p.ask("PUT", "/v1/var/{}", "l", {"Items": {"k": "v"}, "Lock": lock}, **{"lock-acquire": ""})["status"] != 200:
        return
    p.learn("lock", "/v1/var/l", lambda variable: variable["Lock"]["ID"])
    try:
        for _ in range(3):
            body = {"Lock": {"ID": p.pick("@lock@", "other")}, **p.some(Items=[{"k": "w"}])}
            p.ask("PUT", "/v1/var/{}", "l", body, **p.pick({}, {"lock-renew": ""}, {"lock-release": ""}))
        p.ask("GET", "/v1/var/{}", "l")
    finally:
        for own, agent in zip(p.own, p.agents):
            # Nomad may have stored the other id. A locked variable cannot be deleted, and later episodes would list it.
            for holder in (own["lock"], "other"):
                agent.ask("PUT", p.target("/v1/var/l", {"lock-release": ""}), {"Lock": {"ID": holder}})


def places(p):
    """Namespaces and node pools, and jobs in them."""
    for _ in range(3):
        name = p.pick(*NAMES)
        common = {"Name": name, **p.some(Description=["d", "d", "x" * 300], Meta=[{"a": "1"}, {}])}
        drivers = [{"EnabledTaskDrivers": ["exec"]}, {"DisabledTaskDrivers": ["raw_exec"]}, {}]
        p.ask("PUT", "/v1/namespace/{}", p.pick(name, name, "one"), common | p.some(Capabilities=drivers))
        p.ask("PUT", "/v1/node/pools", body=common | p.some(0.2, NodeIdentityTTL=["", "1h"], Name=["all", ""]))
        p.ask("PUT", "/v1/jobs", body={"Job": jobs.plain("a", NodePool=p.pick(name, "default"))}, namespace=name)
        route = p.pick("/v1/namespace/{}", "/v1/node/pool/{}")
        p.ask("GET", route, p.pick(name, "default", "all"))
        p.ask("DELETE", route, p.pick(name, "default", "none"))
    p.ask("GET", "/v1/namespaces", prefix=p.pick("o", "d", "t"))
    pages(p, "/v1/node/pools", **p.some(prefix=["o", "t"], filter=['Name != "all"']))


def operator(p):
    route = "/v1/operator/scheduler/configuration"
    try:
        body = p.some(0.5, SchedulerAlgorithm=["spread", "binpack", "", "odd"], MemoryOversubscriptionEnabled=[True],
                      PreemptionConfig=[{"BatchSchedulerEnabled": True}, {}], RejectJobRegistration=[False, True])
        p.ask("PUT", route, body=body, **p.some(cas=[1, "x"]))
        p.ask("GET", route)
        p.ask("PUT", "/v1/jobs", body={"Job": jobs.plain("a")})
    finally:
        p.prepare("PUT", route, {"SchedulerAlgorithm": "binpack", "PreemptionConfig": {"SystemSchedulerEnabled": True}})
    route = "/v1/operator/autopilot/configuration"
    body = {"LastContactThreshold": p.pick("200ms", "1s"), "ServerStabilizationTime": "10s", "MaxTrailingLogs": 250}
    p.ask("PUT", route, body=body | p.some(CleanupDeadServers=[True], MinQuorum=[0, 3]), **p.some(cas=[1]))
    p.ask("GET", route)
    kinds = ["service", "batch", "system", "sysbatch", "_core"]
    body = {"num_schedulers": p.pick(1, 1, -1, 9999), "enabled_schedulers": p.pick(kinds, kinds, ["odd"])}
    p.ask("PUT", "/v1/agent/schedulers/config", body=body)
    for _ in range(4):
        p.ask("GET", p.pick("/v1/status/leader", "/v1/status/peers", "/v1/regions", "/v1/agent/health", "/v1/nodes",
                            "/v1/operator/keyring/keys", "/v1/agent/keyring/list", "/v1/services", "/v1/acl/tokens",
                            "/v1/quotas", "/v1/plugins", "/v1/volumes", "/v1/client/stats", "/v1/odd"))


def start(p):
    """Runs one task, and learns the ids around it."""
    job = jobs.plain("a", p.pick("service", "batch"))
    job["TaskGroups"][0] |= p.some(0.5, Networks=[[{"ReservedPorts": [{"Label": "http", "Value": 15099}]}]])
    if job["Type"] == "service":
        job["Update"] = {"MinHealthyTime": 100_000_000}
    p.prepare("PUT", "/v1/jobs", {"Job": job})
    p.wait("/v1/allocations", lambda allocs: allocs and allocs[0]["ClientStatus"] == "running")
    p.wait("/v1/deployments", lambda found: all(one["Status"] == "successful" for one in found))
    for name, key in (("alloc", "ID"), ("node", "NodeID"), ("eval", "EvalID")):
        p.learn(name, "/v1/allocations", lambda allocs: allocs[0][key])
    return job


def running(p):
    job = start(p)
    for route in ("/v1/job/{}/allocations", "/v1/job/{}/summary", "/v1/job/{}/deployment", "/v1/job/{}/scale"):
        p.ask("GET", route, "a")
    p.ask("GET", "/v1/allocations", **p.some(resources=["true"], task_states=["false"]))
    p.ask("GET", p.pick("/v1/allocation/{}", "/v1/allocation/{}/services", "/v1/allocation/{}/checks"), "@alloc@")
    p.ask("GET", "/v1/evaluation/{}", "@eval@")
    p.ask("GET", "/v1/client/fs/logs/{}", "@alloc@", task=p.pick("t", "u"), type=p.pick("stdout", "odd"), plain="true")
    p.ask("GET", "/v1/client/fs/cat/{}", "@alloc@", path="alloc/logs/t.stdout.0")
    job["TaskGroups"][0] |= p.some(0.5, Count=[0], Meta=[{"a": "1"}])
    p.ask("PUT", "/v1/job/{}/plan", "a", {"Job": job, "Diff": True})
    for state in (p.pick("ineligible", "odd"), "eligible"):
        p.ask("PUT", "/v1/node/{}/eligibility", "@node@", {"Eligibility": state})


EPISODES = [(variables, 11, False), (locks, 4, False), (places, 9, False), (operator, 5, False), (running, 2, True)]
