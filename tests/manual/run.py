#!/usr/bin/env python3
"""Runs the shell blocks of the README and the guides, and compares what they print with what the pages show."""

import argparse
import doctest
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

import output
import rig
from page import Block, blocks
from places import (
    ONE_PRIVATE_ADDRESS,
    ROOT,
    beside_nomad,
    checkout_with_docker,
    empty_directory,
    machines,
    machines_with_engines,
    machines_with_etcd,
    small_cluster,
    start_engine,
    with_bridges,
    with_dig,
    with_postgres,
    with_traefik,
)
from rig.shape import HELP, Shape
from rig.wait import attempts
from terminal import Stuck, Terminal

PRODUCTION, OWN_CERTIFICATES = "docs/operate/production.md", "docs/operate/own-certificates.md"
# These pages continue another, whose blocks run before theirs.
CONTINUES = {
    "docs/operate/certificates.md": PRODUCTION,
    "docs/operate/contexts.md": PRODUCTION,
    "docs/operate/joining.md": PRODUCTION,
    "docs/operate/leaked-token.md": PRODUCTION,
    "docs/operate/recovery.md#restore-onto-new-machines": PRODUCTION,
    "docs/operate/upgrades.md": PRODUCTION,
    "docs/operate/nodes.md": OWN_CERTIFICATES,
    "docs/operate/renew-own-certificates.md": OWN_CERTIFICATES,
    "docs/operate/servers.md": OWN_CERTIFICATES,
}
# .ci/run names the pages up to the README. Only .ci/soak runs the others. A section that needs another place than
# the rest of its page has a line of its own.
PAGES = {
    "docs/start/install.md": empty_directory,
    "docs/start/tutorial.md": empty_directory,
    "docs/guides/containers.md": empty_directory,
    "docs/guides/api.md": empty_directory,
    "docs/operate/recovery.md": small_cluster,
    "docs/operate/securing.md": empty_directory,
    "docs/operate/regions.md": empty_directory,
    "docs/guides/multiregion.md": empty_directory,
    "docs/operate/policies.md": empty_directory,
    PRODUCTION: machines,
    "docs/start/coming-from-docker.md": empty_directory,
    "docs/start/compose.md": checkout_with_docker,
    "README.md": empty_directory,
    "docs/guides/autoscaling.md": empty_directory,
    "docs/operate/backups.md": empty_directory,
    "docs/operate/failover.md": checkout_with_docker,
    "docs/start/compose.md#two-regions": checkout_with_docker,
    "docs/start/coming-from-nomad.md": beside_nomad,
    "docs/guides/dependencies.md": empty_directory,
    "docs/guides/batch-jobs.md": empty_directory,
    "docs/operate/moves.md": empty_directory,
    "docs/guides/rolling-restarts.md": empty_directory,
    "docs/guides/canaries.md": empty_directory,
    "docs/guides/running-jobs.md": empty_directory,
    "docs/guides/devices.md": empty_directory,
    "docs/guides/pipeline.md": empty_directory,
    "docs/guides/queues.md": empty_directory,
    "docs/guides/dispatch-from-a-task.md": empty_directory,
    "docs/guides/maintenance-page.md": with_traefik,
    "docs/guides/secrets.md": empty_directory,
    "docs/guides/volumes.md": empty_directory,
    "docs/guides/services.md": with_dig,
    "docs/guides/database.md": with_postgres,
    "docs/guides/clustered-service.md": machines_with_etcd,
    "docs/guides/mesh.md": with_bridges,
    "docs/operate/access-control.md": empty_directory,
    "docs/operate/drains.md": small_cluster,
    "docs/operate/troubleshooting.md": small_cluster,
    "docs/operate/ports.md": machines_with_engines,
    OWN_CERTIFICATES: machines,
    **dict.fromkeys(CONTINUES, machines),
}
# Limits in seconds. They only end a run that has failed already.
BLOCK_LIMIT, REPEAT_LIMIT = 900, 120


class Differs(Exception):
    """A block did not do what its page says."""


def blocks_of(page: str) -> list[Block]:
    path, _, section = page.partition("#")
    if section:
        return [block for block in blocks(ROOT / path) if block.section == section]
    return [block for block in blocks(ROOT / path) if f"{path}#{block.section}" not in PAGES]


def run_block(terminal: Terminal, block: Block, adapt: Callable[[str], str]) -> str:
    if block.after:
        status, printed = terminal.paste(block.after, BLOCK_LIMIT)
        if status:
            raise Differs(f"{block.after} failed:\n{printed}")
    for _ in attempts(REPEAT_LIMIT if block.repeat else 0):
        status, printed = terminal.paste(adapt(block.commands), BLOCK_LIMIT)
        as_shown = block.output is None or output.matches(adapt(block.output), printed, block.varying)
        if status == block.status and as_shown:
            return printed
    raise Differs(
        f"\n{block.commands}--- ended with status {status} and printed:\n{printed}"
        f"--- the page expects status {block.status} and shows:\n{block.output or ''}"
    )


def run_page(page: str, options: argparse.Namespace, clean_up: rig.CleanUp) -> None:
    pages = [CONTINUES[page], page] if page in CONTINUES else [page]
    steps = [(source, block) for source in pages for block in blocks_of(source)]
    ran, compared = 0, 0
    scratch = Path(clean_up.enter_context(tempfile.TemporaryDirectory()))
    place = clean_up.enter_context(PAGES[page](page, options, scratch))
    if place is None:
        raise rig.Skipped
    clean_up.on_failure(lambda: show_logs(scratch))
    terminal, adapt = place
    with_docker = [block for _, block in steps if block.needs_docker]
    if with_docker and not start_engine(page, terminal):
        for block in with_docker:
            block.not_run = "it needs Docker"
    for source in pages:
        hooks = Path(__file__).with_name(f"{Path(source).stem.lower()}.bash")
        functions = f"at_the_end() {{ :; }}\n{hooks.read_text() if hooks.exists() else ''}"
        terminal.paste(options.shape.adapt(functions) if PAGES[page] is machines else functions, BLOCK_LIMIT)
    for source, block in [*steps, (page, Block(after="at_the_end"))]:
        if reason := block.not_run or ("" if options.whole else block.slow):
            print(f"{source}:{block.line}: not run, {reason}: {block.commands.splitlines()[0].split('  ')[0]}")
            continue
        try:
            printed = run_block(terminal, block, adapt)
        except (Differs, Stuck) as error:
            raise rig.Failure(f"{source}:{block.line}: error: {error}") from None
        if options.verbose:
            print(f"--- {source}:{block.line}\n{printed}", end="")
        ran, compared = ran + bool(block.commands), compared + (block.output is not None)
    if not ran:
        raise rig.Failure("no block has run")
    print(f"{page}: {ran} blocks ran and {compared} outputs match")


def show_logs(scratch: Path) -> None:
    for log in sorted([*scratch.glob("home/*.log"), *scratch.glob("m*/agent.log")]):
        print(f"--- the end of {log.relative_to(scratch)}:", *log.read_text().splitlines()[-15:], sep="\n")


def the_comparison_of_outputs(_: rig.CleanUp) -> None:
    assert doctest.testmod(output).failed == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drover", type=lambda path: Path(path).resolve(), help="the program, with chaos beside it")
    parser.add_argument("pages", nargs="*", help=f"some of {', '.join(PAGES)}; all unless given")
    parser.add_argument("--whole", action="store_true", help="run the slow blocks too, and deploy/chaos at full length")
    parser.add_argument("--hide-checkout", action="store_true", help="hide the checkout from pages that need none")
    parser.add_argument("--port", type=int, default=17000, help="where the search for the compose ports begins")
    shape = partial(Shape.parse, default=ONE_PRIVATE_ADDRESS)
    parser.add_argument("--shape", type=shape, default="", help=f"of the machines in the pages on clusters; {HELP}")
    parser.add_argument("--verbose", action="store_true", help="show what each block printed")
    options = parser.parse_intermixed_args()
    sys.stdout.reconfigure(line_buffering=True)
    # Every page relies on the comparison, so its examples always run.
    first = {"output.py": the_comparison_of_outputs}
    if options.shape != ONE_PRIVATE_ADDRESS:
        print(f"the machines have the shape {options.shape}")
    pages = {page: partial(run_page, page, options) for page in PAGES}
    rig.main(first | pages, options.pages and [*first, *options.pages])


if __name__ == "__main__":
    main()
