//! An operator revokes tokens and users that have a session at every router. A router that serves after the faults
//! must know every revocation: it has closed these sessions, and admits no new ones.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_client::{Client, ClientError, RequestId, v1::revoke_token_request::Target};
use rand::RngExt;
use tokio::time::{Instant, sleep};

use super::{
    notes::Shared,
    sessions::{Roamer, connect, try_connect},
};
use crate::{tokens::token, trace::note};

const INVARIANT: &str = "revocations_known";
/// The maximum number of revocations in a run.
const MAX_REVOCATIONS: usize = 8;
/// How long a session may stay open once the cluster has settled. It includes the client's attempt to reconnect.
const GRACE: Duration = Duration::from_secs(10);

/// A revoked user, and the sessions that they had, by router.
struct Revoked {
    subject: String,
    sessions: Vec<(usize, Client)>,
}

pub(super) async fn run(shared: Shared) -> turmoil::Result {
    shared.until_started().await;
    let mut operator = Roamer::new(token("warden", true), shared.rng("revocations", 0), &shared);
    // All sessions are opened first, so that routers that are partitioned later have some.
    let mut revoked = Vec::new();
    let mut waiting = join_all((0..MAX_REVOCATIONS).map(|number| sign_in(number, &shared))).await;
    while let Some(user) = waiting.pop().filter(|_| revoked.len() < 2 || !shared.with(|notes| notes.faults_ended)) {
        sleep(Duration::from_millis(operator.rng.random_range(500..4_000))).await;
        let target = match user.sessions.first().filter(|_| revoked.len() % 2 == 1) {
            Some((_, session)) => Target::Person(session.person()),
            None => Target::TokenId(format!("token of {}", user.subject)),
        };
        operator.request(RequestId::fresh(), async |client: Client| client.revoke(target.clone()).await).await?;
        note(&format!("OPERATOR revoke {target:?}"));
        shared.count("revocations");
        revoked.push(user);
    }
    drop(waiting);
    shared.finish();
    shared.until_settled().await;
    let (routers, deadline) = (shared.story.surviving_routers(), Instant::now() + GRACE);
    for router in routers {
        // A router that admits this user considers its revocations current.
        connect(&token("warden", true), router).await?;
        join_all(revoked.iter().map(|user| check(user, router, deadline, &shared))).await;
    }
    Ok(())
}

/// Opens a session at every router that responds.
async fn sign_in(number: usize, shared: &Shared) -> Revoked {
    let subject = format!("revoked{number}");
    let token = token(&subject, false);
    let attempt = async |router| Some((router, try_connect(&token, router).await.ok()?));
    let sessions = join_all((0..shared.story.size.routers).map(attempt)).await.into_iter().flatten().collect();
    Revoked { subject, sessions }
}

async fn check(user: &Revoked, router: usize, deadline: Instant, shared: &Shared) {
    let subject = &user.subject;
    if !matches!(connect(&token(subject, false), router).await, Err(ClientError::Unauthenticated(_))) {
        shared.findings.add(INVARIANT, &format!("router{router} does not reject the token of {subject}"));
    }
    let Some((_, session)) = user.sessions.iter().find(|(at, _)| *at == router) else { return };
    while session.ended().is_none() && Instant::now() < deadline {
        sleep(Duration::from_millis(100)).await;
    }
    match session.ended() {
        Some(_) => shared.count("sessions_closed"),
        None => shared.findings.add(INVARIANT, &format!("{subject} still has a session at router{router}")),
    }
}
