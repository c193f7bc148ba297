r"""Compares what a block printed with what its page shows.

Ids, times, blank lines and the width of columns may differ, and the pages leave out the links to the web interface
that commands add. Three dots stand for any text, and alone on a line for any number of lines.

>>> matches('ID = 5c5b03ab\n...\nCount  = 2', 'ID = 0f00aa19\nName = a\n\nCount = 2\n')
True
>>> matches('Count = 2', 'Count = 3'), matches('Count = 2', 'Count = 2\nError'), matches('a ...\nc', 'a b\nb\nc')
(False, False, False)
>>> [matches('lost 0 of 12', text, [NUMBER]) for text in ('lost 0 of 7', 'lost 1 of 7', 'lost 0 of 0')]
[True, False, False]
"""

import re
from collections.abc import Sequence

VARYING = [
    r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b",
    r"\b[0-9a-f]{40}\b",
    r"\b[0-9a-f]{8}\b",
    r"\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)",
    r"\b(?:\d+[hms])+ (?:ago|from now)\b",
]
HINT = re.compile(r"==> .* in the Web UI: ")
# A whole number above 0, or a fraction.
NUMBER = r"\d+\.\d+|[1-9]\d*"


def matches(shown: str, printed: str, varying: Sequence[str] = ()) -> bool:
    kinds = [*VARYING, *varying]
    pattern = "".join(r"(?:.*\n)*?" if line == "..." else of_line(line, kinds) + r"\n" for line in lines(shown))
    return re.fullmatch(pattern, "".join(line + "\n" for line in lines(printed))) is not None


def lines(text: str) -> list[str]:
    return [" ".join(line.split()) for line in text.splitlines() if line.strip() and not HINT.match(line)]


def of_line(line: str, kinds: list[str]) -> str:
    pattern, end = "", 0
    for found in re.finditer("|".join(f"({kind})" for kind in [r"\.\.\.", *kinds]), line):
        pattern += re.escape(line[end : found.start()]) + f"(?:{['.*', *kinds][found.lastindex - 1]})"
        end = found.end()
    return pattern + re.escape(line[end:])
