//! Sends the reminders that users have set for saved messages. The e-mail names neither the message nor its room.
//!
//! A worker claims a reminder for a few minutes, and completes it once the mail server has accepted the e-mail. The
//! worker therefore stores no state.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1 as wire;

use crate::addressee::Addressee;
use crate::config::DigestError;
use crate::email::compose_reminder;
use crate::mailer::SendOutcome;
use crate::rounds::Digest;

/// The maximum interval between polls for due reminders, which bounds their delay in normal operation.
const POLL_INTERVAL: Duration = Duration::from_secs(20);
/// A reminder that is overdue by more than this is not sent, for example when the worker is deployed late.
const STALE_US: i64 = 24 * 3_600 * 1_000_000;

impl Digest {
    /// Sends reminders as they become due. Never returns.
    pub(crate) async fn reminders(&self) -> ! {
        let mut listed = BTreeSet::new();
        loop {
            if let Err(error) = self.remind(&mut listed).await {
                tracing::warn!(%error, "failed to process reminders; retrying");
            }
            tokio::time::sleep(POLL_INTERVAL.min(self.config.poll_interval)).await;
        }
    }

    /// Sends each user one e-mail for all their due reminders. `listed` holds the users that the previous poll found.
    async fn remind(&self, listed: &mut BTreeSet<bytes::Bytes>) -> Result<(), DigestError> {
        let mut shards_of: BTreeMap<bytes::Bytes, Vec<ShardId>> = BTreeMap::new();
        for shard in self.record.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
            // A shard without a leader delays only its own reminders.
            match self.record.reminded(shard).await {
                Ok(people) => people.into_iter().for_each(|person| shards_of.entry(person).or_default().push(shard)),
                Err(error) => tracing::warn!(%error, %shard, "failed to read a shard's reminders; retrying"),
            }
        }
        // A shard lists only its oldest reminders, so those of a stopped part would hide all others. A part therefore
        // also sends the reminders that another part has left since the previous poll.
        let overdue = std::mem::replace(listed, shards_of.keys().cloned().collect());
        let is_own =
            |person: &[u8]| PersonId::from_slice(person).is_ok_and(|person| self.config.part.has_person(person));
        shards_of.retain(|person, _| is_own(person) || overdue.contains(person));
        for people in shards_of.keys().cloned().collect::<Vec<_>>().chunks(MAX_PAGE) {
            let request = wire::ListAddresseesRequest { people: people.to_vec(), ..Default::default() };
            for person in self.record.addressees(request).await?.people {
                let (Some(shards), Some(recipient)) = (shards_of.get(&person.person), Addressee::from_wire(person))
                else {
                    continue;
                };
                self.remind_one(&recipient, shards).await?;
            }
        }
        Ok(())
    }

    async fn remind_one(&self, recipient: &Addressee, shards: &[ShardId]) -> Result<(), DigestError> {
        // Check the server before claiming, so that the reminders can be sent as soon as it recovers.
        if let Err(error) = self.mailer.check().await {
            self.counters.failed.inc();
            return Err(error);
        }
        let mut claims = Vec::new();
        for shard in shards {
            claims.push((*shard, self.record.claim_reminders(*shard, recipient.person, Vec::new()).await?));
        }
        let since_us = self.clock.now_us() - STALE_US;
        let count =
            claims.iter().flat_map(|(_, claimed)| claimed).filter(|reminder| reminder.remind_us > since_us).count();
        let link = format!("{}/saved", recipient.url_or(&self.config.link));
        if let Some(email) =
            compose_reminder(&self.from, recipient, count, &link).filter(|_| count > 0 && !recipient.preferences.off)
        {
            if let SendOutcome::Rejected(why) | SendOutcome::Unknown(why) = self.mailer.send(email).await {
                self.counters.failed.inc();
                tracing::warn!(person = %recipient.person, why, "reminder e-mail failed or is unconfirmed; retrying");
                return Ok(());
            }
            self.counters.sent.inc();
        }
        for (shard, claimed) in claims.into_iter().filter(|(_, claimed)| !claimed.is_empty()) {
            self.record.claim_reminders(shard, recipient.person, claimed).await?;
        }
        Ok(())
    }
}
