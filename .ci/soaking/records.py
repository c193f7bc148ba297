"""Keeps the last attempt at each stage in a file, and replaces that file whole so that no interruption tears it."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Literal

FOLDER = Path("target/soak")

# "interrupted" is written when a stage begins. "outdated" means that the checkout changed while it ran.
Result = Literal["passed", "failed", "skipped", "interrupted", "outdated"]


@dataclass(frozen=True)
class Record:
    commit: str
    seed: int
    size: int
    result: Result
    # How long the last attempt that ended by itself took.
    seconds: int
    # How often it has failed on this commit.
    failures: int
    # For a skipped stage, what the machine lacks.
    lacks: str = ""


def load(stage: str) -> Record | None:
    """None if the stage has never begun, or if its file is damaged. It then runs again."""
    try:
        return Record(**json.loads(path_of(stage).read_text()))
    except (FileNotFoundError, ValueError, TypeError):
        return None


def save(stage: str, record: Record) -> None:
    new = path_of(stage).with_suffix(".new")
    new.write_text(json.dumps(asdict(record)) + "\n")
    new.replace(path_of(stage))


def forget(stage: str) -> None:
    path_of(stage).unlink(missing_ok=True)


def log_of(step: str) -> Path:
    return FOLDER / f"{step}.log"


def failed_log_of(stage: str) -> Path:
    """The log of the last failure, which a later attempt leaves in place."""
    return FOLDER / f"{stage}.failed.log"


def path_of(stage: str) -> Path:
    return FOLDER / f"{stage}.json"
