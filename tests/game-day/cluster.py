"""Sets up both sites, and plays the steps that run.py names on standard input. Usage: cluster.py DROVER SHAPE FOLDER

Each result is a line of JSON on standard output. What has happened goes to standard error, and the logs to FOLDER.
"""

import json
import shutil
import sys
from contextlib import ExitStack, redirect_stdout, suppress
from dataclasses import asdict
from pathlib import Path

from judge import CLEAR_SECONDS, Judge
from report import Result
from rig.fleet import root_for
from rig.host import DATA
from rig.machines import isolate
from rig.shape import Shape
from rig.wait import eventually
from shop import Shop, note
from steps import STEPS


def keep_evidence(shop: Shop, folder: Path) -> None:
    for host in shop.hosts:
        for log in host.dir.glob("*.log"):
            shutil.copy(log, folder / f"{host.name}.{log.name}")
        if host.is_on:
            with suppress(OSError):
                (folder / f"{host.name}.iptables").write_text(host.run("iptables-save"))
        # The disk may have failed.
        with suppress(OSError):
            for log in host.path(DATA).glob("alloc/*/alloc/logs/*.std???.0"):
                shutil.copy(log, folder / f"{host.name}.{log.parents[2].name[:8]}.{log.name}")
    for job in ("shop", *sorted(job for visitor in shop.visitors for job in visitor.jobs)):
        print(shop.attempt(f"timeout 10 drover job explain {job}").stdout)
    allocations = shop.attempt("timeout 10 drover operator api -X GET '/v1/allocations?namespace=*'")
    (folder / "allocations.json").write_text(allocations.stdout)


def main(drover: str, names: str, folder: str) -> None:
    shape = Shape.parse(names)
    root = root_for(shape)
    shop = Shop(isolate(), Path(drover), shape, root)
    with redirect_stdout(sys.stderr), ExitStack() as ending:
        ending.callback(shop.fleet.switch_off)
        ending.callback(keep_evidence, shop, Path(folder))
        shop.open()
        judge = Judge(shop)
        eventually("a new site that needs no attention", judge.is_calm, CLEAR_SECONDS)
        for line in sys.stdin:
            result = Result(line.strip(), shop.driver)
            shop.spread_out()
            note(f"=== {result.name}")
            judge.play([STEPS[name] for name in result.name.split("+")], result)
            note(str(result))
            print(json.dumps(asdict(result)), file=sys.__stdout__, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
