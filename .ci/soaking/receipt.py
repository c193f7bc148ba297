"""The receipt of a release's soak: a committed file with each stage's pass, for a machine without the records.

Another checkout goes on from it, and `deploy/release` trusts it. As a program, this fails and says why unless the
receipt covers every stage on the sources as they are now.
"""

import re
import sys
import textwrap
from pathlib import Path

from catalog import Catalog
from digests import Sources
from records import Record

# No stage reads this folder, so the receipt does not outdate itself.
FILE = Path(".ci/soak-receipt")
HEADING = "# `just soak --release` writes this file: each stage, the digest of its sources, its seed and its size.\n"
LINE = re.compile(r"(\w+) (\w+) (\d+) (\d+)(?: kept from (\w+))?")


def write(passes: dict[str, Record]) -> None:
    FILE.write_text(HEADING + "".join(line_of(name, record) for name, record in passes.items()))


def line_of(name: str, record: Record) -> str:
    origin = f" kept from {record.kept_from}" if record.kept_from else ""
    return f"{name} {record.inputs} {record.seed} {record.size}{origin}\n"


def read() -> dict[str, Record]:
    """The passes by their stages. A line that a merge or an editor has damaged is none."""
    rows = (LINE.fullmatch(line.strip()) for line in (FILE.read_text() if FILE.exists() else "").splitlines())
    return {
        row[1]: Record(row[2], int(row[3]), int(row[4]), "passed", seconds=0, failures=0, kept_from=row[5] or "")
        for row in rows
        if row
    }


def sentence_on_kept(passes: dict[str, Record]) -> str:
    """Names the stages that have not run on these sources. It is empty if there are none."""
    names = " ".join(name for name, record in passes.items() if record.kept_from)
    return textwrap.fill(f"kept from earlier sources: {names}", 120, subsequent_indent="  ") if names else ""


def uncovered() -> list[str]:
    passed = {(name, record.inputs) for name, record in read().items()}
    catalog, sources = Catalog(), Sources()
    return [stage.name for stage in catalog.stages() if (stage.name, catalog.inputs_of(stage, sources)) not in passed]


def main() -> int:
    if not FILE.exists():
        print(f"there is no {FILE}")
        return 1
    if left := uncovered():
        print(f"these stages have not passed on these sources: {textwrap.shorten(' '.join(left), 200)}")
    elif sentence := sentence_on_kept(read()):
        # deploy/release shows the standard output only as the reason of a refusal.
        print(sentence, file=sys.stderr)
    return 1 if left else 0


if __name__ == "__main__":
    sys.exit(main())
