"""Tests the runner with real processes: python3 -m unittest discover scripts '*_test.py'."""

import contextlib
import io
import json
import os
import pathlib
import subprocess
import tempfile
import unittest
from unittest import mock

import suites
from runner import jobs, needs, nightly, report, rust, table
from runner.table import Stage, Suite

RUST_TESTS = """
#[test] fn passes() {}
#[test] fn fails() { panic!("always") }
#[test] fn flakes() { assert!(std::fs::File::create_new("marker").is_err(), "first attempt") }
#[test] fn skips() { println!("SKIPPED: no disk") }
#[test] fn hangs() { loop { std::thread::park() } }
#[test] fn exits() { std::process::exit(0) }
"""
NESTED_RUN = """
import signal
from runner import jobs, process, table
signal.signal(signal.SIGTERM, lambda *_: process.interrupted.set())
jobs.run(jobs.Job.shell(table.Suite("nested", run={script!r})), echo=False)
"""


def states(results):
    return {test.name: test.state for result in results for test in result.tests}


def event(name, outcome):
    return f"echo '{json.dumps({'type': 'test', 'event': outcome, 'name': name})}'"


class RunnerCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(jobs, "LOGS", self.folder))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def shell(self, script, **fields):
        return jobs.run_stage([jobs.Job.shell(Suite("suite", run=f"cd {self.folder}; {script}", **fields))], 1)


class RustPrograms(RunnerCase):
    @classmethod
    def setUpClass(cls):
        cls.path = cls.enterClassContext(tempfile.TemporaryDirectory()) + "/tests"
        subprocess.run(["rustc", "--test", "-o", cls.path, "-"], input=RUST_TESTS, text=True, check=True)

    def available(self):
        names = ["passes", "fails", "flakes", "skips", "hangs", "exits"]
        return [rust.Program("p", self.path, self.folder, [f"p::{name}" for name in names])]

    def run_tests(self, *prefixes, **fields):
        suite = Suite("suite", tests=list(prefixes), threads=2, **fields)
        return jobs.run_stage(rust.jobs(suite, [suite], self.available()), 1)

    def test_flaky_test_is_green_and_listed_with_its_first_output(self):
        results = self.run_tests("p::flakes", retry=True)
        self.assertFalse(suites.failed(results))
        self.assertRegex(report.summary(results), r"(?s)FLAKY: p::flakes.*first attempt.*1 passed, 0 failed")
        self.assertIn("first attempt", pathlib.Path(results[0].log).read_text())

    def test_second_failure_is_final(self):
        self.assertEqual(states(self.run_tests("p::f", retry=True)), {"p::fails": "failed", "p::flakes": "flaky"})

    def test_nothing_is_rerun_by_default(self):
        self.assertEqual(states(self.run_tests("p::flakes")), {"p::flakes": "failed"})

    def test_safety_verdict_is_not_rerun(self):
        results = self.run_tests("p::flakes", retry=True, never_retry=["p::fl"])
        self.assertEqual(states(results), {"p::flakes": "failed"})

    def test_skipped_test_does_not_count_as_passed(self):
        summary = report.summary(self.run_tests("p::skips", "p::passes"))
        self.assertTrue(summary.endswith("SKIPPED: p::skips: no disk\n1 passed, 0 failed, 1 skipped"), summary)

    def test_timeout_names_the_running_test(self):
        results = self.run_tests("p::hangs", "p::passes", minutes=0.05, retry=True)
        expected = {"p::passes": "passed", "suite: p timed out; still running: p::hangs": "failed"}
        self.assertEqual(states(results), expected)

    def test_early_exit_fails_even_with_status_zero(self):
        self.assertTrue(suites.failed(self.run_tests("p::exits", retry=True)))

    def test_longest_prefix_owns_a_test(self):
        rows = [Suite("a", tests=[""]), Suite("b", tests=["p::f"]), Suite("c", tests=["p::fl"])]
        owned = [rust.jobs(suite, rows, self.available())[0].tests for suite in rows]
        self.assertEqual(owned, [["p::passes", "p::skips", "p::hangs", "p::exits"], ["p::fails"], ["p::flakes"]])

    def test_prefix_without_tests_is_an_error(self):
        self.assertRaisesRegex(SystemExit, "p::renamed", self.run_tests, "p::renamed")


class ShellSuites(RunnerCase):
    def test_command_counts_as_one_test(self):
        for script, state in {"true": "passed", "exit 3": "failed", "echo SKIPPED: other CPU": "skipped"}.items():
            self.assertEqual(states(self.shell(script)), {"suite": state})

    def test_exit_status_fails_a_suite_whose_tests_passed(self):
        self.assertEqual(states(self.shell(f"{event('a', 'ok')}; exit 1")), {"a": "passed", "suite": "failed"})

    def test_command_without_events_is_rerun_completely(self):
        self.assertEqual(states(self.shell("! mkdir marker", retry=True)), {"suite": "flaky"})

    def test_rerun_counts_only_if_the_failed_test_ran(self):
        for name, state in {"a": "flaky", "b": "failed"}.items():
            script = f"if [ \"${{ONLY_TEST:-}}\" = a ]; then {event(name, 'ok')}; else {event('a', 'failed')}; exit 1; fi"
            self.assertEqual(states(self.shell(script, retry=True)), {"a": state})

    def test_timeout_reports_the_running_test_of_a_nested_run(self):
        (self.folder / "nested.py").write_text(NESTED_RUN.format(script=f"{event('hangs', 'started')}; sleep 600"))
        (result,) = self.shell(f"PYTHONPATH={table.ROOT}/scripts CARGO_TARGET_DIR=$PWD exec python3 -B nested.py", minutes=0.1)
        self.assertIn("nested was stopped; still running: hangs", result.failures[0].detail)

    def test_stage_reports_its_time_and_cpu_use(self):
        self.assertEqual(report.Usage(12, 2100, 550).since(report.Usage(2, 100, 50)), "10 s, CPUs 75% busy")
        self.assertEqual(report.Usage(12).since(report.Usage(2)), "10 s")

    def test_only_a_failed_gate_stops_the_run(self):
        for gate, expected in {True: ["a"], False: ["a", "b"]}.items():
            plan = [(Stage("1", gate=gate), [Suite("a", run="false")]), (Stage("2"), [Suite("b", run="true")])]
            self.assertEqual(list(states(suites.run_plan(plan, []))), expected)

    def test_background_stage_overlaps_later_stages_at_low_priority_and_can_fail(self):
        os.mkfifo(pipe := self.folder / "pipe")
        first, second = Suite("a", run=f"nice >{pipe}; false", minutes=1), Suite("b", run=f"grep -x 19 {pipe}", minutes=1)
        plan = [(Stage("1", background=True), [first]), (Stage("2"), [second])]
        self.assertEqual(states(suites.run_plan(plan, [])), {"a": "failed", "b": "passed"})

    def test_suites_with_unmet_needs_are_announced_first_and_skipped(self):
        self.enterContext(mock.patch.object(needs, "CONTROLLERS", ["absent"]))
        self.enterContext(mock.patch.object(needs, "TARGET", self.folder))
        self.enterContext(mock.patch.dict(os.environ, BUILD_RELEASED=""))
        later = [Suite("b", run="false", needs=["cgroup v1"]), Suite("c", run="false", needs=["release 0000000"])]
        with contextlib.redirect_stdout(io.StringIO()) as output:
            results = suites.run_plan([(Stage("1"), [Suite("a", run="true")]), (Stage("2"), later)], [])
        self.assertEqual(states(results), {"a": "passed", "b": "skipped", "c": "skipped"})
        self.assertRegex(output.getvalue(), r"^Will skip b: .*cgroup v1\nWill skip c: .*BUILD_RELEASED=1")


class Nightly(RunnerCase):
    def test_failed_part_is_recorded_and_runs_first(self):
        path = self.folder / "nightly.tsv"
        path.touch()
        nightly.record(path, "green", "abc", "1", 60, self.shell("true"))
        nightly.record(path, "red part", "abc", "7", 60, self.shell("echo FAILED: seed 7001; exit 1"))
        rows = nightly.read(path)
        self.assertEqual(rows["red part"]["failures"], "seed 7001")
        self.assertEqual(rows["red part"]["repeat"], "make nightly PART='red part' SEED=7")
        self.assertEqual(nightly.by_urgency(["green", "new", "red part"], rows), ["red part", "new", "green"])

    def test_part_runs_its_stages_and_then_its_other_suites(self):
        stages = [Stage("quick", make="test"), Stage("slow", nightly="part", jobs=2)]
        quick, slow = Suite("a", stage="quick"), Suite("b", stage="slow")
        other, foreign = Suite("c", nightly="part"), Suite("d", nightly="another part")
        self.assertEqual(
            suites.nightly_plan("part", stages, [other, foreign, quick, slow]), [(stages[1], [slow]), (Stage("part"), [other])]
        )
        self.assertEqual(suites.nightly_plan("part", stages, [quick, slow]), [(stages[1], [slow])])

    def test_skipped_tests_are_recorded(self):
        path = self.folder / "nightly.tsv"
        path.touch()
        nightly.record(path, "part", "abc", "1", 60, self.shell("true") + self.shell("echo SKIPPED: no browser"))
        self.assertEqual(nightly.read(path)["part"]["result"], "passed, 1 skipped")


class Table(unittest.TestCase):
    def test_safety_verdict_is_protected_in_every_suite(self):
        for suite in table.load()[1]:
            self.assertIn("tests/system/system::failover::", suite.never_retry)

    def test_protected_browser_tests_exist(self):
        sources = "".join(path.read_text() for path in (table.ROOT / "web/test").rglob("*.ts"))
        names = [name for name in table.load()[1][0].never_retry if "::" not in name]
        self.assertTrue(names)
        self.assertEqual([name for name in names if f"test('{name}" not in sources], [])

    def test_make_test_builds_only_its_own_programs(self):
        stages, rows = table.load()
        quick = [suite for suite in rows if suite.stage in {stage.name for stage in stages if stage.make == "test"}]
        words = set(rust.build_command(quick, rows).split())
        self.assertLessEqual({"--lib", "hansard", "golden", "seeds", "system"}, words)
        self.assertFalse(words & {"abuse", "cluster", "scanners", "hansard-chaos", "hansard-fuzz"})

    def test_system_tests_are_built_with_the_binary(self):
        for program in ("system", "abuse"):
            selected = [table.Suite("selected", tests=[f"tests/system/{program}::"])]
            self.assertIn("--test binary", rust.build_command(selected, selected))

    def test_every_rust_test_has_a_suite(self):
        self.assertIn("", [prefix for suite in table.load()[1] for prefix in suite.tests])

    def test_every_stage_has_either_a_make_target_or_a_nightly_part(self):
        for stage in table.load()[0]:
            self.assertNotEqual(bool(stage.make), bool(stage.nightly), stage.name)

    def test_suites_of_stages_draw_no_random_seed(self):
        for suite in table.load()[1]:
            self.assertNotRegex(suite.run, "RANDOM|NIGHTLY_SEED" if suite.stage else "RANDOM")


if __name__ == "__main__":
    unittest.main()
