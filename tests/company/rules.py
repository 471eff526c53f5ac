"""Sets up the company's policy, the approved contacts, and the auditor's case."""

import datetime

from dev import Json
from executor import Maker
from people import DOMAIN

CASE = "2026-14"
# Texts that trigger the content rules. No other generated message contains them.
CARD = "4111 1111 1111 1111"
PROJECT = "project osprey"

POLICY = """common_rooms = ["{common}"]

[approval]
by = ["compliance"]
days = 90

[segments.compliance]
people = ["ruth.abelard@{domain}"]

[segments.certification]
groups = ["Certification"]

[segments.sales]
groups = ["Sales"]

[segments.support]
groups = ["Support"]

[[wall]]
name = "Certification and sales"
between = ["certification"]
and = ["sales"]
note = "Staff who certify devices must not message those who sell them. Questions: Ruth Abelard."

[[contacts]]
name = "People from outside"
between = ["outside"]
and = ["everybody"]
note = "Ask for a contact, and say what it is about."

[[open]]
name = "Support answers customers"
between = ["support"]
and = ["outside"]

[[content]]
name = "Card numbers"
numbers = ["card"]
answer = "hold"
note = "This looks like a payment card. A reviewer looks at it first."

[[content]]
name = "What is not announced"
words = ["{project}"]
answer = "ask"
note = "This is not announced yet. May everybody here know of it?"
"""


def in_days(days: int) -> str:
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days)).strftime("%Y-%m-%dT%H:%M:%SZ")


def activate_policy(maker: Maker, common: str) -> None:
    text = POLICY.format(common=maker.ids[common], domain=DOMAIN, project=PROJECT)
    response = maker.dev.call("alice", "ProposePolicy", text=text)
    maker.dev.call("omar.farouk", "ConfirmAct", id=response["act"]["id"])


def allow_contacts(maker: Maker) -> None:
    """Approves two contacts, and leaves one contact request pending."""
    ids = maker.staff.ids
    for person, other in (("alice", "sigrid.halvorsdatter"), ("dave", "chidi.umeh")):
        maker.dev.call("ruth.abelard", "AllowContact", person=ids[person], other=ids[other], until=in_days(90))
    maker.dev.call(
        "dilys.prothero", "AskContact", outside=True, name=f"carol@{DOMAIN}", reason="The trial at the waterworks"
    )


def open_case(maker: Maker) -> None:
    """Gives Erin an audit scope over several users. The two approvers are not covered by the scope."""
    dev, ids = maker.dev, maker.staff.ids
    dev.call("ruth.abelard", "SaveCase", number=CASE, title="Complaint about an offer")
    extent: Json = {
        "people": [ids[subject] for subject in ("alice", "bob", "carol", "dave", "ann.smith", "ann.smith2")]
    }
    response = dev.call("ruth.abelard", "AskScope", case=CASE, auditor=ids["erin"], extent=extent, ends=in_days(365))
    dev.call("omar.farouk", "ConfirmAct", id=response["act"]["id"])
