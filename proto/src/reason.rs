//! The reasons in `ErrorInfo` that do not stem from a room's rules (those are `hansard_domain::Refusal::reason`).
//!
//! A reason is part of the client contract: it is never renamed, and `docs/integrate/protocol-reference.md` lists them all.

/// A frame or request is not what its type says, or a field breaks a bound.
pub const INVALID_ARGUMENT: &str = "INVALID_ARGUMENT";
/// A room's, person's or node's id is not one.
pub const BAD_ID: &str = "BAD_ID";
/// A request id is missing or is not 128 bits.
pub const BAD_REQUEST_ID: &str = "BAD_REQUEST_ID";
/// A reaction is missing, too long, or has control characters.
pub const BAD_REACTION: &str = "BAD_REACTION";
/// A text is empty.
pub const TEXT_EMPTY: &str = "TEXT_EMPTY";
/// A text is too long.
pub const TEXT_TOO_LONG: &str = "TEXT_TOO_LONG";
/// A name is empty, too long, or has control characters.
pub const BAD_NAME: &str = "BAD_NAME";
/// A topic is too long.
pub const TOPIC_TOO_LONG: &str = "TOPIC_TOO_LONG";
/// A reason is too long.
pub const REASON_TOO_LONG: &str = "REASON_TOO_LONG";
/// A subject is empty or too long.
pub const BAD_SUBJECT: &str = "BAD_SUBJECT";
/// A role is none that can be given.
pub const BAD_ROLE: &str = "BAD_ROLE";
/// A page size, maximum staleness or page token is invalid, or a page is requested in both directions.
pub const BAD_PAGE: &str = "BAD_PAGE";
/// A seq is 0 where there must be one.
pub const BAD_SEQ: &str = "BAD_SEQ";
/// A list has too many items.
pub const TOO_MANY_ITEMS: &str = "TOO_MANY_ITEMS";
/// A frame is larger than `domain::limits::MAX_FRAME_BYTES`.
pub const FRAME_TOO_LARGE: &str = "FRAME_TOO_LARGE";
/// A frame came at the wrong time, such as a second hello.
pub const FRAME_OUT_OF_ORDER: &str = "FRAME_OUT_OF_ORDER";
/// No hello came in time.
pub const HELLO_MISSING: &str = "HELLO_MISSING";
/// A call's method does not exist.
pub const METHOD_UNKNOWN: &str = "METHOD_UNKNOWN";
/// The token is missing.
pub const TOKEN_MISSING: &str = "TOKEN_MISSING";
/// The token is not signed by a key that is trusted, or is no token.
pub const TOKEN_INVALID: &str = "TOKEN_INVALID";
/// The token has expired; a new one is needed.
pub const TOKEN_EXPIRED: &str = "TOKEN_EXPIRED";
/// The token was revoked.
pub const TOKEN_REVOKED: &str = "TOKEN_REVOKED";
/// The token is for another audience.
pub const TOKEN_WRONG_AUDIENCE: &str = "TOKEN_WRONG_AUDIENCE";
/// The token is of another issuer.
pub const TOKEN_WRONG_ISSUER: &str = "TOKEN_WRONG_ISSUER";
/// The person follows as many rooms as a session may.
pub const TOO_MANY_FOLLOWS: &str = "TOO_MANY_FOLLOWS";
/// The person sends faster than the router allows.
pub const RATE_LIMITED: &str = "RATE_LIMITED";
/// A queue is full; nothing was done.
pub const OVERLOADED: &str = "OVERLOADED";
/// The router or node is draining; connect elsewhere.
pub const DRAINING: &str = "DRAINING";
/// The router's news of revocations is stale, so it admits nobody.
pub const DIRECTORY_STALE: &str = "DIRECTORY_STALE";
/// The router's office is cut off, and this needs what is out of its reach. This try did nothing.
pub const OFFICE_ALONE: &str = "OFFICE_ALONE";
/// The shard's leader is not known now.
pub const NO_LEADER: &str = "NO_LEADER";
/// Inside the cluster: nothing was done, this node does not lead the shard.
pub const NOT_LEADER: &str = "NOT_LEADER";
/// Inside the cluster: nothing was done, the caller's placement is too old.
pub const STALE_EPOCH: &str = "STALE_EPOCH";
/// Inside the cluster: the read is too long for a batch, so the router must ask each shard separately.
pub const NOT_BATCHABLE: &str = "NOT_BATCHABLE";
/// Inside the cluster: the caller's news of the person is older than the node's.
pub const PERSON_EPOCH_STALE: &str = "PERSON_EPOCH_STALE";
/// The outcome is unknown: send again with the same request id.
pub const OUTCOME_UNKNOWN: &str = "OUTCOME_UNKNOWN";
/// The deadline passed; the outcome is unknown: send again with the same request id.
pub const DEADLINE_EXCEEDED: &str = "DEADLINE_EXCEEDED";
/// The node's disk is nearly full; it takes no more messages.
pub const STORAGE_FULL: &str = "STORAGE_FULL";
/// The room's office has been cut off for longer than its lease; nothing was done.
pub const LEASE_OVER: &str = "LEASE_OVER";
/// Nothing is erased while the shard's leader does not hear `meta`, where a hold may have been placed.
pub const META_UNHEARD: &str = "META_UNHEARD";
/// The room's shard was rescued and does not have its voters yet; nothing was done.
pub const RESCUE_UNDER_WAY: &str = "RESCUE_UNDER_WAY";
/// The room's office is isolated and in strict mode. Nothing was done; retry with the same request id.
pub const NO_OFF_SITE_COPY: &str = "NO_OFF_SITE_COPY";
/// Nothing was done: no room begins under this id since its shard was rescued. Routers ask again with the next one.
pub const ROOM_ID_RETIRED: &str = "ROOM_ID_RETIRED";
/// A node cannot serve the next feature level yet; the text says which, and what to do.
pub const UPGRADE_WAITS: &str = "UPGRADE_WAITS";
/// No search index is within reach. Nothing else depends on one.
pub const SEARCH_UNAVAILABLE: &str = "SEARCH_UNAVAILABLE";
/// A fault of the server's.
pub const INTERNAL: &str = "INTERNAL";
