"""Computes digests of the checkout's files, committed or not.

As a program, it prints that of the product's sources, or with `--tests` the patterns of the tests among those sources.
"""

import hashlib
import os
import subprocess
import sys
from collections.abc import Callable, Iterable
from fnmatch import fnmatchcase
from pathlib import Path

# What cargo reads for the binary, and what it does not read below those paths.
PRODUCT = ("Cargo.*", "rust-toolchain.toml", ".cargo", "agent", "cli", "client-agent", "crates", "proto", "server")
TESTS_OF_THE_PRODUCT = ("*/tests", "*/tests.rs", "client-agent/src/agent/stories*")


class Sources:
    """The files of the checkout in the working directory as they are now, without those that git ignores."""

    def __init__(self) -> None:
        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        paths = os.fsdecode(subprocess.run(listing, stdout=subprocess.PIPE, check=True).stdout).split("\0")
        self._files = {path: state for path in sorted(paths) if (state := state_of(Path(path)))}

    def digest(self, counts: Callable[[str], bool], extra: str = "") -> str:
        """A digest of the files whose path `counts`, and of the text `extra`."""
        lines = [f"{path} {state}" for path, state in self._files.items() if counts(path)]
        return hashlib.sha256(os.fsencode("\n".join([extra, *lines]))).hexdigest()[:16]


def is_product(path: str) -> bool:
    return is_among(path, PRODUCT) and not is_among(path, TESTS_OF_THE_PRODUCT)


def is_among(path: str, patterns: Iterable[str]) -> bool:
    """Whether a pattern matches the path or a folder above it. A star also matches slashes."""
    return any(fnmatchcase(path, pattern) or fnmatchcase(path, f"{pattern}/*") for pattern in patterns)


def state_of(path: Path) -> str | None:
    """A text that changes with the file's content or its permission to run. None if the file has been deleted."""
    if path.is_symlink():
        return f"link {os.readlink(path)}"
    if not path.is_file():
        return None
    return f"{path.stat().st_mode & 0o100} {hashlib.sha256(path.read_bytes()).hexdigest()}"


if __name__ == "__main__":
    print(" ".join(TESTS_OF_THE_PRODUCT) if sys.argv[1:] == ["--tests"] else Sources().digest(is_product))
