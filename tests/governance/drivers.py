"""Drivers that write and replace each field that proto/fields.toml classifies as content."""

import base64
import enum
import hashlib
import random
import string
import struct
import urllib.parse
import zlib
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from cluster import HOOK_HOST, MEETING_HOST, Cluster, Json, Refused, wait

# A user whom no rule separates from any author, and who also approves contacts.
COLLEAGUE = "colleague"
# A user on the other side of the information barrier, who approves contacts too.
TRADER = "trader"


def unique(prefix: str = "") -> str:
    """Returns a random word that is valid in every field, and too short for the spam throttle to count."""
    return prefix + "".join(random.choices(string.ascii_lowercase, k=14))


class Medium(enum.Enum):
    TEXT = enum.auto()
    FILE = enum.auto()
    PICTURE = enum.auto()


class Sample:
    """One unique value of a field. If it needs a room, it gets a public room of its own."""

    def __init__(self, cluster: Cluster, field: str, author: str, prefix: str = "", readers: tuple[str, ...] = ()):
        self.cluster, self.driver, self.author = cluster, DRIVERS[field], author
        self.readers = (COLLEAGUE, *readers)
        self.marker = unique(prefix)
        # The bytes that readers receive. For a picture, the driver replaces them with the router's encoding.
        self.value = self.marker.encode()
        self.room = self.emoji = self.group = self.bot = self.file_seq = ""
        # The author's direct message with each reader, if the value is not in a room of its own.
        self.direct_rooms: dict[str, str] = {}
        # The arguments by which Slack's methods refer to the value's message.
        self.slack_message: dict[str, str] = {}

    def write(self) -> "Sample":
        self.driver.write(self, self.marker)
        return self

    def replace(self) -> None:
        self.driver.replace(self, unique())

    def is_readable_in(self, data: bytes) -> bool:
        return self.has_trace_in(data) if self.driver.medium is Medium.PICTURE else self.value in data

    def has_trace_in(self, data: bytes) -> bool:
        return any(form in data for form in (self.value, self.value.hex().encode(), base64.b64encode(self.value)))

    def call(self, method: str, **body: Any) -> Json:
        return self.cluster.call(self.author, method, **body)

    def call_slack_api(self, method: str, **body: Any) -> Json:
        return self.cluster.call_slack_api(self.author, method, **body)

    def open_room(self, name: str = "room", topic: str = "") -> str:
        if not self.room:
            self.room = self.call("CreateRoom", name=name, topic=topic, visibility="VISIBILITY_PUBLIC")["room"]["id"]
            for reader in self.readers:
                role = "ROLE_OWNER" if reader == COLLEAGUE else "ROLE_MEMBER"
                self.in_room("InviteMember", person=self.cluster.id(reader), role=role)
        return self.room

    def in_room(self, method: str, **body: Any) -> str:
        return self.call(method, room=self.open_room(), **body)["commit"]["seq"]

    def leave_room(self) -> str:
        """Takes the author and any webhook's bot out of the room. The webhook itself stays listed."""
        if self.bot:
            self.in_room("RemoveMember", person=self.bot)
        return self.in_room("LeaveRoom")

    def writer(self) -> str:
        """Returns the id of the account whose erasure covers the value."""
        return self.bot if self.driver.is_posted_by_bot else self.cluster.id(self.author)

    def intended_reader(self) -> str:
        return self.author if self.driver.is_private else COLLEAGUE

    def is_visible_to(self, reader: str) -> bool:
        """Tries the reads that could return the value to a user."""
        people = [self.cluster.id(self.author), *filter(None, [self.bot])]
        if self.direct_rooms:
            reads = {"ListHistory": {"room": self.direct_rooms.get(reader, self.direct_rooms[COLLEAGUE])}}
        elif self.room:
            reads = {name: {"room": self.room} for name in ("GetRoom", "ListHistory", "ListFiles", "ListHooks")}
            reads["GetPeople"] = {"ids": people}
            reads["ListDrafts"] = {"pageSize": 1000}
            reads["ListRooms"] = {"filter": "ROOM_FILTER_PUBLIC", "pageSize": 1000}
        else:
            reads = {
                "GetPeople": {"ids": people},
                "FindPeople": {"query": self.marker},
                "ListDirectory": {"query": self.marker},
                "GetPictures": {"people": people, "emoji": [self.emoji] if self.emoji else []},
                "ListEmoji": {"pageSize": 1000},
                "ListCustomGroups": {"pageSize": 1000},
                "ListContacts": {"all": reader in (COLLEAGUE, TRADER)},
            }
        if self.file_seq and self.has_trace_in(self.cluster.download(reader, self.room, self.file_seq)):
            return True
        responses = (self.cluster.attempt(reader, method, **body) for method, body in reads.items())
        return any(self.has_trace_in(str(response).encode()) for response in responses)


Step = Callable[[Sample, str], Any]


@dataclass(frozen=True)
class Driver:
    write: Step
    # Takes the value out of use. The default is for values that expire even if they are never replaced.
    replace: Step = lambda sample, text: None
    medium: Medium = Medium.TEXT
    # Whether an external user who may contact the author gets the value.
    reaches_guests: bool = True
    # Whether the value is a message of the author's bot, which is erased separately from the author.
    is_posted_by_bot: bool = False
    # Whether only the author and auditors may read the value.
    is_private: bool = False


def in_room(method: str, name: str) -> Step:
    return lambda sample, text: sample.in_room(method, **{name: text})


def on_message(method: str, name: str) -> Step:
    return lambda sample, text: sample.in_room(method, targetSeq=send(sample, "hello"), **{name: text})


send = in_room("SendMessage", "text")
rename = in_room("RenameRoom", "name")
set_topic = in_room("SetRoomTopic", "topic")


def send_frame(sample: Sample, text: str) -> None:
    sample.cluster.send_frame(sample.author, room=sample.open_room(), text=text)


def start_call(sample: Sample, text: str) -> None:
    sample.in_room("StartCall", link=f"https://{MEETING_HOST}/{text}")


def schedule(sample: Sample, text: str) -> None:
    def unsent() -> list[Json]:
        return [each for each in sample.call("ListScheduled").get("messages", []) if each["room"] == sample.room]

    sample.in_room("ScheduleMessage", text=text, sendAt="2020-01-01T00:00:00Z")
    wait("a scheduled message", lambda: all(each.get("refusal") for each in unsent()))
    if refused := unsent():
        raise Refused("scheduled message", 0, {"details": [{"reason": refused[0]["refusal"]}]})


def save_draft(sample: Sample, text: str) -> None:
    drafts = sample.call("ListDrafts", pageSize=1000).get("drafts", [])
    current = next((each["seq"] for each in drafts if each["room"] == sample.room), 0)
    sample.in_room("SaveDraft", text=text, replacesSeq=current)


def remove_member(sample: Sample, text: str) -> None:
    person = sample.cluster.id("bob")
    sample.in_room("InviteMember", person=person)
    sample.in_room("RemoveMember", person=person, reason=text)


def wait_for_scanner(sample: Sample) -> None:
    wait("the scanner", lambda: "FILE_STATE_WAITING" not in str(sample.call("ListFiles", room=sample.room)))


def attach(sample: Sample, name: str, content: str) -> None:
    upload = sample.cluster.upload(sample.author, f"{name}.txt", content.encode())
    sample.file_seq = sample.in_room("SendMessage", text="attached", files=[upload])
    wait_for_scanner(sample)


def profile(name: str) -> Driver:
    def write(sample: Sample, text: str) -> None:
        sample.call("SetProfile", **{name: text})

    return Driver(write, write)


def absence(name: str) -> Driver:
    def write(sample: Sample, text: str) -> None:
        sample.call("SetAbsence", absence={"availability": "AVAILABILITY_AWAY", name: text})

    return Driver(write, write)


def status() -> Driver:
    def write(sample: Sample, text: str) -> None:
        sample.call("SetStatus", status={"text": text})

    return Driver(write, write)


def picture() -> str:
    """A PNG image of 8 by 8 random pixels, in base64."""
    rows = b"".join(b"\0" + random.randbytes(24) for _ in range(8))
    chunks = b"IHDR" + struct.pack(">IIBBBBB", 8, 8, 8, 2, 0, 0, 0), b"IDAT" + zlib.compress(rows), b"IEND"
    framed = ((len(chunk) - 4).to_bytes(4) + chunk + zlib.crc32(chunk).to_bytes(4) for chunk in chunks)
    return base64.b64encode(b"\x89PNG\r\n\x1a\n" + b"".join(framed)).decode()


def fetch_picture(sample: Sample, **which: list[str]) -> None:
    sample.value = base64.b64decode(sample.call("GetPictures", **which)["pictures"][0]["data"])


def replace_avatar(sample: Sample, _: str) -> None:
    sample.call("SetFace", picture=picture())


def set_avatar(sample: Sample, text: str) -> None:
    replace_avatar(sample, text)
    fetch_picture(sample, people=[sample.cluster.id(sample.author)])


def add_emoji(sample: Sample, text: str) -> None:
    sample.emoji = text
    sample.call("AddEmoji", name=text, picture=picture())


def add_emoji_picture(sample: Sample, text: str) -> None:
    add_emoji(sample, text)
    fetch_picture(sample, emoji=[text])


def remove_emoji(sample: Sample, _: str) -> None:
    sample.call("RemoveEmoji", name=sample.emoji)


def create_group(sample: Sample, text: str) -> None:
    sample.group = sample.call("CreateCustomGroup", name=text, members=[sample.cluster.id(COLLEAGUE)])["group"]


def rename_group(sample: Sample, text: str) -> None:
    if not sample.group:
        create_group(sample, unique())
    sample.call("RenameCustomGroup", group=sample.group, name=text)


def create_bot(sample: Sample, text: str) -> None:
    sample.bot = sample.call("CreateBot", name=text)["person"]["id"]


def rename_bot(sample: Sample, text: str) -> None:
    options = f"--for={sample.bot}", "--scope=chat", "--ttl=1d"
    sample.cluster.set_token(
        sample.bot, sample.cluster.command("token", "create", "bot", *options, caller=sample.author)
    )
    sample.cluster.call(sample.bot, "SetProfile", name=text)


def create_hook(sample: Sample, **fields: str) -> None:
    sample.bot = sample.call("CreateHook", room=sample.open_room(), **fields)["hook"]["id"]


def create_incoming_hook(sample: Sample, name: str) -> str:
    """Returns the new webhook's path."""
    secret = random.randbytes(32)
    digest = base64.b64encode(hashlib.sha256(secret).digest()).decode()
    create_hook(sample, kind="HOOK_KIND_INCOMING", name=name, secretHash=digest)
    return f"/hooks/{sample.room}{secret.hex()}"


def create_command(sample: Sample, text: str) -> None:
    secret, url = base64.b64encode(random.randbytes(32)).decode(), f"https://{HOOK_HOST}/"
    create_hook(sample, kind="HOOK_KIND_COMMAND", name="command", command=text, url=url, signingSecret=secret)


def revoke_hook(sample: Sample, _: str) -> None:
    sample.call("RevokeHook", room=sample.room, hook=sample.bot)


def hook_body(name: str) -> Driver:
    def write(sample: Sample, text: str) -> None:
        sample.cluster.post_to_hook(create_incoming_hook(sample, "alerts"), {"text": "hello", name: text})

    return Driver(write, is_posted_by_bot=True)


def slack_content(name: str, text: str) -> Json:
    """Puts a text into one of the arguments from which Slack's methods build a message."""
    section = {"type": "section", "text": {"type": "mrkdwn", "text": text}}
    return {name: {"attachments": [{"text": text}], "blocks": [section]}.get(name, text)}


def slack_delete(sample: Sample, _: str) -> None:
    sample.call_slack_api("chat.delete", **sample.slack_message)


def slack_post(name: str) -> Driver:
    def write(sample: Sample, text: str) -> None:
        posted = sample.call_slack_api("chat.postMessage", channel=sample.open_room(), **slack_content(name, text))
        sample.slack_message = {"channel": posted["channel"], "ts": posted["ts"]}

    return Driver(write, slack_delete)


def slack_post_to_readers(sample: Sample, text: str) -> None:
    for reader in sample.readers:
        posted = sample.call_slack_api("chat.postMessage", channel=sample.cluster.id(reader), text=text)
        sample.direct_rooms[reader] = posted["channel"]
        sample.slack_message = {"channel": posted["channel"], "ts": posted["ts"]}


def slack_update(name: str) -> Driver:
    def write(sample: Sample, text: str) -> None:
        if not sample.slack_message:
            sample.slack_message = {"channel": sample.open_room(), "ts": f"{send(sample, 'hello')}.000000"}
        sample.call_slack_api("chat.update", **sample.slack_message, **slack_content(name, text))

    return Driver(write, write)


def slack_react(sample: Sample, text: str) -> None:
    sample.slack_message = {"channel": sample.open_room(), "timestamp": f"{send(sample, 'hello')}.000000"}
    sample.call_slack_api("reactions.add", **sample.slack_message, name=text)


def slack_remove_reaction(sample: Sample, _: str) -> None:
    sample.call_slack_api("reactions.remove", **sample.slack_message, name=sample.marker)


def slack_upload(sample: Sample, name: str, content: str, **comment: Any) -> None:
    cluster = sample.cluster
    begun = sample.call_slack_api("files.getUploadURLExternal", filename=f"{name}.txt", length=len(content))
    path = urllib.parse.urlsplit(begun["upload_url"])._replace(scheme="", netloc="").geturl()
    status, _, response = cluster.http("POST", cluster.address, path, content.encode())
    assert status == 200, response
    files = [{"id": begun["file_id"]}]
    done = sample.call_slack_api("files.completeUploadExternal", files=files, channel_id=sample.open_room(), **comment)
    sample.file_seq = done["files"][0]["permalink"].rsplit("/", 1)[1]
    sample.slack_message = {"channel": sample.room, "ts": f"{sample.file_seq}.000000"}
    wait_for_scanner(sample)


def slack_comment(name: str) -> Driver:
    return Driver(
        lambda sample, text: slack_upload(sample, "notes", unique(), **slack_content(name, text)), slack_delete
    )


def contact_request(name: str, write: Step | None = None) -> Driver:
    def ask_contact(sample: Sample, text: str) -> None:
        sample.call("AskContact", **{"name": unique(), "reason": "business", name: text})

    def reject(sample: Sample, _: str) -> None:
        (request,) = (each for each in sample.call("ListContacts")["asks"] if each.get(name) == sample.marker)
        sample.cluster.call(COLLEAGUE, "RefuseContact", ask=request["id"])

    return Driver(write or ask_contact, reject, reaches_guests=False)


def ask_room_access(sample: Sample, text: str) -> None:
    room = sample.call("CreateRoom", name="room", visibility="VISIBILITY_PRIVATE")["room"]["id"]
    sample.call("AskRoomAccess", room=room, person=sample.cluster.id("bob"), reason=text)


# A second driver of a field has a description in parentheses after the field's name.
DRIVERS = {
    "SendMessageRequest.text": Driver(send),
    "ConnectRequest.send.text": Driver(send_frame),
    "EditMessageRequest.text": Driver(on_message("EditMessage", "text")),
    "ScheduleMessageRequest.text": Driver(schedule),
    "SaveDraftRequest.text": Driver(save_draft, save_draft, reaches_guests=False, is_private=True),
    "StartCallRequest.link": Driver(start_call),
    "/v1/files.filename": Driver(lambda sample, text: attach(sample, text, unique())),
    "/v1/files.body": Driver(lambda sample, text: attach(sample, "notes", text), medium=Medium.FILE),
    "ReactRequest.reaction": Driver(on_message("React", "reaction")),
    "RedactMessageRequest.reason": Driver(on_message("RedactMessage", "reason")),
    "RemoveMemberRequest.reason": Driver(remove_member),
    "CreateRoomRequest.name": Driver(lambda sample, text: sample.open_room(name=text), rename),
    "CreateRoomRequest.topic": Driver(lambda sample, text: sample.open_room(topic=text), set_topic),
    "RenameRoomRequest.name": Driver(rename, rename),
    "SetRoomTopicRequest.topic": Driver(set_topic, set_topic),
    "SetProfileRequest.name": profile("name"),
    "SetProfileRequest.title": profile("title"),
    "SetProfileRequest.office": profile("office"),
    "SetProfileRequest.time_zone": profile("timeZone"),
    "SetAbsenceRequest.absence.note": absence("note"),
    "SetAbsenceRequest.absence.answer": absence("answer"),
    "SetStatusRequest.status.text": status(),
    "SetFaceRequest.picture": Driver(set_avatar, replace_avatar, Medium.PICTURE),
    "AddEmojiRequest.name": Driver(add_emoji, remove_emoji, reaches_guests=False),
    "AddEmojiRequest.picture": Driver(add_emoji_picture, remove_emoji, Medium.PICTURE, reaches_guests=False),
    "CreateCustomGroupRequest.name": Driver(create_group, rename_group, reaches_guests=False),
    "RenameCustomGroupRequest.name": Driver(rename_group, rename_group, reaches_guests=False),
    "CreateBotRequest.name": Driver(create_bot, rename_bot),
    "CreateHookRequest.name": Driver(create_incoming_hook, rename_bot),
    "CreateHookRequest.command": Driver(create_command, revoke_hook),
    "/hooks.text": hook_body("text"),
    "/hooks.username": hook_body("username"),
    "/api/chat.postMessage.attachments": slack_post("attachments"),
    "/api/chat.postMessage.blocks": slack_post("blocks"),
    "/api/chat.postMessage.text": slack_post("text"),
    "/api/chat.postMessage.text (to a user's id)": Driver(slack_post_to_readers, slack_delete),
    "/api/chat.update.attachments": slack_update("attachments"),
    "/api/chat.update.blocks": slack_update("blocks"),
    "/api/chat.update.text": slack_update("text"),
    "/api/files.completeUploadExternal.blocks": slack_comment("blocks"),
    "/api/files.completeUploadExternal.initial_comment": slack_comment("initial_comment"),
    "/api/files.getUploadURLExternal.body": Driver(
        lambda sample, text: slack_upload(sample, "notes", text), slack_delete, Medium.FILE
    ),
    "/api/files.getUploadURLExternal.filename": Driver(
        lambda sample, text: slack_upload(sample, text, unique()), slack_delete
    ),
    "/api/reactions.add.name": Driver(slack_react, slack_remove_reaction),
    "AskContactRequest.name": contact_request("name"),
    "AskContactRequest.reason": contact_request("reason"),
    "AskRoomAccessRequest.reason": contact_request("reason", ask_room_access),
}
