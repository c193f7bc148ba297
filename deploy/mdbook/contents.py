"""Reads the book's table of contents from the manual's index, so that there is no second list of pages."""

import re
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MANUAL = ROOT / "docs"
INDEX = MANUAL / "README.md"

# A page, and how deep the table of contents indents it.
Entry = tuple[Path, int]


def parts() -> dict[str, list[Entry]]:
    """Each section of the index, with the pages of the folder of that name in the order of their links."""
    found = {}
    for section in INDEX.read_text().split("\n## ")[1:]:
        heading = section.partition("\n")[0]
        found[heading] = list(entries(section, MANUAL / heading.lower()))
    return found


def entries(section: str, folder: Path) -> Iterator[Entry]:
    pages = linked_pages(section, MANUAL, folder)
    for page in pages:
        yield page, 0
        if page.name == "README.md":
            own = linked_pages(page.read_text(), page.parent, page.parent)
            yield from ((child, 1) for child in own if child.parent == page.parent and child not in pages)


def linked_pages(text: str, start: Path, folder: Path) -> list[Path]:
    pages = ((start / path).resolve() for path in re.findall(r"\]\(([^)#:]+\.md)[)#]", text))
    return [page for page in dict.fromkeys(pages) if folder in page.parents]
