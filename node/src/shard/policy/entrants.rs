//! Users who were recently admitted to a room, and whose membership may not be in the rows yet.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use hansard_domain::PersonId;
use tokio::time::Instant;

use super::segment_index::SegmentIndex;

#[derive(Default)]
pub(super) struct Entrants {
    users: SegmentIndex,
    expiries: HashMap<PersonId, Instant>,
    by_expiry: BTreeSet<(Instant, PersonId)>,
}

impl Entrants {
    /// Counts `user` as an entrant for `period` from now.
    pub(super) fn admit(&mut self, user: PersonId, period: Duration) {
        self.unexpired().insert(user);
        let expiry = Instant::now() + period;
        if let Some(previous) = self.expiries.insert(user, expiry) {
            self.by_expiry.remove(&(previous, user));
        }
        self.by_expiry.insert((expiry, user));
    }

    /// Drops expired entrants and returns the remaining users.
    pub(super) fn unexpired(&mut self) -> &mut SegmentIndex {
        let now = Instant::now();
        while let Some((_, user)) = self.by_expiry.first().copied().filter(|(expiry, _)| *expiry < now) {
            self.by_expiry.pop_first();
            self.expiries.remove(&user);
            self.users.remove(user);
        }
        &mut self.users
    }
}
