//! The router's metrics. Users, rooms and tokens are never used as labels.

use std::time::Duration;

use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::rpc::Status;
use hansard_runtime::Metrics as Registry;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};

use crate::trace;

/// A label for the reason of a refusal, from a fixed set of constants.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct ReasonLabel {
    pub reason: String,
}

/// The labels of a request to a webhook URL or the Slack API.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct HookOutcome {
    /// `incoming`, `response` or `slack_api`.
    pub endpoint: &'static str,
    /// `ok`, `held_for_review`, or the error word that the sender received.
    pub outcome: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct Carrier {
    /// `grpc`, `websocket_json`, `websocket_proto` or `trunk`.
    pub transport: &'static str,
}

impl Carrier {
    /// A stream that carries many sessions.
    pub const TRUNK: Self = Self { transport: "trunk" };

    pub fn is_trunk(&self) -> bool {
        *self == Self::TRUNK
    }

    pub fn is_websocket(&self) -> bool {
        self.transport.starts_with("websocket")
    }
}

#[derive(Debug)]
pub struct Metrics {
    pub sessions: Family<Carrier, Gauge>,
    pub frames_in: Family<Carrier, Counter>,
    pub frames_out: Family<Carrier, Counter>,
    /// Requests of authenticated users that this router refused.
    pub refusals: Family<ReasonLabel, Counter>,
    /// Messages from accounts that send faster than a human types.
    pub flood_messages: Counter,
    /// Rejected tokens.
    pub rejected: Family<ReasonLabel, Counter>,
    /// Accepted tokens.
    pub admitted: Counter,
    pub(crate) sign_ins_refused: Family<ReasonLabel, Counter>,
    /// 1 if the identity provider reports a different issuer from the configured one.
    pub issuer_wrong: Gauge,
    /// Seconds since the keys were last fetched from the provider.
    pub keys_age: Gauge<f64, std::sync::atomic::AtomicU64>,
    /// File store calls that failed or were slow.
    pub file_store_failures: Counter,
    /// Sessions that the router closed.
    pub ended: Family<ReasonLabel, Counter>,
    /// Calls to nodes that failed.
    pub(crate) upstream_failures: Family<ReasonLabel, Counter>,
    pub(crate) upstream_retries: Counter,
    /// The latency of calls to nodes, in seconds.
    pub(crate) upstream_seconds: Histogram,
    pub links: Gauge,
    /// Links that broke or could not be opened.
    pub link_breaks: Counter,
    /// Calls to nodes that are in flight.
    pub link_calls: Gauge,
    /// Rooms with a hub.
    pub hubs: Gauge,
    /// Bytes of recent entries that hubs keep.
    pub rings_bytes: Gauge,
    /// Holes detected in room feeds. Each causes a new subscription.
    pub feed_holes: Counter,
    /// Updates of users' own state that nodes have relayed to this router.
    pub own_signals: Counter,
    /// Seconds since revocations were last confirmed as current.
    pub directory_age: Gauge<f64, std::sync::atomic::AtomicU64>,
    /// The revision of placement and revocations that this router has received.
    pub directory_revision: Gauge,
    pub jwks_failures: Counter,
    /// Refusals that were not reported, because too many were pending or no node accepted the report.
    pub(crate) refusals_dropped: Counter,
    /// Successful LDAP syncs.
    pub ldap_syncs: Counter,
    /// LDAP syncs and sign-ins that failed with an error from the directory or the cluster.
    pub ldap_failures: Counter,
    /// Users in the LDAP directory at this router's last sync.
    pub ldap_people: Gauge,
    /// Users who are missing from the LDAP directory, but were not deactivated because there are too many.
    pub ldap_blocked_deactivations: Gauge,
    pub file_bytes_in: Counter,
    pub file_bytes_out: Counter,
    pub hook_requests: Family<HookOutcome, Counter>,
}

impl Metrics {
    pub fn new(registry: &Registry) -> Self {
        let metrics = Self {
            sessions: Family::default(),
            frames_in: Family::default(),
            frames_out: Family::default(),
            refusals: Family::default(),
            flood_messages: Counter::default(),
            rejected: Family::default(),
            admitted: Counter::default(),
            sign_ins_refused: Family::default(),
            issuer_wrong: Gauge::default(),
            keys_age: Gauge::default(),
            file_store_failures: Counter::default(),
            ended: Family::default(),
            upstream_failures: Family::default(),
            upstream_retries: Counter::default(),
            upstream_seconds: Histogram::new(exponential_buckets(0.000_5, 2.0, 15)),
            links: Gauge::default(),
            link_breaks: Counter::default(),
            link_calls: Gauge::default(),
            hubs: Gauge::default(),
            rings_bytes: Gauge::default(),
            feed_holes: Counter::default(),
            own_signals: Counter::default(),
            directory_age: Gauge::default(),
            directory_revision: Gauge::default(),
            jwks_failures: Counter::default(),
            refusals_dropped: Counter::default(),
            ldap_syncs: Counter::default(),
            ldap_failures: Counter::default(),
            ldap_people: Gauge::default(),
            ldap_blocked_deactivations: Gauge::default(),
            file_bytes_in: Counter::default(),
            file_bytes_out: Counter::default(),
            hook_requests: Family::default(),
        };
        registry.register(|to| {
            let to = to.sub_registry_with_prefix("router");
            to.register("sessions", "Open sessions", metrics.sessions.clone());
            to.register("frames_in", "Frames received from clients", metrics.frames_in.clone());
            to.register("frames_out", "Frames sent to clients", metrics.frames_out.clone());
            to.register("refusals", "Requests refused by the router", metrics.refusals.clone());
            to.register(
                "flood_messages",
                "Messages above the per-user flood threshold",
                metrics.flood_messages.clone(),
            );
            to.register("tokens_rejected", "Tokens rejected", metrics.rejected.clone());
            to.register("tokens_admitted", "Tokens accepted", metrics.admitted.clone());
            to.register("sign_ins_refused", "Failed sign-ins", metrics.sign_ins_refused.clone());
            to.register("issuer_wrong", "Whether the issuer setting is wrong", metrics.issuer_wrong.clone());
            to.register("keys_age_seconds", "Age of the identity provider's keys", metrics.keys_age.clone());
            to.register("file_store_troubles", "Failed file store calls", metrics.file_store_failures.clone());
            to.register("sessions_ended", "Sessions ended by the router", metrics.ended.clone());
            to.register("upstream_failures", "Failed calls to nodes", metrics.upstream_failures.clone());
            to.register("upstream_retries", "Retried calls to nodes", metrics.upstream_retries.clone());
            to.register("upstream_seconds", "Latency of calls to nodes", metrics.upstream_seconds.clone());
            to.register("links", "Open links to nodes", metrics.links.clone());
            to.register("link_breaks", "Broken or failed node links", metrics.link_breaks.clone());
            to.register("link_calls", "Calls to nodes in flight", metrics.link_calls.clone());
            to.register("hubs", "Followed rooms", metrics.hubs.clone());
            to.register("rings_bytes", "Bytes of entries cached for followers", metrics.rings_bytes.clone());
            to.register("feed_holes", "Gaps detected in room feeds", metrics.feed_holes.clone());
            to.register("own_signals", "Read marks and own updates received", metrics.own_signals.clone());
            to.register(
                "directory_age_seconds",
                "Time since the last revocation update",
                metrics.directory_age.clone(),
            );
            to.register("directory_revision", "Last received revision of meta", metrics.directory_revision.clone());
            to.register("jwks_failures", "Failed JWKS fetches", metrics.jwks_failures.clone());
            to.register("refusals_dropped", "Refusals missing from the audit log", metrics.refusals_dropped.clone());
            to.register("ldap_looks", "Completed LDAP syncs", metrics.ldap_syncs.clone());
            to.register("ldap_failures", "Failed LDAP operations", metrics.ldap_failures.clone());
            to.register("ldap_people", "Users in the LDAP directory", metrics.ldap_people.clone());
            to.register("ldap_leavers_held", "Blocked LDAP deactivations", metrics.ldap_blocked_deactivations.clone());
            to.register("file_bytes_in", "File bytes uploaded", metrics.file_bytes_in.clone());
            to.register("file_bytes_out", "File bytes downloaded", metrics.file_bytes_out.clone());
            to.register("hook_requests", "Requests to webhook URLs and the Slack API", metrics.hook_requests.clone());
        });
        metrics
    }

    /// Increments the counter for the status's reason, or for its code if it has no reason.
    pub fn count(family: &Family<ReasonLabel, Counter>, status: &Status) {
        family.get_or_create(&ReasonLabel { reason: trace::reason(status) }).inc();
    }

    pub fn sign_in_refused(&self, reason: &str) {
        self.sign_ins_refused.get_or_create(&ReasonLabel { reason: reason.to_owned() }).inc();
    }

    pub fn hook_request(&self, endpoint: &'static str, outcome: &'static str) {
        self.hook_requests.get_or_create(&HookOutcome { endpoint, outcome }).inc();
    }

    /// Records the latency of a finished call to a node, if one is given, and counts the call if it failed.
    pub fn upstream(&self, result: &Result<Outcome, Status>, latency: Option<Duration>) {
        if let Some(latency) = latency {
            self.upstream_seconds.observe(latency.as_secs_f64());
        }
        if let Err(status) = result {
            Self::count(&self.upstream_failures, status);
        }
    }
}
