"""Checks with Slack's own frameworks and SDK."""

import contextlib
import os
import pathlib
import subprocess
import sys
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator

import slack_sdk
import slack_sdk.errors
from support import OWNER, TIMEOUT_SECONDS, Cluster, Room, wait_until

HERE = pathlib.Path(__file__).resolve().parent


class Bot:
    """A bot that is a member of a room, and its client."""

    def __init__(self, room: Room, name: str) -> None:
        cluster = room.cluster
        self.id = cluster.call(OWNER, "CreateBot", name=name)["person"]["id"]
        cluster.run("room", "invite", room.id, self.id)
        self.token = cluster.run("token", "create", "test", f"--for={self.id}")
        self.client = slack_sdk.WebClient(self.token, base_url=f"{cluster.url}/api/")

    def download(self, url: str) -> bytes:
        """Waits until a file has been scanned, and returns it."""

        def read() -> bytes | None:
            request = urllib.request.Request(url, headers={"authorization": f"Bearer {self.token}"})
            with contextlib.suppress(urllib.error.HTTPError):
                return urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS).read()
            return None

        return wait_until("the file can be downloaded", read)


def error_of(method: Callable[..., object], **arguments: object) -> str:
    try:
        method(**arguments)
    except slack_sdk.errors.SlackApiError as error:
        return str(error.response["error"])
    raise AssertionError(f"the call succeeded: {arguments}")


def owner_id(cluster: Cluster) -> str:
    return str(slack_sdk.WebClient(cluster.token(OWNER), base_url=f"{cluster.url}/api/").auth_test()["user_id"])


@contextlib.contextmanager
def running(command: list[str | pathlib.Path], folder: pathlib.Path, **variables: str) -> Iterator[int]:
    """Runs an app, and yields the port that it prints."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("SLACK_")} | variables
    pipe = subprocess.PIPE
    with subprocess.Popen(command, cwd=folder, env=environment, stdin=pipe, stdout=pipe, text=True) as app:
        try:
            assert app.stdout
            yield int(app.stdout.readline())
        finally:
            app.kill()


def app_answers(room: Room, name: str, command: list[str | pathlib.Path], folder: pathlib.Path) -> None:
    cluster, bot = room.cluster, Bot(room, name)
    # The app needs its secret before it has a port, so the secret comes first.
    secret, secret_file = "whsec_" + "A" * 43 + "=", cluster.data / "secret"
    secret_file.write_text(f"{secret}\n")
    with running(
        command, folder, BOT_TOKEN=bot.token, SLACK_SIGNING_SECRET=secret, API_URL=f"{cluster.url}/api/"
    ) as port:
        cluster.allow_target(port)
        shared = f"--url=http://127.0.0.1:{port}/slack/events", f"--secret-file={secret_file}"
        assert room.create_hook("Events", *shared, f"--slack-app={bot.id}") == secret
        room.create_hook("Command", *shared, "--command=echo")

        # The app has no listener for the first message, which must not block the others.
        cluster.call(OWNER, "SendMessage", room=room.id, text="good morning")
        cluster.call(OWNER, "SendMessage", room=room.id, text="/echo a & b")
        cluster.call(OWNER, "SendMessage", room=room.id, text=f"@{name} **hello**", mentions=[bot.id])
        wait_until("the app has answered", lambda: len(room.texts()) >= 6)

        messages = {message["text"]: message for message in room.events("message")}
        mention, answer = messages[f"@{name} **hello**"], messages[f"@{OWNER} said @{name} **hello**"]
        assert "echo: a & b" in messages, messages
        assert (answer["sender"], answer["threadSeq"]) == (bot.id, mention["seq"]), answer
        assert set(answer["mentions"]) == {bot.id, mention["sender"]}, answer
        assert [(each["targetSeq"], each["reaction"]) for each in room.events("reaction")] == [(mention["seq"], "👀")]
        upload = f"{cluster.url}/v1/files/{room.id}/{messages['event.txt']['seq']}/1"
        assert bot.download(upload).decode() == f"<@{bot.id}> *hello*"

        # The answer mentions the app. Events arrive in order, so an answer to it would precede this one.
        cluster.call(OWNER, "SendMessage", room=room.id, text=f"@{name} bye", mentions=[bot.id])
        wait_until(
            "the app has answered again", lambda: any(text.endswith(f"said @{name} bye") for text in room.texts())
        )
        assert len(room.events("reaction")) == 2, room.texts()

        cluster.run("hook", "rotate", room.id, "Command")
        cluster.call(OWNER, "SendMessage", room=room.id, text="/echo with another secret")
        wait_until("the app refuses the signature", lambda: "status 401" in cluster.run("hook", "list", room.id))
        for hook in "Events", "Command":
            cluster.run("hook", "revoke", room.id, hook)


def bolt_for_python_answers_a_command_and_a_mention(room: Room) -> None:
    app_answers(room, "Python app", [sys.executable, "-B", HERE / "bolt_app.py"], HERE)


def bolt_for_javascript_answers_a_command_and_a_mention(bolt: pathlib.Path, room: Room) -> None:
    app_answers(room, "JavaScript app", ["node", HERE / "bolt_app.mjs"], bolt)


def slack_web_client_finds_users_and_rooms(room: Room) -> None:
    cluster, bot = room.cluster, Bot(room, "Finder")
    client, owner = bot.client, owner_id(cluster)
    assert client.users_info(user=bot.id)["user"]["is_bot"]
    assert {bot.id, owner} <= {user["id"] for page in client.users_list(limit=2) for user in page["members"]}
    assert error_of(client.users_lookupByEmail, email="unknown@example.com") == "users_not_found"
    assert error_of(client.users_list, cursor="wrong") == "invalid_cursor"
    members = [member for page in client.conversations_members(channel=room.id, limit=1) for member in page["members"]]
    assert sorted(members) == sorted([bot.id, owner])

    direct = client.conversations_open(users=[owner])["channel"]
    assert (direct["is_im"], direct["user"]) == (True, owner)
    assert client.chat_postMessage(channel=owner, text="for you")["channel"] == direct["id"]
    public = cluster.call(OWNER, "CreateRoom", name="lobby", visibility="VISIBILITY_PUBLIC")["room"]["id"]
    assert not client.conversations_info(channel=public)["channel"]["is_member"]
    assert client.conversations_join(channel=public)["channel"]["is_member"]
    assert client.conversations_join(channel=public)["warning"] == "already_in_channel"
    assert [channel["id"] for channel in client.conversations_list()["channels"]] == [public]
    pages = client.conversations_list(types="public_channel,private_channel,im", limit=1)
    assert sorted(each["id"] for page in pages for each in page["channels"]) == sorted([public, room.id, direct["id"]])


def slack_web_client_reads_reacts_and_deletes(room: Room) -> None:
    client, channel = Bot(room, "Reader").client, room.id
    one, two, three, four = (client.chat_postMessage(channel=channel, text=text)["ts"] for text in "1234")
    for text in "ab":
        client.chat_postMessage(channel=channel, text=text, thread_ts=one)
    client.chat_update(channel=channel, ts=two, text="*two*")
    client.chat_delete(channel=channel, ts=three)
    reaction = {"channel": channel, "timestamp": four, "name": "white_check_mark"}
    client.reactions_add(**reaction)
    assert error_of(client.reactions_add, **reaction) == "already_reacted"

    def texts(pages: slack_sdk.web.SlackResponse) -> list[str]:
        return [message["text"] for page in pages for message in page["messages"]]

    assert texts(client.conversations_history(channel=channel, limit=1)) == ["4", "*two*", "1"]
    assert texts(client.conversations_history(channel=channel, oldest=one, latest=four)) == ["*two*"]
    assert texts(client.conversations_history(channel=channel, oldest="1600000000.5")) == ["4", "*two*", "1"]
    assert texts(client.conversations_replies(channel=channel, ts=one, limit=2)) == ["1", "a", "b"]
    [last] = client.conversations_history(channel=channel, latest=four, inclusive=True, limit=1)["messages"]
    assert last["reactions"] == [{"name": "white_check_mark", "count": 1}], last
    client.reactions_remove(**reaction)
    assert error_of(client.reactions_remove, **reaction) == "no_reaction"
    assert error_of(client.chat_delete, channel=channel, ts=three) == "message_not_found"
    assert error_of(client.conversations_replies, channel=channel, ts="999.000000") == "thread_not_found"


def slack_web_client_uploads_files(room: Room) -> None:
    bot, contents = Bot(room, "Reporter"), [os.urandom(5 << 20), b"a,b\n"]
    files = [{"file": content, "filename": f"{number}.bin"} for number, content in enumerate(contents)]
    uploaded = bot.client.files_upload_v2(channel=room.id, file_uploads=files, initial_comment="*Reports*")["files"]
    assert [bot.download(file["url_private"]) for file in uploaded] == contents
    again = [{"id": file["id"]} for file in uploaded]
    bot.client.files_completeUploadExternal(files=again, channel_id=room.id, initial_comment="*Reports*")
    assert room.texts() == ["**Reports**"], room.texts()
