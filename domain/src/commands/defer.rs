//! Queues a command for `meta` while the office is isolated, and removes it once `meta` has responded: see
//! [`crate::meta::deferred`]. Also records that a user sent messages during a partition although they had been revoked.

use super::{Allowed, Done, add_shard_entry, add_withheld};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::meta::deferred::{Deferred, DeferredHead, capacity, is_deferrable, key, read_content};
use crate::proposal::command::Action;
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

pub(super) fn enqueue(stage: &mut Stage<'_>, allowed: &Allowed<'_>) -> Result<Done, ReadFailed> {
    let command = allowed.command;
    let Action::Defer { kind, rule, holder, epoch, standing } = command.action else {
        unreachable!("this is called for deferrals");
    };
    let Some(action) = read_content(kind, &command.content.open()).filter(is_deferrable) else {
        return Ok(Done::Refused(Refusal::InvalidContent));
    };
    let (count, index) = (count(stage)?, stage.warm.head.size);
    if count >= capacity(command.level) {
        return Ok(Done::Refused(Refusal::TooMany));
    }
    // The content is withheld, because the entry in `meta` records it again.
    let (time_us, commitment) = add_withheld(stage, command, Kind::Deferred, |header| {
        (header.rule, header.person, header.target) = (allowed.rule, holder, Some(u64::from(kind)));
    });
    let (actor, request) = (command.actor, command.request);
    let row = Deferred { index, time_us, actor, request, rule, holder, epoch, fingerprint: standing, action };
    stage.put(Table::Deferred, &key(index), Some(row.encode()));
    stage.put(Table::DeferredHead, keys::SINGLE, Some(DeferredHead { count: count + 1, changed_us: time_us }.encode()));
    let fingerprint = Fingerprint::Salted(command.salt, commitment);
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint))
}

pub(super) fn mark_forwarded(stage: &mut Stage<'_>, allowed: &Allowed<'_>, index: u64) -> Result<Done, ReadFailed> {
    let command = allowed.command;
    let Some(row) = stage.get(Table::Deferred, &key(index))? else {
        return Ok(Done::Already(Outcome::Committed { seq: 0, time_us: stage.warm.head.last_us, repeated: false }));
    };
    let (holder, count) = (expect_intact(Deferred::decode(&row), Table::Deferred).holder, count(stage)?);
    let (time_us, commitment) = add_shard_entry(stage, command, Kind::PassedOn, |header| {
        (header.rule, header.person, header.target) = (allowed.rule, holder, Some(index));
    });
    stage.put(Table::Deferred, &key(index), None);
    stage.put(Table::DeferredHead, keys::SINGLE, Some(DeferredHead { count: count - 1, changed_us: time_us }.encode()));
    let fingerprint = Fingerprint::Salted(command.salt, commitment);
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint))
}

pub(super) fn record_revoked_sender(stage: &mut Stage<'_>, allowed: &Allowed<'_>, person: PersonId) -> Done {
    let (time_us, commitment) = add_shard_entry(stage, allowed.command, Kind::RevokedSpoke, |header| {
        (header.rule, header.person) = (allowed.rule, Some(person));
    });
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint)
}

fn count(stage: &Stage<'_>) -> Result<u64, ReadFailed> {
    let row = stage.get(Table::DeferredHead, keys::SINGLE)?;
    Ok(row.map_or(0, |row| expect_intact(DeferredHead::decode(&row), Table::DeferredHead).count))
}
