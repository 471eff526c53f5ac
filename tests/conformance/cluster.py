"""A `hansard dev` cluster, and users who call it over HTTP without any SDK."""

import asyncio
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import secrets
from collections.abc import AsyncIterator
from typing import Any

Json = dict[str, Any]

# Seconds to wait for the cluster to start or stop. It is generous, so that slow machines pass.
START_TIMEOUT_SECONDS = 120
POLL_SECONDS = 0.05
# After these statuses, a call is repeated with the same request id.
RETRIED_STATUSES = (429, 503, 504)


def environment(**variables: str) -> dict[str, str]:
    """Returns the environment for a child process, without the settings for any other cluster."""
    foreign = {name for name in os.environ if name.startswith("HANSARD_")} - {"HANSARD_TOOLS"}
    return {name: value for name, value in os.environ.items() if name not in foreign} | variables


def new_id() -> str:
    return secrets.token_hex(16)


class Cluster:
    """Three nodes, two routers and one shard, so that a single leader serves every room."""

    def __init__(self, hansard: pathlib.Path, data: pathlib.Path, ready: Json) -> None:
        self.hansard, self.data = hansard, data
        self.routers: list[Json] = ready["routers"]
        self.operator_token: str = ready["tokens"]["alice"]

    async def command(self, *arguments: str, token: str = "") -> str:
        """Runs the CLI, by default as an operator, and returns its output."""
        routers = ",".join(router["grpc"] for router in self.routers)
        process = await asyncio.create_subprocess_exec(
            self.hansard,
            *arguments,
            env=environment(HANSARD_ROUTER=routers, HANSARD_TOKEN=token or self.operator_token),
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
        output, errors = await process.communicate()
        assert process.returncode == 0, f"hansard {' '.join(arguments)}: {errors.decode()}"
        return output.decode().strip()

    async def issue_token(self, subject: str, ttl: str = "1h") -> Json:
        """Returns a signed token and its id, under the keys `token` and `id`."""
        options = f"--data={self.data}", f"--subject={subject}", f"--ttl={ttl}", "--output=json"
        issued: Json = json.loads(await self.command("token", "issue", *options))
        return issued

    async def new_user(self) -> "User":
        subject = f"user-{secrets.token_hex(4)}"
        user = User(self, (await self.issue_token(subject))["token"], subject=subject)
        user.id = (await user.call("PersonService/GetPeople"))["people"][0]["id"]
        return user

    async def kill(self, name: str) -> None:
        await self.command("dev", "kill", name, f"--data={self.data}")

    async def restart(self, name: str) -> None:
        await self.command("dev", "restart", name, f"--data={self.data}")

    async def leader(self) -> str:
        """Returns the name of the node that leads the rooms' shard."""
        while True:
            status = json.loads(await self.command("cluster", "status", "--output=json"))
            leader = next(shard["leader"] for shard in status["shards"] if shard["name"] != "meta")
            for node in status["nodes"]:
                if node["id"] == leader:
                    return str(node["name"])
            await asyncio.sleep(POLL_SECONDS)


@contextlib.asynccontextmanager
async def run_cluster(hansard: pathlib.Path, folder: pathlib.Path) -> AsyncIterator[Cluster]:
    data, ready, log = folder / "data", folder / "ready.json", folder / "cluster.log"
    with log.open("wb") as output:
        process = await asyncio.create_subprocess_exec(
            *(hansard, "dev", f"--data={data}", f"--ready-file={ready}", "--exit-with-parent"),
            *("--shards=1", "--no-search", "--no-files", "--no-push"),
            env=environment(),
            stdin=asyncio.subprocess.PIPE,
            stdout=output,
            stderr=output,
        )
    try:
        async with asyncio.timeout(START_TIMEOUT_SECONDS):
            while not ready.exists():
                assert process.returncode is None, f"the cluster did not start:\n{log.read_text()}"
                await asyncio.sleep(POLL_SECONDS)
        yield Cluster(hansard, data, json.loads(ready.read_text()))
    finally:
        assert process.stdin
        process.stdin.close()
        await asyncio.wait_for(process.wait(), START_TIMEOUT_SECONDS)


@dataclasses.dataclass
class User:
    """An account. Its calls give the reference against which the SDKs are compared."""

    cluster: Cluster
    token: str
    id: str = ""
    subject: str = ""

    async def call(self, method: str, **body: object) -> Json:
        """Calls a method, trying the routers in turn until the outcome is known."""
        while True:
            for router in self.cluster.routers:
                try:
                    status, response = await asyncio.to_thread(self._post, router["ws"].split("/")[2], method, body)
                except (OSError, http.client.HTTPException):
                    continue
                if status not in RETRIED_STATUSES:
                    assert status == 200, f"{method}: {status} {response}"
                    return response
            await asyncio.sleep(POLL_SECONDS)

    def _post(self, address: str, method: str, body: Json) -> tuple[int, Json]:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
            connection.request(
                "POST", f"/v1/call/{method}", json.dumps(body), {"authorization": f"Bearer {self.token}"}
            )
            response = connection.getresponse()
            return response.status, json.load(response)

    async def change(self, method: str, **body: object) -> Json:
        return await self.call(method, requestId=new_id(), **body)

    async def new_bot(self) -> "User":
        """Creates a bot and its token, as the manual describes."""
        bot = (await self.change("AccountService/CreateBot", name=f"Bot {secrets.token_hex(4)}"))["person"]["id"]
        token = await self.cluster.command("token", "create", "test", f"--for={bot}", "--scope=chat", token=self.token)
        return User(self.cluster, token, bot)

    async def create_room(self, *members: "User", public: bool = False) -> str:
        visibility = "VISIBILITY_PUBLIC" if public else "VISIBILITY_PRIVATE"
        created = await self.change(
            "RoomService/CreateRoom", name=f"room {secrets.token_hex(4)}", visibility=visibility
        )
        room: str = created["room"]["id"]
        for member in members:
            await self.invite(room, member)
        return room

    async def invite(self, room: str, member: "User") -> None:
        await self.change("RoomService/InviteMember", room=room, person=member.id)

    async def remove(self, room: str, member: "User") -> None:
        await self.change("RoomService/RemoveMember", room=room, person=member.id)

    async def send(self, room: str, text: str, **options: object) -> int:
        return int((await self.change("MessageService/SendMessage", room=room, text=text, **options))["commit"]["seq"])

    async def history(self, room: str) -> list[Json]:
        """Returns all events of a room, in ProtoJSON."""
        events: list[Json] = []
        after = "0"
        while True:
            page = await self.call("MessageService/ListHistory", room=room, afterSeq=after, pageSize=1000)
            events += page.get("events", [])
            after = page["toSeq"]
            if after == page["headSeq"]:
                return events

    async def events(self, room: str) -> list[Json]:
        """Returns all events of a room, as a driver reports them."""
        return [
            {
                "seq": int(event["seq"]),
                "kind": event["kind"],
                "sender": event.get("sender", ""),
                "text": event.get("text", ""),
                "thread_seq": int(event.get("threadSeq", 0)),
            }
            for event in await self.history(room)
        ]

    async def texts(self, room: str, sender: "User | None" = None) -> list[str]:
        """Returns the texts of a room's messages, optionally only those of one sender."""
        messages = [event for event in await self.events(room) if event["kind"] == "message"]
        return [message["text"] for message in messages if sender is None or message["sender"] == sender.id]

    async def wait_for_text(self, room: str, text: str) -> None:
        while text not in await self.texts(room):
            await asyncio.sleep(POLL_SECONDS)

    async def wait_for_read_mark(self, room: str, seq: int) -> None:
        while int((await self.call("MessageService/ListUnread", rooms=[room]))["unread"][0].get("readSeq", 0)) < seq:
            await asyncio.sleep(POLL_SECONDS)
