//! The router's own bounds; those of the client contract are in `hansard_domain::limits`.

use std::time::Duration;

use hansard_domain::limits::{MAX_NAME_BYTES, MAX_PAGE, MAX_PAGE_BYTES, MAX_SEALED_BYTES, MAX_TOPIC_BYTES};
use serde::{Deserialize, Serialize};

/// How long a connection may take to say hello.
pub const HELLO_TIMEOUT: Duration = Duration::from_secs(10);
/// How often a client should ping.
pub const PING_INTERVAL: Duration = Duration::from_secs(20);
/// Silence after which a session is dead.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// A client that reads nothing for this long is disconnected.
pub const STALLED_TIMEOUT: Duration = Duration::from_secs(30);
/// A client is also disconnected if it takes longer than this to read a backlog of more than [`BACKLOG_BYTES`].
pub const BACKLOG_TIMEOUT: Duration = Duration::from_secs(90);
/// The backlog in bytes that a slow client may keep.
///
/// It exceeds what follows alone can queue (a full queue, [`MAX_PAGES`] pages and one batch of live entries), unless
/// JSON escapes much of it.
pub const BACKLOG_BYTES: usize = 3 << 20;
/// Longest agent string in a hello, bytes.
pub const MAX_AGENT_BYTES: usize = 128;
/// Longest token, bytes; ours are below 1 KiB, those of large identity providers below 8.
pub const MAX_TOKEN_BYTES: usize = 16 << 10;

/// Sends and read marks that one session may have under way.
pub const MAX_SENDS: usize = 256;
/// Calls that one session may have under way.
pub const MAX_CALLS: usize = 64;
/// History pages that one session may have under way.
pub const MAX_PAGES: usize = 8;
/// Entries in one such page.
pub const PAGE_ENTRIES: u32 = 256;
/// Content bytes in one such page.
pub const PAGE_BYTES: u32 = 128 << 10;
/// Entries in a follow's first page. A node takes as many pages at a time as their largest sizes allow, so small ones
/// let a storm of reconnects through.
pub const FIRST_PAGE_ENTRIES: u32 = 32;
/// Content bytes in it.
pub const FIRST_PAGE_BYTES: u32 = 8 << 10;
/// Pages (of history, and lists) that one person may have under way at one shard, over all sessions and calls: a quarter of
/// those that a node takes from a router, so that others always find room.
pub const PAGES_PER_PERSON: usize = 64;
/// How long a follow waits before it retries a failed page read.
pub const PAGE_RETRY: Duration = Duration::from_millis(250);
/// Malformed frames that a session survives.
pub const MAX_MALFORMED: u32 = 32;

/// Frames that wait for a client before its follows pause and replay from storage later.
pub const OUTBOUND_FRAMES: usize = 256;
/// Their bytes.
pub const OUTBOUND_BYTES: usize = 256 << 10;
/// Frames that wait for a client before the router stops reading from it.
pub const OUTBOUND_HARD_FRAMES: usize = 4_096;
/// The same bound in bytes. Beyond it no new call of the client starts; calls in flight may still exceed it.
pub const OUTBOUND_HARD_BYTES: usize = 4 << 20;
/// Bytes reserved for the answer to a list call, before JSON escaping. Only as many such calls run at once as fit.
pub const CALL_RESERVE: usize = 1 << 20;
/// Soft events (typing, presence, read marks) queued for a session. Any excess is dropped, and so is typing while the
/// client is slow.
pub const INBOX_SIGNALS: usize = 128;

/// Bytes of the largest frame that is sent: a page of history, or of rooms, in JSON, which writes a control character in
/// six bytes. Far less in protobuf.
pub const REPLY_BYTES: usize = {
    let history = JSON_ESCAPE * (MAX_PAGE_BYTES + MAX_SEALED_BYTES);
    let rooms = JSON_ESCAPE * MAX_PAGE * (MAX_NAME_BYTES + MAX_TOPIC_BYTES);
    MAX_PAGE * JSON_ITEM_BYTES + if history > rooms { history } else { rooms }
};
/// Bytes that one escaped character takes in JSON.
const JSON_ESCAPE: usize = 6;
/// Bytes of an item in JSON but for its texts: names of fields, ids, times.
const JSON_ITEM_BYTES: usize = 1 << 10;

/// Entries that a hub keeps for a room's followers.
pub const RING_ENTRIES: usize = 512;
/// Their bytes.
pub const RING_BYTES: usize = 1 << 20;
/// The bytes of all rooms' together, unless configured.
pub const RINGS_BYTES: usize = 256 << 20;
/// How long a subscription may stay unanswered before it is made again.
pub const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(2);
/// The largest file, unless configured: a long recording, and what a virus scanner looks through within seconds.
pub const FILE_BYTES: u64 = 256 << 20;
/// The default of [`Capacity::presence_followers`].
pub const PRESENCE_FOLLOWERS: usize = 512;
/// A room with more followers than this on one router is a crowd, where typing costs as much as many messages.
pub const CROWD_FOLLOWERS: usize = 512;
/// People whose typing is passed on to a crowd within [`TYPING_INTERVAL`]: enough to show that several are typing.
pub const CROWD_TYPISTS: usize = 4;
/// Rooms that hear of one change of a person's presence.
pub const PRESENCE_ROOMS: usize = 64;
/// How often one person's typing is passed on in one room.
pub const TYPING_INTERVAL: Duration = Duration::from_secs(1);
/// How often changes of one person's presence are passed on.
pub const PRESENCE_INTERVAL: Duration = Duration::from_secs(1);
/// How often the presence of local people is resent to the other routers, if the byte budget allows.
pub const PRESENCE_REPEAT: Duration = Duration::from_secs(5);
/// The budget for resending presence, in bytes per second. It is fixed because every router receives it from all
/// others.
pub const PRESENCE_REPEAT_BYTES: u32 = 16 << 10;
/// The additional budget for sending changes of presence, in bytes per second.
pub const PRESENCE_CHANGE_BYTES: u32 = 64 << 10;

/// Items that wait for a link.
pub const LINK_QUEUE: usize = 8_192;
/// Calls that wait for their answers on one link, those included that are not sent yet.
pub const LINK_CALLS: usize = 65_536;
/// Calls that a node is given at a time: seven eighths of those that it takes from a router before it reads no more.
pub const WINDOW_CALLS: usize = 7_168;
/// Of these, for one shard: seven eighths of those that a node takes before it refuses.
pub const WINDOW_CALLS_PER_SHARD: usize = 3_584;
/// Bytes of calls for one shard that may wait for room at the node. Beyond it, people with more than an equal share are
/// refused.
pub const HELD_BYTES: usize = 4 << 20;
/// The minimum weight of a held call in bytes, which accounts for its bookkeeping.
pub const HELD_LEAST_BYTES: usize = 1 << 10;
/// Items in one batch on a link.
pub const BATCH_ITEMS: usize = 1_024;
/// Bytes in one batch on a link; well below gRPC's 4 MiB decoding limit.
pub const BATCH_BYTES: usize = 1 << 20;
/// How long the router tries to get one call answered.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a status request waits for meta's leader to confirm it. It outlasts an election, so only a cluster in
/// trouble answers unconfirmed.
pub const STATUS_CONFIRM: Duration = Duration::from_secs(3);
/// How long each node has then to say what it knows.
pub const STATUS_KNOWN: Duration = Duration::from_secs(1);
/// How long each node has to measure its shards: it counts their rooms, a million in a second or two.
pub const MEASURE: Duration = Duration::from_secs(20);
/// Shortest and longest pause between two tries of a call.
pub const RETRY_PAUSE: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(200));
/// Shortest and longest pause between two tries of a link.
pub const LINK_PAUSE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_millis(1_000));

/// Age of the directory beyond which nobody is admitted.
pub const DIRECTORY_STALE: Duration = Duration::from_secs(10);
/// Age of the directory beyond which sessions are closed.
pub const DIRECTORY_DEAD: Duration = Duration::from_secs(30);
/// How long the directory keeps a state that no linked node confirms before it adopts theirs. It outlasts an election.
pub const DIRECTORY_DOUBT: Duration = Duration::from_secs(3);

/// How long a cached credential is trusted, in seconds: far less than the time for which its revocation is announced.
pub const CREDENTIAL_TRUST_S: i64 = 600;
/// Difference of clocks that is forgiven in a token's times, seconds.
pub const TOKEN_LEEWAY_S: i64 = 5;
/// The clock skew tolerated in tokens that come directly from the provider at sign-in or sign-out, in seconds.
///
/// It matches Microsoft's libraries. The attempt's nonce binds the token, not its times.
pub const SIGN_IN_LEEWAY_S: i64 = 300;
/// How often key files are looked at.
pub const JWKS_FILE_INTERVAL: Duration = Duration::from_secs(2);
/// How often keys are fetched from a URL.
pub const JWKS_URL_INTERVAL: Duration = Duration::from_secs(300);
/// Least time between two fetches for unknown key ids.
pub const JWKS_UNKNOWN_INTERVAL: Duration = Duration::from_secs(10);
/// How long keys are trusted after they were last loaded, in microseconds: a day. A router that cannot reach the
/// provider must not trust a leaked and withdrawn key for ever.
pub const JWKS_TRUST_US: i64 = 86_400 * 1_000_000;
/// Largest key set, bytes.
pub const JWKS_BYTES: usize = 256 << 10;

/// (person, reason) pairs of refusals that wait to be reported; more are counted in metrics only.
pub const REFUSALS: usize = 4_096;
/// Reports in one round.
pub const REFUSALS_ROUND: usize = 64;
/// Time between rounds.
pub const REFUSALS_INTERVAL: Duration = Duration::from_secs(5);

/// Frames of one connection that wait for HTTP/2: as many acks as often come together.
pub const GRPC_FRAMES: usize = 128;
/// Their bytes; one frame may cross it.
pub const GRPC_BYTES: usize = 64 << 10;
/// Largest message that a client sends on a trunk, bytes.
pub const TRUNK_MESSAGE_BYTES: usize = 1 << 20;
/// Bytes of frames that may wait on one trunk for their sessions to read them.
pub const TRUNK_INBOUND_BYTES: usize = 64 << 20;
/// Of these, for one session.
pub const CHANNEL_INBOUND_BYTES: usize = 1 << 20;
/// The same bound in frames: more than a session may have under way.
pub const CHANNEL_INBOUND_FRAMES: usize = 512;
/// Frames that a session on a trunk is sent before the client has given it any credit.
pub const CHANNEL_CREDIT: u32 = 256;
/// Largest HTTP header list, bytes.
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
/// Unary calls under way on the router.
pub const UNARY_CALLS: usize = 4_096;
/// Of these, of one person.
pub const UNARY_CALLS_PER_PERSON: usize = 64;
/// How long a unary call's body may take to come, from the time when its head is admitted.
pub const UNARY_BODY_TIMEOUT: Duration = Duration::from_secs(2);
/// Bytes of a collection that is handed over as an archive. It is made in memory, where it takes some three times as much.
pub const ARCHIVE_BYTES: u32 = 48_000_000;
/// Archives that are made or sent at a time.
pub const ARCHIVES: usize = 1;
/// How long building an archive may take; it needs one read for each message.
pub const ARCHIVE_TIMEOUT: Duration = Duration::from_secs(300);
/// Longest unary call.
pub const UNARY_TIMEOUT: Duration = Duration::from_secs(15);
/// How long an HTTP/1 client may take to send its request's head.
pub const HEAD_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an HTTP/1 connection may be idle between requests.
///
/// It outlasts load balancers' idle timeouts (AWS and nginx 60 s, Google 600 s), since closing first would lose a
/// request that they send on the connection at that moment.
pub const KEEP_ALIVE: Duration = Duration::from_secs(620);
/// How long an HTTP/1 client may read nothing of a pending response. It outlasts a session's own timeouts, which report
/// a reason.
pub const ANSWER_STALLED: Duration = Duration::from_secs(60);

/// How many frames a follow counts as, including one from a hello's cursor. A burst covers all that a session may
/// follow.
pub const FOLLOW_COST: u32 = 10;

/// How much a router keeps of people. Beyond the bounds of caches signing in costs more, and nobody is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Capacity {
    /// People whose ids are remembered.
    pub cached_people: usize,
    /// Tokens whose signatures are remembered as good, and as many credentials of the cluster's own.
    pub cached_tokens: usize,
    /// People whose presence is remembered, those at other routers included.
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

/// How fast people may go. Generous: they keep a runaway client from starving others, and are no quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Rates {
    /// Frames per second of one session; a follow counts as [`FOLLOW_COST`].
    pub session_per_second: u32,
    /// Frames that a session may send at once after a pause.
    pub session_burst: u32,
    /// Frames and unary calls per second of one person on this router.
    pub person_per_second: u32,
    /// Those that a person may send at once after a pause.
    pub person_burst: u32,
    /// Sessions of one person on this router.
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
