"""Adds an example of each kind of message, mostly in one room, for tests and screenshots."""

from making import Maker
from people import LONG_NAME
from rooms import ABSENT, BUSY, CLOSED, LEFT, MOMENTS, NAMESAKES
from rules import CARD, CASE, PROJECT, at
from tongues import CODE, LONG_LINK, LONG_WORD, MARKDOWN, MIXED, TABLE, TAGS, TALKS, WHOLE_REPORT


def texts(maker: Maker) -> None:
    """Sends a message in each language and format."""
    note, act, room = maker.note, maker.act, MOMENTS
    speakers = {"de": "bob", "hi": "ananya.sharma", "ja": "chen.xiaoming", "ar": "layla.khatib", "he": "alice"}
    for language, who in speakers.items():
        note(f"text in {language}", room, act(who, "SendMessage", room, text=TALKS[language][0][0]))
    forms = {
        "code": CODE,
        "table": TABLE,
        "markdown": MARKDOWN,
        "long word": LONG_WORD,
        "long link": LONG_LINK,
        "mixed scripts": MIXED,
        "markup": TAGS,
    }
    for what, text in forms.items():
        note(what, room, act("carol", "SendMessage", room, text=text))


def changes(maker: Maker) -> None:
    note, act, room = maker.note, maker.act, MOMENTS
    edited = note("edited", room, act("bob", "SendMessage", room, text="The courier comes at three."))
    for text in ("The courier comes at four.", "The courier comes at half past four, as he says."):
        act("bob", "EditMessage", room, edited, text=text)
    taken = note("redacted", room, act("dave", "SendMessage", room, text="This was meant for another room."))
    act("dave", "RedactMessage", room, taken)
    hidden = note("redacted by an owner", room, act("carol", "SendMessage", room, text="The code of the door is 4711."))
    act("bob", "RedactMessage", room, hidden, reason="no codes in rooms")
    erased = note(
        "erased", room, act("ann.smith2", "SendMessage", room, text="My private address is 12 Larkspur Lane.")
    )
    maker.do(
        "ruth.abelard", "EraseMessages", room=maker.ids[room], seqs=[str(erased)], ground="GDPR 17(1)(a), request 7"
    )
    maker.entry("bob", room, erased, "erased")

    liked = note(
        "reactions", room, act("alice", "SendMessage", room, text="The new sign is up. It even spells our name right.")
    )
    for who, reaction in (
        ("bob", "👍"),
        ("carol", "👍"),
        ("dave", "🎉"),
        ("ann.smith", "👍"),
        ("ann.smith2", "spelled"),
    ):
        act(who, "React", room, liked, reaction=reaction)
    note("pinned", room, act("bob", "PinMessage", room, liked) and liked)
    root = note("thread", room, act("carol", "SendMessage", room, text="Who brings the ladder back to hall 3?"))
    for who, text in (("bob", "Not me, I fell off it."), ("alice", "I do, after lunch."), ("carol", "Thank you!")):
        act(who, "SendMessage", room, root, text=text)
    act("bob", "InviteMember", room, person="builds", role="ROLE_MEMBER")
    note("automatic", room, act("builds", "SendMessage", room, text="Build 4127 is green.", automatic=True))


def mentions(maker: Maker) -> None:
    note, act, room = maker.note, maker.act, MOMENTS
    note(
        "mention",
        room,
        act("alice", "SendMessage", room, text="@Bob Hartnell, there is a parcel for you.", mentions=["bob"]),
    )
    note(
        "mention of a group",
        room,
        act("bob", "SendMessage", room, text="@On call, who has the van?", mentionGroups=["On call"]),
    )
    note(
        "mention of everybody",
        room,
        act("bob", "SendMessage", room, text="@here The desk closes at four today.", mentionAll=True),
    )
    long = f"@{LONG_NAME}, is that really all of it?"
    note("mention of a long name", room, act("dave", "SendMessage", room, text=long, mentions=["maximiliane"]))
    for who, other, text in (
        ("ann.smith", "ann.smith2", "I am the one with the money, @Ann Smith is the one with the soldering iron."),
        ("ann.smith2", "ann.smith", "True. @Ann Smith gets my letters, and I get her invoices."),
    ):
        note(f"by {who}", NAMESAKES, act(who, "SendMessage", NAMESAKES, text=text, mentions=[other]))


def files(maker: Maker) -> None:
    for name in maker.files:
        what = "a file with a long name" if len(name) > 100 else name
        maker.note(what, MOMENTS, maker.act("bob", "SendMessage", MOMENTS, text="", files=[name]), file=name)
    several = maker.act(
        "carol",
        "SendMessage",
        MOMENTS,
        text="All that the customer needs",
        files=["mounting.pdf", "north-gate.png", "offer.docx"],
    )
    maker.note("several files", MOMENTS, several)


def rules(maker: Maker) -> None:
    """Sends three messages that are held for review: one is released, one is rejected, and one stays held."""
    note, act, room = maker.note, maker.act, MOMENTS
    ordered = {
        "released": f"The test card of the shop is {CARD}.",
        "rejected": f"My own card is {CARD}.",
        "held": f"Is {CARD} a real card?",
    }
    look = {"case": CASE, "reason": "every morning"}
    for what, text in ordered.items():
        before = maker.heads[room]
        maker.refused("HELD_FOR_REVIEW", "dave", "SendMessage", room, text=text)
        if what != "held":
            waiting = [
                item for item in maker.dev.pages("erin", "ListReviews", "items", look=look) if item.get("text") == text
            ]
            decision = "REVIEW_DECISION_RELEASED" if what == "released" else "REVIEW_DECISION_REJECTED"
            maker.dev.call("erin", "DecideReview", case=CASE, id=waiting[0]["id"], decision=decision, note="as agreed")
        if what == "released":
            note(what, room, maker.entry("bob", room, before, "message"), text=text)
        else:
            maker.special[what] = {"room": room, "text": text}
    maker.refused("CONFIRM", "dave", "SendMessage", room, text=f"Has anybody seen the plans of {PROJECT}?")
    note(
        "confirmed",
        room,
        act("dave", "SendMessage", room, text=f"Yes, {PROJECT} is meant for all of you.", confirmed=True),
    )


def absences(maker: Maker) -> None:
    """Sets current and future out-of-office notes, and triggers one automatic reply."""
    away = {
        "availability": "AVAILABILITY_AWAY",
        "note": "at sea",
        "answer": "I am back next month. Omar knows everything.",
        "until": at(30),
    }
    maker.dev.call("dave", "SetAbsence", absence=away)
    maker.dev.call(
        "carol",
        "SetAbsence",
        absence={"availability": "AVAILABILITY_AWAY", "note": "parental leave", "from": at(20), "until": at(80)},
    )
    maker.dev.call("omar.farouk", "SetAbsence", absence={"availability": "AVAILABILITY_BUSY", "note": "moving servers"})
    for number, person in enumerate(maker.staff.people.values()):
        if not person.roles and person.zone == "inside" and number % 15 == 0:
            maker.dev.call(
                person.subject,
                "SetAbsence",
                absence={"availability": "AVAILABILITY_AWAY", "note": "on holiday", "until": at(7)},
            )
    asked = maker.act("cagla.ozturk", "SendMessage", ABSENT, text="Which blue shall the display have?")
    maker.note("answer of somebody absent", ABSENT, maker.entry("cagla.ozturk", ABSENT, asked, "message"))


def endings(maker: Maker) -> None:
    """Closes a room, has members leave and return, and sets notification preferences."""
    maker.note("longest text", CLOSED, maker.act("bob", "SendMessage", CLOSED, text=WHOLE_REPORT))
    maker.do("omar.farouk", "CloseRoom", room=maker.ids[CLOSED], reason="The new intranet is there.")
    maker.note("closed", CLOSED, maker.entry("bob", CLOSED, maker.heads[CLOSED], "closed"))
    gone = "ann.smith"
    maker.act(gone, "LeaveRoom", LEFT)
    maker.note(
        "asked to come back", LEFT, maker.act("bob", "InviteMember", LEFT, person=gone, role="ROLE_MEMBER"), person=gone
    )
    maker.members[LEFT].remove(gone)  # The user is only invited back: she is not a member until she joins.
    maker.act("cagla.ozturk", "LeaveRoom", LEFT)
    maker.note("came back", LEFT, maker.act("cagla.ozturk", "JoinRoom", LEFT), person="cagla.ozturk")
    maker.act("alice", "SetRoomNotify", BUSY, notify="ROOM_NOTIFY_MENTIONS")
    maker.act("bob", "SetRoomNotify", BUSY, notify="ROOM_NOTIFY_NOTHING")
