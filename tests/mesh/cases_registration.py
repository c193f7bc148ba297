"""What a registration derives from a job, and what it says about it."""

import json

from basics import Json, good, sh, want, write
from cases_gateways import gateway_job
from cluster import Mesh
from job_files import EXPOSED, job, service


def derived_proxy(m: Mesh) -> None:
    """A job that is read, edited and sent back gets the proxy that its service now asks for."""
    m.up(nodes=0)
    text = job("api", service("api", more=EXPOSED, connect="sidecar_task {\n resources { memory = 80 }\n}"))
    m.run(text, text)

    def edit(change: Json) -> Json:
        stored = m.get("/v1/job/api")
        change(stored["TaskGroups"][0]["Services"][0])
        m.put("/v1/jobs", {"Job": stored})
        return m.get("/v1/job/api")["TaskGroups"][0]

    def memory(group: Json) -> int:
        return int(group["Tasks"][1]["Resources"]["MemoryMB"])

    edit(lambda _: None)
    want(m.get("/v1/job/api")["Version"] == 0, "an unchanged job gets a new version")
    group = edit(lambda own: own["Connect"]["SidecarTask"]["Resources"].update(MemoryMB=200))
    want(memory(group) == 200, "an edit of the block has no effect")
    want(memory(edit(lambda own: own["Connect"].pop("SidecarTask"))) == 64, "the block's removal has no effect")
    want("/health" not in str(edit(lambda own: own["Checks"][0].update(Path="/well"))), "a former path stays exposed")
    want("connect-proxy" not in str(edit(lambda own: own.update(Connect=None, Checks=None))), "the proxy stays")


def warnings(m: Mesh) -> None:
    """A plan and a registration name a wrong upstream, and checks and tags that will not work."""
    m.up(nodes=0, acl=True)
    team = m.team("staging")
    m.run(job("db", service("database") + service("cache")))
    m.command("intention create -deny web cache")
    m.run(gateway_job("door", 8098))
    own = gateway_job("own", 8099).replace("# The proxy is the only task.", service("inner", ["own"]))
    status, said = m.register(own)
    want(status != 200 and "that is a gateway" in said, f"a call of the job's own gateway gets {status} {said}")
    for services, words in (
        (service("web", ["databsae"]), 'Did you mean "database"?'),
        (service("web", ["cache"]), "web => cache denies"),
        (service("web", ["door"]), "that is a gateway"),
        (service("web", more=EXPOSED.replace("expose = true", "")), '"alive" asks port 8080 of the node'),
        (service("web", more='tags = ["urlprefix-/"]'), "in sidecar_service"),
        (service("web", more='tags = ["traefik.enable=true"]'), "consulcatalog.connect"),
        (service("web", ["database", "new"], more=EXPOSED) + service("new"), ""),
    ):
        for path in ("/v1/job/web/plan", "/v1/jobs"):
            said = m.put(path, {"Job": m.parse(job("web", services))})["Warnings"]
            want(words in said if words else "Service" not in said, f"{path} says {said!r}")
    staged = 'namespace = "staging"'
    said = good("a job", m.register(job("shop", service("shop", ["databsae"]), top=staged), team))["Warnings"]
    want("unknown" in said and "database" not in said, f"another team is told {said!r}")
    status, said = m.register(job("db", service("database"), top=staged), team)
    want(status == 400 and "database-${NOMAD_NAMESPACE}" in said, f"{status} {said}")


def held_names(m: Mesh) -> None:
    """No team takes the name that an allow for another team's service has. The audit log shows each change."""
    m.more = "audit { enabled = true }\n"
    m.up(nodes=0, acl=True)
    tokens = {name: m.team(name) for name in "ab"}

    def takes(team: str, name: str) -> bool:
        return m.register(job(name, service(name), top=f'namespace = "{team}"'), tokens[team])[0] == 200

    m.command("intention create early db")
    want(not takes("b", "early") and takes("a", "db"), "a name is taken before its destination")
    m.command("intention create late db")
    for name in ("early", "late"):
        want(not takes("b", name) and takes("a", name), f"{name} is not held for the destination's team")
    for name in ("web", "cron"):
        m.command(f"intention create {name} db", NOMAD_TOKEN=tokens["a"])
    want(takes("a", "web") and takes("b", "cron"), "a team holds a name that it does not use")
    want("cron" not in m.command("intention list"), "an allow is in force for another team's service")
    m.command("intention create guest db", NOMAD_TOKEN=tokens["a"])
    m.command("intention create -source-namespace=b guest db", NOMAD_TOKEN=tokens["a"])
    want("guest db allow <none> b a" in " ".join(m.command("intention list").split()), "the list has no owners")
    want(takes("b", "guest") and "guest" in m.command("intention list"), "the named namespace gets no allow")
    entry = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "deny"}]}
    m.put("/v1/consul/v1/config", entry)
    with open(m.via.dir + "/audit/audit.log") as log:
        listed = [one for line in log for one in json.loads(line)["payload"]["request"].get("intentions", [])]
    for source, action in (("web", "allow"), ("web", "deny"), ("guest", "delete")):
        want({"source": source, "destination": "db", "action": action} in listed, f"the audit log has {listed}")


def names_change_hands(m: Mesh) -> None:
    """A team keeps no name that it does not use, its denies come back with the name, and a namespace ends its names."""
    m.up(nodes=0, acl=True)
    tokens = {name: m.team(name) for name in "ab"}

    def takes(team: str, name: str) -> bool:
        return m.register(job(name, service(name), top=f'namespace = "{team}"'), tokens[team])[0] == 200

    def listed() -> list[str]:
        found = m.get("/v1/consul/v1/connect/intentions")
        return sorted(f"{one['SourceName']} {one['Action']} {one['DestinationName']}" for one in found)

    def owner_in_leaf(name: str) -> str:
        leaf = write(m.dir + "/leaf.pem", m.get("/v1/consul/v1/agent/connect/ca/leaf/" + name)["CertPEM"])
        return sh(f"openssl x509 -noout -subject -nameopt RFC2253 -in {leaf}").split("OU=")[1][0]

    m.command("intention create -namespace=a -deny * db", NOMAD_TOKEN=tokens["a"])
    m.command("intention create web db", NOMAD_TOKEN=tokens["a"])
    want(takes("b", "db") and not listed(), f"the name's new owner has {listed()}")
    want(owner_in_leaf("db") == "b", "the leaf does not name its namespace")
    m.command("job stop -detach -purge -namespace=b db")
    want(takes("a", "db") and listed() == ["* deny db"], f"the team that waited has {listed()}")
    want(takes("b", "pay") and takes("a", "web"), "a free name is refused")
    for line in ("-deny db pay", "web pay"):
        m.command("intention create " + line, NOMAD_TOKEN=tokens["b"])
    for name in ("db", "web"):
        m.command(f"job stop -detach -purge -namespace=a {name}")
    want(not takes("b", "db"), "a name that was used does not outlast its job")
    m.command("namespace delete a")
    want(listed() == ["db deny pay"], f"the deleted namespace leaves {listed()}")
    want(takes("b", "db") and takes("b", "web"), "a deleted namespace keeps its names")


def room_for_intentions(m: Mesh) -> None:
    """Teams that write all the intentions that they may leave room for another team and for operators."""
    m.up(nodes=0, acl=True)

    def writes(team: str, token: str, name: str, count: int) -> bool:
        sources = [{"Name": f"s{number}", "Action": "deny"} for number in range(count)]
        entry = {"Kind": "service-intentions", "Name": name, "Sources": sources}
        return m.raw("PUT", f"/v1/consul/v1/config?namespace={team}", entry, token)[0] == 200

    for team in "abcd":
        token = m.team(team)
        written = [writes(team, token, f"{team}{number}", 1000) for number in range(6)]
        want(written == [True] * 5 + [False], f"the writes of {team} give {written}")
    want(writes("e", m.team("e"), "small", 10), "another team has no room")
    m.command("intention create -deny * a0")
