"""The receipt of a release's soak: a committed file with each stage's pass, for a machine without the records.

As a program, it fails and says why unless the receipt covers every stage on the sources as they are now.
"""

import sys
import textwrap
from pathlib import Path

from catalog import Catalog
from digests import Sources
from records import Record

# No stage reads this folder, so the receipt does not outdate itself.
FILE = Path(".ci/soak-receipt")
HEADING = "# `just soak --release` writes this file: each stage, the digest of its sources, its seed and its size.\n"


def write(passes: dict[str, Record]) -> None:
    FILE.write_text(HEADING + "".join(f"{name} {one.inputs} {one.seed} {one.size}\n" for name, one in passes.items()))


def uncovered() -> list[str]:
    passed = {tuple(line.split()[:2]) for line in FILE.read_text().splitlines()}
    catalog, sources = Catalog(), Sources()
    return [stage.name for stage in catalog.stages() if (stage.name, catalog.inputs_of(stage, sources)) not in passed]


def main() -> int:
    if not FILE.exists():
        print(f"there is no {FILE}")
        return 1
    if left := uncovered():
        print(f"these stages have not passed on these sources: {textwrap.shorten(' '.join(left), 200)}")
    return 1 if left else 0


if __name__ == "__main__":
    sys.exit(main())
