//! The actions of records officers and auditors.

use super::action_enum::action_enum;
use crate::base::ids::{HoldId, PersonId, RoomId, ScopeId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::meta::model::audit::{Grant, MessageAt, MinRetention, RetentionTarget};
use crate::meta::model::extent::Extent;
use crate::model::field::Field;

action_enum! {
    /// An action of a records officer or an auditor.
    enum AuditAction;

    /// Opens, renames or closes a case.
    SaveCase {
        /// The case number, assigned by the company.
        number: String,
        title: String,
        closed: bool,
    } makes CaseSaved;

    /// Requests a scope for an auditor. The scope needs a second user's approval.
    RequestScope {
        scope: ScopeId,
        /// The case number.
        case: String,
        auditor: PersonId,
        extent: Extent,
        /// When the scope expires, in microseconds UTC.
        ends_us: i64,
        grant: Grant,
    } makes ScopeAsked;

    EndScope {
        scope: ScopeId,
    } makes ScopeEnded;

    /// Records an audited access: by an auditor for a case, or without a case by a user whose role shows the data. No
    /// data is returned before this action is committed.
    Access {
        /// The case number.
        case: String,
        reason: String,
        /// The room, if the access concerns a single room.
        room: Option<RoomId>,
        /// A description of any other data that is accessed or searched for.
        details: String,
    } makes AuditorRead;

    /// Records an auditor's export of messages within their scopes.
    Export {
        /// The case number.
        case: String,
        reason: String,
        /// The room, if the export concerns a single room.
        room: Option<RoomId>,
        /// A description of any other data that is exported.
        details: String,
        /// Whether direct messages are included, which only some scopes allow.
        direct: bool,
    } makes Export;

    /// Places a legal hold, which protects content from erasure.
    PlaceHold {
        hold: HoldId,
        /// The case number.
        case: String,
        reason: String,
        extent: Extent,
    } makes HoldPlaced;

    /// Sets a retention period. Shortening the period needs a second user's approval.
    SetRetention {
        target: RetentionTarget,
        /// The period in seconds, where 0 means forever. `None` removes the rule.
        rule: Option<u64>,
    } makes RetentionSet;

    /// Sets a minimum retention period. Shortening it, or setting a strict (irrevocable) one, needs a second user's
    /// approval.
    SetMinRetention {
        /// A room or a group. `RetentionTarget::Everything` is not allowed.
        target: RetentionTarget,
        /// `None` removes the rule.
        minimum: Option<MinRetention>,
    } makes LeastSet;

    /// Requests the erasure of content before its minimum retention ends. It needs a second user's approval.
    RequestErasure {
        /// The case number, or empty if there is no case.
        case: String,
        /// The legal basis for the erasure.
        ground: String,
        room: RoomId,
        /// The author, if the erasure is limited to one user.
        person: Option<PersonId>,
        /// The selected seqs, as text.
        details: String,
    } makes ErasureAsked;

    /// Records that content is about to be erased on a legal basis. Each erasure also gets an entry in its room.
    RecordErasure {
        /// The case number, or empty if there is no case.
        case: String,
        /// The legal basis for the erasure.
        ground: String,
        room: Option<RoomId>,
        /// The author, if the erasure is limited to one user.
        person: Option<PersonId>,
        /// The selected seqs, as text.
        details: String,
    } makes Erased;

    /// Publishes the notice that conversations are recorded.
    PublishNotice {
        text: String,
        /// The URL at which users accept the notice.
        address: String,
        /// Until this time, in microseconds UTC, older tokens work without accepting the notice. 0 means no grace
        /// period.
        programs_until_us: i64,
    } makes NoticePublished;

    /// Records that the actor accepts the notice that conversations are recorded.
    AcceptNotice {
        /// The version that the user has read.
        version: u64,
    } makes NoticeAccepted;

    /// Creates a collection, or updates its note.
    SaveCollection {
        /// The case number.
        case: String,
        name: String,
        /// The purpose of the collection.
        note: String,
    } makes CollectionSaved;

    /// Adds messages to a collection, updates their note and tags, or removes them.
    Collect {
        /// The case number.
        case: String,
        /// The collection's name.
        name: String,
        messages: Vec<MessageAt>,
        /// If true, the messages are removed. Otherwise `note` and `tags` are set on each message.
        remove: bool,
        /// The reason for collecting the messages.
        note: String,
        tags: Vec<String>,
    } makes Collected;
}

impl AuditAction {
    /// Returns the user whom the action affects.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::RequestScope { auditor, .. } => Some(*auditor),
            Self::RecordErasure { person, .. } | Self::RequestErasure { person, .. } => *person,
            _ => None,
        }
    }

    /// Returns the number of the action's case, or an empty string if it has none.
    pub fn case(&self) -> &str {
        match self {
            Self::SaveCase { number: case, .. }
            | Self::RequestScope { case, .. }
            | Self::Access { case, .. }
            | Self::Export { case, .. }
            | Self::PlaceHold { case, .. }
            | Self::SaveCollection { case, .. }
            | Self::Collect { case, .. }
            | Self::RequestErasure { case, .. }
            | Self::RecordErasure { case, .. } => case,
            _ => "",
        }
    }
}
