import os
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

import hansard
from hansard._settings import Settings, session_url

URL = "https://chat.example.com"


class SettingsTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, clear=True))
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "file"

    def test_web_addresses_become_session_urls(self) -> None:
        for address, url in {
            "https://chat.example.com/": "wss://chat.example.com/v1/connect",
            "HTTP://[::1]:7501": "ws://[::1]:7501/v1/connect",
            "wss://chat.example.com/v1/connect": "wss://chat.example.com/v1/connect",
            "https://example.com/chat": "wss://example.com/chat/v1/connect",
        }.items():
            self.assertEqual(session_url(address), url)

    def test_malformed_addresses_are_invalid(self) -> None:
        for address in ("chat.example.com", "localhost:7501", "ftp://a", "http://", "http://a:port", "http://[::1"):
            with self.subTest(address), self.assertRaisesRegex(hansard.InvalidError, "use a URL such as"):
                hansard.Client(address, "token")

    def test_bad_settings_say_what_to_change(self) -> None:
        self.file.write_text("not a certificate")
        cases: dict[str, Callable[[], object]] = {
            "set HANSARD_URL": lambda: hansard.Client(token="token"),
            "set HANSARD_TOKEN": lambda: hansard.Client(URL),
            "pass `token` instead": lambda: hansard.Client("https://user:secret@example.com", "token"),
            "PEM certificates": lambda: hansard.Client(URL, "token", ca=self.file),
            "positive number": lambda: hansard.Client(URL, "token", timeout=float("nan")),
        }
        for advice, make in cases.items():
            with self.subTest(advice), self.assertRaisesRegex(hansard.InvalidError, advice):
                make()

    async def test_token_file_is_read_for_each_session(self) -> None:
        os.environ.update(HANSARD_URL=f"{URL}, http://b", HANSARD_TOKEN_FILE=str(self.file))
        with self.assertRaisesRegex(hansard.InvalidError, "cannot read HANSARD_TOKEN_FILE"):
            hansard.Client()
        self.file.write_bytes(b"\xef\xbb\xbffirst\r\n")
        settings = Settings(None, None, None, 1)
        self.assertEqual((len(settings.urls), await settings.token()), (2, "first"))
        self.file.write_text("second")
        self.assertEqual(await settings.token(), "second")
        os.environ["HANSARD_TOKEN"] = "third"
        with self.assertRaisesRegex(hansard.InvalidError, "unset one"):
            hansard.Client()
