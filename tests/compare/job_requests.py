"""Episodes of requests about jobs."""

import jobs

NAMES = ["api", "api-2", "api.v1", "Batch", "cache", "web", "web_a", "web/b", "z"]
FILTERS = [
    'Type == "batch"', "Priority != 50", 'ID matches "^a"', 'Name contains "e"', '"a" in Meta', "Meta is empty",
    'not (Status == "dead") and Stop == false', 'Meta.a == "1"', "Odd == 1", "Type ==",
]


def admission(p):
    """One job through every route that reads one."""
    for name in ("a", "b", "c"):
        job, text = jobs.draw(p.random, name)
        job["Namespace"] = p.namespace
        p.ask("PUT", "/v1/jobs/parse", body={"JobHCL": text, "Canonicalize": p.pick(True, False)})
        p.ask("PUT", "/v1/validate/job", body={"Job": job})
        p.ask("PUT", "/v1/job/{}/plan", name, {"Job": job, "Diff": p.pick(True, False)})
        if p.ask("PUT", "/v1/jobs", body={"Job": job})["status"] == 200:
            p.ask("GET", "/v1/job/{}", name)
            look(p, name)


def look(p, name):
    part = p.pick("", "/summary", "/versions", "/scale", "/evaluations", "/allocations", "/deployment", "/deployments",
                  "/actions", "/services", "/submission")
    query = {"/versions": p.some(0.5, diffs=["true"]), "/submission": {"version": p.pick(0, 1, 2, -1)}}
    p.ask("GET", "/v1/job/{}" + part, name, **query.get(part, {}))


def history(p):
    """A job that is changed, scaled, reverted, tagged and stopped."""
    kind = p.pick(*jobs.TYPES)
    p.ask("PUT", "/v1/jobs", body={"Job": jobs.plain("a", kind)})
    for _ in range(8):
        name, version = p.pick(*"aaaaaaab"), p.pick(0, 0, 1, 2, 9)
        p.learn("index", "/v1/job/a", lambda job: job["JobModifyIndex"])
        match p.pick("change", "change", "scale", "scale", "revert", "stable", "tag", "untag", "evaluate", "stop"):
            case "change":
                job, text = jobs.draw(p.random, "a", kind, 0)
                p.ask("PUT", "/v1/job/{}/plan", name, {"Job": job, "Diff": True})
                more = p.some(0.2, PreserveCounts=[True], PreserveResources=[True], EvalPriority=[70, 70, -1],
                              EnforceIndex=[True], Submission=[{"Source": text, "Format": "hcl2"}])
                p.ask("PUT", "/v1/job/{}", name, {"Job": job, "JobModifyIndex": p.pick("@index@", 0, 1), **more})
            case "scale":
                body = {"Target": {"Group": p.pick(*"gggh", "")}, "Count": p.pick(0, 1, 2, 6, -1, None, 70000)}
                p.ask("PUT", "/v1/job/{}/scale", name, body | p.some(0.2, Message=["m"], Error=[True], Meta=[{"a": 1}]))
            case "revert":
                body = {"JobID": name, "JobVersion": version, **p.some(EnforcePriorVersion=[0, 1])}
                p.ask("PUT", "/v1/job/{}/revert", name, body)
            case "stable":
                # Nomad makes an older version the current one when it marks it, and every later step would differ.
                p.learn("version", "/v1/job/a", lambda job: job["Version"])
                body = {"JobID": name, "JobVersion": p.pick("@version@", 99), "Stable": p.pick(True, False)}
                p.ask("PUT", "/v1/job/{}/stable", name, body)
            case "tag":
                p.ask("PUT", "/v1/job/{}/versions/good/tag", name, {"Version": version, **p.some(Description=["d"])})
            case "untag":
                p.ask("DELETE", "/v1/job/{}/versions/good/tag", name)
            case "evaluate":
                p.ask("PUT", "/v1/job/{}/evaluate", name, p.pick(None, {"JobID": "a"}))
            case "stop":
                p.ask("DELETE", "/v1/job/{}", name, **p.some(0.15, purge=["true", "odd"], eval_priority=[9, 101, "x"]))
        p.end_if_tag_is_inherited("a")
        look(p, name)
    p.ask("GET", "/v1/scaling/policies", **p.some(job=["a", "b"], type=["horizontal", "vertical"]))


def children(p):
    """Dispatches and forced launches."""
    config = p.some(0.4, Payload=["required", "forbidden"], MetaRequired=[["a"]], MetaOptional=[["b"]])
    p.ask("PUT", "/v1/jobs", body={"Job": jobs.plain("a", ParameterizedJob=config)})
    clock = {"Specs": ["0 3 29 2 *"], "SpecType": "cron", **p.some(Enabled=[False], ProhibitOverlap=[True])}
    p.ask("PUT", "/v1/jobs", body={"Job": jobs.plain("b", Periodic=clock)})
    for _ in range(5):
        body = p.some(Payload=["aGk=", ""], Meta=[{"a": "1"}, {"b": ""}, {"c": "1"}], Priority=[0, 70, -1, 101],
                      IdPrefixTemplate=["x"], JobID=["a", "a", "c"])
        p.ask("PUT", "/v1/job/{}/dispatch", p.pick(*"aaaaabc"), body, **p.some(idempotency_token=["t"]))
    p.ask("PUT", "/v1/job/{}/periodic/force", p.pick(*"bbbac"))
    p.learn("child", "/v1/jobs", lambda found: sorted(found, key=lambda job: job["CreateIndex"])[2]["ID"])
    p.ask("GET", "/v1/job/{}", "@child@")
    p.ask("DELETE", "/v1/job/{}", p.pick("a", "b", "@child@"))
    for name in "ab":
        look(p, name)


def pages(p, route, **query):
    query |= p.some(0.4, per_page=[1, 2, 3, 3, 0, -1, "x"], reverse=["true", "false"])
    answer = p.ask("GET", route, **query, **p.some(0.1, stale=["", "1", "True", "false"], pretty=[""]))
    for _ in range(2):
        if answer["next"]:
            answer = p.ask("GET", route, next_token="@next@", **query)


def lists(p):
    """Pages, orders, filters and searches over a few jobs."""
    for name in p.random.sample(NAMES, 5):
        more = p.some(Priority=[30], Meta=[{"a": "1"}])
        p.prepare("PUT", "/v1/jobs", {"Job": jobs.plain(name, p.pick(*jobs.TYPES), p.pick(0, 1, 1), **more)})
    for _ in range(4):
        pages(p, "/v1/jobs", **p.some(prefix=["a", "web", "b", "q"], filter=FILTERS, meta=["true"], namespace=["*"]))
    pages(p, "/v1/jobs/statuses", **p.some(filter=FILTERS))
    pages(p, "/v1/node/pool/default/jobs", **p.some(filter=FILTERS))
    pages(p, "/v1/evaluations", **p.some(job=NAMES, status=["blocked", "complete"], filter=FILTERS[:2]))
    pages(p, "/v1/deployments", **p.some(filter=['Status == "running"', 'JobID == "web"']))
    p.ask("GET", "/v1/evaluations/count", **p.some(filter=FILTERS[:2]))
    p.ask("GET", p.pick("/v1/evaluation/{}", "/v1/deployment/{}", "/v1/allocation/{}", "/v1/node/{}"),
          p.pick("abc", "00000000-0000-0000-0000-000000000001"))
    for _ in range(2):
        context = p.pick("jobs", "jobs", "all", "namespaces", "node_pools", "vars", "odd")
        p.ask("PUT", "/v1/search", body={"Prefix": p.pick("api", "w", "web_", "Bat", "defau", "q"), "Context": context})
        p.ask("PUT", "/v1/search/fuzzy", body={"Text": p.pick("pi", "WEB", "w", "bin", "fault"), "Context": context})


EPISODES = [(admission, 36, False), (history, 14, False), (children, 7, False), (lists, 12, False)]
