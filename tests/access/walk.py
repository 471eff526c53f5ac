"""Draws a sequence of changes to access, and compares every credential with the model after each."""

import itertools
import json
import random
import time

from company import HOOK_HOST, OPERATOR, Refused, in_days, wait
from model import Account, Credential, Model, Room, is_unrestricted, may_post, receives
from scheduled import ScheduledMessages

# How long a change may take to reach the router. A message that leaks meanwhile stays readable, and is still found.
SETTLE_SECONDS = 5
MAX_CREDENTIALS = 18


class Walk:
    def __init__(self, company, seed):
        self.company, self.random, self.model, self.log = company, random.Random(seed), Model(), []
        self.keeper, *self.users = [
            Account(f"{name}{seed}", company.hire(f"{name}{seed}")) for name in ("keeper", "ann", "bob", "gil")
        ]
        self.model.accounts += self.users
        self.model.rooms += [
            Room(company.create_room(self.keeper.name, kind), kind == "PUBLIC") for kind in ("PRIVATE", "PUBLIC")
        ]
        for user in self.users:
            self.model.credentials.append(Credential(user, "browser", company.sign_in_with_push(user.name, user.id)))
            self.model.credentials.append(Credential(user, "reset link", company.create_link(user.id)))
        for user in self.users:
            company.wait_until_readmitted(user.name)
        self.users[-1].is_guest = True
        company.call(OPERATOR, "SetAccountEnd", person=self.users[-1].id, ends=in_days(9))
        for user, side in zip(self.users, (self.random.choice(["Research", "dmz"]), "Trading"), strict=False):
            self.move(user, side)
        for user in self.users:
            self.issue(user)
        # One side has the public room first, so that most walks later admit the other side to its history.
        self.grant(self.users[0], self.model.rooms[1])

    def run(self, steps):
        """Returns a report of the first difference, or an empty string."""
        for number in range(steps):
            choices = list(self.choices())
            step = self.random.choice(list(dict.fromkeys(choice[0] for choice in choices)))
            _, *arguments = self.random.choice([choice for choice in choices if choice[0] == step])
            self.log.append(" ".join([f"{number}: {step.__name__}", *map(describe, arguments)]))
            try:
                self.take(step, arguments)
            except (Refused, AssertionError, TimeoutError) as error:
                return "\n".join([*self.log, repr(error)])
            for room in self.model.rooms:
                self.company.call(self.keeper.name, "SendMessage", room=room.id, text=f"secret {number}")
            self.model.post(f"secret {number}")
            deadline = time.monotonic() + SETTLE_SECONDS
            while differences := [found for held in self.model.credentials for found in self.compare(held)]:
                if time.monotonic() > deadline:
                    return "\n".join(self.log + differences)
                time.sleep(0.2)
        return ""

    def take(self, step, arguments):
        if step not in (self.exclude, self.deactivate, self.transfer):
            step(*arguments)
            return
        scheduled = ScheduledMessages(self.company, self.model, self.keeper)
        step(*arguments)
        scheduled.check()

    def choices(self):
        model = self.model
        may_issue = len(model.credentials) < MAX_CREDENTIALS
        for account, room in itertools.product(model.accounts, model.rooms):
            is_member, owner = account in room.members, account.owner
            if not is_member and account.kind in ("user", "bot") and account.is_active and room.accepts(account.side):
                yield self.admit_bot if owner else self.grant, account, room
            if not is_member and owner in room.removed and room.is_public:
                yield self.try_to_join, account, room
            if is_member and not owner:
                yield self.exclude, account, room, "removal"
            if is_member and not owner and account.is_active:
                yield self.exclude, account, room, "leaving"
                if may_issue:
                    yield self.delegate, account, room
                    yield from ((self.add_hook, account, room, kind) for kind in ("incoming", "outgoing"))
        for bot in (account for account in model.accounts if account.owner):
            if not bot.owner.is_active:
                yield self.transfer, bot
            elif may_issue:
                yield self.issue, bot
        for user in self.users:
            yield (self.deactivate, user) if user.is_active else (self.reactivate, user)
            rooms = [room for room in model.rooms if any(user in (member, member.owner) for member in room.members)]
            if user.listed_side:
                yield self.move, user, ""
            elif user.is_active:
                # Evictions, which a conflict with a member would cause, have their own tests.
                yield from (
                    (self.move, user, side)
                    for side in ("Research", "Trading", "dmz")
                    if all(room.accepts(side) for room in rooms)
                )

    def grant(self, account, room):
        self.invite(self.keeper, account, room, "ROLE_OWNER")

    def admit_bot(self, bot, room):
        self.invite(self.keeper, bot, room, "ROLE_MEMBER")

    def invite(self, inviter, account, room, role):
        # A member who has just left still counts for the barrier, for a few seconds.
        request = {"room": room.id, "person": account.id, "role": role}
        wait(
            "the invitation",
            lambda: self.company.refusal(inviter.name, "InviteMember", **request) != "KEPT_APART",
            pause=0.5,
        )
        if account in room.sides and account not in room.removed:
            self.company.call(account.name, "JoinRoom", room=room.id)
        room.admit(account)

    def try_to_join(self, bot, room):
        for token in (held for held in self.model.credentials if held.account is bot and held.kind == "token"):
            assert self.company.refusal(token.secret, "JoinRoom", room=room.id), "a removed user's bot joins"

    def exclude(self, user, room, how):
        if how == "removal":
            self.company.call(self.keeper.name, "RemoveMember", room=room.id, person=user.id)
        else:
            self.company.call(user.name, "LeaveRoom", room=room.id)
        room.exclude(user, how == "removal")

    def new_bot(self, owner, kind, bot):
        self.model.accounts.append(Account(f"{owner.name}/{kind}{len(self.model.accounts)}", bot, kind, owner))
        return self.model.accounts[-1]

    def delegate(self, user, room):
        bot = self.new_bot(user, "bot", self.company.call(user.name, "CreateBot", name="Notes")["person"]["id"])
        self.invite(user, bot, room, "ROLE_MEMBER")
        self.issue(bot)

    def add_hook(self, user, room, kind):
        hook, path = self.company.create_hook(
            user.name, room.id, "Alerts", f"https://{HOOK_HOST}/in" if kind == "outgoing" else ""
        )
        bot = self.new_bot(user, kind, hook)
        room.admit(bot)
        self.model.credentials.append(Credential(bot, "url" if kind == "incoming" else "target", path, room))

    def issue(self, account):
        token = self.company.create_token((account.owner or account).name, account.id)
        self.model.credentials.append(Credential(account, "token", token))

    def deactivate(self, user):
        self.set_active(user, False)
        self.model.deactivate(user)

    def reactivate(self, user):
        self.set_active(user, True)
        self.model.reactivate(user)
        self.company.wait_until_readmitted(user.name)
        # A revocation covers the rest of its second.
        time.sleep(1 - time.time() % 1)
        self.issue(user)

    def set_active(self, user, active):
        # SCIM may deactivate only ten users an hour in a small company.
        if self.random.random() < 0.5 and (active or self.company.scim_deactivations.acquire(blocking=False)):
            self.company.patch(f"Users/{user.id}", op="replace", path="active", value=active)
        else:
            self.company.call(OPERATOR, "SetPersonActive", person=user.id, active=active)

    def transfer(self, bot):
        self.company.call(OPERATOR, "SetBotOwner", bot=bot.id, owner=self.keeper.id)
        self.model.transfer(bot, self.keeper)

    def move(self, user, side):
        if "dmz" in (side, user.listed_side):
            self.company.call(OPERATOR, "SetPersonZone", person=user.id, zone="ZONE_DMZ" if side else "ZONE_INSIDE")
        elif side:
            self.company.patch(
                f"Groups/{self.company.groups[side]}", op="add", path="members", value=[{"value": user.id}]
            )
        else:
            self.company.patch(
                f"Groups/{self.company.groups[user.listed_side]}", op="remove", path=f'members[value eq "{user.id}"]'
            )
        self.model.set_side(user, side)
        user.all_sides.add(side)

    def compare(self, held):
        for what, actual, expected in self.observe(held):
            if actual != expected:
                yield f"the {held.kind} of {held.account.name} {what}: {actual}, but the model says {expected}"

    def observe(self, held):
        company, account, is_free = self.company, held.account, is_unrestricted(held)
        if held.kind == "url":
            status = company.http(
                "POST", company.address, held.secret, json.dumps({"text": company.request_id()}).encode()
            )[0]
            # Only a valid URL is rate limited.
            yield "posts", status in (200, 429), may_post(held, held.room)
        elif held.kind == "reset link":
            status = company.http(
                "GET", company.address, "/v1/invitation", None, {"authorization": f"Bearer {held.secret}"}
            )[0]
            yield "opens", status, 200 if is_free else 401
        elif held.kind == "browser":
            yield "lists rooms", not company.refusal(held.secret.caller(), "ListRooms"), is_free
            items = company.call(OPERATOR, "OffboardPerson", person=account.id, dryRun=True).get("items", [])
            yield "gets pushes", any(item["kind"].endswith("PUSH_SUBSCRIPTIONS") for item in items), is_free
        elif held.kind == "target":
            hooks = company.call(self.keeper.name, "ListHooks", room=held.room.id)["hooks"]
            yield (
                "receives",
                any((hook["id"], hook["state"]) == (account.id, "HOOK_STATE_ACTIVE") for hook in hooks),
                receives(held),
            )
        else:
            yield "reads the directory", not company.refusal(held.secret, "ListDirectory", pageSize=1), is_free
            for room in self.model.rooms:
                where, read = describe(room), self.read(held, room)
                yield f"also reads in {where}", sorted(read - room.may[account] if is_free else read), []
                yield f"misses in {where}", sorted(room.must[account] - read if is_free else ()), []
                # No message has this seq, so an authorised request fails for that reason and adds nothing to the room.
                reply = company.refusal(held.secret, "SendMessage", room=room.id, text="x", threadSeq=1_000_000)
                yield f"posts in {where}", reply == "TARGET_UNKNOWN", may_post(held, room)
                pin = company.refusal(held.secret, "PinMessage", room=room.id, targetSeq=1_000_000)
                yield f"pins in {where}", pin == "TARGET_UNKNOWN", may_post(held, room) and is_free

    def read(self, token, room):
        try:
            events = self.company.call(token.secret, "ListHistory", room=room.id, pageSize=1000).get("events", [])
        except Refused:
            events = []
        return {event["text"] for event in events if event.get("text", "").startswith("secret ")}


def describe(argument):
    if isinstance(argument, Room):
        return "the public room" if argument.is_public else "the private room"
    return getattr(argument, "name", repr(argument))
