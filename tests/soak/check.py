"""Checks the soak's records, when it builds the optimized binary, and the weekly comparison of the default images."""

import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from checkout import ROOT, Checkout
from rig.wait import eventually

ALL = ["first", "second", "third"]
FAILED = 1
UNFINISHED = 3
# A game day without clusters. Its first step is interrupted, and ends when no other step waits.
INTERRUPTED_GAME_DAY = """
import os, signal, sys
import run
from rig.wait import eventually

def play(day, step):
    print("playing", step.name, flush=True)
    os.kill(os.getpid(), signal.SIGINT)
    eventually("no step waits", lambda: not day.waiting)

signal.signal(signal.SIGINT, signal.default_int_handler)
run.Day._use_cluster, run.ROOT = play, run.Path(sys.argv[1])
sys.argv[1:] = ["drover", "--driver=exec", "--clusters=1"]
run.main()
"""


class Soak(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="soak with a space ")
        self.addCleanup(folder.cleanup)
        self.checkout = Checkout(Path(folder.name))

    def expect(self, status: int, stages: list[str], *words: str) -> str:
        """Runs the soak, which has to begin exactly these stages. Returns what it printed."""
        done = self.checkout.soak(*words)
        self.assertEqual((done.returncode, self.checkout.take_stages()), (status, stages), done.stdout + done.stderr)
        return done.stdout

    def test_a_stage_that_has_passed_runs_again_only_on_request(self) -> None:
        self.assertIn("3 of 3 stages have passed", self.expect(0, ALL))
        self.expect(0, [])
        self.expect(0, ["second"], "--again", "second")
        self.expect(0, ALL, "--size", "61")
        self.expect(0, [])

    def test_a_lane_takes_named_stages_in_their_order_and_each_once(self) -> None:
        self.expect(0, ["second", "first"], "second", "first", "second")

    def test_a_role_stands_for_its_stages_and_a_pass_changes_no_file(self) -> None:
        self.expect(0, ["of_gate"], "gate")
        self.expect(0, ["of_files", *ALL], "publish", "search", "gate", "first")
        self.assertEqual(self.checkout.run("git", "status", "--porcelain").stdout, "")
        self.assertIn("no role or stage release", self.checkout.soak("release").stderr)

    def test_a_checkout_without_records_runs_every_stage(self) -> None:
        self.expect(0, ALL)
        shutil.rmtree(self.checkout.root / "target/soak")
        self.expect(0, ALL)

    def test_an_interrupted_soak_goes_on_with_the_same_seed(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            with self.subTest(signal=number):
                hold = self.checkout.write("target/hold-second")
                with self.checkout.start_soak("--again") as soak:
                    self.checkout.await_start("second")
                    self.assertIn("another soak", self.checkout.soak().stderr)
                    soak.signal(number)
                    eventually("the end of the soak", soak.has_ended)
                seed = self.checkout.take_seeds()["second"]
                hold.unlink()
                self.assertIn("left: second third", self.expect(UNFINISHED, [], "--status"))
                self.assertEqual(self.checkout.soak().returncode, 0)
                seeds = self.checkout.take_seeds()
                self.assertEqual((sorted(seeds), seeds["second"]), (["second", "slow_build", "third"], seed))

    def test_when_the_time_is_over_builds_stop_and_stages_finish(self) -> None:
        holds = [self.checkout.write(f"target/hold-{step}") for step in ("first", "slow_build")]
        with self.checkout.start_soak("0.01") as soak:
            eventually("the end of the build", lambda: "s: interrupted" in soak.log.read_text())
            for hold in holds:
                hold.unlink()
            eventually("the end of the soak", soak.has_ended)
        self.assertIn("left: second third", soak.log.read_text())
        self.assertEqual(self.checkout.take_stages(), ["first"])
        self.expect(0, ["second", "third"])

    def test_a_skipped_stage_has_not_passed(self) -> None:
        skip = self.checkout.write("target/skip-first")
        self.assertIn("skipped: first needs a teapot", self.expect(UNFINISHED, ALL))
        skip.unlink()
        self.expect(0, ["first"])

    def test_a_stage_waits_for_its_build(self) -> None:
        skip = self.checkout.write("target/skip-slow_build")
        self.assertIn("the build slow_build needs a teapot", self.expect(UNFINISHED, ["first", "second"]))
        skip.unlink()
        self.checkout.write("target/fail-slow_build")
        self.assertIn("FAILED: the build slow_build", self.expect(FAILED, []))

    def test_a_failed_stage_keeps_its_seed_and_its_failure_is_not_forgotten(self) -> None:
        failure = self.checkout.write("target/fail-first")
        self.assertEqual(self.checkout.soak().returncode, FAILED)
        seed = self.checkout.take_seeds()["first"]
        self.expect(FAILED, ["second", "third", "first"], "--again")
        failure.unlink()
        self.assertIn(f"passed, but FAILED before: first with seed {seed}", self.expect(0, ["first"]))

    def test_a_pass_counts_only_for_its_commit_and_its_uncommitted_changes(self) -> None:
        self.expect(0, ALL)
        for text in ("a change", "another change"):
            self.checkout.write("README.md", text)
            self.expect(0, ALL)
            self.expect(0, [])
        for _ in range(2):
            self.checkout.commit()
            self.expect(0, ALL)

    def test_a_pass_does_not_count_if_the_checkout_changed_under_it(self) -> None:
        hold = self.checkout.write("target/hold-first")
        with self.checkout.start_soak("first") as soak:
            self.checkout.await_start("first")
            added = self.checkout.write("tests/first/run.py")
            hold.unlink()
            eventually("the end of the soak", soak.has_ended)
        added.unlink()
        self.checkout.take_stages()
        self.expect(0, ["first"], "first")

    def test_a_damaged_record_means_that_the_stage_is_left(self) -> None:
        self.expect(0, ALL)
        self.checkout.write("target/soak/first.json", '{"commit": ')
        self.expect(0, ["first"])

    def test_only_a_change_of_the_product_needs_a_new_optimized_build(self) -> None:
        def optimized() -> tuple[str, list[str]]:
            return Path(self.checkout.run(".ci/optimized").stdout.strip()).read_text(), self.checkout.take_stages()

        self.assertEqual(optimized(), ("the product", ["cargo"]))
        for path in ("README.md", "docs/README.md", "tests/suites/main.rs", "crates/model/tests/a.rs", "bench/a.rs"):
            self.checkout.write(path, "changed")
        self.checkout.write("client-agent/src/agent/stories/check.rs", "a corrected checker")
        self.assertEqual(optimized(), ("the product", []))
        self.checkout.write("crates/model/src/lib.rs", "a fix")
        self.assertEqual(optimized(), ("a fix", ["cargo"]))


class NewestImages(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.checkout = Checkout(Path(folder.name))
        # The checkout stands for both makers.
        for maker in ("traefik", "prometheus"):
            mock = f"url.{folder.name}.insteadOf"
            self.checkout.run("git", "config", "--add", mock, f"https://github.com/{maker}/{maker}").check_returncode()

    def check(self, images: str, *new_tags: str) -> tuple[int, str]:
        for tag in new_tags:
            self.checkout.run("git", "tag", "--no-sign", tag).check_returncode()
        self.checkout.write("crates/api/src/default_images.rs", " ".join(f'"{image}"' for image in images.split()))
        done = self.checkout.run("python3", "-B", ".ci/newest-images.py")
        return done.returncode, done.stdout

    def test_only_a_release_of_the_pinned_line_needs_a_change(self) -> None:
        images = "traefik:v3.7.9 prom/prometheus:v5.1.0 postgres:17"
        self.assertEqual(self.check(images, "v3.7.9", "v3.8.0-rc.1", "v4.0.0", "v5.1.0", "v5.2.0")[0], 0)
        status, printed = self.check(images, "v3.7.10", "v5.1.1")
        self.assertEqual((status, printed.count("is older")), (1, 2))
        self.assertIn("traefik 3.7.9 is older than 3.7.10", printed)

    def test_a_pin_that_cannot_be_compared_fails(self) -> None:
        status, printed = self.check("traefik:v3.7.9 redis:8.0.1-alpine")
        self.assertEqual(status, 1)
        for reason in ("prometheus is not pinned", "3.7.9 is no release", "redis is pinned"):
            self.assertIn(reason, printed)


class RealStages(unittest.TestCase):
    def test_each_has_a_role_and_a_lane_and_names_builds_that_exist(self) -> None:
        listing = subprocess.run([ROOT / ".ci/soak-stages", "--list"], capture_output=True, text=True, check=True)
        rows = [line.split("\t") for line in listing.stdout.splitlines()]
        builds = {name for name, role, *_ in rows if role == "build"}
        self.assertEqual({role for _, role, *_ in rows}, {"build", "gate", "publish", "search"})
        for name, role, lane, needs in rows:
            with self.subTest(name):
                self.assertIn(lane, ("computing", "apart", "timed"))
                self.assertLessEqual(set(needs.split()), builds)
                self.assertTrue(role == "publish" or "all_packages" not in needs.split())

    def test_an_interrupted_game_day_begins_no_further_step(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            words = [sys.executable, "-B", "-c", INTERRUPTED_GAME_DAY, folder]
            day = subprocess.run(words, cwd=ROOT / "tests/game-day", capture_output=True, text=True, timeout=60)
        self.assertEqual((day.returncode, day.stdout.count("playing")), (-signal.SIGINT, 1), day.stderr)


if __name__ == "__main__":
    unittest.main()
