//! Sends invitations and password reset links. A link goes only to the user's own address, and no one else sees it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Kind, PersonId};
use hansard_proto::cluster::v1 as wire;
use hansard_runtime::{Entropy, OsEntropy};
use lettre::Message;
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;

use crate::addressee::Addressee;
use crate::config::DigestError;
use crate::email::{compose_invitation, compose_reset};
use crate::mailer::SendOutcome;
use crate::rounds::Digest;

/// The delay before a retry after the mail server or the cluster was unavailable.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// The maximum age of a reset request that is still sent. It equals the time for which a second operator could approve
/// the request.
pub(crate) const MAX_RESET_AGE_US: i64 = 24 * 3_600 * 1_000_000;
/// The maximum number of attempts to send an e-mail that the server rejects.
const MAX_ATTEMPTS: u32 = 30;

/// How long a request whose link was refused is not tried again. Each refusal is an entry of the audit log.
const REFUSED_PAUSE: Duration = Duration::from_secs(6 * 3_600);

/// How many e-mails can wait for another attempt. Further links stay requested in `meta` meanwhile.
const MAX_DEFERRED: usize = 1_000;

/// Returns the user for whom an entry of `meta` requests a link.
pub(crate) fn link_requested_for(entry: &RecordEntry) -> Option<PersonId> {
    if entry.header.kind == Kind::LinkRequested {
        return entry.header.person;
    }
    let content = entry.content().filter(|_| entry.header.kind == Kind::ActAsked && entry.header.refused.is_none())?;
    match AccountAction::from_content(Kind::ActAsked, &content) {
        Ok(AccountAction::RequestApproval(ApprovalAction::ResetPassword(person))) => Some(person),
        _ => None,
    }
}

/// An e-mail whose link exists.
struct Outgoing {
    person: PersonId,
    email: Message,
    attempts: u32,
    due: Instant,
}

impl Digest {
    /// Sends links as they are requested. An address that the server rejects does not delay the others. Never returns.
    pub(crate) async fn links(&self) -> ! {
        let (mut requests, mut waiting, mut deferred) = (self.links.lock().await, BTreeSet::new(), Vec::new());
        // The queue can overflow, and is lost in a restart, so the requests in `meta` are listed as well.
        let (mut next_listing, mut tried) = (Instant::now(), BTreeMap::new());
        loop {
            if Instant::now() >= next_listing {
                match self.list_link_requests().await {
                    Ok(listed) => {
                        tried
                            .retain(|person, at: &mut Instant| listed.contains(person) && at.elapsed() < REFUSED_PAUSE);
                        waiting.extend(listed.into_iter().filter(|person| !tried.contains_key(person)));
                    }
                    Err(error) => tracing::debug!(%error, "failed to list the requested links; retrying"),
                }
                next_listing = Instant::now() + self.config.poll_interval;
            }
            while let Some(person) = waiting.first().copied().filter(|_| deferred.len() < MAX_DEFERRED) {
                match self.create_link(person).await {
                    Ok(Some(outgoing)) => deferred.extend(self.send_link(outgoing).await),
                    Ok(None) => drop(tried.insert(person, Instant::now())),
                    Err(error) => {
                        tracing::warn!(%error, %person, "failed to create a link for an e-mail; retrying");
                        break;
                    }
                }
                waiting.remove(&person);
            }
            for outgoing in deferred.extract_if(.., |it| it.due <= Instant::now()).collect::<Vec<_>>() {
                deferred.extend(self.send_link(outgoing).await);
            }
            let is_idle = waiting.is_empty() && deferred.is_empty();
            tokio::select! {
                Some(person) = requests.recv() => drop(waiting.insert(person)),
                () = tokio::time::sleep_until(if is_idle { next_listing } else { Instant::now() + RETRY_DELAY }) => {}
            }
        }
    }

    async fn list_link_requests(&self) -> Result<BTreeSet<PersonId>, DigestError> {
        let (mut found, mut after) = (BTreeSet::new(), bytes::Bytes::new());
        loop {
            let request = wire::ListAddresseesRequest { after, link_requests: true, ..Default::default() };
            let page = self.record.addressees(request).await?;
            let requested = page.people.iter().filter(|addressee| addressee.link_requested);
            let people = requested.filter_map(|addressee| PersonId::from_slice(&addressee.person).ok());
            found.extend(people.filter(|person| self.config.part.has_person(*person)));
            after = page.next;
            if after.is_empty() {
                return Ok(found);
            }
        }
    }

    /// Creates a link and its e-mail, or returns `None` if it may not be sent. Retry only after an error.
    async fn create_link(&self, person: PersonId) -> Result<Option<Outgoing>, DigestError> {
        // Check the server before creating the link, because no other process could send that link later.
        self.mailer.check().await?;
        let mut secret = [0; 32];
        OsEntropy.fill(&mut secret);
        let Some(addressee) = self.record.mail_reset(person, Sha256::digest(secret).into()).await? else {
            tracing::info!(%person, "link cannot be e-mailed; if it is a reset, a second operator must approve or refuse it");
            return Ok(None);
        };
        let (inviter, is_own_request) = (addressee.inviter.clone(), addressee.link_requested);
        let email = Addressee::from_wire(addressee).and_then(|recipient| {
            let link =
                format!("{}/join#hansard_{}", recipient.url_or(&self.config.link), BASE64URL_NOPAD.encode(&secret));
            match inviter {
                Some(inviter) => compose_invitation(&self.from, &recipient, &inviter, &link),
                None => compose_reset(&self.from, &recipient, is_own_request, &link),
            }
        });
        if email.is_none() {
            self.give_up(person);
        }
        Ok(email.map(|email| Outgoing { person, email, attempts: 0, due: Instant::now() }))
    }

    /// Makes one attempt. Returns the e-mail if it needs another.
    async fn send_link(&self, outgoing: Outgoing) -> Option<Outgoing> {
        let (person, attempts) = (outgoing.person, outgoing.attempts + 1);
        match self.mailer.send(outgoing.email.clone()).await {
            SendOutcome::Accepted => {
                self.counters.sent.inc();
                return None;
            }
            SendOutcome::Rejected(why) => {
                tracing::warn!(%person, why, "mail server deferred an e-mail with a link");
                if attempts < MAX_ATTEMPTS {
                    return Some(Outgoing { attempts, due: Instant::now() + RETRY_DELAY, ..outgoing });
                }
            }
            SendOutcome::Unknown(why) => {
                tracing::warn!(%person, why, "delivery of a link is unconfirmed; not retrying")
            }
        }
        self.give_up(person);
        None
    }

    fn give_up(&self, person: PersonId) {
        self.counters.failed.inc();
        tracing::warn!(%person, "gave up sending an invitation or a password reset link: request a new one");
    }
}
