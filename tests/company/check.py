#!/usr/bin/env -S python3 -B
"""Generates the sample company in a temporary folder, restarts its cluster, and checks that all data is there.

Usage: check.py HANSARD [--seed N] [--messages N]. Add --data DATA to check an existing company.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import random
import subprocess
import tempfile
import time

from dev import Dev, Json
from make import AT_ONCE, HOW_MANY, MESSAGES, make
from people import DEMO, RENAMED, draw_people
from rooms import MOMENTS, NAMESAKES, ROOMS, TALKS, draw_rooms


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise SystemExit(f"company: {what}: got {str(found)[:300]}, expected {str(wanted)[:300]}")


class Look:
    def __init__(self, dev: Dev, company: Json) -> None:
        self.dev, self.company = dev, company
        self.people, self.rooms = company["people"], company["rooms"]

    def history(self, name: str) -> dict[int, Json]:
        """Returns a room's history as a member sees it, by seq. Checks that events and gaps together cover every seq.
        """
        room, after = self.rooms[name], 0
        events: dict[int, Json] = {}
        reader = next(who for who in room["members"] if who in self.people and "left" not in self.people[who]["roles"])
        outside = self.people[reader]["zone"] == "outside"
        while after < room["head"]:
            page = self.dev.call(reader, "ListHistory", outside, room=room["id"], afterSeq=str(after), pageSize=1000)
            seqs = {int(event["seq"]): event for event in page.get("events", [])}
            gone = {seq for gap in page.get("gaps", []) for seq in range(int(gap["fromSeq"]), int(gap["toSeq"]) + 1)}
            expect(f"{name} after {after}", sorted([*seqs, *gone]), list(range(after + 1, int(page["toSeq"]) + 1)))
            events, after = events | seqs, int(page["toSeq"])
        expect(f"the newest entry of {name}", int(page["headSeq"]), room["head"])
        return events

    def everybody(self) -> None:
        listed = self.dev.pages("alice", "ListPeople", "people")
        # Skip the cluster's own account for the LDAP sync, which is not part of the company.
        found = {person["id"]: person for person in listed if person.get("subject") != "directory by LDAP"}
        expect("people", len(self.people), 300)
        expect(
            "people and bots",
            set(found),
            {person["id"] for person in self.people.values()} | set(self.company["bots"].values()),
        )
        for who, person in self.people.items():
            told = found[person["id"]]
            expect(f"the name of {who}", told["name"], person["name"])
            expect(f"the office of {who}", told.get("office", ""), person["office"])
            expect(f"whether {who} has left", told.get("inactive", False), "left" in person["roles"])
        expect("the renamed user's name", found[self.people[RENAMED[0]]["id"]]["name"], RENAMED[1])
        groups = {group["name"]: group["id"] for group in self.dev.pages("alice", "ListGroups", "groups")}
        expect("groups", groups, self.company["groups"])

    def all_rooms(self) -> None:
        kinds = [room["kind"] for room in self.rooms.values()]
        expect("rooms and DMs", (len(kinds) - kinds.count("direct"), kinds.count("direct")), (ROOMS, TALKS))
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            histories = dict(zip(self.rooms, pool.map(self.history, self.rooms), strict=True))
        busiest = self.company["busiest"]
        said = [event for event in histories[busiest["room"]].values() if event["kind"] == "message"]
        expect(f"messages in {busiest['room']}", len(said), busiest["messages"])
        self.moments(histories)
        self.namesakes(histories[NAMESAKES])

    def moments(self, histories: dict[str, dict[int, Json]]) -> None:
        special = self.company["special"]

        def event(what: str) -> Json:
            return histories[special[what]["room"]].get(special[what]["seq"], {})

        for what, place in special.items():
            if "seq" in place and what != "erased":
                expect(f"whether the event for {what} exists", bool(event(what)), True)
        expect("the erased message", event("erased"), {})
        expect("the redacted text", event("redacted").get("text", ""), "")
        expect("whether the message is marked as edited", "changedBySeq" in event("edited"), True)
        expect("the released text", event("released")["text"], special["released"]["text"])
        expect("the releasing reviewer", event("released")["releasedBy"], self.people["erin"]["id"])
        expect("the mentioned users", event("mention")["mentions"], [self.people["bob"]["id"]])
        expect("whether the out-of-office reply is automatic", event("answer of somebody absent")["automatic"], True)
        texts = [event.get("text") for event in histories[MOMENTS].values()]
        expect(
            "whether unreleased texts are visible",
            [special[what]["text"] in texts for what in ("held", "rejected")],
            [False, False],
        )
        files = {place["file"] for place in special.values() if "file" in place}
        sent = {file["name"] for event in histories[MOMENTS].values() for file in event.get("files", [])}
        expect("files", sent, files)

    def namesakes(self, history: dict[int, Json]) -> None:
        """Checks that two users with the same name are never confused."""
        one, other = (self.people[who] for who in ("ann.smith", "ann.smith2"))
        expect("the namesakes' names", one["name"], other["name"])
        for who, person, mentioned in (("ann.smith", one, other), ("ann.smith2", other, one)):
            event = history[self.company["special"][f"by {who}"]["seq"]]
            expect(f"the sender and mentions of the message by {who}", (event["sender"], event["mentions"]), (person["id"], [mentioned["id"]]))
        found = self.dev.call("alice", "FindPeople", query="ann smith")["people"]
        expect("the users found by the shared name", {person["id"] for person in found}, {one["id"], other["id"]})

    def rules(self) -> None:
        """Checks the information barrier (Sales cannot find users in Certification), and that the demo users have
        rooms.
        """
        hidden = next(person for person in self.people.values() if person["department"] == "Certification")
        for who, wanted in (("dave", 0), ("alice", 1)):
            found = self.dev.call(who, "FindPeople", query=hidden["name"]).get("people", [])
            expect(f"the number of users that {who} finds", len(found), wanted)
        for who in DEMO:
            expect(
                f"whether {who} has rooms",
                len(self.dev.pages(who, "ListRooms", "rooms", filter="ROOM_FILTER_JOINED")) > 5,
                True,
            )


def drawn(seed: int, messages: int) -> object:
    rng = random.Random(seed)
    people = draw_people(rng)
    return people, draw_rooms(rng, people, messages)


def use_in_browser(hansard: pathlib.Path, data: pathlib.Path) -> None:
    run = pathlib.Path(__file__).resolve().parents[2] / "web" / "run.sh"
    named = {"PROGRAM": str(hansard.resolve()), "COMPANY": str(data.resolve())}
    if subprocess.run([run, "test", "company"], env=os.environ | named, check=False).returncode:
        raise SystemExit("company: the web client's tests failed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("hansard", type=pathlib.Path, help="the hansard binary")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--messages", type=int, default=MESSAGES, help=HOW_MANY)
    parser.add_argument("--data", type=pathlib.Path, help="the data directory of an existing company")
    parser.add_argument("--browser", action="store_true", help="also run the web client's tests against the company")
    asked = parser.parse_args()
    expect(
        "whether generation is deterministic",
        drawn(asked.seed, asked.messages) == drawn(asked.seed, asked.messages),
        True,
    )
    with tempfile.TemporaryDirectory(prefix="hansard-company") as scratch:
        data = asked.data or pathlib.Path(scratch) / "data"
        if not asked.data:
            make(asked.hansard, data, asked.seed, asked.messages)
        company = json.loads((data / "company.json").read_text())
        began = time.monotonic()
        with Dev(asked.hansard, data) as dev:
            look = Look(dev, company)
            look.everybody()
            look.all_rooms()
            look.rules()
        print(
            f"company: {len(look.people)} people and {len(look.rooms)} rooms are intact; "
            f"opened and read in {time.monotonic() - began:.0f} s",
            flush=True,
        )
        if asked.browser:
            use_in_browser(asked.hansard, data)


if __name__ == "__main__":
    main()
