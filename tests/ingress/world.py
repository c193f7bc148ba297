"""Three machines from `cluster init`, an ACME server, sites to run on them, and a visitor outside."""

import http.client
import json
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from rig.images import archive, install_binaries, load, load_ingress
from rig.machines import Machine, form_cluster
from rig.pebble import Pebble
from rig.wait import eventually

SHOP = "shop.test"
ALLOW = ["-allow=default", "-allow=staging=*.staging.test"]
SITE = """
job "%(name)s" {
  namespace = "%(namespace)s"
  node_pool = "all"
  group "web" {
    count          = %(count)d
    shutdown_delay = "5s"
    update { min_healthy_time = "1s" }
    network {
      mode = "bridge"
      port "http" { %(port)s }
    }
    service {
      name = "%(service)s"
      port = "http"
      tags = %(tags)s
      %(more)s
      check {
        type     = "http"
        path     = "/ok"
        interval = "2s"
        timeout  = "10s"
      }
    }
    task "web" {
      driver      = "%(driver)s"
      kill_signal = "SIGKILL"
      config {
        %(image)s
        command = "busybox"
        args    = ["sh", "-c", "cd /local; echo -n %(text)s >index.html; touch ok; exec busybox httpd -f -p 8080"]
      }
      template {
        destination = "local/cgi-bin/visitor"
        perms       = "755"
        data        = "#!/bin/sh\\necho Content-Type: text/plain; echo; echo $HTTP_X_FORWARDED_FOR"
      }
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
"""


class World:
    def __init__(self, scratch: Path, drover: Path, driver: str) -> None:
        self.scratch, self.driver = scratch, driver
        if driver == "exec":
            install_binaries()
        self.pebble = Pebble(scratch)
        self.machines = [Machine(number, scratch, drover) for number in (1, 2, 3)]
        self.drover, self.get = self.machines[0].drover, self.machines[0].get

    def start(self) -> None:
        if self.driver == "docker":
            busybox = archive(self.scratch / "busybox.tar", {})
            for machine in self.machines:
                machine.start_engine()
                load(machine, busybox, "busybox:1")
            load_ingress(self.machines, self.scratch)
        form_cluster(self.machines)
        eventually("three voters", lambda: len(self.get("/v1/status/peers")) == 3)
        self.drover("context", "refresh")
        for namespace in ("staging", "tenant"):
            self.drover("namespace", "apply", namespace)

    def set_up(self, *more: str) -> str:
        flags = [f"-driver={self.driver}", "-email=ops@shop.test", *ALLOW, *self.pebble.flags]
        return self.drover("setup", "ingress", *flags, *more)

    def site(self, name: str, *hosts: str, **changes: Any) -> None:
        """Runs a job whose page is its name, unless `text` gives another, and waits for its deployment."""
        values = {"name": name, "text": name, "service": "web", "namespace": "default", "count": 1, "more": ""}
        values |= {"driver": self.driver, "image": 'image = "busybox:1"' if self.driver == "docker" else ""}
        values["port"] = "to = 8080"
        values["tags"] = json.dumps([f"https={host}" for host in hosts])
        self.drover("job", "run", "-", stdin=SITE % (values | changes))

    def purge(self, name: str, namespace: str = "default") -> None:
        self.drover("job", "stop", "-purge", "-detach", f"-namespace={namespace}", name)

    def allocs(self, job: str, namespace: str = "ingress") -> list[Any]:
        listed = self.get(f"/v1/job/{job}/allocations?namespace={namespace}")
        return [alloc for alloc in listed if (alloc["DesiredStatus"], alloc["ClientStatus"]) == ("run", "running")]

    def variable(self, path: str) -> Any:
        return self.get(f"/v1/var/{path}?namespace=ingress")["Items"]

    def paths(self) -> list[str]:
        return [variable["Path"] for variable in self.get("/v1/vars?namespace=ingress")]

    def put(self, path: str, **items: str) -> None:
        self.drover(
            "var", "put", "-force", "-namespace=ingress", "-in=json", path, "-", stdin=json.dumps({"Items": items})
        )

    def await_rounds(self) -> None:
        """Waits until the ACME client has done all that was due. It removes unused variables at the end of a round."""
        self.put("orders/unused_test", at="0")
        eventually("a round of the ACME client", lambda: "orders/unused_test" not in self.paths())

    def attention(self) -> str:
        return self.machines[0].run("sh", "-c", '"$0" operator attention || true', self.machines[0].binary)

    def await_attention(self, text: str) -> None:
        eventually(f"attention for {text}", lambda: text in " ".join(self.attention().split()))

    def fetch(
        self, machine: Machine, host: str, path: str = "/", verifies: bool = True, cookie: str = ""
    ) -> tuple[int, str, str]:
        """The status, the page, and the serial number of the certificate."""
        context = self.pebble.trust()
        if not verifies:
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with context.wrap_socket(socket.create_connection((machine.public, 443), 20), server_hostname=host) as stream:
            serial = str((stream.getpeercert() or {}).get("serialNumber"))
            connection = http.client.HTTPConnection(host)
            connection.sock = stream
            headers = {"X-Forwarded-For": "192.0.2.7"} | ({"Cookie": cookie} if cookie else {})
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            return response.status, response.read().decode(), serial

    def await_page(self, host: str, text: str, old_serial: str = "") -> str:
        """Waits until all proxies give only this page, with one valid certificate. Returns its serial number."""

        def look() -> str:
            seen = {self.fetch(machine, host) for machine in self.machines * 4}
            if [one[:2] for one in seen if one[2] != old_serial] != [(200, text)] or len(seen) > 1:
                raise OSError(f"the proxies gave {seen}")
            return seen.pop()[2]

        return eventually(f"{text} at {host}", look, 240)

    def await_status(self, host: str, status: int) -> None:
        eventually(
            f"{status} at {host}",
            lambda: all(self.fetch(machine, host, verifies=False)[0] == status for machine in self.machines),
        )

    @contextmanager
    def no_failed_request(self) -> Iterator[None]:
        results: list[object] = []
        done = threading.Event()

        def visit() -> None:
            while not done.wait(0.1):
                try:
                    results.append(self.fetch(self.machines[len(results) % 3], SHOP)[0])
                except (OSError, http.client.HTTPException) as error:
                    results.append(error)

        visitor = threading.Thread(target=visit)
        visitor.start()
        try:
            yield
        finally:
            done.set()
            visitor.join()
        assert set(results) == {200}, [result for result in results if result != 200]
        print(f"    none of {len(results)} requests failed")

    @contextmanager
    def orders(self, count: int) -> Iterator[None]:
        before = self.pebble.orders()
        yield
        self.await_rounds()
        assert self.pebble.orders() - before == count, f"{self.pebble.orders() - before} orders instead of {count}"
        assert self.pebble.accounts() == 1, f"{self.pebble.accounts()} accounts"
