"""Draws the ways into a room that need no invitation by an operator: sponsors, approved requests and groups."""

import dataclasses
import random
import secrets
import time

from company import APPROVER, OPERATOR, Browser, Refused, in_days, new_secret, wait
from walk import SETTLE_SECONDS


@dataclasses.dataclass(eq=False)
class User:
    name: str
    id: str
    # Empty for an employee.
    organisation: str = ""
    # The name or token with which the user calls.
    caller: str = ""
    has_ended: bool = False
    # None, or whether the user's approval for the customer room includes its history.
    approval: bool | None = None
    # The messages that the user must be able to read, and those that they may.
    must: set = dataclasses.field(default_factory=set)
    may: set = dataclasses.field(default_factory=set)


class AdmissionWalk:
    def __init__(self, company, seed):
        self.company, self.random, self.log = company, random.Random(seed), []
        self.sponsor, self.password = f"seller{seed}", secrets.token_hex()
        company.call(OPERATOR, "SetPersonZone", person=company.hire(self.sponsor), zone="ZONE_DMZ")
        self.users = [User(name, company.hire(name), caller=name) for name in (f"eve{seed}", f"ian{seed}")]
        self.users += [self.create_guest(f"{name}{seed}", name[:-1]) for name in ("acme1", "acme2", "globex1")]
        self.room, self.team_room = company.create_room(self.sponsor), company.create_room(OPERATOR)
        company.call(self.sponsor, "ShareRoomHistory", room=self.room)
        self.group = company.scim("POST", "Groups", {"displayName": f"Team {seed}"})["id"]
        company.call(OPERATOR, "SetRoomGroup", room=self.team_room, group=self.group)
        self.members, self.past_guests, self.team, self.history = set(), set(), set(), set()

    def create_guest(self, name, organisation):
        name = f"{name}@{organisation}.example"
        guest = {"name": name, "email": name, "organisation": organisation, "ends": in_days(9)}
        person = self.company.call(self.sponsor, "CreateGuest", **guest)["person"]["id"]
        (_, link, digest), browser = new_secret(), Browser(self.company, self.company.outside)
        self.company.call(self.sponsor, "SendGuestInvitation", person=person, secretHash=digest)
        assert not browser.post("invitation", link, user_name=name, password=self.password)[0]
        assert Browser(self.company, self.company.outside).post("invitation", link, password=self.password)[0]
        return User(name, person, organisation, browser.caller())

    def run(self, steps):
        """Returns a report of the first difference, or an empty string."""
        for number in range(steps):
            step, user = self.random.choice(list(self.choices()))
            self.log.append(f"{number}: {step.__name__} {user.name}")
            try:
                step(user)
            except (Refused, AssertionError, TimeoutError) as error:
                return "\n".join([*self.log, repr(error)])
            self.post(number)
            deadline = time.monotonic() + SETTLE_SECONDS
            while differences := [found for user in self.users for found in self.compare(user)]:
                if time.monotonic() > deadline:
                    return "\n".join(self.log + differences)
                time.sleep(0.2)
        return ""

    def choices(self):
        for user in self.users:
            if user in self.members:
                yield self.remove, user
            elif not user.has_ended:
                yield from [(self.invite, user)] * 2
            if user.organisation:
                yield self.extend if user.has_ended else self.end, user
            else:
                yield self.leave_group if user in self.team else self.join_group, user
            # Evictions, which this would cause for a member, have their own tests.
            if user.approval is not None and user not in self.members:
                yield self.withdraw_approval, user

    def invite(self, user):
        is_rival = {user.organisation} | {member.organisation for member in self.members} >= {"acme", "globex"}
        needs_approval = user.approval is None and any(
            bool(member.organisation) != bool(user.organisation) and member.approval is None for member in self.members
        )
        expected = "KEPT_APART" if is_rival else "CONTACT_NEEDED" if needs_approval else ""
        request = {"room": self.room, "person": user.id, "role": "ROLE_GUEST" if user.organisation else "ROLE_MEMBER"}

        def is_as_expected():
            # A member who has just left still counts, for a few seconds.
            reason = self.company.refusal(self.sponsor, "InviteMember", **request)
            assert reason or not expected, f"the invitation succeeded, but the model says {expected}"
            return reason == expected

        wait(f"the invitation to end with {expected!r}", is_as_expected, pause=0.5)
        if is_rival:
            return
        if needs_approval:
            self.approve(user, self.random.random() < 0.5)
        self.admit(user)

    def approve(self, user, with_history):
        self.log[-1] += f", approved with_history={with_history}"
        access = {"room": self.room, "person": user.id, "withHistory": with_history}
        self.company.call(self.sponsor, "AskRoomAccess", reason="support", **access)
        asks = self.company.call(APPROVER, "ListContacts", all=True)["asks"]
        (ask,) = (ask["id"] for ask in asks if (ask.get("person"), ask["state"]) == (user.id, "ASK_STATE_OPEN"))
        assert self.company.refusal(self.sponsor, "AllowRoomAccess", ask=ask, **access), "a requester approves"
        self.company.call(APPROVER, "AllowRoomAccess", ask=ask, **access)
        self.wait_for_membership(self.sponsor, self.room, user, True)
        user.approval = with_history

    def admit(self, user):
        is_guest = bool(user.organisation)
        follows_rival = is_guest and any(guest.organisation != user.organisation for guest in self.past_guests)
        if (user.approval and not follows_rival) or not (is_guest or self.past_guests):
            user.must |= self.history
            user.may |= self.history
        elif not is_guest and all(guest.approval is not None for guest in self.past_guests):
            # A guest's approval for the room covers all its members.
            user.may |= self.history
        self.members.add(user)
        self.past_guests |= {user} if is_guest else set()

    def remove(self, user):
        self.company.call(self.sponsor, "RemoveMember", room=self.room, person=user.id)
        self.members.remove(user)

    def withdraw_approval(self, user):
        self.company.call(APPROVER, "EndContact", person=user.id, other=self.room)
        self.company.settle()
        user.approval = None

    def end(self, guest):
        assert self.company.refusal(self.users[0].name, "SetGuestEnd", person=guest.id) == "NOT_SPONSOR"
        self.company.call(self.sponsor, "SetGuestEnd", person=guest.id)
        guest.has_ended = True

    def extend(self, guest):
        self.company.call(self.sponsor, "SetGuestEnd", person=guest.id, ends=in_days(9))
        assert self.company.refusal(guest.caller, "ListRooms"), "a session from before the end works again"
        # A revocation covers the rest of its second.
        time.sleep(1 - time.time() % 1)
        browser = Browser(self.company, self.company.outside)
        wait("a sign-in", lambda: not browser.post("sign-in/password", name=guest.name, password=self.password)[0])
        guest.caller, guest.has_ended = browser.caller(), False

    def join_group(self, user):
        self.company.patch(f"Groups/{self.group}", op="add", path="members", value=[{"value": user.id}])
        self.wait_for_membership(OPERATOR, self.team_room, user, True)
        self.team.add(user)

    def leave_group(self, user):
        self.company.patch(f"Groups/{self.group}", op="remove", path=f'members[value eq "{user.id}"]')
        self.wait_for_membership(OPERATOR, self.team_room, user, False)
        self.team.remove(user)

    def wait_for_membership(self, owner, room, user, is_member):
        def members():
            return [member["person"] for member in self.company.call(owner, "ListMembers", room=room)["members"]]

        wait(f"the membership to be {is_member}", lambda: (user.id in members()) == is_member, pause=0.2)

    def post(self, number):
        self.history.add(f"secret {number}")
        for author, room, text, readers in (
            (self.sponsor, self.room, f"secret {number}", self.members),
            (OPERATOR, self.team_room, f"secret {number} of the team", self.team),
        ):
            self.company.call(author, "SendMessage", room=room, text=text)
            for reader in readers:
                reader.must.add(text)
                reader.may.add(text)

    def compare(self, user):
        read = self.read(user, self.room) | self.read(user, self.team_room)
        if extra := sorted(read if user.has_ended else read - user.may):
            yield f"{user.name} also reads {extra}"
        if missing := sorted(() if user.has_ended else user.must - read):
            yield f"{user.name} misses {missing}"
        rivals = [other.id for other in self.users if other.organisation not in ("", user.organisation)]
        if user.organisation and not user.has_ended:
            seen = self.company.call(user.caller, "ListDirectory").get("people", [])
            if any(person["id"] in rivals for person in seen):
                yield f"{user.name} sees another customer"

    def read(self, user, room):
        try:
            events = self.company.call(user.caller, "ListHistory", room=room, pageSize=1000).get("events", [])
        except Refused:
            events = []
        return {event["text"] for event in events if event.get("text", "").startswith("secret ")}
