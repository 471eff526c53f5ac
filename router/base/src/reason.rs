//! The error reasons that only the router returns. The others are in `hansard_proto::reason`.

pub use hansard_proto::reason::*;

/// The first frame was not a hello.
pub const HELLO_EXPECTED: &str = "HELLO_EXPECTED";
/// A frame that is neither ProtoJSON nor protobuf of a `ConnectRequest`, or holds nothing.
pub const FRAME_MALFORMED: &str = "FRAME_MALFORMED";
pub const TOO_MANY_MALFORMED: &str = "TOO_MANY_MALFORMED";
/// A client was silent for too long.
pub const IDLE: &str = "IDLE";
/// A client read nothing for too long, or read its backlog too slowly.
pub const CLIENT_STALLED: &str = "CLIENT_STALLED";
pub(crate) const BODY_TOO_SLOW: &str = "BODY_TOO_SLOW";
/// The response to a call exceeds the maximum frame size.
pub const REPLY_TOO_LARGE: &str = "REPLY_TOO_LARGE";
/// The router or the user has too many sessions.
pub(crate) const TOO_MANY_SESSIONS: &str = "TOO_MANY_SESSIONS";
pub const TOO_MANY_CURSORS: &str = "TOO_MANY_CURSORS";
pub const AGENT_TOO_LONG: &str = "AGENT_TOO_LONG";
/// The requested visibility is not a valid choice.
pub const BAD_VISIBILITY: &str = "BAD_VISIBILITY";
pub const DIRECT_WITH_SELF: &str = "DIRECT_WITH_SELF";
/// A cursor is above the room's newest seq: it belongs to another room or another cluster.
pub const CURSOR_AHEAD: &str = "CURSOR_AHEAD";
/// The user's membership ended, so no later entries are shown.
pub const MEMBERSHIP_ENDED: &str = "MEMBERSHIP_ENDED";
/// A page of history is not contiguous. This is a server bug that must be reported.
pub const HISTORY_HOLE: &str = "HISTORY_HOLE";
/// No user has this id or subject.
pub const PERSON_UNKNOWN: &str = "PERSON_UNKNOWN";
/// The user's role has changed. The client must reconnect with the same token.
pub const ROLE_CHANGED: &str = "ROLE_CHANGED";
/// The token lacks the scope that the call needs.
pub const SCOPE_MISSING: &str = "SCOPE_MISSING";
/// The call is for load tests, and the cluster was not bootstrapped for them.
pub const NOT_FOR_LOAD_TESTS: &str = "NOT_FOR_LOAD_TESTS";
/// The request's origin is another site, or an address that the router does not know as its own.
pub const FOREIGN_ORIGIN: &str = "FOREIGN_ORIGIN";
/// A policy is invalid. The metadata gives the location of the error.
pub const BOOK_INVALID: &str = "BOOK_INVALID";
/// A new password is too short, or easy to guess.
pub const BAD_PASSWORD: &str = "BAD_PASSWORD";
/// A sign-in was refused: the password, passkey or invitation is wrong, expired or already used.
pub const SIGN_IN_REFUSED: &str = "SIGN_IN_REFUSED";
/// The password is right, but the account also needs a valid, unused code from its authenticator app or a recovery
/// code.
pub const SECOND_FACTOR_REQUIRED: &str = "SECOND_FACTOR_REQUIRED";
/// The password is right, but the policy requires a second factor, which the user must set up now.
pub const SECOND_FACTOR_SETUP: &str = "SECOND_FACTOR_SETUP";
/// The policy does not let this user sign in with only a password. They have a passkey, and must use it.
pub const PASSKEY_REQUIRED: &str = "PASSKEY_REQUIRED";
/// This sign-in method is not enabled here.
pub const SIGN_IN_UNAVAILABLE: &str = "SIGN_IN_UNAVAILABLE";
/// The browser is not signed in, or not any more.
pub const SIGNED_OUT: &str = "SIGNED_OUT";
/// The identity provider's keys are unavailable, so its tokens cannot be verified.
pub const PROVIDER_AWAY: &str = "PROVIDER_AWAY";
/// This router has no file store.
pub const FILES_OFF: &str = "FILES_OFF";
pub const FILE_TOO_LARGE: &str = "FILE_TOO_LARGE";
/// The upload is already attached to another message.
pub const FILE_SENT: &str = "FILE_SENT";
/// Parts of an upload are missing.
pub const UPLOAD_INCOMPLETE: &str = "UPLOAD_INCOMPLETE";
/// The client's offset does not match that of the upload.
pub const UPLOAD_OFFSET: &str = "UPLOAD_OFFSET";
/// The user has too many uploads that are not attached to a message.
pub const TOO_MANY_UPLOADS: &str = "TOO_MANY_UPLOADS";
pub const NO_PREVIEW: &str = "NO_PREVIEW";
pub const STORE_FAILED: &str = "STORE_FAILED";
