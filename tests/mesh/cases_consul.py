"""Proxies and templates beside a real Consul with ACLs."""

import consul
from basics import SPREADS, need, sh, soon, want
from cluster import Mesh
from consul import API, intend
from job_files import job, service, task

# A blocking query of the proxy may last a minute before Consul refuses the next.
NEW_LOGIN_SECONDS = 120


def logins() -> list[str]:
    return [token["AccessorID"] for token in API.call("/v1/acl/tokens") if token.get("AuthMethod")]


def start_with_logins(m: Mesh) -> None:
    m.more = consul.block("service_identity {}\ntask_identity {}")
    m.up()
    consul.start(m)
    m.command(f"setup consul -y -jwks-url=http://{m.via.ip}:4646/.well-known/jwks.json", **consul.ENV)


def rendering(text: str, more: str = "") -> str:
    return task(more=f'template {{\n data = "{text}"\n destination = "local/out"\n change_mode = "noop"\n}}\n{more}')


def rendered(m: Mesh, name: str) -> str:
    return str(m.get(f"/v1/client/fs/cat/{m.stubs(name)[0]['ID']}?path=app/local/out"))


def lost_token(m: Mesh) -> None:
    """When Consul has lost the tokens of proxies, they log in again and follow its intentions."""
    start_with_logins(m)
    intend("*", "allow")
    web = m.pair()

    lost = logins()
    want(lost, "no service has logged in")
    for accessor in lost:
        API.call(f"/v1/acl/token/{accessor}", method="DELETE")
    intend("other", "deny")
    want(soon(lambda: len(logins()) == len(lost), NEW_LOGIN_SECONDS), "a service has not logged in again")
    want(soon(lambda: web.reaches("api"), SPREADS), "the call fails after the new logins")
    intend("web", "deny")
    want(soon(lambda: not web.reaches("api"), SPREADS), "an intention has no effect after the new logins")


def expiring_tokens(m: Mesh) -> None:
    """A running task and its service log in again before their tokens expire."""
    start_with_logins(m)
    method = "/v1/acl/auth-method/nomad-workloads"
    API.call(method, API.call(method) | {"MaxTokenTTL": "1m"})
    API.call("/v1/kv/color", b"red")
    m.run(job("api", service("api"), tasks=rendering("{{ key `color` }}", "consul {}")))
    api, first = m.deployed("api")[0], set(logins())
    need(lambda: not first & set(logins()), "the end of the first tokens")
    want(len(logins()) >= len(first) == 2, f"{len(logins())} of {len(first)} have logged in again")
    API.call("/v1/kv/color", b"blue")
    need(lambda: rendered(m, "api") == "blue", "the new value")
    want(sh(f"cat {api.env['NOMAD_SECRETS_DIR']}/consul_token") != api.env["CONSUL_TOKEN"], "the file is outdated")
    want(not m.restarts("api"), "a task has restarted")


def lent_token(m: Mesh) -> None:
    """With the agent's token, a template gets only the certificates that Drover's own rule gives it."""
    m.more = consul.block()
    m.up(nodes=1, acl=True)
    consul.start(m)
    leaf = rendering("{{ (caLeaf `api`).Service }}")
    m.run(job("api", service("api"), tasks=leaf), job("other", "", tasks=leaf))
    need(lambda: rendered(m, "api") == "api", "the service's own certificate")
    need(lambda: "lacks mesh-certificate" in str(m.stubs("other")), "the refusal", SPREADS)
    rules = 'namespace "default" { capabilities = ["mesh-certificate"] }'
    m.put("/v1/acl/policy/leaf", {"Name": "leaf", "Rules": rules, "JobACL": {"Namespace": "default", "JobID": "other"}})
    need(lambda: rendered(m, "other") == "api", "the certificate after the policy")


def many_sidecars(m: Mesh) -> None:
    """Forty sidecars on a node stay within a hundred connections to Consul, and the last one follows a deny."""
    m.more = consul.block()
    m.up(nodes=1)
    consul.start(m, limits={"http_max_conns_per_client": 100})
    intend("*", "allow")
    services = "".join(service(f"s{number}", ["api"], first=9000 + number) for number in range(40))
    m.run(job("web", services).replace("size = 150", "size = 500"))
    web = m.deployed("web")[0]
    m.run(job("api", service("api")))
    m.deployed("api")
    web.must_reach("api")
    intend("s0", "deny")
    m.must_be_denied(web, "api", "a denied caller")


def unsupported_ca(m: Mesh) -> None:
    """A proxy does not start with a CA whose key it cannot verify, and names the curve."""
    m.more = consul.block()
    m.up(nodes=1)
    consul.start(m, connect={"enabled": True, "ca_config": {"private_key_type": "ec", "private_key_bits": 521}})
    m.run(job("api", service("api")))
    need(lambda: "P-521" in str(m.stubs("api")), "the event", SPREADS)


def ca_changes_to_unsupported(m: Mesh) -> None:
    """A running proxy that cannot use its new certificate says so in its task's events."""
    m.more = consul.block()
    m.up(nodes=1)
    consul.start(m)
    m.run(job("api", service("api")))
    m.deployed("api")
    key = {"PrivateKey": sh("openssl ecparam -name secp521r1 -genkey -noout"), "PrivateKeyBits": 521}
    API.call("/v1/connect/ca/configuration", {"Provider": "consul", "Config": key}, "PUT")
    need(lambda: "keeps old settings" in (events := str(m.stubs("api"))) and "P-521" in events, "the event", 90)


def copied_intentions(m: Mesh) -> None:
    """A copy needs a token from which Consul hides nothing, follows Consul, and holds no name of a later caller."""
    m.more = consul.block()
    m.up(nodes=0, acl=True)
    consul.start(m)
    m.run(job("api", service("api")))
    intend("later", "allow")
    API.call("/v1/acl/policy", {"Name": "most", "Rules": 'service_prefix "" { policy = "read" }'})
    token = API.call("/v1/acl/token", {"Policies": [{"Name": "most"}]})["SecretID"]
    status, said = m.cli("intention", "copy", **consul.ENV | {"CONSUL_HTTP_TOKEN": token})
    want(status == 1 and "global-management" in said, said)
    m.command("intention create -deny own api")
    said = m.command("intention copy", **consul.ENV)
    want(all(part in said for part in ("Copied: later => api (allow)", "Copied: * => * (deny)", "Kept: own")), said)
    want(m.register(job("later", service("later"), top='namespace = "b"'), m.team("b"))[0] == 200, "a name is held")
    API.call("/v1/connect/intentions/" + API.call("/v1/connect/intentions")[0]["ID"], method="DELETE")
    want("Deleted: later => api" in m.command("intention copy", **consul.ENV), "a former allow stays")
