//! Sends the password reset links that operators request. A link goes to the person's own address, and no one else sees
//! it.

use std::convert::Infallible;
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use hansard_domain::meta::accounts::{AccountAction, Deed};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Kind, PersonId};
use hansard_runtime::{Entropy, OsEntropy};
use sha2::{Digest as _, Sha256};

use crate::addressee::Addressee;
use crate::config::DigestError;
use crate::letter::compose_reset;
use crate::mailer::SendOutcome;
use crate::rounds::Digest;

/// Before a server or a cluster that was away is tried again.
const AGAIN: Duration = Duration::from_secs(10);
/// How long somebody waits for a link at most, microseconds: as long as the second person's yes would be good.
pub(crate) const WAITS_US: i64 = 24 * 3_600 * 1_000_000;
/// How often a letter is handed to a server that puts it off.
const TRIES: u32 = 30;

/// For whom an entry of `meta`'s record asks for a link.
pub(crate) fn asked_for(entry: &RecordEntry) -> Option<PersonId> {
    let content = entry.content().filter(|_| entry.header.kind == Kind::ActAsked && entry.header.refused.is_none())?;
    match AccountAction::from_content(Kind::ActAsked, &content) {
        Ok(AccountAction::AskAct(Deed::ResetPassword(person))) => Some(person),
        _ => None,
    }
}

impl Digest {
    /// Sends such links as they are asked for, for ever.
    pub(crate) async fn resets(&self) -> Infallible {
        let (mut asked, mut waiting) = (self.resets.lock().await, Vec::new());
        loop {
            tokio::select! {
                Some(person) = asked.recv() => waiting.push(person),
                () = tokio::time::sleep(AGAIN), if !waiting.is_empty() => {}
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

    /// Makes a link and sends it. Without an error there is nothing more to do.
    async fn reset(&self, person: PersonId) -> Result<(), DigestError> {
        // Before there is a link, as nobody else can send it.
        self.mailer.check().await?;
        let mut secret = [0; 32];
        OsEntropy.fill(&mut secret);
        let hash: [u8; 32] = Sha256::digest(secret).into();
        let Some(who) = self.record.mail_reset(person, hash).await?.and_then(Addressee::read) else {
            tracing::info!(%person, "password reset link cannot be e-mailed; a second operator must approve or refuse the request");
            return Ok(());
        };
        let link =
            format!("{}/join#hansard_{}", self.config.link.trim_end_matches('/'), BASE64URL_NOPAD.encode(&secret));
        for _ in 0..TRIES {
            let Some(letter) = compose_reset(&self.from, &who, &link) else { break };
            match self.mailer.send(letter).await {
                SendOutcome::Yes => {
                    self.counters.sent.inc();
                    return Ok(());
                }
                SendOutcome::NotTaken(why) => {
                    tracing::warn!(%person, why, "mail server deferred a password reset e-mail")
                }
                SendOutcome::Unknown(why) => {
                    tracing::warn!(%person, why, "password reset e-mail delivery is unconfirmed; not retrying");
                    break;
                }
            }
            tokio::time::sleep(AGAIN).await;
        }
        self.counters.failed.inc();
        tracing::warn!(%person, "gave up sending the password reset link: an operator must request a new one");
        Ok(())
    }
}
