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
const TOGETHER_S: u64 = 10;

/// Prints results as human-readable text or as JSON.
pub(super) struct Show<'a> {
    client: &'a Client,
    json: bool,
}

pub(super) fn time(at: Option<&Timestamp>) -> String {
    at.map_or_else(String::new, |at| render::zoned_time(at.seconds))
}

fn span(keep: Option<&Duration>) -> String {
    match keep.map_or(0, |keep| keep.seconds) {
        0 => "indefinitely".to_owned(),
        seconds if seconds % 86_400 == 0 => format!("{} days", seconds / 86_400),
        seconds => format!("{seconds} s"),
    }
}

/// Describes an approval request to shorten a retention period.
pub(crate) fn keep_less(less: &KeepLess) -> String {
    let of = match (less.of.as_str(), less.group) {
        ("", _) => "everything".to_owned(),
        (room, false) => format!("room {room}"),
        (group, true) => format!("group {group}"),
    };
    format!(
        "{of}, {}",
        less.keep.as_ref().map_or_else(|| "the next matching rule applies".to_owned(), |keep| span(Some(keep)))
    )
}

/// Describes an approval request to change a minimum retention period.
pub(crate) fn at_least(least: &KeepAtLeast) -> String {
    let of = if least.group { "group" } else { "room" };
    let strict = if least.strict { ", strict (irreversible)" } else { "" };
    format!(
        "{of} {}, {}{strict}",
        least.of,
        least.keep.as_ref().map_or_else(|| "no rule".to_owned(), |keep| span(Some(keep)))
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
    let line = |event: &Event| render::event_at(event, render::zoned_time, sender, person);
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
fn written(event: &Event) -> String {
    let texts = [&event.text, &event.name, &event.topic, &event.reason, &event.reaction];
    texts.into_iter().map(String::as_str).filter(|text| !text.is_empty()).collect::<Vec<_>>().join(" · ")
}

/// Prefixes the text with the entry's kind, unless the entry is a message.
fn labelled(event: &Event, text: String) -> String {
    if event.text.is_empty() { format!("[{}] {text}", event.kind) } else { text }
}

impl<'a> Show<'a> {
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
        names.learn(self.client, ids.iter().map(String::as_str)).await;
        render::table(headers, items.iter().map(|item| row(item, &names)))
    }

    /// Prints the state of an approval request, or `done` if the change needed no approval.
    pub(super) fn act(&self, act: Option<Act>) -> Result<()> {
        match act {
            Some(act) if self.json => render::message(&act),
            Some(act) if act.ended.is_some() => print::line(&format!("request {} has taken effect", act.id)),
            Some(act) => print::line(&format!(
                "request {0} is awaiting approval. Another records officer or operator must run: hansard audit \
                 confirm {0}",
                act.id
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
            let extent = scope.extent.as_ref().map(|extent| words(extent, names)).unwrap_or_default();
            let (auditor, ends) = (names.show(&scope.auditor).to_owned(), time(scope.ends.as_ref()));
            let good_for = match (scope.reviews_alone, scope.exports_direct) {
                _ if scope.figures_alone => "anonymous statistics",
                (true, _) => "review queue only",
                (false, true) => "reading, export of direct messages",
                (false, false) => "reading",
            };
            vec![scope.id.clone(), scope.case.clone(), auditor, extent, ends, state.to_owned(), good_for.to_owned()]
        };
        let people = |scope: &AuditScope| {
            let named = scope.extent.iter().flat_map(|extent| extent.people.clone());
            named.chain([scope.auditor.clone()]).collect()
        };
        self.list(scopes, &["scope", "case", "auditor", "covers", "until", "state", "allows"], people, row).await
    }

    pub(super) async fn holds(&self, holds: Vec<Hold>) -> Result<()> {
        let row = |hold: &Hold, names: &NameCache| {
            let extent = hold.extent.as_ref().map(|extent| words(extent, names)).unwrap_or_default();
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

    pub(super) async fn talk(&self, page: ListTalkResponse) -> Result<()> {
        if self.json {
            return render::message(&page);
        }
        self.entries(&page.entries).await?;
        for gap in &page.gaps {
            let why = format!("{:?}", gap.reason()).to_lowercase();
            print::line(&format!("({} to {} are not shown: {why})", gap.from_seq, gap.to_seq))?;
        }
        if page.people_count > 0 {
            let mut names = NameCache::default();
            names.learn(self.client, page.people.iter().map(|one| one.person.as_str())).await;
            let people = page.people.iter().map(|one| names.show(&one.person)).collect::<Vec<_>>().join(", ");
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
        names.learn_events(self.client, &events).await;
        for (entry, event) in entries.iter().zip(&events) {
            let (sender, person) = (names.show(&event.sender), names.show(&event.person));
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
        let row = |of: &Collection, names: &NameCache| {
            let (made_by, messages) = (names.show(&of.made_by).to_owned(), of.messages.to_string());
            vec![of.name.clone(), of.case.clone(), messages, made_by, time(of.made.as_ref()), of.note.clone()]
        };
        let headers = ["collection", "case", "messages", "created by", "created", "description"];
        self.list(collections, &headers, |of| vec![of.made_by.clone()], row).await
    }

    pub(super) async fn collected(&self, messages: Vec<CollectedMessage>) -> Result<()> {
        let event = |of: &CollectedMessage| of.entry.as_ref().and_then(|entry| entry.event.clone());
        let row = |of: &CollectedMessage, names: &NameCache| {
            let place = of.place.clone().unwrap_or_default();
            let said = event(of).map_or_else(
                || "(not in your scopes, or erased)".to_owned(),
                |event| labelled(&event, written(&event)),
            );
            let sender = event(of).map_or_else(String::new, |event| names.show(author(&event)).to_owned());
            vec![place.room, place.seq.to_string(), sender, said, of.tags.join(", "), of.note.clone()]
        };
        let sender = |of: &CollectedMessage| event(of).into_iter().map(|event| author(&event).to_owned()).collect();
        self.list(messages, &["room", "seq", "from", "text", "tags", "note"], sender, row).await
    }

    pub(super) async fn hits(&self, hits: Vec<RecordHit>) -> Result<()> {
        let event =
            |hit: &RecordHit| -> Event { hit.entry.as_ref().and_then(|entry| entry.event.clone()).unwrap_or_default() };
        let row = |hit: &RecordHit, names: &NameCache| {
            let event = event(hit);
            let text = match hit.excerpt.is_empty() {
                true => written(&event),
                false => hit.excerpt.iter().map(|piece| &*piece.text).collect(),
            };
            let text = labelled(&event, text);
            let state = match hit.entry.as_ref().map(TalkEntry::state) {
                _ if event.kind == "scheduled" => "scheduled",
                Some(ContentState::Edited) => "edited",
                Some(ContentState::Redacted) => "deleted",
                _ => "",
            };
            let (at, sender) = (time(event.time.as_ref()), names.show(author(&event)).to_owned());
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

    pub(super) async fn deeds(&self, mut deeds: Vec<RecordDeed>) -> Result<()> {
        if !self.json {
            // An audited access to all rooms is recorded once per shard. Show it only once.
            deeds.dedup_by(|one, newer| is_one_look(one, newer));
        }
        let row = |deed: &RecordDeed, names: &NameCache| {
            let what = [in_words(&deed.what, names), deed.room.clone()].join(" ").trim().to_owned();
            let (at, who) = (time(deed.time.as_ref()), names.show(&deed.person).to_owned());
            // Show `erasure` rather than `erased`, because legal holds may have protected some messages. Only the
            // room's own entries show which messages were erased.
            let kind = match deed.kind.as_str() {
                "erased" => "erasure",
                "auditor_read" if deed.what.ends_with(" of the review queue") => "reviewed",
                "auditor_read" if deed.what.starts_with("export of ") => "export",
                kind => kind,
            };
            let kind = kind.to_owned();
            vec![at, kind, who, deed.case.clone(), deed.reason.clone(), what]
        };
        let headers = ["time", "event", "user", "case", "reason", "details"];
        let people = |deed: &RecordDeed| {
            let named = deed.what.split(' ').filter(|word| is_id(word)).map(str::to_owned);
            named.chain([deed.person.clone()]).collect()
        };
        self.list(deeds, &headers, people, row).await
    }

    pub(super) fn rules(&self, rules: Vec<Retention>, least: Vec<LeastTime>) -> Result<Exit> {
        if self.json {
            rules.iter().try_for_each(render::message)?;
            least.iter().try_for_each(render::message)?;
            return Ok(Exit::Ok);
        }
        let rows = rules.iter().map(|rule| {
            let (of, id) = match &rule.of {
                Some(Of::Room(room)) => ("room", room.clone()),
                Some(Of::Group(group)) => ("group", group.clone()),
                _ => ("everything", String::new()),
            };
            vec![of.to_owned(), span(rule.keep.as_ref()), id]
        });
        let least = least.iter().map(|rule| {
            let (of, id) = match &rule.of {
                Some(LeastOf::Room(room)) => ("room", room.clone()),
                Some(LeastOf::Group(group)) => ("group", group.clone()),
                None => ("", String::new()),
            };
            let strict = if rule.strict { ", strict" } else { "" };
            vec![of.to_owned(), format!("at least {}{strict}", span(rule.keep.as_ref())), id]
        });
        let rows = rows.chain(least);
        render::table(&["applies to", "retention", "id"], rows)?;
        Ok(Exit::Ok)
    }

    pub(super) fn erased(&self, done: &EraseMessagesResponse) -> Result<()> {
        if self.json {
            return render::message(done);
        }
        print::line(&format!("erased {} messages", done.erased))?;
        if !done.held_seqs.is_empty() {
            print::line(&format!("not erased because of a legal hold: {}", seqs(&done.held_seqs)))?;
        }
        if !done.locked_seqs.is_empty() {
            print::line(&format!(
                "not erased because of a strict minimum retention period, or a feature level below 4: {}",
                seqs(&done.locked_seqs)
            ))?;
        }
        if !done.early_seqs.is_empty() {
            let act = done.act.as_ref().map_or_else(String::new, |act| format!(" (hansard audit confirm {})", act.id));
            let early = seqs(&done.early_seqs);
            print::line(&format!(
                "not erased because of a minimum retention period: {early}. Another records officer or operator must \
                 approve{act}; then repeat this command"
            ))?;
        }
        Ok(())
    }

    pub(super) fn decided(&self, done: &DecideReviewResponse) -> Result<()> {
        match &done.commit {
            _ if self.json => render::message(done),
            Some(commit) => print::line(&format!("posted as message {} in room {}", commit.seq, commit.room)),
            None => print::line("done"),
        }
    }

    pub(super) async fn acceptances(&self, acceptances: Vec<Acceptance>) -> Result<()> {
        let row = |one: &Acceptance, names: &NameCache| {
            vec![
                names.show(&one.person).to_owned(),
                one.version.to_string(),
                time(one.time.as_ref()),
                one.person.clone(),
            ]
        };
        self.list(acceptances, &["person", "notice", "accepted", "id"], |one| vec![one.person.clone()], row).await
    }
}

/// Returns whether two audit events record the same audited access, on different shards.
fn is_one_look(one: &RecordDeed, other: &RecordDeed) -> bool {
    let at = |deed: &RecordDeed| deed.time.as_ref().map_or(0, |at| at.seconds);
    let said = |deed: &RecordDeed| {
        let RecordDeed { kind, person, case, reason, what, room, .. } = deed.clone();
        (kind, person, case, reason, what, room)
    };
    one.kind == "auditor_read" && at(one).abs_diff(at(other)) <= TOGETHER_S && said(one) == said(other)
}

/// Formats the details of an audit event, replacing user ids with names and seconds with whole days.
fn in_words(what: &str, names: &NameCache) -> String {
    let parts = what.split(' ').map(|word| names.get(word).unwrap_or(word));
    let said = parts.collect::<Vec<_>>().join(" ");
    let seconds = |said: &str| said.strip_suffix(" s")?.rsplit(' ').next()?.parse::<i64>().ok();
    match seconds(&said).filter(|seconds| *seconds > 0 && seconds % 86_400 == 0) {
        Some(seconds) => said.replace(&format!("{seconds} s"), &format!("{} days", seconds / 86_400)),
        None => said,
    }
}

/// Formats an extent for a table cell.
fn words(extent: &Extent, names: &NameCache) -> String {
    let mut parts = Vec::new();
    let mut say = |what: &str, of: Vec<String>| {
        if !of.is_empty() {
            parts.push(format!("{what} {}", of.join(", ")));
        }
    };
    say("users", extent.people.iter().map(|id| names.show(id).to_owned()).collect());
    say("groups", extent.groups.clone());
    say("rooms", extent.rooms.clone());
    say("any of the words", extent.words.clone());
    say("from", extent.from.iter().map(|at| time(Some(at))).collect());
    say("until", extent.until.iter().map(|at| time(Some(at))).collect());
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
