//! The numbers of the actions that have no entry kind of their own: they add no audit log entry or, in an import, one
//! of another action's kind. Other actions have the number of their entry's kind.

/// The number of [`super::Action::MarkRead`], and the lowest number of an action that adds no audit log entry.
pub const MARK_READ: u16 = 256;
pub const SET_NOTIFY: u16 = 257;
pub const FORGET_MARKS: u16 = 258;
pub(super) const SAVE: u16 = 259;
pub(super) const UNSAVE: u16 = 260;
pub(super) const CLAIM_REMINDER: u16 = 261;
pub(super) const NOTE_LEASE: u16 = 264;
pub(super) const MARK_UNREAD: u16 = 270;
pub(super) const REMIND: u16 = 271;
pub(super) const MARK_REPLIES_READ: u16 = 272;
pub(super) const FOLLOW_THREAD: u16 = 273;
pub(super) const REMIND_NOW: u16 = 274;
pub(super) const MARK_MENTION_READ: u16 = 275;
pub(super) const BUILD_TIME_INDEX: u16 = 285;
pub(super) const REUSE_ROOM: u16 = 320;
pub(super) const SETTLE_HOOK: u16 = 330;
pub(super) const CLEAR_DRAFT: u16 = 341;
pub(super) const IMPORT_ROOM: u16 = 346;
pub(super) const IMPORT_MEMBER: u16 = 347;
pub(super) const IMPORT_MESSAGE: u16 = 348;
pub(super) const IMPORT_EDIT: u16 = 349;
pub(super) const IMPORT_REACTION: u16 = 350;
pub(super) const IMPORT_PIN: u16 = 351;
pub(super) const IMPORT_ARCHIVE: u16 = 352;
pub(super) const IMPORT_TOPIC: u16 = 360;
pub(super) const BUILD_ENTRY_INDEX: u16 = 361;
