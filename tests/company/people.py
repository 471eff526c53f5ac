"""Generates the company's 300 users from a seed, apart from a few fixed users that tests and screenshots rely on."""

import dataclasses
import random
import unicodedata

from names import DEPARTMENTS, OFFICES, OUTSIDE

COMPANY = "Varnholt Instruments"
DOMAIN = "varnholt.example"
LONG_NAME = "Maximiliane Wilhelmine Charlotte von Hohenfels-Wittgenbruck zu Oberschwarzenlohe-Niederrheinfelden"


@dataclasses.dataclass(frozen=True)
class Person:
    """A user. `subject` is their id at the token issuer, and their name in commands such as `hansard dev env`."""

    subject: str
    name: str
    office: str
    department: str
    title: str
    zone: str = "inside"
    roles: tuple[str, ...] = ()

    @property
    def user_name(self) -> str:
        return f"{self.subject}@{DOMAIN}"


# The fixed users. The first five are offered on the sign-in page of `hansard dev`.
FIXED_USERS = (
    Person("alice", "Alice Whitfield", "Boston", "IT", "Head of IT", roles=("operator",)),
    Person("bob", "Bob Hartnell", "Denver", "Support", "Head of support"),
    Person("carol", "Carol Mendonça", "Bangalore", "Engineering", "Principal engineer"),
    Person("dave", "Dave Adeyemi-Clarke", "Denver", "Sales", "Key account manager"),
    Person("erin", "Erin Lindqvist", "Boston", "Legal", "Compliance reviewer", roles=("auditor",)),
    Person("omar.farouk", "Omar Farouk", "Denver", "IT", "Systems administrator", roles=("operator",)),
    Person("ruth.abelard", "Ruth Abelard", "Boston", "Legal", "Records officer", roles=("officer",)),
    Person("ann.smith", "Ann Smith", "Boston", "Finance", "Controller", roles=("namesake",)),
    Person("ann.smith2", "Ann Smith", "Denver", "Engineering", "Firmware engineer", roles=("namesake",)),
    Person("maria.keller", "Maria Keller", "Boston", "Product", "Product manager", roles=("renamed",)),
    Person("maximiliane", LONG_NAME, "Boston", "Marketing", "Editor", roles=("long name",)),
    Person("ananya.sharma", "अनन्या शर्मा", "Bangalore", "Engineering", "Test engineer"),
    Person("layla.khatib", "ليلى الخطيب", "Boston", "Engineering", "Software engineer"),
    Person("chen.xiaoming", "陈晓明", "Denver", "Engineering", "Electronics engineer"),
    Person("cagla.ozturk", "Çağla Öztürk-Işık", "Boston", "Design", "Product designer"),
    Person("ipek.yildiz", "İpek Yıldız", "Bangalore", "Operations", "Quality inspector"),
    Person("greg.tolliver", "Greg Tolliver", "Denver", "Support", "Field technician", roles=("came back",)),
    Person("nisha.ballal", "Nisha Ballal", "Bangalore", "Engineering", "Software engineer", roles=("came back",)),
    Person("walter.prynne", "Walter Prynne", "Boston", "Engineering", "Staff engineer", roles=("left",)),
    Person("lena.dragomir", "Lena Dragomir", "Denver", "Marketing", "Events coordinator", roles=("left",)),
    Person("suhas.kadamba", "Suhas Kadamba", "Bangalore", "Operations", "Production planner", roles=("left",)),
    Person("tobias.wren", "Tobias Wren", "Boston", "Product", "Technical writer", roles=("left",)),
)
DEMO = tuple(person.subject for person in FIXED_USERS[:5])
# The subject and new name of a user who is renamed after sending messages.
RENAMED = ("maria.keller", "Maria Brandt")


def subject_of(name: str) -> str:
    """Derives a subject from a name, such as joerg.hinterhuber."""
    plain = name.replace("ö", "oe").replace("ä", "ae").replace("ü", "ue")
    letters = unicodedata.normalize("NFKD", plain).encode("ascii", "ignore").decode().lower()
    return ".".join(letters.replace("'", "").split())


def generate_people(rng: random.Random) -> dict[str, Person]:
    """Returns all users by subject. Generated users have unique names."""
    people = {person.subject: person for person in FIXED_USERS}
    for town, office in OFFICES.items():
        names = [f"{given} {family}" for given in office.given.split() for family in office.family.split()]
        missing = office.people - sum(person.office == town for person in FIXED_USERS)
        departments = rng.choices(list(DEPARTMENTS), [share for share, _ in DEPARTMENTS.values()], k=missing)
        for name, department in zip(rng.sample(names, missing), departments, strict=True):
            title = rng.choice(DEPARTMENTS[department][1].split("|"))
            # Staff who work at customer sites connect through the DMZ routers.
            zone = "dmz" if title in ("Field technician", "Sales engineer") else "inside"
            people[subject_of(name)] = Person(subject_of(name), name, town, department, title, zone)
    for company, names in OUTSIDE.items():
        for name in names:
            people[subject_of(name)] = Person(subject_of(name), name, "", company, "Partner", "outside")
    return people


def groups_of(people: dict[str, Person]) -> dict[str, list[str]]:
    """Returns the directory's groups: one per department, one per office, and "On call"."""
    groups: dict[str, list[str]] = {}
    for person in people.values():
        if person.zone != "outside":
            groups.setdefault(person.department, []).append(person.subject)
            groups.setdefault(f"{person.office} office", []).append(person.subject)
    groups["On call"] = ["bob", "carol", "ann.smith2", "chen.xiaoming", *groups["IT"][:4]]
    return groups
