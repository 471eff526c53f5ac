"""Reads what users see of the features of level 3."""

from look import SERVICES, WHOLE, Browser, asking, seen, seen_by

CALLS = ("--router-setting", 'call_url = "https://meet.example.com/{meeting}"', "--router-setting", 'call_link_hosts = ["video.example.com"]')
SMALL = ("--nodes", "1", "--routers", "1", *CALLS)
OFFICES = ("--offices", "--no-search", "--no-files", "--no-push")
PEOPLE = ("paul", "quinn", "ruth")
# Only these two users are in the room with due dates. Those dates eventually pass, because the product accepts none
# that is more than a year ahead.
WAITING = ("sam", "tina")

for service, methods in {
    "RoomService": "BranchRoom OpenGroupTalk RenameRoom ArchiveRoom MakeRoomPrivate ShareRoomHistory RestrictPosting",
    "MessageService": "SaveMessage ListSaved ListReactions MarkUnread ListInbox MarkRepliesRead MarkMentionRead ListFiles ScheduleMessage "
    "CancelScheduled ListScheduled AskAcknowledgement Acknowledge ListAcknowledgementRequests ListAcknowledgements ListUnacknowledged "
    "FollowThread ListFollowedThreads StartCall JoinCall",
    "PersonService": "ListDirectory SetFace RemoveFace GetPictures CreateCustomGroup RenameCustomGroup ChangeCustomGroupMembers EndCustomGroup "
    "ListCustomGroups AddEmoji RemoveEmoji ListEmoji",
    "AccountService": "ListPushSubscriptions SubscribePush",
    "AuditService": "SetLeastTime ListCuts ListNames",
}.items():
    SERVICES |= dict.fromkeys(methods.split(), service)


def own(who, rooms, ask):
    """Yields one user's rooms and personal lists."""
    yield from seen_by(who, rooms, ask)
    for method in ("GetAccount", "ListSaved", "ListInbox", "ListScheduled", "ListUnacknowledged", "ListFollowedThreads"):
        yield ask(who, method)
    for called, room in rooms.items():
        yield ask(who, "ListAcknowledgementRequests", called, room=room)


def seen_in_main(cluster, known):
    """Yields every response that does not change with time."""
    # At level 3, ListSent refuses a start that is more than a day ago.
    yield from (answer for answer in seen(cluster, known) if "ListSent" not in answer[0])
    ask, rooms, people = asking(cluster, {}), known["rooms3"], [cluster.person(who) for who in PEOPLE]
    for who in PEOPLE:
        yield from own(who, rooms, ask)
        yield ask(who, "ListThread", room=rooms["news"], rootSeq=known["root"])
        yield ask(who, "ListCustomGroups")
    yield ask("paul", "ListAcknowledgements", room=rooms["news"], seq=known["rule"])
    yield ask("paul", "ListReactions", room=rooms["news"], seq=known["root"])
    yield ask("paul", "ListFiles", room=rooms["news"])
    yield ask("paul", "ListEmoji")
    yield ask("paul", "GetPictures", people=people, emoji=["party", "gone"])
    yield ask("paul", "ListDirectory", pageSize=100)
    yield ask("paul", "ListGroupMembers", group=known["custom"])
    yield ask("remy", "ListNames", people=people)


def seen_waiting(cluster, known):
    """Yields the scheduled messages and a confirmation with a due date. Valid until known["due"]."""
    for who in WAITING:
        yield from own(who, {"later": known["later"]}, asking(cluster, {}))


def seen_push(cluster, known):
    """Yields the push subscriptions. A subscription lasts as long as its browser's sign-in, until known["signed_in"].
    """
    ivan = Browser(cluster.site).by_passkey(known["passkey"]["name"], known["passkey"]["key"].encode())
    yield asking(cluster, {"ivan": ivan})("ivan", "ListPushSubscriptions")


def seen_in_offices(cluster, known):
    ask = asking(cluster, {})
    for who in PEOPLE:
        yield ask(who, "ListRooms")
        yield ask(who, "ListUnread")
        for called, room in known["rooms"].items():
            yield ask(who, "ListHistory", called, room=room, pageSize=WHOLE)
    for called, room in known["rooms"].items():
        yield ask("ruth", "GetRoom", called, room=room)
        yield ask("ruth", "ListMembers", called, room=room)
    yield ask("remy", "ListCuts")
    yield ask("operator1", "ListActs")
    status = cluster.call("operator1", "GetClusterStatus")
    yield "operator1 offices", {"offices": status["offices"]}
    yield "operator1 homes", {"shards": [{key: shard[key] for key in ("id", "name", "home", "form") if key in shard} for shard in status["shards"]]}
