"""Writes the licence notices of everything that is linked into the binary, and fails if one is missing.

Usage: python3 deploy/packaging/notices.py DIRECTORY drover|workstation, from the root of the repository

It copies the crates' own files at any depth, because a manifest names neither the licence of bundled C code nor a
NOTICE file. The folder `licenses` beside it has the notices of what the linker adds, as zig 0.17.1 ships them.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, NoReturn

# A package of `cargo metadata`.
Crate = dict[str, Any]

# The packages of the two binaries, each with the targets for which a release has it.
TARGETS = {
    "drover": [f"{processor}-unknown-linux-{libc}" for processor in ("x86_64", "aarch64") for libc in ("gnu", "musl")],
    "workstation": ["x86_64-apple-darwin", "aarch64-apple-darwin"],
}
NOTICE = re.compile(r"licen[cs]e|copying|copyright|notice|authors|patents", re.IGNORECASE)
LICENCE = re.compile(r"licen[cs]e|copying", re.IGNORECASE)
UNLINKED_FOLDERS = {"benches", "examples", "tests", ".github"}
# Crates whose own licence lies deeper, or in a crate of the same repository: that crate, and the path in it.
LICENCE_ELSEWHERE = dict.fromkeys(["mimalloc", "libmimalloc-sys"], ("libmimalloc-sys", "mimalloc/LICENSE"))
INTRODUCTION = """\
Drover's binary contains the Rust libraries below, unchanged. Their source code
is at the addresses given, and cargo fetches it by name and version. The numbers
refer to the texts after the list.

The binary also contains Rust's standard library (rust.html). One that was linked
with zig contains zig's runtime (zig.txt), and a static one musl (musl.txt).
"""


def fail(reason: str) -> NoReturn:
    sys.exit(f"deploy/package: cannot write the licence notices, because {reason}")


def output_of(*command: str) -> str:
    try:
        return subprocess.run(command, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        fail(f"`{' '.join(command)}` failed")


def linked_crates(package: str) -> list[Crate]:
    targets = TARGETS[package]
    # Only `cargo tree` leaves out the features that the workspace's tests turn on.
    options = [f"--package={package}", "--edges=normal,no-proc-macro", "--prefix=none", "--color=never"]
    tree = output_of("cargo", "tree", "--locked", *options, *(f"--target={target}" for target in targets))
    platforms = (f"--filter-platform={target}" for target in targets)
    metadata = json.loads(output_of("cargo", "metadata", "--locked", "--format-version=1", *platforms))
    by_release = {(crate["name"], crate["version"]): crate for crate in metadata["packages"]}
    linked = [by_release[release] for release in sorted(set(re.findall(r"^(\S+) v(\S+)", tree, re.MULTILINE)))]
    return [crate for crate in linked if crate["id"] not in metadata["workspace_members"]]


def files_of(crate: Crate) -> dict[str, str]:
    """The texts by their path in the crate."""
    folder = Path(crate["manifest_path"]).parent
    texts = {}
    for file in sorted(folder.rglob("*")):
        path = file.relative_to(folder)
        is_notice = NOTICE.search(str(path)) and path.suffix != ".rs" and path.parts[0] not in UNLINKED_FOLDERS
        if is_notice and file.is_file():
            texts[str(path)] = read(file)
    return texts


def notices_of(crate: Crate, crates: list[Crate]) -> dict[str, str]:
    texts = files_of(crate)
    if any(LICENCE.search(Path(path).parts[0]) for path in texts):
        return texts
    if crate["name"] in LICENCE_ELSEWHERE:
        holder, path = LICENCE_ELSEWHERE[crate["name"]]
        found = [text for other in crates if other["name"] == holder if (text := files_of(other).get(path))]
        return {**texts, path: found[0] if found else fail(f"{holder} no longer has {path}")}
    return {**texts, "the standard text, because the crate ships none": standard_text(crate)}


def standard_text(crate: Crate) -> str:
    expression = crate["license"] or "none"
    choices = [] if " AND " in expression else re.split(r" OR | ?/ ?", expression)
    if "Apache-2.0" in choices:
        return read(Path("LICENSE-APACHE"))
    if "MIT" in choices and crate["authors"]:
        terms = read(Path("LICENSE-MIT"))
        return f"Copyright (c) {', '.join(crate['authors'])}\n\n{terms[terms.index('Permission') :]}"
    fail(f"{crate['name']} {crate['version']} ships no text for its licence ({expression})")


def read(file: Path) -> str:
    return file.read_text(encoding="utf-8", errors="replace").strip("\n")


def document(crates: list[Crate]) -> str:
    """The list of the crates, and then each different text once."""
    numbers: dict[str, int] = {}
    lines = [INTRODUCTION]
    for crate in crates:
        lines.append(f"{crate['name']} {crate['version']}: {crate['license']}")
        if crate["repository"]:
            lines.append(f"    {crate['repository']}")
        for path, text in notices_of(crate, crates).items():
            lines.append(f"    [{numbers.setdefault(text, len(numbers) + 1)}] {path}")
    lines += [f"\n{f' [{number}] ':=^80}\n\n{text}" for text, number in numbers.items()]
    return "\n".join(lines) + "\n"


def notices_of_rust() -> Path:
    name = "COPYRIGHT-library.html"
    given = os.environ.get("DROVER_RUST_NOTICES")
    file = Path(given) if given else Path(output_of("rustc", "--print=sysroot").strip(), "share/doc/rust", name)
    if not file.is_file():
        fail(f"there is no {file}; set DROVER_RUST_NOTICES to the path of your Rust's {name}")
    return file


def main() -> None:
    if len(sys.argv) != 3 or sys.argv[2] not in TARGETS:
        sys.exit(__doc__)
    out, crates = Path(sys.argv[1]), linked_crates(sys.argv[2])
    if not crates:
        fail("cargo names no library")
    shutil.copytree(Path(__file__).with_name("licenses"), out)
    shutil.copyfile(notices_of_rust(), out / "rust.html")
    (out / "libraries.txt").write_text(document(crates), encoding="utf-8")


if __name__ == "__main__":
    main()
