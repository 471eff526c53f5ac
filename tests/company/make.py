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

import example_messages
import rules
from attachments import attachments
from dev import Dev, Json
from executor import Maker
from people import COMPANY, RENAMED, generate_people
from plan import Room
from rooms import BUSY, COMMON, EXAMPLES, NAMESAKES, SPLIT, generate_rooms
from staff import Staff

# The default number of messages in the busiest room.
MESSAGES = 5000
MESSAGES_HELP = f"the number of messages in the busiest room, which dominates the run time (default: {MESSAGES})"
# The number of concurrent calls. On two cores, more would only queue.
CONCURRENCY = 8


def wait_for_barrier(maker: Maker, room: Room) -> None:
    """Waits until the new information barrier has removed the Sales members from an existing room."""
    seq = maker.heads[room.name]
    for subject in room.members:
        if maker.staff.people[subject].department == "Sales":
            seq = maker.wait_for_entry(room.owner, room.name, seq, "removed")
            maker.members[room.name].remove(subject)
    maker.note("split by a barrier", room.name, seq)


def add_examples(maker: Maker, rooms: list[Room]) -> None:
    """Fills these rooms, and then adds an example of each kind of message."""
    for room in rooms:
        maker.fill(room)
    for step in (
        example_messages.texts,
        example_messages.changes,
        example_messages.mentions,
        example_messages.files,
        example_messages.content_rules,
    ):
        step(maker)


def fill_rooms(maker: Maker, rooms: dict[str, Room], pool: concurrent.futures.Executor) -> None:
    """Fills all rooms concurrently. Each room's steps are sequential, so the largest rooms start first."""
    example_rooms = [rooms.pop(EXAMPLES), rooms.pop(NAMESAKES)]
    order = sorted(rooms.values(), key=lambda room: -room.messages)
    futures = [pool.submit(maker.fill, order[0]), pool.submit(add_examples, maker, example_rooms)]
    futures += [pool.submit(maker.fill, room) for room in order[1:]]
    for future in concurrent.futures.as_completed(futures):
        future.result()


def fill(dev: Dev, seed: int, messages: int) -> Json:
    """Generates the company in the cluster, and returns the content of company.json."""
    rng = random.Random(seed)
    people = generate_people(rng)
    rooms = generate_rooms(rng, people, messages)
    pool = concurrent.futures.ThreadPoolExecutor(CONCURRENCY)
    try:
        staff = Staff(dev, people, pool)
        staff.provision()
        staff.assign_roles()
        maker = Maker(staff, attachments(rng))
        maker.open(rooms[COMMON])
        maker.fill(rooms[SPLIT])
        rules.activate_policy(maker, COMMON)
        staff.assign_zones()
        rules.allow_contacts(maker)
        rules.open_case(maker)
        barrier_applied = pool.submit(wait_for_barrier, maker, rooms[SPLIT])
        fill_rooms(maker, {name: room for name, room in rooms.items() if name != SPLIT}, pool)
        barrier_applied.result()
        staff.apply_turnover()
        example_messages.room_lifecycle(maker)
        example_messages.absences(maker)
    except BaseException:
        dev.has_failed = True
        raise
    finally:
        pool.shutdown(cancel_futures=True)
    return {"company": COMPANY, "seed": seed, "busiest": {"room": BUSY, "messages": messages}} | manifest(maker, rooms)


def manifest(maker: Maker, rooms: dict[str, Room]) -> Json:
    """Returns the users, groups, rooms and examples for company.json. Users are keyed by their subjects."""
    staff = maker.staff
    names = {subject: person.name for subject, person in staff.people.items()} | dict([RENAMED])
    return {
        "people": {
            subject: {
                "id": staff.ids[subject],
                "name": names[subject],
                "user_name": person.user_name,
                "office": person.office,
                "zone": person.zone,
                "department": person.department,
                "title": person.title,
                "roles": person.roles,
            }
            for subject, person in staff.people.items()
        },
        "bots": {subject: staff.ids[subject] for subject in staff.ids if subject not in staff.people},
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
        raise SystemExit(f"make.py: {data} already contains a cluster: choose a new folder, or delete it")
    with Dev(hansard, data, ready) as dev:
        company = fill(dev, seed, messages)
    (data / "company.json").write_text(json.dumps(company, ensure_ascii=False, indent=1) + "\n")
    return company


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("hansard", type=pathlib.Path, help="the hansard binary")
    parser.add_argument("data", type=pathlib.Path, help="the data directory to create")
    parser.add_argument("--seed", type=int, default=1, help="the random seed (default: 1)")
    parser.add_argument("--messages", type=int, default=MESSAGES, help=MESSAGES_HELP)
    parser.add_argument(
        "--ready-file", type=pathlib.Path, help="the ready file of a new cluster on DATA; the cluster keeps running"
    )
    options = parser.parse_args()
    start = time.monotonic()
    company = make(options.hansard, options.data, options.seed, options.messages, options.ready_file)
    cpu_times = os.times()
    print(
        f"{company['company']}: {len(company['people'])} people and {len(company['rooms'])} rooms in {options.data}, "
        f"made in {time.monotonic() - start:.0f} s and {sum(cpu_times[:4]):.0f} s of CPU",
        file=sys.stderr,
    )


if __name__ == "__main__":
    main()
