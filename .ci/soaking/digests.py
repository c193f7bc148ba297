"""Names the checkout's sources, committed or not. As a program, it prints a digest of the product's sources."""

import hashlib
import os
import subprocess
from collections.abc import Callable, Iterable
from fnmatch import fnmatchcase
from pathlib import Path

# What cargo reads for the binary, and what it does not read below those paths.
PRODUCT = ("Cargo.*", "rust-toolchain.toml", ".cargo", "agent", "cli", "client-agent", "crates", "proto", "server")
TESTS_OF_THE_PRODUCT = ("*/tests", "*/tests.rs", "client-agent/src/agent/stories*")


def git(*words: str) -> str:
    return os.fsdecode(subprocess.run(["git", *words], stdout=subprocess.PIPE, check=True).stdout)


def current_commit() -> str:
    """The checkout's commit. Changes that are not committed add a digest to it."""
    commit = git("rev-parse", "HEAD").strip()
    return f"{commit}+{digest(lambda _: True)}" if git("status", "--porcelain") else commit


def digest(counts: Callable[[str], bool]) -> str:
    """A digest of the files whose path `counts`, without those that git ignores."""
    paths = sorted(git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"))
    lines = [f"{path} {state}" for path in paths if counts(path) and (state := state_of(Path(path)))]
    return hashlib.sha256(os.fsencode("\n".join(lines))).hexdigest()[:16]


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
    print(digest(is_product))
