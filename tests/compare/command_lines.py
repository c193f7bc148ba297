"""Episodes of command lines."""

import jobs
from cluster_requests import NAMES, PATHS, start

TEMPLATES = ['{{.ID | printf "%.2s|%5s" "abc"}}', '{{printf "%04d %x" 7 "hi"}}', "{{len .TaskGroups}}", "{{html .Name}}"]


def job_files(p):
    for name in ("a", "b"):
        _, text = jobs.draw(p.random, name)
        p.run(p.pick("job validate", "job validate", "job run -output", "fmt"), "-", stdin=text)
        p.run("job plan", p.flags("-verbose", "-diff=false"), "-", stdin=text)
        flags = p.flags("-preserve-counts", "-preserve-resources", "-check-index=0")
        if p.run("job run -detach", flags, "-", stdin=text, writes=True)["status"] == 0:
            p.run("job inspect", p.pick([], ["-hcl"], ["-t", p.pick(*TEMPLATES)]), name)
            p.run("job status", p.flags("-short", "-verbose", "-evals"), name)


def job_changes(p):
    for priority in (40, 60):
        p.prepare("PUT", "/v1/jobs", {"Job": jobs.plain("web", Priority=priority)})
    p.prepare("PUT", "/v1/jobs", {"Job": jobs.plain("work", ParameterizedJob={"MetaOptional": ["a"]})})
    for _ in range(4):
        name = p.pick("web", "web", "web", "we", "none")
        p.run(*p.pick(
            ("job scale -detach", name, p.pick([], ["g"], ["h"]), p.pick("0", "2", "x")),
            ("job revert -detach", name, p.pick("0", "1", "9", "good")),
            ("job stop -detach -yes", p.flags("-purge"), name),
            ("job eval -detach", name),
            ("job tag apply", "-name=good", p.flags("-version=0", "-description=d"), name),
            ("job tag unset", "-name=good", name),
            ("job periodic force -detach", name),
            ("job promote -detach", name),
        ), writes=True)
        p.end_if_tag_is_inherited("web")
        p.run(*p.pick(
            ("job history", p.flags("-p", "-version=0"), name), ("job status", p.pick([], ["w"])),
            ("job allocs", p.flags("-json"), name), ("job deployments", p.flags("-latest"), name),
            ("job scaling-events", p.flags("-verbose"), name), ("eval list", p.flags("-verbose", "-job=work")),
            ("deployment list",), ("scaling policy list",),
        ))
    p.run("job dispatch -detach", p.flags("-meta=a=1", "-meta=b=1", "-priority=70"), "work", writes=True)


def variable_commands(p):
    for _ in range(3):
        path, out = p.pick(*PATHS), "-out=" + p.pick("json", "table", "hcl")
        p.run("var put", out, p.flags("-force", "-check-index=0"), path, p.pick("k=v", ["k=w", "l=1"], "k="), writes=True)
        p.run("var get", p.pick(out, "-item=k", "-item=x"), path)
    p.run("var list", "-out=" + p.pick("json", "table", "terse"), p.flags("a"))
    p.run("var purge", p.flags("-check-index=1"), p.pick(*PATHS), writes=True)


def place_commands(p):
    name = p.pick(*NAMES)
    p.run("namespace apply", p.flags("-description=d"), name, writes=True)
    p.run(p.pick("namespace status", "namespace inspect"), p.pick(name, "default", "on"))
    p.run("namespace delete", p.pick(name, "default"), writes=True)
    for agent in p.agents:
        (agent.folder / "pool.hcl").write_text(f'node_pool "{name}" {{\n  description = "d"\n}}\n')
    p.run("node pool apply", "pool.hcl", writes=True)
    p.run(p.pick("node pool info", "node pool jobs", "node pool nodes"), p.flags("-json"), p.pick(name, "default"))
    p.run("node pool list", p.flags("-json"))
    p.run("node pool delete", p.pick(name, "all"), writes=True)
    for _ in range(3):
        p.run(p.pick("operator scheduler get-config", "operator autopilot get-config", "operator root keyring list",
                     "system reconcile summaries", "service list", "node status", "acl policy list", "quota list",
                     "plugin status", "operator api /v1/regions", "operator gossip keyring list"))


def running_commands(p):
    start(p)
    p.run("job status", p.flags("-verbose"), "a")
    p.run("job allocs", "a")
    p.run("alloc status -short", "@alloc@")
    p.run("alloc logs", p.flags("-stderr"), "@alloc@")
    p.run("alloc fs", "@alloc@", "alloc/logs/t.stdout.0")
    p.run("alloc exec -i=false", "@alloc@", "/bin/echo", "hi")
    p.run("eval status", "@eval@")
    p.run("node status", p.flags("-quiet"))
    p.run("node eligibility -enable", "@node@")
    p.run("alloc signal", "-s=SIGCONT", "@alloc@")


EPISODES = [
    (job_files, 8, False), (job_changes, 5, False), (variable_commands, 3, False), (place_commands, 3, False),
    (running_commands, 1, True),
]
