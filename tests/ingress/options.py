"""Cases about the words of a tag, and about the access log. Each leaves the shop as it has found it."""

import base64
import json

import sites
from rig.machines import OUTSIDE, run
from rig.shape import PUBLIC
from rig.wait import eventually
from world import SHOP, World, refusal, repeated

# A second address of the visitor.
STRANGER = f"{PUBLIC.prefix}200"
# Common servers read each of these as /admin, or as a page below it.
SPELLINGS = ["/admin/", "/ADMIN", "/admin;x", "//admin", "/./admin", "/a/../admin", "/%61dmin", "/a/%2e%2e/admin"]
SPELLINGS += ["/admin%2Fx", "/%2fadmin", "/a%2F..%2Fadmin", "/a/..;/admin", "/;x/admin"]


def login(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def a_path_leads_to_another_job_of_the_namespace(world: World) -> None:
    with world.orders(0), world.no_failed_request():
        world.site("api", f"{SHOP}/api", service="api", **sites.recorder())
        world.site("api", f"{SHOP}/cart", namespace="staging", text="staging", **sites.recorder())
        for path in ("/api", "/api/", "/api/orders?page=2"):
            world.await_page(SHOP, "api", path=path)
        world.await_attention("the allow list does not give that host")
        assert world.statuses(SHOP, path="/apiary") == world.statuses(SHOP, path="/cart") == {404}
        assert any(head.startswith("GET /api/orders?page=2 ") for head in world.heads("api"))
        assert [(route["Path"], route["JobID"]) for route in world.host(SHOP)["Routes"]] == [
            ("/", "shop"),
            ("/api", "api"),
        ]
        world.purge("api")
        world.purge("api", "staging")
        world.await_status(SHOP, 404, path="/api")


def a_password_comes_from_a_variable_and_its_lack_closes_the_route(world: World) -> None:
    host = "staff.test"
    world.point(host)
    world.site("staff", host, f"{host}/admin password=logins/staff", service="staff", **sites.recorder())
    world.await_page(host, "staff")

    def is_never_open() -> None:
        assert world.statuses(host, path="/admin") <= {401, 503}

    with repeated(is_never_open, 0.3):
        world.await_condition(host, "refused", "the variable logins/staff does not exist")
        world.put("logins/staff", "staging", ann="of another namespace")
        assert world.statuses(host, path="/admin") == {503}
        world.put("logins/staff", "default", ann="first", bob="{{ é: $x }}")
        world.await_page(host, "staff", path="/admin", headers=login("ann", "first"))
        assert world.statuses(host, path="/admin", headers=login("bob", "{{ é: $x }}")) == {200}
        assert world.statuses(host, path="/admin", headers=login("bob", "first")) == {401}
        assert not (opened := [path for path in SPELLINGS if 200 in world.statuses(host, path=path)]), opened
        assert not [head for head in world.heads("staff") if "authorization" in head.lower()]
        world.put("logins/staff", "default", ann="second")
        world.await_status(host, 401, path="/admin", headers=login("ann", "first"))
        world.await_page(host, "staff", path="/admin", headers=login("ann", "second"))
        world.await_calm()
        world.drover("var", "purge", "logins/staff")
        world.await_status(host, 503, path="/admin", headers=login("ann", "second"))
    world.await_page(host, "staff")
    world.purge("staff")


def only_listed_addresses_may_ask(world: World) -> None:
    host = "office.test"
    run("ip", "address", "replace", f"{STRANGER}/{PUBLIC.bits}", "dev", PUBLIC.link)
    world.point(host)
    # The CA's address is not on the list, and its challenge passes all the same.
    world.site("office", f"{host} allow={STRANGER},2001:db8::/32", service="office")
    world.await_page(host, "office", source=STRANGER)
    assert world.statuses(host, headers={"X-Forwarded-For": STRANGER, "X-Real-Ip": STRANGER}) == {403}
    world.await_answers(host, 403)
    assert not world.conditions(host)
    world.set_up(f"-trusted-proxy={OUTSIDE}/32")
    world.await_page(host, "office", headers={"X-Forwarded-For": STRANGER})
    assert world.statuses(host, headers={"X-Forwarded-For": f"{STRANGER}, 192.0.2.7"}) == {403}
    world.set_up()
    world.site("office", f"{host} allow={STRANGER}/33", service="office")
    world.await_condition(host, "refused", "addresses or ranges")
    world.await_status(host, 503, source=STRANGER)
    world.purge("office")


def grpc_reaches_its_server(world: World) -> None:
    """The server is etcd, and the client its etcdctl."""
    host, url = "grpc.test", "http://0.0.0.0:8080"
    serve = f"cd /local; exec etcd --listen-client-urls {url} --advertise-client-urls {url}"
    (roots := world.scratch / "roots.pem").write_text(world.pebble.root_pem)
    (names := world.scratch / "hosts").write_text(f"{world.machines[1].public} {host}\n")

    def ask(*words: str) -> str:
        client = [world.etcdctl, f"--endpoints=https://{host}:443"]
        with_names = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', names]
        return run(*with_names, *client, f"--cacert={roots}", *words, env={"ETCDCTL_API": "3", "GODEBUG": "netdns=go"})

    world.point(host)
    world.site("etcd", host, service="etcd", serve=serve, check="/version", memory=128)
    eventually("its page", lambda: all(world.fetch(one, host, "/version")[0] == 200 for one in world.machines))
    assert "rpc error" in (said := refusal(lambda: ask("put", "greeting", "early"))), said
    world.site("etcd", f"{host} grpc", service="etcd", serve=serve, check="/version", memory=128)
    eventually("a call", lambda: ask("put", "greeting", "hello"))
    assert ask("get", "greeting").split() == ["greeting", "hello"]
    eventually("the nodes' answers", lambda: all(one["Status"] not in (0, 502) for one in world.host(host)["Proxies"]))
    world.await_calm()
    world.purge("etcd")


def the_access_log_has_each_request_and_no_secret(world: World) -> None:
    def log() -> str:
        [alloc] = [alloc for alloc in world.allocs("ingress-proxy") if alloc["NodeName"] == "m1"]
        return world.drover("alloc", "logs", "-namespace=ingress", alloc["ID"])

    world.fetch(world.machines[0], SHOP, "/unlogged")
    assert "/unlogged" not in log()
    world.set_up("-access-log")
    world.fetch(world.machines[0], SHOP, "/logged", headers={"Cookie": "a=secret", "Authorization": "Bearer secret"})
    [line] = eventually("the line", lambda: [line for line in log().splitlines() if "/logged" in line])
    entry = json.loads(line)
    assert (entry["RequestHost"], entry["ClientHost"], entry["DownstreamStatus"]) == (SHOP, OUTSIDE, 404), line
    assert "secret" not in line, line
    world.set_up()


def a_tag_of_traefik_gets_a_warning_that_names_ours(world: World) -> None:
    def warnings(*tags: str) -> str:
        return " ".join(world.said("job", "plan", "-", stdin=sites.job("old", world.driver, [], tags=tags)).split())

    said = warnings("traefik.http.routers.old.rule=Host(`old.test`)")
    assert "ignores Traefik's tags" in said and "https=HOST" in said, said
    assert "Traefik" not in warnings("traefik.enable=false", "https=old.test")
    assert "expected password=logins/NAME" in warnings("https=old.test password=hunter2")


CASES = [
    a_path_leads_to_another_job_of_the_namespace,
    a_password_comes_from_a_variable_and_its_lack_closes_the_route,
    only_listed_addresses_may_ask,
    grpc_reaches_its_server,
    the_access_log_has_each_request_and_no_secret,
    a_tag_of_traefik_gets_a_warning_that_names_ours,
]
