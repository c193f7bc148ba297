"""Generates tasks with an artifact: forms of its address, options, destinations and kinds of archive."""

import bz2
import gzip
import hashlib
import io
import lzma
import tarfile
import zipfile
from random import Random
from urllib.parse import quote

from node_observation import NEXT, Case, shell

COMPRESSIONS = {"gz": gzip.compress, "bz2": bz2.compress, "xz": lzma.compress}
TARS = {"tar": "", "tar.gz": "gz", "tgz": "gz", "tar.bz2": "bz2", "tbz2": "bz2", "tar.xz": "xz", "txz": "xz"}
NAMES = ["tool", "a b", "é.txt", ".hidden", "bin/run", "deep/er/file", "x" * 120]
# Name, mode and content; a directory has no content.
Entry = tuple[str, int, bytes | None]
S3_KEYS = {"aws_access_key_id": "compared", "aws_access_key_secret": "secret"}
LISTING = (
    "find local secrets/a ../alloc/data -mindepth 1 -printf '%p %y %m %l\\n' | sort;"
    f"echo {NEXT};"
    "find local secrets/a ../alloc/data -type f -exec md5sum {} + | sort"
)


def entries(chance: Random) -> list[Entry]:
    top = chance.choice(["", "", "app-1.2/", "./"])
    names = chance.sample(NAMES, chance.choice([1, 1, 2, 4]))
    files: list[Entry] = [(top + name, chance.choice([0o644, 0o755, 0o600, 0o4755]), name.encode()) for name in names]
    return [(top + "keys/", chance.choice([0o700, 0o755, 0o750]), None)] * (chance.random() < 0.3) + files


def tar(chance: Random, content: list[Entry]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(
        fileobj=packed, mode="w", format=chance.choice([tarfile.GNU_FORMAT, tarfile.PAX_FORMAT])
    ) as archive:
        for name, mode, text in content:
            entry = tarfile.TarInfo(name)
            entry.mode, entry.size, entry.mtime = mode, len(text or b""), 1_500_000_000
            entry.type = tarfile.DIRTYPE if text is None else tarfile.REGTYPE
            archive.addfile(entry, io.BytesIO(text or b""))
    return packed.getvalue()


def zipped(chance: Random, content: list[Entry]) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, mode, text in content:
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (mode | (0o040000 if text is None else 0o100000)) << 16
            archive.writestr(entry, text or b"", chance.choice([zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED]))
    return packed.getvalue()


def file_of(chance: Random, ending: str) -> bytes:
    if ending in TARS:
        return COMPRESSIONS.get(TARS[ending], bytes)(tar(chance, entries(chance)))
    if ending == "zip":
        return zipped(chance, entries(chance))
    return COMPRESSIONS.get(ending, bytes)(b"#!/bin/sh\necho plain\n")


def case(chance: Random) -> Case:
    def sometimes(often: float = 0.15) -> bool:
        return chance.random() < often

    ending = chance.choice([*TARS, *COMPRESSIONS, "zip", "zip", "zip", "sh", "sh", "txt"])
    body, options = file_of(chance, ending), {}
    name = chance.choice(["app", "app-1.2", "a b", "a+b"]) + "." + ending
    if sometimes() and ending not in ("sh", "txt"):
        name, options["archive"] = "download", ending
    elif sometimes():
        options["archive"] = "false"
    is_plain = ending in ("sh", "txt") or options.get("archive") == "false"
    files = {f"/v1/{name}": body}
    if sometimes(0.3):
        kind = chance.choice(["md5", "sha1", "sha256", "sha512"])
        digest = hashlib.new(kind, body + b"!" * sometimes(0.1)).hexdigest()
        files["/v1/SUMS"] = f"{'0' * len(digest)}  other\n{digest}  {name}\n".encode()
        options["checksum"] = chance.choice(
            [f"{kind}:{digest}", digest, f"{kind}:{digest.upper()}", "file:http://@SERVER@/v1/SUMS"]
        )
    options |= dict(
        chance.sample(
            [("ref", "v1"), ("depth", "1"), ("token", "a&b c"), ("filename", "named"), ("job", "${NOMAD_JOB_NAME}")],
            chance.choice([0, 0, 1, 2]),
        )
    )
    in_address = {key: options.pop(key) for key in sorted(options) if sometimes(0.4) and key != "job"}
    source = chance.choice(["", "", "", "http::"]) + "http://" + chance.choice(["", "", "", "ci:p%40ss@"]) + "@SERVER@"
    source += "/moved" * sometimes() + "/v1/" + quote(name) + chance.choice([""] * 8 + ["//*", "//app-1.2"])
    source += "?" * bool(in_address) + "&".join(f"{key}={quote(value, ':/@')}" for key, value in in_address.items())
    if sometimes():
        # With keys and the server's own address, neither program asks anywhere else.
        source = f"s3::http://@SERVER@/v1/{quote(name)}"
        options = {key: value for key, value in (options | in_address).items() if key in ("archive", "checksum")}
        options |= S3_KEYS | chance.choice([{}, {"region": "eu-west-1"}, {"version": "7"}])
    mode = "file" if ending in COMPRESSIONS and sometimes(0.8) else chance.choice(["any"] * 4 + ["file", "dir"])
    places = [
        "local/a",
        "local/a/b",
        "${NOMAD_TASK_DIR}/a",
        "secrets/a/b",
        "${NOMAD_ALLOC_DIR}/data/a",
        "../alloc/data/a",
    ]
    artifact = {
        "GetterSource": source,
        "GetterOptions": options,
        "GetterMode": mode,
        "RelativeDest": chance.choice(places + ["local/"] * 3 * (mode != "file")),
        "GetterHeaders": dict(
            chance.sample([("X-Own", "${NOMAD_TASK_NAME}"), ("Authorization", "Bearer b")], chance.choice([0, 0, 1]))
        ),
    }
    traits = ["s3", mode] if source.startswith("s3::") else ["http", mode] + ["plain"] * is_plain
    traits += ["subfolder"] * ("//" in source.split("://")[1])
    return Case(shell(LISTING, Artifacts=[artifact]), ["entries", "contents"], files=files, traits=traits)
