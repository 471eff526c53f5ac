//! Enforces a home office's conditions on a shard's leader: it proposes only while the lease is valid, and acknowledges
//! only entries that have reached an off-site replica. Neither condition applies to a shard without a home office, but
//! a shard that was just failed over must wait for its voters.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::office::{self, OfficeState};
use hansard_domain::read;
use openraft::async_runtime::watch::WatchReceiver;

use super::beyond::{CopyProgress, PendingAnswers, Uncopied};
use super::error::ProposeError;
use super::office_lease::{Inherited, OfficeLease, Standing};
use super::replica::Replica;
use crate::raft::Detector;
use crate::sync::Mutex;

/// The error for too many pending responses. If the WAN link is up, they are replicated within the retry delay.
const BEHIND: ProposeError = ProposeError::Overloaded { retry_after: Duration::from_millis(250) };

/// Enforces the lease and off-site acks for one replica of a room shard.
pub(super) struct HomeGuard {
    pub(super) replica: Replica,
    pub(super) lease: Arc<OfficeLease>,
    pub(super) pending: PendingAnswers,
    pub(super) uncopied: Arc<Uncopied>,
    /// Whether the off-site replicas are reachable but have accepted nothing for too long, as when their disks are
    /// full.
    pub(super) copy_is_stuck: AtomicBool,
    /// Whether the office is isolated and in strict mode. Atomic because every send reads it.
    pub(super) is_blocked: AtomicBool,
    detector: Arc<Detector>,
    /// The term in which this replica, as leader, found no office state in its rows. Only a leader writes that state,
    /// so the result holds for the whole term.
    bare_in: AtomicU64,
    /// Whether the shard had a home office at the last check. Atomic because every send reads it.
    has_home: AtomicBool,
    inherited: Mutex<Option<Inherited>>,
}

/// The current office settings and state of a shard that has a home office.
pub(super) struct Terms {
    pub(super) site: String,
    pub(super) alone_s: u64,
    pub(super) beyond: bool,
    pub(super) strict: bool,
    /// The revision of `meta` that these settings come from.
    pub(super) revision: u64,
    pub(super) state: OfficeState,
}

/// The leader's view of the off-site replicas.
#[derive(Clone, Copy, Default)]
pub(super) struct Outside {
    /// The highest log index that any off-site replica has on disk.
    pub(super) index: u64,
    /// Whether any off-site replica's node is reachable.
    pub(super) is_heard: bool,
}

impl HomeGuard {
    pub(super) fn new(replica: Replica, lease: Arc<OfficeLease>, detector: Arc<Detector>) -> Arc<Self> {
        let (pending, uncopied, copy_is_stuck, is_blocked, bare_in, has_home, inherited) = Default::default();
        Arc::new(Self {
            replica,
            lease,
            pending,
            uncopied,
            copy_is_stuck,
            is_blocked,
            detector,
            bare_in,
            has_home,
            inherited,
        })
    }

    /// Returns the shard's office settings, or `None` if it has no home office.
    ///
    /// # Errors
    /// Fails if this node is fenced, or its rows cannot be read.
    pub(super) fn terms(&self) -> Result<Option<Terms>, ProposeError> {
        let (view, leads) = (self.lease.view(), self.replica.leads());
        if self.lease.is_fenced(&view) {
            return Err(ProposeError::LeaseOver);
        }
        let home = view.place(self.replica.id()).and_then(|place| place.home.as_ref());
        let office = home.and_then(|home| view.offices.get(&home.site));
        if office.is_none() && self.is_bare() {
            return Ok(None);
        }
        let state = self.state()?;
        let is_bare = leads.serving && office.is_none() && state.alone_s == 0 && !state.is_alone();
        self.bare_in.store(if is_bare { leads.term } else { 0 }, Ordering::Relaxed);
        // A node that was down before a partition has an older view of `meta` than earlier leaders had, and cannot
        // update it.
        let rows_are_newer = state.alone_s > 0 && state.revision > view.revision;
        if rows_are_newer {
            self.lease.require(state.alone_s);
        }
        let (alone_s, revision) = match rows_are_newer && !self.lease.hears_meta() {
            true => (state.alone_s, state.revision),
            false => (office.map_or(0, |office| office.alone_s), view.revision),
        };
        self.has_home.store(alone_s > 0, Ordering::Relaxed);
        Ok((alone_s > 0).then(|| Terms {
            site: home.map_or(self.lease.site(), |home| home.site.as_str()).to_owned(),
            alone_s,
            beyond: office.is_none_or(|office| office.beyond),
            strict: office.is_some_and(|office| office.strict) && !bug::is(Bug::StrictIgnored),
            revision,
            state,
        }))
    }

    /// Whether the rows are known, without reading them, to hold no office state.
    pub(super) fn is_bare(&self) -> bool {
        let leads = self.replica.leads();
        leads.serving && self.bare_in.load(Ordering::Relaxed) == leads.term
    }

    pub(super) fn state(&self) -> Result<OfficeState, ProposeError> {
        office::state(&self.replica.rows()).map_err(|_| ProposeError::Unknown { reason: "cannot read from storage" })
    }

    /// Returns the state of the shard's lease on this node, or `None` if the shard has no home office.
    pub(super) fn standing(&self) -> Option<Standing> {
        match self.terms() {
            Ok(terms) => terms.map(|terms| self.standing_by(&terms)),
            Err(_) => Some(Standing::Over { since_us: 0 }),
        }
    }

    pub(super) fn standing_by(&self, terms: &Terms) -> Standing {
        let Terms { alone_s, state, .. } = terms;
        self.lease.standing(*alone_s, state.is_alone(), || {
            let last_us = read::last_us(&self.replica.rows()).ok().filter(|_| state.alone_s > 0)?;
            Inherited::age(&mut self.inherited.lock(), self.lease.clock(), (state.heard_us, last_us), *alone_s)
        })
    }

    fn awaits_voters(&self) -> bool {
        self.lease.view().awaits_voters(self.replica.id()) && !bug::is(Bug::HeirAcksAlone)
    }

    /// Checks that an entry may be proposed now.
    pub(super) fn may_propose(&self) -> Result<(), ProposeError> {
        if self.awaits_voters() {
            return Err(ProposeError::AwaitsVoters);
        }
        match self.standing() {
            None | Some(Standing::Connected | Standing::Alone { .. }) => Ok(()),
            Some(Standing::Starting) => Err(ProposeError::NotLeader { leader: None }),
            Some(Standing::Over { .. }) => Err(ProposeError::LeaseOver),
        }
    }

    /// Checks that a user's request may be accepted. This check is cheap while the office is connected, and the
    /// proposer checks again.
    pub(super) fn admits(&self) -> Result<(), ProposeError> {
        if !self.has_home.load(Ordering::Relaxed) {
            return Ok(());
        }
        if self.is_blocked.load(Ordering::Relaxed) {
            return Err(ProposeError::NoOffSiteCopy { office: self.lease.site().to_owned() });
        }
        if self.pending.is_full() {
            return Err(BEHIND);
        }
        if self.lease.hears_meta() { Ok(()) } else { self.may_propose() }
    }

    /// Returns how much of the log has the off-site replica that a final ack needs, or `None` if this replica can no
    /// longer determine that.
    pub(super) fn copy_progress(&self) -> Option<CopyProgress> {
        let progress = match self.terms().ok()? {
            // A retry gets its response from the rows, which may exist on this node only.
            _ if self.awaits_voters() => CopyProgress { index: 0, may_skip: false },
            Some(terms) => {
                let outside = self.outside(&terms.site)?;
                let may_skip = !terms.beyond || (!terms.strict && self.is_isolated(&terms, outside));
                CopyProgress { index: outside.index, may_skip }
            }
            None => CopyProgress { index: u64::MAX, may_skip: false },
        };
        self.uncopied.clear_through(progress.index);
        Some(progress)
    }

    /// Whether off-site replication is currently impossible. The audit log must first have recorded the isolation. The
    /// end of an isolation is recorded at most once a minute, so the state of the link decides when acks wait again.
    pub(super) fn is_isolated(&self, terms: &Terms, outside: Outside) -> bool {
        let can_copy = outside.is_heard && !self.copy_is_stuck.load(Ordering::Relaxed);
        terms.state.is_alone() && (!can_copy || bug::is(Bug::FlappingSkipsCopy))
    }

    /// Returns the status of the members outside `site`, whether voters or not, including this replica. Returns `None`
    /// if this replica is not the leader.
    pub(super) fn outside(&self, site: &str) -> Option<Outside> {
        let group = &self.replica.inner.group;
        let members = group.server_metrics().borrow_watched().membership_config.clone();
        let data = group.data_metrics();
        let data = data.borrow_watched();
        let (matched, mut outside) = (data.replication.as_ref()?, Outside::default());
        for (id, _) in members.nodes().filter(|(_, member)| member.site != site) {
            outside.index = outside.index.max(matched.get(id).and_then(Option::as_ref).map_or(0, |at| at.index));
            outside.is_heard |= id == group.node_id() || !self.detector.lost(*id);
        }
        Some(outside)
    }
}
