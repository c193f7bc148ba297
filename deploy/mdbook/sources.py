"""Copies the manual into the directory that it is given, in the form that mdBook reads.

What the pages link to outside the manual becomes a page too, because the book is read without the repository. Only
the pages for contributors stay out.
"""

import os
import re
import shutil
import sys
from pathlib import Path

from contents import INDEX, MANUAL, ROOT, parts

# Code and comments come first, so that nothing in them counts as a link or a tag.
PIECES = re.compile(
    r"^ *(?P<fence>`{3,})[^`\n]*\n.*?^ *(?P=fence)$|(?P<ticks>`+)[^\n]+?(?P=ticks)|<!--.*?-->|\\."
    r"|\[(?P<label>[^]\n]+)\]\([./]*(?P<contributing>CONTRIBUTING\.md|contributing/[^)#]+)[^)]*\)"
    r'|(?P<opening>\]\(|\bsrc=")(?![a-z]+:)(?P<path>[^)"#\s]+)'
    r"|(?P<bracket><)(?!a id=|/a>|img |br>|https?:)",
    re.MULTILINE | re.DOTALL,
)


def main(out: Path) -> None:
    contents = parts()
    pages = [INDEX, *(page for entries in contents.values() for page, _ in entries)]
    for page in sorted(set(MANUAL.rglob("*.md")) - set(pages)):
        sys.exit(f"{page.relative_to(ROOT)}: the index does not list this page in the section of its folder")
    shutil.copytree(MANUAL, out, ignore=shutil.ignore_patterns("*.md"))
    contents |= {"The project": [], "Files": []}
    # The list grows while the loop reads it.
    for page in pages:
        text, goals = adapted(page)
        (out / place(page)).parent.mkdir(parents=True, exist_ok=True)
        (out / place(page)).write_text(text)
        for goal in goals:
            if MANUAL not in goal.parents and goal not in pages:
                pages.append(goal)
                contents["The project" if goal.suffix == ".md" else "Files"].append((goal, 0))
    summary = ["# Summary\n", link(INDEX)]
    for heading, entries in contents.items():
        summary += [f"\n# {heading}\n", *(f"{'  ' * depth}- {link(page)}" for page, depth in entries)]
    (out / "SUMMARY.md").write_text("\n".join(summary) + "\n")


def adapted(page: Path) -> tuple[str, list[Path]]:
    """The page's text with the book's paths in its links, and the files that it links to."""
    goals = []

    def replacement(piece: re.Match[str]) -> str:
        if piece["bracket"]:
            # A browser would take a placeholder such as <name> for a tag, and hide it.
            return "&lt;"
        if piece["contributing"]:
            return f"{piece['label']} (`{piece['contributing']}` in the repository)"
        if not piece["path"]:
            return piece[0]
        goal = (page.parent / piece["path"]).resolve()
        if not goal.exists() or ROOT not in goal.parents:
            sys.exit(f"{page.relative_to(ROOT)}: the repository has no file {piece['path']}")
        goals.append(goal)
        return piece["opening"] + os.path.relpath(place(goal), place(page).parent)

    return PIECES.sub(replacement, markdown(page)), goals


def markdown(source: Path) -> str:
    """The text of a page, or a page that shows another file or the files of a folder."""
    if source.suffix == ".md":
        return source.read_text()
    heading = f"# {source.relative_to(ROOT)}\n\n"
    if source.is_dir():
        return heading + "\n".join(f"#{markdown(file)}" for file in sorted(source.iterdir()))
    return f"{heading}````text\n{source.read_text().rstrip()}\n````\n"


def place(source: Path) -> Path:
    """The path of a file in the book."""
    if MANUAL in source.parents:
        path = source.relative_to(MANUAL)
    elif source.suffix == ".md":
        path = "project" / source.relative_to(ROOT)
    else:
        path = Path(f"files/{source.relative_to(ROOT)}.md")
    return path.with_name("index.md") if path.name == "README.md" else path


def link(page: Path) -> str:
    title = next(line[2:] for line in markdown(page).splitlines() if line.startswith("# "))
    return f"[{title}]({place(page)})"


if __name__ == "__main__":
    main(Path(sys.argv[1]))
