"""Runs the same generated tasks on a node of Nomad and of Drover, and shows what differs. Needs root and Docker."""

import argparse
import contextlib
import os
import random
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import node_artifacts
import node_containers
import node_templates
from agents import Compared
from node_observation import Case, observe
from tally import Tally

REQUIRE = Path(__file__).resolve().parents[2] / ".ci/require"
SORTS = {"containers": node_containers.case, "artifacts": node_artifacts.case, "templates": node_templates.case}
# Later files override earlier ones. Neither agent may collect what the other has made in the shared engine.
CONFIGURATION = """
client {{
  options {{ "driver.allowlist" = "raw_exec,docker" }}
  min_dynamic_port      = {first_port}
  max_dynamic_port      = {last_port}
  cni_path              = "/usr/lib/cni:/opt/cni/bin"
  bridge_network_name   = "compared{number}"
  bridge_network_subnet = "172.27.{subnet}.0/20"
}}
plugin "docker" {{
  config {{
    endpoint         = "unix:///var/run/docker.sock"
    allow_privileged = true
    allow_caps       = ["all"]
    infra_image      = "{image}"
    volumes {{ enabled = true }}
    gc {{
      image = false
      dangling_containers {{ enabled = false }}
    }}
  }}
}}
"""


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--nomad", default=os.environ.get("NOMAD_BIN"), help="Nomad's binary; NOMAD_BIN unless given")
    add("--drover", default="target/debug/drover", help="Drover's binary")
    add("--seed", type=int, default=1)
    add("--tasks", type=int, default=1000, help="tasks to compare")
    add("--task", type=int, help="run only this task of the seed")
    add("--only", choices=SORTS, help="run only the tasks of this sort")
    add("--bridge", action="store_true", help="also bridge networks; Nomad leaves a bridge and iptables rules behind")
    add("--port", type=int, default=15200, help="the first of 400 free ports")
    add("--log", type=argparse.FileType("w"), help="write each task that differs here, as a line of JSON")
    add("--allow", type=float, default=2, help="fail when more percent than this differ without a known reason")
    return parser.parse_args()


def start(options: argparse.Namespace, stack: contextlib.ExitStack) -> list[Compared]:
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="compare-", ignore_cleanup_errors=True)))
    folder.chmod(0o755)
    stack.enter_context(node_containers.image())
    # Drover makes its bridge as a network of the engine.
    stack.callback(subprocess.run, ["docker", "network", "rm", "compared1"], capture_output=True)
    agents = []
    for number, program in enumerate([options.nomad, options.drover]):
        port = options.port + 200 * number
        values = dict(number=number, subnet=16 * number, first_port=port + 10, last_port=port + 199)
        more = CONFIGURATION.format(image=node_containers.IMAGE, **values)
        agents.append(Compared(os.path.abspath(program), folder / str(number), port, client=True, more=more))
        stack.enter_context(agents[-1])
        stack.callback(agents[-1].ask, "GET", "/v1/client/gc")
    for agent in agents:
        agent.await_ready(nodes=1)
        agent.ask("PUT", "/v1/var/nomad/jobs", {"Items": node_templates.ITEMS})
    return agents


def compare(options: argparse.Namespace, tally: Tally, stack: contextlib.ExitStack) -> None:
    agents = start(options, stack)

    def both(number: int) -> tuple[str, int, Case, list[dict]] | None:
        sort = list(SORTS)[number % len(SORTS)]
        if options.only not in (None, sort):
            return None
        case = SORTS[sort](random.Random(f"{options.seed} {number}"))
        if not options.bridge:
            case.network["Mode"] = "host"
        return sort, number, case, [observe(agent, f"task{number}", case) for agent in agents]

    pool = stack.enter_context(ThreadPoolExecutor(6))
    stack.callback(pool.shutdown, cancel_futures=True)
    numbers = range(options.tasks) if options.task is None else [options.task]
    outcomes: Counter[str] = Counter()
    for sort, number, case, seen in filter(None, pool.map(both, numbers)):
        label = " ".join([sort, *case.traits] + ["bridge"] * (case.network.get("Mode") == "bridge"))
        tally.note(sort, label, number, dict(task=case.task, network=case.network, services=case.services), *seen)
        outcomes[" and ".join(one["status"] for one in seen)] += 1
    print("Outcomes on Nomad and Drover:", ", ".join(f"{count} {pair}" for pair, count in outcomes.most_common()))


def main() -> int:
    options = arguments()
    needs = {
        "a Nomad binary, named by --nomad or NOMAD_BIN": ["test", "-n", options.nomad or ""],
        "root, Docker and busybox": ["sh", "-c", "[ $(id -u) = 0 ] && docker info && command -v busybox"],
    }
    if any(subprocess.call([REQUIRE, "the comparison of nodes", need, *test]) for need, test in needs.items()):
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    tally = Tally(options.log, strict=True)
    with contextlib.ExitStack() as stack:
        stack.callback(tally.show)
        compare(options, tally, stack)
    return int(100 * (tally.different - tally.explained).total() > options.allow * tally.steps.total())


if __name__ == "__main__":
    sys.exit(main())
