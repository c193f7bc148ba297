"""Fails, with all its reasons, unless the checkout is ready to be released as this version.

Usage: python3 deploy/packaging/readiness.py VERSION, from the root of the repository
"""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from datetime import date, datetime, timezone
from pathlib import Path

IMAGES = Path("crates/api/src/default_images.rs")
REVIEW_DAYS_MAX = 30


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


def faults_of_the_images() -> Iterator[str]:
    found = re.search(r"Last review: (\d{4}-\d\d-\d\d)", IMAGES.read_text())
    # Where the review took place, it may be tomorrow already.
    days = (datetime.now(timezone.utc).date() - date.fromisoformat(found[1])).days if found else None
    if days is None or not -1 <= days <= REVIEW_DAYS_MAX:
        yield f"{IMAGES} has no review from the last {REVIEW_DAYS_MAX} days; review its images, and renew the date"


def faults_of_the_soak() -> Iterator[str]:
    check = subprocess.run([sys.executable, "-B", ".ci/soaking/receipt.py"], stdout=subprocess.PIPE, text=True)
    if check.returncode != 0:
        yield f"{check.stdout.strip()}; run `just soak --release`, and commit the receipt that it writes"


def main() -> None:
    version = sys.argv[1]
    faults = [*faults_of_the_version(version), *faults_of_the_images(), *faults_of_the_soak()]
    if faults:
        lines = "".join(f"\n  - {fault}" for fault in faults)
        sys.exit(f"deploy/release: the sources are not ready for release {version}:{lines}")


if __name__ == "__main__":
    main()
