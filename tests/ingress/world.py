"""Three machines from `cluster init`, an ACME server, sites to run on them, and a visitor outside."""

import http.client
import json
import socket
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path
from typing import Any

import rig
import sites
from lets_encrypt import LetsEncrypt
from random_pebble import RandomPebble
from rig.images import archive, found, install_binaries, load, load_ingress
from rig.machines import Failed, Machine, form_cluster, run
from rig.wait import eventually

SHOP = "shop.test"
ALLOW = ["-allow=default", "-allow=staging=*.staging.test"]


def refusal(command: Callable[[], str]) -> str:
    try:
        output = command()
    except Failed as failure:
        return str(failure)
    raise AssertionError(f"the command succeeded: {output}")


def seconds(text: str | None) -> float:
    """The seconds since 1970 of a time in the API, which says null for at once."""
    return datetime.fromisoformat(text).timestamp() if text else 0


def proxy_processes() -> set[int]:
    return set(map(int, run("pidof", "traefik").split()))


def proxy_process(machine: Machine) -> int:
    [own] = [pid for pid in proxy_processes() if f"/{machine.name}/" in Path(f"/proc/{pid}/mountinfo").read_text()]
    return own


@contextmanager
def repeated(action: Callable[[], object], pause_seconds: float = 0.1) -> Iterator[None]:
    """Runs the action again and again in a thread. Its exception is raised at the end."""
    done, errors = threading.Event(), []

    def repeat() -> None:
        try:
            while not done.wait(pause_seconds):
                action()
        except Exception as error:
            errors.append(error)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    if errors:
        raise errors[0]


class World:
    def __init__(self, clean_up: rig.CleanUp, scratch: Path, drover: Path, driver: str, count: int = 3) -> None:
        self.clean_up, self.scratch, self.driver = clean_up, scratch, driver
        # It lies beside the real etcd, which the tasks' copy then hides on the PATH.
        self.etcdctl = Path(found("etcd")).resolve().with_name("etcdctl")
        if driver == "exec":
            install_binaries(["traefik", "etcd"])
        self.pebble = RandomPebble(scratch)
        self.mock: LetsEncrypt | None = None
        self.machines = [Machine(number + 1, scratch, drover) for number in range(count)]
        self.drover, self.get = self.machines[0].drover, self.machines[0].get
        for machine in self.machines:
            clean_up.callback(machine.end)
        clean_up.on_failure(self.show_logs)

    def start(self) -> None:
        if self.driver == "docker":
            busybox = archive(self.scratch / "busybox.tar", {"/bin/etcd": "etcd"})
            for machine in self.machines:
                machine.start_engine()
                load(machine, busybox, "busybox:1")
            load_ingress(self.machines, self.scratch)
        form_cluster(self.machines)
        eventually("all voters", lambda: len(self.get("/v1/status/peers")) == len(self.machines))
        self.drover("context", "refresh")
        for namespace in ("staging", "tenant"):
            self.drover("namespace", "apply", namespace)

    def show_logs(self) -> None:
        for log in sorted(self.scratch.glob("m*/data/alloc/*/alloc/logs/[lt]*")) + sorted(
            self.scratch.glob("m*/*.log")
        ):
            print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-15:], sep="\n")
        print(self.pebble.process.tail(), self.attention(), sep="\n")

    # What an operator and a team do.

    def set_up(self, *more: str) -> str:
        flags = [f"-driver={self.driver}", "-email=ops@shop.test", *ALLOW, *(self.mock or self.pebble).flags]
        return self.drover("setup", "ingress", *flags, *more)

    def use_mock(self) -> LetsEncrypt:
        """From now on, the ingress orders from a mock of Let's Encrypt, at first a new certificate for each host."""
        if not self.mock:
            self.mock = LetsEncrypt(self.pebble)
            self.set_up()
            self.await_rounds()
        return self.mock

    def point(self, *hosts: str) -> None:
        for host in hosts:
            self.pebble.point(host, [self.machines[0].public])

    def site(self, name: str, *hosts: str, detach: bool = False, **changes: Any) -> None:
        """Runs a job of `sites`, and waits for its deployment."""
        self.drover("job", "run", *["-detach"] * detach, "-", stdin=sites.job(name, self.driver, hosts, **changes))

    def purge(self, name: str, namespace: str = "default") -> None:
        self.drover("job", "stop", "-purge", "-detach", f"-namespace={namespace}", name)

    def put(self, path: str, namespace: str = "ingress", **items: str) -> None:
        words = ["-force", f"-namespace={namespace}", "-in=json", path, "-"]
        self.drover("var", "put", *words, stdin=json.dumps({"Items": items}))

    def make_due(self, host: str, in_seconds: int = 0) -> None:
        path = f"certs/{host.replace('.', '_')}"
        self.put(path, **self.variable(path) | {"renew_at": str(int(time.time()) + in_seconds)})

    # What the cluster says.

    def allocs(self, job: str, namespace: str = "ingress") -> list[Any]:
        listed = self.get(f"/v1/job/{job}/allocations?namespace={namespace}")
        return [alloc for alloc in listed if (alloc["DesiredStatus"], alloc["ClientStatus"]) == ("run", "running")]

    def machine_of(self, alloc: Any) -> Machine:
        return next(machine for machine in self.machines if machine.name == alloc["NodeName"])

    def oldest_proxy(self) -> Any:
        """The allocation whose node makes the first attempt of each order."""
        return min(self.allocs("ingress-proxy"), key=lambda alloc: (alloc["CreateIndex"], alloc["ID"]))

    def variable(self, path: str) -> Any:
        return self.get(f"/v1/var/{path}?namespace=ingress")["Items"]

    def paths(self) -> list[str]:
        return [variable["Path"] for variable in self.get("/v1/vars?namespace=ingress")]

    def hosts(self) -> list[Any]:
        return self.get("/v1/ingress/hosts?namespace=*")

    def host(self, name: str, namespace: str = "default") -> Any:
        for host in self.hosts():
            if (host["Host"], host["Namespace"]) == (name, namespace):
                return host
        raise OSError(f"the ingress does not list {name}")

    def attention(self) -> str:
        return self.said("operator", "attention")

    def said(self, *words: str, stdin: str = "") -> str:
        """Both streams of a command, whatever its status is."""
        return self.machines[0].run("sh", "-c", '"$0" "$@" 2>&1 || true', self.machines[0].binary, *words, stdin=stdin)

    def heads(self, job: str) -> list[str]:
        """The requests that a site of `sites.recorder` has got, each with its headers."""
        return self.drover("alloc", "fs", "-job", job, "web/local/heads").splitlines()

    def conditions(self, subject: str) -> dict[str, str]:
        """The reason for each kind with which `operator attention` lists a host or a job."""
        items = [item for item in self.get("/v1/operator/attention?namespace=*")["Items"] if item["ID"] == subject]
        return {one["Kind"]: one["Reason"] for item in items for one in (item, *item["Others"])}

    def await_condition(self, subject: str, kind: str, text: str = "") -> str:
        def look() -> str:
            found = self.conditions(subject)
            if kind not in found or text not in found[kind]:
                raise OSError(f"it has {found}")
            return found[kind]

        return eventually(f"{kind} for {subject} with {text!r}", look, 180)

    def await_attention(self, text: str) -> None:
        def look() -> bool:
            if text not in " ".join((said := self.attention()).split()):
                raise OSError(said)
            return True

        eventually(f"attention for {text}", look, 180)

    def await_calm(self) -> None:
        self.await_attention("Nothing needs attention")

    def await_answers(self, host: str, status: int) -> None:
        """Waits until each node reports this status from its own proxy."""
        wanted = [status] * len(self.machines)
        eventually(f"reports of {status}", lambda: [one["Status"] for one in self.host(host)["Proxies"]] == wanted)

    def await_rounds(self) -> None:
        """Waits until no order is due or under way, and until the node that orders has seen the present state."""

        def is_busy(host: Any) -> bool:
            if host["Order"]:
                return not host["Order"]["Error"] or seconds(host["Order"]["NextAt"]) < time.time()
            is_due = not host["Certificate"] or seconds(host["Certificate"]["RenewAt"]) < time.time()
            return is_due and any(route["Instances"] for route in host["Routes"])

        # The node removes an unused variable within one tick, and a wrong order would begin within two.
        for _ in range(3):
            self.put("orders/unused_test", at="0")
            eventually("the removal of an unused order", lambda: "orders/unused_test" not in self.paths())
        eventually("the end of all orders", lambda: not any(map(is_busy, self.hosts())))

    @contextmanager
    def orders(self, count: int) -> Iterator[None]:
        before = self.pebble.orders()
        yield
        self.await_rounds()
        assert self.pebble.orders() - before == count, f"{self.pebble.orders() - before} orders instead of {count}"
        assert self.pebble.accounts() == 1, f"{self.pebble.accounts()} accounts"

    # What a visitor sees.

    def fetch(
        self,
        machine: Machine,
        host: str,
        path: str = "/",
        verifies: bool = True,
        headers: Mapping[str, str] | None = None,
        source: str = "",
    ) -> tuple[int, str, str]:
        """The status, the page, and the serial number of a verified certificate. `source` is the visitor's address."""
        plain = socket.create_connection((machine.public, 443), 20, (source, 0))
        with self.pebble.trust(verifies).wrap_socket(plain, server_hostname=host) as stream:
            serial = str((stream.getpeercert() or {}).get("serialNumber"))
            connection = http.client.HTTPConnection(host)
            connection.sock = stream
            connection.request("GET", path, headers={"X-Forwarded-For": "192.0.2.7", **(headers or {})})
            response = connection.getresponse()
            return response.status, response.read().decode(), serial

    def await_page(self, host: str, text: str, old_serial: str = "", **request: Any) -> str:
        """Waits until all proxies give only this page, with one valid certificate. Returns its serial number."""

        def look() -> str:
            seen = {self.fetch(machine, host, **request) for machine in self.machines * 4}
            if [one[:2] for one in seen if one[2] != old_serial] != [(200, text)] or len(seen) > 1:
                raise OSError(f"the proxies gave {seen}")
            return seen.pop()[2]

        return eventually(f"{text} at {host}", look, 240)

    def statuses(self, host: str, **request: Any) -> set[int]:
        return {self.fetch(machine, host, verifies=False, **request)[0] for machine in self.machines}

    def await_status(self, host: str, status: int, **request: Any) -> None:
        def look() -> bool:
            if (seen := self.statuses(host, **request)) != {status}:
                raise OSError(f"the proxies gave {seen}")
            return True

        eventually(f"{status} at {host}", look)

    @contextmanager
    def no_failed_request(self, host: str = SHOP, pages: tuple[str, ...] = ("shop",)) -> Iterator[None]:
        """A visitor asks each proxy in turn, and tries no other after a failure."""
        results: list[object] = []

        def visit() -> None:
            machine = self.machines[len(results) % len(self.machines)]
            try:
                status, page, _ = self.fetch(machine, host)
                results.append(None if status == 200 and page in pages else (machine.name, status, page))
            except (OSError, http.client.HTTPException) as error:
                results.append((machine.name, error))

        with repeated(visit):
            yield
        assert set(results) == {None}, [result for result in results if result]
        print(f"    none of {len(results)} requests failed")
