//! Records in the audit log the requests of authenticated users that this router refused. Refusals are counted by user
//! and reason, and sent in rounds to the user's home shard, so that a flood becomes a single count.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures_util::{StreamExt, stream};
use hansard_domain::Refusal;
use hansard_domain::{PersonId, RequestId};
use hansard_proto::cluster::v1::ReportRefusals;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_runtime::{Clock, Entropy};
use tonic::Code;

use crate::directory::Target;
use crate::limits::{MAX_PENDING_REFUSALS, REFUSALS_INTERVAL, REFUSALS_ROUND};
use crate::metrics::Metrics;
use crate::principal::Principal;
use crate::refuse::Fault;
use crate::upstream::Upstream;
use crate::upstream::marks;
use crate::{reason, refuse};

#[derive(Debug, Clone)]
struct RefusalCount {
    who: Principal,
    count: u64,
    first_us: i64,
    last_us: i64,
}

/// A frozen count with its own request id, so that it is recorded at most once however often it is sent.
#[derive(Debug)]
struct Report {
    request: RequestId,
    reason: String,
    counted: RefusalCount,
    /// Whether an earlier attempt may have been recorded.
    unknown: bool,
}

#[derive(Debug, Default)]
struct Waiting {
    counts: HashMap<(PersonId, String), RefusalCount>,
    /// Reports with an unknown outcome, which are resent to resolve it.
    unknown: VecDeque<Report>,
}

impl Waiting {
    fn is_full(&self) -> bool {
        self.counts.len() + self.unknown.len() >= MAX_PENDING_REFUSALS
    }
}

/// The outcome of a failed attempt to send a report.
#[derive(Debug, PartialEq, Eq)]
enum FailureKind {
    /// The report was certainly not recorded.
    NotDone,
    /// The report may have been recorded.
    Unknown,
    /// The cluster rejected the report.
    Refused,
}

pub struct Refusals {
    waiting: Mutex<Waiting>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    metrics: Arc<Metrics>,
}

impl Refusals {
    pub fn new(clock: Arc<dyn Clock>, entropy: Arc<dyn Entropy>, metrics: Arc<Metrics>) -> Self {
        Self { waiting: Mutex::default(), clock, entropy, metrics }
    }

    /// Runs a request's handler, and records its refusal unless a node has. Also returns whether a change is
    /// provisional.
    ///
    /// A node's refusal counts only if it denies access. A lookup that finds nothing is no refused request.
    pub async fn dispatch<T>(
        &self,
        who: &Principal,
        handler: impl Future<Output = Result<T, Fault>>,
    ) -> Result<(T, bool), Status> {
        let (result, marks) = marks::collect(handler).await;
        // A private room is reported as unknown to those who may not see it.
        let denies_access = |refused: &Status| {
            status::code_of(refused) == Code::PermissionDenied
                || status::refusal_of(refused) == Some(Refusal::RoomUnknown)
        };
        match &result {
            Err(Fault::Router(refused)) => self.add(who, refused),
            Err(Fault::Node(refused)) if marks.unrecorded && denies_access(refused) => self.add(who, refused),
            _ => {}
        }
        result.map(|response| (response, marks.provisional)).map_err(Fault::into_status)
    }

    /// Counts a refusal in the metrics, and queues it for the audit log unless too many are pending.
    pub fn add(&self, who: &Principal, refused: &Status) {
        Metrics::count(&self.metrics.refusals, refused);
        let Some(reason) = status::reason_of(refused) else { return };
        let now_us = self.clock.now_us();
        let mut waiting = self.waiting();
        let key = (who.person, reason);
        if waiting.is_full() && !waiting.counts.contains_key(&key) {
            self.metrics.refusals_dropped.inc();
            return;
        }
        let counted = waiting.counts.entry(key).or_insert_with(|| RefusalCount {
            who: who.clone(),
            count: 0,
            first_us: now_us,
            last_us: now_us,
        });
        counted.count += 1;
        counted.last_us = now_us;
    }

    /// Sends a round of reports every [`REFUSALS_INTERVAL`]. Never returns.
    pub async fn report_periodically(&self, upstream: &Upstream) {
        loop {
            tokio::time::sleep(REFUSALS_INTERVAL).await;
            self.report(upstream).await;
        }
    }

    /// Sends one round of reports concurrently, so that a shard without a leader delays no other. Reports that cannot
    /// be delivered wait for the next round.
    pub async fn report(&self, upstream: &Upstream) {
        let send = |report: Report| async move {
            let RefusalCount { who, count, first_us, last_us } = &report.counted;
            let call = Call::ReportRefusals(ReportRefusals {
                reason: report.reason.clone(),
                count: *count,
                first_us: *first_us,
                last_us: *last_us,
                request_id: bytes(report.request),
            });
            let result = upstream.call(Some(who), Target::Home(who.person), call).await;
            if let Err(failed) = result {
                self.failed(report, &failed);
            }
        };
        stream::iter(self.round()).for_each_concurrent(REFUSALS_ROUND, send).await;
    }

    /// Picks the reports of the next round; at most half of its capacity goes to retries.
    fn round(&self) -> Vec<Report> {
        let mut waiting = self.waiting();
        let retries = waiting.unknown.len().min(REFUSALS_ROUND / 2);
        let mut round: Vec<_> = waiting.unknown.drain(..retries).collect();
        let mut keys: Vec<_> = waiting.counts.keys().take(REFUSALS_ROUND - retries).cloned().collect();
        // Sorted so that the same random seed yields the same requests.
        keys.sort_unstable();
        for key in keys {
            let Some(((_, reason), counted)) = waiting.counts.remove_entry(&key) else { continue };
            let request = RequestId::from_bytes(self.entropy.id());
            round.push(Report { request, reason, counted, unknown: false });
        }
        round
    }

    /// Requeues a failed report. A report that may have been recorded is kept unchanged. A report that certainly was
    /// not recorded is merged back into the running counts.
    fn failed(&self, report: Report, error: &Status) {
        let mut waiting = self.waiting();
        let full = waiting.is_full();
        match failure_kind(error) {
            FailureKind::Refused => self.drop_report(&report, error),
            // A rejection of this attempt says nothing about the outcome of earlier ones.
            FailureKind::Unknown | FailureKind::NotDone if report.unknown => waiting.unknown.push_back(report),
            FailureKind::Unknown if full => self.drop_report(&report, error),
            FailureKind::Unknown => waiting.unknown.push_back(Report { unknown: true, ..report }),
            FailureKind::NotDone => match waiting.counts.get_mut(&(report.counted.who.person, report.reason.clone())) {
                Some(newer) => {
                    newer.count += report.counted.count;
                    newer.first_us = report.counted.first_us;
                }
                None if full => self.drop_report(&report, error),
                None => {
                    let Report { reason, counted, .. } = report;
                    waiting.counts.insert((counted.who.person, reason), counted);
                }
            },
        }
    }

    fn drop_report(&self, report: &Report, error: &Status) {
        self.metrics.refusals_dropped.inc_by(report.counted.count);
        tracing::debug!(code = error.code, count = report.counted.count, "failed to report refusals");
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn failure_kind(error: &Status) -> FailureKind {
    match status::code_of(error) {
        _ if status::has_reason(error, reason::NO_LEADER) || refuse::is_office_isolated(error) => FailureKind::NotDone,
        Code::ResourceExhausted if status::retry_after(error).is_some() => FailureKind::NotDone,
        _ if status::is_unknown_outcome(error) => FailureKind::Unknown,
        _ => FailureKind::Refused,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use hansard_runtime::SeededEntropy;
    use hansard_runtime::clock::ManualClock;

    use super::*;
    use crate::refuse;

    fn principal(number: u64) -> Principal {
        let mut person = [0; 16];
        person[..8].copy_from_slice(&number.to_be_bytes());
        Principal {
            person: PersonId::from_bytes(person),
            epoch: 0,
            operator: false,
            issuer: Arc::from("issuer"),
            token_id: None,
            issued_s: 0,
            expires_s: i64::MAX,
            scopes: crate::principal::Scopes::ALL,
            notice: 0,
            program: false,
            owner: None,
        }
    }

    fn refusals() -> (Refusals, Arc<ManualClock>) {
        let clock = Arc::new(ManualClock::new(1));
        let metrics = Arc::new(Metrics::new(&hansard_runtime::Metrics::new()));
        (Refusals::new(clock.clone(), Arc::new(SeededEntropy::new(1)), metrics), clock)
    }

    fn refused() -> Status {
        status::new(Code::InvalidArgument, reason::BAD_ID, "no id")
    }

    fn one(refusals: &Refusals) -> Report {
        let mut round = refusals.round();
        assert_eq!(round.len(), 1, "{round:?}");
        round.remove(0)
    }

    fn not_done() -> [Status; 3] {
        let full = status::retryable(Code::ResourceExhausted, reason::STORAGE_FULL, "full", Duration::from_secs(1));
        [refuse::overloaded("calls to a node", 1), full, refuse::unavailable(reason::NO_LEADER, "no leader")]
    }

    // Promise all-is-recorded.
    #[test]
    fn report_with_unknown_outcome_is_resent_unchanged() {
        let (refusals, _) = refusals();
        refusals.add(&principal(1), &refused());
        let first = one(&refusals);
        let request = first.request;
        refusals.failed(first, &status::unknown_outcome("the link broke"));
        refusals.add(&principal(1), &refused());
        let mut round = refusals.round();
        let newer = round.pop().expect("the newer refusal has its own report");
        assert_ne!(newer.request, request);
        // This attempt is rejected, but the earlier attempt may have been recorded.
        let [overloaded, ..] = not_done();
        refusals.failed(round.pop().expect("the first report is retried"), &overloaded);
        let retried = one(&refusals);
        assert_eq!((retried.request, retried.counted.count), (request, 1));
        assert_eq!(refusals.metrics.refusals_dropped.get(), 0);
    }

    // Promise all-is-recorded.
    #[test]
    fn unrecorded_report_is_merged_back_into_the_counts() {
        let (refusals, clock) = refusals();
        for (now_us, error) in (1..).zip(not_done()) {
            clock.set(now_us);
            refusals.add(&principal(1), &refused());
            let report = one(&refusals);
            refusals.add(&principal(1), &refused());
            refusals.failed(report, &error);
            let merged = one(&refusals);
            let RefusalCount { count, first_us, last_us, .. } = merged.counted;
            assert_eq!((count, first_us, last_us), (2, now_us, now_us), "{error:?}");
            refusals.failed(merged, &error);
            assert_eq!(one(&refusals).counted.count, 2);
        }
        assert_eq!(refusals.metrics.refusals_dropped.get(), 0);
    }

    #[test]
    fn discarded_refusals_increment_the_dropped_metric() {
        let (refusals, _) = refusals();
        let stale = status::new(Code::Unauthenticated, reason::PERSON_EPOCH_STALE, "revoked");
        refusals.add(&principal(0), &refused());
        refusals.failed(one(&refusals), &stale);
        assert_eq!(refusals.metrics.refusals_dropped.get(), 1);
        for number in 0..2 {
            refusals.add(&principal(number), &refused());
        }
        let round = refusals.round();
        for number in 2..=MAX_PENDING_REFUSALS as u64 + 2 {
            refusals.add(&principal(number), &refused());
        }
        assert_eq!(refusals.metrics.refusals_dropped.get(), 2, "one refusal exceeds the capacity");
        let [overloaded, ..] = not_done();
        for (report, error) in round.into_iter().zip([overloaded, status::unknown_outcome("the link broke")]) {
            refusals.failed(report, &error);
        }
        assert_eq!(refusals.metrics.refusals_dropped.get(), 4);
        assert!(refusals.waiting().is_full());
        assert_eq!(refusals.round().len(), REFUSALS_ROUND);
    }
}
