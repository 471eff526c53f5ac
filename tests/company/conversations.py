"""Generates plausible office conversations from scenes.py and sample_texts.py."""

import itertools
import random

from people import Person
from plan import Room
from sample_texts import CONVERSATIONS, RICH
from scenes import REACTIONS, SCENES, TAILS, WORDS


class ChatGenerator:
    """Generates all of the company's messages, so that ticket numbers and links continue from room to room."""

    def __init__(self, rng: random.Random, people: dict[str, Person]) -> None:
        self.rng, self.people = rng, people
        self._tickets = itertools.count(2000)

    def first_name(self, subject: str) -> str:
        return self.people[subject].name.split()[0]

    def _words(self, others: list[str]) -> dict[str, str]:
        rng = self.rng
        words = {word: rng.choice(choices) for word, choices in WORDS.items()}
        number = next(self._tickets)
        return words | {
            "n": str(rng.randint(2, 60)),
            "pct": f"{rng.uniform(0.2, 30):.1f}",
            "ticket": f"VI-{number}",
            "link": f"https://git.varnholt.example/changes/{number}",
            "name": self.first_name(rng.choice(others)),
        }

    def chat(self, room: Room, speakers: list[str], messages: int) -> None:
        """Plans this many messages in a room, with occasional reactions, edits, deletions and pins."""
        total = room.messages + messages
        while room.messages < total:
            if self.rng.random() < 0.03:
                self._foreign(room, speakers, total)
            elif self.rng.random() < 0.02:
                room.send(self.rng.choice(speakers), self.rng.choice(RICH))
            else:
                self._scene(room, speakers, total)

    def _foreign(self, room: Room, speakers: list[str], total: int) -> None:
        turns = self.rng.choice(CONVERSATIONS[self.rng.choice(list(CONVERSATIONS))])
        pair = self.rng.sample(speakers, min(2, len(speakers)))
        for number, text in enumerate(turns[: total - room.messages]):
            room.send(pair[number % len(pair)], text)

    def _scene(self, room: Room, speakers: list[str], total: int) -> None:
        rng = self.rng
        scene = SCENES[rng.choice(list(SCENES))]
        cast = rng.sample(speakers, min(len(speakers), rng.randint(2, 4)))
        words = self._words([subject for subject in self.people if subject not in cast])
        in_thread = len(scene) > 3 and rng.random() < 0.12 and not room.direct
        first_step = None
        for turn, choices in enumerate(scene[: total - room.messages]):
            text = rng.choice(choices)
            sender = cast[0] if turn == 0 or text.startswith(">") else rng.choice(cast[1:] or cast)
            text = text.removeprefix(">")
            if rng.random() < 0.25:
                text += f" {rng.choice(TAILS)}"
            # A scene keeps its topic, but each turn gets new numbers.
            text = text.format_map(words | {"n": str(rng.randint(2, 60)), "pct": f"{rng.uniform(0.2, 30):.1f}"})
            text = text[0].upper() + text[1:]
            mentions = []
            if turn and rng.random() < 0.08:
                mentions = [rng.choice([subject for subject in cast if subject != sender] or cast)]
                text = f"@{self.people[mentions[0]].name} {text}"
            step = room.send(sender, text, first_step if in_thread else None, mentions=mentions)
            first_step = step if first_step is None else first_step
            self._follow_up(room, cast, sender, step, text, in_thread)

    def _follow_up(self, room: Room, cast: list[str], sender: str, step: int, text: str, in_thread: bool) -> None:
        """Occasionally reacts to, edits, deletes or pins a message."""
        rng = self.rng
        roll = rng.random()
        if roll < 0.055:
            for subject in cast[: rng.randint(1, len(cast))]:
                room.add(subject, "React", step, reaction=rng.choice(REACTIONS))
        elif roll < 0.07:
            room.add(
                sender, "EditMessage", step, text=f"{text} Edit: {rng.choice(TAILS[:2]).format_map(self._words(cast))}"
            )
        elif roll < 0.075 and not in_thread:
            room.add(sender, "RedactMessage", step)
        elif roll < 0.079 and not room.direct:
            room.add(room.owner, "PinMessage", step)
