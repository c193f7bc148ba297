"""An ACME server with a DNS server of its own, in the public network of `machines`. It validates on port 80."""

import http.client
import json
import os
import ssl
from collections.abc import Sequence
from pathlib import Path

from .api import Api
from .machines import OUTSIDE, run
from .process import Process
from .wait import eventually


class Pebble:
    """`flags` lead `drover setup ingress` to it. A host has no address until `point` gives it one."""

    def __init__(self, scratch: Path, lifetime_seconds: int = 90 * 86400) -> None:
        self.ca_file, key, settings = (scratch / f"pebble.{kind}" for kind in ("crt", "key", "json"))
        self.directory = f"https://{OUTSIDE}:14000/dir"
        self.flags = [f"-acme-directory={self.directory}", f"-acme-ca-file={self.ca_file}"]
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble"
        run(*request.split(), "-addext", f"subjectAltName=IP:{OUTSIDE}", "-keyout", key, "-out", self.ca_file)
        pebble = {
            "listenAddress": f"{OUTSIDE}:14000",
            "managementListenAddress": f"{OUTSIDE}:15000",
            "certificate": str(self.ca_file),
            "privateKey": str(key),
            "httpPort": 80,
            "tlsPort": 443,
            "certificateValidityPeriod": lifetime_seconds,
        }
        settings.write_text(json.dumps({"pebble": pebble}))
        off = [f"-{name}=" for name in ("http01", "https01", "tlsalpn01", "defaultIPv4", "defaultIPv6")]
        listeners = ["-dns01=127.0.0.1:8053", "-management=127.0.0.1:8055"]
        self.dns = Process(["pebble-challtestsrv", *listeners, *off], scratch / "dns.log")
        # By default it pauses, refuses nonces and skips validations at random.
        env = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"}
        self.process = Process(["pebble", "-config", settings, "-dnsserver=127.0.0.1:8053"], scratch / "acme.log", env)
        self._records = Api("http://127.0.0.1:8055")
        eventually("the DNS server", lambda: self._records.ask("GET", "/").status)
        self.root_pem = eventually("the ACME server", self._fetch_root)

    def point(self, host: str, addresses: Sequence[str]) -> None:
        """Replaces the host's A records. Pebble validates at the first."""
        self._records.call("/clear-a", {"host": host}, "POST")
        self._records.call("/add-a", {"host": host, "addresses": list(addresses)}, "POST")

    def orders(self) -> int:
        return self.process.log.read_text().count("Added order")

    def accounts(self) -> int:
        return self.process.log.read_text().count("accounts in memory")

    def trust(self) -> ssl.SSLContext:
        """A visitor's TLS settings, which accept only this server's certificates."""
        return ssl.create_default_context(cadata=self.root_pem)

    def _fetch_root(self) -> str:
        context = ssl.create_default_context(cafile=self.ca_file)
        connection = http.client.HTTPSConnection(OUTSIDE, 15000, context=context, timeout=10)
        try:
            connection.request("GET", "/roots/0")
            return connection.getresponse().read().decode()
        finally:
            connection.close()
