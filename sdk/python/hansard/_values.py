"""Validation of ids and seqs."""

import re

from hansard._errors import InvalidError

ID = re.compile(r"[0-9a-fA-F]{32}|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")


def room_id(room: str) -> str:
    """Returns a room's id in the form that the server's frames use."""
    if not isinstance(room, str) or not ID.fullmatch(room):
        raise InvalidError(
            f"{room!r:.60} is not a room id: pass 32 hexadecimal digits, such as `(await client.find_room(name)).id`"
        )
    return room.replace("-", "").lower()


def check_seq(name: str, seq: int) -> None:
    if not isinstance(seq, int) or isinstance(seq, bool) or not 0 <= seq < 2**64:
        raise InvalidError(f"{name} must be an integer from 0 to 2**64 - 1, not {seq!r:.60}")
