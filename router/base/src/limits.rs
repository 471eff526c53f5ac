//! The router's own limits. Those of the client protocol are in `hansard_domain::limits`.

use std::time::Duration;

use hansard_domain::limits::{MAX_ENVELOPE_BYTES, MAX_NAME_BYTES, MAX_PAGE, MAX_PAGE_BYTES, MAX_TOPIC_BYTES};
use serde::{Deserialize, Serialize};

/// How long a new connection may take to send `hello`.
pub const HELLO_TIMEOUT: Duration = Duration::from_secs(10);
/// How often a client should ping.
pub const PING_INTERVAL: Duration = Duration::from_secs(20);
/// A session is closed after receiving nothing for this long.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// A client that reads nothing for this long is disconnected.
pub const STALLED_TIMEOUT: Duration = Duration::from_secs(30);
/// A client is also disconnected if it takes longer than this to read a backlog of more than [`BACKLOG_BYTES`].
pub const BACKLOG_TIMEOUT: Duration = Duration::from_secs(90);
/// The backlog in bytes that a slow client may keep.
///
/// It exceeds what follows can queue (a full queue, [`MAX_PAGES`] pages and one batch of live entries), unless JSON
/// escapes much of it.
pub const BACKLOG_BYTES: usize = 3 << 20;
pub const MAX_AGENT_BYTES: usize = 128;
/// The maximum size of a token, in bytes. Hansard's tokens are below 1 KiB, and those of large identity providers below
/// 8 KiB.
pub const MAX_TOKEN_BYTES: usize = 16 << 10;

/// Sends and read marks in flight per session.
pub const MAX_SENDS: usize = 256;
/// Calls in flight per session.
pub const MAX_CALLS: usize = 64;
/// History page reads in flight per session.
pub const MAX_PAGES: usize = 8;
/// How many first pages of follows count as one of [`MAX_PAGES`]. They are much smaller than later pages.
pub const FIRST_PAGES_PER_PAGE: usize = 4;
/// Entries per history page.
pub const PAGE_ENTRIES: u32 = 256;
/// Content bytes per history page.
pub const PAGE_BYTES: u32 = 128 << 10;
/// Entries in a follow's first page. Nodes admit page reads by their maximum size, so small pages let more through
/// during a reconnect storm.
pub const FIRST_PAGE_ENTRIES: u32 = 32;
/// Content bytes in a follow's first page.
pub const FIRST_PAGE_BYTES: u32 = 8 << 10;
/// History and list pages in flight per user and shard, across all sessions and calls. This is a quarter of what a node
/// accepts from a router, which leaves capacity for other users.
pub const PAGES_PER_PERSON: usize = 64;
/// How long a follow waits before it retries a failed page read.
pub const PAGE_RETRY: Duration = Duration::from_millis(250);
/// Malformed frames tolerated before a session is closed.
pub const MAX_MALFORMED: u32 = 32;

/// Frames queued for a client before its follows pause. They later catch up from storage.
pub const OUTBOUND_FRAMES: usize = 256;
/// [`OUTBOUND_FRAMES`] as a limit in bytes.
pub const OUTBOUND_BYTES: usize = 256 << 10;
/// Frames queued for a client before the router stops reading from it.
pub const OUTBOUND_HARD_FRAMES: usize = 4_096;
/// [`OUTBOUND_HARD_FRAMES`] as a limit in bytes. Above it, the client's new calls do not start, but calls in flight may
/// still add to the queue.
pub const OUTBOUND_HARD_BYTES: usize = 4 << 20;
/// The bytes reserved for the response to a list call, before JSON escaping. List calls run concurrently only as far as
/// their reservations fit.
pub const CALL_RESERVE: usize = 1 << 20;
/// Soft events (typing, presence, read marks) queued for a session. Any excess is dropped, and so is typing while the
/// client is slow.
pub const INBOX_SIGNALS: usize = 128;

/// Bytes in the largest frame sent: a JSON page of history or rooms, in which each control character takes six bytes.
/// Protobuf frames are far smaller.
pub const REPLY_BYTES: usize = {
    let history = JSON_ESCAPE * (MAX_PAGE_BYTES + MAX_ENVELOPE_BYTES);
    let rooms = JSON_ESCAPE * MAX_PAGE * (MAX_NAME_BYTES + MAX_TOPIC_BYTES);
    MAX_PAGE * JSON_ITEM_BYTES + if history > rooms { history } else { rooms }
};
/// Bytes that one escaped character takes in JSON.
const JSON_ESCAPE: usize = 6;
/// Bytes of JSON overhead per item: field names, ids and times.
const JSON_ITEM_BYTES: usize = 1 << 10;

/// Entries that a hub keeps for a room's followers.
pub const RING_ENTRIES: usize = 512;
/// [`RING_ENTRIES`] as a limit in bytes.
pub const RING_BYTES: usize = 1 << 20;
/// The default byte budget shared by all rooms' rings.
pub const RINGS_BYTES: usize = 256 << 20;
/// A router is busy when immediate delivery would take more writes per second and worker thread than this.
pub const BUSY_WRITES_PER_THREAD: u32 = 10_000;
/// The longest that a busy router delays an entry to write it together with later ones. Readers do not notice it.
pub const COALESCE_DELAY: Duration = Duration::from_millis(25);
/// A follower is woken once this many entries are waiting. More would save little, and could overflow the ring.
pub const COALESCE_ENTRIES: u64 = 16;
/// How long to wait for a subscription to be confirmed before retrying.
pub const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(2);
/// The default file size limit. It allows a long recording, and a virus scan still takes only seconds.
pub const FILE_BYTES: u64 = 256 << 20;
/// The default of [`Capacity::presence_followers`].
pub const PRESENCE_FOLLOWERS: usize = 512;
/// A room with more followers than this on one router counts as a crowd. In a crowd, forwarding typing indicators costs
/// as much as many messages.
pub const CROWD_FOLLOWERS: usize = 512;
/// Typing indicators forwarded to a crowd per [`TYPING_INTERVAL`]: enough to show that several users are typing.
pub const CROWD_TYPISTS: usize = 4;
/// Rooms notified of one presence change.
pub const PRESENCE_ROOMS: usize = 64;
/// The minimum interval between a user's typing indicators in one room.
pub const TYPING_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum interval between a user's presence updates.
pub const PRESENCE_INTERVAL: Duration = Duration::from_secs(1);
/// How often the presence of local users is resent to the other routers, if the byte budget allows.
pub const PRESENCE_REPEAT: Duration = Duration::from_secs(5);
/// The budget for resending presence, in bytes per second. It is fixed because every router receives it from all
/// others.
pub const PRESENCE_REPEAT_BYTES: u32 = 16 << 10;
/// The additional budget for sending changes of presence, in bytes per second.
pub const PRESENCE_CHANGE_BYTES: u32 = 64 << 10;

/// Items queued per link.
pub const LINK_QUEUE: usize = 8_192;
/// Pending calls per link, including those not sent yet.
pub const LINK_CALLS: usize = 65_536;
/// Calls in flight per node, not counting reads and sign-in lookups: seven eighths of the number at which the node
/// stops reading from a router.
pub const WINDOW_CALLS: usize = 7_168;
/// [`WINDOW_CALLS`] per shard: seven eighths of the number at which the node refuses more.
pub const WINDOW_CALLS_PER_SHARD: usize = 3_584;
/// Calls in flight per shard that any users may have. Further calls count towards [`WINDOW_CALLS_PER_PERSON`].
pub const WINDOW_CALLS_SHARED: usize = MAX_SENDS / 2;
/// The further calls in flight per shard and user. A shard serves calls in order, so other users' sends wait behind at
/// most as many of one user's calls as a single session may have.
pub const WINDOW_CALLS_PER_PERSON: usize = MAX_SENDS - WINDOW_CALLS_SHARED;
/// The range of the limit on reads in flight per node. The minimum applies while the node or the router is busy. The
/// maximum allows 10,000 reads a second at a round-trip time of 200 ms.
pub const WINDOW_READS: (usize, usize) = (32, 2_048);
/// The reads in flight that a shard may always have, even if stalled shards fill the window, and the most that it may
/// have. A node refuses more paged reads than that.
pub const WINDOW_READS_PER_SHARD: (usize, usize) = (2, 256);
/// Lookups of users and credentials in flight per shard. They are cheap, and first sign-ins share commits.
pub const WINDOW_LOOKUPS_PER_SHARD: usize = 256;
/// A shard has a backlog while more users than this wait for its read window.
pub const BACKLOG_READERS: usize = 32;
/// A shard counts as stalled if it has served none of its reads for this long.
pub const SHARD_STALLED_AFTER: Duration = Duration::from_secs(1);
/// A held call is not sent if less than this remains until its deadline, since its response would come too late.
pub const HELD_MIN_TIME_LEFT: Duration = Duration::from_millis(100);
/// Bytes of calls per shard and class that may wait for capacity at the node. Beyond this, users with more than an
/// equal share are refused.
pub const HELD_BYTES: usize = 4 << 20;
/// The minimum weight of a held call in bytes, which accounts for its bookkeeping.
pub const HELD_MIN_BYTES: usize = 1 << 10;
/// Items in one batch on a link.
pub const BATCH_ITEMS: usize = 1_024;
/// Bytes in one batch on a link; well below gRPC's 4 MiB decoding limit.
pub const BATCH_BYTES: usize = 1 << 20;
/// How long the router retries one call.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a status request waits for confirmation by `meta`'s leader. It outlasts an election, so only an unhealthy
/// cluster responds unconfirmed.
pub const STATUS_CONFIRM: Duration = Duration::from_secs(3);
/// How long each node has to report its unconfirmed status after [`STATUS_CONFIRM`] has elapsed.
pub const STATUS_KNOWN: Duration = Duration::from_secs(1);
/// How long each node has to measure its shards. Counting a million rooms takes a second or two.
pub const MEASURE_TIMEOUT: Duration = Duration::from_secs(20);
/// The minimum and maximum delay between attempts of a call.
pub const RETRY_PAUSE: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(200));
/// The minimum and maximum delay between attempts to open a link.
pub const LINK_PAUSE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_millis(1_000));

/// Age of the directory beyond which no client is admitted.
pub const DIRECTORY_STALE: Duration = Duration::from_secs(10);
/// Age of the directory beyond which sessions are closed.
pub const DIRECTORY_DEAD: Duration = Duration::from_secs(30);
/// How long the directory keeps a state that no linked node confirms, before it adopts the nodes' state. It outlasts an
/// election.
pub const DIRECTORY_CONFIRM_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a cached credential is trusted, in seconds: far less than the time for which its revocation is announced.
pub const CREDENTIAL_TRUST_S: i64 = 600;
/// The clock skew tolerated in a token's timestamps, in seconds.
pub const TOKEN_LEEWAY_S: i64 = 5;
/// The clock skew tolerated in tokens that come directly from the provider at sign-in or sign-out, in seconds.
///
/// It matches Microsoft's libraries. The token is bound to the sign-in attempt by a nonce, not by its timestamps.
pub const SIGN_IN_LEEWAY_S: i64 = 300;
/// How often key files are polled.
pub const JWKS_FILE_INTERVAL: Duration = Duration::from_secs(2);
/// How often keys are fetched from a URL.
pub const JWKS_URL_INTERVAL: Duration = Duration::from_secs(300);
/// The minimum interval between fetches triggered by unknown key ids.
pub const JWKS_UNKNOWN_INTERVAL: Duration = Duration::from_secs(10);
/// How long keys are trusted after they were last loaded, in microseconds: a day. A router that cannot reach the
/// provider must not trust a leaked and withdrawn key for ever.
pub const JWKS_TRUST_US: i64 = 86_400 * 1_000_000;
pub const JWKS_BYTES: usize = 256 << 10;

/// The maximum number of (user, reason) pairs with unreported refusals. Further refusals are counted only in metrics.
pub const MAX_PENDING_REFUSALS: usize = 4_096;
/// The maximum number of refusal reports sent in one round.
pub const REFUSALS_ROUND: usize = 64;
/// The interval between rounds of refusal reports.
pub const REFUSALS_INTERVAL: Duration = Duration::from_secs(5);

/// Frames buffered for HTTP/2 per connection. Sized for a typical burst of acks.
pub const GRPC_FRAMES: usize = 128;
/// [`GRPC_FRAMES`] as a limit in bytes, which the last frame may exceed.
pub const GRPC_BYTES: usize = 64 << 10;
pub const TRUNK_MESSAGE_BYTES: usize = 1 << 20;
/// Bytes of frames that may wait on one trunk for their sessions to read them.
pub const TRUNK_INBOUND_BYTES: usize = 64 << 20;
/// Bytes of unread frames per session on a trunk.
pub const CHANNEL_INBOUND_BYTES: usize = 1 << 20;
/// [`CHANNEL_INBOUND_BYTES`] as a limit in frames. It exceeds the number of requests that a session may have in flight.
pub const CHANNEL_INBOUND_FRAMES: usize = 512;
/// The initial credit of a session on a trunk, in frames.
pub const CHANNEL_CREDIT: u32 = 256;
pub const HEADER_BYTES: u32 = 32 << 10;
/// The age at which a gRPC connection stops accepting streams; it closes once it has none.
///
/// Open sessions continue, and clients reconnect by themselves. This keeps unused connections from being held open.
pub const CONNECTION_AGE: Duration = Duration::from_secs(300);
/// HTTP/2 streams per connection.
pub const STREAMS: u32 = 256;
/// HTTP/2 streams that were reset before they were accepted, per connection.
pub const PENDING_RESETS: usize = 32;
/// How many tokens with unknown keys from one address may wait for the keys to be reloaded.
pub const UNKNOWN_KEYS_PER_ADDRESS: usize = 64;
/// Unary calls in flight per router.
pub const UNARY_CALLS: usize = 4_096;
/// Unary calls in flight per user.
pub const UNARY_CALLS_PER_PERSON: usize = 64;
/// How long a unary call's body may take to arrive after its headers are accepted.
pub const UNARY_BODY_TIMEOUT: Duration = Duration::from_secs(2);
/// Bytes in a collection archive. It is built in memory, which takes about three times its size.
pub const ARCHIVE_BYTES: u32 = 48_000_000;
/// Archives built or sent concurrently.
pub const ARCHIVES: usize = 1;
/// How long building an archive may take; it needs one read for each message.
pub const ARCHIVE_TIMEOUT: Duration = Duration::from_secs(300);
pub const UNARY_TIMEOUT: Duration = Duration::from_secs(15);
/// How long an HTTP/1 client may take to send its request headers.
pub const HEAD_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an HTTP/1 connection may be idle between requests.
///
/// It outlasts load balancers' idle timeouts (AWS and nginx 60 s, Google 600 s), since closing first would lose a
/// request that they send on the connection at that moment.
pub const KEEP_ALIVE: Duration = Duration::from_secs(620);
/// How long an HTTP/1 client may read nothing of a pending response before it is disconnected. It outlasts a session's
/// own timeouts, which report a reason.
pub const RESPONSE_STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Bytes in the body of a webhook or a Slack API call. An alert with hundreds of instances fits.
pub const HOOK_BODY_BYTES: usize = 1 << 20;
/// How long such a body may take to arrive.
pub const HOOK_BODY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long such a request is retried inside the router, since many senders never retry by themselves.
pub const HOOK_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between those retries.
pub const HOOK_RETRY_PAUSE: Duration = Duration::from_millis(250);
/// Requests per second of one webhook on one router: far more than anyone can read.
pub const HOOK_RATE: u32 = 50;
/// The burst size of one webhook, in requests. It covers the alerts of a large outage.
pub const HOOK_BURST: u32 = 1_000;
/// Each of these many bytes in a body counts as a further request, because parsing takes time.
pub const HOOK_BYTES_PER_REQUEST: usize = 16 << 10;
/// Webhook requests in progress per router.
pub const HOOK_REQUESTS: usize = 2_048;
/// Requests in progress per webhook. Further requests wait.
pub const HOOK_REQUESTS_PER_HOOK: usize = 16;
/// A body above this many bytes, or of unknown length, counts as large.
pub const SMALL_BODY_BYTES: usize = 64 << 10;
/// Large bodies in memory per router.
pub const LARGE_BODIES: usize = 64;
/// Large bodies in memory per user, together with the user's bots and webhooks.
pub const LARGE_BODIES_PER_PERSON: usize = 8;
/// Large bodies in memory per webhook or bot.
pub const LARGE_BODIES_PER_SENDER: usize = 2;
/// The capacity of the cache of valid webhook URLs, whose requests never wait behind those with wrong secrets.
pub const CACHED_HOOKS: usize = 32_768;
/// Concurrent lookups of other webhook URLs, per shard. Anyone can invent a URL, and each costs a read at a node.
pub const HOOK_LOOKUPS_PER_SHARD: usize = 8;
/// The share of [`HOOK_LOOKUPS_PER_SHARD`] that one client address can use.
pub const HOOK_LOOKUPS_PER_ADDRESS: usize = 2;
/// How long a wrong secret keeps its lookup slot. This limits an address to 200 wrong secrets per second and shard.
pub const WRONG_SECRET_PAUSE: Duration = Duration::from_millis(10);
/// Slack API calls per address whose bodies are being read in search of a token.
pub const ANONYMOUS_BODIES_PER_ADDRESS: usize = 64;

/// The rate limit cost of a follow, in frames. It also applies to each cursor in a hello. One burst covers the maximum
/// number of follows of a session.
pub const FOLLOW_COST: u32 = 10;

/// The sizes of a router's per-user caches. When a cache is full, sign-in is slower, but no user is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Capacity {
    /// Cached user ids.
    pub cached_people: usize,
    /// Cached verified tokens. The same number of cluster-issued credentials is cached.
    pub cached_tokens: usize,
    /// Users whose presence is tracked, including users at other routers.
    pub presences: usize,
    /// Presence is not delivered in a room with more followers than this on one router, since the cost is quadratic.
    pub presence_followers: usize,
}

impl Default for Capacity {
    fn default() -> Self {
        Self {
            cached_people: 65_536,
            cached_tokens: 65_536,
            presences: 131_072,
            presence_followers: PRESENCE_FOLLOWERS,
        }
    }
}

/// Rate limits. They are generous, because they only keep a runaway client from starving others and are not quotas.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Rates {
    /// Frames per second of one session; a follow counts as [`FOLLOW_COST`].
    pub session_per_second: u32,
    /// The burst size of one session, in frames.
    pub session_burst: u32,
    /// Frames and unary calls per second of one user on this router.
    pub person_per_second: u32,
    /// The burst size of one user, in frames and unary calls.
    pub person_burst: u32,
    /// Sessions of one user on this router.
    pub person_sessions: usize,
    /// Sessions on this router.
    pub sessions: usize,
}

impl Default for Rates {
    fn default() -> Self {
        Self {
            session_per_second: 50_000,
            session_burst: 50_000,
            person_per_second: 500_000,
            person_burst: 500_000,
            person_sessions: 20_000,
            sessions: 200_000,
        }
    }
}
