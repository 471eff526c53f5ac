"""Tests how suites are counted: python3 -m unittest discover scripts '*_test.py'."""

import os
import pathlib
import tempfile
import unittest
from unittest import mock

import side_by_side
import suites

GOOD = "test result: ok. 20 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.00s"
BAD = "test result: FAILED. 3 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out; finished in 1.00s"


class Counting(unittest.TestCase):
    def test_only_whole_lines_of_results_count(self):
        self.assertEqual(suites.count([GOOD, "test a ... ok", BAD]), (23, 2))
        self.assertEqual(suites.count(["I said: " + GOOD, "20 passed, 0 failed, 1 skipped"]), (0, 0))
        self.assertEqual(suites.count([GOOD, "5 passed, 2 failed"]), (25, 2))

    def result(self, script):
        ran = suites.run("a trial", ["sh", "-c", script], dict(os.environ))
        return ran.passed, ran.failed

    def test_a_suite_without_a_sum_is_one_test(self):
        self.assertEqual(self.result("echo fine"), (1, 0))
        self.assertEqual(self.result("echo it does not compile; exit 101"), (0, 1))
        self.assertEqual(self.result(f"echo '{BAD}'; exit 101"), (3, 2))
        self.assertEqual(self.result(f"echo '{GOOD}'; exit 101"), (20, 1))

    def test_a_failure_keeps_its_reason_for_the_end_of_the_run(self):
        def excerpt(script):
            return suites.run("a trial", ["sh", "-c", script], dict(os.environ)).excerpt

        self.assertEqual(excerpt("echo fine"), [])
        self.assertEqual(excerpt("echo it does not compile; exit 101"), ["it does not compile"])
        self.assertEqual(excerpt("seq 100; echo failures:; echo why; seq 100; exit 101")[:2], ["why", "1"])


class Turns(unittest.TestCase):
    def names(self, turn):
        with mock.patch.dict(os.environ, {"TURN": turn}):
            return {suite["name"] for suite in suites.for_make("faults")}

    def test_three_landings_run_all(self):
        thirds = [self.names(turn) for turn in "012"]
        self.assertEqual(set.union(*thirds), self.names(""))
        self.assertTrue(all(third < self.names("") for third in thirds))


class SideBySide(unittest.TestCase):
    def test_programs_run_as_cargo_would_have_started_them(self):
        runner = suites.ROOT / "scripts" / "runner.sh"
        with tempfile.TemporaryDirectory() as folder:
            environment = os.environ | {"NOTE_TESTS_IN": folder, "SAID": "two\nlines"}
            for status in ("0", "3"):
                command = [runner, "/bin/sh", "-c", f'echo "$PWD $SAID"; exit {status}']
                suites.subprocess.run(command, cwd="/usr", env=environment, check=True)
            ran = side_by_side.run(pathlib.Path(folder))
        self.assertEqual(sorted(one.status for one in ran), [0, 3])
        self.assertEqual(ran[0].lines, ["/usr two", "lines"])


if __name__ == "__main__":
    unittest.main()
