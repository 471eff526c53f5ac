//! The spam throttle. Content that one account suddenly sends to many conversations is blocked, and the account may
//! write in only a few rooms until an operator releases it or a day has passed. Nodes count in memory. The resulting
//! blocks are stored here, so that they survive a change of leader.

pub use crate::meta::command::throttle::{MASS_DEACTIVATION, ThrottleAction};

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::level::ACCOUNTS;
use crate::limits::{MAX_HOST_BYTES, MAX_STOPPED, STOP_LIFE_US};
use crate::lookup::listing::Listing;
use crate::meta::command::MetaCommand;
use crate::meta::context::Checked;
use crate::meta::rows::clock::at_most_trusted;
use crate::meta::rows::users::{is_known, principal};
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

/// The most recent spam throttle block of a sender.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SendBlock {
    /// The fingerprint by which nodes recognise the content.
    pub fingerprint: u64,
    /// The host of the link, or empty if the content is a text or a file.
    pub host: String,
    /// The number of conversations that had received the content.
    pub conversations: u64,
    /// When the block began, in microseconds UTC.
    pub since_us: i64,
    /// The operator who lifted the block, or `PersonId::SYSTEM` if it has not been lifted.
    pub released_by: PersonId,
    /// When the block was lifted, in microseconds UTC, or 0 if it has not been.
    pub released_us: i64,
}

impl SendBlock {
    pub fn is_active(&self, now_us: i64) -> bool {
        self.released_us == 0 && now_us < self.ends_us()
    }

    /// Whether an operator lifted the block within the last `STOP_LIFE_US`.
    pub fn is_released(&self, now_us: i64) -> bool {
        self.released_us != 0 && now_us < self.released_us + STOP_LIFE_US
    }

    /// Returns when the block expires, in microseconds UTC.
    pub fn ends_us(&self) -> i64 {
        self.since_us + STOP_LIFE_US
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_u64(self.fingerprint);
        out.put_varint(self.conversations);
        out.put_i64(self.since_us);
        out.put_array(self.released_by.as_bytes());
        out.put_i64(self.released_us);
        Envelope::clear(Bytes::copy_from_slice(self.host.as_bytes())).encode(&mut out);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "spam throttle row");
        r.version(VERSION)?;
        let (fingerprint, conversations, since_us) = (r.u64()?, r.varint()?, r.i64()?);
        let (released_by, released_us) = (PersonId::from_bytes(r.array()?), r.i64()?);
        let host = Envelope::decode_bounded(r, MAX_HOST_BYTES)?.open();
        let host = String::from_utf8(host.into()).map_err(|_| r.malformed())?;
        r.end()?;
        Ok(Self { fingerprint, host, conversations, since_us, released_by, released_us })
    }
}

/// Applies a throttle action. A refused action changes nothing.
pub(in crate::meta) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    action: &ThrottleAction,
    time_us: i64,
) -> Checked {
    if command.level < ACCOUNTS {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let person = action.person();
    let before =
        stage.get(Table::Stopped, person.as_bytes())?.map(|row| expect_intact(SendBlock::decode(&row), Table::Stopped));
    let after = match action {
        // Only nodes count messages, so only the system may block.
        ThrottleAction::Stop { .. } if command.actor != PersonId::SYSTEM => return Ok(Err(Refusal::NotAllowed)),
        ThrottleAction::Stop { .. } if !is_known(stage, person)? => return Ok(Err(Refusal::PersonUnknown)),
        ThrottleAction::Stop { fingerprint, host, conversations, .. } => {
            let trusted_us = at_most_trusted(stage, time_us)?;
            purge_expired(stage, view, trusted_us);
            if view.throttled.len() >= MAX_STOPPED && !view.throttled.contains_key(&person) {
                return Ok(Err(Refusal::TooMany));
            }
            let (fingerprint, host, conversations, released_by) =
                (*fingerprint, host.clone(), *conversations, PersonId::SYSTEM);
            SendBlock { fingerprint, host, conversations, since_us: time_us, released_by, released_us: 0 }
        }
        // Otherwise a compromised operator account could lift its own block.
        ThrottleAction::Release { .. } if principal(stage, person)? == principal(stage, command.actor)? => {
            return Ok(Err(Refusal::OwnAct));
        }
        ThrottleAction::Release { .. } => match before.filter(|block| block.is_active(time_us)) {
            Some(block) => SendBlock { released_by: command.actor, released_us: time_us, ..block },
            None => return Ok(Err(Refusal::NotStopped)),
        },
    };
    let stopped = Arc::make_mut(&mut view.throttled);
    match after.released_us {
        0 => stopped.insert(person, after.ends_us()),
        _ => stopped.remove(&person),
    };
    stage.put(Table::Stopped, person.as_bytes(), Some(after.encode()));
    Ok(Ok(()))
}

/// Removes the expired blocks, if the number of blocks has reached its limit.
fn purge_expired(stage: &mut Stage<'_>, view: &mut MetaView, time_us: i64) {
    if view.throttled.len() < MAX_STOPPED {
        return;
    }
    let expired: Vec<PersonId> =
        view.throttled.iter().filter(|(_, ends_us)| **ends_us <= time_us).map(|(id, _)| *id).collect();
    let stopped = Arc::make_mut(&mut view.throttled);
    for person in expired {
        stopped.remove(&person);
        stage.put(Table::Stopped, person.as_bytes(), None);
    }
}

/// Loads the view's map from each blocked sender to the expiry time of their block.
pub(in crate::meta) fn load<R: Rows>(rows: &R) -> Result<BTreeMap<PersonId, i64>, R::Error> {
    let mut found = BTreeMap::new();
    rows.scan(Table::Stopped, &[], &keys::end_of(&[]), false, &mut |key, value| {
        let block = expect_intact(SendBlock::decode(value), Table::Stopped);
        if block.released_us == 0 {
            found.insert(person_of(key), block.ends_us());
        }
        true
    })?;
    Ok(found)
}

fn person_of(key: &[u8]) -> PersonId {
    PersonId::from_slice(key).expect("keys of this table are people")
}

pub fn send_block<R: Rows>(rows: &R, person: PersonId) -> Result<Option<SendBlock>, R::Error> {
    Ok(rows.get(Table::Stopped, person.as_bytes())?.map(|row| expect_intact(SendBlock::decode(&row), Table::Stopped)))
}

/// Returns up to `limit` senders with an active block and an id greater than `after`.
pub fn send_blocks<R: Rows>(
    rows: &R,
    after: Option<PersonId>,
    limit: usize,
    now_us: i64,
) -> Result<Listing<(PersonId, SendBlock)>, R::Error> {
    let from = after.map_or_else(Vec::new, |person| keys::after(person.as_bytes()));
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Stopped, &from, &keys::end_of(&[]), false, &mut |key, value| {
        listing.more = listing.items.len() == limit;
        let block = expect_intact(SendBlock::decode(value), Table::Stopped);
        if !listing.more && block.is_active(now_us) {
            listing.items.push((person_of(key), block));
        }
        !listing.more
    })?;
    Ok(listing)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::{ClusterId, RequestId, ShardId};
    use crate::crypto::envelope::Salt;
    use crate::meta::command::{MetaAction, MetaBatch};
    use crate::meta::model::placement::NodeInfo;
    use crate::meta::outcome::MetaOutcome;
    use crate::meta::state::Meta;
    use crate::store::rows::MemRows;

    const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
    const OLGA: PersonId = PersonId::from_bytes([1; 16]);
    const START_US: i64 = 1_700_000_000_000_000;

    fn run(
        meta: &mut Meta,
        rows: &mut MemRows,
        at_us: i64,
        actor: PersonId,
        action: MetaAction,
    ) -> Result<(), Refusal> {
        let number = meta.record_size() as u8 + 1;
        let (request, salt) = (RequestId::from_bytes([number; 16]), Salt([number; 32]));
        let command = MetaCommand { request, actor, stamp_us: START_US + at_us, level: 2, rule: 17, salt, action };
        assert_eq!(MetaCommand::decode(&command.encode()).as_ref(), Ok(&command));
        let Ok(applied) = meta.apply(rows, &[&MetaBatch { commands: vec![command] }]);
        rows.commit(&applied.changes);
        let Ok(reloaded) = Meta::load(rows);
        assert_eq!(reloaded.view(), meta.view());
        match applied.outcomes[0] {
            MetaOutcome::Refused(refusal) => Err(refusal),
            _ => Ok(()),
        }
    }

    // Promise throttle-stops-spam.
    #[test]
    fn block_lasts_a_day_unless_an_operator_lifts_it() {
        let mut rows = MemRows::default();
        let Ok(mut meta) = Meta::load(&rows);
        let node = NodeInfo { id: 1, name: "n".into(), site: "s".into(), address: "a:1".into() };
        let (cluster, shards) = (ClusterId::from_bytes([8; 16]), vec![(ShardId::from_bytes([1; 16]), vec![1])]);
        let bootstrap =
            MetaAction::Bootstrap { cluster, nodes: vec![node], meta: vec![1], shards, for_load_tests: false };
        let enroll = MetaAction::EnrollPerson { person: ANN, issuer: "i".into(), subject: "ann".into() };
        let mut run = |at_us, actor, action| run(&mut meta, &mut rows, at_us, actor, action);
        assert_eq!(run(1, PersonId::SYSTEM, bootstrap), Ok(()));
        let block = || {
            MetaAction::Throttle(ThrottleAction::Stop {
                person: ANN,
                fingerprint: 7,
                host: "evil.example".into(),
                conversations: 20,
            })
        };
        let release = || MetaAction::Throttle(ThrottleAction::Release { person: ANN });
        assert_eq!(run(2, PersonId::SYSTEM, block()), Err(Refusal::PersonUnknown));
        assert_eq!(run(3, PersonId::SYSTEM, enroll), Ok(()));
        assert_eq!(
            (run(4, OLGA, block()), run(5, OLGA, release())),
            (Err(Refusal::NotAllowed), Err(Refusal::NotStopped))
        );
        assert_eq!(run(10, PersonId::SYSTEM, block()), Ok(()));
        assert_eq!(run(20 + STOP_LIFE_US, OLGA, release()), Err(Refusal::NotStopped), "already expired");
        assert_eq!(run(30 + STOP_LIFE_US, PersonId::SYSTEM, block()), Ok(()));
        let now_us = START_US + 40 + STOP_LIFE_US;
        assert!(meta.view().is_throttled(ANN, now_us) && !meta.view().is_throttled(OLGA, now_us));
        let Ok(listed) = send_blocks(&rows, None, 10, now_us);
        assert_eq!((listed.items.len(), &listed.items[0].1.host[..]), (1, "evil.example"));
        let mut run = |at_us, actor, action| super::tests::run(&mut meta, &mut rows, at_us, actor, action);
        assert_eq!(run(45 + STOP_LIFE_US, ANN, release()), Err(Refusal::OwnAct));
        assert_eq!(run(50 + STOP_LIFE_US, OLGA, release()), Ok(()));
        assert!(!meta.view().is_throttled(ANN, now_us));
        let Ok(Some(released)) = send_block(&rows, ANN) else { panic!("the row is missing") };
        assert!(released.is_released(now_us + 100) && released.released_by == OLGA && !released.is_active(now_us));
        assert_eq!(SendBlock::decode(&released.encode()), Ok(released));
    }
}
