"""Tests scripts/deps.sh and scripts/rocksdb.sh with a PATH that has only the programs of an imitated system."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parent


class Prerequisites(unittest.TestCase):
    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def run_script(self, command, programs):
        path = self.folder()
        for name in ("bash", "basename", "cut", "dirname", "grep", "head", "readlink", "sed"):
            (path / name).symlink_to(shutil.which(name))
        for name, script in ({"id": "echo 1000"} | programs).items():
            (path / name).write_text(f"#!/bin/sh\n{script}\n")
            (path / name).chmod(0o755)
        script, *arguments = command.split()
        variables = {"PATH": str(path), "LIBCLANG_PATH": "/opt/llvm"}
        return subprocess.run([SCRIPTS / script, *arguments], env=variables, input="", capture_output=True, text=True, check=False)

    def test_one_message_names_everything_that_is_missing(self):
        for manager, command in {
            "apt-get": "apt-get install --no-install-recommends gcc g++ make librocksdb-dev python3\n",
            "dnf": "dnf install gcc gcc-c++ make rocksdb-devel python3\n",
            "brew": "xcode-select --install\n  brew install rocksdb python\n",
            "pacman": "Debian packages: gcc g++ make librocksdb-dev python3\n",
        }.items():
            result = self.run_script("deps.sh build python", {manager: "exit 1", "cargo": "echo cargo 1.63.0"})
            self.assertEqual(result.returncode, 1)
            self.assertIn(command, result.stderr)
            self.assertRegex(result.stderr, r"Rust 1\.\d+ or later")

    def test_refused_sudo_ends_with_the_command_for_an_administrator(self):
        result = self.run_script("deps.sh python", {"apt-get": "", "sudo": "exit 1", "cargo": "echo cargo 1.999.0"})
        self.assertIn("As root: apt-get update", result.stderr)
        self.assertNotIn("Rust", result.stderr)

    def test_old_node_is_named(self):
        for version, status in {18: 1, 999: 0}.items():
            programs = {"node": f"echo {version}", "npm": "", "python3": "", "cargo": "echo cargo 1.999.0"}
            result = self.run_script("deps.sh sdk", programs)
            self.assertEqual((result.returncode, "Node.js 26 or later" in result.stderr), (status, bool(status)))

    def test_only_a_safe_rocksdb_is_linked_and_no_version_stops_the_build(self):
        for version, is_linked in {"6.11.4": False, "7.8.3": True, "8.1.1": False, "8.6.7": False, "8.11.4": True, "11.8.1": True}.items():
            folder = self.folder()
            (folder / f"librocksdb.so.{version}").touch()
            (folder / "librocksdb.so").symlink_to(f"librocksdb.so.{version}")
            programs = {"cc": f"read -r _; echo {folder}/librocksdb.so", "c++": "read -r _", "make": "", "cargo": "echo cargo 1.999.0"}
            self.assertEqual(self.run_script("rocksdb.sh", programs).stdout, f"{folder}\n" if is_linked else "", version)
            result = self.run_script("deps.sh build", programs)
            self.assertEqual((result.returncode, "bundled copy" in result.stderr), (0, not is_linked), version)
