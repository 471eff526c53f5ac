"""Generates plausible office conversations from scenes.py and tongues.py."""

import itertools
import random

from people import Person
from scenes import REACTIONS, SCENES, TAILS, WORDS
from script import Room
from tongues import RICH, TALKS


class Talker:
    """Generates all of the company's messages, so that ticket numbers and links continue from room to room."""

    def __init__(self, rng: random.Random, people: dict[str, Person]) -> None:
        self.rng, self.people = rng, people
        self._tickets = itertools.count(2000)

    def first_name(self, who: str) -> str:
        return self.people[who].name.split()[0]

    def _words(self, others: list[str]) -> dict[str, str]:
        rng = self.rng
        drawn = {word: rng.choice(choices) for word, choices in WORDS.items()}
        number = next(self._tickets)
        return drawn | {
            "n": str(rng.randint(2, 60)),
            "pct": f"{rng.uniform(0.2, 30):.1f}",
            "ticket": f"VI-{number}",
            "link": f"https://git.varnholt.example/changes/{number}",
            "name": self.first_name(rng.choice(others)),
        }

    def chat(self, room: Room, speakers: list[str], messages: int) -> None:
        """Plans this many messages in a room, with occasional reactions, edits, deletions and pins."""
        wanted = room.messages + messages
        while room.messages < wanted:
            if self.rng.random() < 0.03:
                self._foreign(room, speakers, wanted)
            elif self.rng.random() < 0.02:
                room.say(self.rng.choice(speakers), self.rng.choice(RICH))
            else:
                self._scene(room, speakers, wanted)

    def _foreign(self, room: Room, speakers: list[str], wanted: int) -> None:
        turns = self.rng.choice(TALKS[self.rng.choice(list(TALKS))])
        two = self.rng.sample(speakers, min(2, len(speakers)))
        for number, text in enumerate(turns[: wanted - room.messages]):
            room.say(two[number % len(two)], text)

    def _scene(self, room: Room, speakers: list[str], wanted: int) -> None:
        rng = self.rng
        scene = SCENES[rng.choice(list(SCENES))]
        cast = rng.sample(speakers, min(len(speakers), rng.randint(2, 4)))
        words = self._words([who for who in self.people if who not in cast])
        in_thread = len(scene) > 3 and rng.random() < 0.12 and not room.direct
        opened = None
        for turn, choices in enumerate(scene[: wanted - room.messages]):
            text = rng.choice(choices)
            by = cast[0] if turn == 0 or text.startswith(">") else rng.choice(cast[1:] or cast)
            text = text.removeprefix(">")
            if rng.random() < 0.25:
                text += f" {rng.choice(TAILS)}"
            # A scene keeps its topic, but each turn gets new numbers.
            text = text.format_map(words | {"n": str(rng.randint(2, 60)), "pct": f"{rng.uniform(0.2, 30):.1f}"})
            text = text[0].upper() + text[1:]
            mentions = []
            if turn and rng.random() < 0.08:
                mentions = [rng.choice([who for who in cast if who != by] or cast)]
                text = f"@{self.people[mentions[0]].name} {text}"
            said = room.say(by, text, opened if in_thread else None, mentions=mentions)
            opened = said if opened is None else opened
            self._after(room, cast, by, said, text, in_thread)

    def _after(self, room: Room, cast: list[str], by: str, said: int, text: str, in_thread: bool) -> None:
        """Occasionally reacts to, edits, deletes or pins a message."""
        rng = self.rng
        drawn = rng.random()
        if drawn < 0.055:
            for who in cast[: rng.randint(1, len(cast))]:
                room.add(who, "React", said, reaction=rng.choice(REACTIONS))
        elif drawn < 0.07:
            room.add(
                by, "EditMessage", said, text=f"{text} Edit: {rng.choice(TAILS[:2]).format_map(self._words(cast))}"
            )
        elif drawn < 0.075 and not in_thread:
            room.add(by, "RedactMessage", said)
        elif drawn < 0.079 and not room.direct:
            room.add(room.owner, "PinMessage", said)
