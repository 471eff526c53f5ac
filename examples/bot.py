"""A bot that answers "ping" with "pong", exactly once, even across restarts.

Set HANSARD_URL and HANSARD_TOKEN, and run it with `python3 bot.py`.
"""

import hansard


async def answer(message: hansard.Message) -> None:
    if message.text.strip().lower() == "ping":
        await message.reply("pong")


hansard.run_bot(answer)
