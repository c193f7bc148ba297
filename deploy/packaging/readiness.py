"""Fails, with all its reasons, unless the checkout is ready to be released as this version.

Usage: python3 deploy/packaging/readiness.py VERSION, from the root of the repository
"""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path


def git(*words: str) -> str:
    return subprocess.run(["git", *words], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def faults_of_the_version(version: str) -> Iterator[str]:
    rows = [line.split() for line in Path("deploy/releases.txt").read_text().splitlines()]
    for commit in (row[1] for row in rows if row[:1] == [version]):
        yield f"deploy/releases.txt says that {version} is commit {commit[:7]}; raise the version in Cargo.toml"
    tag = os.environ.get("DROVER_TAG", f"v{version}")
    if tag != f"v{version}":
        yield f"the tag is {tag}, and the version in Cargo.toml is {version}"
    if git("status", "--porcelain"):
        yield "the checkout has changes that are not committed"
    newest = re.search(r"^## (.*)", Path("CHANGELOG.md").read_text(), re.MULTILINE)
    if not newest or not re.fullmatch(rf"{re.escape(version)}, \d{{4}}-\d\d-\d\d", newest[1].strip()):
        yield f'the first section of CHANGELOG.md must be "## {version}, " and the date'


def main() -> None:
    version = sys.argv[1]
    faults = list(faults_of_the_version(version))
    if faults:
        lines = "".join(f"\n  - {fault}" for fault in faults)
        sys.exit(f"deploy/release: the sources are not ready for release {version}:{lines}")


if __name__ == "__main__":
    main()
