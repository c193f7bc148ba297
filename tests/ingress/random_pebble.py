"""Pebble with the random behaviour that the rig turns off, and with a way to make it forget."""

import os
import ssl
from pathlib import Path

from rig.pebble import Pebble
from rig.process import Process
from rig.wait import eventually


class RandomPebble(Pebble):
    """It refuses one good nonce in twenty, skips half of the validations that it has done before, and pauses."""

    def __init__(self, scratch: Path) -> None:
        super().__init__(scratch)
        self._settings = scratch / "pebble.json"
        self.root_pem = ""
        self.restart()

    def restart(self) -> None:
        """It forgets all accounts and validations, and makes a new root. Visitors go on trusting the earlier roots."""
        self.process.stop()
        self._earlier_accounts = super().accounts()
        env = os.environ | {"PEBBLE_VA_SLEEPTIME": "3", "PEBBLE_WFE_NONCEREJECT": "5", "PEBBLE_AUTHZREUSE": "50"}
        self.process = Process(
            ["pebble", "-config", self._settings, "-dnsserver=127.0.0.1:8053"], self.process.log, env
        )
        self.root_pem += eventually("the ACME server", self._fetch_root)

    def accounts(self) -> int:
        """Those that it knows now."""
        return super().accounts() - self._earlier_accounts

    def trust(self, verifies: bool = True) -> ssl.SSLContext:
        context = super().trust()
        if not verifies:
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        return context
