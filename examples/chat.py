"""A terminal chat client that uses the Python SDK. See docs/integrate/python.md.

Set HANSARD_URL and HANSARD_TOKEN, and run it with `python3 chat.py ROOM`, where ROOM is a name or an id. It prints the
room's events, sends each line of standard input, and exits when the input has ended and every line has a response.
"""

import asyncio
import re
import sys
import threading
from concurrent.futures import Future
from typing import BinaryIO

import hansard

# A terminal would execute these characters, and a line break would let a user forge another user's line.
CONTROL_CHARACTERS = re.compile(r"[\x00-\x1f\x7f-\x9f]")


async def show(client: hansard.Client, room: str) -> None:
    async for event in client.follow(room):
        text = CONTROL_CHARACTERS.sub(lambda found: repr(found[0])[1:-1], event.text or event.kind)
        print(event.seq, event.sender, text, flush=True)


async def read_line(stdin: BinaryIO) -> bytes:
    # Unlike asyncio.to_thread, a daemon thread does not keep the program from exiting while it waits for input.
    line: Future[bytes] = Future()
    line.set_running_or_notify_cancel()
    threading.Thread(target=lambda: line.set_result(stdin.readline()), daemon=True).start()
    return await asyncio.wrap_future(line)


async def send_lines(client: hansard.Client, room: str, stdin: BinaryIO) -> None:
    while line := await read_line(stdin):
        try:
            if text := line.rstrip(b"\r\n").decode():
                await client.send(room, text)
        except (hansard.RefusedError, hansard.InvalidError, UnicodeError) as error:
            print(f"not sent: {error}", file=sys.stderr)


async def chat(name: str, stdin: BinaryIO) -> None:
    async with hansard.Client() as client, asyncio.TaskGroup() as tasks:
        room = await client.find_room(name)
        showing = tasks.create_task(show(client, room.id))
        await send_lines(client, room.id, stdin)
        showing.cancel()


if len(sys.argv) != 2:
    sys.exit("usage: chat.py ROOM")
failure = None
try:
    # Unbuffered, because a buffered reader would hold a lock that the interpreter needs when it exits.
    with open(sys.stdin.fileno(), "rb", buffering=0, closefd=False) as stdin:
        asyncio.run(chat(sys.argv[1], stdin))
except* hansard.HansardError as errors:
    failure = str(errors.exceptions[0])
except* KeyboardInterrupt:
    pass
sys.exit(failure)
