//! Runs once when a cluster is restored, before clients can reach it. An entry marks where the audit log continues, and
//! each room skips to a seq beyond any that clients may hold. A client that returns with a skipped seq gets a `Lost`
//! gap.

use super::{Allowed, Done, Draft, add_entry, add_shard_entry};
use crate::audit_log::restored::Statement;
use crate::base::kind::Kind;
use crate::dedup::Fingerprint;
use crate::level::FAILOVER_REPORTS;
use crate::model::content::Content;
use crate::proposal::outcome::Outcome;
use crate::read::office::{Partition, PartitionEnd};
use crate::stage::{RoomAt, Stage};
use crate::store::rows::Table;

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>) -> Done {
    let index = stage.warm.head.size;
    let (time_us, commitment) =
        add_shard_entry(stage, allowed.command, Kind::Restored, |header| header.rule = allowed.rule);
    let reason = Content::decode(&allowed.command.content.open()).ok().and_then(|content| content.reason);
    if let Some(statement) = reason.and_then(|reason| reason.parse::<Statement>().ok())
        && statement.lost_office().is_some()
        && allowed.command.level >= FAILOVER_REPORTS
    {
        let back = Some(PartitionEnd { index, time_us });
        let lost = Partition { index, noted_us: time_us, since_us: statement.until_us, revision: 0, end: back };
        stage.put(Table::Cut, &index.to_be_bytes(), Some(lost.encode()));
    }
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint)
}

/// Continues a room at `seq`. Authorisation has checked that `kept` is the room's head, and that `seq` is higher.
pub(super) fn resume(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, kept: u64, seq: u64) -> Done {
    stage.room_mut(room).head = seq - 1;
    add_entry(stage, allowed, Kind::RoomRestored, room, Draft { target: Some(kept), ..Draft::default() })
}

#[cfg(test)]
mod tests {
    use super::Kind;
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::lookup::leaf::leaf;
    use crate::model::content::Content;
    use crate::model::entry::{Gap, GapReason};
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{HistoryRequest, history, unread};
    use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command};

    /// Returns a restored room that has four entries, the last two of them messages, and resumes at seq 1,000.
    fn restored() -> World {
        let mut world = World::with_bob(Role::Member);
        assert_eq!((world.say(ANN, "one"), world.say(ANN, "two")), (Ok(3), Ok(4)));
        let resume = |request_number, kept, seq| Command {
            level: 2,
            ..command(request_number, PersonId::SYSTEM, Action::Resume { room: ROOM, kept, seq }, &Content::default())
        };
        assert_eq!(world.apply(vec![resume(900, 3, 1_000)]), [Outcome::Refused(Refusal::InvalidAction)]);
        let say = Command { level: 2, ..command(902, ANN, Action::SendMessage { room: ROOM }, &Content::text("new")) };
        let outcomes = world.apply(vec![resume(901, 4, 1_000), say]);
        assert!(matches!(outcomes[..], [Outcome::Committed { seq: 1_000, .. }, Outcome::Committed { seq: 1_001, .. }]));
        world.reload();
        world
    }

    #[test]
    fn users_cannot_run_restore_commands() {
        let mut world = World::with_bob(Role::Member);
        for action in [Action::Restore {}, Action::Resume { room: ROOM, kept: 2, seq: 9 }] {
            let reason = Content { reason: Some("x".into()), ..Content::default() };
            assert_eq!(world.run_at(2, ANN, action, &reason), Err(Refusal::NotAllowed), "{action:?}");
        }
    }

    // Promise backups-restore: A client that returns with a seq that was lost in a restore is notified, and no seq is
    // assigned twice.
    #[test]
    fn client_resuming_at_a_lost_seq_gets_a_gap() {
        let world = restored();
        let gaps = |after| world.page(BOB, after).unwrap().gaps;
        let lost = |from, to| Gap { from, to, reason: GapReason::Lost };
        // Seqs 5 to 57 were assigned before the restore, and are lost.
        assert_eq!(gaps(57), [lost(58, 999)]);
        assert_eq!(gaps(4), [lost(5, 999)]);
        let page = world.page(BOB, 57).unwrap();
        assert_eq!((page.from, page.to, page.entries[0].seq), (58, 1_001, 1_000));
        assert_eq!((page.entries[0].kind, page.entries[0].target), (Kind::RoomRestored, Some(4)));
        // The index is 5 because the refused `Resume` also added an entry.
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, 5) else { panic!("an entry") };
        assert!(entry.header.follows(4) && !entry.header.follows(3) && !entry.header.follows(998));
        assert_eq!(world.seqs(ANN), [1, 2, 3, 4, 1_000, 1_001]);
    }

    // Promise backups-restore.
    #[test]
    fn pages_cover_lost_seqs_in_both_directions() {
        let world = restored();
        for backwards in [false, true] {
            for limit in 1..8 {
                let (mut covered, mut entries) = (Vec::new(), Vec::new());
                let (mut after, mut before) = (0, 1_002);
                loop {
                    let before_now = if backwards { before } else { 0 };
                    let request =
                        HistoryRequest { after, before: before_now, limit, limit_bytes: 1 << 20, from_now: false };
                    let Ok(Ok(page)) = history(&world.rows, ANN, ROOM, &request) else { panic!("a page") };
                    if page.from == 0 {
                        break;
                    }
                    let gap_length = page.gaps.iter().map(|gap| gap.to + 1 - gap.from).sum::<u64>();
                    assert_eq!(gap_length + page.entries.len() as u64, page.to + 1 - page.from, "no holes: {page:?}");
                    covered.push((page.from, page.to));
                    entries.extend(page.entries.iter().map(|entry| entry.seq));
                    (after, before) = if backwards { (0, page.from) } else { (page.to, 0) };
                    if backwards && before == 1 {
                        break;
                    }
                }
                entries.sort_unstable();
                covered.sort_unstable();
                assert_eq!(entries, [1, 2, 3, 4, 1_000, 1_001], "{backwards} {limit}");
                assert!(covered.windows(2).all(|pair| pair[0].1 + 1 == pair[1].0), "{covered:?}");
            }
        }
    }

    // Promise backups-restore.
    #[test]
    fn read_mark_at_a_lost_seq_leaves_new_messages_unread() {
        let mut world = restored();
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 57 }), Ok(57));
        let Ok(counts) = unread(&world.rows, BOB, &[ROOM]);
        assert_eq!(counts[0].messages, 1, "the message sent after the restore");
    }
}
