//! Three users of a group conversation schedule messages, confirm messages and follow threads. Both simulations run
//! this beside their other users.

pub(crate) mod erasure;
mod profile;
mod verdict;

use std::time::{Duration, SystemTime};

use hansard_client::{Client, ClientError, Config, Draft, RequestId, v1::Commit};
use hansard_domain::Kind;
use rand::{RngExt, rngs::StdRng};
use tokio::time::sleep;
pub(crate) use verdict::check;

use crate::{history::History, net::connector, tokens::token, trace::note};

const RETRY: Duration = Duration::from_millis(500);
/// At the end, the author waits for messages that are due this soon, and cancels the others.
const SOON: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct Features {
    /// The conversation, once all three are in it.
    pub(crate) room: Option<String>,
    /// Set by the run: the users finish their round and stop.
    pub(crate) must_stop: bool,
    pub(crate) has_stopped: bool,
    acks: Vec<(Kind, RequestId, Commit)>,
    /// The seqs of scheduled messages whose cancellation was acknowledged, even provisionally.
    cancelled: Vec<u64>,
    /// Responses that only a failover can explain.
    surprises: Vec<String>,
    profile: profile::Changes,
}

struct Users {
    author: Client,
    reader: Client,
    room: String,
    history: History,
}

/// Runs until [`Features::must_stop`] is set.
pub(crate) async fn run(routers: Vec<String>, history: History, rng: StdRng) -> turmoil::Result {
    let connect = async |name: &str| {
        let config = Config { connector: Some(connector()), ..Config::new(routers.clone(), token(name, false)) };
        loop {
            match Client::connect(config.clone()).await {
                Err(ClientError::Unreachable(_)) => {}
                other => return other,
            }
        }
    };
    let (author, reader) = (connect("author").await?, connect("reader").await?);
    let third = connect("third").await?;
    let others = [reader.person(), third.person()];
    let opened = call_with_retry(&author, async |author| author.open_group_talk(&others).await).await.1?;
    let room = opened.room.filter(|_| opened.left_out.is_empty()).ok_or("the conversation lacks a member")?.id;
    history.with(|inner| inner.features.room = Some(room.clone()));
    let users = Users { author, reader, room, history };
    tokio::try_join!(converse(&users, rng), profile::run(&third, &users.history))?;
    users.history.with(|inner| inner.features.has_stopped = true);
    Ok(())
}

async fn converse(users: &Users, mut rng: StdRng) -> turmoil::Result {
    let mut earlier = None;
    loop {
        let scheduled = users.schedule(Duration::from_secs(rng.random_range(1..40))).await;
        if let Some(seq) = std::mem::replace(&mut earlier, scheduled).filter(|_| rng.random()) {
            users.cancel(seq).await;
        }
        users.confirm_and_follow().await;
        if users.history.with(|inner| inner.features.must_stop) {
            return users.finish().await;
        }
        sleep(Duration::from_millis(rng.random_range(500..4_000))).await;
    }
}

/// Repeats a request with one id until its outcome is known.
pub(crate) async fn call_with_retry<T>(
    client: &Client,
    call: impl AsyncFn(Client) -> Result<T, ClientError>,
) -> (RequestId, Result<T, ClientError>) {
    let id = RequestId::fresh();
    (id, call_until_known(client, id, call).await)
}

/// Like [`call_with_retry`], for a request that may already have been sent with this id.
pub(crate) async fn call_until_known<T>(
    client: &Client,
    id: RequestId,
    call: impl AsyncFn(Client) -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    loop {
        match call(client.with_request_id(id)).await {
            Err(ClientError::Unknown { .. }) => {}
            Err(error) if matches!(error.reason(), Some("LEVEL_TOO_LOW" | "OFFICE_ALONE")) => {}
            known => return known,
        }
        sleep(RETRY).await;
    }
}

impl Users {
    fn surprise(&self, what: String) {
        note(&what);
        self.history.with(|inner| inner.features.surprises.push(what));
    }

    /// Makes a change that must succeed, and returns its seq.
    async fn change(
        &self,
        kind: Kind,
        by: &Client,
        call: impl AsyncFn(Client) -> Result<Commit, ClientError>,
    ) -> Option<u64> {
        let (id, outcome) = call_with_retry(by, call).await;
        let commit = outcome.inspect_err(|error| self.surprise(format!("{kind:?} as {id}: {error}"))).ok()?;
        note(&format!("{kind:?} as {id} has seq {}", commit.seq));
        self.history.with(|inner| inner.features.acks.push((kind, id, commit.clone())));
        Some(commit.seq)
    }

    async fn send(&self, draft: Draft) -> Option<u64> {
        let send = async |author: Client| {
            let receipt = author.send_draft(&self.room, &draft).await?;
            Ok(Commit { seq: receipt.seq, provisional: author.is_provisional(&receipt), ..Commit::default() })
        };
        self.change(Kind::Message, &self.author, send).await
    }

    async fn schedule(&self, after: Duration) -> Option<u64> {
        let (draft, due) = (Draft::new("scheduled"), (SystemTime::now() + after).into());
        self.change(Kind::Scheduled, &self.author, async |author| author.schedule(&self.room, &draft, due).await).await
    }

    async fn cancel(&self, seq: u64) {
        match call_with_retry(&self.author, async |author| author.cancel_scheduled(&self.room, seq).await).await.1 {
            Ok(_) => self.history.with(|inner| inner.features.cancelled.push(seq)),
            // The message has already been sent.
            Err(error) if error.reason() == Some("NOT_SCHEDULED") => {}
            Err(error) => self.surprise(format!("cancelling {seq}: {error}")),
        }
    }

    /// The author asks for a confirmation. The reader confirms, follows the thread, and must then see a reply listed.
    async fn confirm_and_follow(&self) -> Option<()> {
        let (room, due) = (&self.room, (SystemTime::now() + Duration::from_secs(3_000)).into());
        let root = self.send(Draft::new("please confirm")).await?;
        let request = async |author: Client| author.ask_acknowledgement(room, root, due).await;
        self.change(Kind::AcknowledgementAsked, &self.author, request).await?;
        self.change(Kind::Acknowledged, &self.reader, async |reader| reader.acknowledge(room, root).await).await?;
        let followed =
            call_with_retry(&self.reader, async |reader| reader.follow_thread(room, root, false).await).await.1;
        let reply = self.send(Draft::new("a reply").in_reply_to(root)).await?;
        match followed.and(call_with_retry(&self.reader, async |reader| reader.followed_threads(5, "").await).await.1) {
            Ok(page) if page.incomplete => {}
            Ok(page) if page.threads.iter().any(|it| it.last.as_ref().is_some_and(|last| last.seq == reply)) => {}
            other => self.surprise(format!("the follower of {root} does not see reply {reply}: {other:?}")),
        }
        Some(())
    }

    /// Waits until no scheduled message is pending, and no ack is provisional.
    async fn finish(&self) -> turmoil::Result {
        let (soon, has_leapt) = (SystemTime::now() + SOON, self.history.with(|inner| inner.leapt_us != 0));
        loop {
            let mut page = call_with_retry(&self.author, async |author| author.scheduled(100, "").await).await.1?;
            page.messages.retain(|message| message.refusal.is_empty());
            if page.messages.is_empty() && !page.incomplete {
                break;
            }
            for message in page.messages {
                if has_leapt || SystemTime::try_from(message.send_at.unwrap_or_default())? > soon {
                    self.cancel(message.seq).await;
                }
            }
            sleep(RETRY).await;
        }
        self.author.settled().await?;
        Ok(())
    }
}
