"""Provisions the company's users through SCIM, and assigns their roles and zones."""

import concurrent.futures

from dev import Dev, Json
from names import OFFICES
from people import RENAMED, Person, groups_of

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"


def account(person: Person) -> Json:
    """Returns the SCIM resource for a user."""
    given, _, family = person.name.rpartition(" ")
    user: Json = {
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User", ENTERPRISE],
        "userName": person.user_name,
        "externalId": person.subject,
        "name": {"givenName": given or person.name, "familyName": family if given else ""},
        "displayName": person.name,
        "title": person.title,
        "emails": [{"value": person.user_name, "type": "work", "primary": True}],
        ENTERPRISE: {"department": person.department},
    }
    if person.office:
        office = OFFICES[person.office]
        user |= {
            "timezone": office.time_zone,
            "locale": office.locale,
            "addresses": [{"type": "work", "locality": person.office}],
        }
    return user


class Staff:
    """Provisions users and groups, and tracks user ids by subject and group ids by name."""

    def __init__(self, dev: Dev, people: dict[str, Person], pool: concurrent.futures.Executor) -> None:
        self.dev, self.people, self.pool = dev, people, pool
        self.ids: dict[str, str] = {}
        self.groups: dict[str, str] = {}

    def arrive(self) -> None:
        for bot, scope in (("directory", "provision"), ("builds", "chat")):
            self.ids[bot] = self.dev.call(
                "alice", "CreateBot", name={"directory": "Company directory", "builds": "Builds"}[bot]
            )["person"]["id"]
            token = self.dev.command(
                "token", "create", bot, "--for", self.ids[bot], "--scope", scope, "--ttl", "399d", who="alice"
            )
            self.dev.keep(bot, token)
        made = self.pool.map(lambda person: self.dev.scim("POST", "Users", account(person))["id"], self.people.values())
        self.ids |= dict(zip(self.people, made, strict=True))

        groups = groups_of(self.people)

        def group(name: str) -> str:
            members = [{"value": self.ids[who]} for who in dict.fromkeys(groups[name])]
            return str(
                self.dev.scim(
                    "POST", "Groups", {"displayName": name, "externalId": f"group-{name}", "members": members}
                )["id"]
            )

        self.groups = dict(zip(groups, self.pool.map(group, groups), strict=True))

    def take_roles(self) -> None:
        """Appoints the operators and the records officer. Alice and Omar are operators by their tokens until each has
        been appointed with the other's approval.
        """
        alice, omar = self.ids["alice"], self.ids["omar.farouk"]
        issued = self.dev.command(
            "token", "issue", "--subject", "omar.farouk", "--role", "operator", "--data", self.dev.data
        )
        self.dev.keep("omar.farouk", issued)
        self.by_two("alice", "omar.farouk", setOperator={"person": omar, "operator": True})
        self.by_two("omar.farouk", "alice", setOperator={"person": alice, "operator": True})
        self.by_two("alice", "omar.farouk", setOfficer={"person": self.ids["ruth.abelard"], "officer": True})

    def by_two(self, one: str, other: str, **what: Json) -> None:
        asked = self.dev.call(one, "AskAct", what=what)
        self.dev.call(other, "ConfirmAct", id=asked["act"]["id"])

    def part_zones(self) -> None:
        """Assigns the users' zones. Zones exist only once a policy is active."""

        def zone(person: Person) -> None:
            if person.zone != "inside":
                self.dev.call(
                    "alice", "SetPersonZone", person=self.ids[person.subject], zone=f"ZONE_{person.zone.upper()}"
                )

        list(self.pool.map(zone, self.people.values()))

    def change(self, who: str, **values: object) -> None:
        operations = [{"op": "replace", "path": path, "value": value} for path, value in values.items()]
        self.dev.scim("PATCH", f"Users/{self.ids[who]}", {"Operations": operations})

    def move_on(self) -> None:
        """Deactivates some users, reactivates two of them, and renames one user."""
        for person in self.people.values():
            if {"left", "came back"} & set(person.roles):
                self.change(person.subject, active=False)
        returning = [person.subject for person in self.people.values() if "came back" in person.roles]
        for who in returning:
            self.change(who, active=True)
        for who in returning:
            self.dev.come_back(who)
        who, name = RENAMED
        self.change(who, displayName=name, **{"name.familyName": name.split()[-1]})
