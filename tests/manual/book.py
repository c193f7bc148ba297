#!/usr/bin/env python3
"""Builds the book, follows its links, and tries its diagrams and its search in a browser."""

import html
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from browser import Browser, browsing
from places import ROOT, require
from rig.wait import within

REFERENCE = re.compile(r'<(\w+)\b[^<>]*? (?:href|src)="([^"]*)"')
DRAWN = """
return [...document.querySelectorAll('.mermaid')].map(node => !!node.querySelector('svg .node, svg .actor'));
"""


def link_faults(book: Path) -> Iterator[str]:
    pages = {page: page.read_text() for page in sorted(book.rglob("*.html")) if page.name != "404.html"}
    anchors = {page: set(re.findall(r' id="([^"]+)"', text)) for page, text in pages.items()}
    followed = 0
    for page, text in pages.items():
        for tag, target in set(REFERENCE.findall(text)):
            if re.match(r"[a-z]+:|//", target):
                if tag != "a":
                    yield f"{page.relative_to(book)}: loads from the network: {target}"
                continue
            followed += 1
            path, _, anchor = unquote(html.unescape(target)).partition("#")
            goal = (page.parent / path).resolve() if path else page
            if book not in goal.parents or not goal.is_file() or (anchor and anchor not in anchors.get(goal, ())):
                yield f"{page.relative_to(book)}: no such file or heading: {target}"
    print(f"book: {followed} links followed on {len(pages)} pages")


def diagram_faults(browser: Browser) -> Iterator[str]:
    # A hit of the search opens its page with words marked, also those in a diagram.
    page = "concepts/how-it-works.html?highlight=server"
    browser.open(page)
    if not within(60, lambda: set(browser.run(DRAWN)) == {True}):
        yield f"{page}: a diagram is not drawn"


def search_faults(browser: Browser) -> Iterator[str]:
    """Prints the misses. Only a broken search is a fault, because any edit of the manual moves some hits."""
    lines = Path(__file__).with_name("questions.txt").read_text().splitlines()
    questions = [line.split(" -> ") for line in lines if not line.startswith("#")]
    browser.open_search()
    answered = 0
    for question, answers in questions:
        hits = [hit.replace(".html", "") for hit in browser.search(question)[:3]]
        if any(answer in hit for answer in answers.split() for hit in hits):
            answered += 1
        else:
            print(f"book: '{question}' finds instead: {', '.join(hits) or 'nothing'}")
    print(f"book: {answered} of {len(questions)} questions have their answer among the first three hits")
    if not answered:
        yield "the search is broken: it answers none of the questions"


def main() -> int:
    if not all(require("the book", need) for need in ("mdbook", "mdbook-mermaid")):
        return 0
    with tempfile.TemporaryDirectory() as scratch:
        book = Path(scratch).resolve()
        if subprocess.run([ROOT / "deploy/book", book], stdout=subprocess.DEVNULL).returncode:
            return 1
        faults = list(link_faults(book))
        if require("the book's diagrams and search", "chromedriver"):
            with browsing(book) as browser:
                faults += [*diagram_faults(browser), *search_faults(browser)]
    print(*faults, f"book: {len(faults)} errors", sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
