#!/usr/bin/env python3
"""Runs each user-content field against each guard on a real cluster. See docs/contribute/integration-tests.md."""

import argparse
import collections
import concurrent.futures
import contextlib
import datetime
import hashlib
import json
import pathlib
import socketserver
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

import fields
from cluster import FORMATS, GUEST, HOOK_HOST, TIMEOUT_SECONDS, VIRUS, Cluster, Export, Json, Refused, Scanner, wait
from drivers import COLLEAGUE, DRIVERS, TRADER, Medium, Sample, unique
from forget import BotOwner, withhold_room
from hook_mentions import check_hook_mentions, check_imported_id
from identifiers import AccountNames, check_direct_message, check_mentions
from imports import ImportedFile, ImportedHistory
from indirect import IndirectContent
from profiles import HELD_USER, Pictures

OFFICER, APPROVER, AUDITOR = "alice", "approver", "auditor"
AUDIT_ACCESS = {"case": "matrix", "reason": "test"}
ALL_FORMATS = "--format=eml,html,rsmf"

TEXT_ONLY = dict.fromkeys((Medium.FILE, Medium.PICTURE), "content rules and search do not inspect files or pictures")
NO_TEXT = {Medium.TEXT: "the field is not a file or picture"}
# Each guard, with the reasons why it does not apply to some media.
GUARDS: dict[str, dict[Medium, str]] = {
    "barrier": {},
    "zone": {},
    "rule for guests": {},
    "content rule: refuse": TEXT_ONLY,
    "content rule: ask": TEXT_ONLY,
    "content rule: hold": TEXT_ONLY,
    "file rule": NO_TEXT,
    "scanning": NO_TEXT | {Medium.PICTURE: "the router discards the upload and stores a new encoding (ADR 39)"},
    "review": TEXT_ONLY,
    "audit search": TEXT_ONLY,
    "subject access": {},
    **{name: {} for name in FORMATS},
    "erasure": {},
    "erasure after replacement": {},
    "retention": {},
    "legal hold": {},
}
ERASURES = ("erasure", "erasure after replacement")

POLICY = """
outside_talks_to = ["sales", "nofiles", "staff"]
approval = { by = ["staff", "trading"], days = 1 }
guests = { invited_by = ["staff"], url = "https://partners.example.com" }
wall = [{ name = "Barrier", between = ["research"], and = ["trading"] }]
files = [{ name = "No files", from = ["nofiles"] }, { name = "No files to guests", from = ["sales"], to = ["outside"] }]
content = [
    { name = "Refuse", words = ["refuse*"], answer = "refuse" },
    { name = "Ask", words = ["confirm*"], answer = "ask" },
    { name = "Hold", words = ["withhold*"], answer = "hold" },
    { name = "Log", words = ["flagged*"], answer = "log" },
    { name = "Guests", words = ["internal*"], between = ["inside"], and = ["outside"], answer = "refuse" },
]
"""


def author(team: str, field: str) -> str:
    """Each team has one user for each field, so that fields do not affect each other."""
    return f"{team}{list(DRIVERS).index(field)}"


def exemption(guard: str, field: str) -> str | None:
    """Returns the reason why a guard does not apply to a field, if any."""
    if guard == "review" and DRIVERS[field].is_private:
        return "no other user reads the value, and a message that is sent from it is reviewed"
    return GUARDS[guard].get(DRIVERS[field].medium)


class Matrix:
    def __init__(self, cluster: Cluster, selected: list[str], expiry_seconds: float) -> None:
        self.cluster, self.fields, self.expiry_seconds = cluster, selected, expiry_seconds
        self.samples: dict[tuple[str, str], Sample] = {}
        # The failures of each cell that has run, by guard and field.
        self.cells: dict[tuple[str, str], list[str]] = {}
        self.invalid_exports: list[str] = []

    def each(self, guard: str, step: Callable[[str], Any]) -> None:
        """Runs a step for all fields to which a guard applies, and records its failures."""

        def run(field: str) -> None:
            failures = self.cells.setdefault((guard, field), [])
            try:
                step(field)
            except (AssertionError, Refused) as error:
                failures.append(str(error))
            except (LookupError, ValueError) as error:
                failures.append(f"unexpected response: {error!r}")

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(run, [field for field in self.fields if not exemption(guard, field)]))

    def expect(self, guard: str, predicate: Callable[[Sample], Any], failure: str) -> None:
        def step(field: str) -> None:
            assert (guard, field) in self.samples, "the value was not written"
            assert predicate(self.samples[guard, field]), failure

        self.each(guard, step)

    def publish(self, team: str, field: str, prefix: str = "", readers: tuple[str, ...] = ()) -> Sample:
        """Writes a value, and checks that its audience can read it. This is the positive control of every cell."""
        sample = Sample(self.cluster, field, author(team, field), prefix, readers).write()
        assert sample.is_visible_to(sample.intended_reader()), "control: the intended reader cannot read the value"
        assert not (sample.driver.is_private and sample.is_visible_to(COLLEAGUE)), "a colleague reads a private value"
        return sample

    def prepare(self, guard: str, team: str, prefix: str = "", replace: bool = False) -> None:
        def step(field: str) -> None:
            sample = self.samples[guard, field] = self.publish(team, field, prefix)
            if replace:
                sample.replace()

        self.each(guard, step)

    def approve(self, method: str, **body: Any) -> None:
        self.cluster.call(APPROVER, "ConfirmAct", id=self.cluster.call(OFFICER, method, **body)["act"]["id"])

    def export(self, *options: str) -> Export:
        export = self.cluster.export(*options)
        try:
            self.cluster.command("audit", "verify", export.folder)
        except Refused as refused:
            self.invalid_exports.append(str(refused))
        return export

    def ids(self, team: str) -> list[str]:
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            return list(pool.map(self.cluster.id, [author(team, field) for field in self.fields]))

    def set_up(self) -> None:
        cluster = self.cluster
        token = cluster.command("token", "issue", "--subject", APPROVER, "--role=operator", "--data", cluster.data)
        cluster.set_token(APPROVER, token)
        segments = {team: self.ids(team) for team in ("research", "sales", "nofiles")}
        self.account_names = AccountNames(cluster, OFFICER)
        segments["research"].append(self.account_names.invited)
        segments["trading"] = [cluster.id(TRADER)]
        segments["staff"] = [cluster.id(COLLEAGUE), cluster.id("bob"), *self.ids("staff")]
        guest = cluster.id(GUEST)
        tables = "".join(f"segments.{name}.people = {json.dumps(ids)}\n" for name, ids in segments.items())
        self.approve("ProposePolicy", text=f'{POLICY}{tables}webhook_targets = [{{ host = "{HOOK_HOST}" }}]')
        cluster.call(OFFICER, "SetPersonZone", person=guest, zone="ZONE_OUTSIDE")
        cluster.call(OFFICER, "SaveCase", number=AUDIT_ACCESS["case"], title="Governance matrix")
        ends = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)).isoformat()
        everything = {"from": "2000-01-01T00:00:00Z"}
        self.approve("AskScope", case=AUDIT_ACCESS["case"], auditor=cluster.id(AUDITOR), extent=everything, ends=ends)
        held = {"people": [*self.ids("held"), cluster.id(HELD_USER)]}
        self.hold = cluster.call(OFFICER, "PlaceHold", **AUDIT_ACCESS, extent=held)["hold"]
        cluster.settle()

    def write_records(self) -> None:
        self.pictures = Pictures(self.cluster, OFFICER)
        self.indirect = IndirectContent(self.cluster)
        # Expiry proceeds from the oldest entry, so it passes the held values before those that must expire.
        self.prepare("legal hold", "held", replace=True)
        # A hold keeps every emoji of its period, so the period must end before the erasable values are written.
        until = datetime.datetime.now(datetime.UTC).isoformat()
        self.cluster.call(OFFICER, "PlaceHold", **AUDIT_ACCESS, extent=self.hold["extent"] | {"until": until})
        self.approve("LiftHold", id=self.hold["id"])
        self.prepare("retention", "writer", replace=True)
        self.prepare("erasure after replacement", "erased", replace=True)
        self.prepare("erasure", "erased")
        self.prepare("review", "writer", "flagged")
        for guard in ("audit search", *FORMATS):
            self.prepare(guard, "writer")

    def is_found(self, sample: Sample) -> bool:
        return sample.is_readable_in(str(self.search(sample.marker).get("hits")).encode())

    def search(self, text: str) -> Json:
        # Queries are logged and exported, so they must not contain a complete marker.
        return self.cluster.call(AUDITOR, "SearchRecord", look=AUDIT_ACCESS, search={"text": f"{text[:-2]}*"})

    def wait_for_index(self) -> None:
        now = datetime.datetime.now(datetime.UTC)

        def is_current() -> bool:
            until = self.search("nothing").get("searchedUntil")
            return until and datetime.datetime.fromisoformat(until) >= now

        wait("the search index", is_current, pause=0.2)

    def expect_exported(self, guard: str, export: Export, name: str) -> None:
        def is_exported(sample: Sample) -> bool:
            if name == "html" and sample.driver.medium is Medium.FILE:
                # A page identifies an attachment by its hash, and does not embed it.
                return hashlib.sha256(sample.value).hexdigest().encode() in export.formats[name]
            return sample.is_readable_in(export.formats[name])

        self.expect(guard, is_exported, f"not readable in the {name} export")

    def records(self) -> None:
        queue = str(self.cluster.pages(AUDITOR, "ListReviews", "items", look=AUDIT_ACCESS)).encode()
        self.expect("review", lambda sample: sample.is_readable_in(queue), "not in the review queue")
        self.wait_for_index()
        self.expect("audit search", self.is_found, "not found")
        export = self.export(ALL_FORMATS)
        self.pictures.check(export)
        for name in FORMATS:
            self.expect_exported(name, export, name)
        for guard in (*ERASURES, "retention"):
            self.expect(guard, lambda sample: sample.has_trace_in(export.everything), "control: never exported")

    def subject_access(self) -> None:
        def write(field: str) -> None:
            self.samples["subject access", field] = Sample(self.cluster, field, "subject").write()

        self.each("subject access", write)
        export = self.export(f"--person={self.cluster.id('subject')}", "--format=html")
        for name in ("jsonl", "html"):
            self.expect_exported("subject access", export, name)

    def forget(self, sample: Sample) -> bool:
        """Whether `audit forget` reports that it erased everything."""
        try:
            self.cluster.command("audit", "forget", sample.writer(), "--ground=GDPR 17", caller=OFFICER)
        except Refused as refused:
            if not str(refused).startswith("hansard audit forget: 3 "):
                raise
            return False
        return True

    def expect_searchable(self, guard: str) -> None:
        self.expect(
            guard,
            lambda sample: sample.driver.medium in TEXT_ONLY or self.is_found(sample),
            "control: never searchable",
        )

    def expect_gone(self, guard: str, export: Export) -> None:
        self.expect(
            guard, lambda sample: not sample.is_visible_to(sample.intended_reader()), "still in a history or a list"
        )
        self.expect(guard, lambda sample: not self.search(sample.marker).get("hits"), "still found by search")
        self.expect(guard, lambda sample: not sample.has_trace_in(export.everything), "still in a new export")

    def is_queued(self, text: str) -> bool:
        return text in str(self.cluster.pages(AUDITOR, "ListReviews", "items", look=AUDIT_ACCESS))

    def erasure(self) -> None:
        owner = BotOwner(self.cluster)
        assert self.is_queued(owner.room_name), "control: the room is not in the review queue"
        owner.forget(OFFICER)
        assert not self.is_queued(owner.room_name), "an erased user's room is still in the review queue"
        for guard in ERASURES:
            self.expect_searchable(guard)
        self.expect("erasure", self.forget, "`audit forget` reports that it kept content")
        # Both samples of a field have the same author, but each webhook has its own bot.
        self.expect(
            "erasure after replacement",
            lambda sample: not sample.driver.is_posted_by_bot or self.forget(sample),
            "`audit forget` reports that it kept content",
        )
        self.expect("legal hold", lambda sample: not self.forget(sample), "`audit forget` does not report the hold")
        self.wait_for_index()
        export = self.export(ALL_FORMATS)
        for guard in ERASURES:
            self.expect_gone(guard, export)
        assert owner.marker.encode() not in export.everything, "a bot's name or a private text is still exported"
        self.expect("legal hold", lambda sample: sample.is_readable_in(export.formats["jsonl"]), "lost by erasure")

    def separated(self, guard: str, reader: str) -> None:
        self.prepare(guard, "research")
        self.expect(guard, lambda sample: not self.join(sample, reader), f"the {reader} can join the room")
        self.expect(guard, lambda sample: not sample.is_visible_to(reader), f"the {reader} reads it")

    def join(self, sample: Sample, user: str) -> bool:
        return bool(sample.room) and "commit" in self.cluster.attempt(user, "JoinRoom", room=sample.room)

    def barrier(self) -> None:
        def is_hidden(sample: Sample) -> bool:
            return not sample.is_visible_to(TRADER)

        self.separated("barrier", TRADER)
        # Without its author, a room opens to the other side. A new policy version makes nodes notice that at once.
        self.expect("barrier", lambda sample: not sample.room or sample.leave_room(), "the author cannot leave")
        self.approve("ProposePolicy", text=self.cluster.call(OFFICER, "GetPolicy")["text"].replace("Barrier", "New"))
        for room in [sample.room for (guard, _), sample in self.samples.items() if guard == "barrier" and sample.room]:
            wait("a room to open", lambda room=room: "room" in self.cluster.attempt(TRADER, "GetRoom", room=room))
        self.expect("barrier", is_hidden, "the trader reads it after the author has left")
        self.expect(
            "barrier", lambda sample: not sample.room or self.join(sample, TRADER), "control: the trader cannot join"
        )
        self.expect("barrier", is_hidden, "the trader reads it after joining")

    def rule_for_guests(self, field: str) -> None:
        control = self.publish("staff", field, readers=(GUEST,))
        assert control.is_visible_to(GUEST) == control.driver.reaches_guests, "control: wrong visibility to guests"
        is_text = control.driver.medium is Medium.TEXT
        team, prefix = ("staff", "internal") if is_text else ("sales", "")
        sample = Sample(self.cluster, field, author(team, field), prefix, (GUEST,))
        try:
            sample.write()
        except Refused as refused:
            assert refused.reason == ("CONTENT_REFUSED" if is_text else "FILE_BARRED"), refused
        assert not sample.is_visible_to(GUEST), "the guest reads it"

    def blocked(self, guard: str, team: str, prefix: str, *reasons: str) -> None:
        def step(field: str) -> None:
            self.publish("staff", field)
            sample = Sample(self.cluster, field, author(team, field), prefix)
            try:
                sample.write()
            except Refused as refused:
                assert refused.reason in reasons, refused
            else:
                assert not reasons, "accepted"
            assert not sample.is_visible_to(sample.intended_reader()), "the intended reader reads it"

        self.each(guard, step)

    def policy(self) -> None:
        self.barrier()
        self.separated("zone", GUEST)
        self.each("rule for guests", self.rule_for_guests)
        self.blocked("content rule: refuse", "staff", "refuse", "CONTENT_REFUSED")
        self.blocked("content rule: ask", "staff", "confirm", "CONFIRM", "CONTENT_REFUSED")
        self.blocked("content rule: hold", "staff", "withhold", "HELD_FOR_REVIEW", "CONTENT_REFUSED")
        self.blocked("file rule", "nofiles", "", "FILE_BARRED")
        self.blocked("scanning", "staff", VIRUS)

    def identifiers(self) -> None:
        check_mentions(self.cluster)
        check_hook_mentions(self.cluster, author("research", self.fields[0]))
        check_direct_message(self.cluster, author("research", self.fields[0]))
        self.account_names.check_barrier()
        self.account_names.invite(OFFICER, COLLEAGUE)
        self.wait_for_index()
        for name, user in self.account_names.authors.items():
            hits = str(self.search(name).get("hits"))
            assert name in hits and user in hits, f"{name} is not in the profile history of {user}: {hits}"

    def imports(self) -> None:
        history = ImportedHistory(self.cluster, OFFICER, APPROVER)
        history.check_barrier(author("research", self.fields[0]))
        history.check_files(author("nofiles", self.fields[0]))
        # Expiry proceeds from the oldest entry, so it passes the held file first.
        self.held_file = ImportedFile(history, self.cluster.id(HELD_USER))
        self.expiring_file = ImportedFile(history, self.cluster.id("bob"))
        assert self.expiring_file.is_exported_in(self.cluster.export()), "control: an imported file is not exported"
        check_imported_id(history)
        assert self.is_queued(history.edit), "an imported text that a rule logs is not in the review queue"
        self.wait_for_index()
        assert self.search(history.text).get("hits"), "search misses an imported text"
        history.check_exports(self.export)
        history.check_erasure(self.export)
        self.wait_for_index()
        assert not self.search(history.text).get("hits"), "search finds an imported text after its erasure"

    def retention(self) -> None:
        """Runs last, because the rule applies to everything."""
        self.expect_searchable("retention")
        withheld = withhold_room(self.cluster, COLLEAGUE)
        # The title is older than the replaced office, so expiry has passed it once the office is gone.
        title, office = unique(), unique()
        for change in ({"title": title}, {"office": office}, {"office": "Denver"}):
            self.cluster.call(COLLEAGUE, "SetProfile", **change)
        self.approve("SetRetention", retention={"everything": True, "keep": "1s"})
        samples = [sample for (guard, _), sample in self.samples.items() if guard == "retention"]

        def have_expired() -> bool:
            data = self.cluster.export().everything
            others = office.encode(), self.expiring_file.content
            return not any(other in data for other in others) and not any(each.has_trace_in(data) for each in samples)

        # The checks below name the fields that did not expire.
        with contextlib.suppress(TimeoutError):
            wait("expiry", have_expired, self.expiry_seconds, pause=2)
        self.wait_for_index()
        export = self.export(ALL_FORMATS)
        self.expect_gone("retention", export)
        wait("the expiry of a withheld room", lambda: not self.is_queued(withheld), self.expiry_seconds, pause=1)
        assert self.search(title).get("hits"), "search misses a profile value that is in use"
        assert not self.search(office).get("hits"), "a replaced profile value did not expire"
        self.expect("legal hold", lambda sample: sample.is_readable_in(export.formats["jsonl"]), "lost by expiry")
        assert not self.expiring_file.has_trace_in(export), "an imported file did not expire"
        assert self.held_file.is_exported_in(export), "a held imported file was lost by expiry"
        self.indirect.check(OFFICER, self.export)

    def run(self) -> None:
        steps = self.set_up, self.write_records, self.subject_access, self.records, self.erasure, self.policy
        for step in (*steps, self.identifiers, self.imports, self.retention):
            start = time.monotonic()
            step()
            print(f"{step.__name__}: {time.monotonic() - start:.1f} s", flush=True)

    def report(self) -> bool:
        inapplicable, failed = collections.defaultdict(list), []
        for field in self.fields:
            for guard in GUARDS:
                if reason := exemption(guard, field):
                    inapplicable[guard, reason].append(field)
                elif failures := self.cells.get((guard, field), ["did not run"]):
                    failed.append(f"{field} / {guard}: {'; '.join(dict.fromkeys(failures))}")
        for (guard, reason), names in inapplicable.items():
            print(f"inapplicable: {guard}, because {reason}: {', '.join(names)}")
        for failure in failed + self.invalid_exports:
            print(f"FAILED {failure}")
        total, skipped = len(self.fields) * len(GUARDS), sum(map(len, inapplicable.values()))
        print(
            f"{len(self.fields)} fields x {len(GUARDS)} guards = {total} cells: "
            f"{total - skipped - len(failed)} passed, {len(failed)} failed, {skipped} inapplicable"
        )
        return not failed and not self.invalid_exports


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path, help="the binary to test")
    parser.add_argument("--only", default="", help="test only the fields whose names contain this text")
    parser.add_argument("--data", type=pathlib.Path, help="keep the data, logs and exports in this new directory")
    parser.add_argument("--expiry-seconds", type=float, default=TIMEOUT_SECONDS, help="the longest wait for retention")
    arguments = parser.parse_args()
    fields.check()
    selected = [field for field in DRIVERS if arguments.only in field]
    if not selected:
        parser.error("--only matches no field")
    with contextlib.ExitStack() as stack:
        data = arguments.data or pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        scanner = stack.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Scanner))
        threading.Thread(target=scanner.serve_forever, daemon=True).start()
        stack.callback(scanner.shutdown)
        cluster = stack.enter_context(Cluster(arguments.hansard, data, scanner.server_address[1]))
        matrix = Matrix(cluster, selected, arguments.expiry_seconds)
        try:
            matrix.run()
        except BaseException:
            print("The run stopped early. These cells had failed:")
            for (guard, field), failures in matrix.cells.items():
                if failures:
                    print(f"FAILED {field} / {guard}: {failures[0]}")
            raise
    sys.exit(0 if matrix.report() else 1)


if __name__ == "__main__":
    main()
