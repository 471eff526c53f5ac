"""Decodes the entries of the `meta` audit log, using only the tables of docs/comply/entry-format.md."""

import functools
import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "comply" / "entry-format.md"


@functools.cache
def table(head: str) -> dict[str, str]:
    """Returns the rows of a table in the format's page, by their first column."""
    rows = PAGE.read_text(encoding="utf-8").split(f"\n| {head} |", 1)[1].split("\n\n", 1)[0].splitlines()[2:]
    cells = {}
    for row in rows:
        names, cell = (part.strip() for part in row.strip("| ").split(" | ", 1))
        cells |= {name.strip("` "): cell for name in names.split(",")}
    return cells


@functools.cache
def numbers(head: str) -> dict[int, str]:
    """Returns the name of each number in one of the page's lists."""
    line = next(line for line in PAGE.read_text(encoding="utf-8").splitlines() if line.startswith(f"- {head}: "))
    return {int(number): name for number, name in re.findall(r"(\d+) `(\w+)`", line)}


class Reader:
    """Reads consecutive values from bytes."""

    def __init__(self, data: bytes) -> None:
        self.data = data

    def take(self, size: int) -> bytes:
        if size > len(self.data):
            raise ValueError("the content is truncated")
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
        composites = {
            "node": "u64 text text text",
            "place": "id u64*",
            "message": "id count",
            "extent": "id* id* id* text* time time",
            "tally": "text count",
        }
        match form:
            case "id":
                return self.take(16).hex()
            case "u8" | "u16" | "u64" | "time":
                return int.from_bytes(self.take({"u8": 1, "u16": 2}.get(form, 8)), "big", signed=form == "time")
            case "flag":
                if (flag := self.take(1)[0]) > 1:
                    raise ValueError(f"{flag} is not a valid flag")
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
            case _ if form in composites:
                return [self.read(part) for part in composites[form].split()]
        raise ValueError(f"docs/comply/entry-format.md does not define the type {form}")


def decode(kind: str, content: bytes) -> dict[str, object]:
    """Decodes the content of an entry of this kind into named values. Fails if bytes are left over."""
    forms = table("kind").get(kind)
    if forms is None:
        raise ValueError(f"docs/comply/entry-format.md does not define the content of {kind}")
    reader = Reader(content)
    forms = forms.split(". ")[0].strip("`")
    values = {name: reader.read(form) for name, form in (part.split() for part in forms.split(",") if part.strip() != "nothing")}
    if reader.data:
        raise ValueError(f"{len(reader.data)} bytes more than docs/comply/entry-format.md defines")
    return values


def user_text(kind: str, values: dict) -> list[str]:
    """Returns the `content_text` of an entry with these values."""
    texts = []
    if kind in ("account_created", "account_changed", "invitation_accepted"):
        attributes = values["changes" if kind == "account_changed" else "attributes"]
        texts = [bytes.fromhex(attributes.get(number, "")).decode() for number in (1, 6, 7, 10, 19, 20, 83)]
    elif kind in ("custom_group_created", "custom_group_renamed", "emoji_added", "emoji_removed", "contact_asked"):
        texts = [values["name"], values.get("reason", "")]
    elif kind in ("import_requested", "account_imported"):
        texts = [f"{name}={value}" for name, value in values.items() if value is not None and name != "person"]
    elif kind == "user_matched":
        texts = [f"{name}={values[name]}" for name in ("import", "imported_user", "slack_id")]
    elif kind == "import_ended":
        texts = [f"import={values['import']}", f"cancelled={str(values['cancelled']).lower()}"]
        texts += [f"{tally}.{name}={count}" for tally in ("imported", "omitted") for name, count in values[tally]]
    return [text for text in texts if text]
