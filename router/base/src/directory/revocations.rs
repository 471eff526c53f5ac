//! The revoked tokens and users that the directory knows of.

use std::collections::HashMap;

use hansard_domain::PersonId;
use hansard_domain::limits::{REVOKED_TOKEN_GRACE_S, REVOKED_TOKEN_LIFE_S};
use hansard_proto::cluster::v1 as edge;
use hansard_runtime::Clock;

use super::revoked::Revoked;
use super::state::{Changes, State};

/// Lower bound on the count used to schedule sweeps of expired tokens; a small set is not worth sweeping.
const MIN_SWEEP_SIZE: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct Revocations {
    /// The ids of revoked tokens, each with its expiry in Unix seconds.
    pub(super) tokens: HashMap<String, i64>,
    /// The size of `tokens` after the last sweep of expired ones.
    unexpired: usize,
    people: HashMap<PersonId, Revoked>,
    /// Revocations that `meta` reported at login. They may be newer than the updates from links, but only those updates
    /// close sessions.
    logins: HashMap<PersonId, Revoked>,
}

impl State {
    pub fn token_revoked(&self, token_id: &str) -> bool {
        self.revocations.tokens.contains_key(token_id) || self.office.has_revoked(token_id)
    }

    /// Returns the second before which this user's tokens are revoked (0 if none are), and the user's highest known
    /// epoch. A restore revokes the tokens of all users, under the system user's id.
    pub fn person_revoked(&self, person: PersonId, clock: &dyn Clock) -> (i64, u64) {
        let Revocations { people, logins, .. } = &self.revocations;
        let restored_s = people.get(&PersonId::SYSTEM).map_or(0, |revoked| revoked.not_before_s(clock));
        let revoked =
            [people.get(&person), logins.get(&person), self.office.revocation_of(person)].into_iter().flatten();
        revoked.fold((restored_s, 0), |(not_before_s, epoch), revoked| {
            (revoked.not_before_s(clock).max(not_before_s), revoked.epoch().max(epoch))
        })
    }

    /// Moves the revocation that `meta` reported at login out of `view` into the directory, where later checks find it
    /// together with its age.
    pub(crate) fn record_login(&mut self, view: &mut edge::PersonView, clock: &dyn Clock) {
        let Ok(person) = PersonId::from_slice(&view.person) else { return };
        let not_before_s = std::mem::take(&mut view.not_before_s);
        if not_before_s > 0 {
            let revoked = Revoked::new(not_before_s, view.epoch, clock);
            self.revocations.logins.entry(person).or_insert(revoked).merge(revoked);
        }
    }
}

impl Revocations {
    /// Merges the revocations of a directory update, and adds the new ones to `changes`.
    pub(super) fn merge(&mut self, revoked: Vec<edge::Revocation>, clock: &dyn Clock, changes: &mut Changes) {
        for revocation in revoked {
            self.revoke(revocation, clock, changes);
        }
        self.forget_expired(seconds(clock));
    }

    fn revoke(&mut self, revocation: edge::Revocation, clock: &dyn Clock, changes: &mut Changes) {
        if !revocation.token_id.is_empty() {
            let expires_s = match revocation.expires_s {
                0 => seconds(clock).saturating_add(REVOKED_TOKEN_LIFE_S),
                reported => reported,
            };
            match self.tokens.get_mut(&revocation.token_id) {
                Some(known) => *known = expires_s.max(*known),
                None => {
                    self.tokens.insert(revocation.token_id.clone(), expires_s);
                    changes.tokens.push(revocation.token_id);
                }
            }
        }
        if let Ok(person) = PersonId::from_slice(&revocation.person) {
            let reported = Revoked::new(revocation.not_before_s, revocation.epoch, clock);
            let known = self.people.entry(person).or_insert_with(|| Revoked::new(0, 0, clock));
            let ends_tokens = revocation.not_before_s > known.raw_not_before_s();
            if known.merge(reported) {
                let people = if ends_tokens { &mut changes.people } else { &mut changes.renewed };
                people.push((person, known.epoch()));
            }
        }
    }

    /// Sweeps expired tokens once the set has doubled since the last sweep, which amortises the cost of the full scan.
    fn forget_expired(&mut self, now_s: i64) {
        if self.tokens.len() > 2 * self.unexpired.max(MIN_SWEEP_SIZE) {
            self.tokens.retain(|_, expires_s| expires_s.saturating_add(REVOKED_TOKEN_GRACE_S) >= now_s);
            self.unexpired = self.tokens.len();
        }
    }
}

/// Returns the wall-clock time in Unix seconds, for comparing with expiry times.
fn seconds(clock: &dyn Clock) -> i64 {
    clock.now_us().div_euclid(1_000_000)
}
