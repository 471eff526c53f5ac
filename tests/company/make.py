#!/usr/bin/env -S python3 -B
"""Generates a realistic sample company. Usage: make.py HANSARD DATA [--seed N] [--messages N] [--ready-file FILE]

It has 300 users (in three offices, or external), 200 rooms, 60 DMs and 7,500 messages. Open it with `hansard dev
--data DATA`. DATA/company.json lists its users, rooms and example messages. The same seed gives the same users,
rooms and texts, but ids and timestamps differ. With --ready-file, it fills a new cluster that already runs on DATA.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import random
import sys
import time

import moments
import rules
from attachments import attachments
from dev import Dev, Json
from making import Maker
from people import COMPANY, RENAMED, draw_people
from rooms import BUSY, COMMON, MOMENTS, NAMESAKES, SPLIT, draw_rooms
from script import Room
from staff import Staff

# The default number of messages in the busiest room.
MESSAGES = 5000
HOW_MANY = f"the number of messages in the busiest room, which dominates the run time (default: {MESSAGES})"
# The number of concurrent calls. On two cores, more would only queue.
AT_ONCE = 8


def split(maker: Maker, room: Room) -> None:
    """Waits until the new information barrier has removed the Sales members from an existing room."""
    seq = maker.heads[room.name]
    for who in room.members:
        if maker.staff.people[who].department == "Sales":
            seq = maker.entry(room.owner, room.name, seq, "removed")
            maker.members[room.name].remove(who)
    maker.note("split by a wall", room.name, seq)


def show(maker: Maker, rooms: list[Room]) -> None:
    """Fills these rooms, and then adds an example of each kind of message."""
    for room in rooms:
        maker.fill(room)
    for step in (moments.texts, moments.changes, moments.mentions, moments.files, moments.rules):
        step(maker)


def talk(maker: Maker, rooms: dict[str, Room], pool: concurrent.futures.Executor) -> None:
    """Fills all rooms concurrently. Each room's steps are sequential, so the largest rooms start first."""
    shown = [rooms.pop(MOMENTS), rooms.pop(NAMESAKES)]
    order = sorted(rooms.values(), key=lambda room: -room.messages)
    talks = [pool.submit(maker.fill, order[0]), pool.submit(show, maker, shown)]
    talks += [pool.submit(maker.fill, room) for room in order[1:]]
    for done in concurrent.futures.as_completed(talks):
        done.result()


def fill(dev: Dev, seed: int, messages: int) -> Json:
    """Generates the company in the cluster, and returns the content of company.json."""
    rng = random.Random(seed)
    people = draw_people(rng)
    rooms = draw_rooms(rng, people, messages)
    pool = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
    try:
        staff = Staff(dev, people, pool)
        staff.arrive()
        staff.take_roles()
        maker = Maker(staff, attachments(rng))
        maker.open(rooms[COMMON])
        maker.fill(rooms[SPLIT])
        rules.put_up_book(maker, COMMON)
        staff.part_zones()
        rules.allow_contacts(maker)
        rules.open_case(maker)
        parted = pool.submit(split, maker, rooms[SPLIT])
        talk(maker, {name: room for name, room in rooms.items() if name != SPLIT}, pool)
        parted.result()
        staff.move_on()
        moments.endings(maker)
        moments.absences(maker)
    except BaseException:
        dev.has_failed = True
        raise
    finally:
        pool.shutdown(cancel_futures=True)
    return {"company": COMPANY, "seed": seed, "busiest": {"room": BUSY, "messages": messages}} | told(maker, rooms)


def told(maker: Maker, rooms: dict[str, Room]) -> Json:
    """Returns the users, groups, rooms and examples for company.json. Users are keyed by their subjects."""
    staff = maker.staff
    names = {who: person.name for who, person in staff.people.items()} | dict([RENAMED])
    return {
        "people": {
            who: {
                "id": staff.ids[who],
                "name": names[who],
                "user_name": person.user_name,
                "office": person.office,
                "zone": person.zone,
                "department": person.department,
                "title": person.title,
                "roles": person.roles,
            }
            for who, person in staff.people.items()
        },
        "bots": {who: staff.ids[who] for who in staff.ids if who not in staff.people},
        "groups": staff.groups,
        "rooms": {
            name: {
                "id": id,
                "kind": rooms[name].kind,
                "members": maker.members[name],
                "head": maker.heads[name],
            }
            for name, id in sorted(maker.ids.items())
        },
        "special": dict(sorted(maker.special.items())),
    }


def make(
    hansard: pathlib.Path, data: pathlib.Path, seed: int, messages: int, ready: pathlib.Path | None = None
) -> Json:
    if (data / "company.json").exists() or ready is None and (data / "dev").exists():
        raise SystemExit(
            f"make.py: {data} already contains a cluster: choose a new folder, or delete it"
        )
    with Dev(hansard, data, ready) as dev:
        company = fill(dev, seed, messages)
    (data / "company.json").write_text(json.dumps(company, ensure_ascii=False, indent=1) + "\n")
    return company


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("hansard", type=pathlib.Path, help="the hansard binary")
    parser.add_argument("data", type=pathlib.Path, help="the data directory to create")
    parser.add_argument("--seed", type=int, default=1, help="the random seed (default: 1)")
    parser.add_argument("--messages", type=int, default=MESSAGES, help=HOW_MANY)
    parser.add_argument(
        "--ready-file", type=pathlib.Path, help="the ready file of a new cluster on DATA; the cluster keeps running"
    )
    asked = parser.parse_args()
    began = time.monotonic()
    company = make(asked.hansard, asked.data, asked.seed, asked.messages, asked.ready_file)
    used = os.times()
    print(
        f"{company['company']}: {len(company['people'])} people and {len(company['rooms'])} rooms in {asked.data}, "
        f"made in {time.monotonic() - began:.0f} s and {sum(used[:4]):.0f} s of CPU",
        file=sys.stderr,
    )


if __name__ == "__main__":
    main()
