//! Contacts and contact requests. A contact is a pair of users who are approved to communicate where the policy
//! requires approval.

use super::admissions::{self, Admission};
use super::contact_index;
use super::rows::{Contact, ContactRequest, ContactRequestState, as_contact, contact_key, head, put_head};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::limits::{MAX_CONTACT_REQUESTS, MAX_REASON_BYTES, MAX_SUBJECT_BYTES};
use crate::meta::command::policy::RoomAccess;
use crate::meta::context::{Checked, Cx};
use crate::meta::rows::users::{is_in_segments, is_known, principal};
use crate::quota::{self, Quota};
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Creates a contact request. The outcome does not reveal whether the other user exists.
pub(super) fn request(
    cx: &mut Cx<'_, '_>,
    (person, room): (PersonId, Option<RoomAccess>),
    name: &str,
    reason: &str,
) -> Checked {
    if cx.view.policy_version == 0 {
        return Ok(Err(Refusal::NoBook));
    }
    if name.is_empty() || name.len() > MAX_SUBJECT_BYTES || reason.len() > MAX_REASON_BYTES {
        return Ok(Err(Refusal::InvalidContent));
    }
    let mut head = head(cx.stage)?;
    if head.open_requests >= MAX_CONTACT_REQUESTS {
        return Ok(Err(Refusal::TooMany));
    }
    if let Err(refusal) = quota::count(cx.stage, cx.actor, Quota::Invitation, cx.stamp_us)? {
        return Ok(Err(refusal));
    }
    (head.last_request, head.open_requests) = (head.last_request + 1, head.open_requests + 1);
    let request = ContactRequest {
        state: ContactRequestState::Open,
        requester: cx.actor,
        person,
        name: name.to_owned(),
        reason: reason.to_owned(),
        requested_us: cx.time_us,
        decided_by: PersonId::SYSTEM,
        decided_us: 0,
        room,
    };
    cx.stage.put(Table::ContactAsk, &head.last_request.to_be_bytes(), Some(request.encode()));
    put_head(cx.stage, &head);
    Ok(Ok(()))
}

/// Approves a contact. `number` identifies the contact request, and is 0 if there is none.
pub(super) fn allow(cx: &mut Cx<'_, '_>, pair: [PersonId; 2], until_us: i64, number: u64) -> Checked {
    if let Err(refusal) = check_can_approve(cx, &pair)? {
        return Ok(Err(refusal));
    }
    if pair[0] == pair[1] || (until_us != 0 && until_us <= cx.time_us) {
        return Ok(Err(Refusal::InvalidAction));
    }
    for person in pair {
        if person == PersonId::SYSTEM || !is_known(cx.stage, person)? {
            return Ok(Err(Refusal::PersonUnknown));
        }
    }
    // If the requested name matched no user, the approver chooses the other user.
    let is_for_pair = |request: &ContactRequest| {
        let has_other = request.person == PersonId::SYSTEM || pair.contains(&request.person);
        request.room.is_none() && pair.contains(&request.requester) && has_other
    };
    if number != 0
        && let Err(refusal) = decide_request(cx, number, ContactRequestState::Allowed, is_for_pair)?
    {
        return Ok(Err(refusal));
    }
    contact_index::skip_backfill_if_empty(cx)?;
    let contact =
        Contact { since_us: cx.time_us, until_us, by: cx.actor, ended_us: 0, room: None, with_history: false };
    let before = stored_contact(cx, pair)?;
    contact_index::put(cx.stage, pair, before.as_ref(), &contact);
    Ok(Ok(()))
}

/// Allows a user to share a room with all its members, without a contact with each of them. `number` identifies the
/// request, and is 0 if there is none.
pub(super) fn allow_in_room(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    RoomAccess { room, with_history }: RoomAccess,
    until_us: i64,
    number: u64,
) -> Checked {
    if cx.level < TWO_PERSON_RULE {
        return Ok(Err(Refusal::LevelTooLow));
    }
    if let Err(refusal) = check_can_approve(cx, &[person])? {
        return Ok(Err(refusal));
    }
    if until_us != 0 && until_us <= cx.time_us {
        return Ok(Err(Refusal::InvalidAction));
    }
    if person == PersonId::SYSTEM || !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    if number != 0 {
        let Some(request) = open_request(cx, number)? else { return Ok(Err(Refusal::ContactUnknown)) };
        if let Err(refusal) = check_can_approve(cx, &[request.requester])? {
            return Ok(Err(refusal));
        }
        let is_for_room =
            |request: &ContactRequest| request.person == person && request.room.is_some_and(|it| it.room == room);
        if let Err(refusal) = decide_request(cx, number, ContactRequestState::Allowed, is_for_room)? {
            return Ok(Err(refusal));
        }
        admissions::add(cx, &Admission { time_us: cx.time_us, number, room, person, requester: request.requester });
    }
    contact_index::skip_backfill_if_empty(cx)?;
    let pair = [person, as_contact(room)];
    let contact = Contact { since_us: cx.time_us, until_us, by: cx.actor, ended_us: 0, room: Some(room), with_history };
    let before = stored_contact(cx, pair)?;
    contact_index::put(cx.stage, pair, before.as_ref(), &contact);
    Ok(Ok(()))
}

/// Checks that the actor may approve contacts and is not one of `people`, since users cannot approve their own
/// contacts.
fn check_can_approve(cx: &Cx<'_, '_>, people: &[PersonId]) -> Checked {
    if !may_decide(cx)? {
        return Ok(Err(Refusal::NotApprover));
    }
    if cx.rule == RuleId::ApproversDecide.number() || cx.level >= TWO_PERSON_RULE {
        let own = principal(cx.stage, cx.actor)?;
        for person in people {
            if principal(cx.stage, *person)? == own {
                return Ok(Err(Refusal::NotApprover));
            }
        }
    }
    Ok(Ok(()))
}

pub(super) fn refuse(cx: &mut Cx<'_, '_>, number: u64) -> Checked {
    if !may_decide(cx)? {
        return Ok(Err(Refusal::NotApprover));
    }
    decide_request(cx, number, ContactRequestState::Refused, |_| true)
}

/// Ends a contact. The actor must be one of its two users, an approver, or the system once the contact has expired.
pub(super) fn end(cx: &mut Cx<'_, '_>, pair: [PersonId; 2]) -> Checked {
    let contact = stored_contact(cx, pair)?.filter(|contact| contact.ended_us == 0);
    let own = pair.contains(&cx.actor);
    if !own && !may_decide(cx)? {
        return Ok(Err(Refusal::NotApprover));
    }
    let Some(contact) = contact else { return Ok(Err(Refusal::ContactUnknown)) };
    if cx.actor == PersonId::SYSTEM && contact.is_active(cx.time_us) {
        return Ok(Err(Refusal::InvalidAction));
    }
    contact_index::put(cx.stage, pair, Some(&contact), &Contact { ended_us: cx.time_us, ..contact });
    Ok(Ok(()))
}

fn stored_contact(cx: &Cx<'_, '_>, pair: [PersonId; 2]) -> Result<Option<Contact>, ReadFailed> {
    Ok(cx
        .stage
        .get(Table::Contact, &contact_key(pair))?
        .map(|row| expect_intact(Contact::decode(&row), Table::Contact)))
}

fn open_request(cx: &Cx<'_, '_>, number: u64) -> Result<Option<ContactRequest>, ReadFailed> {
    let row = cx.stage.get(Table::ContactAsk, &number.to_be_bytes())?;
    let request = row.map(|row| expect_intact(ContactRequest::decode(&row), Table::ContactAsk));
    Ok(request.filter(|request| request.state == ContactRequestState::Open))
}

/// Closes a contact request. Changes nothing unless the request is open and `matches` the decision.
fn decide_request(
    cx: &mut Cx<'_, '_>,
    number: u64,
    state: ContactRequestState,
    matches: impl Fn(&ContactRequest) -> bool,
) -> Checked {
    let Some(request) = open_request(cx, number)?.filter(matches) else { return Ok(Err(Refusal::ContactUnknown)) };
    let decided = ContactRequest { state, decided_by: cx.actor, decided_us: cx.time_us, ..request };
    cx.stage.put(Table::ContactAsk, &number.to_be_bytes(), Some(decided.encode()));
    let mut head = head(cx.stage)?;
    head.open_requests -= 1;
    put_head(cx.stage, &head);
    Ok(Ok(()))
}

/// Whether the actor may decide on contacts: as an operator, or because the policy lists their segment or zone among
/// the approvers. A bot inherits its owner's segments and zone.
fn may_decide(cx: &Cx<'_, '_>) -> Result<bool, ReadFailed> {
    if cx.rule != RuleId::ApproversDecide.number() {
        return Ok(true);
    }
    is_in_segments(cx, cx.actor, cx.view.policy.spec().approvers)
}
