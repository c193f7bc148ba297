"""Reads the shell blocks of a page, with the output that the page shows for them.

A block is fenced as `sh`. Its output is the next block that is fenced as `text`, unless a heading or another `sh` block
comes first. Comments of the form `<!-- test: ... -->` before a block say how to run it:

  not run, REASON    The block is left out, and the reason is printed.
  slow, REASON       The block runs only with --whole.
  needs Docker       The page gets a Docker engine of its own. Where that is impossible, the block is skipped.
  repeat             The block only reads, and is repeated until its output matches: a reader is slower than a test.
  status N           A command of the block ends with this status instead of 0.
  numbers vary       Any number stands for each number of the output that is not 0.
  varies, PATTERN    Any match of the regular expression stands for each match in the output. It has no groups.
  after FUNCTION     The function runs first. It is in the file beside this one that is named after the page.

If that file has a function `at_the_end`, it runs after the last block.
"""

import re
from dataclasses import dataclass, field
from pathlib import Path

from output import NUMBER

PARTS = re.compile(
    r"^```(?P<language>\w*)\n(?P<body>.*?)^```$|^<!-- test: (?P<directive>[^\n]*) -->$|^#+ (?P<heading>[^\n]+)",
    re.MULTILINE | re.DOTALL,
)


@dataclass
class Block:
    line: int = 0
    # The heading above the block, in lower case and with hyphens.
    section: str = ""
    commands: str = ""
    output: str | None = None
    not_run: str = ""
    slow: str = ""
    needs_docker: bool = False
    repeat: bool = False
    status: int = 0
    varying: list[str] = field(default_factory=list)
    after: str = ""


def blocks(path: Path) -> list[Block]:
    """Raises ValueError for an unknown directive, and for a shell block that this reader would pass over."""
    text = path.read_text()
    found, coming, awaits_output, section = [], Block(), False, ""
    for part in PARTS.finditer(text):
        if part["directive"]:
            direct(coming, part["directive"])
        elif part["language"] == "sh":
            coming.line, coming.commands = text.count("\n", 0, part.start()) + 1, part["body"]
            coming.section = section
            found.append(coming)
            coming, awaits_output = Block(), True
        elif part["language"] == "text" and awaits_output:
            found[-1].output, awaits_output = part["body"], False
        elif part["heading"]:
            awaits_output, section = False, part["heading"].lower().replace(" ", "-")
    if len(found) != len(re.findall(r"```(?:sh|bash|shell|console)$", text, re.MULTILINE)):
        raise ValueError(f"{path}: a shell block is indented, or is not fenced as sh")
    return found


def direct(block: Block, directive: str) -> None:
    name, _, reason = directive.partition(", ")
    match name.split():
        case ["not", "run"] if reason:
            block.not_run = reason
        case ["slow"] if reason:
            block.slow = reason
        case ["needs", "Docker"]:
            block.needs_docker = True
        case ["repeat"]:
            block.repeat = True
        case ["status", number]:
            block.status = int(number)
        case ["numbers", "vary"]:
            block.varying.append(NUMBER)
        case ["varies"] if reason:
            block.varying.append(reason)
        case ["after", function]:
            block.after = function
        case _:
            raise ValueError(f"unknown directive: {directive}")
