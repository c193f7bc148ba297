"""Checks `rig.main` from outside, with small scripts. It uses `unittest`, because a broken runner would pass itself."""

import doctest
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import shape

TESTS = Path(__file__).resolve().parents[1]
# Each test adds a call of `rig.main` to this script.
SCRIPT = """
import contextlib, os, signal, sys, threading, time
import rig
from rig.machines import isolate

def say(text): print(text, flush=True)
def world(clean_up):
    clean_up.callback(say, "cleaned up")
    clean_up.on_failure(lambda: say("logs"))
    return "a world"
def own(case): return lambda clean_up: case(world(clean_up))

def one(given): assert given == "a world"
def one_more(_): pass
def fails(_): raise rig.Failure("the reason")
def raises(_): {}["key"]
def exits(_): sys.exit(0)
def skips(_): raise rig.Skipped
def waits(_):
    say("waiting")
    while True:
        with contextlib.suppress(Exception): time.sleep(0.05)
"""
# This limit only ends a test that has failed already.
LIMIT_SECONDS = 120


class Runner(unittest.TestCase):
    def start(self, code: str, *names: str) -> subprocess.Popen[str]:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "script.py").write_text(f"{SCRIPT}\nsignal.alarm({LIMIT_SECONDS})\n{code}\n")
        words = [sys.executable, "-B", str(self.folder / "script.py"), *names]
        env = os.environ | {"PYTHONPATH": str(TESTS), "TMPDIR": folder.name}
        return subprocess.Popen(words, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def expect(self, script: subprocess.Popen[str], status: int, *lines: str) -> str:
        """Compares the lines that are not indented, with `(s)` for each time. Returns all that was printed."""
        printed = script.communicate()[0]
        outline = re.findall(r"(?m)^(?!Traceback)\S.*", re.sub(r"\(\d+ s\)", "(s)", printed))
        self.assertEqual((script.returncode, outline), (status, list(lines)), printed)
        return printed

    def interrupt(self, code: str, number: int) -> subprocess.Popen[str]:
        script = self.start(code)
        assert script.stdout
        self.assertEqual(script.stdout.readline(), "waiting\n")
        script.send_signal(number)
        return script

    def test_cases_share_a_world_that_is_cleaned_up_once(self) -> None:
        script = self.start("rig.main([one, one_more], world=world)")
        self.expect(script, 0, "ok one (s)", "ok one_more (s)", "cleaned up", "2 of 2 cases passed")

    def test_a_failure_ends_the_run_in_a_shared_world(self) -> None:
        script = self.start("rig.main([fails, one], world=world)")
        lines = ["FAIL fails (s)", "the reason", "logs", "cleaned up", "not run one", "0 of 2 cases passed"]
        self.assertNotIn("Traceback", self.expect(script, 1, *lines))

    def test_an_independent_case_runs_after_a_failure_and_its_clean_up(self) -> None:
        script = self.start("rig.main({'a': own(fails), 'b': own(one)})")
        failed = ["logs", "cleaned up", "FAIL a (s)", "the reason"]
        self.expect(script, 1, *failed, "cleaned up", "ok b (s)", "1 of 2 cases passed")

    def test_an_exception_or_an_exit_fails_with_its_traceback(self) -> None:
        script = self.start("rig.main([raises, exits])")
        lines = ["FAIL raises (s)", "KeyError: 'key'", "FAIL exits (s)", "SystemExit: 0", "0 of 2 cases passed"]
        self.assertIn("in raises", self.expect(script, 1, *lines))

    def test_a_context_cannot_swallow_a_failure(self) -> None:
        script = self.start("rig.main({'a': lambda clean_up: fails(clean_up.push(lambda *_: True))})")
        self.expect(script, 1, "FAIL a (s)", "the reason", "0 of 1 cases passed")

    def test_a_failed_set_up_is_cleaned_up(self) -> None:
        script = self.start("rig.main([one], world=own(fails))")
        failed = ["logs", "cleaned up", "FAIL the set-up or the clean-up (s)", "the reason"]
        self.expect(script, 1, *failed, "not run one", "0 of 1 cases passed")

    def test_a_failed_clean_up_goes_on_and_fails_the_run(self) -> None:
        script = self.start("rig.main([one_more], world=lambda clean_up: clean_up.callback(fails, world(clean_up)))")
        failed = ["FAIL the set-up or the clean-up (s)", "the reason"]
        self.expect(script, 1, "ok one_more (s)", "cleaned up", *failed, "1 of 1 cases passed")

    def test_a_skip_is_neither_a_pass_nor_a_failure(self) -> None:
        script = self.start("rig.main({'a': own(skips)})")
        self.expect(script, 0, "cleaned up", "skipped a (s)", "0 of 1 cases passed")

    def test_names_select_whole_cases_in_the_order_of_the_list(self) -> None:
        code = "rig.main([one, fails, one_more], sys.argv[1:], world=world)"
        self.expect(self.start(code, "one"), 0, "ok one (s)", "cleaned up", "1 of 1 cases passed")
        both = ["ok one (s)", "ok one_more (s)", "cleaned up", "2 of 2 cases passed"]
        self.expect(self.start(code, "*more", "one"), 0, *both)

    def test_nothing_runs_if_a_name_matches_no_case(self) -> None:
        script = self.start("rig.main([one, one_more], sys.argv[1:], world=world)", "one", "more")
        self.assertIn("  one_more\n", self.expect(script, 2, "error: no case matches more. The cases are:"))

    def test_an_empty_list_and_a_repeated_name_are_errors(self) -> None:
        self.expect(self.start("rig.main([])"), 2, "error: no case matches *. The cases are:")
        self.expect(self.start("rig.main([one, one])"), 1, "AssertionError: two cases have the same name")

    def test_jobs_run_at_once_and_their_failures_count(self) -> None:
        meet = "both = threading.Barrier(2)\n"
        script = self.start(meet + "rig.main({'a': lambda _: both.wait(), 'b': lambda _: fails(both.wait())}, jobs=2)")
        printed = script.communicate()[0]
        self.assertEqual((script.returncode, printed.splitlines()[-1]), (1, "1 of 2 cases passed"), printed)

    def test_a_signal_ends_a_case_and_cleans_up(self) -> None:
        end = ["not run one", "0 of 2 cases passed"]
        for number in (signal.SIGTERM, signal.SIGINT):
            script = self.interrupt("rig.main([waits, one], world=world)", number)
            self.expect(script, 128 + number, "interrupted waits (s)", "cleaned up", *end)
            script = self.interrupt("rig.main({'waits': own(waits), 'one': one})", number)
            self.expect(script, 128 + number, "cleaned up", "interrupted waits (s)", *end)

    def test_a_signal_does_not_end_a_clean_up(self) -> None:
        end = "def end(): signal.raise_signal(signal.SIGTERM); say('cleaned up')\n"
        script = self.start(end + "rig.main({'a': lambda clean_up: clean_up.callback(end), 'b': one})")
        self.expect(script, 143, "cleaned up", "ok a (s)", "not run b", "1 of 2 cases passed")

    def require_namespaces(self) -> None:
        need = ["root with namespaces", "unshare", "--net", "--pid", "--fork", "--mount-proc", "ip", "link"]
        if subprocess.call([TESTS.parent / ".ci/require", "the runner of cases in namespaces", *need]):
            self.skipTest(need[0])

    def test_sigterm_reaches_a_script_in_namespaces(self) -> None:
        self.require_namespaces()
        script = self.interrupt("isolate(); rig.main([waits], world=world)", signal.SIGTERM)
        self.expect(script, 143, "interrupted waits (s)", "cleaned up", "0 of 1 cases passed")
        self.assertEqual(os.listdir(self.folder), ["script.py"])

    def test_a_machine_has_its_own_list_of_bridge_addresses(self) -> None:
        self.require_namespaces()
        machine = "machine = rig.machines.Machine(1, isolate(), 'drover')\n"
        script = self.start(machine + "say(os.path.samefile('/var/lib/cni', f'/proc/{machine.pid}/root/var/lib/cni'))")
        self.expect(script, 0, "False")


class Shapes(unittest.TestCase):
    def test_the_examples(self) -> None:
        self.assertEqual(doctest.testmod(shape).failed, 0)


if __name__ == "__main__":
    unittest.main()
