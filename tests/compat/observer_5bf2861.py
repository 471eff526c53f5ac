"""Reads what users see of the features of level 3."""

from observer import PAGE_SIZE, SERVICES, Browser, observe, observe_rooms, query_runner

CALLS = ("--router-setting", 'call_url = "https://meet.example.com/{meeting}"', "--router-setting", 'call_link_hosts = ["video.example.com"]')
SMALL = ("--nodes", "1", "--routers", "1", *CALLS)
OFFICES = ("--offices", "--no-search", "--no-files", "--no-push")
PEOPLE = ("paul", "quinn", "ruth")
# Only these two users are in the room with due dates. Those dates eventually pass, because the product accepts none
# that is more than a year ahead.
SCHEDULING_USERS = ("sam", "tina")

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


def observe_personal(caller, rooms, query):
    """Yields one user's rooms and personal lists."""
    yield from observe_rooms(caller, rooms, query)
    for method in ("GetAccount", "ListSaved", "ListInbox", "ListScheduled", "ListUnacknowledged", "ListFollowedThreads"):
        yield query(caller, method)
    for room_name, room in rooms.items():
        yield query(caller, "ListAcknowledgementRequests", room_name, room=room)


def observe_main(cluster, known):
    """Yields every response that does not change with time."""
    # At level 3, ListSent refuses a start that is more than a day ago.
    yield from (pair for pair in observe(cluster, known) if "ListSent" not in pair[0])
    query, rooms, people = query_runner(cluster, {}), known["rooms3"], [cluster.person(caller) for caller in PEOPLE]
    for caller in PEOPLE:
        yield from observe_personal(caller, rooms, query)
        yield query(caller, "ListThread", room=rooms["news"], rootSeq=known["root"])
        yield query(caller, "ListCustomGroups")
    yield query("paul", "ListAcknowledgements", room=rooms["news"], seq=known["rule"])
    yield query("paul", "ListReactions", room=rooms["news"], seq=known["root"])
    yield query("paul", "ListFiles", room=rooms["news"])
    yield query("paul", "ListEmoji")
    yield query("paul", "GetPictures", people=people, emoji=["party", "gone"])
    yield query("paul", "ListDirectory", pageSize=100)
    yield query("paul", "ListGroupMembers", group=known["custom"])
    yield query("remy", "ListNames", people=people)


def observe_scheduled(cluster, known):
    """Yields the scheduled messages and a confirmation with a due date. Valid until known["due"]."""
    for caller in SCHEDULING_USERS:
        yield from observe_personal(caller, {"later": known["later"]}, query_runner(cluster, {}))


def observe_push(cluster, known):
    """Yields the push subscriptions. A subscription lasts as long as its browser's sign-in, until known["signed_in"].
    """
    ivan = Browser(cluster.url).sign_in_with_passkey(known["passkey"]["name"], known["passkey"]["key"].encode())
    yield query_runner(cluster, {"ivan": ivan})("ivan", "ListPushSubscriptions")


def observe_offices(cluster, known):
    query = query_runner(cluster, {})
    for caller in PEOPLE:
        yield query(caller, "ListRooms")
        yield query(caller, "ListUnread")
        for room_name, room in known["rooms"].items():
            yield query(caller, "ListHistory", room_name, room=room, pageSize=PAGE_SIZE)
    for room_name, room in known["rooms"].items():
        yield query("ruth", "GetRoom", room_name, room=room)
        yield query("ruth", "ListMembers", room_name, room=room)
    yield query("remy", "ListCuts")
    yield query("operator1", "ListActs")
    status = cluster.call("operator1", "GetClusterStatus")
    yield "operator1 offices", {"offices": status["offices"]}
    yield "operator1 homes", {"shards": [{key: shard[key] for key in ("id", "name", "home", "form") if key in shard} for shard in status["shards"]]}
