"""Tests scripts/cargo.sh with real cargo, in a workspace of one small crate."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

FILES = {
    "Cargo.toml": '[package]\nname = "hansard-cli"\nedition = "2024"\n[features]\nfailpoints = []\n[workspace]\n'
    '[profile.local]\ninherits = "release"\n',
    "tests/tidy.rs": '#[test] fn checkout_exists() { assert!(std::fs::exists(env!("CARGO_MANIFEST_DIR")).unwrap()) }',
}


class MovedCheckout(unittest.TestCase):
    def test_programs_are_recompiled_for_the_new_path(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        checkout = folder / "new"
        shutil.copytree(pathlib.Path(__file__).parent, checkout / "scripts")
        for name, text in FILES.items():
            (checkout / name).parent.mkdir(exist_ok=True)
            (checkout / name).write_text(text)
        subprocess.run(["cargo", "generate-lockfile", "--offline", "--quiet"], cwd=checkout, check=True)
        variables = os.environ | {"CARGO_TARGET_DIR": str(folder / "target")}
        for name in ("first", "second"):
            checkout = checkout.rename(folder / name)
            command = [checkout / "scripts/cargo.sh", "test"]
            result = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
            self.assertIn("ok. 1 passed", result.stdout, result.stderr)
