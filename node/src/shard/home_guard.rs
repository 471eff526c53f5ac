//! What a home asks of a shard's leader: it proposes only while the lease runs, and answers only for what has a copy
//! outside. A shard without a home passes both at once, unless it was just rescued and waits for its voters.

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

/// After so long the copies that answers wait for have arrived, if the line is up.
const BEHIND: ProposeError = ProposeError::Overloaded { retry_after: Duration::from_millis(250) };

/// One for each replica of a shard of rooms.
pub(super) struct HomeGuard {
    pub(super) replica: Replica,
    pub(super) lease: Arc<OfficeLease>,
    pub(super) pending: PendingAnswers,
    pub(super) uncopied: Arc<Uncopied>,
    /// The off-site replicas are reachable, but have accepted nothing for too long, as when their disks are full.
    pub(super) copy_is_stuck: AtomicBool,
    /// The office is isolated and in strict mode. Atomic because every send reads it.
    pub(super) is_blocked: AtomicBool,
    detector: Arc<Detector>,
    /// The term in which this replica, as leader, has found nothing of a home in its rows; only a leader puts it there.
    bare_in: AtomicU64,
    /// The shard had a home when that was last looked at. Atomic because every send reads it.
    has_home: AtomicBool,
    inherited: Mutex<Option<Inherited>>,
}

/// What holds for a shard with a home, at a moment.
pub(super) struct Terms {
    pub(super) site: String,
    pub(super) alone_s: u64,
    pub(super) beyond: bool,
    pub(super) strict: bool,
    /// The revision of `meta` by which that is so.
    pub(super) revision: u64,
    pub(super) state: OfficeState,
}

/// What the leader knows of the members outside the home.
#[derive(Clone, Copy, Default)]
pub(super) struct Outside {
    /// Up to this index one of them has the log on its disk.
    pub(super) index: u64,
    /// The node of one of them gives signs of life.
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

    /// The shard's terms; `None` if it has no home.
    ///
    /// # Errors
    /// This node is fenced, or its rows cannot be read.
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
        // A node that was down before a cut knows less of meta than the leaders before it did, and can't learn more.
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

    /// Whether the rows are known to say nothing of a home, without reading them.
    pub(super) fn is_bare(&self) -> bool {
        let leads = self.replica.leads();
        leads.serving && self.bare_in.load(Ordering::Relaxed) == leads.term
    }

    pub(super) fn state(&self) -> Result<OfficeState, ProposeError> {
        office::state(&self.replica.rows()).map_err(|_| ProposeError::Unknown { reason: "cannot read from storage" })
    }

    /// How the shard's lease stands on this node; `None` if it has no home.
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

    /// Whether an entry may be proposed now.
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

    /// Whether a person's request is taken. It is cheap while all is well, and the proposer looks again.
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

    /// How far the log has the copy that a final ack needs. `None` if this replica can no longer tell.
    pub(super) fn copy_progress(&self) -> Option<CopyProgress> {
        let progress = match self.terms().ok()? {
            // A repeated request is answered from the rows, which may exist on this node only.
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

    /// Whether no off-site copy can be made now. The audit log must say so first. It records the end of an isolation at
    /// most once a minute, so the link itself decides when acks wait again.
    pub(super) fn is_isolated(&self, terms: &Terms, outside: Outside) -> bool {
        let can_copy = outside.is_heard && !self.copy_is_stuck.load(Ordering::Relaxed);
        terms.state.is_alone() && (!can_copy || bug::is(Bug::FlappingSkipsCopy))
    }

    /// Looks at the members outside a site, voters or not, this one included. `None` if this replica does not lead.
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
