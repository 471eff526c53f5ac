import logging
import ssl
import subprocess
import tempfile
from unittest import mock

from google.rpc import code_pb2
from scripted import ME, OTHER, ROOM, RouterTest, status

import hansard
from hansard import v1

EXPIRED = v1.Reconnect(status=status(code_pb2.UNAUTHENTICATED, "TOKEN_EXPIRED"))


class ConnectionTest(RouterTest):
    async def test_failing_provider_is_asked_again(self) -> None:
        provider = mock.AsyncMock(side_effect=[RuntimeError("the vault is down"), "second"])
        client = hansard.Client(self.url, provider)
        self.addAsyncCleanup(client.close)
        connecting = self.start(client.connect())
        peer, hello = await self.hello()
        await peer.send(welcome=v1.Welcome(person=ME))
        await connecting
        self.assertEqual((hello.token, client.person), ("second", ME))

    async def test_provider_error_does_not_reveal_the_token(self) -> None:
        client = hansard.Client(self.url, b"secret\xff".decode, timeout=0.2)
        with self.assertRaisesRegex(hansard.UnreachableError, "UnicodeDecodeError") as raised:
            await client.connect()
        self.assertNotIn("secret", str(raised.exception))

    async def test_token_of_another_user_ends_the_client_before_a_write_is_repeated(self) -> None:
        client, peer = await self.connect(hansard.Client(self.url, lambda: "token"))
        sending = self.start(client.send(ROOM, "hello"))
        await peer.call(v1.SendMessageRequest)
        await peer.socket.close()
        await self.accept(person=OTHER)
        with self.assertRaisesRegex(hansard.UnknownOutcomeError, "another user"):
            await sending

    async def test_connect_gives_up_after_three_rejected_tokens(self) -> None:
        connecting = self.start(hansard.Client(self.url, lambda: "stale").connect())
        for _ in range(3):
            await (await self.hello())[0].send(reconnect=EXPIRED)
        with self.assertRaisesRegex(hansard.UnauthenticatedError, "TOKEN_EXPIRED"):
            await connecting

    async def test_running_client_waits_for_a_rotated_token(self) -> None:
        client, peer = await self.connect(hansard.Client(self.url, lambda: "token"))
        await peer.send(reconnect=EXPIRED)
        for _ in range(3):
            await (await self.hello())[0].send(reconnect=EXPIRED)
        peer = await self.accept()
        rooms = self.start(client.rooms())
        await peer.answer(v1.ListRoomsRequest, v1.ListRoomsResponse())
        self.assertEqual(await rooms, [])

    async def test_refused_first_session_is_reported_at_once(self) -> None:
        connecting = self.start(hansard.Client(self.url, "token").connect())
        refusal = v1.Reconnect(status=status(code_pb2.PERMISSION_DENIED, "WRONG_ZONE"))
        await (await self.hello())[0].send(reconnect=refusal)
        with self.assertRaisesRegex(hansard.RefusedError, "WRONG_ZONE"):
            await connecting

    async def test_undecodable_frame_starts_a_new_session(self) -> None:
        _, peer = await self.connect()
        await peer.socket.send(b"\xff\xff\xff")
        self.assertEqual((await self.hello())[1].token, "token")

    async def test_debug_log_has_no_frames(self) -> None:
        with self.assertLogs(level=logging.DEBUG) as logs:
            await self.connect()
        frames = [record.name for record in logs.records if "BINARY" in record.getMessage()]
        self.assertEqual(set(frames), {"websockets.server"})

    async def test_tls_needs_a_trusted_certificate_and_is_never_downgraded(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        make_certificate(folder)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/cert.pem", f"{folder}/key.pem")
        url = f"https://127.0.0.1:{await self.listen(tls)}"
        with self.assertRaisesRegex(hansard.UnreachableError, "CERTIFICATE_VERIFY_FAILED"):
            await hansard.Client(url, "token", timeout=2).connect()

        _, peer = await self.connect(hansard.Client(url, "token", ca=f"{folder}/cert.pem"), alternates=[self.url])
        await peer.socket.close()
        self.assertEqual((await self.accept()).socket.local_address[1], int(url.rpartition(":")[2]))


def make_certificate(folder: str) -> None:
    command = "openssl req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=router -addext"
    subprocess.run([*command.split(), "subjectAltName=IP:127.0.0.1"], cwd=folder, check=True, capture_output=True)
