"""What each credential may read and do, as the manual describes it. The model knows nothing of the server."""

import collections
import dataclasses

OPPOSED = {"Research": {"Trading"}, "dmz": {"Trading"}, "Trading": {"Research", "dmz"}}


@dataclasses.dataclass(eq=False)
class Account:
    name: str
    id: str
    # "user", "bot", "incoming" or "outgoing".
    kind: str = "user"
    owner: "Account | None" = None
    is_active: bool = True
    is_guest: bool = False
    # The group or zone in the directory, and the one that counts for the barrier. A deactivated user keeps the latter.
    listed_side: str = ""
    own_side: str = ""
    all_sides: set = dataclasses.field(default_factory=set)

    @property
    def side(self):
        return (self.owner or self).own_side


@dataclasses.dataclass(eq=False)
class Credential:
    account: Account
    # "token", "browser", "reset link", "url" of an incoming webhook, or "target" of an outgoing webhook.
    kind: str
    secret: object
    room: "Room | None" = None
    is_revoked: bool = False


@dataclasses.dataclass(eq=False)
class Room:
    id: str
    is_public: bool
    members: list = dataclasses.field(default_factory=list)
    removed: set = dataclasses.field(default_factory=set)
    messages: list = dataclasses.field(default_factory=list)
    # The sides that each account has had while it was a member.
    sides: dict = dataclasses.field(default_factory=lambda: collections.defaultdict(set))
    # The messages that each account must be able to read, and those that it may.
    must: dict = dataclasses.field(default_factory=lambda: collections.defaultdict(set))
    may: dict = dataclasses.field(default_factory=lambda: collections.defaultdict(set))

    def accepts(self, side):
        return all(member.side not in OPPOSED.get(side, ()) for member in self.members)

    def admit(self, account):
        opposed, others = OPPOSED.get(account.side, set()), [other for other in self.sides if other is not account]
        if self.is_public and not any(opposed & self.sides[other] for other in others):
            self.may[account].update(self.messages)
            # The server may also count the sides that members had at other times.
            if not any(opposed & other.all_sides for other in others):
                self.must[account].update(self.messages)
        self.members.append(account)
        self.sides[account].add(account.side)
        self.removed.discard(account)

    def exclude(self, user, is_removed):
        self.members.remove(user)
        if is_removed:
            self.removed.add(user)
        if is_removed or not self.is_public:
            bots = [bot for bot in self.members if bot.owner is user and bot.kind != "incoming"]
            self.members = [member for member in self.members if member not in bots]
            self.removed.update(bots)

    def post(self, text):
        self.messages.append(text)
        for member in self.members:
            self.sides[member].add(member.side)
            self.must[member].add(text)
            self.may[member].add(text)


class Model:
    def __init__(self):
        self.accounts, self.credentials, self.rooms = [], [], []

    def revoke(self, is_affected):
        for credential in self.credentials:
            credential.is_revoked |= is_affected(credential.account)

    def deactivate(self, user):
        user.is_active = False
        self.revoke(lambda account: account is user or (user.is_guest and account.owner is user))

    def reactivate(self, user):
        user.is_active, user.own_side = True, user.listed_side
        self.revoke(lambda account: account.owner is user and account.kind != "incoming")

    def transfer(self, bot, owner):
        bot.owner = owner
        self.revoke(lambda account: account is bot)

    def set_side(self, user, side):
        if user.is_active or user.listed_side == "dmz":
            user.own_side = side
        user.listed_side = side

    def post(self, text):
        for account in self.accounts:
            account.all_sides |= {account.side} | (account.owner or account).all_sides
        for room in self.rooms:
            room.post(text)


def is_unrestricted(credential):
    account = credential.account
    return not credential.is_revoked and account.kind != "incoming" and (account.owner or account).is_active


def may_post(credential, room):
    return not credential.is_revoked and credential.account in room.members


def receives(target):
    return is_unrestricted(target) and {target.account, target.account.owner} <= set(target.room.members)
