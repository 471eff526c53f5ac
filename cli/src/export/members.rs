//! Rebuilds the membership history and the titles of rooms from the record.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use hansard_domain::{Content, Kind, ShardId, Visibility};
use hansard_export::line;
use hansard_export::members::{Members, Spell, Step};
use hansard_export::production::Title;
use hansard_record::Record;

/// Who was in these rooms when, and what they are called, for exports that have not all of their entries.
pub(crate) async fn read(
    record: &Record,
    ends: &BTreeMap<ShardId, u64>,
    rooms: &BTreeSet<String>,
) -> Result<(BTreeMap<String, Vec<Spell>>, BTreeMap<String, Title>)> {
    let (mut found, mut titles) = (BTreeMap::<String, Members>::new(), BTreeMap::new());
    for (shard, end) in ends.iter().filter(|(shard, _)| **shard != ShardId::META) {
        let (mut follow, mut next) = (record.follow(*shard, 0), 0);
        while next < *end {
            for entry in follow.next().await? {
                next = entry.header.index + 1;
                let header = &entry.header;
                let (Some(room), Some(seq), true) = (header.room, header.seq, next <= *end) else { continue };
                let room = room.to_string();
                if header.kind == Kind::RoomCreated && rooms.contains(&room) {
                    let content = entry.content().and_then(|content| Content::decode(&content).ok());
                    let name = content.and_then(|content| content.name).unwrap_or_default();
                    let is_direct = header.visibility == Some(Visibility::Direct);
                    titles.insert(room.clone(), Title { name, is_direct });
                }
                if !header.kind.is_message() && rooms.contains(&room) {
                    found.entry(room).or_default().take(&Step {
                        seq,
                        kind: header.kind.name().to_owned(),
                        time: line::time(header.time_us),
                        actor: header.actor.to_string(),
                        level: header.level,
                        person: header.person.map(|person| person.to_string()),
                        role: header.role.map(|role| line::role(role).to_owned()),
                    });
                }
            }
        }
    }
    Ok((found.into_iter().map(|(room, members)| (room, members.into_spells())).collect(), titles))
}
