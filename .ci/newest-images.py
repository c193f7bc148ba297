"""Fails if the maker of a pinned default image has a newer release. An image with a shorter tag follows by itself."""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

IMAGES = Path(__file__).resolve().parents[1] / "crates/api/src/default_images.rs"
# Each image's repository, and how many numbers of its version name the line that still gets fixes.
MAKERS = {
    "traefik": ("https://github.com/traefik/traefik", 1),
    "prom/prometheus": ("https://github.com/prometheus/prometheus", 2),
}
RELEASE = r"v?(\d+\.\d+\.\d+)"


def numbers(release: str) -> list[int]:
    return [int(number) for number in release.split(".")]


def releases_of(repository: str) -> list[str]:
    listing = ["git", "ls-remote", "--tags", "--refs", repository]
    tags = subprocess.run(listing, stdout=subprocess.PIPE, text=True, check=True, timeout=120).stdout
    return re.findall(rf"refs/tags/{RELEASE}$", tags, re.MULTILINE)


def faults(source: str) -> Iterator[str]:
    pinned = re.findall(rf'"([\w/.-]+):{RELEASE}[^"]*"', source)
    for image in sorted(set(MAKERS) - {image for image, _ in pinned}):
        yield f"{image} is not pinned any more; remove it from MAKERS"
    for image, release in pinned:
        if image not in MAKERS:
            yield f"{image} is pinned; add its repository to MAKERS"
            continue
        repository, depth = MAKERS[image]
        line = [other for other in releases_of(repository) if numbers(other)[:depth] == numbers(release)[:depth]]
        if release not in line:
            yield f"{image} {release} is no release of {repository}"
        elif (newest := max(line, key=numbers)) != release:
            yield f"{image} {release} is older than {newest}; read its advisories, and change the pin"


if __name__ == "__main__":
    found = "\n".join(faults(IMAGES.read_text()))
    print(found or "Each pinned image is the newest release of its line.")
    sys.exit(1 if found else 0)
