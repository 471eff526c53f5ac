//! Counts messages anonymously by office, department, conversation type and hour. The nodes refuse this until a scope
//! for a case has been requested and approved by a second user.

mod parts;

use std::collections::HashMap;

use anyhow::Result;
use aws_lc_rs::rand;
use chrono::{DateTime, Months, NaiveDate, Timelike, Utc};
use hansard_command::progress::with_progress;
use hansard_domain::meta::compliance::policy::Zone;
use hansard_domain::meta::identity::{Attribute, Attributes};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, PersonId, RoomId, Selector, ShardId, Visibility};
use hansard_export::people::Directory;
use hansard_exporter::directory;
use hansard_record::quiet::local_time;
use hansard_record::{ExportNote, Record};

pub use self::parts::{DIMENSIONS, Part};
use self::parts::{WriterCount, parts};

/// The worker's name in the audit log. A report discloses data, so it is listed like an export.
const WORKER: &str = "export";

/// A calendar month in UTC, as a half-open range of microseconds since the Unix epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Month {
    from_us: i64,
    until_us: i64,
}

/// Parses a month such as `2026-03`.
pub fn month(text: &str) -> Result<Month, String> {
    let first = NaiveDate::parse_from_str(&format!("{text}-01"), "%Y-%m-%d").ok();
    let next = first.and_then(|first| first.checked_add_months(Months::new(1)));
    let begins = |day: NaiveDate| Some(day.and_hms_opt(0, 0, 0)?.and_utc().timestamp_micros());
    let month = first.zip(next).and_then(|(first, next)| Some((begins(first)?, begins(next)?)));
    let (from_us, until_us) = month.ok_or_else(|| format!("invalid month {text:?}; use a format such as 2026-03"))?;
    Ok(Month { from_us, until_us })
}

struct MonthTally<'a> {
    month: Month,
    /// The users' profiles at the end of the month, so that a later run gives the same results.
    directory: &'a Directory,
    /// The two members of each DM.
    dm_members: HashMap<RoomId, [PersonId; 2]>,
    messages: HashMap<(PersonId, &'static str, u32), u64>,
}

impl MonthTally<'_> {
    fn add_entry(&mut self, entry: &RecordEntry) {
        let header = &entry.header;
        let Some(room) = header.room else { return };
        if header.kind == Kind::RoomCreated && header.visibility == Some(Visibility::Direct) {
            self.dm_members.extend(header.person.map(|person| (room, [header.actor, person])));
        }
        // An imported message has the time of its import, which says nothing about its author's hours.
        let is_sent = header.kind.is_message() && !header.is_imported();
        if !is_sent || !(self.month.from_us..self.month.until_us).contains(&header.time_us) {
            return;
        }
        let Some((writer, account)) = self.directory.account(header.actor) else { return };
        let by_program = || entry.content().and_then(|content| Content::decode(&content).ok()?.automatic).is_some();
        if account.has(Attribute::Bot) || room == RoomId::of_profile(header.actor) || by_program() {
            return;
        }
        let hour = local_time(account.text(Attribute::TimeZone), header.time_us).hour();
        *self.messages.entry((writer, self.conversation_type(room, header.actor, account), hour)).or_default() += 1;
    }

    /// Returns the type of conversation that a message is in. The types are coarse enough not to identify any
    /// recipient.
    fn conversation_type(&self, room: RoomId, writer: PersonId, own: &Attributes) -> &'static str {
        let Some(pair) = self.dm_members.get(&room) else { return "rooms" };
        let other = pair.iter().find(|member| **member != writer).and_then(|other| self.directory.account(*other));
        let Some((_, other)) = other else { return "direct messages" };
        let is_same = |attribute| own.text(attribute) == other.text(attribute);
        match other.number(Attribute::Zone) == Some(Zone::Outside as i64) {
            true => "direct messages with external users",
            false if is_same(Attribute::Office) && is_same(Attribute::Department) => {
                "direct messages in the department"
            }
            false => "direct messages with others",
        }
    }

    fn counts(&self) -> Vec<WriterCount> {
        let counts = |((writer, conversation_type, hour), messages): (&(PersonId, &'static str, u32), &u64)| {
            let account = self.directory.account(*writer).map(|(_, account)| account);
            let text = |attribute| account.map_or("", |account| account.text(attribute)).trim().to_owned();
            let dimensions = [
                text(Attribute::Office),
                text(Attribute::Department),
                (*conversation_type).to_owned(),
                format!("{hour:02}"),
            ];
            WriterCount { writer: *writer, dimensions, messages: *messages }
        };
        self.messages.iter().map(counts).collect()
    }
}

/// Records the report in the audit log, counts the month's messages, and returns the counts that are anonymous.
pub async fn report(record: &Record, month: Month, case: String, reason: String) -> Result<Vec<Part>> {
    let mut request = [0; 16];
    rand::fill(&mut request)?;
    let month_label =
        DateTime::<Utc>::from_timestamp_micros(month.from_us).map(|from| from.format("%Y-%m").to_string());
    let description = format!("anonymous statistics for {}", month_label.unwrap_or_default());
    let note = ExportNote { request, worker: WORKER.to_owned(), case, reason, what: description };
    record.note_figures(&note, month.from_us..month.until_us).await?;
    let read = std::cell::Cell::new(0);
    let counts = with_progress(count(record, month, &read), || format!("read {} entries", read.get())).await?;
    Ok(parts(&counts))
}

async fn count(record: &Record, month: Month, read: &std::cell::Cell<u64>) -> Result<Vec<WriterCount>> {
    let directory = directory::read_until(record, month.until_us).await?;
    let mut tally = MonthTally { month, directory: &directory, dm_members: HashMap::new(), messages: HashMap::new() };
    for shard in record.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
        let (size, mut next) = (record.size(shard).await?, 0);
        let selectors = vec![Selector::Kind(Kind::RoomCreated), Selector::Since(month.from_us)];
        let mut follow = record.without_content().follow(shard, 0).select(selectors, size);
        while next < size {
            for entry in follow.next().await? {
                next = if entry.header.time_us < month.until_us { entry.header.index + 1 } else { size };
                tally.add_entry(&entry);
                read.set(read.get() + 1);
            }
        }
    }
    Ok(tally.counts())
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use hansard_domain::meta::MetaAction;
    use hansard_domain::meta::identity::AccountAction;
    use hansard_domain::{Body, ContentState, Envelope, Header, RequestId, Salt};

    use super::*;

    const DM: RoomId = RoomId::from_bytes([5; 16]);
    const ROOM: RoomId = RoomId::from_bytes([6; 16]);

    fn entry(room: RoomId, writer: u8, kind: Kind, time_us: i64, content: Bytes) -> RecordEntry {
        let (actor, request) = (PersonId::from_bytes([writer; 16]), RequestId::from_bytes([0; 16]));
        let header = Header::new(ShardId::from_bytes([1; 16]), 0, time_us, kind, actor, request);
        let body = Body::Kept { salt: Salt([0; 32]), content: Envelope::clear(content) };
        RecordEntry { header: Header { room: Some(room), ..header }, state: ContentState::Shown, changed_by: 0, body }
    }

    #[test]
    fn messages_are_counted_by_office_conversation_type_and_local_hour() {
        let month = month("2026-03").unwrap();
        assert!(super::month("2026-13").is_err() && super::month("March").is_err());
        let mut directory = Directory::default();
        for (person, office, zone) in
            [(1, "Pune", "Asia/Kolkata"), (2, "Boston", "America/New_York"), (3, "Boston", "")]
        {
            let mut attributes = Attributes::default().with(Attribute::Office, office).with(Attribute::TimeZone, zone);
            attributes.set_flag(Attribute::Bot, person == 3);
            let (person, subject) = (PersonId::from_bytes([person; 16]), person.to_string());
            let make = AccountAction::MakeAccount { person, issuer: "i".into(), subject, attributes };
            directory.take(MetaAction::Account(make), 0);
        }
        let mut tally =
            MonthTally { month, directory: &directory, dm_members: HashMap::new(), messages: HashMap::new() };
        let mut opened = entry(DM, 1, Kind::RoomCreated, 0, Bytes::new());
        (opened.header.person, opened.header.visibility) =
            (Some(PersonId::from_bytes([2; 16])), Some(Visibility::Direct));
        tally.add_entry(&opened);
        let text = || Content::text_bytes("hello");
        let away = Content { automatic: Some(String::new()), ..Content::text("away") }.encode();
        let profile = RoomId::of_profile(PersonId::from_bytes([2; 16]));
        tally.add_entry(&entry(profile, 2, Kind::Message, month.from_us, text()));
        let counts =
            [(DM, 1, 0, text()), (ROOM, 2, 0, text()), (ROOM, 2, 1, text()), (ROOM, 3, 0, text()), (DM, 2, 0, away)];
        for (room, writer, after_us, content) in counts {
            tally.add_entry(&entry(room, writer, Kind::Message, month.from_us + after_us, content));
        }
        tally.add_entry(&entry(ROOM, 2, Kind::Message, month.until_us, text()));
        let mut found: Vec<_> =
            tally.counts().into_iter().map(|counts| (counts.dimensions.join(" "), counts.messages)).collect();
        found.sort();
        let wanted = [("Boston  rooms 19", 2), ("Pune  direct messages with others 05", 1)];
        assert_eq!(found, wanted.map(|(dimensions, messages)| (dimensions.to_owned(), messages)));
    }
}
