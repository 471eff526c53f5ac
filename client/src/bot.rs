//! The bot runner, which calls a handler for each message in the account's rooms.

use std::{
    collections::HashSet,
    error::Error,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use futures_util::FutureExt;
use hansard_proto::{
    reason,
    v1::{Event, OwnState, SyncRoomsRequest, SyncRoomsResponse, Unread, connect_response::Frame},
};
use tokio::{
    sync::broadcast::{self, error::RecvError},
    task::JoinSet,
    time::sleep,
};

use crate::{Client, ClientError, Draft, Item, RequestId, Start};

/// The pauses between a handler's attempts at one message. They are short, because the room waits meanwhile.
const HANDLER_PAUSES: [Duration; 2] = [Duration::from_millis(200), Duration::from_secs(1)];
/// The pause before a request or a follow is repeated.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How often the room list is read without a prompt. Clusters below feature level 4 push no changes.
const POLL_INTERVAL: Duration = Duration::from_secs(15);
/// The largest page that the server returns.
const PAGE_SIZE: i32 = 1_000;
/// The error reason for a request id that was already used for a different request.
const REQUEST_REUSED: &str = "REQUEST_REUSED";

/// The error that a bot's handler returns.
pub type HandlerError = Box<dyn Error + Send + Sync>;

type Handler = dyn Fn(Incoming) -> Pin<Box<dyn Future<Output = Result<(), HandlerError>> + Send>> + Send + Sync;
type FailureCallback = dyn Fn(&Event, HandlerError) + Send + Sync;

/// A message that a bot's handler receives.
pub struct Incoming {
    /// The message, with its room, seq, sender and text.
    pub event: Event,
    client: Client,
    replies: AtomicU32,
}

impl Incoming {
    /// Replies in the message's room, and in its thread if it has one. Retries until the outcome is known.
    ///
    /// If an earlier attempt at this message has already posted its nth reply, the nth call posts nothing.
    pub async fn reply(&self, text: impl Into<String>) -> Result<(), ClientError> {
        let Event { room, seq, thread_seq, .. } = &self.event;
        let id = RequestId::for_reply(room, *seq, self.replies.fetch_add(1, Ordering::Relaxed));
        let client = self.client.with_request_id(id);
        let draft = Draft::new(text).in_reply_to(*thread_seq).automatic();
        match until_known(|| client.send_draft(room, &draft)).await {
            // The earlier attempt replied with a different text.
            Err(error) if error.reason() == Some(REQUEST_REUSED) => Ok(()),
            result => result.map(|receipt| client.core().provisional.mark_as_reply(room, receipt.seq, *seq)),
        }
    }
}

/// Calls a handler for each message in the account's rooms, including rooms that it joins later. Messages are handled
/// in order within a room, and rooms are handled concurrently. Own, automatic and imported messages are skipped.
///
/// The account's read marks are the cursors, so a bot needs no local state. After a crash, the handler may receive a
/// message again, but [`Incoming::reply`] does not post twice.
///
/// ```no_run
/// use hansard_client::{Bot, Client, ClientError, Config};
///
/// async fn answer_pings(token: String) -> Result<(), ClientError> {
///     let client = Client::connect(Config::new(["https://chat.example.com:7500"], token)).await?;
///     let bot = Bot::new(&client, |message| async move {
///         if message.event.text == "ping" {
///             message.reply("pong").await?;
///         }
///         Ok(())
///     });
///     bot.run().await
/// }
/// ```
pub struct Bot {
    client: Client,
    handler: Box<Handler>,
    on_failure: Box<FailureCallback>,
}

impl Bot {
    /// Creates a bot. If the handler fails or panics three times for one message, the bot reports the error and
    /// continues with the next message.
    pub fn new<F>(client: &Client, handler: impl Fn(Incoming) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<(), HandlerError>> + Send + 'static,
    {
        Self {
            client: client.clone(),
            handler: Box::new(move |message| handler(message).boxed()),
            on_failure: Box::new(log_failure),
        }
    }

    /// Reports messages that the handler failed on to `callback`, instead of logging them with `tracing`.
    #[must_use]
    pub fn on_failure(self, callback: impl Fn(&Event, HandlerError) + Send + Sync + 'static) -> Self {
        Self { on_failure: Box::new(callback), ..self }
    }

    /// Runs until the client is closed. Fails if the token is rejected, or may not list the account's rooms.
    pub async fn run(self) -> Result<(), ClientError> {
        match Arc::new(self).serve_rooms().await {
            ClientError::Closed => Ok(()),
            error => Err(error),
        }
    }

    async fn serve_rooms(self: Arc<Self>) -> ClientError {
        let mut signals = self.client.signals();
        let mut sessions = self.client.core().session_changes.subscribe();
        let (mut served, mut tasks) = (HashSet::new(), JoinSet::new());
        loop {
            // The list that is read next covers all changes that were signalled so far.
            signals = signals.resubscribe();
            let rooms = match until_known(|| self.rooms()).await {
                Ok(rooms) => rooms,
                Err(error) => return error,
            };
            for unread in rooms {
                if served.insert(unread.room.clone()) {
                    tasks.spawn(self.clone().room_task(unread));
                }
            }
            tokio::select! {
                _ = sessions.changed() => {}
                () = room_list_change(&mut signals, &served) => {}
                () = sleep(POLL_INTERVAL) => {}
                Some(first) = tasks.join_next() => {
                    for ended in std::iter::once(first).chain(std::iter::from_fn(|| tasks.try_join_next())) {
                        match ended {
                            Ok(room) => served.remove(&room),
                            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                            // The runtime is shutting down.
                            Err(_) => return ClientError::Closed,
                        };
                    }
                }
            }
        }
    }

    /// Returns the state of each of the account's rooms, and subscribes the session to changes of the list.
    async fn rooms(&self) -> Result<Vec<Unread>, ClientError> {
        let mut request = SyncRoomsRequest { page_size: PAGE_SIZE, ..Default::default() };
        let mut rooms = Vec::new();
        loop {
            let page: SyncRoomsResponse =
                match self.client.call("hansard.v1.MessageService/SyncRooms", &request, None).await {
                    // Releases up to 0.3 lack this method.
                    Err(ClientError::Refused(_)) => return self.rooms_without_subscription().await,
                    page => page?,
                };
            rooms.extend(page.rooms.into_iter().filter(|synced| synced.room.is_some()).filter_map(|room| room.unread));
            if page.next_page_token.is_empty() {
                return Ok(rooms);
            }
            request.page_token = page.next_page_token;
        }
    }

    async fn rooms_without_subscription(&self) -> Result<Vec<Unread>, ClientError> {
        let (mut rooms, mut page_token) = (Vec::new(), String::new());
        loop {
            let page = self.client.unread(&[], PAGE_SIZE, &page_token).await?;
            rooms.extend(page.unread);
            if page.next_page_token.is_empty() {
                return Ok(rooms);
            }
            page_token = page.next_page_token;
        }
    }

    /// Serves a room, and returns its id when it may be served again.
    async fn room_task(self: Arc<Self>, unread: Unread) -> String {
        let pause = match self.serve_room(&unread).await {
            Err(error) if error.reason() != Some("MEMBERSHIP_ENDED") && self.client.ended().is_none() => {
                tracing::warn!(room = %unread.room, %error, "the bot cannot read a room; retrying later");
                POLL_INTERVAL
            }
            _ => RETRY_PAUSE,
        };
        sleep(pause).await;
        unread.room
    }

    /// Handles a room's messages until the current membership ends.
    async fn serve_room(&self, unread: &Unread) -> Result<(), ClientError> {
        let person = self.client.person();
        // Joining does not set the read mark, and a room may show the messages from before the bot joined.
        let start = match unread.messages {
            0 => unread.head_seq,
            _ => match self.joined_at(&unread.room, &person).await? {
                Some(joined) => joined.max(unread.read_seq),
                None => return Ok(()),
            },
        };
        let mut follow = self.client.follow(&unread.room, Start::After(start))?;
        while let Some(item) = follow.next().await {
            match item {
                Item::Event(event) if ends_membership(&event, &person) => break,
                Item::Event(event) if needs_handling(&event, &person) => self.handle(event).await?,
                Item::Event(_) | Item::Gap(_) | Item::Followed { .. } => {}
                Item::Hole { from_seq, .. } => {
                    return Err(ClientError::Protocol(format!("the router did not send seq {from_seq}")));
                }
                Item::Ended(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Returns the seq at which `person` became a member, or `None` if they are not a member.
    async fn joined_at(&self, room: &str, person: &str) -> Result<Option<u64>, ClientError> {
        let mut page_token = String::new();
        loop {
            let page = until_known(|| self.client.members(room, PAGE_SIZE, &page_token)).await?;
            let joined = page.members.iter().find(|member| member.person == person).map(|member| member.since_seq);
            if joined.is_some() || page.next_page_token.is_empty() {
                return Ok(joined);
            }
            page_token = page.next_page_token;
        }
    }

    /// Runs the handler until it succeeds or has no attempts left, and then moves the read mark.
    async fn handle(&self, event: Event) -> Result<(), ClientError> {
        let mut pauses = HANDLER_PAUSES.into_iter();
        while let Err(error) = self.attempt(&event).await {
            if let Some(cause) = self.client.ended() {
                return Err(cause);
            }
            let Some(pause) = pauses.next() else {
                (self.on_failure)(&event, error);
                break;
            };
            sleep(pause).await;
        }
        match until_known(|| self.client.mark_read(&event.room, event.seq)).await {
            // Restarting the room would only handle this message again.
            Err(ClientError::Refused(detail)) => {
                tracing::warn!(room = %event.room, reason = %detail.reason, "the bot cannot move its read mark");
                Ok(())
            }
            result => result.map(drop),
        }
    }

    async fn attempt(&self, event: &Event) -> Result<(), HandlerError> {
        let message = Incoming { event: event.clone(), client: self.client.clone(), replies: AtomicU32::new(0) };
        // The block also catches a panic in the handler's synchronous part.
        let handling = async move {
            let future = (self.handler)(message);
            future.await
        };
        AssertUnwindSafe(handling).catch_unwind().await.unwrap_or_else(|_| Err("the handler panicked".into()))
    }
}

fn log_failure(event: &Event, error: HandlerError) {
    tracing::error!(room = %event.room, seq = event.seq, %error, "the bot's handler failed; skipping the message");
}

fn ends_membership(event: &Event, person: &str) -> bool {
    (event.kind == "removed" && event.person == person) || (event.kind == "left" && event.sender == person)
}

/// A message without text has been deleted. Imported messages are marked as automatic.
fn needs_handling(event: &Event, person: &str) -> bool {
    event.kind == "message" && event.sender != person && !event.automatic && !event.text.is_empty()
}

/// Waits for a sign that the account has joined a room.
async fn room_list_change(signals: &mut broadcast::Receiver<Frame>, served: &HashSet<String>) {
    loop {
        let changed = match signals.recv().await {
            Ok(Frame::OwnChange(change)) => matches!(change.state(), OwnState::Room | OwnState::RoomList),
            Ok(Frame::ReadMark(mark)) => !served.contains(&mark.room),
            Ok(_) => false,
            Err(RecvError::Lagged(_) | RecvError::Closed) => true,
        };
        if changed {
            return;
        }
    }
}

/// Repeats an idempotent request until it is committed or permanently refused, or the client has ended.
async fn until_known<T, F>(request: impl Fn() -> F) -> Result<T, ClientError>
where
    F: Future<Output = Result<T, ClientError>>,
{
    loop {
        match request().await {
            Err(ClientError::Unknown { .. }) => {}
            Err(error) if matches!(error.reason(), Some(reason::OFFICE_ALONE | "TOO_MANY_IN_FLIGHT")) => {}
            result => return result,
        }
        sleep(RETRY_PAUSE).await;
    }
}
