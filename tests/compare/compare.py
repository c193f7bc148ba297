"""Sends the same generated requests and command lines to Nomad and to Drover, and shows what differs."""

import argparse
import contextlib
import itertools
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True

import cluster_requests
import command_lines
import job_requests
from agents import Compared
from pair import Diverged, Pair
from tally import Tally

REQUIRE = Path(__file__).resolve().parents[2] / ".ci/require"
# An episode, its weight, and whether its agents have a client. Generated jobs go to servers without one and never run.
REQUESTS = job_requests.EPISODES + cluster_requests.EPISODES
SORTS = ["requests"] * 8 + ["drover command lines", "nomad command lines"]


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--nomad", default=os.environ.get("NOMAD_BIN"), help="Nomad's binary; NOMAD_BIN unless given")
    add("--drover", default="target/debug/drover", help="Drover's binary")
    add("--seed", type=int, default=1)
    add("--requests", type=int, default=10_000, help="requests to compare")
    add("--commands", type=int, default=500, help="command lines to compare, with each of the two command lines")
    add("--time", type=float, help="run for so many seconds, whatever the counts")
    add("--rate", type=float, help="most steps in a second")
    add("--episode", type=int, help="run only this episode of the seed")
    add("--only", help="run only the episodes of this function")
    add("--port", type=int, default=15100, help="the first of 12 free ports")
    add("--log", type=argparse.FileType("w"), help="write each step that differs here, as a line of JSON")
    add("--allow", type=float, default=2, help="fail when more percent than this differ without a known reason")
    return parser.parse_args()


def episodes(options, tally):
    """Numbers and sorts of the episodes to run. What an episode does follows from the seed and its number alone."""
    began = time.monotonic()
    for number in itertools.count() if options.episode is None else [options.episode]:
        if options.time:
            wanted = SORTS if time.monotonic() - began < options.time else []
        else:
            wanted = [s for s in SORTS if tally.steps[s] < (options.requests if s == "requests" else options.commands)]
        if not wanted:
            return
        if SORTS[number % len(SORTS)] in wanted:
            yield number, SORTS[number % len(SORTS)]


def compare(options, tally, stack):
    programs = [os.path.abspath(options.nomad), os.path.abspath(options.drover)]
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="compare-", ignore_cleanup_errors=True)))
    folder.chmod(0o755)
    agents = []
    for number, (client, program) in enumerate(itertools.product((False, True), programs)):
        agents.append(Compared(program, folder / str(number), options.port + 3 * number, client))
        stack.enter_context(agents[-1])
    for agent in agents:
        agent.await_ready(nodes=int(agent.client))
    for number, sort in episodes(options, tally):
        chance = random.Random(f"{options.seed} {number}")
        table = REQUESTS if sort == "requests" else command_lines.EPISODES
        episode, _, client = chance.choices(table, [weight for _, weight, _ in table])[0]
        if options.only not in (None, episode.__name__):
            continue
        callers = [programs[0]] * 2 if sort == "nomad command lines" else programs
        pause = 1 / options.rate if options.rate else 0
        pair = Pair(agents[2:] if client else agents[:2], callers, tally, chance, number, pause)
        try:
            with contextlib.suppress(Diverged):
                episode(pair)
        finally:
            pair.clear()
        for agent in agents:
            if agent.process.has_ended():
                raise SystemExit(f"an agent ended in episode {number}:\n{agent.process.tail()}")


def main():
    options = arguments()
    need = "a Nomad binary, named by --nomad or NOMAD_BIN"
    if subprocess.call([REQUIRE, "the comparison", need, "test", "-n", options.nomad or ""]):
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    tally = Tally(options.log)
    with contextlib.ExitStack() as stack:
        stack.callback(tally.show)
        compare(options, tally, stack)
    return int(tally.unexplained_percent() > options.allow)


if __name__ == "__main__":
    sys.exit(main())
