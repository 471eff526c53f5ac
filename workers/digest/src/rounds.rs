//! The main loop, which periodically finds the users who are away and sends their digests.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use hansard_domain::meta::identity::DigestSettings;
use hansard_domain::part::Part;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;
use hansard_record::{Record, RecordError, Until};
use hansard_runtime::{Clock, Metrics};
use lettre::message::Mailbox;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{Mutex, mpsc};

use crate::activity::ActivityTracker;
use crate::addressee::{Addressee, UnreadSummary};
use crate::away::{NextStep, next};
use crate::config::{DigestConfig, DigestError};
use crate::email::compose;
use crate::mailer::{Mailer, SendOutcome};

/// The number of users in one query to a shard. Each user costs several row reads.
const USERS_PER_QUERY: usize = 100;
/// The maximum number of attempts to send a digest that the server rejects.
const MAX_ATTEMPTS: u32 = 8;
/// The delay between attempts. Servers that use greylisting accept an unknown sender after a few minutes.
const RETRY_DELAY_US: i64 = 10 * 60 * 1_000_000;

/// The capacity of the queue of requested links.
const LINK_QUEUE_LEN: usize = 1_000;

#[derive(Clone, Debug, Default)]
pub struct Counters {
    pub(crate) sent: Counter,
    pub(crate) failed: Counter,
    parts: Family<[(&'static str, String); 1], Gauge>,
}

impl Counters {
    pub fn register(&self, metrics: &Metrics) {
        metrics.register(|registry| {
            registry.register("digests_sent", "E-mails accepted by the mail server", self.sent.clone());
            registry.register("digests_failed", "Failed e-mail delivery attempts", self.failed.clone());
            registry.register(
                "digest_part_running",
                "Whether this process runs a part of the worker",
                self.parts.clone(),
            );
        });
    }

    /// Reports this part as running and its siblings as not, so that an alert can find a part that no process runs.
    fn set_part(&self, own: Part) {
        for part in own.siblings() {
            self.parts.get_or_create(&[("part", part.to_string())]).set((part == own).into());
        }
    }
}

/// The worker that sends digests, reminders, invitations and password reset links.
pub struct Digest {
    pub(crate) config: DigestConfig,
    pub(crate) from: Mailbox,
    pub(crate) mailer: Mailer,
    pub(crate) record: Record,
    activity: Arc<ActivityTracker>,
    /// The users for whom a link was requested.
    pub(crate) links: Mutex<mpsc::Receiver<PersonId>>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) counters: Counters,
}

/// The state kept for a user between checks.
#[derive(Clone, Copy, Debug, Default)]
struct Plan {
    /// The time of the next check, in Unix microseconds.
    next_check_us: i64,
    /// The user's preferences at the last check. If they change, the user is checked again at once.
    preferences: DigestSettings,
    /// The number of rejected attempts to send the current digest.
    tries: u32,
}

impl Digest {
    /// Validates the configuration and creates the worker, without connecting to anything.
    pub fn new(
        config: DigestConfig,
        record: Record,
        clock: Arc<dyn Clock>,
        counters: Counters,
    ) -> Result<Self, DigestError> {
        config.check()?;
        let from = config.sender()?;
        let mailer = Mailer::new(&config, from.email.domain())?;
        let (link_sender, links) = mpsc::channel(LINK_QUEUE_LEN);
        let activity =
            Arc::new(ActivityTracker::new(&config.name, config.part, record.clone(), clock.clone(), link_sender));
        counters.set_part(config.part);
        Ok(Self { config, from, mailer, record, activity, links: Mutex::new(links), clock, counters })
    }

    /// Sends e-mails until an error occurs. The future can be dropped at any time.
    ///
    /// # Errors
    /// Fails on errors that a retry cannot fix, such as a refused certificate or another process with the same name.
    pub async fn run(&self) -> Result<!, DigestError> {
        // Of a shard that is confined to other sites, the headers are enough to tell who is active.
        let feed = self.record.without_content();
        tokio::select! {
            ended = hansard_record::run(&feed, self.activity.clone(), Until::Stopped) => {
                ended?;
                Err(DigestError::Record(RecordError::Work("the audit log feed has ended".to_owned())))
            }
            never = self.rounds() => match never {},
            never = self.reminders() => match never {},
            never = self.links() => match never {},
            never = self.record.forget_former_parts(&self.config.name, self.config.part) => match never {},
        }
    }

    async fn rounds(&self) -> ! {
        let mut plans = HashMap::new();
        loop {
            if let Err(error) = self.round(&mut plans).await {
                tracing::warn!(%error, "digest run failed; retrying");
            }
            tokio::time::sleep(self.config.poll_interval).await;
        }
    }

    async fn round(&self, plans: &mut HashMap<PersonId, Plan>) -> Result<(), DigestError> {
        let (shards, mut after) = (self.record.shards().await?, bytes::Bytes::new());
        loop {
            let page = self.record.addressees(wire::ListAddresseesRequest { after, ..Default::default() }).await?;
            after = page.next;
            let now_us = self.clock.now_us();
            let is_due = |recipient: &Addressee| {
                plans
                    .get(&recipient.person)
                    .is_none_or(|plan| plan.next_check_us <= now_us || plan.preferences != recipient.preferences)
            };
            let people = page.people.into_iter().filter_map(Addressee::from_wire);
            let own = people.filter(|recipient| self.config.part.has_person(recipient.person));
            let due: Vec<Addressee> = own.filter(is_due).collect();
            for chunk in due.chunks(USERS_PER_QUERY) {
                self.check_users(chunk, &shards, plans).await?;
            }
            if after.is_empty() {
                return Ok(());
            }
        }
    }

    async fn check_users(
        &self,
        people: &[Addressee],
        shards: &[ShardId],
        plans: &mut HashMap<PersonId, Plan>,
    ) -> Result<(), DigestError> {
        let mut waiting: HashMap<PersonId, UnreadSummary> = HashMap::new();
        for shard in shards.iter().filter(|shard| **shard != ShardId::META) {
            let ids = people.iter().map(|recipient| bytes(recipient.person)).collect();
            for response in self.record.waiting(*shard, ids).await? {
                let person = PersonId::from_slice(&response.person).unwrap_or_default();
                waiting.entry(person).or_default().add(response);
            }
        }
        for recipient in people {
            let unread = waiting.remove(&recipient.person).unwrap_or_default();
            let last_active_us =
                unread.read_us.max(recipient.since_us).max(self.activity.last_active_us(recipient.person));
            let (now_us, away_us) =
                (self.clock.now_us(), i64::try_from(self.config.away.as_micros()).unwrap_or(i64::MAX));
            let plan = plans.entry(recipient.person).or_default();
            plan.preferences = recipient.preferences;
            match next(recipient, &unread, last_active_us, now_us, away_us) {
                NextStep::CheckAt(at_us) => *plan = Plan { next_check_us: at_us, tries: 0, ..*plan },
                NextStep::Send => self.send_digest(recipient, unread, now_us, plan).await?,
            }
        }
        Ok(())
    }

    /// Records the digest in `meta`, and then sends it. A crash in between loses the e-mail, but never duplicates it.
    async fn send_digest(
        &self,
        recipient: &Addressee,
        mut unread: UnreadSummary,
        now_us: i64,
        plan: &mut Plan,
    ) -> Result<(), DigestError> {
        // Check the server first, so that an outage does not use up the user's digest.
        if let Err(error) = self.mailer.check().await {
            self.counters.failed.inc();
            return Err(error);
        }
        self.name_peers(&mut unread).await?;
        plan.next_check_us = now_us + RETRY_DELAY_US;
        let Some(email) = compose(&self.from, recipient, &unread, recipient.url_or(&self.config.link)) else {
            tracing::info!(person = %recipient.person, "skipping digest: invalid e-mail address");
            return Ok(());
        };
        if !self.record.note_digest(recipient.person, recipient.revision, now_us).await? {
            // Another worker recorded this digest first.
            return Ok(());
        }
        match self.mailer.send(email).await {
            SendOutcome::Accepted => {
                self.counters.sent.inc();
                plan.tries = 0;
            }
            SendOutcome::Rejected(why) => {
                self.counters.failed.inc();
                plan.tries += 1;
                tracing::warn!(person = %recipient.person, why, tries = plan.tries, "mail server did not accept a digest e-mail");
                if plan.tries < MAX_ATTEMPTS {
                    self.record.note_digest(recipient.person, recipient.revision + 1, recipient.last_digest_us).await?;
                }
            }
            SendOutcome::Unknown(why) => {
                self.counters.failed.inc();
                tracing::warn!(person = %recipient.person, why, "digest e-mail delivery is unconfirmed; not retrying");
            }
        }
        Ok(())
    }

    /// Names each DM after the other user.
    async fn name_peers(&self, unread: &mut UnreadSummary) -> Result<(), DigestError> {
        let peers: BTreeSet<PersonId> = unread.rooms.iter().filter_map(|room| room.peer).collect();
        if peers.is_empty() {
            return Ok(());
        }
        let people = peers.into_iter().map(bytes).collect();
        let response = self.record.addressees(wire::ListAddresseesRequest { people, ..Default::default() }).await?;
        let names: HashMap<bytes::Bytes, String> =
            response.people.into_iter().map(|recipient| (recipient.person, recipient.name)).collect();
        for room in &mut unread.rooms {
            if let Some(name) = room.peer.and_then(|peer| names.get(&bytes(peer))) {
                room.name.clone_from(name);
            }
        }
        Ok(())
    }
}
