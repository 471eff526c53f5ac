//! Fetches the context of a collection's entries: their readers, the names of users and rooms, notes and tags.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Role};
use hansard_proto::convert::timestamp;
use hansard_proto::v1::{self, Look};

use super::Cluster;
use crate::line;
use crate::masking::Masks;
use crate::members::MembershipPeriod;
use crate::people::People;
use crate::production::{Remark, Title};

/// The maximum number of users or rooms per request.
const PAGE_SIZE: usize = 1_000;

/// Returns the users who could read each message and each change, by room. A user who could read two consecutive
/// entries of the collection is assumed to have been a member in between.
pub(super) async fn readers<C: Cluster>(
    cluster: &C,
    look: &Look,
    entries: &[&RecordEntry],
) -> Result<BTreeMap<String, Vec<MembershipPeriod>>, C::Error> {
    let mut rooms: BTreeMap<String, Vec<MembershipPeriod>> = BTreeMap::new();
    let mut last: BTreeMap<String, u64> = BTreeMap::new();
    for header in entries.iter().map(|entry| &entry.header) {
        let is_read = header.kind.is_erasable() && !header.kind.is_concealed();
        let (Some(room), Some(seq), true) = (header.room, header.seq, is_read) else { continue };
        let (room, time) = (room.to_string(), line::time(header.time_us));
        let request = v1::ListTalkRequest {
            look: Some(look.clone()),
            room: room.clone(),
            before_seq: seq + 1,
            page_size: 1,
            at: Some(timestamp(header.time_us)),
            with_people: true,
            ..Default::default()
        };
        let response: v1::ListTalkResponse = cluster.call("hansard.v1.AuditService/ListTalk", &request).await?;
        let (periods, before) = (rooms.entry(room.clone()).or_default(), last.insert(room, seq));
        for reader in response.later_readers {
            if periods.iter().all(|period| period.from_seq != reader.joined_seq) {
                periods.push(later_reader_period(reader));
            }
        }
        let (to_seq, to) = (Some(seq + 1), Some(time.clone()));
        for v1::Participant { person, role } in response.people {
            let is_contiguous =
                |period: &&mut MembershipPeriod| period.person == person && period.to_seq == before.map(|seq| seq + 1);
            if let Some(period) = periods.iter_mut().find(is_contiguous) {
                (period.to_seq, period.to) = (to_seq, to.clone());
                continue;
            }
            periods.push(MembershipPeriod {
                person,
                role: role_name(role),
                from_seq: seq,
                from: time.clone(),
                to_seq,
                to: to.clone(),
                reads_from_seq: None,
                reads_to_seq: None,
            });
        }
    }
    rooms.values_mut().for_each(|periods| periods.sort_by_key(|period| period.from_seq));
    Ok(rooms)
}

/// Returns a period that covers only the user's join entry, and records how far back they could read.
fn later_reader_period(reader: v1::LaterReader) -> MembershipPeriod {
    let time = line::time(reader.joined.map_or(0, |time| time.seconds * 1_000_000 + i64::from(time.nanos / 1_000)));
    MembershipPeriod {
        person: reader.person,
        role: role_name(reader.role),
        from_seq: reader.joined_seq,
        from: time.clone(),
        to_seq: Some(reader.joined_seq + 1),
        to: Some(time),
        reads_from_seq: Some(reader.reads_from_seq),
        reads_to_seq: None,
    }
}

fn role_name(role: i32) -> String {
    u8::try_from(role).ok().and_then(Role::from_number).map_or("-", line::role).to_owned()
}

pub(super) async fn titles<C: Cluster>(
    cluster: &C,
    look: &Look,
    rooms: &BTreeMap<String, u64>,
) -> Result<BTreeMap<String, Title>, C::Error> {
    let mut request =
        v1::ListScopedRoomsRequest { look: Some(look.clone()), page_size: PAGE_SIZE as i32, ..Default::default() };
    let mut found = BTreeMap::new();
    loop {
        let page: v1::ListScopedRoomsResponse =
            cluster.call("hansard.v1.AuditService/ListScopedRooms", &request).await?;
        for room in page.rooms.into_iter().filter(|room| rooms.contains_key(&room.room)) {
            let is_direct = room.visibility() == v1::Visibility::Direct;
            found.insert(room.room, Title { name: room.name, is_direct, ..Title::default() });
        }
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return Ok(found);
        }
    }
}

/// Fetches the notes and tags of a collection's messages, by room and seq.
pub(super) async fn remarks<C: Cluster>(
    cluster: &C,
    look: &Look,
    collection: &str,
) -> Result<BTreeMap<String, BTreeMap<u64, Remark>>, C::Error> {
    let mut request =
        v1::ListCollectedRequest { look: Some(look.clone()), collection: collection.to_owned(), ..Default::default() };
    let mut found: BTreeMap<String, BTreeMap<u64, Remark>> = BTreeMap::new();
    loop {
        let page: v1::ListCollectedResponse = cluster.call("hansard.v1.AuditService/ListCollected", &request).await?;
        for message in page.messages {
            let remark = Remark { note: message.note, tags: message.tags };
            if let Some(place) = message.place.filter(|_| remark != Remark::default()) {
                found.entry(place.room).or_default().insert(place.seq, remark);
            }
        }
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return Ok(found);
        }
    }
}

/// Fetches all users that a collection refers to, with their past names.
pub(super) async fn people<C: Cluster>(
    cluster: &C,
    entries: &[&RecordEntry],
    masks: Option<&Masks>,
    members: &BTreeMap<String, Vec<MembershipPeriod>>,
) -> Result<People, C::Error> {
    let mut named = BTreeSet::new();
    for entry in entries {
        let masked = masks.and_then(|masks| masks.apply(entry)).map(|masked| masked.content);
        let content = masked.or_else(|| Content::decode(&entry.content()?).ok()).unwrap_or_default();
        named.extend(content.people().chain([entry.header.actor]).chain(entry.header.person).map(|id| id.to_string()));
        named.extend(content.reviewer);
    }
    named.extend(members.values().flatten().map(|period| period.person.clone()));
    let (named, mut people) = (Vec::from_iter(named), People::default());
    for chunk in named.chunks(PAGE_SIZE) {
        let request = v1::GetPeopleRequest { ids: chunk.to_vec() };
        let current: v1::GetPeopleResponse = cluster.call("hansard.v1.PersonService/GetPeople", &request).await?;
        let mut names = match names(cluster, chunk).await {
            // Earlier releases provide only the current names.
            Err(error) if C::lacks_method(&error) => BTreeMap::new(),
            names => names?,
        };
        for person in current.people {
            let names = names.remove(&person.id).unwrap_or_default();
            people.add_user(person, names);
        }
    }
    Ok(people)
}

/// Fetches each user's names, oldest first, with the time from which each applied.
async fn names<C: Cluster>(cluster: &C, people: &[String]) -> Result<BTreeMap<String, Vec<(i64, String)>>, C::Error> {
    let mut request = v1::ListNamesRequest { people: people.to_vec(), page_token: String::new() };
    let mut found: BTreeMap<String, Vec<(i64, String)>> = BTreeMap::new();
    loop {
        let page: v1::ListNamesResponse = cluster.call("hansard.v1.AuditService/ListNames", &request).await?;
        for v1::NameChange { person, name, time } in page.names {
            let from_us = time.map_or(0, |time| time.seconds * 1_000_000 + i64::from(time.nanos / 1_000));
            found.entry(person).or_default().push((from_us, name));
        }
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return Ok(found);
        }
    }
}
