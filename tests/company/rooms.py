"""Plans the company's 200 rooms and its DMs, with their members and messages."""

import random

from people import DEMO, Person
from scenes import WORDS
from script import Room
from talk import Talker

ROOMS = 200
TALKS = 60
# A room for all staff, exempt from information barriers. It must exist before the policy refers to it.
COMMON = "announcements"
# A room that has members from both sides when the information barrier is introduced.
SPLIT = "launch-review"
# The room with the most messages.
BUSY = "platform"
# The room with an example of each kind of message: see moments.py.
MOMENTS = "front-desk"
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
SCRIPTS = ("बेंगलुरु की चाय", "東京出張", "غرفة المستودع", "פרויקט המעבדה", "Prüfstand Süd", "Çay molası", "水厂项目")
PURPOSES = ("rework", "trial", "quote", "upgrade", "training", "audit", "repair", "pilot", "delivery", "spares")


class Planner:
    def __init__(self, rng: random.Random, people: dict[str, Person]) -> None:
        self.rng, self.people, self.talker = rng, people, Talker(rng, people)
        self.staff = [who for who, person in people.items() if person.zone != "outside"]
        self.guests = [who for who, person in people.items() if person.zone == "outside"]
        self.rooms: dict[str, Room] = {}

    def of(self, department: str) -> list[str]:
        return [who for who in self.staff if self.people[who].department == department]

    def room(self, name: str, members: list[str], messages: int, speakers: int = 25, public: bool = False) -> Room:
        """Plans a room. The first member is the owner. If members are on both sides of the barrier, one side is left
        out.
        """
        members = list(dict.fromkeys(members))
        sides = ("Certification", "Sales")
        if name not in (COMMON, SPLIT):
            out = sides[0] if self.people[members[0]].department != sides[0] else sides[1]
            if any(self.people[who].department == sides[1] for who in members):
                members = [who for who in members if self.people[who].department != out]
        topic = self.rng.choice(("", "{thing} in {place}", "until {day}: {part}", "everything about {thing}"))
        drawn = {word: self.rng.choice(choices) for word, choices in WORDS.items()}
        room = self.rooms[name] = Room(name, members[0], tuple(members), public, topic.format_map(drawn))
        heard = [who for who in members if who in DEMO]
        self.talker.chat(room, list(dict.fromkeys(heard + members))[: max(2, speakers)], messages)
        return room

    def busy(self, messages: int) -> None:
        """Plans the busiest room, in which 60 users discuss a new topic on each of 60 days."""
        first = [
            "carol",
            "ann.smith",
            "ann.smith2",
            "maria.keller",
            *(who for who, person in self.people.items() if "left" in person.roles),
        ]
        members = [*first, *(who for who in DEMO if who != "carol"), *self.rng.sample(self.staff, len(self.staff))]
        kept = [who for who in dict.fromkeys(members) if self.people[who].department != "Certification"][:150]
        room = self.room(BUSY, kept, 0, public=True)
        days = 60
        for day in range(days):
            speakers = self.rng.sample(kept[:60], 14)
            thing, place = self.rng.choice(WORDS["thing"]), self.rng.choice(WORDS["place"])
            room.say(
                speakers[0], f"Good morning! Day {day + 1} of {days}. Today: {thing} in {place}, and whatever comes up."
            )
            self.talker.chat(room, speakers, max(0, messages * (day + 1) // days - room.messages))

    def guest_rooms(self) -> None:
        """Plans the rooms in which support staff help customers, who connect through the DMZ routers."""
        support = self.of("Support")
        companies = {self.people[who].department for who in self.guests}
        for company in sorted(companies):
            guests = [who for who in self.guests if self.people[who].department == company]
            owner = self.rng.choice(support[:6])
            self.room(f"{company} and us", [owner, "bob", *self.rng.sample(support, 3), *guests], 25)

    def small(self) -> None:
        """Plans the remaining rooms. Like most rooms in a company, they have a few members and one topic."""
        names = [f"{thing.split()[-1]}-{purpose}" for thing in WORDS["thing"] + WORDS["part"] for purpose in PURPOSES]
        names = [*SCRIPTS, *self.rng.sample(sorted(set(names)), ROOMS)]
        for name in names[: ROOMS - len(self.rooms)]:
            size = 5 if self.rng.random() < 0.6 else self.rng.choice((2, 3, 4, 6, 7, 8, 9, 12, 15))
            near = self.rng.choice(("Boston", "Denver", "Bangalore"))
            members = self.rng.sample([who for who in self.staff if self.people[who].office == near], size)
            if self.rng.random() < 0.3:
                members[-1] = self.rng.choice(DEMO)
            self.room(name, members, self.rng.choice((0, 1, 2, 4, 6, 8, 12, 20)), public=self.rng.random() < 0.2)

    def talks(self) -> None:
        """Plans the DMs. About half are started by a demo user, and the rest by any member of staff."""
        self.rooms[ABSENT] = Room(ABSENT, "cagla.ozturk", ("cagla.ozturk", "dave"), direct=True)
        while sum(room.direct for room in self.rooms.values()) < TALKS:
            one = self.rng.choice(DEMO if self.rng.random() < 0.5 else self.staff)
            other = self.rng.choice(self.staff)
            name = " and ".join(sorted((one, other)))
            apart = {self.people[one].department, self.people[other].department} == {"Certification", "Sales"}
            if one == other or apart or name in self.rooms:
                continue
            room = self.rooms[name] = Room(name, one, (one, other), direct=True)
            self.talker.chat(room, [one, other], self.rng.choice((1, 2, 4, 6, 10, 16)))

    def read(self) -> None:
        """Plans read positions. Erin has read everything, Alice nearly all, Bob half, Carol little and Dave nothing. A
        few other senders get a random position.
        """
        for room in self.rooms.values():
            said = [number for number, step in enumerate(room.steps) if step.method == "SendMessage"]
            if not said or room.name != BUSY and self.rng.random() < 0.1:
                continue
            marks = {"alice": 0.98, "bob": 0.5, "carol": 0.15, "erin": 1.0}
            others = [who for who in dict.fromkeys(room.steps[number].by for number in said) if who not in DEMO]
            marks |= {who: self.rng.random() for who in others[:3]}
            for who in room.members:
                if who in marks:
                    room.add(who, "MarkRead", said[min(int(marks[who] * len(said)), len(said) - 1)])


def draw_rooms(rng: random.Random, people: dict[str, Person], busy_messages: int) -> dict[str, Room]:
    planner = Planner(rng, people)
    staff = planner.staff
    planner.room(COMMON, ["alice", *staff], 14, speakers=5, public=True)
    planner.room(SPLIT, ["maria.keller", "bob", *planner.of("Certification")[:3], *planner.of("Sales")[:3]], 8)
    planner.busy(busy_messages)
    cast = [who for who, person in people.items() if who in staff[:18] and "left" not in person.roles]
    planner.room(MOMENTS, ["bob", *cast], 30)
    planner.room(NAMESAKES, ["ann.smith", "ann.smith2", "alice", "bob"], 12)
    for name in (CLOSED, LEFT):
        planner.room(name, ["bob", "alice", "ann.smith", "cagla.ozturk", "chen.xiaoming"], 12, public=True)
    for name, (size, messages) in LARGE.items():
        # Dave is in Sales, so these rooms are on his side of the information barrier.
        near = [who for who in staff if people[who].department != "Certification"]
        members = dict.fromkeys(["dave", *rng.sample(DEMO, 3), *rng.sample(near, size)])
        planner.room(name, list(members)[:size], messages, public=True)
    for department in sorted({people[who].department for who in staff}):
        planner.room(department.lower(), [*planner.of(department), rng.choice(DEMO)], 25)
    planner.guest_rooms()
    planner.small()
    planner.talks()
    planner.read()
    return planner.rooms
