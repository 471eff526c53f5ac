//! The time that the cluster trusts. Irreversible steps go by it: the end of retention, acts that take effect by
//! themselves, and forgetting credentials. The times of entries would not do, since one node's clock sets them and all
//! clocks may be wrong together. Nodes determine it (see `hansard-node`); it is stored here to outlive them.

use super::cases::get;
use super::keeping::what;
use super::rows::{decode, encode};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader};
use crate::level::BELIEVED_TIME;
use crate::limits::BELIEVED_AFTER_US;
use crate::meta::{MetaCommand, MetaOutcome, MetaView};
use crate::model::field::{Field, coded};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

coded! {
    /// The time that the cluster trusts, and what its clocks said when that was noted.
    struct BelievedTime {
        /// How often it was noted, this time included.
        revision: u64,
        /// The time that is believed, microseconds UTC.
        believed_us: i64,
        /// The time that the clocks of most nodes said then, microseconds UTC. If it is far ahead, it waits until it is
        /// believed.
        said_us: i64,
        /// For how long they had agreed on that, while nodes ran, microseconds.
        said_for_us: i64,
    }
}

impl Copy for BelievedTime {}

const KEY: [u8; 17] = [what::TIME; 17];

/// The time that is believed; none before it was noted for the first time.
pub fn believed<R: Rows>(rows: &R) -> Result<Option<BelievedTime>, R::Error> {
    Ok(rows.get(Table::Keeping, &KEY)?.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

fn noted(stage: &Stage<'_>) -> Result<Option<BelievedTime>, ReadFailed> {
    get(stage, Table::Keeping, &KEY)
}

fn put(stage: &mut Stage<'_>, time: &BelievedTime) {
    stage.put(Table::Keeping, &KEY, Some(encode(time)));
}

/// A node that leads notes the time. Somebody else may have noted another one meanwhile, which then counts.
pub(in crate::meta) fn note(
    stage: &mut Stage<'_>,
    view: &MetaView,
    command: &MetaCommand,
    time: &BelievedTime,
) -> Result<MetaOutcome, ReadFailed> {
    if command.actor != PersonId::SYSTEM {
        return Ok(MetaOutcome::Refused(Refusal::NotAllowed));
    }
    if command.level < BELIEVED_TIME {
        return Ok(MetaOutcome::Refused(Refusal::LevelTooLow));
    }
    if noted(stage)?.map_or(0, |before| before.revision) + 1 != time.revision {
        return Ok(MetaOutcome::Refused(Refusal::PolicyChanged));
    }
    put(stage, time);
    let time_us = stage.warm.head.next_time(command.stamp_us);
    Ok(MetaOutcome::Committed { revision: view.revision, time_us, repeated: false })
}

/// Two people say that it is this time. It may have been believed without them by now.
pub(in crate::meta::accounts) fn believe(stage: &mut Stage<'_>, time_us: i64) -> Result<(), ReadFailed> {
    let before = noted(stage)?.unwrap_or_default();
    if before.believed_us < time_us {
        let (revision, said_for_us) = (before.revision + 1, BELIEVED_AFTER_US);
        put(stage, &BelievedTime { revision, believed_us: time_us, said_us: time_us, said_for_us });
    }
    Ok(())
}

/// The time by which an entry of `time_us` may forget what is over: at most the one that is believed.
pub(in crate::meta) fn surely(stage: &Stage<'_>, time_us: i64) -> Result<i64, ReadFailed> {
    Ok(noted(stage)?.map_or(time_us, |noted| time_us.min(noted.believed_us)))
}

/// The time from which an entry of `time_us` counts a wait: at least the one that is believed, or a clock that is
/// behind would shorten it.
pub(in crate::meta) fn at_least(stage: &Stage<'_>, time_us: i64) -> Result<i64, ReadFailed> {
    Ok(noted(stage)?.map_or(time_us, |noted| time_us.max(noted.believed_us)))
}
