//! The registry of open sessions, indexed by user and by token so that a revocation finds them at once.

mod index;
mod profile_readers;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::topic::Topic;
use tokio::time::Instant;
use tonic::Code;

use crate::inbox::{CloseOrder, Inbox, SoftEvent, Sweep};
use crate::interest::Interest;
use crate::limits::Rates;
use crate::pace::{MessageRates, Pace};
use crate::principal::Principal;
use crate::{reason, refuse};
use index::Index;
use profile_readers::ReadProfiles;

/// The number of cached rate limiters at which eviction of the unused limiters starts.
const LIMITER_EVICTION_THRESHOLD: usize = 65_536;

#[derive(Debug)]
struct OpenSession {
    principal: Arc<Principal>,
    inbox: Arc<Inbox>,
    since: Instant,
}

#[derive(Debug, Default)]
struct State {
    open: HashMap<u64, OpenSession>,
    by_person: Index<PersonId>,
    by_token: Index<Arc<str>>,
    /// Sessions of bots, by the bot's owner.
    by_owner: Index<PersonId>,
    /// Each session's token expiry in Unix seconds, with the session's number, soonest first.
    expiries: BTreeSet<(i64, u64)>,
    /// The profiles that each session has read.
    read_profiles: BTreeMap<u64, ReadProfiles>,
    rates: HashMap<PersonId, Arc<Mutex<Pace>>>,
    /// The size of `rates` after the last eviction.
    active: usize,
}

#[derive(Debug)]
pub struct Sessions {
    /// Wakes silent sessions for their liveness checks.
    pub sweep: Sweep,
    /// The topics that this router needs, which include every user with a session.
    pub interest: Arc<Interest>,
    state: Mutex<State>,
    next: AtomicU64,
    rates: Rates,
    messages: MessageRates,
}

impl Sessions {
    pub fn new(rates: Rates, messages: MessageRates) -> Self {
        let (sweep, interest, state) = (Sweep::default(), Arc::default(), Mutex::default());
        Self { sweep, interest, state, next: AtomicU64::new(1), rates, messages }
    }

    pub fn rates(&self) -> &Rates {
        &self.rates
    }

    /// Allocates the session number for a new connection.
    pub fn next_number(&self) -> u64 {
        self.next.fetch_add(1, Ordering::Relaxed)
    }

    pub fn len(&self) -> usize {
        self.lock().open.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds a session.
    ///
    /// # Errors
    /// Fails if the router or the user already has the maximum number of sessions.
    pub fn enter(&self, principal: Arc<Principal>, inbox: Arc<Inbox>) -> Result<(), Status> {
        let mut state = self.lock();
        let of_person = state.by_person.count(&principal.person);
        for (found, limit, whose) in [
            (state.open.len(), self.rates.sessions, "this router"),
            (of_person, self.rates.person_sessions, "a user on this router"),
        ] {
            if found >= limit {
                let text = format!("{whose} can have at most {limit} sessions; try another router");
                let metadata = [("limit", limit.to_string())];
                let full = status::with_metadata(Code::ResourceExhausted, reason::TOO_MANY_SESSIONS, text, metadata);
                return Err(status::add_retry(full, Duration::from_secs(5)));
            }
        }
        let session = inbox.session;
        state.by_person.insert(principal.person, session);
        if let Some(token) = &principal.token_id {
            state.by_token.insert(token.clone(), session);
        }
        if let Some(owner) = principal.owner {
            state.by_owner.insert(owner, session);
        }
        state.expiries.insert((principal.expires_s, session));
        let since = Instant::now();
        self.interest.add(Topic::Sessions(principal.person));
        state.open.insert(session, OpenSession { principal, inbox, since });
        Ok(())
    }

    /// Removes a session. Returns its user if this was the user's last session.
    pub fn leave(&self, session: u64) -> Option<PersonId> {
        let mut state = self.lock();
        let open = state.open.remove(&session)?;
        state.expiries.remove(&(open.principal.expires_s, session));
        state.read_profiles.remove(&session);
        if let Some(token) = &open.principal.token_id {
            state.by_token.remove(token, session);
        }
        if let Some(owner) = &open.principal.owner {
            state.by_owner.remove(owner, session);
        }
        let person = open.principal.person;
        let was_last = state.by_person.remove(&person, session);
        if was_last {
            self.interest.release(Topic::Sessions(person));
        }
        was_last.then_some(person)
    }

    pub fn has(&self, person: PersonId) -> bool {
        self.lock().by_person.count(&person) > 0
    }

    /// Returns the user's rate limiter on this router, which is shared by all their sessions and calls.
    pub fn rate(&self, person: PersonId) -> Arc<Mutex<Pace>> {
        let mut state = self.lock();
        // Evict only once the map has doubled since the last eviction, which amortises the cost of the full scan.
        if state.rates.len() >= LIMITER_EVICTION_THRESHOLD.max(state.active * 2) {
            state.rates.retain(|_, rate| Arc::strong_count(rate) > 1);
            state.active = state.rates.len();
        }
        let pace = || Arc::new(Mutex::new(Pace::new(&self.rates, &self.messages, Instant::now())));
        state.rates.entry(person).or_insert_with(pace).clone()
    }

    /// Sends a soft event to all of a user's sessions on this router, other than the session `except`.
    pub fn notify(&self, person: PersonId, except: Option<u64>, soft: &SoftEvent) {
        let state = self.lock();
        for session in state.by_person.get(&person).filter(|session| Some(**session) != except) {
            if let Some(open) = state.open.get(session) {
                open.inbox.soft(soft.clone());
            }
        }
    }

    /// Sends an event that a node had `age` ago to those of a user's sessions that may have been open by then. The time
    /// in transit makes a session look older, never younger, so none misses the event.
    pub fn notify_late(&self, person: PersonId, age: Duration, only_syncing: bool, soft: &SoftEvent) {
        let state = self.lock();
        for open in state.by_person.get(&person).filter_map(|session| state.open.get(session)) {
            if open.since.elapsed() >= age && (!only_syncing || open.inbox.syncs_rooms()) {
                open.inbox.soft(soft.clone());
            }
        }
    }

    /// Subscribes a session to changes of its user's room list. Does nothing for calls outside a session.
    pub fn start_room_sync(&self, session: u64) {
        if let Some(open) = self.lock().open.get(&session) {
            open.inbox.start_room_sync();
        }
    }

    /// Sends an event to those of a user's sessions that are subscribed to changes of the room list.
    pub fn notify_syncing(&self, person: PersonId, soft: &SoftEvent) {
        let state = self.lock();
        for session in state.by_person.get(&person) {
            if let Some(open) = state.open.get(session).filter(|open| open.inbox.syncs_rooms()) {
                open.inbox.soft(soft.clone());
            }
        }
    }

    /// Closes the sessions of a revoked token.
    pub fn revoke_token(&self, token_id: &str) {
        let state = self.lock();
        for session in state.by_token.get(token_id) {
            if let Some(open) = state.open.get(session) {
                open.inbox.order(revoked());
            }
        }
    }

    /// Closes the sessions that a user opened before `epoch`. The tokens' issue times are ignored, because the issuer's
    /// clock may be ahead.
    pub fn revoke_person(&self, person: PersonId, epoch: u64) {
        self.close_before_epoch(person, epoch, &revoked());
        self.renew_bots(person);
    }

    /// Makes a user's bots reconnect, so that nodes check their access again.
    fn renew_bots(&self, person: PersonId) {
        let text = "the account of this bot's owner has changed: reconnect with the same token";
        let status = refuse::unavailable(reason::ROLE_CHANGED, text);
        let order = CloseOrder { status, after: Some(Duration::ZERO) };
        let state = self.lock();
        for session in state.by_owner.get(&person) {
            if let Some(open) = state.open.get(session) {
                open.inbox.order(order.clone());
            }
        }
    }

    /// Makes a user's sessions from before `epoch` reconnect with the same tokens, because the user's roles have
    /// changed.
    pub fn renew_person(&self, person: PersonId, epoch: u64) {
        let text = "your role has changed: reconnect with the same token";
        let status = refuse::unavailable(reason::ROLE_CHANGED, text);
        self.close_before_epoch(person, epoch, &CloseOrder { status, after: Some(Duration::ZERO) });
        self.renew_bots(person);
    }

    fn close_before_epoch(&self, person: PersonId, epoch: u64, order: &CloseOrder) {
        let state = self.lock();
        for session in state.by_person.get(&person) {
            if let Some(open) = state.open.get(session).filter(|open| open.principal.epoch < epoch) {
                open.inbox.order(order.clone());
            }
        }
    }

    /// Closes the sessions whose tokens have expired by `now_s`.
    ///
    /// Expiry is compared with the wall clock. A timer started at login would be wrong if the machine is suspended or
    /// its clock is corrected.
    pub fn expire(&self, now_s: i64) {
        let mut state = self.lock();
        while let Some((_, session)) = state.expiries.first().copied().filter(|(expires_s, _)| *expires_s <= now_s) {
            state.expiries.pop_first();
            if let Some(open) = state.open.get(&session) {
                open.inbox.order(CloseOrder {
                    status: refuse::unauthenticated(reason::TOKEN_EXPIRED, refuse::EXPIRED_TEXT),
                    after: None,
                });
            }
        }
    }

    /// Closes each session for whose principal `order` returns a close order.
    pub fn close_matching(&self, order: impl Fn(&Principal) -> Option<CloseOrder>) {
        for open in self.lock().open.values() {
            if let Some(order) = order(&open.principal) {
                open.inbox.order(order);
            }
        }
    }

    /// The inboxes of all sessions, for broadcasts.
    pub fn inboxes(&self) -> Vec<Arc<Inbox>> {
        self.lock().open.values().map(|open| open.inbox.clone()).collect()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn revoked() -> CloseOrder {
    CloseOrder { status: refuse::unauthenticated(reason::TOKEN_REVOKED, refuse::REVOKED_TEXT), after: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn principal(person: u8, token: &str, epoch: u64) -> Principal {
        Principal {
            person: PersonId::from_bytes([person; 16]),
            epoch,
            operator: false,
            issuer: "i".into(),
            token_id: Some(token.into()),
            issued_s: 0,
            expires_s: i64::MAX,
            scopes: crate::principal::Scopes::ALL,
            notice: 0,
            program: false,
            owner: None,
        }
    }

    fn enter(sessions: &Sessions, principal: Principal) -> Arc<Inbox> {
        let inbox = Arc::new(Inbox::new(sessions.next_number()));
        sessions.enter(principal.into(), inbox.clone()).unwrap();
        inbox
    }

    #[test]
    fn revocation_closes_only_the_affected_sessions() {
        let sessions = Sessions::new(Rates::default(), MessageRates::default());
        let a = enter(&sessions, principal(1, "a", 0));
        let b = enter(&sessions, principal(1, "b", 1));
        let c = enter(&sessions, principal(2, "c", 0));
        sessions.revoke_token("a");
        assert!(a.take().order.is_some() && b.take().order.is_none() && c.take().order.is_none());
        sessions.revoke_person(PersonId::from_bytes([1; 16]), 1);
        assert!(a.take().order.is_some() && b.take().order.is_none() && c.take().order.is_none());
        sessions.revoke_person(PersonId::from_bytes([1; 16]), 2);
        assert!(b.take().order.is_some() && c.take().order.is_none());
        assert_eq!(sessions.leave(a.session), None);
        assert_eq!(sessions.leave(b.session), Some(PersonId::from_bytes([1; 16])));
        assert_eq!((sessions.len(), sessions.lock().by_token.get("b").count()), (1, 0));
    }

    // Promise counts-are-right.
    #[test]
    fn late_update_reaches_only_sessions_that_are_as_old() {
        let (sessions, person) =
            (Sessions::new(Rates::default(), MessageRates::default()), PersonId::from_bytes([1; 16]));
        let [old, new] = ["a", "b"].map(|token| enter(&sessions, principal(1, token, 0)));
        let (age, event) = (Duration::from_secs(5), SoftEvent::Own(crate::own_update::OwnUpdate::RESYNC));
        sessions.lock().open.get_mut(&old.session).unwrap().since -= age;
        let received = |only_syncing| {
            sessions.notify_late(person, age, only_syncing, &event);
            [&old, &new].map(|inbox| inbox.take().soft.len())
        };
        assert_eq!([received(false), received(true)], [[1, 0], [0, 0]]);
        old.start_room_sync();
        assert_eq!(received(true), [1, 0]);
    }

    #[test]
    fn user_is_declared_until_the_last_session_ends() {
        let sessions = Sessions::new(Rates::default(), MessageRates::default());
        let inboxes = ["a", "b"].map(|token| enter(&sessions, principal(1, token, 0)));
        let withdrawn = inboxes.map(|inbox| {
            sessions.leave(inbox.session);
            sessions.interest.sweep()
        });
        assert_eq!(withdrawn, [vec![], vec![PersonId::from_bytes([1; 16])]]);
    }

    // Promise tokens-are-checked.
    #[test]
    fn session_closes_when_wall_clock_passes_token_expiry() {
        let sessions = Sessions::new(Rates::default(), MessageRates::default());
        let until = |expires_s| enter(&sessions, Principal { expires_s, ..principal(1, "t", 0) });
        let (brief, long, gone) = (until(100), until(10_000), until(100));
        sessions.leave(gone.session);
        sessions.expire(99);
        assert!(brief.take().order.is_none());
        // The machine was suspended for two hours, or its clock was corrected.
        sessions.expire(7_300);
        let order = brief.take().order.expect("the token has expired");
        assert!(status::has_reason(&order.status, reason::TOKEN_EXPIRED));
        assert!(long.take().order.is_none() && gone.take().order.is_none());
        // The close order is sent only once.
        sessions.expire(7_301);
        assert!(brief.take().order.is_none());
    }

    #[test]
    fn idle_rate_limiters_are_evicted_and_active_are_kept() {
        let sessions = Sessions::new(Rates::default(), MessageRates::default());
        let person = |number: usize| PersonId::from_bytes((number as u128).to_be_bytes());
        let remembered = || sessions.lock().rates.len();
        let mut active: Vec<_> = (0..LIMITER_EVICTION_THRESHOLD).map(|number| sessions.rate(person(number))).collect();
        assert_eq!(remembered(), LIMITER_EVICTION_THRESHOLD);
        // The first limiter over the threshold triggers a scan that evicts nothing. The following insertions must not
        // scan again.
        for number in LIMITER_EVICTION_THRESHOLD..LIMITER_EVICTION_THRESHOLD * 2 {
            sessions.rate(person(number));
            assert_eq!(remembered(), number + 1);
        }
        active.truncate(10);
        sessions.rate(person(LIMITER_EVICTION_THRESHOLD * 2));
        assert_eq!(remembered(), 11, "the active limiters and the newest remain");
        assert!(Arc::ptr_eq(&active[3], &sessions.rate(person(3))), "an active user keeps the same limiter");
        for number in 0..LIMITER_EVICTION_THRESHOLD * 3 {
            sessions.rate(person(number));
            assert!(remembered() <= LIMITER_EVICTION_THRESHOLD);
        }
    }

    #[test]
    fn session_limits_apply_per_user_and_per_router() {
        let rates = Rates { person_sessions: 1, sessions: 2, ..Rates::default() };
        let sessions = Sessions::new(rates, MessageRates::default());
        let enter =
            |person| sessions.enter(principal(person, "t", 0).into(), Arc::new(Inbox::new(sessions.next_number())));
        enter(1).unwrap();
        assert!(status::has_reason(&enter(1).unwrap_err(), reason::TOO_MANY_SESSIONS));
        enter(2).unwrap();
        assert!(status::has_reason(&enter(3).unwrap_err(), reason::TOO_MANY_SESSIONS));
    }
}
