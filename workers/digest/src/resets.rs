//! Sends the password reset links that operators request. A link goes only to the user's own address, and no one else
//! sees it.

use std::convert::Infallible;
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Kind, PersonId};
use hansard_runtime::{Entropy, OsEntropy};
use sha2::{Digest as _, Sha256};

use crate::addressee::Addressee;
use crate::config::DigestError;
use crate::email::compose_reset;
use crate::mailer::SendOutcome;
use crate::rounds::Digest;

/// The delay before a retry after the mail server or the cluster was unavailable.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// The maximum age of a reset request that is still sent. It equals the time for which a second operator could approve
/// the request.
pub(crate) const MAX_RESET_AGE_US: i64 = 24 * 3_600 * 1_000_000;
/// The maximum number of attempts to send a reset e-mail that the server rejects.
const MAX_ATTEMPTS: u32 = 30;

pub(crate) fn reset_requested_for(entry: &RecordEntry) -> Option<PersonId> {
    let content = entry.content().filter(|_| entry.header.kind == Kind::ActAsked && entry.header.refused.is_none())?;
    match AccountAction::from_content(Kind::ActAsked, &content) {
        Ok(AccountAction::RequestApproval(ApprovalAction::ResetPassword(person))) => Some(person),
        _ => None,
    }
}

impl Digest {
    /// Sends reset links as they are requested. Never returns.
    pub(crate) async fn resets(&self) -> Infallible {
        let (mut requests, mut waiting) = (self.resets.lock().await, Vec::new());
        loop {
            tokio::select! {
                Some(person) = requests.recv() => waiting.push(person),
                () = tokio::time::sleep(RETRY_DELAY), if !waiting.is_empty() => {}
            }
            let mut later = Vec::new();
            for person in waiting.drain(..) {
                if let Err(error) = self.reset(person).await {
                    tracing::warn!(%error, %person, "password reset e-mail failed; retrying");
                    later.push(person);
                }
            }
            waiting = later;
        }
    }

    /// Creates a reset link and sends it. The caller should retry only after an error.
    async fn reset(&self, person: PersonId) -> Result<(), DigestError> {
        // Check the server before creating the link, because no other process could send that link later.
        self.mailer.check().await?;
        let mut secret = [0; 32];
        OsEntropy.fill(&mut secret);
        let hash: [u8; 32] = Sha256::digest(secret).into();
        let Some(recipient) = self.record.mail_reset(person, hash).await?.and_then(Addressee::from_wire) else {
            tracing::info!(%person, "password reset link cannot be e-mailed; a second operator must approve or refuse the request");
            return Ok(());
        };
        let link =
            format!("{}/join#hansard_{}", self.config.link.trim_end_matches('/'), BASE64URL_NOPAD.encode(&secret));
        for _ in 0..MAX_ATTEMPTS {
            let Some(email) = compose_reset(&self.from, &recipient, &link) else { break };
            match self.mailer.send(email).await {
                SendOutcome::Accepted => {
                    self.counters.sent.inc();
                    return Ok(());
                }
                SendOutcome::Rejected(why) => {
                    tracing::warn!(%person, why, "mail server deferred a password reset e-mail")
                }
                SendOutcome::Unknown(why) => {
                    tracing::warn!(%person, why, "password reset e-mail delivery is unconfirmed; not retrying");
                    break;
                }
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
        self.counters.failed.inc();
        tracing::warn!(%person, "gave up sending the password reset link: an operator must request a new one");
        Ok(())
    }
}
