"""Provisions the company's users through SCIM, and assigns their roles and zones."""

import concurrent.futures

from dev import Dev, Json
from names import OFFICES
from people import RENAMED, Person, groups_of

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"


def scim_user(person: Person) -> Json:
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

    def provision(self) -> None:
        for bot, scope in (("directory", "provision"), ("builds", "chat")):
            self.ids[bot] = self.dev.call(
                "alice", "CreateBot", name={"directory": "Company directory", "builds": "Builds"}[bot]
            )["person"]["id"]
            token = self.dev.command(
                "token", "create", bot, "--for", self.ids[bot], "--scope", scope, "--ttl", "399d", caller="alice"
            )
            self.dev.set_token(bot, token)
        user_ids = self.pool.map(
            lambda person: self.dev.scim("POST", "Users", scim_user(person))["id"], self.people.values()
        )
        self.ids |= dict(zip(self.people, user_ids, strict=True))

        groups = groups_of(self.people)

        def group(name: str) -> str:
            members = [{"value": self.ids[subject]} for subject in dict.fromkeys(groups[name])]
            return str(
                self.dev.scim(
                    "POST", "Groups", {"displayName": name, "externalId": f"group-{name}", "members": members}
                )["id"]
            )

        self.groups = dict(zip(groups, self.pool.map(group, groups), strict=True))

    def assign_roles(self) -> None:
        """Appoints the operators and the records officer. Alice and Omar are operators by their tokens until each has
        been appointed with the other's approval.
        """
        alice, omar = self.ids["alice"], self.ids["omar.farouk"]
        issued = self.dev.command(
            "token", "issue", "--subject", "omar.farouk", "--role", "operator", "--data", self.dev.data
        )
        self.dev.set_token("omar.farouk", issued)
        self.request_and_approve("alice", "omar.farouk", setOperator={"person": omar, "operator": True})
        self.request_and_approve("omar.farouk", "alice", setOperator={"person": alice, "operator": True})
        self.request_and_approve(
            "alice", "omar.farouk", setOfficer={"person": self.ids["ruth.abelard"], "officer": True}
        )

    def request_and_approve(self, requester: str, approver: str, **change: Json) -> None:
        response = self.dev.call(requester, "AskAct", what=change)
        self.dev.call(approver, "ConfirmAct", id=response["act"]["id"])

    def assign_zones(self) -> None:
        """Assigns the users' zones. Zones exist only once a policy is active."""

        def zone(person: Person) -> None:
            if person.zone != "inside":
                self.dev.call(
                    "alice", "SetPersonZone", person=self.ids[person.subject], zone=f"ZONE_{person.zone.upper()}"
                )

        list(self.pool.map(zone, self.people.values()))

    def update(self, subject: str, **values: object) -> None:
        operations = [{"op": "replace", "path": path, "value": value} for path, value in values.items()]
        self.dev.scim("PATCH", f"Users/{self.ids[subject]}", {"Operations": operations})

    def apply_turnover(self) -> None:
        """Deactivates some users, reactivates two of them, and renames one user."""
        for person in self.people.values():
            if {"left", "came back"} & set(person.roles):
                self.update(person.subject, active=False)
        returning = [person.subject for person in self.people.values() if "came back" in person.roles]
        for subject in returning:
            self.update(subject, active=True)
        for subject in returning:
            self.dev.wait_until_readmitted(subject)
        subject, name = RENAMED
        self.update(subject, displayName=name, **{"name.familyName": name.split()[-1]})
