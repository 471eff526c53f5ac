//! Sends the reminders that people have set for saved messages. An e-mail names neither the message nor its room.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_domain::limits::MAX_PAGE;
use hansard_proto::cluster::v1 as wire;
use lettre::Message;

use crate::addressee::Addressee;
use crate::config::DigestError;
use crate::letter::compose_reminder;
use crate::mailer::SendOutcome;
use crate::rounds::{AGAIN_US, Digest, TRIES};

/// How late a reminder comes at most while all is well.
const EVERY: Duration = Duration::from_secs(20);
/// A reminder that has been due for longer is not sent any more, as when the worker is set up late; microseconds.
const STALE_US: i64 = 24 * 3_600 * 1_000_000;
/// E-mails that are kept for another try; more are lost.
const DEFERRED: usize = 10_000;

/// An e-mail whose reminders are claimed.
struct Outgoing {
    letter: Message,
    tries: u32,
    not_before_us: i64,
}

impl Digest {
    /// Sends reminders as they become due, for ever.
    pub(crate) async fn reminders(&self) -> Infallible {
        let mut deferred: Vec<Outgoing> = Vec::new();
        loop {
            for outgoing in std::mem::take(&mut deferred) {
                self.hand_over(outgoing, &mut deferred).await;
            }
            if let Err(error) = self.remind(&mut deferred).await {
                tracing::warn!(%error, "reminders wait");
            }
            tokio::time::sleep(EVERY.min(self.config.every)).await;
        }
    }

    /// Sends one e-mail to each person for all their reminders that are due.
    async fn remind(&self, deferred: &mut Vec<Outgoing>) -> Result<(), DigestError> {
        let mut shards_of: BTreeMap<bytes::Bytes, Vec<ShardId>> = BTreeMap::new();
        for shard in self.record.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
            // A shard without a leader holds up only its own reminders.
            match self.record.reminded(shard).await {
                Ok(people) => people.into_iter().for_each(|person| shards_of.entry(person).or_default().push(shard)),
                Err(error) => tracing::warn!(%error, %shard, "the reminders of a shard wait"),
            }
        }
        for people in shards_of.keys().cloned().collect::<Vec<_>>().chunks(MAX_PAGE) {
            let request = wire::ListAddresseesRequest { people: people.to_vec(), ..Default::default() };
            for person in self.record.addressees(request).await?.people {
                let (Some(shards), Some(who)) = (shards_of.get(&person.person), Addressee::read(person)) else {
                    continue;
                };
                // A claim is final, so a server that is away is found out before.
                if let Err(error) = self.mailer.check().await {
                    self.counters.failed.inc();
                    return Err(error);
                }
                let count = self.claim(&who, shards).await;
                let link = format!("{}/saved", self.config.link.trim_end_matches('/'));
                let letter = compose_reminder(&self.from, &who, count, &link).filter(|_| count > 0 && !who.wish.off);
                if let Some(letter) = letter {
                    self.hand_over(Outgoing { letter, tries: 0, not_before_us: 0 }, deferred).await;
                }
            }
        }
        Ok(())
    }

    /// Claims a person's due reminders, and counts those that are worth an e-mail.
    async fn claim(&self, who: &Addressee, shards: &[ShardId]) -> usize {
        let (mut count, since_us) = (0, self.clock.now_us() - STALE_US);
        for shard in shards {
            match self.record.claim_reminders(*shard, who.person).await {
                Ok(due_us) => count += due_us.into_iter().filter(|due_us| *due_us > since_us).count(),
                Err(error) => tracing::warn!(%error, %shard, "the reminders of a shard wait"),
            }
        }
        count
    }

    /// Hands an e-mail to the server if its time has come, and keeps it while the server puts it off.
    async fn hand_over(&self, outgoing: Outgoing, deferred: &mut Vec<Outgoing>) {
        let now_us = self.clock.now_us();
        if outgoing.not_before_us > now_us {
            return deferred.push(outgoing);
        }
        let (why, may_retry) = match self.mailer.send(outgoing.letter.clone()).await {
            SendOutcome::Yes => {
                self.counters.sent.inc();
                return;
            }
            SendOutcome::NotTaken(why) => (why, true),
            SendOutcome::Unknown(why) => (why, false),
        };
        self.counters.failed.inc();
        let tries = outgoing.tries + 1;
        tracing::warn!(why, tries, "the mail server did not take a reminder");
        if may_retry && tries < TRIES && deferred.len() < DEFERRED {
            deferred.push(Outgoing { tries, not_before_us: now_us + AGAIN_US, ..outgoing });
        }
    }
}
