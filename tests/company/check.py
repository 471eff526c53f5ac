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
from make import CONCURRENCY, MESSAGES, MESSAGES_HELP, make
from people import DEMO, RENAMED, generate_people
from rooms import DMS, EXAMPLES, NAMESAKES, ROOMS, generate_rooms


def expect(label: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise SystemExit(f"company: {label}: got {str(actual)[:300]}, expected {str(expected)[:300]}")


class Checker:
    def __init__(self, dev: Dev, company: Json) -> None:
        self.dev, self.company = dev, company
        self.people, self.rooms = company["people"], company["rooms"]

    def history(self, name: str) -> dict[int, Json]:
        """Returns a room's history as a member sees it, by seq. Checks that events and gaps cover every seq."""
        room, after = self.rooms[name], 0
        events: dict[int, Json] = {}
        reader = next(
            subject
            for subject in room["members"]
            if subject in self.people and "left" not in self.people[subject]["roles"]
        )
        outside = self.people[reader]["zone"] == "outside"
        while after < room["head"]:
            page = self.dev.call(reader, "ListHistory", outside, room=room["id"], afterSeq=str(after), pageSize=1000)
            seqs = {int(event["seq"]): event for event in page.get("events", [])}
            in_gaps = {seq for gap in page.get("gaps", []) for seq in range(int(gap["fromSeq"]), int(gap["toSeq"]) + 1)}
            expect(f"{name} after {after}", sorted([*seqs, *in_gaps]), list(range(after + 1, int(page["toSeq"]) + 1)))
            events, after = events | seqs, int(page["toSeq"])
        expect(f"the newest entry of {name}", int(page["headSeq"]), room["head"])
        return events

    def check_people(self) -> None:
        listed = self.dev.pages("alice", "ListPeople", "people")
        # Skip the cluster's own account for the LDAP sync, which is not part of the company.
        by_id = {person["id"]: person for person in listed if person.get("subject") != "directory by LDAP"}
        expect("people", len(self.people), 300)
        expect(
            "people and bots",
            set(by_id),
            {person["id"] for person in self.people.values()} | set(self.company["bots"].values()),
        )
        for subject, person in self.people.items():
            listed_person = by_id[person["id"]]
            expect(f"the name of {subject}", listed_person["name"], person["name"])
            expect(f"the office of {subject}", listed_person.get("office", ""), person["office"])
            expect(f"whether {subject} has left", listed_person.get("inactive", False), "left" in person["roles"])
        expect("the renamed user's name", by_id[self.people[RENAMED[0]]["id"]]["name"], RENAMED[1])
        groups = {group["name"]: group["id"] for group in self.dev.pages("alice", "ListGroups", "groups")}
        expect("groups", groups, self.company["groups"])

    def check_rooms(self) -> None:
        kinds = [room["kind"] for room in self.rooms.values()]
        expect("rooms and DMs", (len(kinds) - kinds.count("direct"), kinds.count("direct")), (ROOMS, DMS))
        with concurrent.futures.ThreadPoolExecutor(CONCURRENCY) as pool:
            histories = dict(zip(self.rooms, pool.map(self.history, self.rooms), strict=True))
        busiest = self.company["busiest"]
        messages = [event for event in histories[busiest["room"]].values() if event["kind"] == "message"]
        expect(f"messages in {busiest['room']}", len(messages), busiest["messages"])
        self.check_examples(histories)
        self.check_namesakes(histories[NAMESAKES])

    def check_examples(self, histories: dict[str, dict[int, Json]]) -> None:
        special = self.company["special"]

        def event(label: str) -> Json:
            return histories[special[label]["room"]].get(special[label]["seq"], {})

        for label, location in special.items():
            if "seq" in location and label != "erased":
                expect(f"whether the event for {label} exists", bool(event(label)), True)
        expect("the erased message", event("erased"), {})
        expect("the redacted text", event("redacted").get("text", ""), "")
        expect("whether the message is marked as edited", "changedBySeq" in event("edited"), True)
        expect("the released text", event("released")["text"], special["released"]["text"])
        expect("the releasing reviewer", event("released")["releasedBy"], self.people["erin"]["id"])
        expect("the mentioned users", event("mention")["mentions"], [self.people["bob"]["id"]])
        expect("whether the out-of-office reply is automatic", event("out-of-office reply")["automatic"], True)
        texts = [event.get("text") for event in histories[EXAMPLES].values()]
        expect(
            "whether unreleased texts are visible",
            [special[label]["text"] in texts for label in ("held", "rejected")],
            [False, False],
        )
        files = {location["file"] for location in special.values() if "file" in location}
        sent = {file["name"] for event in histories[EXAMPLES].values() for file in event.get("files", [])}
        expect("files", sent, files)

    def check_namesakes(self, history: dict[int, Json]) -> None:
        """Checks that two users with the same name are never confused."""
        first, second = (self.people[subject] for subject in ("ann.smith", "ann.smith2"))
        expect("the namesakes' names", first["name"], second["name"])
        for subject, person, mentioned in (("ann.smith", first, second), ("ann.smith2", second, first)):
            event = history[self.company["special"][f"by {subject}"]["seq"]]
            expect(
                f"the sender and mentions of the message by {subject}",
                (event["sender"], event["mentions"]),
                (person["id"], [mentioned["id"]]),
            )
        found = self.dev.call("alice", "FindPeople", query="ann smith")["people"]
        expect("the users found by the shared name", {person["id"] for person in found}, {first["id"], second["id"]})

    def check_policy(self) -> None:
        """Checks the information barrier (Sales cannot find users in Certification), and that the demo users have
        rooms.
        """
        hidden = next(person for person in self.people.values() if person["department"] == "Certification")
        for subject, expected in (("dave", 0), ("alice", 1)):
            found = self.dev.call(subject, "FindPeople", query=hidden["name"]).get("people", [])
            expect(f"the number of users that {subject} finds", len(found), expected)
        for subject in DEMO:
            expect(
                f"whether {subject} has rooms",
                len(self.dev.pages(subject, "ListRooms", "rooms", filter="ROOM_FILTER_JOINED")) > 5,
                True,
            )


def generate(seed: int, messages: int) -> object:
    rng = random.Random(seed)
    people = generate_people(rng)
    return people, generate_rooms(rng, people, messages)


def use_in_browser(hansard: pathlib.Path, data: pathlib.Path) -> None:
    run = pathlib.Path(__file__).resolve().parents[2] / "web" / "run.sh"
    variables = {"PROGRAM": str(hansard.resolve()), "COMPANY": str(data.resolve())}
    if subprocess.run([run, "test", "company"], env=os.environ | variables, check=False).returncode:
        raise SystemExit("company: the web client's tests failed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("hansard", type=pathlib.Path, help="the hansard binary")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--messages", type=int, default=MESSAGES, help=MESSAGES_HELP)
    parser.add_argument("--data", type=pathlib.Path, help="the data directory of an existing company")
    parser.add_argument("--browser", action="store_true", help="also run the web client's tests against the company")
    options = parser.parse_args()
    expect(
        "whether generation is deterministic",
        generate(options.seed, options.messages) == generate(options.seed, options.messages),
        True,
    )
    with tempfile.TemporaryDirectory(prefix="hansard-company") as scratch:
        data = options.data or pathlib.Path(scratch) / "data"
        if not options.data:
            make(options.hansard, data, options.seed, options.messages)
        company = json.loads((data / "company.json").read_text())
        start = time.monotonic()
        with Dev(options.hansard, data) as dev:
            checker = Checker(dev, company)
            checker.check_people()
            checker.check_rooms()
            checker.check_policy()
        print(
            f"company: {len(checker.people)} people and {len(checker.rooms)} rooms are intact; "
            f"opened and read in {time.monotonic() - start:.0f} s",
            flush=True,
        )
        if options.browser:
            use_in_browser(options.hansard, data)


if __name__ == "__main__":
    main()
