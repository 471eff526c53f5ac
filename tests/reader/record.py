"""What entries of the cluster's own record say, read by the tables of docs/comply/entry-format.md and by nothing else."""

import functools
import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "comply" / "entry-format.md"


@functools.cache
def table(head: str) -> dict[str, str]:
    """Rows of a table of the page, by their first column."""
    rows = PAGE.read_text(encoding="utf-8").split(f"\n| {head} |", 1)[1].split("\n\n", 1)[0].splitlines()[2:]
    found = {}
    for row in rows:
        names, said = (part.strip() for part in row.strip("| ").split(" | ", 1))
        found |= {name.strip("` "): said for name in names.split(",")}
    return found


@functools.cache
def numbers(head: str) -> dict[int, str]:
    """What stands for each number, by one of the page's lists."""
    line = next(line for line in PAGE.read_text(encoding="utf-8").splitlines() if line.startswith(f"- {head}: "))
    return {int(number): said for number, said in re.findall(r"(\d+) `(\w+)`", line)}


class Reader:
    """Values one after the other."""

    def __init__(self, data: bytes) -> None:
        self.data = data

    def take(self, size: int) -> bytes:
        if size > len(self.data):
            raise ValueError("it ends too early")
        taken, self.data = self.data[:size], self.data[size:]
        return taken

    def count(self) -> int:
        value, shift = 0, 0
        while (byte := self.take(1)[0]) & 0x80:
            value, shift = value | (byte & 0x7F) << shift, shift + 7
        return value | byte << shift

    def read(self, form: str) -> object:
        if form.endswith("*"):
            return [self.read(form[:-1]) for _ in range(self.count())]
        if form.endswith("?"):
            return self.read(form[:-1]) if self.read("flag") else None
        whole = {"node": "u64 text text text", "place": "id u64*", "message": "id count", "extent": "id* id* id* text* time time"}
        match form:
            case "id":
                return self.take(16).hex()
            case "u8" | "u16" | "u64" | "time":
                return int.from_bytes(self.take({"u8": 1, "u16": 2}.get(form, 8)), "big", signed=form == "time")
            case "flag":
                if (flag := self.take(1)[0]) > 1:
                    raise ValueError(f"{flag} is no flag")
                return bool(flag)
            case "count":
                return self.count()
            case "text":
                return self.take(self.count()).decode()
            case "bytes32":
                return self.take(32).hex()
            case "rest":
                return self.take(len(self.data)).hex()
            case "attributes":
                return {self.count(): self.take(self.count()).hex() for _ in range(self.count())}
            case _ if form in whole:
                return [self.read(part) for part in whole[form].split()]
        raise ValueError(f"docs/comply/entry-format.md does not say what {form} is")


def said(kind: str, content: bytes) -> dict[str, object]:
    """What an entry of this kind says, by name. Nothing may be left over."""
    forms = table("kind").get(kind)
    if forms is None:
        raise ValueError(f"docs/comply/entry-format.md does not say what {kind} says")
    reader = Reader(content)
    forms = forms.split(". ")[0].strip("`")
    values = {name: reader.read(form) for name, form in (part.split() for part in forms.split(",") if part.strip() != "nothing")}
    if reader.data:
        raise ValueError(f"{len(reader.data)} bytes more than docs/comply/entry-format.md says")
    return values


def user_text(kind: str, values: dict) -> list[str]:
    """The `content_text` of an entry with these values."""
    texts = []
    if kind in ("account_created", "account_changed", "invitation_accepted"):
        attributes = values["changes" if kind == "account_changed" else "attributes"]
        texts = [bytes.fromhex(attributes.get(number, "")).decode() for number in (1, 6, 7, 10, 19, 20)]
    elif kind in ("custom_group_created", "custom_group_renamed", "emoji_added", "emoji_removed", "contact_asked"):
        texts = [values["name"], values.get("reason", "")]
    return [text for text in texts if text]
