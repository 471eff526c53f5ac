//! The trusted cluster time. It governs irreversible steps: the end of retention, automatic approvals, and purging
//! expired credentials. Entry timestamps are unsuitable, because one node's clock sets them and all clocks may be wrong
//! together. Nodes compute the trusted time (see `hansard-node`), and it is stored here so that it outlives them.

use super::audit_keys::row_kind;
use super::encoding::get;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::TRUSTED_TIME;
use crate::limits::TRUSTED_AFTER_US;
use crate::meta::command::MetaCommand;
use crate::meta::model::audit::TrustedTime;
use crate::meta::model::encoding::{decode, encode};
use crate::meta::outcome::MetaOutcome;
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

const KEY: [u8; 17] = [row_kind::TIME; 17];

/// Returns the trusted cluster time, or `None` if it has never been recorded.
pub fn trusted_time<R: Rows>(rows: &R) -> Result<Option<TrustedTime>, R::Error> {
    Ok(rows.get(Table::Keeping, &KEY)?.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

fn stored(stage: &Stage<'_>) -> Result<Option<TrustedTime>, ReadFailed> {
    get(stage, Table::Keeping, &KEY)
}

fn put(stage: &mut Stage<'_>, time: &TrustedTime) {
    stage.put(Table::Keeping, &KEY, Some(encode(time)));
}

/// Applies a leader's update of the trusted time. Refuses it if a user sent it, the feature level is too low, or
/// another update was recorded in the meantime.
pub(in crate::meta) fn note(
    stage: &mut Stage<'_>,
    view: &MetaView,
    command: &MetaCommand,
    time: &TrustedTime,
) -> Result<MetaOutcome, ReadFailed> {
    if command.actor != PersonId::SYSTEM {
        return Ok(MetaOutcome::Refused(Refusal::NotAllowed));
    }
    if command.level < TRUSTED_TIME {
        return Ok(MetaOutcome::Refused(Refusal::LevelTooLow));
    }
    if stored(stage)?.map_or(0, |before| before.revision) + 1 != time.revision {
        return Ok(MetaOutcome::Refused(Refusal::PolicyChanged));
    }
    put(stage, time);
    let time_us = stage.warm.head.next_time(command.stamp_us);
    Ok(MetaOutcome::Committed { revision: view.revision, time_us, repeated: false })
}

/// Advances the trusted time to `time_us` after an approval. Does nothing if the trusted time has already passed it.
pub(in crate::meta) fn trust_time(stage: &mut Stage<'_>, time_us: i64) -> Result<(), ReadFailed> {
    let before = stored(stage)?.unwrap_or_default();
    if before.trusted_us < time_us {
        let (revision, clock_agreed_for_us) = (before.revision + 1, TRUSTED_AFTER_US);
        put(stage, &TrustedTime { revision, trusted_us: time_us, clock_us: time_us, clock_agreed_for_us });
    }
    Ok(())
}

/// Returns the earlier of `time_us` and the trusted time. Use it to decide what has expired, since a clock may be fast.
pub(in crate::meta) fn at_most_trusted(stage: &Stage<'_>, time_us: i64) -> Result<i64, ReadFailed> {
    Ok(stored(stage)?.map_or(time_us, |noted| time_us.min(noted.trusted_us)))
}

/// Returns the later of `time_us` and the trusted time. Use it to start a waiting period, which a slow clock would
/// otherwise shorten.
pub(in crate::meta) fn at_least_trusted(stage: &Stage<'_>, time_us: i64) -> Result<i64, ReadFailed> {
    Ok(stored(stage)?.map_or(time_us, |noted| time_us.max(noted.trusted_us)))
}
