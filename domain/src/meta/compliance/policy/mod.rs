//! The policy: the data that defines which users may communicate.
//!
//! One operator proposes a policy, and a second operator's approval activates it. Each version is an entry of the audit
//! log. A policy refers to *segments*, which are named sets of groups and users, and to *zones*. Two users may
//! communicate unless an information barrier separates them or a rule requires an approved *contact*. All code that
//! brings users together calls [`may_meet`]. *Content rules* define what to detect in messages. Without a policy,
//! everything is allowed and nothing needs approval.

mod admissions;
mod contact_index;
mod contacts;
mod coverage;
#[cfg(test)]
mod guest_tests;
mod read;
pub(super) mod reviewers;
pub(in crate::meta) mod rows;
#[cfg(test)]
mod tests;

pub use crate::meta::command::policy::{PolicyAction, RoomAccess};
pub use crate::meta::identity::former::{Former, last_exemption_us};
pub use crate::meta::model::policy::content::{ContentAction, ContentRule, ReviewShare};
pub use crate::meta::model::policy::files::{FileRule, is_type_pattern};
pub use crate::meta::model::policy::guests::GuestRules;
pub use crate::meta::model::policy::hook_targets::{HookTarget, HostPattern};
pub use crate::meta::model::policy::rules::{Effect, Rule};
pub use crate::meta::model::policy::second_factor::SecondFactor;
pub use crate::meta::model::policy::segments::{Segments, Zone};
pub use crate::meta::model::policy::{Policy, PolicyError, PolicySpec, Segment, Verdict};
pub use admissions::{Admission, admissions};
pub use coverage::{CoverageGap, rules_lost_by_policy_change, rules_lost_since};
pub use read::{
    Pair, active_policy, affected_users, are_indexed, contact, contact_requests, contacts, former_segments,
    is_approved_for, is_open, may_meet, may_share, overdue, policy, segments_and_owner, segments_of, version_of_shard,
};
pub use reviewers::unreviewed;
pub use rows::{Contact, ContactRequest, ContactRequestState, PolicyRow, as_contact};

use std::sync::Arc;

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::{ACCOUNTS, GUESTS, TWO_PERSON_RULE};
use crate::limits::MAX_POLICIES_KEPT;
use crate::meta::command::MetaCommand;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::rows::approvals::submit;
use crate::meta::view::MetaView;
use crate::model::policy_head::PolicyHead;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Applies a policy action. A refused action changes nothing.
pub(in crate::meta) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    action: &PolicyAction,
    time_us: i64,
) -> Checked {
    if command.level < ACCOUNTS || (action.is_about_room_request() && command.level < GUESTS) {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let cx = &mut Cx::new(stage, view, command, time_us);
    match action {
        PolicyAction::Propose(policy) => propose(cx, policy),
        PolicyAction::RequestContact { person, name, reason, room } => {
            contacts::request(cx, (*person, *room), name, reason)
        }
        PolicyAction::AllowContact { pair, until_us, request } => contacts::allow(cx, *pair, *until_us, *request),
        PolicyAction::AllowInRoom { person, room, until_us, request, with_history } => contacts::allow_in_room(
            cx,
            *person,
            RoomAccess { room: *room, with_history: *with_history },
            *until_us,
            *request,
        ),
        PolicyAction::RefuseContact(request) => contacts::refuse(cx, *request),
        PolicyAction::EndContact(pair) => contacts::end(cx, *pair),
        PolicyAction::IndexContacts => match cx.actor {
            PersonId::SYSTEM => contact_index::backfill(cx),
            _ => Ok(Err(Refusal::NotAllowed)),
        },
    }
}

/// Stores a proposed policy, and creates the approval request that activates it.
fn propose(cx: &mut Cx<'_, '_>, policy: &Policy) -> Checked {
    if cx.level < policy.min_level() {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let mut head = rows::head(cx.stage)?;
    let version = head.last + 1;
    if let Err(refusal) = submit(cx, ApprovalAction::ActivatePolicy { version })? {
        return Ok(Err(refusal));
    }
    head.last = version;
    rows::put_head(cx.stage, &head);
    let row = PolicyRow { since_us: 0, policy: policy.clone() };
    cx.stage.put(Table::Book, &version.to_be_bytes(), Some(row.encode()));
    let oldest = version.saturating_sub(MAX_POLICIES_KEPT);
    if oldest > 0 && oldest != head.active {
        cx.stage.put(Table::Book, &oldest.to_be_bytes(), None);
    }
    Ok(Ok(()))
}

/// Whether a policy version exists and is newer than the active one. Versions must only increase, because shards
/// compare them.
pub(super) fn can_activate(stage: &Stage<'_>, version: u64) -> Result<bool, ReadFailed> {
    let newer = version > rows::head(stage)?.active;
    Ok(newer && stage.get(Table::Book, &version.to_be_bytes())?.is_some())
}

pub(super) fn activate(cx: &mut Cx<'_, '_>, version: u64) -> Checked {
    if !can_activate(cx.stage, version)? {
        return Ok(Err(Refusal::InvalidAction));
    }
    let key = version.to_be_bytes();
    let row = cx.stage.get(Table::Book, &key)?.expect("a valid policy");
    let PolicyRow { policy, .. } = expect_intact(PolicyRow::decode(&row), Table::Book);
    let policy = if cx.level >= TWO_PERSON_RULE { policy.with_contacts_in_rooms() } else { policy };
    let row = PolicyRow { since_us: cx.time_us, policy };
    cx.stage.put(Table::Book, &key, Some(row.encode()));
    let head = PolicyHead { active: version, ..rows::head(cx.stage)? };
    rows::put_head(cx.stage, &head);
    (cx.view.policy_version, cx.view.policy) = (version, Arc::new(row.policy));
    Ok(Ok(()))
}
