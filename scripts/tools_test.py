"""Tests scripts/tools.sh with a mock of apt whose package lists are stale until they are updated."""

import os
import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parent / "tools.sh"

APT_GET = """
case $* in
*update) [ -n "${OFFLINE:-}" ] || touch "$0.updated" ;;
--simulate*) if [ -e "$0.updated" ]; then echo Inst libnew; else echo Inst libold; fi ;;
*download*libold*) echo "E: Failed to fetch libold" >&2 && exit 100 ;;
*download*) shift 2 && for package; do touch "$package.deb"; done ;;
esac
"""
DPKG_DEB = 'mkdir -p usr/lib/x86_64-linux-gnu && touch "usr/$(basename "$2" .deb)"'


class Downloads(unittest.TestCase):
    def download(self, tool, **variables):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, script in {"apt-get": APT_GET, "dpkg-deb": DPKG_DEB}.items():
            (folder / name).write_text(f"#!/bin/sh\n{script}\n")
            (folder / name).chmod(0o755)
        variables |= {"PATH": f"{folder}:{os.environ['PATH']}", "HANSARD_TOOLS": str(folder / "tools")}
        result = subprocess.run([SCRIPT, tool], env=variables, capture_output=True, text=True, check=False)
        return result, folder / "tools" / tool

    def test_dependencies_come_from_the_updated_lists(self):
        for tool in ("slapd", "samba", "scanners", "proxies"):
            result, folder = self.download(tool)
            self.assertEqual((result.returncode, result.stdout), (0, f"{folder}\n"), result.stderr)
            self.assertTrue((folder / "usr/libnew").exists(), tool)

    def test_failed_download_is_not_marked_as_complete(self):
        for tool in ("slapd", "samba", "scanners", "proxies"):
            result, folder = self.download(tool, OFFLINE="1")
            self.assertEqual((result.returncode, (folder / "complete").exists()), (1, False), tool)
            self.assertIn(f"failed to download {tool}", result.stderr)
