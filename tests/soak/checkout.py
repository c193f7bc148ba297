"""A small checkout with the real runner of the soak, whose stages only note that they ran and then follow orders."""

import os
import shutil
import subprocess
from pathlib import Path

from rig.process import Process
from rig.wait import PATIENCE_SECONDS, eventually

ROOT = Path(__file__).resolve().parents[2]

STAGES = """#!/usr/bin/env bash
set -euo pipefail
. .ci/soaking/declare.bash
follow_orders() {
    echo "$1 ${DROVER_SOAK_SEED:-}" >>target/ran
    while [ -e "target/hold-$1" ]; do sleep 0.05; done
    if [ -e "target/skip-$1" ]; then .ci/require "$1" 'a teapot' false || true; fi
    [ ! -e "target/fail-$1" ]
}
build slow_build
slow_build() { follow_orders slow_build; }
stage first search timed ''
first() { follow_orders first; }
stage second search timed ''
second() { follow_orders second; }
stage third search timed slow_build
third() { follow_orders third; }
stage of_gate gate timed slow_build
of_gate() { follow_orders of_gate; }
stage of_files publish timed ''
of_files() { follow_orders of_files; }
run_or_list "$@"
"""
CARGO = """#!/bin/sh
echo cargo >>target/ran
mkdir -p target/release
cp crates/model/src/lib.rs target/release/drover
"""


class Checkout:
    def __init__(self, root: Path) -> None:
        self.root = root
        shutil.copytree(ROOT / ".ci", root / ".ci")
        self.write(".ci/soak-stages", STAGES)
        self.write(".gitignore", "/target\n")
        self.write("crates/model/src/lib.rs", "the product")
        self.write("target/mocks/cargo", CARGO).chmod(0o755)
        self.write("target/ran", "")
        subprocess.run(["git", "init", "--quiet"], cwd=root, check=True)
        self._env = {key: value for key, value in os.environ.items() if not key.startswith(("DROVER_", "GIT_"))}
        self._env["PATH"] = f"{root}/target/mocks:{os.environ['PATH']}"
        self.commit()

    def commit(self) -> None:
        author = ["-c", "user.name=test", "-c", "user.email=test@example.com"]
        self.run("git", "add", "--all").check_returncode()
        self.run("git", *author, "commit", "--allow-empty", "--no-gpg-sign", "-m", "test").check_returncode()

    def write(self, path: str, text: str = "") -> Path:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            words, cwd=self.root, env=self._env, capture_output=True, text=True, timeout=PATIENCE_SECONDS
        )

    def soak(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.run(".ci/soak", *words)

    def start_soak(self, *words: str) -> Process:
        return Process([".ci/soak", *words], self.root / "target/printed", self._env, self.root)

    def await_start(self, stage: str) -> None:
        eventually(f"the start of {stage}", lambda: f"{stage} " in (self.root / "target/ran").read_text())

    def take_seeds(self) -> dict[str, str]:
        """The steps that have begun since the last call, in their order and with their seeds."""
        lines = (self.root / "target/ran").read_text().splitlines()
        self.write("target/ran", "")
        return {name: seed for name, _, seed in (line.partition(" ") for line in lines)}

    def take_stages(self) -> list[str]:
        return [name for name in self.take_seeds() if name != "slow_build"]
