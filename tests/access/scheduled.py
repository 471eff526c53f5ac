"""Checks that a message that was scheduled before a change of access obeys that change."""

import itertools
import time

from company import wait
from model import is_unrestricted, may_post

DELAY_SECONDS = 3


class ScheduledMessages:
    """Schedules a message with every unrestricted token, in every room where it may post."""

    def __init__(self, company, model, keeper):
        self.company, self.rooms, self.keeper = company, model.rooms, keeper.name
        self.due = int(time.time()) + DELAY_SECONDS
        self.messages = [
            (held, room, self.schedule(held.secret, room))
            for held, room in itertools.product(model.credentials, model.rooms)
            if held.kind == "token" and is_unrestricted(held) and may_post(held, room)
        ]

    def schedule(self, caller, room):
        text, due = self.company.request_id(), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.due))
        self.company.call(caller, "ScheduleMessage", room=room.id, text=text, sendAt=due)
        return text

    def posted(self):
        pages = [self.company.call(self.keeper, "ListHistory", room=room.id, pageSize=1000) for room in self.rooms]
        return {event.get("text") for page in pages for event in page["events"]}

    def check(self):
        # A revocation takes up to a second. On a slow machine, a message can rightly be sent before that.
        is_changed_in_time = time.time() + 1 < self.due
        last = {self.schedule(self.keeper, room) for room in self.rooms}
        allowed = {text for held, room, text in self.messages if may_post(held, room)}
        wait("the permitted scheduled messages", lambda: last | allowed <= self.posted(), pause=0.5)
        forbidden = self.posted() - allowed
        authors = [held.account.name for held, _, text in self.messages if text in forbidden]
        assert not (authors and is_changed_in_time), f"messages that {authors} scheduled are still sent"
