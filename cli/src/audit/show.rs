//! Prints the results of `hansard audit` commands, as tables or as JSON.

use anyhow::Result;
use hansard_client::v1::{
    Acceptance, Act, AuditScope, Case, CollectedMessage, Collection, ContentState, DecideReviewResponse,
    EraseMessagesResponse, Event, Extent, Hold, KeepAtLeast, KeepLess, LeastTime, ListTalkResponse, Notice, RecordDeed,
    RecordHit, Retention, ScopeState, ScopedRoom, TalkEntry, least_time::Of as LeastOf, retention::Of,
};
use hansard_client::{Client, Message, Name};
use hansard_domain::limits::ENTRY_BASE;
use prost_types::{Duration, Timestamp};

use crate::connect::ConnectArgs;
use crate::exit::Exit;
use crate::lookup::people::{NameCache, is_id};
use crate::output::{Output, print, render};

/// Identical audit events within this many seconds count as one audited access, which each shard recorded separately.
const SAME_ACCESS_WINDOW_S: u64 = 10;

pub(super) struct Printer<'a> {
    client: &'a Client,
    json: bool,
}

pub(super) fn time(at: Option<&Timestamp>) -> String {
    at.map_or_else(String::new, |at| render::zoned_time(at.seconds))
}

fn format_period(keep: Option<&Duration>) -> String {
    match keep.map_or(0, |keep| keep.seconds) {
        0 => "indefinitely".to_owned(),
        seconds if seconds % 86_400 == 0 => format!("{} days", seconds / 86_400),
        seconds => format!("{seconds} s"),
    }
}

/// Describes an approval request to shorten a retention period.
pub(crate) fn describe_keep_less(request: &KeepLess) -> String {
    let target = match (request.of.as_str(), request.group) {
        ("", _) => "everything".to_owned(),
        (room, false) => format!("room {room}"),
        (group, true) => format!("group {group}"),
    };
    format!(
        "{target}, {}",
        request
            .keep
            .as_ref()
            .map_or_else(|| "the next matching rule applies".to_owned(), |keep| format_period(Some(keep)))
    )
}

/// Describes an approval request to change a minimum retention period.
pub(crate) fn describe_keep_at_least(request: &KeepAtLeast) -> String {
    let target = if request.group { "group" } else { "room" };
    let strict = if request.strict { ", strict (irreversible)" } else { "" };
    format!(
        "{target} {}, {}{strict}",
        request.of,
        request.keep.as_ref().map_or_else(|| "no rule".to_owned(), |keep| format_period(Some(keep)))
    )
}

pub(super) fn seqs(seqs: &[u64]) -> String {
    let name = |seq: &u64| {
        seq.checked_sub(ENTRY_BASE).map_or_else(|| seq.to_string(), |index| format!("audit log entry {index}"))
    };
    seqs.iter().map(name).collect::<Vec<_>>().join(", ")
}

/// Formats an entry for auditors, who can see the text of a deleted message.
fn entry_line(event: &Event, state: ContentState, sender: &str, person: &str) -> String {
    let import = event.imported.as_ref().filter(|_| event.kind != "imported").map_or_else(String::new, |claim| {
        format!(" [import {}, recorded {}]", claim.import_number, time(event.time.as_ref()))
    });
    let line = |event: &Event| render::event_at(event, render::zoned_time, sender, person) + &import;
    if event.kind == "room_created" && !event.topic.is_empty() {
        return format!("{} (topic: {})", line(event), render::printable(&event.topic));
    }
    if state != ContentState::Redacted || event.text.is_empty() {
        return line(event);
    }
    // Here `changed_by_seq` is the deletion, which must not be shown as an edit.
    format!("{} (deleted)", line(&Event { changed_by_seq: 0, ..event.clone() }))
}

/// Returns the author of an entry's text. A room name or topic that the cluster repeated has no sender, so its author
/// is in `person`.
fn author(event: &Event) -> &str {
    if event.sender.is_empty() && matches!(&*event.kind, "renamed" | "topic") { &event.person } else { &event.sender }
}

/// Joins all user-written text in an entry.
fn user_text(event: &Event) -> String {
    let texts = [&event.text, &event.name, &event.topic, &event.reason, &event.reaction];
    texts.into_iter().map(String::as_str).filter(|text| !text.is_empty()).collect::<Vec<_>>().join(" · ")
}

/// Prefixes the text with the entry's kind, unless the entry is a message.
fn labelled(event: &Event, text: String) -> String {
    match event.kind.as_str() {
        "draft" => format!("[draft, never sent] {text}"),
        kind if event.text.is_empty() => format!("[{kind}] {text}"),
        _ => text,
    }
}

impl<'a> Printer<'a> {
    pub(super) fn new(client: &'a Client, options: &ConnectArgs) -> Self {
        Self { client, json: options.output == Output::Json }
    }

    /// Prints the items as JSON or as a table. `people` returns the user ids in an item, whose names are fetched for
    /// `row`.
    pub(super) async fn list<T: Message + Name>(
        &self,
        items: Vec<T>,
        headers: &[&str],
        people: impl Fn(&T) -> Vec<String>,
        row: impl Fn(&T, &NameCache) -> Vec<String>,
    ) -> Result<()> {
        if self.json {
            return items.iter().try_for_each(render::message);
        }
        let mut names = NameCache::default();
        let ids: Vec<String> = items.iter().flat_map(people).collect();
        names.fetch(self.client, ids.iter().map(String::as_str)).await;
        render::table(headers, items.iter().map(|item| row(item, &names)))
    }

    /// Prints the state of an approval request, or `done` if the change needed no approval.
    pub(super) fn approval(&self, approval: Option<Act>) -> Result<()> {
        match approval {
            Some(approval) if self.json => render::message(&approval),
            Some(approval) if approval.ended.is_some() => {
                print::line(&format!("request {} has taken effect", approval.id))
            }
            Some(approval) => print::line(&format!(
                "request {0} is awaiting approval. Another records officer or operator must run: hansard audit \
                 confirm {0}",
                approval.id
            )),
            None if self.json => print::line("{}"),
            None => print::line("done"),
        }
    }

    pub(super) async fn cases(&self, cases: Vec<Case>) -> Result<()> {
        let row = |case: &Case, names: &NameCache| {
            let people = case.people.iter().map(|id| names.show(id)).collect::<Vec<_>>().join(", ");
            let closed = time(case.closed.as_ref());
            vec![case.number.clone(), case.title.clone(), people, time(case.opened.as_ref()), closed]
        };
        let headers = ["case", "title", "auditors", "opened", "closed"];
        self.list(cases, &headers, |case| case.people.clone(), row).await
    }

    pub(super) async fn scopes(&self, scopes: Vec<AuditScope>) -> Result<()> {
        let row = |scope: &AuditScope, names: &NameCache| {
            let state = match scope.state() {
                ScopeState::Asked => "pending",
                ScopeState::Given => "granted",
                ScopeState::Ended => "ended",
                ScopeState::Unspecified => "",
            };
            let extent = scope.extent.as_ref().map(|extent| describe_extent(extent, names)).unwrap_or_default();
            let (auditor, ends) = (names.show(&scope.auditor).to_owned(), time(scope.ends.as_ref()));
            let purpose = match (scope.reviews_alone, scope.exports_direct) {
                _ if scope.figures_alone => "anonymous statistics",
                (true, _) => "review queue only",
                (false, true) => "reading, export of direct messages",
                (false, false) => "reading",
            };
            vec![scope.id.clone(), scope.case.clone(), auditor, extent, ends, state.to_owned(), purpose.to_owned()]
        };
        let people = |scope: &AuditScope| {
            let named = scope.extent.iter().flat_map(|extent| extent.people.clone());
            named.chain([scope.auditor.clone()]).collect()
        };
        self.list(scopes, &["scope", "case", "auditor", "covers", "until", "state", "allows"], people, row).await
    }

    pub(super) async fn holds(&self, holds: Vec<Hold>) -> Result<()> {
        let row = |hold: &Hold, names: &NameCache| {
            let extent = hold.extent.as_ref().map(|extent| describe_extent(extent, names)).unwrap_or_default();
            let (placed, lifted) = (time(hold.placed.as_ref()), time(hold.lifted.as_ref()));
            vec![hold.id.clone(), hold.case.clone(), hold.reason.clone(), extent, placed, lifted]
        };
        let people = |hold: &Hold| hold.extent.iter().flat_map(|extent| extent.people.clone()).collect();
        self.list(holds, &["hold", "case", "reason", "covers", "placed", "lifted"], people, row).await
    }

    pub(super) async fn rooms(&self, rooms: Vec<ScopedRoom>) -> Result<()> {
        let row = |room: &ScopedRoom, names: &NameCache| {
            let pair = room.pair.iter().map(|id| names.show(id)).collect::<Vec<_>>().join(" and ");
            let name = if pair.is_empty() { room.name.clone() } else { pair };
            let visibility = render::visibility(room.visibility).to_owned();
            vec![
                room.room.clone(),
                name,
                visibility,
                if room.members == 0 { String::new() } else { room.members.to_string() },
                time(room.created.as_ref()),
            ]
        };
        let headers = ["room", "name", "visibility", "members", "created"];
        self.list(rooms, &headers, |room| room.pair.clone(), row).await
    }

    pub(super) async fn conversation(&self, page: ListTalkResponse) -> Result<()> {
        if self.json {
            return render::message(&page);
        }
        self.entries(&page.entries).await?;
        for gap in &page.gaps {
            let reason = format!("{:?}", gap.reason()).to_lowercase();
            print::line(&format!("({} to {} are not shown: {reason})", gap.from_seq, gap.to_seq))?;
        }
        if page.people_count > 0 {
            let mut names = NameCache::default();
            names.fetch(self.client, page.people.iter().map(|member| member.person.as_str())).await;
            let people = page.people.iter().map(|member| names.show(&member.person)).collect::<Vec<_>>().join(", ");
            print::line(&format!("in the room ({}): {}", page.people_count, render::printable(&people)))?;
        }
        Ok(())
    }

    pub(super) async fn entries(&self, entries: &[TalkEntry]) -> Result<()> {
        if self.json {
            return entries.iter().try_for_each(render::message);
        }
        let events: Vec<_> = entries.iter().filter_map(|entry| entry.event.clone()).collect();
        let mut names = NameCache::default();
        names.fetch_for_events(self.client, &events).await;
        for (entry, event) in entries.iter().zip(&events) {
            let (sender, person) = (names.label(&event.sender), names.label(&event.person));
            let line = entry_line(event, entry.state(), sender, person);
            let released = match event.released_by.as_str() {
                "" => String::new(),
                reviewer => format!(" (released by {})", render::printable(names.show(reviewer))),
            };
            print::line(&format!("{line}{released}"))?;
        }
        Ok(())
    }

    pub(super) async fn collections(&self, collections: Vec<Collection>) -> Result<()> {
        let row = |collection: &Collection, names: &NameCache| {
            let (made_by, messages) = (names.show(&collection.made_by).to_owned(), collection.messages.to_string());
            vec![
                collection.name.clone(),
                collection.case.clone(),
                messages,
                made_by,
                time(collection.made.as_ref()),
                collection.note.clone(),
            ]
        };
        let headers = ["collection", "case", "messages", "created by", "created", "description"];
        self.list(collections, &headers, |collection| vec![collection.made_by.clone()], row).await
    }

    pub(super) async fn collected(&self, messages: Vec<CollectedMessage>) -> Result<()> {
        let event = |message: &CollectedMessage| message.entry.as_ref().and_then(|entry| entry.event.clone());
        let row = |message: &CollectedMessage, names: &NameCache| {
            let place = message.place.clone().unwrap_or_default();
            let text = event(message).map_or_else(
                || "(not in your scopes, or erased)".to_owned(),
                |event| labelled(&event, user_text(&event)) + &render::import_note(&event),
            );
            let sender = event(message).map_or_else(String::new, |event| names.show(author(&event)).to_owned());
            vec![place.room, place.seq.to_string(), sender, text, message.tags.join(", "), message.note.clone()]
        };
        let sender =
            |message: &CollectedMessage| event(message).into_iter().map(|event| author(&event).to_owned()).collect();
        self.list(messages, &["room", "seq", "from", "text", "tags", "note"], sender, row).await
    }

    pub(super) async fn hits(&self, hits: Vec<RecordHit>) -> Result<()> {
        let event =
            |hit: &RecordHit| -> Event { hit.entry.as_ref().and_then(|entry| entry.event.clone()).unwrap_or_default() };
        let row = |hit: &RecordHit, names: &NameCache| {
            let event = event(hit);
            let text = match hit.excerpt.is_empty() {
                true => user_text(&event),
                false => hit.excerpt.iter().map(|piece| &*piece.text).collect(),
            };
            let text = labelled(&event, text) + &render::import_note(&event);
            let state = match hit.entry.as_ref().map(TalkEntry::state) {
                _ if event.kind == "scheduled" => "scheduled",
                Some(ContentState::Edited) => "edited",
                Some(ContentState::Redacted) => "deleted",
                _ => "",
            };
            let (at, sender) = (time(event.original_time().as_ref()), names.show(author(&event)).to_owned());
            vec![event.room, event.seq.to_string(), at, sender, text, state.to_owned()]
        };
        self.list(
            hits,
            &["room", "seq", "time", "from", "text", "later"],
            |hit| vec![author(&event(hit)).to_owned()],
            row,
        )
        .await
    }

    pub(super) async fn audit_events(&self, mut audit_events: Vec<RecordDeed>) -> Result<()> {
        if !self.json {
            // An audited access to all rooms is recorded once per shard. Show it only once.
            audit_events.dedup_by(|event, newer| is_same_access(event, newer));
        }
        let row = |audit_event: &RecordDeed, names: &NameCache| {
            let details =
                [describe_details(&audit_event.what, names), audit_event.room.clone()].join(" ").trim().to_owned();
            let (at, user) = (time(audit_event.time.as_ref()), names.show(&audit_event.person).to_owned());
            // Show `erasure` rather than `erased`, because legal holds may have protected some messages. Only the
            // room's own entries show which messages were erased.
            let kind = match audit_event.kind.as_str() {
                "erased" => "erasure",
                "auditor_read" if audit_event.what.ends_with(" of the review queue") => "reviewed",
                "auditor_read" if audit_event.what.starts_with("export of ") => "export",
                kind => kind,
            };
            let kind = kind.to_owned();
            vec![at, kind, user, audit_event.case.clone(), audit_event.reason.clone(), details]
        };
        let headers = ["time", "event", "user", "case", "reason", "details"];
        let people = |audit_event: &RecordDeed| {
            let named = audit_event.what.split(' ').filter(|word| is_id(word)).map(str::to_owned);
            named.chain([audit_event.person.clone()]).collect()
        };
        self.list(audit_events, &headers, people, row).await
    }

    pub(super) fn rules(&self, rules: Vec<Retention>, minimums: Vec<LeastTime>) -> Result<Exit> {
        if self.json {
            rules.iter().try_for_each(render::message)?;
            minimums.iter().try_for_each(render::message)?;
            return Ok(Exit::Ok);
        }
        let rows = rules.iter().map(|rule| {
            let (target, id) = match &rule.of {
                Some(Of::Room(room)) => ("room", room.clone()),
                Some(Of::Group(group)) => ("group", group.clone()),
                _ => ("everything", String::new()),
            };
            vec![target.to_owned(), format_period(rule.keep.as_ref()), id]
        });
        let minimums = minimums.iter().map(|rule| {
            let (target, id) = match &rule.of {
                Some(LeastOf::Room(room)) => ("room", room.clone()),
                Some(LeastOf::Group(group)) => ("group", group.clone()),
                None => ("", String::new()),
            };
            let strict = if rule.strict { ", strict" } else { "" };
            vec![target.to_owned(), format!("at least {}{strict}", format_period(rule.keep.as_ref())), id]
        });
        let rows = rows.chain(minimums);
        render::table(&["applies to", "retention", "id"], rows)?;
        Ok(Exit::Ok)
    }

    pub(super) fn erased(&self, response: &EraseMessagesResponse) -> Result<()> {
        if self.json {
            return render::message(response);
        }
        print::line(&format!("erased {} messages", response.erased))?;
        if !response.held_seqs.is_empty() {
            print::line(&format!("not erased because of a legal hold: {}", seqs(&response.held_seqs)))?;
        }
        if !response.locked_seqs.is_empty() {
            print::line(&format!(
                "not erased because of a strict minimum retention period, or a feature level below 4: {}",
                seqs(&response.locked_seqs)
            ))?;
        }
        if !response.early_seqs.is_empty() {
            let approval = response
                .act
                .as_ref()
                .map_or_else(String::new, |approval| format!(" (hansard audit confirm {})", approval.id));
            let early = seqs(&response.early_seqs);
            print::line(&format!(
                "not erased because of a minimum retention period: {early}. Another records officer or operator must \
                 approve{approval}; then repeat this command"
            ))?;
        }
        Ok(())
    }

    pub(super) fn decided(&self, response: &DecideReviewResponse) -> Result<()> {
        match &response.commit {
            _ if self.json => render::message(response),
            Some(commit) => print::line(&format!("posted as message {} in room {}", commit.seq, commit.room)),
            None => print::line("done"),
        }
    }

    pub(super) async fn acceptances(&self, acceptances: Vec<Acceptance>) -> Result<()> {
        let row = |acceptance: &Acceptance, names: &NameCache| {
            vec![
                names.show(&acceptance.person).to_owned(),
                acceptance.version.to_string(),
                time(acceptance.time.as_ref()),
                acceptance.person.clone(),
            ]
        };
        self.list(
            acceptances,
            &["person", "notice", "accepted", "id"],
            |acceptance| vec![acceptance.person.clone()],
            row,
        )
        .await
    }
}

/// Returns whether two audit events record the same audited access, on different shards.
fn is_same_access(first: &RecordDeed, second: &RecordDeed) -> bool {
    let at = |audit_event: &RecordDeed| audit_event.time.as_ref().map_or(0, |at| at.seconds);
    let fields = |audit_event: &RecordDeed| {
        let RecordDeed { kind, person, case, reason, what, room, .. } = audit_event.clone();
        (kind, person, case, reason, what, room)
    };
    first.kind == "auditor_read"
        && at(first).abs_diff(at(second)) <= SAME_ACCESS_WINDOW_S
        && fields(first) == fields(second)
}

/// Formats the details of an audit event, replacing user ids with names and seconds with whole days.
fn describe_details(details: &str, names: &NameCache) -> String {
    let parts = details.split(' ').map(|word| names.get(word).unwrap_or(word));
    let text = parts.collect::<Vec<_>>().join(" ");
    let seconds = |text: &str| text.strip_suffix(" s")?.rsplit(' ').next()?.parse::<i64>().ok();
    match seconds(&text).filter(|seconds| *seconds > 0 && seconds % 86_400 == 0) {
        Some(seconds) => text.replace(&format!("{seconds} s"), &format!("{} days", seconds / 86_400)),
        None => text,
    }
}

fn describe_extent(extent: &Extent, names: &NameCache) -> String {
    let mut parts = Vec::new();
    let mut add_part = |label: &str, values: Vec<String>| {
        if !values.is_empty() {
            parts.push(format!("{label} {}", values.join(", ")));
        }
    };
    add_part("users", extent.people.iter().map(|id| names.show(id).to_owned()).collect());
    add_part("groups", extent.groups.clone());
    add_part("rooms", extent.rooms.clone());
    add_part("any of the words", extent.words.clone());
    add_part("from", extent.from.iter().map(|at| time(Some(at))).collect());
    add_part("until", extent.until.iter().map(|at| time(Some(at))).collect());
    parts.join("; ")
}

/// Prints the recording notice. `accepted` is whether the user has accepted it, or `None` to omit that.
pub(super) fn notice(options: &ConnectArgs, notice: Option<Notice>, accepted: Option<bool>) -> Result<()> {
    let json = options.output == Output::Json;
    let Some(notice) = notice else {
        return print::line(if json { "{}" } else { "no notice has been published" });
    };
    if json {
        return render::message(&notice);
    }
    let state = match accepted {
        Some(true) => ", which you have accepted",
        Some(false) => ", which you have not accepted: hansard audit notice accept",
        None => "",
    };
    print::line(&format!("notice {}, published {}{state}", notice.version, time(notice.published.as_ref())))?;
    notice.text.lines().try_for_each(|line| print::line(&render::printable(line)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deleted_message_is_not_labelled_as_edited() {
        let event = Event { kind: "message".into(), text: "sell".into(), changed_by_seq: 5, ..Event::default() };
        assert!(entry_line(&event, ContentState::Redacted, "ann", "").ends_with("sell (deleted)"));
        assert!(entry_line(&event, ContentState::Edited, "ann", "").ends_with("sell (edited in 5)"));
    }
}
