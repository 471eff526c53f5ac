"""Exposes the SDK's public API to the conformance suite in tests/conformance, as JSON lines on stdin and stdout."""

import asyncio
import json
import os
import sys
from collections.abc import AsyncGenerator
from pathlib import Path
from typing import Any

import hansard
from hansard import v1

Json = dict[str, Any]

MAX_LINE_BYTES = 2 << 20
KINDS = {
    hansard.ClosedError: "closed",
    hansard.InvalidError: "invalid",
    hansard.RefusedError: "refused",
    hansard.UnauthenticatedError: "unauthenticated",
    hansard.UnknownOutcomeError: "unknown",
    hansard.UnreachableError: "unreachable",
}

clients: dict[str, hansard.Client] = {}
follows: dict[tuple[str, str], AsyncGenerator[v1.Event | v1.Gap, None]] = {}


def emit(line: Json) -> None:
    print(json.dumps(line), flush=True)


def notice(name: str, message: hansard.Message) -> None:
    emit({"notice": name, "room": message.room, "seq": message.seq})


def error_json(error: hansard.HansardError) -> Json:
    return {"kind": KINDS[type(error)], "reason": error.reason, "request_id": error.request_id, "message": str(error)}


def entry_json(entry: v1.Event | v1.Gap) -> Json:
    if isinstance(entry, v1.Gap):
        return {"kind": "gap", "seq": entry.from_seq, "to_seq": entry.to_seq}
    return {name: getattr(entry, name) for name in ("seq", "kind", "sender", "text", "thread_seq")}


async def connect(request: Json) -> Json:
    token = Path(request["token_file"]).read_text if "token_file" in request else request["token"]
    client = hansard.Client(request["urls"], token, timeout=request.get("deadline_ms", 30_000) / 1000)
    clients[request["client"]] = client
    await client.connect()
    return {"person": client.person}


async def pull(entries: AsyncGenerator[v1.Event | v1.Gap, None], count: int) -> Json:
    items = []
    try:
        for _ in range(count):
            items.append(entry_json(await anext(entries)))
    except hansard.HansardError as error:
        return {"items": items, "end": error_json(error)}
    return {"items": items}


async def bot(client: hansard.Client, hangs: bool) -> None:
    async def handle(message: hansard.Message) -> None:
        notice("handling", message)
        match message.text:
            case "throw":
                raise RuntimeError("the message asked for an exception")
            case "twice":
                await message.reply("first")
                await message.reply("second")
            case "hang":
                await message.reply(f"hung {os.getpid()}")
                if hangs:
                    notice("hanging", message)
                    await asyncio.Event().wait()
            case text:
                await message.reply(f"re: {text}")

    await hansard.serve_bot(client, handle, on_error=lambda message, _: notice("failed", message))


async def perform(request: Json) -> Json:
    if request["op"] == "reply_id":
        return {"request_id": hansard.reply_id(request["room"], request["seq"], request["n"])}
    if request["op"] == "connect":
        return await connect(request)
    client, room, request_id = clients[request["client"]], request.get("room", ""), request.get("request_id")
    match request["op"]:
        case "close":
            await client.close()
        case "send":
            thread_seq = request.get("thread_seq", 0)
            receipt = await client.send(room, request["text"], thread_seq=thread_seq, request_id=request_id)
            return {"seq": receipt.seq, "request_id": receipt.request_id}
        case "create_room":
            return {"room": (await client.api.create_room(name=request["name"], request_id=request_id)).room.id}
        case "history":
            return {"events": [entry_json(event) async for event in client.history(room, request["after_seq"])]}
        case "follow":
            replaced = follows.get((request["client"], room))
            follows[request["client"], room] = client.follow_with_gaps(room, request["after_seq"])
            if replaced:
                await replaced.aclose()
        case "next":
            return await pull(follows[request["client"], room], request["count"])
        case "bot":
            await bot(client, request.get("hang", False))
        case op:
            raise ValueError(f"unknown op {op!r}")
    return {}


async def respond(request: Json) -> None:
    try:
        emit({"id": request["id"], "ok": await perform(request)})
    except hansard.HansardError as error:
        emit({"id": request["id"], "error": error_json(error)})


async def main() -> None:
    stdin = asyncio.StreamReader(limit=MAX_LINE_BYTES)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(stdin), sys.stdin)
    async with asyncio.TaskGroup() as requests:
        while line := await stdin.readline():
            requests.create_task(respond(json.loads(line)))
        await asyncio.gather(*(client.close() for client in clients.values()))


if __name__ == "__main__":
    asyncio.run(main())
