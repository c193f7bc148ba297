"""Prints the libraries that are linked into the binaries of a release, as a CycloneDX document.

Usage: python3 deploy/packaging/sbom.py VERSION, from the root of the repository

It asks as the licence notices do, because `cargo metadata` alone would add the libraries that only the tests turn on.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any
from urllib.parse import quote

from notices import TARGETS, Crate, linked_crates

LOCKED = re.compile(r'name = "(.+)"\nversion = "(.+)"\nsource = .*\nchecksum = "(\w+)"')


def component(crate: Crate, checksums: dict[tuple[str, str], str]) -> dict[str, Any]:
    name, version = crate["name"], crate["version"]
    url = f"pkg:cargo/{name}@{quote(version)}"
    found = {"type": "library", "bom-ref": url, "name": name, "version": version, "purl": url}
    if crate["license"]:
        # Old crates separate the choices with a slash.
        found["licenses"] = [{"expression": re.sub(r" ?/ ?", " OR ", crate["license"])}]
    if checksum := checksums.get((name, version)):
        found["hashes"] = [{"alg": "SHA-256", "content": checksum}]
    return found


def main() -> None:
    locked = LOCKED.findall(Path("Cargo.lock").read_text())
    checksums = {(name, version): checksum for name, version, checksum in locked}
    crates = {crate["id"]: crate for package in TARGETS for crate in linked_crates(package)}
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "application", "name": "drover", "version": sys.argv[1]}},
        "components": sorted((component(crate, checksums) for crate in crates.values()), key=lambda one: one["purl"]),
    }
    print(json.dumps(document, indent=2))


if __name__ == "__main__":
    main()
