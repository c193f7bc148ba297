#!/usr/bin/env python3
"""Follows the links of the manual and the paths into it that other files name, and finds pages that no index lists."""

import doctest
import os
import re
import sys
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parents[2]
MANUAL = ROOT / "docs"
CONTRIBUTING = ROOT / "contributing"
# The comments of this crate become a page of the reference, so their links start there.
COMMENTS_OF_A_PAGE = ROOT / "crates/config/src"
NOT_SOURCES = {".git", "target", "node_modules", "__pycache__", ".ruff_cache"}

FENCED = re.compile(r"^ *(`{3,})[^`\n]*\n.*?^ *\1$", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"(`+)[^\n]+?\1")
LINK = re.compile(r'\]\(([^)\s]+)(?: "[^"]*")?\)|\b(?:src|href)="([^"]+)"|^\[[^\]^]+\]: +(\S+)', re.MULTILINE)
# A path that goes on from a host or another folder, as in a URL, is not one of this manual.
CITATION = re.compile(r"(?:(?<![\w/-])|(?<=\./)|(?<=doc/drover/))(?:docs|contributing)/(?:[\w/.#-]|\{[\w,-]+\})*")


def blank(pattern: re.Pattern, text: str) -> str:
    """Removes each match but keeps its line ends, so that the lines keep their numbers."""
    return pattern.sub(lambda found: "\n" * found[0].count("\n"), text)


def anchors(text: str) -> set[str]:
    r"""The anchors that GitHub gives to a page.

    >>> sorted(anchors('# 1. A `b_c`, [d](e)\n## X\n## X\n```\n# comment\n```\n<a id="own"></a>'))
    ['1-a-b_c-d', 'own', 'x', 'x-1']
    """
    text, seen = blank(FENCED, text), Counter()
    found = set(re.findall(r'<a (?:id|name)="([^"]+)"', text))
    for heading in re.findall(r"^#+ +(.*?) *$", text, re.MULTILINE):
        name = re.sub(r"\]\([^)]*\)|[^\w -]", "", heading.lower()).replace(" ", "-")
        found.add(f"{name}-{seen[name]}" if seen[name] else name)
        seen[name] += 1
    return found


def links(text: str) -> Iterator[tuple[int, str]]:
    r"""Each relative link, with its line.

    >>> list(links('```\n[a](code)\n```\n[`b`](b.md#c) `[d](e)` [f](https://f) <img src="g.webp">'))
    [(4, 'b.md#c'), (4, 'g.webp')]
    """
    text = blank(CODE_SPAN, blank(FENCED, text))
    for found in LINK.finditer(text):
        if not re.match(r"[a-z]+:", target := found[found.lastindex]):
            yield text.count("\n", 0, found.start()) + 1, unquote(target)


def citations(text: str) -> Iterator[tuple[int, str]]:
    """Each path into the manual, with its line. Braces list names, as in a shell.

    >>> [path for _, path in citations("See ../docs/{start,guides}. Not https://example.com/docs/other.")]
    ['docs/start', 'docs/guides']
    """
    for found in CITATION.finditer(text):
        for path in expanded(found[0].rstrip(".")):
            yield text.count("\n", 0, found.start()) + 1, path


def expanded(path: str) -> list[str]:
    braces = re.search(r"\{(.*?)\}", path)
    if not braces:
        return [path]
    before, after = path[: braces.start()], path[braces.end() :]
    if "," not in braces[1]:
        # A program fills in this name, so only the folder can be checked.
        return [before.rpartition("/")[0]]
    return [whole for name in braces[1].split(",") for whole in expanded(before + name + after)]


@cache
def anchors_of(page: Path) -> set[str]:
    return anchors(page.read_text())


def files() -> Iterator[Path]:
    for folder, folders, names in os.walk(ROOT):
        folders[:] = sorted(set(folders) - NOT_SOURCES)
        yield from (path for name in sorted(names) if (path := Path(folder, name)).is_file())


def references(file: Path) -> Iterator[tuple[int, Path, str]]:
    """What a file refers to: the line, the folder from which the path starts, and the path with its anchor."""
    text = file.read_text(errors="replace")
    if file.suffix == ".md":
        if file.parent not in (ROOT, CONTRIBUTING) and MANUAL not in file.parents:
            return
        yield from ((line, file.parent, target) for line, target in links(text))
        text = blank(LINK, text)
    elif COMMENTS_OF_A_PAGE in file.parents:
        yield from ((line, MANUAL / "reference", target) for line, target in links(text) if ".md" in target)
    if ("docs/" in text or "contributing/" in text) and "\0" not in text:
        yield from ((line, ROOT, target) for line, target in citations(text))


def fault(file: Path, start: Path, target: str) -> str | None:
    path, _, anchor = target.partition("#")
    goal = (start / path).resolve() if path else file
    if not goal.exists():
        return "no such file"
    if anchor and goal.suffix == ".md" and anchor not in anchors_of(goal):
        return "no such heading"
    return None


def unlisted() -> list[Path]:
    """The pages that neither the manual's index lists, nor an index that it leads to. An index is a README.md."""
    indexes = [MANUAL / "README.md"]
    listed = set(indexes)
    for index in indexes:
        for _, target in links(index.read_text() if index.exists() else ""):
            page = (index.parent / target.partition("#")[0]).resolve()
            if page not in listed and page.name == "README.md" and MANUAL in page.parents:
                indexes.append(page)
            listed.add(page)
    return sorted(set(MANUAL.rglob("*.md")) - listed)


def main() -> int:
    followed, errors = 0, [f"{page.relative_to(ROOT)}: no index lists this page" for page in unlisted()]
    for file in files():
        for line, start, target in references(file):
            followed += 1
            if reason := fault(file, start, target):
                errors.append(f"{file.relative_to(ROOT)}:{line}: {reason}: {target}")
    print(*errors, f"links: {followed} followed, {len(errors)} errors", sep="\n")
    return 1 if doctest.testmod().failed or errors else 0


if __name__ == "__main__":
    sys.exit(main())
