"""Where two answers differ, once ids, hashes, times, indexes, the agents' ports and the programs' names are masked."""

import difflib
import functools
import itertools
import json
import re

TEXTS = [
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "<id>"),
    (r"\d{10}-[0-9a-f]{8}|(?<=periodic-)\d{10}", "<launch>"),
    (r"\b[0-9a-f]{8}\b", "<id>"),
    (r"\b\d+\.<id>", "<index>.<id>"),
    (r"2\d{3}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d| \+0000 UTC)?", "<time>"),
    (r"(\d+(mo|ms|[ydhms]))+ (ago|from now)", "<time>"),
    # Where the lines of this paragraph break depends on the length of its indexes.
    (r"(?s)Your provided check-index.*?arguments\.", lambda found: " ".join(re.sub(r"-\n +", "-", found[0]).split())),
    (r"(?i)(index\W{1,40})[1-9]\d*", r"\1<index>"),
    (r"(127\.0\.0\.1:)\d+", r"\1<port>"),
    (r"\b1\d{18}\b", "<time>"),
    (r"\bdrover\b", "nomad"),
]
TEXTS = [(re.compile(pattern), mask) for pattern, mask in TEXTS]
NUMBERS = re.compile(r".*Index|(Create|Modify|Submit|Tagged|Allocation|)Time|Timestamp|StatusUpdatedAt|LastContact")
# Lists that both programs order by ids which they have made up.
BY_ID = re.compile(r"GET /v1/(job/\{\}/(evaluations|allocations|deployments)|scaling/policies)")
ABSENT = "<no such key>"


def masked(value, key=""):
    if isinstance(value, dict):
        return {masked(name): masked(inner, name) for name, inner in value.items()}
    if isinstance(value, list):
        if key == "Objects":
            # Nomad shows the blocks of one name in a job's difference in an order that changes from call to call.
            runs = itertools.groupby(value, lambda block: block["Name"])
            value = [block for _, run in runs for block in sorted(run, key=lambda one: json.dumps(one, sort_keys=True))]
        return [masked(inner, key) for inner in value]
    if isinstance(value, str) and (key == "Hash" or key == "next" and value.isdigit()):
        return "<id>"
    if isinstance(value, str):
        return masked_text(value)
    if isinstance(value, int) and NUMBERS.fullmatch(key):
        return "<number>"
    if isinstance(value, float):
        return round(value, 12)
    return value


@functools.lru_cache(10_000)
def masked_text(text):
    for pattern, mask in TEXTS:
        text = pattern.sub(mask, text)
    return text


def differences(label, nomad, drover):
    """Triples of a place, Nomad's value and Drover's."""
    if nomad == drover:
        return []
    if BY_ID.fullmatch(label):
        for answer in (nomad, drover):
            if isinstance(answer["body"], list):
                answer["body"].sort(key=lambda one: (one["CreateIndex"], json.dumps(one.get("Target"))))
    nomad, drover = masked(nomad), masked(drover)
    if nomad["status"] != drover["status"]:
        return [("status", outcome(nomad), outcome(drover))]
    return list(walk("", nomad, drover))


def outcome(answer):
    text = answer.get("body", answer.get("stderr"))
    return f"{answer['status']} {text if isinstance(text, str) else ''}"


def without(items, others):
    """Each of `others` takes away one equal item."""
    left = list(items)
    for one in others:
        if one in left:
            left.remove(one)
    return left


def name_of(block):
    """The type of a block in a job's diff, and the name that the job gives it. An artifact goes by its destination."""
    names = [one for one in block["Fields"] or [] if one["Name"] in ("Name", "RelativeDest")]
    return block["Name"], [(one["Old"], one["New"]) for one in names]


def walk(place, nomad, drover):
    if nomad == drover:
        return
    if isinstance(nomad, dict) and isinstance(drover, dict):
        if place.endswith(".Fields") and nomad.get("Name") == drover.get("Name"):
            place += f".{nomad.get('Name')}"
        for key in sorted(nomad.keys() | drover.keys()):
            yield from walk(f"{place}.{key}", nomad.get(key, ABSENT), drover.get(key, ABSENT))
    elif isinstance(nomad, list) and isinstance(drover, list) and len(nomad) == len(drover):
        for left, right in zip(nomad, drover):
            yield from walk(place, left, right)
    elif isinstance(nomad, list) and isinstance(drover, list):
        left, right = without(nomad, drover), without(drover, nomad)
        if place.endswith(".Objects"):
            # A further block with the name of one that both show has a place of its own.
            shared = [name_of(block) for block in without(nomad, left)]
            again = [block for block in right if name_of(block)[1] and name_of(block) in shared]
            yield from ((f"{place}.another {block['Name']}", [], [block]) for block in again)
            right = without(right, again)
            if again and not left and not right:
                return
        yield place, left, right
    elif isinstance(nomad, str) and isinstance(drover, str) and "\n" in nomad + drover:
        # The width of a column follows from the ids and times in it.
        lines = [re.sub(r"(?<=\S)  +", "  ", text).split("\n") for text in (nomad, drover)]
        for group in difflib.SequenceMatcher(None, *lines, autojunk=False).get_grouped_opcodes(2 if place == ".stdout" else 1000):
            changes = [change for change in group if change[0] != "equal"]
            left = [line for _, begin, end, _, _ in changes for line in lines[0][begin:end]]
            right = [line for _, _, _, begin, end in changes for line in lines[1][begin:end]]
            yield place, "\n".join(left), "\n".join(right)
    else:
        yield place, nomad, drover
