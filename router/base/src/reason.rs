//! The reasons that only the router gives; the others are in `hansard_proto::reason`.

pub use hansard_proto::reason::*;

/// The first frame was not a hello.
pub const HELLO_EXPECTED: &str = "HELLO_EXPECTED";
/// A frame that is neither ProtoJSON nor protobuf of a `ConnectRequest`, or holds nothing.
pub const FRAME_MALFORMED: &str = "FRAME_MALFORMED";
/// A client sent too many malformed frames.
pub const TOO_MANY_MALFORMED: &str = "TOO_MANY_MALFORMED";
/// A client was silent for too long.
pub const IDLE: &str = "IDLE";
/// A client read nothing for too long, or read its backlog too slowly.
pub const CLIENT_STALLED: &str = "CLIENT_STALLED";
/// A unary call's body took too long to come.
pub(crate) const BODY_TOO_SLOW: &str = "BODY_TOO_SLOW";
/// The answer to a call is larger than any frame that is sent.
pub const REPLY_TOO_LARGE: &str = "REPLY_TOO_LARGE";
/// The router or the person has too many sessions.
pub(crate) const TOO_MANY_SESSIONS: &str = "TOO_MANY_SESSIONS";
/// A hello has too many cursors.
pub const TOO_MANY_CURSORS: &str = "TOO_MANY_CURSORS";
/// A hello's agent is too long.
pub const AGENT_TOO_LONG: &str = "AGENT_TOO_LONG";
/// A visibility is none that can be chosen.
pub const BAD_VISIBILITY: &str = "BAD_VISIBILITY";
/// A direct room needs another person.
pub const DIRECT_WITH_SELF: &str = "DIRECT_WITH_SELF";
/// A cursor is above the room's newest seq: it belongs to another room or another cluster.
pub const CURSOR_AHEAD: &str = "CURSOR_AHEAD";
/// The person's membership ended; nothing after that entry is shown.
pub const MEMBERSHIP_ENDED: &str = "MEMBERSHIP_ENDED";
/// A page of history is not contiguous; a fault of the server's that must be reported.
pub const HISTORY_HOLE: &str = "HISTORY_HOLE";
/// There is no person with this id, or none who is known by this subject.
pub const PERSON_UNKNOWN: &str = "PERSON_UNKNOWN";
/// The person's role has changed; the session begins anew with the same token.
pub const ROLE_CHANGED: &str = "ROLE_CHANGED";
/// The token lacks the scope that the call needs.
pub const SCOPE_MISSING: &str = "SCOPE_MISSING";
/// The call is for load tests, and the cluster was not founded for them.
pub const NOT_FOR_LOAD_TESTS: &str = "NOT_FOR_LOAD_TESTS";
/// The request's origin is another site, or an address that the router does not know as its own.
pub const FOREIGN_ORIGIN: &str = "FOREIGN_ORIGIN";
/// A rule book is invalid; the metadata say where.
pub const BOOK_INVALID: &str = "BOOK_INVALID";
/// A new password is too short, or easy to guess.
pub const BAD_PASSWORD: &str = "BAD_PASSWORD";
/// Name and password don't belong together, or the passkey is not known.
pub const SIGN_IN_REFUSED: &str = "SIGN_IN_REFUSED";
/// This sign-in method is not enabled here.
pub const SIGN_IN_UNAVAILABLE: &str = "SIGN_IN_UNAVAILABLE";
/// The browser is not signed in, or not any more.
pub const SIGNED_OUT: &str = "SIGNED_OUT";
/// The identity provider's keys are unavailable, so its tokens cannot be verified.
pub const PROVIDER_AWAY: &str = "PROVIDER_AWAY";
/// This router has no store for files.
pub const FILES_OFF: &str = "FILES_OFF";
/// A file is larger than may be.
pub const FILE_TOO_LARGE: &str = "FILE_TOO_LARGE";
/// An upload is in another message already.
pub const FILE_SENT: &str = "FILE_SENT";
/// Parts of an upload are missing.
pub const UPLOAD_INCOMPLETE: &str = "UPLOAD_INCOMPLETE";
/// The client's offset does not match that of the upload.
pub const UPLOAD_OFFSET: &str = "UPLOAD_OFFSET";
/// The person has too many uploads that are in no message.
pub const TOO_MANY_UPLOADS: &str = "TOO_MANY_UPLOADS";
/// There is no preview of a file.
pub const NO_PREVIEW: &str = "NO_PREVIEW";
/// The store of files fails.
pub const STORE_FAILED: &str = "STORE_FAILED";
