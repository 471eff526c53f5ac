//! The content values that each action requires and allows.

use crate::model::content::{Takes, Value};
use crate::model::room::Visibility;

pub(super) const NOTHING: Takes = Takes::only(&[], &[]);
pub(super) const ANYTHING: Takes = Takes::ANYTHING;
pub(super) const TEXT: Takes = Takes::only(&[Value::Text], &[]);
/// A text, with optional mentions, attachments and markers.
pub(super) const MESSAGE: Takes = Takes::only(
    &[Value::Text],
    &[
        Value::Mentions,
        Value::Groups,
        Value::All,
        Value::Automatic,
        Value::Call,
        Value::Files,
        Value::Confirmed,
        Value::Written,
        Value::Reviewer,
        Value::Recovered,
        Value::AlsoInRoom,
        Value::AttachmentBytes,
    ],
);
pub(super) const EDITED: Takes = Takes::only(
    &[Value::Text],
    &[
        Value::Mentions,
        Value::Groups,
        Value::All,
        Value::Confirmed,
        Value::Written,
        Value::Reviewer,
        Value::Recovered,
        Value::AttachmentBytes,
    ],
);
const NAME_AND_TOPIC: Takes =
    Takes::only(&[Value::Name], &[Value::Topic, Value::Confirmed, Value::Written, Value::Reviewer]);
pub(super) const TOPIC: Takes = Takes::only(&[Value::Topic], &[Value::Confirmed, Value::Written, Value::Reviewer]);
pub(super) const NAME: Takes = Takes::only(&[Value::Name], &[]);
pub(super) const REACTION: Takes = Takes::only(&[Value::Reaction], &[]);
pub(super) const REASON: Takes = Takes::only(&[Value::Reason], &[]);
/// The seqs to erase, and the legal reason.
pub(super) const ERASED: Takes = Takes::only(&[Value::Gone, Value::Reason], &[]);
pub(super) const EXPIRED: Takes = Takes::only(&[Value::Gone], &[Value::Through]);
pub(super) const SEQS: Takes = Takes::only(&[Value::Gone], &[]);
/// The review queue numbers of held texts to erase, and an optional legal reason.
pub(super) const UNPOSTED: Takes = Takes::only(&[Value::Gone], &[Value::Reason]);
pub(super) const VERDICT: Takes = Takes::only(&[Value::Verdict], &[]);
pub(super) const LINKS: Takes = Takes::only(&[Value::Sent], &[]);
pub(super) const PREVIEWS: Takes = Takes::only(&[Value::Previews], &[]);
pub(super) const MAYBE_REASON: Takes = Takes::only(&[], &[Value::Reason]);
pub(super) const NAME_AND_ORIGIN: Takes = Takes::only(&[Value::Name, Value::Origin], &[]);
pub(super) const NAME_AND_BRANCH: Takes = Takes::only(&[Value::Name, Value::Branch], &[]);
pub(super) const NEW_NAME: Takes = Takes::only(&[Value::Name], &[Value::Confirmed, Value::Written, Value::Reviewer]);
pub(super) const DUE: Takes = Takes::only(&[Value::Due], &[]);
pub(super) const SCHEDULED: Takes = Takes::only(&[Value::Text, Value::Due], SCHEDULE_OPTIONS);
pub(super) const SCHEDULED_FILES: Takes = Takes::only(&[Value::Text, Value::Due, Value::Files], SCHEDULE_OPTIONS);
const SCHEDULE_OPTIONS: &[Value] = &[Value::Mentions, Value::Groups, Value::All, Value::Confirmed, Value::AlsoInRoom];
pub(super) const LOSS: Takes = Takes::only(&[], &[Value::LostOffice, Value::LostSince]);
pub(super) const PROFILE_CHANGE: Takes = Takes::only(&[Value::Text], &[Value::Picture, Value::Automatic]);
pub(super) const NAME_OR_TOPIC: Takes = Takes::only(&[], &[Value::Name, Value::Topic]);
/// A webhook's kind, and its command word and URL if the kind has them.
pub(super) const NEW_HOOK: Takes = Takes::only(&[Value::Hook], &[Value::Name, Value::Url]);
pub(super) const HOOK_EVENTS: Takes = Takes::only(&[], &[Value::Sent, Value::Withheld]);
/// The claim of an imported entry, and its original time if that is known.
pub(super) const CLAIM: Takes = Takes::only(&[Value::Imported], &[Value::Written]);
const IMPORTED_NAME: Takes = Takes::only(&[Value::Imported, Value::Name], &[Value::Written, Value::Topic]);
pub(super) const IMPORTED_TOPIC: Takes = Takes::only(&[Value::Imported, Value::Topic], &[Value::Written]);
pub(super) const IMPORTED_MESSAGE: Takes =
    Takes::only(&[Value::Imported, Value::Written, Value::Text], &[Value::Files, Value::AlsoInRoom]);
pub(super) const IMPORTED_EDIT: Takes = Takes::only(&[Value::Imported, Value::Written, Value::Text], &[]);
pub(super) const IMPORTED_REACTION: Takes = Takes::only(&[Value::Imported, Value::Written, Value::Reaction], &[]);

pub(super) const fn new_room(visibility: Visibility) -> Takes {
    if matches!(visibility, Visibility::Direct | Visibility::Group) { NOTHING } else { NAME_AND_TOPIC }
}

pub(super) const fn imported_room(visibility: Visibility) -> Takes {
    if matches!(visibility, Visibility::Direct | Visibility::Group) { CLAIM } else { IMPORTED_NAME }
}
