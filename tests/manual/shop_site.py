"""The machines of the shop's guides, the terminal into which their blocks are pasted, and a visitor outside."""

import json
import os
import re
import shutil
from pathlib import Path

from page import blocks
from places import ROOT, as_pasted
from rig.fleet import Fleet
from rig.host import DATA, STAND_INS
from rig.images import BINARIES, load_ingress
from rig.machines import run
from rig.pebble import Pebble
from rig.postgres import load_postgres
from rig.shape import Shape
from rig.wait import eventually
from run import run_block
from terminal import Terminal

BLOCKS = blocks(ROOT / "docs/start/site.md") + blocks(ROOT / "docs/start/site-operations.md")
SHOP, STAGING, COPY = "shop.example.com", "staging.example.com", "outlet.example.com"


class Site:
    def __init__(self, scratch: Path, drover: Path, shape: Shape, root: Path | None) -> None:
        self.scratch, self.shape, self.home, self.pebble = scratch, shape, scratch / "home", Pebble(scratch)
        (scratch / "root.pem").write_text(self.pebble.root_pem)
        shutil.copytree(ROOT / "deploy/examples/shop", self.home)
        self.fleet = Fleet(scratch, drover, shape, root)
        self.machines = self.fleet.hosts
        env = {"HOME": self.home, "TMPDIR": scratch, "MACHINES": scratch}
        env |= {"DROVER_ACME_DIRECTORY": self.pebble.directory, "DROVER_ACME_CA_FILE": self.pebble.ca_file}
        env["PATH"] = f"{STAND_INS}:{BINARIES}:{os.environ['PATH']}"
        self.terminal, self.left = Terminal([], self.home, env, scratch), list(BLOCKS)
        self.paste(Path(__file__).with_name("machines.bash").read_text())

    def prepare(self, real_images: Path | None = None) -> None:
        """Gives the machines the images that they would pull, and points the hosts at them."""
        if real_images:
            for machine in self.machines:
                machine.run("docker", "load", "--input", real_images)
        else:
            load_ingress(self.machines, self.scratch)
            load_postgres(self.machines, self.scratch)
        for host in (SHOP, STAGING, COPY):
            self.pebble.point(host, [machine.public for machine in self.machines])

    def paste(self, commands: str) -> str:
        status, printed = self.terminal.paste(self.shape.adapt(commands), 600)
        assert status == 0, printed
        return printed

    def adapt(self, text: str) -> str:
        """What a reader types for a block. One with a single machine leaves the joins out."""
        if len(self.machines) == 1:
            text = re.sub(r".*drover cluster join.*\n", "", text)
        return self.shape.adapt(as_pasted(text))

    def follow(self, section: str) -> None:
        assert self.left[0].section == section, self.left[0].section
        while self.left and self.left[0].section == section:
            self.follow_block()

    def follow_block(self) -> str:
        return run_block(self.terminal, self.left.pop(0), self.adapt)

    def visit(self, host: str, path: str = "/", method: str = "GET") -> set[str]:
        """The pages that the machines give. Raises `Failed` if a request fails."""
        curl = ["curl", "-q", "-sSf", "-m30", "--noproxy", "*", "--cacert", self.scratch / "root.pem", "-X", method]
        return {run(*curl, "--resolve", f"{host}:443:{one.public}", f"https://{host}{path}") for one in self.machines}

    def await_page(self, host: str, path: str, text: str) -> None:
        eventually(f"{text!r} at {host}{path}", lambda: self.visit(host, path) == {text}, 240)

    def volume(self, name: str) -> Path:
        eventually(name, lambda: name in self.paste("drover volume status -type host"))
        path = json.loads(self.paste(f"drover volume status -type host -json {name}"))["HostPath"]
        return self._files(str(Path(path).relative_to(DATA)))[0]

    def logs(self, pattern: str) -> list[Path]:
        return self._files(f"alloc/*/alloc/logs/{pattern}")

    def _files(self, pattern: str) -> list[Path]:
        return [file for machine in self.machines for file in sorted(machine.path(DATA).glob(pattern))]
