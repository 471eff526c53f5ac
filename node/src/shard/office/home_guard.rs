//! Decides when a shard's leader may propose, and whether its acks are final. A shard with a home office proposes only
//! while the lease is valid, and one that was just failed over waits for its voters. In every shard, an ack is final
//! only once its entry is at two sites, unless the operators chose a single site.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::office::{self, OfficeState};
use hansard_domain::placement::durability::{is_strict, needs_two_sites};
use hansard_domain::{ShardId, read};
use hansard_runtime::telemetry::Parents;
use openraft::async_runtime::watch::WatchReceiver;

use super::lease::{Inherited, LeaseState, OfficeLease};
use super::offsite_ack::{OffsiteProgress, POLL_INTERVAL, PendingResponses, ProvisionalIndex};
use super::replica_sites::{self, OffsiteStatus};
use crate::raft::Detector;
use crate::shard::error::{ProposeError, UNREADABLE};
use crate::shard::replica::Replica;
use crate::sync::Mutex;

/// The error when too many responses await off-site replication. If the WAN link is up, their entries are replicated
/// within the retry delay.
const TOO_MANY_PENDING: ProposeError = ProposeError::Overloaded { retry_after: Duration::from_millis(250) };

const OFFSITE_TIMEOUT: ProposeError = ProposeError::Unknown { reason: "timed out waiting for an off-site replica" };

/// How long an ack of a shard without a home office waits for a second site that is reachable but makes no progress.
/// One failed process may delay messages by at most 3 seconds.
const SECOND_SITE_PATIENCE: Duration = Duration::from_secs(2);

/// Enforces the lease and off-site acks for one replica.
pub(in crate::shard) struct HomeGuard {
    pub(in crate::shard) replica: Replica,
    pub(in crate::shard) lease: Arc<OfficeLease>,
    pub(in crate::shard) pending: PendingResponses,
    pub(in crate::shard) provisional_index: Arc<ProvisionalIndex>,
    /// Whether the off-site replicas are reachable but have accepted nothing for too long, as when their disks are
    /// full.
    pub(in crate::shard) offsite_is_stuck: AtomicBool,
    /// Whether the shard is strict, and cannot replicate to another site. Atomic because every send reads it.
    pub(in crate::shard) is_blocked: AtomicBool,
    detector: Arc<Detector>,
    /// The term in which this replica, as leader, found no office state in its rows. Only a leader writes that state,
    /// so the result holds for the whole term.
    no_home_term: AtomicU64,
    /// Whether the shard had a home office at the last check. Atomic because every send reads it.
    has_home: AtomicBool,
    inherited: Mutex<Option<Inherited>>,
    /// The index at which the second site exceeded [`SECOND_SITE_PATIENCE`]. Acks wait again once it advances.
    stalled_at: Mutex<Option<u64>>,
}

/// The current office settings and state of a shard that has a home office.
pub(in crate::shard) struct OfficeTerms {
    pub(in crate::shard) site: String,
    pub(in crate::shard) lease_s: u64,
    pub(in crate::shard) offsite_ack: bool,
    pub(in crate::shard) strict: bool,
    /// The revision of `meta` that these settings come from.
    pub(in crate::shard) revision: u64,
    pub(in crate::shard) state: OfficeState,
}

impl HomeGuard {
    pub(in crate::shard) fn new(replica: Replica, lease: Arc<OfficeLease>, detector: Arc<Detector>) -> Arc<Self> {
        let (pending, provisional_index, offsite_is_stuck, is_blocked, no_home_term, has_home, inherited) =
            Default::default();
        Arc::new(Self {
            replica,
            lease,
            pending,
            provisional_index,
            offsite_is_stuck,
            is_blocked,
            detector,
            no_home_term,
            has_home,
            inherited,
            stalled_at: Mutex::default(),
        })
    }

    /// Returns the shard's office settings, or `None` if it has no home office.
    ///
    /// # Errors
    /// Fails if this node is fenced, or its rows cannot be read.
    pub(in crate::shard) fn terms(&self) -> Result<Option<OfficeTerms>, ProposeError> {
        if self.replica.id() == ShardId::META {
            return Ok(None);
        }
        let (view, leads) = (self.lease.view(), self.replica.leads());
        if self.lease.is_fenced(&view) {
            return Err(ProposeError::LeaseExpired);
        }
        let home = view.place(self.replica.id()).and_then(|place| place.home.as_ref());
        let office = home.and_then(|home| view.offices.get(&home.site));
        if office.is_none() && self.has_no_home() {
            return Ok(None);
        }
        let state = self.state()?;
        let has_no_home = leads.serving && office.is_none() && state.lease_s == 0 && !state.is_isolated();
        self.no_home_term.store(if has_no_home { leads.term } else { 0 }, Ordering::Relaxed);
        // A node that was down before a partition has an older view of `meta` than earlier leaders had, and cannot
        // update it.
        let rows_are_newer = state.lease_s > 0 && state.revision > view.revision;
        if rows_are_newer {
            self.lease.require(state.lease_s);
        }
        let (lease_s, revision) = match rows_are_newer && !self.lease.can_reach_meta() {
            true => (state.lease_s, state.revision),
            false => (office.map_or(0, |office| office.lease_s), view.revision),
        };
        self.has_home.store(lease_s > 0, Ordering::Relaxed);
        Ok((lease_s > 0).then(|| OfficeTerms {
            site: home.map_or(self.lease.site(), |home| home.site.as_str()).to_owned(),
            lease_s,
            offsite_ack: office.is_none_or(|office| office.offsite_ack),
            strict: office.is_some_and(|office| office.strict) && !bug::is(Bug::StrictIgnored),
            revision,
            state,
        }))
    }

    /// Whether the rows are known, without reading them, to hold no office state.
    pub(in crate::shard) fn has_no_home(&self) -> bool {
        let leads = self.replica.leads();
        leads.serving && self.no_home_term.load(Ordering::Relaxed) == leads.term
    }

    pub(in crate::shard) fn state(&self) -> Result<OfficeState, ProposeError> {
        office::state(&self.replica.rows()).map_err(|_| UNREADABLE)
    }

    /// Returns the state of the shard's lease on this node, or `None` if the shard has no home office.
    pub(in crate::shard) fn lease_state(&self) -> Option<LeaseState> {
        match self.terms() {
            Ok(terms) => terms.map(|terms| self.lease_state_for(&terms)),
            Err(_) => Some(LeaseState::Expired { since_us: 0 }),
        }
    }

    pub(super) fn lease_state_for(&self, terms: &OfficeTerms) -> LeaseState {
        let OfficeTerms { lease_s, state, .. } = terms;
        self.lease.lease_state(*lease_s, state.is_isolated(), || {
            let last_us = read::last_us(&self.replica.rows()).ok().filter(|_| state.lease_s > 0)?;
            Inherited::age(&mut self.inherited.lock(), self.lease.clock(), (state.last_contact_us, last_us), *lease_s)
        })
    }

    fn awaits_voters(&self) -> bool {
        self.lease.view().awaits_voters(self.replica.id()) && !bug::is(Bug::SoleVoterAcks)
    }

    /// Checks that an entry may be proposed now: the shard has enough voters after a forced failover, and its office's
    /// lease is valid.
    pub(in crate::shard) fn may_propose(&self) -> Result<(), ProposeError> {
        if self.awaits_voters() {
            return Err(ProposeError::AwaitsVoters);
        }
        match self.lease_state() {
            None | Some(LeaseState::Connected | LeaseState::Isolated { .. }) => Ok(()),
            Some(LeaseState::Starting) => Err(ProposeError::NotLeader { leader: None }),
            Some(LeaseState::Expired { .. }) => Err(ProposeError::LeaseExpired),
        }
    }

    /// Checks that a user's request may be accepted. This check is cheap while the office is connected, and the
    /// proposer checks again.
    pub(in crate::shard) fn admits(&self) -> Result<(), ProposeError> {
        if self.is_blocked.load(Ordering::Relaxed) {
            return Err(ProposeError::NoOffSiteCopy { office: self.lease.site().to_owned() });
        }
        if self.pending.is_full() {
            return Err(TOO_MANY_PENDING);
        }
        if !self.has_home.load(Ordering::Relaxed) || self.lease.can_reach_meta() { Ok(()) } else { self.may_propose() }
    }

    /// Returns how much of the log has the off-site replica that a final ack needs, or `None` if this replica can no
    /// longer determine that.
    pub(in crate::shard) fn offsite_progress(&self) -> Option<OffsiteProgress> {
        let progress = match (self.terms().ok()?, replica_sites::committing_site(&self.replica)) {
            // A retry gets its response from the rows, which may exist on this node only.
            _ if self.awaits_voters() => OffsiteProgress { index: 0, allows_provisional: false },
            (Some(terms), site) if site.as_ref().is_none_or(|site| *site == terms.site) => {
                let (offsite, index) = replica_sites::progress(&self.replica, &self.detector, &terms.site)?;
                let allows_provisional = !terms.offsite_ack || (!terms.strict && self.is_isolated(&terms, offsite));
                OffsiteProgress { index, allows_provisional }
            }
            (_, Some(site)) if self.needs_second_site(&site) => {
                let (offsite, index) = replica_sites::progress(&self.replica, &self.detector, &site)?;
                let can_replicate = offsite.is_reachable && *self.stalled_at.lock() != Some(index);
                OffsiteProgress { index, allows_provisional: !can_replicate && !self.is_strict_at(&site) }
            }
            _ => OffsiteProgress { index: u64::MAX, allows_provisional: false },
        };
        self.provisional_index.clear_through(progress.index);
        Some(progress)
    }

    /// The members count too, because this node's view of `meta` may not have the second site yet.
    fn needs_second_site(&self, site: &str) -> bool {
        let view = self.lease.view();
        let is_intended = || view.place(self.replica.id()).is_some_and(|place| needs_two_sites(&view, place));
        (replica_sites::has_member_outside(&self.replica, site) || is_intended()) && !bug::is(Bug::FinalAckFollowsHome)
    }

    fn is_strict_at(&self, site: &str) -> bool {
        let view = self.lease.view();
        view.place(self.replica.id()).is_some_and(|place| is_strict(&view, place, site))
    }

    /// Whether this replica leads a shard whose majority is in a strict office, and reaches no replica outside it.
    pub(in crate::shard) fn lacks_required_site(&self) -> bool {
        replica_sites::committing_site(&self.replica)
            .filter(|site| self.is_strict_at(site) && self.needs_second_site(site))
            .is_some_and(|site| self.offsite(&site).is_some_and(|offsite| !offsite.is_reachable))
    }

    /// Whether strict mode stops a shard with a home office. If that office has too few nodes, another site may hold the
    /// majority, and then that site's mode applies.
    pub(in crate::shard) fn must_refuse(&self, terms: &OfficeTerms, offsite: OffsiteStatus) -> bool {
        match replica_sites::committing_site(&self.replica) {
            Some(site) if site != terms.site => self.lacks_required_site(),
            _ => terms.strict && self.is_isolated(terms, offsite),
        }
    }

    /// Whether off-site replication is currently impossible. The audit log must first have recorded the isolation. The
    /// end of an isolation is recorded at most once a minute, so the state of the link decides when acks wait again.
    pub(in crate::shard) fn is_isolated(&self, terms: &OfficeTerms, offsite: OffsiteStatus) -> bool {
        let can_replicate = offsite.is_reachable && !self.offsite_is_stuck.load(Ordering::Relaxed);
        terms.state.is_isolated() && (!can_replicate || bug::is(Bug::FlappingSkipsCopy))
    }

    /// Returns the status of the members outside `site`, whether voters or not, including this replica. Returns `None`
    /// if this replica is not the leader.
    pub(in crate::shard) fn offsite(&self, site: &str) -> Option<OffsiteStatus> {
        replica_sites::progress(&self.replica, &self.detector, site).map(|(offsite, _)| offsite)
    }

    /// Waits until the log up to `index` may be acknowledged. `responses` is the number of writers that are waiting.
    ///
    /// # Errors
    /// Fails with an unknown outcome: the entry is committed, but would be lost if the office were destroyed.
    pub(in crate::shard) async fn wait_for_offsite(
        &self,
        index: u64,
        responses: usize,
        spans: Parents,
    ) -> Result<(), ProposeError> {
        let mut progress = self.offsite_progress().ok_or(OFFSITE_TIMEOUT)?;
        if bug::is(Bug::AckSkipsOffsite) {
            return Ok(());
        }
        if progress.index < index && !progress.allows_provisional {
            let mut span = spans.start("offsite_wait");
            let mut wait = self.pending.add(index, responses);
            // The entry may have been replicated between the check above and joining the queue.
            self.pending.release(self.offsite_progress());
            let released = async {
                let mut reached = progress.index;
                loop {
                    if let Ok(released) = tokio::time::timeout(SECOND_SITE_PATIENCE, &mut wait).await {
                        return released;
                    }
                    *self.stalled_at.lock() = Some(reached);
                    let now = self.offsite_progress();
                    reached = now.map_or(reached, |now| now.index);
                    self.pending.release(now);
                }
            };
            let waited = tokio::time::timeout(self.replica.inner.tuning.propose_timeout, released).await;
            progress = waited.ok().and_then(Result::ok).ok_or(OFFSITE_TIMEOUT).inspect_err(|error| span.fail(error))?;
            span.set("provisional", || progress.index < index);
        }
        if progress.index < index {
            self.provisional_index.raise_to(index);
        }
        Ok(())
    }

    /// Releases pending responses as their entries are replicated off-site. Runs until the shard stops.
    pub(in crate::shard) async fn release_responses(self: Arc<Self>) {
        let (mut leadership, mut data) = (self.replica.leadership(), self.replica.inner.group.data_metrics());
        loop {
            let has_pending = self.pending.count() > 0;
            tokio::select! {
                biased;
                changed = leadership.changed() => if changed.is_err() { break },
                changed = data.changed(), if has_pending => if changed.is_err() { break },
                () = self.pending.became_non_empty.notified() => {}
                () = tokio::time::sleep(POLL_INTERVAL), if has_pending => {}
            }
            if self.pending.count() > 0 {
                self.pending.release(self.offsite_progress());
            }
        }
        self.pending.release(None);
    }
}
