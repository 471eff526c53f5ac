"""Uses the features of level 4 on the recorded rooms and users, then backs up, exports and restores the result."""

import base64
import contextlib
import hashlib
import json
import pathlib
import shutil
import subprocess
from collections.abc import Callable, Iterator

from observer import CASE, TIMEOUT_SECONDS, Cluster, Refused, eventually, http
from observer_5bf2861 import SMALL
from upgraded_cluster import change, continue_export, from_now, history, raise_level, release, room_shards, run_approved

OPTIONS = (*SMALL, "--no-push", "--no-search", "--no-webhooks")
OPERATORS = ("alice", "olga")
GROUND = "GDPR 17(1)(a), request 90"
# The exit status of `audit forget` if it had to keep some content.
SOME_RETAINED = 3


def check_features(hansard: str, folder: pathlib.Path) -> None:
    for name in ("data", "evidence", "backup"):
        release.unpack(name, folder)
    (known,) = release.read("data.json")
    with Cluster(hansard, folder, *OPTIONS, "--sealed") as cluster:
        cluster.ids = known["ids"]
        raise_level(cluster)
        sync_rooms(cluster, known)
        sync_drafts(cluster, known)
        set_status(cluster)
        reply_also_in_room(cluster, known)
        schedule_attachment(cluster, known)
        added_room = add_shard(cluster)
        search_in_parts(cluster, known, added_room)
        expire_replaced_name(cluster, known)
        forget_user(cluster, known)
        hold_covers_bot(cluster, known)
        histories = {room: history(cluster, "bob", room) for room in (known["rooms"]["general"], added_room)}
        back_up_encrypted(cluster)
        back_up_in_parts(cluster)
        continue_export(cluster, "worker.toml", "--format", "eml,html,rsmf", "--files", cluster.data / "files")
    restore(cluster, histories)


def sync_rooms(cluster: Cluster, known: dict) -> None:
    """The first sync returns the recorded rooms and counts, and the next one only the room that has changed."""
    recorded, synced = dict(release.read("data.jsonl")), cluster.pages("bob", "SyncRooms")["rooms"]
    synced.sort(key=lambda item: item["id"])
    now = {
        "bob ListRooms JOINED": {"rooms": [item["room"] for item in synced]},
        "bob ListUnread": {"unread": [item["unread"] for item in synced]},
    }
    release.compare("SyncRooms", [(name, recorded[name]) for name in now], now)
    versions = [
        f"{item['id']}.{item['unread']['headSeq']}.{item['unread'].get('readSeq', 0)}.{item.get('version', 0)}"
        for item in synced
    ]
    change(cluster, "alice", "SendMessage", room=known["rooms"]["direct"], text="After the upgrade")
    changed = [item["id"] for item in cluster.pages("bob", "SyncRooms", known=versions)["rooms"]]
    assert changed == [known["rooms"]["direct"]], changed


def sync_drafts(cluster: Cluster, known: dict) -> None:
    """A draft replaces its earlier version, and other members do not see it."""
    draft = {"room": known["rooms3"]["news"], "threadSeq": known["root"]}
    first = change(cluster, "quinn", "SaveDraft", **draft, text="Unsent")["commit"]["seq"]
    change(cluster, "quinn", "SaveDraft", **draft, text="Unsent, and longer", replacesSeq=first)
    (listed,) = cluster.pages("quinn", "ListDrafts")["drafts"]
    assert listed.items() >= (draft | {"text": "Unsent, and longer"}).items(), listed
    assert "Unsent" not in json.dumps(history(cluster, "ruth", draft["room"]))


def profile(cluster: Cluster, user: str) -> dict:
    return cluster.call("ruth", "GetPeople", ids=[cluster.person(user)])["people"][0]


def set_status(cluster: Cluster) -> None:
    """A status is added to a profile of the previous release, and changes nothing else in it."""
    before, status = profile(cluster, "paul"), {"emoji": "📰", "text": "At the printer's"}
    change(cluster, "paul", "SetStatus", status=status)
    after = profile(cluster, "paul")
    assert after == before | {"status": status}, after


def reply_also_in_room(cluster: Cluster, known: dict) -> None:
    """The reply is one message, which follows the old replies of its thread."""
    news, root = known["rooms3"]["news"], known["root"]
    sent = change(cluster, "ruth", "SendMessage", room=news, threadSeq=root, text="For all to see", alsoInRoom=True)
    (shown,) = (event for event in history(cluster, "quinn", news) if event.get("text") == "For all to see")
    assert (shown["seq"], shown["threadSeq"], shown["alsoInRoom"]) == (sent["commit"]["seq"], root, True), shown
    thread = cluster.call("quinn", "ListThread", room=news, rootSeq=root)["events"]
    assert [event["text"] for event in thread[-3:]] == ["The weather", "The weather", "For all to see"], thread


def upload(cluster: Cluster, user: str, name: str, content: bytes) -> str:
    """Uploads a file, and returns the upload's id."""
    headers = {"authorization": f"Bearer {cluster.token(user)}", "tus-resumable": "1.0.0"}
    encoded_name = base64.b64encode(name.encode()).decode()
    metadata = {"upload-length": str(len(content)), "upload-metadata": f"filename {encoded_name}"}
    status, created, body = http("POST", f"{cluster.url}/v1/files", b"", headers | metadata)
    assert status == 201, body
    headers |= {"upload-offset": "0", "content-type": "application/offset+octet-stream"}
    status, _, body = http("PATCH", cluster.url + created["location"], content, headers)
    assert status == 204, body
    return created["location"].rpartition("/")[2]


def schedule_attachment(cluster: Cluster, known: dict) -> None:
    """Another member downloads the attachment once the message has been sent."""
    room, content = known["rooms3"]["group"], b"The plan for tomorrow"
    files = [upload(cluster, "quinn", "plan.txt", content)]
    change(cluster, "quinn", "ScheduleMessage", room=room, text="Attached", files=files, sendAt=from_now(seconds=1))
    (sent,) = eventually(
        "the scheduled message is sent",
        lambda: [event for event in history(cluster, "ruth", room) if event.get("text") == "Attached"],
    )
    digest = eventually("the attachment is released", lambda: cluster.file("ruth", room, sent["seq"]).get("sha256"))
    assert digest == hashlib.sha256(content).hexdigest()


def add_shard(cluster: Cluster) -> str:
    """Adds a shard that gets all new rooms and enforces the old policy. Returns a room in it."""
    cluster.run("cluster", "shards", "add", "1", caller="alice")
    for name in ("0", "1"):
        cluster.run("cluster", "shards", "weight", name, "0", caller="alice")
    weights = [shard.get("weight") for shard in room_shards(cluster)]
    assert weights == [0, 0, 100], weights
    room = change(cluster, "carol", "CreateRoom", name="added")["room"]["id"]
    change(cluster, "carol", "InviteMember", room=room, person=cluster.person("bob"))
    size = int(room_shards(cluster)[2]["recordSize"])
    change(cluster, "bob", "SendMessage", room=room, text="A cake in the new shard")
    assert int(room_shards(cluster)[2]["recordSize"]) > size, "the new room is not in the added shard"
    refused = refusal_of(change, cluster, "carol", "InviteMember", room=room, person=cluster.person("dave"))
    assert refused.reason == "KEPT_APART", refused
    return room


def refusal_of(function: Callable, *arguments: object, **options: object) -> Refused:
    try:
        result = function(*arguments, **options)
    except Refused as refused:
        return refused
    raise AssertionError(f"{arguments} was not refused: {result}")


@contextlib.contextmanager
def search_part(cluster: Cluster, part: str, index: pathlib.Path) -> Iterator[None]:
    command = ["worker", "search", "--part", part, "--folder", index, "--config", cluster.data / "dev/worker.toml"]
    with subprocess.Popen([cluster.hansard, *command, "--log", "error"], stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()
            process.wait(TIMEOUT_SECONDS)


def search_in_parts(cluster: Cluster, known: dict, added_room: str) -> None:
    """Each part finds the messages of its own shards. The first takes over the previous release's undivided index."""

    def finds(rooms: list[str], is_incomplete: bool) -> bool:
        found = cluster.call("bob", "SearchMessages", text="cake")
        hits = [hit["event"]["room"] for hit in found.get("hits", [])]
        return (hits, found.get("incomplete", False)) == (rooms, is_incomplete)

    general, erased = known["rooms"]["general"], known["rooms"]["erased"]
    with search_part(cluster, "0/2", cluster.data / "search"):
        eventually("the first part finds the messages in shards 0 and 2", lambda: finds([added_room, general], True))
        with search_part(cluster, "1/2", cluster.folder / "search"):
            eventually("both parts find all messages", lambda: finds([added_room, erased, general], False))


def expire_replaced_name(cluster: Cluster, known: dict) -> None:
    """Retention removes a room name that was replaced before the upgrade, and keeps the current name."""
    news = known["rooms3"]["news"]
    has_old_name = lambda: any(event.get("name") == "old name" for event in history(cluster, "paul", news))
    current_name = lambda: cluster.call("ruth", "GetRoom", room=news)["room"]["name"]
    name = current_name()
    assert has_old_name()
    # To the cluster, the time since the recording is a clock jump, which retention ignores until it is trusted.
    run_approved(cluster, OPERATORS, "operator", "trust-clocks")
    run_approved(cluster, OPERATORS, "audit", "retention", "set", "1s", "--room", news)
    eventually("the replaced name expires", lambda: not has_old_name())
    assert current_name() == name, current_name()


def forget_user(cluster: Cluster, known: dict) -> None:
    """Erases a profile and a room name that the previous release stored, also from the audit log."""
    names = ("Paul Brown", "Paul Bräun")

    def exported_names(export: pathlib.Path) -> list[str]:
        text = "".join(path.read_text(encoding="utf-8") for path in export.glob("*.json*"))
        return [name for name in names if name in text or name.encode().hex() in text]

    assert exported_names(cluster.folder / "evidence/export") == list(names)
    # Two of Paul's rooms have a minimum retention period.
    refused = refusal_of(cluster.run, "audit", "forget", "paul", "--ground", GROUND, caller="remy")
    assert refused.status == SOME_RETAINED, refused
    left = profile(cluster, "paul")
    assert left.keys().isdisjoint({"name", "title", "office", "timeZone", "face", "status"}), left
    assert not cluster.pages("remy", "ListNames", people=[cluster.person("paul")]).get("names")
    room_name = lambda room: cluster.call("quinn", "GetRoom", room=known["rooms3"][room])["room"]["name"]
    assert room_name("reopened").startswith("room-"), room_name("reopened")
    assert room_name("restricted") == "restricted", room_name("restricted")
    cluster.worker("worker", "export", "--folder", cluster.folder / "fresh", "--name", "fresh")
    assert exported_names(cluster.folder / "fresh") == []


def hold_covers_bot(cluster: Cluster, known: dict) -> None:
    """A hold on a user protects the messages of a bot that they created before the upgrade."""
    general = known["rooms"]["general"]
    (seq,) = (event["seq"] for event in history(cluster, "bob", general) if event.get("text") == "the build is green")
    change(cluster, "remy", "PlaceHold", case=CASE, reason="A claim", extent={"people": [cluster.person("alice")]})
    result = change(cluster, "olga", "EraseMessages", room=general, seqs=[seq], ground=GROUND)
    assert result == {"heldSeqs": [seq]}, result


def backups(cluster: Cluster) -> list[dict]:
    return cluster.lines(None, "backup", "list", "--store", cluster.folder / "backup")


def verify_backup(cluster: Cluster, backup: str) -> None:
    store = ("--store", cluster.folder / "backup", "--cluster-key", cluster.data / "dev/cluster.key")
    output = cluster.run("backup", "verify", backup, *store, "--scratch", cluster.folder)
    assert output.startswith(f"{backup} is valid: verified"), output


def back_up_encrypted(cluster: Cluster) -> None:
    """The previous release's store gets a new, encrypted full backup, and its old backup stays valid."""
    store = cluster.folder / "backup"
    (old,) = backups(cluster)
    cluster.worker("backup", "create", "--store", store)
    new = backups(cluster)[-1]
    assert (old["key"], new["kind"]) == ("none", "full") and new["key"] not in ("none", "unknown"), (old, new)
    for backup in (old, new):
        verify_backup(cluster, backup["id"])
    refused = refusal_of(run_restore, cluster, cluster.folder / "keyless")
    assert f"cluster key {new['key']}" in str(refused), refused


def back_up_in_parts(cluster: Cluster) -> None:
    """A restore point is complete once the other part has a backup before it and one after it."""
    take = lambda part: cluster.worker("backup", "create", "--store", cluster.folder / "backup", "--part", part)
    take("1/2")
    change(cluster, "bob", "SetStatus", status={"emoji": "💾", "text": "In the last backup"})
    point = take("0/2").split()[0]
    take("1/2")
    verify_backup(cluster, point)


def run_restore(cluster: Cluster, data: pathlib.Path, *options: object) -> None:
    node = ("--data", data / "node1", "--name", "node1", "--site", "boston")
    operators = ("--by", "Ann Smith", "--by", "Bob Jones")
    cluster.run("backup", "restore", "--store", cluster.folder / "backup", *node, *operators, *options)


def restore(original: Cluster, histories: dict[str, list[dict]]) -> None:
    """Restores the encrypted backup in parts. It has old and new messages, and lacks what was erased."""
    cluster = Cluster(original.hansard, original.folder / "restored", *OPTIONS)
    cluster.ids, key = original.ids, cluster.data / "dev/cluster.key"
    key.parent.mkdir(parents=True)
    shutil.copy(original.data / "dev/cluster.key", key)
    run_restore(original, cluster.data, "--cluster-key", key)
    with cluster:
        for room, events in histories.items():
            *restored, last = history(cluster, "bob", room)
            assert restored == events and last["kind"] == "room_restored", (restored, last)
        assert profile(cluster, "bob")["status"]["text"] == "In the last backup"
        assert "name" not in profile(cluster, "paul")
        assert [shard.get("weight") for shard in room_shards(cluster)] == [0, 0, 100]


PARTS = [check_features]
