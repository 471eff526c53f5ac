//! Admission control for sessions and unary calls on any transport. A call's checks run in this order: a valid token,
//! a free slot on the router, the caller's identity, the caller's rate limit, and a free slot for the caller.

use std::sync::{Arc, PoisonError};

use hansard_domain::PersonId;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::http_util::bearer;
use hansard_router_base::limits::{ARCHIVES, UNARY_CALLS, UNARY_CALLS_PER_PERSON};
use hansard_router_base::principal::Principal;
use hansard_router_base::{reason, refuse};
use hansard_router_identity::context::Identity;
use hansard_runtime::net::PeerInfo;
use hansard_runtime::shares::{Share, Shares};
use hansard_runtime::turnstile::Turnstile;
use http::HeaderMap;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tonic::Code;
use tracing::Span;

use crate::hellos::HelloQueue;
use crate::read_turns::ReadTurns;

/// The maximum number of unary calls that wait to be authenticated. Further calls do not wait.
const MAX_ARRIVALS: usize = 65_536;

/// Authenticates callers and limits their calls in flight. A call over a limit is refused immediately.
pub(crate) struct AdmissionControl {
    identity: Arc<Identity>,
    /// Sessions that wait for their tokens to be verified.
    hellos: HelloQueue,
    /// Sessions that wait to make their first read.
    pub(crate) read_turns: ReadTurns,
    /// Paces the checks of unary calls, so that a burst of them does not run ahead of other users' messages.
    arrivals: Turnstile,
    calls: Arc<Semaphore>,
    per_person: Shares<PersonId>,
    /// Limits how many collection archives are being built or sent at once.
    archives: Arc<Semaphore>,
}

impl AdmissionControl {
    pub(crate) fn new(identity: Arc<Identity>) -> Self {
        let [calls, archives] = [UNARY_CALLS, ARCHIVES].map(|limit| Arc::new(Semaphore::new(limit)));
        let upstream = identity.upstream.clone();
        let (hellos, read_turns) = (HelloQueue::new(), ReadTurns::new(move || upstream.has_read_backlog()));
        let (arrivals, per_person) = (Turnstile::new(MAX_ARRIVALS), Shares::new(UNARY_CALLS_PER_PERSON));
        Self { identity, hellos, read_turns, arrivals, calls, per_person, archives }
    }

    /// Authenticates a session's `hello`, after waiting for its turn.
    pub(crate) async fn authenticate_hello(&self, token: &str, host: &str) -> Result<Principal, Status> {
        let Identity { auth, upstream, entropy, .. } = &*self.identity;
        self.hellos.wait_for_turn(host, entropy.as_ref()).await?;
        auth.identify(auth.check(token, host).await?, upstream).await
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.calls.available_permits() == UNARY_CALLS
    }

    /// Acquires a slot for exporting an auditor's collection as an archive, or refuses if none is free.
    pub(crate) fn take_archive(&self) -> Result<Share, Status> {
        let full = |_| refuse::overloaded("collection exports on this router", ARCHIVES);
        self.archives.clone().try_acquire_owned().map_err(full)
    }

    fn take(&self) -> Result<Share, Status> {
        let full = |_| refuse::overloaded("unary calls on this router", UNARY_CALLS);
        self.calls.clone().try_acquire_owned().map_err(full)
    }

    fn take_for_person(&self, person: PersonId) -> Result<Share, Status> {
        let full = || refuse::overloaded("unary calls per user", UNARY_CALLS_PER_PERSON);
        self.per_person.take(person).ok_or_else(full)
    }

    /// Authenticates a call, and returns the caller and the call's slots. No slot is held for a forged token, or while
    /// a token's key is being fetched. Operators may request the cluster status even while the directory is stale,
    /// since that is when they need it most.
    pub(crate) async fn admit(
        &self,
        headers: &HeaderMap,
        peer: Option<&PeerInfo>,
        wants_status: bool,
    ) -> Result<(Principal, [Share; 2]), Status> {
        self.arrivals.pass().await;
        let identity = &self.identity;
        let missing = || {
            refuse::unauthenticated(reason::TOKEN_MISSING, "a token is required: send `authorization: Bearer TOKEN`")
        };
        let (token, host) = (bearer(headers).ok_or_else(missing)?, peer.map(PeerInfo::host).unwrap_or_default());
        let (router_slot, who) = if wants_status && identity.directory.check_fresh().is_err() {
            let who = identity.auth.admit_stale_operator(token, &host).await?;
            (self.take()?, who)
        } else {
            let checked = identity.auth.check(token, &host).await?;
            (self.take()?, identity.auth.identify(checked, &identity.upstream).await?)
        };
        if let Some(peer) = peer {
            peer.admittance.admit();
        }
        let rate = identity.sessions.rate(who.person);
        let taken = rate.lock().unwrap_or_else(PoisonError::into_inner).take(1, Instant::now());
        let taken = taken.map_err(refuse::rate_limited).and_then(|()| self.take_for_person(who.person));
        let person_slot = taken.inspect_err(|status| identity.refusals.add(&who, status))?;
        Ok((who, [router_slot, person_slot]))
    }

    /// Authenticates the opener of a trunk as for a unary call, but releases the slots immediately. Refuses unless the
    /// token has the scope `trunk` and the cluster was bootstrapped for load tests.
    pub(crate) async fn admit_trunk(&self, headers: &HeaderMap, peer: &PeerInfo) -> Result<Principal, Status> {
        let (who, _) = self.admit(headers, Some(peer), false).await?;
        let refused = if !who.scopes.trunk {
            let text = "a trunk requires a load-test cluster and a token with the scope \"trunk\": an operator can create the \
                 token with `hansard token create LABEL --scope trunk`";
            status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text)
        } else if !self.identity.directory.is_for_load_tests() {
            let text = "this cluster was not bootstrapped for load tests, so it does not accept trunks: create a new cluster \
                 with `hansard dev --for-load-tests`, or with `for_load_tests` set on all its nodes";
            status::new(Code::FailedPrecondition, reason::NOT_FOR_LOAD_TESTS, text)
        } else {
            return Ok(who);
        };
        self.identity.refusals.add(&who, &refused);
        Err(refused)
    }
}

/// Links a call's span to the trace in the caller's `traceparent` header.
pub(crate) fn link_trace(span: &Span, headers: &HeaderMap) {
    if let Some(caller) = headers.get("traceparent").and_then(|value| value.to_str().ok()) {
        hansard_runtime::telemetry::link_trace(span, caller);
    }
}
