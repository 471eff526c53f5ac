//! Rebuilds the membership history and the titles of rooms from the audit log.

use std::collections::BTreeMap;

use anyhow::Result;
use hansard_domain::read::labels::placeholder;
use hansard_domain::{Body, Content, Kind, Selector, ShardId, Visibility};
use hansard_export::line;
use hansard_export::members::{Members, MembershipPeriod, Step};
use hansard_export::production::Title;
use hansard_record::Record;

/// Returns the membership periods and titles of the rooms in `last_seqs`, for exports that contain only some of their
/// entries.
pub(super) async fn read(
    record: &Record,
    ends: &BTreeMap<ShardId, u64>,
    last_seqs: &BTreeMap<String, u64>,
) -> Result<(BTreeMap<String, Vec<MembershipPeriod>>, BTreeMap<String, Title>)> {
    let (mut found, mut titles) = (BTreeMap::<String, Members>::new(), BTreeMap::new());
    let selectors =
        last_seqs.keys().map(|room| room.parse().map(Selector::Membership)).collect::<Result<Vec<_>, _>>()?;
    for (shard, end) in ends.iter().filter(|(shard, _)| **shard != ShardId::META && !selectors.is_empty()) {
        let mut entries = record.entries(*shard, 0..*end).select(selectors.clone());
        while let Some(entry) = entries.next().await? {
            let header = &entry.header;
            let (Some(room), Some(seq)) = (header.room, header.seq) else { continue };
            let room = room.to_string();
            let Some(last_seq) = last_seqs.get(&room) else { continue };
            let name = || match entry.body {
                Body::Erased(_) => header.room.map(placeholder),
                Body::Kept { .. } => entry.content().and_then(|content| Content::decode(&content).ok()?.name),
            };
            if header.kind == Kind::RoomCreated {
                let [is_direct, is_group] =
                    [Visibility::Direct, Visibility::Group].map(|of| header.visibility == Some(of));
                titles.insert(
                    room.clone(),
                    Title { name: name().unwrap_or_default(), is_direct, is_group, ..Title::default() },
                );
            }
            // Omit later room names, since the exported user may have left the room by then.
            if header.kind == Kind::Renamed
                && seq <= *last_seq
                && let Some(title) = titles.get_mut(&room)
            {
                title.renamed.extend(name().map(|name| (seq, name)));
            }
            if !header.kind.is_message() {
                found.entry(room).or_default().apply(&Step {
                    seq,
                    kind: header.kind.name().to_owned(),
                    time: line::time(header.time_us),
                    actor: header.actor.to_string(),
                    level: header.level,
                    rule: header.rule,
                    target_seq: header.target,
                    person: header.person.map(|person| person.to_string()),
                    role: header.role.map(|role| line::role(role).to_owned()),
                    visibility: header.visibility.map(|visibility| line::visibility(visibility).to_owned()),
                });
            }
        }
    }
    Ok((found.into_iter().map(|(room, members)| (room, members.into_periods())).collect(), titles))
}
