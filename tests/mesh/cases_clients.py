"""Independent clients."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys

from basics import (
    SPREADS,
    ask,
    peer,
    soon,
    want,
)
from cluster import Mesh
from job_files import job, service, task
from traffic import Who, who


def traefik(m: Mesh) -> None:
    """Traefik, as a native task with connectAware, reaches a service through its sidecar, and an intention stops it."""
    m.up()
    args = [
        "--global.checkNewVersion=false",
        "--global.sendAnonymousUsage=false",
        "--entryPoints.web.address=:8000",
        *(
            "--providers.consulCatalog." + word
            for word in (
                "connectAware=true",
                "exposedByDefault=false",
                "refreshInterval=1s",
                "serviceName=traefik",
                "endpoint.address=${CONSUL_HTTP_ADDR}",
            )
        ),
    ]
    proxy = (
        f'task "traefik" {{\n driver = "raw_exec"\n config {{\n command = "{peer("traefik")}"\n'
        f' args = {json.dumps(args)}\n}}\n}}'
    )
    native = 'service {\n name = "traefik"\n port = "http"\n connect { native = true }\n}'
    tags = (
        'tags = ["traefik.enable=true", "traefik.consulcatalog.connect=true", '
        '"traefik.http.routers.api.rule=PathPrefix(`/`)"]'
    )
    m.run(
        job("api", service("api", more=tags), "n2"),
        job("traefik", native, "n1", tasks=proxy, mode="host", ports='port "http" { static = 8000 }'),
    )
    api = m.deployed("api")[0]

    def answers(times: int = 10) -> set[tuple[int, bool]]:
        return {
            (status, api.id in str(text)) for status, text in (ask(m.n1.ip, 8000, "GET", "/") for _ in range(times))
        }

    plain = 'tags = ["traefik.enable=true", "traefik.http.routers.shop.rule=PathPrefix(`/shop`)"]'
    public = task(BIND="0.0.0.0")
    m.run(job("shop", service("shop", port="p", more=plain), "n2", tasks=public, ports='port "p" { to = 8080 }'))
    shop = m.deployed("shop")[0]
    want(soon(lambda: shop.id in str(ask(m.n1.ip, 8000, "GET", "/shop")), 60), "a sidecar breaks a plain route")
    want(soon(lambda: answers() == {(200, True)}, 60), f"Traefik answers {ask(m.n1.ip, 8000, 'GET', '/')}")
    m.intend("traefik", "api", "deny")
    want(
        soon(lambda: all(status >= 500 for status, _ in answers()), SPREADS),
        "Traefik reaches the service against an intention",
    )


def consul_command(m: Mesh) -> None:
    """Consul's own proxy reaches a sidecar from outside the cluster, and `consul intention` manages the rules."""
    m.up()
    m.pair()
    env = {**os.environ, "CONSUL_HTTP_ADDR": m.n1.ip + ":8500"}
    with open(m.dir + "/guest.log", "w") as log:
        subprocess.Popen(
            [peer("consul"), "connect", "proxy", "-service", "guest", "-upstream", "api:9191"],
            env=env,
            stdout=log,
            stderr=log,
        )

    def reaches() -> bool:
        return isinstance(who(lambda: socket.create_connection(("127.0.0.1", 9191), 15)), Who)

    def intention(*words: str) -> int:
        return subprocess.run(
            [peer("consul"), "intention", *words, "guest", "api"], env=env, stdout=sys.stderr
        ).returncode

    want(soon(reaches, 30), "`consul connect proxy` does not reach the service")
    statuses = [intention("check"), intention("create", "-deny"), intention("get"), intention("check")]
    want(statuses == [0, 0, 0, 1], f"check, create -deny, get and check exit with {statuses}")
    want(soon(lambda: not reaches(), SPREADS), "the intention has no effect")
    want(intention("delete") == 0 and soon(reaches, SPREADS), "`consul intention delete` has no effect")
