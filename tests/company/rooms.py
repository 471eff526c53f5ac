"""Plans the company's 200 rooms and its DMs, with their members and messages."""

import random

from conversations import ChatGenerator
from people import DEMO, Person
from plan import Room
from scenes import WORDS

ROOMS = 200
DMS = 60
# A room for all staff, exempt from information barriers. It must exist before the policy refers to it.
COMMON = "announcements"
# A room that has members from both sides when the information barrier is introduced.
SPLIT = "launch-review"
# The room with the most messages.
BUSY = "platform"
# The room with an example of each kind of message: see example_messages.py.
EXAMPLES = "front-desk"
NAMESAKES = "firmware-budget"
# The DM in which Dave's out-of-office reply appears.
ABSENT = "cagla.ozturk and dave"
# A room that is permanently closed at the end, and a room whose members leave and then are invited back or rejoin.
CLOSED, LEFT = "old-intranet", "quality-circle"

# Large public rooms, each with its numbers of members and messages.
LARGE = {
    "water-cooler": (150, 90), "product-news": (150, 30), "it-help": (80, 90), "boston": (70, 40), "denver": (45, 40),
    "bangalore": (50, 40), "fairs-and-visits": (35, 30), "books": (18, 20), "chess": (12, 20), "bicycles": (25, 20),
    "cats-and-dogs": (30, 25), "running": (20, 15), "cricket": (24, 25), "photos": (28, 20), "parents": (16, 15),
    "first-aid": (14, 10),
}  # fmt: skip
NON_ASCII_NAMES = (
    "बेंगलुरु की चाय",
    "東京出張",
    "غرفة المستودع",
    "פרויקט המעבדה",
    "Prüfstand Süd",
    "Çay molası",
    "水厂项目",
)
PURPOSES = ("rework", "trial", "quote", "upgrade", "training", "audit", "repair", "pilot", "delivery", "spares")


class Planner:
    def __init__(self, rng: random.Random, people: dict[str, Person]) -> None:
        self.rng, self.people, self.generator = rng, people, ChatGenerator(rng, people)
        self.staff = [subject for subject, person in people.items() if person.zone != "outside"]
        self.guests = [subject for subject, person in people.items() if person.zone == "outside"]
        self.rooms: dict[str, Room] = {}

    def in_department(self, department: str) -> list[str]:
        return [subject for subject in self.staff if self.people[subject].department == department]

    def room(self, name: str, members: list[str], messages: int, speakers: int = 25, public: bool = False) -> Room:
        """Plans a room. The first member is the owner. If members are on both sides of the barrier, one side is left
        out.
        """
        members = list(dict.fromkeys(members))
        sides = ("Certification", "Sales")
        if name not in (COMMON, SPLIT):
            excluded = sides[0] if self.people[members[0]].department != sides[0] else sides[1]
            if any(self.people[subject].department == sides[1] for subject in members):
                members = [subject for subject in members if self.people[subject].department != excluded]
        topic = self.rng.choice(("", "{thing} in {place}", "until {day}: {part}", "everything about {thing}"))
        words = {word: self.rng.choice(choices) for word, choices in WORDS.items()}
        room = self.rooms[name] = Room(name, members[0], tuple(members), public, topic.format_map(words))
        demo_members = [subject for subject in members if subject in DEMO]
        self.generator.chat(room, list(dict.fromkeys(demo_members + members))[: max(2, speakers)], messages)
        return room

    def plan_busy_room(self, messages: int) -> None:
        """Plans the busiest room, in which 60 users discuss a new topic on each of 60 days."""
        first = [
            "carol",
            "ann.smith",
            "ann.smith2",
            "maria.keller",
            *(subject for subject, person in self.people.items() if "left" in person.roles),
        ]
        members = [
            *first,
            *(subject for subject in DEMO if subject != "carol"),
            *self.rng.sample(self.staff, len(self.staff)),
        ]
        kept = [subject for subject in dict.fromkeys(members) if self.people[subject].department != "Certification"][
            :150
        ]
        room = self.room(BUSY, kept, 0, public=True)
        days = 60
        for day in range(days):
            speakers = self.rng.sample(kept[:60], 14)
            thing, place = self.rng.choice(WORDS["thing"]), self.rng.choice(WORDS["place"])
            room.send(
                speakers[0], f"Good morning! Day {day + 1} of {days}. Today: {thing} in {place}, and whatever comes up."
            )
            self.generator.chat(room, speakers, max(0, messages * (day + 1) // days - room.messages))

    def plan_guest_rooms(self) -> None:
        """Plans the rooms in which support staff help customers, who connect through the DMZ routers."""
        support = self.in_department("Support")
        companies = {self.people[subject].department for subject in self.guests}
        for company in sorted(companies):
            guests = [subject for subject in self.guests if self.people[subject].department == company]
            owner = self.rng.choice(support[:6])
            self.room(f"{company} and us", [owner, "bob", *self.rng.sample(support, 3), *guests], 25)

    def plan_small_rooms(self) -> None:
        """Plans the remaining rooms. Like most rooms in a company, they have a few members and one topic."""
        names = [f"{thing.split()[-1]}-{purpose}" for thing in WORDS["thing"] + WORDS["part"] for purpose in PURPOSES]
        names = [*NON_ASCII_NAMES, *self.rng.sample(sorted(set(names)), ROOMS)]
        for name in names[: ROOMS - len(self.rooms)]:
            size = 5 if self.rng.random() < 0.6 else self.rng.choice((2, 3, 4, 6, 7, 8, 9, 12, 15))
            office = self.rng.choice(("Boston", "Denver", "Bangalore"))
            members = self.rng.sample(
                [subject for subject in self.staff if self.people[subject].office == office], size
            )
            if self.rng.random() < 0.3:
                members[-1] = self.rng.choice(DEMO)
            self.room(name, members, self.rng.choice((0, 1, 2, 4, 6, 8, 12, 20)), public=self.rng.random() < 0.2)

    def plan_dms(self) -> None:
        """Plans the DMs. About half are started by a demo user, and the rest by any member of staff."""
        self.rooms[ABSENT] = Room(ABSENT, "cagla.ozturk", ("cagla.ozturk", "dave"), direct=True)
        while sum(room.direct for room in self.rooms.values()) < DMS:
            first = self.rng.choice(DEMO if self.rng.random() < 0.5 else self.staff)
            second = self.rng.choice(self.staff)
            name = " and ".join(sorted((first, second)))
            separated = {self.people[first].department, self.people[second].department} == {"Certification", "Sales"}
            if first == second or separated or name in self.rooms:
                continue
            room = self.rooms[name] = Room(name, first, (first, second), direct=True)
            self.generator.chat(room, [first, second], self.rng.choice((1, 2, 4, 6, 10, 16)))

    def plan_read_positions(self) -> None:
        """Plans read positions. Erin has read everything, Alice nearly all, Bob half, Carol little and Dave nothing. A
        few other senders get a random position.
        """
        for room in self.rooms.values():
            sends = [number for number, step in enumerate(room.steps) if step.method == "SendMessage"]
            if not sends or room.name != BUSY and self.rng.random() < 0.1:
                continue
            marks = {"alice": 0.98, "bob": 0.5, "carol": 0.15, "erin": 1.0}
            others = [
                subject
                for subject in dict.fromkeys(room.steps[number].sender for number in sends)
                if subject not in DEMO
            ]
            marks |= {subject: self.rng.random() for subject in others[:3]}
            for subject in room.members:
                if subject in marks:
                    room.add(subject, "MarkRead", sends[min(int(marks[subject] * len(sends)), len(sends) - 1)])


def generate_rooms(rng: random.Random, people: dict[str, Person], busy_messages: int) -> dict[str, Room]:
    planner = Planner(rng, people)
    staff = planner.staff
    planner.room(COMMON, ["alice", *staff], 14, speakers=5, public=True)
    planner.room(
        SPLIT,
        ["maria.keller", "bob", *planner.in_department("Certification")[:3], *planner.in_department("Sales")[:3]],
        8,
    )
    planner.plan_busy_room(busy_messages)
    cast = [subject for subject, person in people.items() if subject in staff[:18] and "left" not in person.roles]
    planner.room(EXAMPLES, ["bob", *cast], 30)
    planner.room(NAMESAKES, ["ann.smith", "ann.smith2", "alice", "bob"], 12)
    for name in (CLOSED, LEFT):
        planner.room(name, ["bob", "alice", "ann.smith", "cagla.ozturk", "chen.xiaoming"], 12, public=True)
    for name, (size, messages) in LARGE.items():
        # Dave is in Sales, so these rooms are on his side of the information barrier.
        eligible = [subject for subject in staff if people[subject].department != "Certification"]
        members = dict.fromkeys(["dave", *rng.sample(DEMO, 3), *rng.sample(eligible, size)])
        planner.room(name, list(members)[:size], messages, public=True)
    for department in sorted({people[subject].department for subject in staff}):
        planner.room(department.lower(), [*planner.in_department(department), rng.choice(DEMO)], 25)
    planner.plan_guest_rooms()
    planner.plan_small_rooms()
    planner.plan_dms()
    planner.plan_read_positions()
    return planner.rooms
