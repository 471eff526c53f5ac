//! Caches the facts that recently permitted a user to send in a room, so that most sends read no rows.
//!
//! The cache is valid for one leadership term and one policy version. Within them, every membership change is proposed
//! on this node and evicts the entries that it affects. A stale entry can only let through a request that apply then
//! refuses; it never causes a wrong refusal. A refusal from the cache is rechecked against the rows, and a refusal by
//! apply evicts the entry.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hansard_domain::{Action, LoadedFacts, Outcome, PersonId, RoomId};
use tokio::time::Instant;

use super::room_policy::PolicyEpoch;

/// The maximum number of (user, room) pairs cached per shard, at about 300 bytes each. On overflow the cache is
/// cleared, and each pair's next send reads the rows once.
const MAX_ENTRIES: usize = 8_192;
/// How long facts are cached for a DM. The other user may have become absent, which only the rows show.
const DM_TTL: Duration = Duration::from_secs(5);

/// The cached facts of one shard, by user and room.
#[derive(Default)]
pub(in crate::shard) struct PermitCache(Mutex<CacheState>);

#[derive(Default)]
struct CacheState {
    epoch: PolicyEpoch,
    facts: HashMap<(PersonId, RoomId), CachedFacts>,
}

#[derive(Clone)]
struct CachedFacts {
    facts: Arc<LoadedFacts>,
    until: Option<Instant>,
}

impl PermitCache {
    /// Returns the facts cached at the user's last send in the action's room, unless they have expired.
    pub(in crate::shard) fn get(
        &self,
        epoch: PolicyEpoch,
        actor: PersonId,
        action: &Action,
    ) -> Option<Arc<LoadedFacts>> {
        let room = room_of_send(action)?;
        let known = self.with(epoch, |facts| facts.get(&(actor, room)).cloned())?;
        let is_valid = known.until.is_none_or(|until| Instant::now() < until);
        is_valid.then_some(known.facts)
    }

    /// Caches the facts that permitted `action`, if it is a plain send.
    pub(in crate::shard) fn insert(&self, epoch: PolicyEpoch, actor: PersonId, action: &Action, facts: LoadedFacts) {
        let Some(room) = room_of_send(action) else { return };
        self.with(epoch, |known| {
            if known.len() >= MAX_ENTRIES {
                known.clear();
            }
            let direct = facts.room.as_ref().is_some_and(|room| room.pair.is_some());
            let until = direct.then(|| Instant::now() + DM_TTL);
            known.insert((actor, room), CachedFacts { facts: Arc::new(facts), until });
        });
    }

    /// Evicts the entry that an outcome shows to be stale.
    pub(in crate::shard) fn learn(&self, epoch: PolicyEpoch, actor: PersonId, action: &Action, outcome: Outcome) {
        let stale_key = match (*action, outcome) {
            (Action::SendMessage { room }, Outcome::Refused(_)) | (Action::Leave { room }, _) => (actor, room),
            (
                Action::Remove { room, person }
                | Action::RemoveByGroup { room, person, .. }
                | Action::SetRole { room, person, .. },
                _,
            ) => (person, room),
            _ => return,
        };
        self.with(epoch, |facts| facts.remove(&stale_key));
    }

    fn with<T>(&self, epoch: PolicyEpoch, work: impl FnOnce(&mut HashMap<(PersonId, RoomId), CachedFacts>) -> T) -> T {
        let mut kept = self.0.lock().expect("lock not poisoned");
        if kept.epoch != epoch {
            *kept = CacheState { epoch, facts: HashMap::new() };
        }
        work(&mut kept.facts)
    }
}

fn room_of_send(action: &Action) -> Option<RoomId> {
    match action {
        Action::SendMessage { room } => Some(*room),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::{Refusal, Role};

    use super::*;

    const ROOM: RoomId = RoomId::from_bytes([1; 16]);
    const ANN: PersonId = PersonId::from_bytes([2; 16]);
    const BEN: PersonId = PersonId::from_bytes([3; 16]);
    const SEND: Action = Action::SendMessage { room: ROOM };
    const DONE: Outcome = Outcome::Committed { seq: 2, time_us: 3, repeated: false };

    #[test]
    fn membership_change_refusal_or_new_epoch_evicts_cached_permit() {
        let known = PermitCache::default();
        let kept = |epoch| known.get(epoch, BEN, &SEND).is_some();
        let now = PolicyEpoch { term: 7, policy_version: 2 };
        let changes: [(PolicyEpoch, PersonId, Action, Outcome); 6] = [
            (now, ANN, Action::Remove { room: ROOM, person: BEN }, DONE),
            (now, ANN, Action::SetRole { room: ROOM, person: BEN, role: Role::Guest }, DONE),
            (now, BEN, Action::Leave { room: ROOM }, DONE),
            (now, BEN, SEND, Outcome::Refused(Refusal::NotMember)),
            (PolicyEpoch { term: 8, ..now }, ANN, SEND, DONE),
            (PolicyEpoch { policy_version: 3, ..now }, ANN, SEND, DONE),
        ];
        for (epoch, actor, action, outcome) in changes {
            known.insert(now, BEN, &SEND, LoadedFacts::default());
            known.learn(now, BEN, &SEND, DONE);
            known.learn(now, ANN, &Action::Remove { room: ROOM, person: ANN }, DONE);
            assert!(kept(now));
            known.learn(epoch, actor, &action, outcome);
            assert!(!kept(epoch), "{action:?}");
        }
    }

    #[test]
    fn permit_cache_is_cleared_when_full() {
        let known = PermitCache::default();
        for n in 0..=MAX_ENTRIES as u64 {
            let mut room = [0; 16];
            room[..8].copy_from_slice(&n.to_be_bytes());
            let send = Action::SendMessage { room: RoomId::from_bytes(room) };
            known.insert(PolicyEpoch::default(), BEN, &send, LoadedFacts::default());
        }
        assert_eq!(known.0.lock().unwrap().facts.len(), 1);
    }
}
