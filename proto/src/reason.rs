//! The `ErrorInfo` reasons that do not come from a room's rules. For those, see `hansard_domain::Refusal::reason`.
//!
//! A reason is part of the client contract and is never renamed. `docs/integrate/protocol-reference.md` lists them all.

/// A frame or request is malformed, or a field exceeds a limit.
pub const INVALID_ARGUMENT: &str = "INVALID_ARGUMENT";
/// A room, user or node id is malformed.
pub const BAD_ID: &str = "BAD_ID";
/// A request id is missing or is not 128 bits.
pub const BAD_REQUEST_ID: &str = "BAD_REQUEST_ID";
/// A reaction is missing, too long, or has control characters.
pub const BAD_REACTION: &str = "BAD_REACTION";
pub const TEXT_EMPTY: &str = "TEXT_EMPTY";
pub const TEXT_TOO_LONG: &str = "TEXT_TOO_LONG";
/// A name is empty, too long, or has control characters.
pub const BAD_NAME: &str = "BAD_NAME";
pub const TOPIC_TOO_LONG: &str = "TOPIC_TOO_LONG";
/// The reason that a user gave for an action is too long.
pub const REASON_TOO_LONG: &str = "REASON_TOO_LONG";
/// A token subject is empty, too long, or invalid for a new user.
pub const BAD_SUBJECT: &str = "BAD_SUBJECT";
/// A role is not one of the roles that can be assigned.
pub const BAD_ROLE: &str = "BAD_ROLE";
/// A page size, maximum staleness or page token is invalid, or a page is requested in both directions.
pub const BAD_PAGE: &str = "BAD_PAGE";
/// A required seq is 0.
pub const BAD_SEQ: &str = "BAD_SEQ";
pub const TOO_MANY_ITEMS: &str = "TOO_MANY_ITEMS";
/// A frame is larger than `domain::limits::MAX_FRAME_BYTES`.
pub const FRAME_TOO_LARGE: &str = "FRAME_TOO_LARGE";
/// A frame arrived at the wrong point in the session, such as a second hello.
pub const FRAME_OUT_OF_ORDER: &str = "FRAME_OUT_OF_ORDER";
/// The client did not send a hello before the timeout.
pub const HELLO_MISSING: &str = "HELLO_MISSING";
/// A call's method does not exist.
pub const METHOD_UNKNOWN: &str = "METHOD_UNKNOWN";
pub const TOKEN_MISSING: &str = "TOKEN_MISSING";
/// The token is malformed, or is not signed by a trusted key.
pub const TOKEN_INVALID: &str = "TOKEN_INVALID";
/// The token has expired, so the client needs a new token.
pub const TOKEN_EXPIRED: &str = "TOKEN_EXPIRED";
pub const TOKEN_REVOKED: &str = "TOKEN_REVOKED";
/// The token is for another audience.
pub const TOKEN_WRONG_AUDIENCE: &str = "TOKEN_WRONG_AUDIENCE";
/// The token comes from another issuer.
pub const TOKEN_WRONG_ISSUER: &str = "TOKEN_WRONG_ISSUER";
/// The session already follows the maximum number of rooms.
pub const TOO_MANY_FOLLOWS: &str = "TOO_MANY_FOLLOWS";
/// The user exceeds the router's rate limit.
pub const RATE_LIMITED: &str = "RATE_LIMITED";
/// A queue is full. The request had no effect.
pub const OVERLOADED: &str = "OVERLOADED";
/// The router or node is draining; connect elsewhere.
pub const DRAINING: &str = "DRAINING";
/// The router's view of revocations is stale, so it accepts no new sessions.
pub const DIRECTORY_STALE: &str = "DIRECTORY_STALE";
/// The router's office is isolated, and the request needs an unreachable node. This attempt had no effect.
pub const OFFICE_ALONE: &str = "OFFICE_ALONE";
/// The shard's leader is currently unknown.
pub const NO_LEADER: &str = "NO_LEADER";
/// Cluster-internal: this node is not the shard's leader. The request had no effect.
pub const NOT_LEADER: &str = "NOT_LEADER";
/// Cluster-internal: the caller's placement epoch is stale. The request had no effect.
pub const STALE_EPOCH: &str = "STALE_EPOCH";
/// Cluster-internal: the read is too long for a batch, so the router must query each shard separately.
pub const NOT_BATCHABLE: &str = "NOT_BATCHABLE";
/// Cluster-internal: the caller's epoch for the user is older than the node's.
pub const PERSON_EPOCH_STALE: &str = "PERSON_EPOCH_STALE";
/// The outcome is unknown. Retry with the same request id.
pub const OUTCOME_UNKNOWN: &str = "OUTCOME_UNKNOWN";
/// The deadline passed, and the outcome is unknown. Retry with the same request id.
pub const DEADLINE_EXCEEDED: &str = "DEADLINE_EXCEEDED";
/// The node's disk is nearly full, so the node accepts no more messages.
pub const STORAGE_FULL: &str = "STORAGE_FULL";
/// The room's office has been isolated for longer than its lease. The request had no effect.
pub const LEASE_OVER: &str = "LEASE_OVER";
/// Erasure is refused while the shard's leader cannot reach `meta`, where a legal hold may have been placed.
pub const META_UNHEARD: &str = "META_UNHEARD";
/// The room's shard does not have its voters yet after a forced failover. The request had no effect.
pub const RESCUE_UNDER_WAY: &str = "RESCUE_UNDER_WAY";
/// The new room belongs in a confined shard that is not open yet. The request had no effect.
pub const SHARDS_FORMING: &str = "SHARDS_FORMING";
/// The room's office is in strict mode, and reaches no off-site replica. The request had no effect; retry with the same
/// request id.
pub const NO_OFF_SITE_COPY: &str = "NO_OFF_SITE_COPY";
/// No room can be created with this id, because its shard had a forced failover. The request had no effect, and routers
/// retry with the next id.
pub const ROOM_ID_RETIRED: &str = "ROOM_ID_RETIRED";
/// A node does not support the next feature level yet. The message names the node, and explains what to do.
pub const UPGRADE_WAITS: &str = "UPGRADE_WAITS";
/// No search index is reachable. Other features are not affected.
pub const SEARCH_UNAVAILABLE: &str = "SEARCH_UNAVAILABLE";
pub const INTERNAL: &str = "INTERNAL";
