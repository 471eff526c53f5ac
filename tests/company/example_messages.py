"""Adds an example of each kind of message, mostly in one room, for tests and screenshots."""

from executor import Maker
from people import LONG_NAME
from rooms import ABSENT, BUSY, CLOSED, EXAMPLES, LEFT, NAMESAKES
from rules import CARD, CASE, PROJECT, in_days
from sample_texts import CODE, CONVERSATIONS, LONG_LINK, LONG_WORD, LONGEST_TEXT, MARKDOWN, MIXED, TABLE, TAGS


def texts(maker: Maker) -> None:
    """Sends a message in each language and format."""
    note, call, room = maker.note, maker.call_in_room, EXAMPLES
    speakers = {"de": "bob", "hi": "ananya.sharma", "ja": "chen.xiaoming", "ar": "layla.khatib", "he": "alice"}
    for language, subject in speakers.items():
        note(f"text in {language}", room, call(subject, "SendMessage", room, text=CONVERSATIONS[language][0][0]))
    forms = {
        "code": CODE,
        "table": TABLE,
        "markdown": MARKDOWN,
        "long word": LONG_WORD,
        "long link": LONG_LINK,
        "mixed scripts": MIXED,
        "markup": TAGS,
    }
    for label, text in forms.items():
        note(label, room, call("carol", "SendMessage", room, text=text))


def changes(maker: Maker) -> None:
    note, call, room = maker.note, maker.call_in_room, EXAMPLES
    edited = note("edited", room, call("bob", "SendMessage", room, text="The courier comes at three."))
    for text in ("The courier comes at four.", "The courier comes at half past four, as he says."):
        call("bob", "EditMessage", room, edited, text=text)
    redacted = note("redacted", room, call("dave", "SendMessage", room, text="This was meant for another room."))
    call("dave", "RedactMessage", room, redacted)
    hidden = note(
        "redacted by an owner", room, call("carol", "SendMessage", room, text="The code of the door is 4711.")
    )
    call("bob", "RedactMessage", room, hidden, reason="no codes in rooms")
    erased = note(
        "erased", room, call("ann.smith2", "SendMessage", room, text="My private address is 12 Larkspur Lane.")
    )
    maker.call(
        "ruth.abelard", "EraseMessages", room=maker.ids[room], seqs=[str(erased)], ground="GDPR 17(1)(a), request 7"
    )
    maker.wait_for_entry("bob", room, erased, "erased")

    liked = note(
        "reactions", room, call("alice", "SendMessage", room, text="The new sign is up. It even spells our name right.")
    )
    for subject, reaction in (
        ("bob", "👍"),
        ("carol", "👍"),
        ("dave", "🎉"),
        ("ann.smith", "👍"),
        ("ann.smith2", "spelled"),
    ):
        call(subject, "React", room, liked, reaction=reaction)
    note("pinned", room, call("bob", "PinMessage", room, liked) and liked)
    root = note("thread", room, call("carol", "SendMessage", room, text="Who brings the ladder back to hall 3?"))
    for subject, text in (("bob", "Not me, I fell off it."), ("alice", "I do, after lunch."), ("carol", "Thank you!")):
        call(subject, "SendMessage", room, root, text=text)
    call("bob", "InviteMember", room, person="builds", role="ROLE_MEMBER")
    note("automatic", room, call("builds", "SendMessage", room, text="Build 4127 is green.", automatic=True))


def mentions(maker: Maker) -> None:
    note, call, room = maker.note, maker.call_in_room, EXAMPLES
    note(
        "mention",
        room,
        call("alice", "SendMessage", room, text="@Bob Hartnell, there is a parcel for you.", mentions=["bob"]),
    )
    note(
        "mention of a group",
        room,
        call("bob", "SendMessage", room, text="@On call, who has the van?", mentionGroups=["On call"]),
    )
    note(
        "mention of everybody",
        room,
        call("bob", "SendMessage", room, text="@here The desk closes at four today.", mentionAll=True),
    )
    long_mention = f"@{LONG_NAME}, is that really all of it?"
    note("mention of a long name", room, call("dave", "SendMessage", room, text=long_mention, mentions=["maximiliane"]))
    for subject, other, text in (
        ("ann.smith", "ann.smith2", "I am the one with the money, @Ann Smith is the one with the soldering iron."),
        ("ann.smith2", "ann.smith", "True. @Ann Smith gets my letters, and I get her invoices."),
    ):
        note(f"by {subject}", NAMESAKES, call(subject, "SendMessage", NAMESAKES, text=text, mentions=[other]))


def files(maker: Maker) -> None:
    for name in maker.files:
        label = "a file with a long name" if len(name) > 100 else name
        maker.note(
            label, EXAMPLES, maker.call_in_room("bob", "SendMessage", EXAMPLES, text="", files=[name]), file=name
        )
    several = maker.call_in_room(
        "carol",
        "SendMessage",
        EXAMPLES,
        text="All that the customer needs",
        files=["mounting.pdf", "north-gate.png", "offer.docx"],
    )
    maker.note("several files", EXAMPLES, several)


def content_rules(maker: Maker) -> None:
    """Sends three messages that are held for review: one is released, one is rejected, and one stays held."""
    note, call, room = maker.note, maker.call_in_room, EXAMPLES
    held_texts = {
        "released": f"The test card of the shop is {CARD}.",
        "rejected": f"My own card is {CARD}.",
        "held": f"Is {CARD} a real card?",
    }
    access = {"case": CASE, "reason": "every morning"}
    for label, text in held_texts.items():
        before = maker.heads[room]
        maker.expect_refusal("HELD_FOR_REVIEW", "dave", "SendMessage", room, text=text)
        if label != "held":
            waiting = [
                item
                for item in maker.dev.pages("erin", "ListReviews", "items", look=access)
                if item.get("text") == text
            ]
            decision = "REVIEW_DECISION_RELEASED" if label == "released" else "REVIEW_DECISION_REJECTED"
            maker.dev.call("erin", "DecideReview", case=CASE, id=waiting[0]["id"], decision=decision, note="as agreed")
        if label == "released":
            note(label, room, maker.wait_for_entry("bob", room, before, "message"), text=text)
        else:
            maker.special[label] = {"room": room, "text": text}
    maker.expect_refusal("CONFIRM", "dave", "SendMessage", room, text=f"Has anybody seen the plans of {PROJECT}?")
    note(
        "confirmed",
        room,
        call("dave", "SendMessage", room, text=f"Yes, {PROJECT} is meant for all of you.", confirmed=True),
    )


def absences(maker: Maker) -> None:
    """Sets current and future out-of-office notes, and triggers one automatic reply."""
    away = {
        "availability": "AVAILABILITY_AWAY",
        "note": "at sea",
        "answer": "I am back next month. Omar knows everything.",
        "until": in_days(30),
    }
    maker.dev.call("dave", "SetAbsence", absence=away)
    maker.dev.call(
        "carol",
        "SetAbsence",
        absence={
            "availability": "AVAILABILITY_AWAY",
            "note": "parental leave",
            "from": in_days(20),
            "until": in_days(80),
        },
    )
    maker.dev.call("omar.farouk", "SetAbsence", absence={"availability": "AVAILABILITY_BUSY", "note": "moving servers"})
    for number, person in enumerate(maker.staff.people.values()):
        if not person.roles and person.zone == "inside" and number % 15 == 0:
            maker.dev.call(
                person.subject,
                "SetAbsence",
                absence={"availability": "AVAILABILITY_AWAY", "note": "on holiday", "until": in_days(7)},
            )
    question = maker.call_in_room("cagla.ozturk", "SendMessage", ABSENT, text="Which blue shall the display have?")
    maker.note("out-of-office reply", ABSENT, maker.wait_for_entry("cagla.ozturk", ABSENT, question, "message"))


def room_lifecycle(maker: Maker) -> None:
    """Closes a room, has members leave and return, and sets notification preferences."""
    maker.note("longest text", CLOSED, maker.call_in_room("bob", "SendMessage", CLOSED, text=LONGEST_TEXT))
    maker.call("omar.farouk", "CloseRoom", room=maker.ids[CLOSED], reason="The new intranet is there.")
    maker.note("closed", CLOSED, maker.wait_for_entry("bob", CLOSED, maker.heads[CLOSED], "closed"))
    former_member = "ann.smith"
    maker.call_in_room(former_member, "LeaveRoom", LEFT)
    maker.note(
        "asked to come back",
        LEFT,
        maker.call_in_room("bob", "InviteMember", LEFT, person=former_member, role="ROLE_MEMBER"),
        person=former_member,
    )
    maker.members[LEFT].remove(former_member)  # The user is only invited back: she is not a member until she joins.
    maker.call_in_room("cagla.ozturk", "LeaveRoom", LEFT)
    maker.note("came back", LEFT, maker.call_in_room("cagla.ozturk", "JoinRoom", LEFT), person="cagla.ozturk")
    maker.call_in_room("alice", "SetRoomNotify", BUSY, notify="ROOM_NOTIFY_MENTIONS")
    maker.call_in_room("bob", "SetRoomNotify", BUSY, notify="ROOM_NOTIFY_NOTHING")
