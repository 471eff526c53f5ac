//! Creates and changes accounts, and merges two accounts of one user.

use super::social::{avatars, profile};
use super::withdrawal;
use super::{directory_token, enrolment, expiry, revocation, roles};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, IMPORT_REPAIRS, STATUSES, TWO_PERSON_RULE, WITHDRAWN_ACCESS};
use crate::limits::MAX_NOTES_BYTES;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::{Account, NotesKind, decode_notes, encode_notes};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::import::EXPECTED_ISSUER;
use crate::meta::model::policy::segments::Zone;
use crate::meta::rows::account_index::{check_unique, put};
use crate::meta::rows::audit;
use crate::meta::rows::encoding::subject_key;
use crate::meta::rows::users::{account, has_operator_claim, is_approver, is_known, merged_id, notes_key};
use crate::meta::rows::{approvals, bots, users};
use crate::quota::{self, Quota};
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// The attributes that a command may set on an account.
const ACCOUNT_ATTRIBUTES: &[Attribute] = &[
    Attribute::Name,
    Attribute::UserName,
    Attribute::ExternalId,
    Attribute::GivenName,
    Attribute::FamilyName,
    Attribute::Title,
    Attribute::Office,
    Attribute::Department,
    Attribute::Email,
    Attribute::TimeZone,
    Attribute::Locale,
    Attribute::Inactive,
    Attribute::Bot,
    Attribute::Owner,
    Attribute::Managed,
    Attribute::Availability,
    Attribute::AbsentUntil,
    Attribute::AbsenceNote,
    Attribute::AbsenceAnswer,
    Attribute::Zone,
    Attribute::Ldap,
    Attribute::AbsentFrom,
    Attribute::Digest,
    Attribute::Claimed,
    Attribute::Cut,
    Attribute::Reach,
    Attribute::Ends,
];

/// The attributes that only operators may set.
const OPERATOR_ONLY: [Attribute; 2] = [Attribute::Cut, Attribute::Reach];

/// The attributes that users may change themselves, unless the company's directory manages their account.
const SELF_SERVICE_UNLESS_MANAGED: &[Attribute] = &[Attribute::Name, Attribute::Title, Attribute::Email];

/// The attributes that users may always change themselves.
const SELF_SERVICE: &[Attribute] = &[
    Attribute::Office,
    Attribute::TimeZone,
    Attribute::Locale,
    Attribute::Availability,
    Attribute::AbsentUntil,
    Attribute::AbsenceNote,
    Attribute::AbsenceAnswer,
    Attribute::AbsentFrom,
    Attribute::Digest,
    // The permit check allows only operators to set this.
    Attribute::Claimed,
];

/// The attributes of a status, which only its user may set, in a change of its own.
const STATUS: &[Attribute] = &[Attribute::Status, Attribute::StatusUntil];

/// Creates an account. Enrols the subject under `person`, unless the subject already has an id.
pub(in crate::meta) fn make(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    issuer: &str,
    subject: &str,
    attributes: &Attributes,
) -> Checked {
    if !attributes.is_valid(ACCOUNT_ATTRIBUTES) || violates_operator_only(cx, attributes) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let own = cx.rule == RuleId::PeopleKeepAccounts.number();
    if own && !(attributes.has(Attribute::Bot) && attributes.id(Attribute::Owner) == Some(cx.actor)) {
        return Ok(Err(Refusal::NotAllowed));
    }
    // A bot inherits its owner's segments and zone. A bot that owned another bot would hide that owner.
    if own && account(cx.stage, cx.actor)?.attributes.has(Attribute::Bot) {
        return Ok(Err(Refusal::NotAllowed));
    }
    if let Err(refusal) = check_zone(cx, attributes) {
        return Ok(Err(refusal));
    }
    let enrolled_id = enrolment::enrolled(cx.stage, issuer, subject)?;
    let id = enrolled_id.unwrap_or(person);
    if account(cx.stage, id)?.revision > 0 {
        return Ok(Err(Refusal::AccountExists));
    }
    if let Err(refusal) = check_unique(cx.stage, id, attributes)? {
        return Ok(Err(refusal));
    }
    if own && bots::is_at_limit(cx)? {
        return Ok(Err(Refusal::TooMany));
    }
    if own && let Err(refusal) = quota::count(cx.stage, cx.actor, Quota::Person, cx.stamp_us)? {
        return Ok(Err(refusal));
    }
    if enrolled_id.is_none()
        && let Err(refusal) = enrolment::enroll(cx.stage, id, issuer, subject)?
    {
        return Ok(Err(refusal));
    }
    let empty = Account::default();
    let mut first = empty.attributes.changed(attributes);
    let is_expected = cx.level >= IMPORT_REPAIRS && issuer == EXPECTED_ISSUER;
    if enrolled_id.is_none() && (is_expected || directory_token::is_token(cx)?) {
        first.set(Attribute::Awaited, subject_key(issuer, subject));
    }
    if cx.level >= GOVERNED_CONTENT && first.has(Attribute::Email) {
        first = first.changed(&email_by(cx, id, &first)?);
    }
    put(cx, id, &empty, &first)?;
    if enrolled_id.is_some() {
        withdrawal::follow_change(cx, id, &empty.attributes, &first)?;
    }
    if attributes.has(Attribute::Inactive) {
        return revocation::revoke(cx.stage, cx.view, id, 0, cx.time_us);
    }
    if enrolled_id.is_some() && attributes.has(Attribute::Zone) {
        // Restart the user's sessions, because the zone determines at which routers they may sign in.
        revocation::restart_sessions(cx.stage, cx.view, id);
    }
    Ok(Ok(()))
}

/// Changes a user's account. `revision` is the expected revision, or 0 to accept any.
pub(in crate::meta) fn change(cx: &mut Cx<'_, '_>, person: PersonId, revision: u64, changes: &Attributes) -> Checked {
    if !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let before = account(cx.stage, person)?;
    if before.attributes.has(Attribute::Imported) {
        return Ok(Err(Refusal::ImportedAccount));
    }
    if revision != 0 && revision != before.revision {
        return Ok(Err(Refusal::RevisionStale));
    }
    if cx.actor == PersonId::SYSTEM && *changes == directory_token::first_sign_in_change() {
        directory_token::record_first_sign_in(cx, person)?;
        return Ok(Ok(()));
    }
    let allowed = match cx.rule == RuleId::PeopleKeepAccounts.number() {
        false if cx.actor == PersonId::SYSTEM && changes.has(Attribute::PostOnly) => cx.level >= WITHDRAWN_ACCESS,
        false => changes.is_valid(ACCOUNT_ATTRIBUTES),
        true if cx.level >= STATUSES && changes.is_valid(STATUS) => true,
        true if changes.is_valid(SELF_SERVICE) => true,
        true if before.attributes.has(Attribute::Managed) => return Ok(Err(Refusal::Managed)),
        true => changes.is_valid(&[SELF_SERVICE, SELF_SERVICE_UNLESS_MANAGED].concat()),
    };
    if !allowed || violates_operator_only(cx, changes) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if let Err(refusal) = check_zone(cx, changes) {
        return Ok(Err(refusal));
    }
    // Only an approval request can revoke an operator claim, or restore a revoked one.
    let is_revoked = |attributes: &Attributes| attributes.number(Attribute::Claimed).is_some_and(|at_s| at_s < 0);
    if changes.mentions(Attribute::Claimed) && (is_revoked(&before.attributes) || is_revoked(changes)) {
        return Ok(Err(Refusal::NotOperator));
    }
    if cx.level >= TWO_PERSON_RULE
        && let Err(refusal) = roles::check_owner(cx, &before.attributes, changes)?
    {
        return Ok(Err(refusal));
    }
    let mut after = before.attributes.changed(changes);
    if cx.level >= GOVERNED_CONTENT && changes.mentions(Attribute::Name) {
        let is_chosen = profile::is_own_change(cx.actor, person, changes);
        after = after.changed(&profile::name_origin(&before.attributes, is_chosen));
    }
    let (was_suspended, suspends) = (before.attributes.has(Attribute::Cut), changes.has(Attribute::Cut));
    if suspends || was_suspended && cx.rule == RuleId::DirectoryKeepsPeople.number() {
        // A suspension overrides the company's directory.
        after.set_flag(Attribute::Inactive, true);
    } else if was_suspended && !after.has(Attribute::Inactive) {
        after = after.changed(&Attributes::default().with(Attribute::Cut, []));
    }
    // A suspension revokes tokens even if the account was inactive, since the user may have found a way in.
    let locked_out = after.has(Attribute::Inactive) && (suspends || !before.attributes.has(Attribute::Inactive));
    // Operators and records officers cannot be locked out here, or a single operator could remove the second approver.
    let officer = cx.level >= TWO_PERSON_RULE && after.has(Attribute::Officer);
    let is_operator = officer || users::is_operator(&after, cx.time_us);
    if locked_out && cx.rule == RuleId::OperatorsOperate.number() && is_operator {
        return Ok(Err(Refusal::IsOperator));
    }
    if let Err(refusal) = expiry::apply_expiry(cx, changes, is_operator, &mut after) {
        return Ok(Err(refusal));
    }
    // External users can sign in only at DMZ routers, which a company may not have, so this could lock the user out.
    let is_outside = |attributes: &Attributes| attributes.number(Attribute::Zone) == Some(Zone::Outside as i64);
    if is_outside(&after) && !is_outside(&before.attributes) && users::is_protected(cx, person)? {
        return Ok(Err(Refusal::IsOperator));
    }
    if let Err(refusal) = check_unique(cx.stage, person, &after)? {
        return Ok(Err(refusal));
    }
    if let Err(refusal) = directory_token::check_change(cx, person, &before.attributes, &after)? {
        return Ok(Err(refusal));
    }
    if cx.level >= TWO_PERSON_RULE && after.get(Attribute::Email) != before.attributes.get(Attribute::Email) {
        after = after.changed(&email_by(cx, person, &before.attributes)?);
    }
    after = after.changed(&inviter_overruled(cx, &before.attributes, &after, changes));
    put(cx, person, &before, &after)?;
    withdrawal::follow_change(cx, person, &before.attributes, &after)?;
    if changes.mentions(Attribute::Claimed) && has_operator_claim(&after, cx.time_us) {
        approvals::list_claimed(cx, person)?;
    }
    if locked_out && cx.level >= WITHDRAWN_ACCESS {
        audit::index_event(cx, Kind::AccountChanged);
    }
    if locked_out {
        return revocation::revoke(cx.stage, cx.view, person, 0, cx.time_us);
    }
    let other_owner = cx.level >= TWO_PERSON_RULE && changes.mentions(Attribute::Owner);
    if after.get(Attribute::Zone) != before.attributes.get(Attribute::Zone) || other_owner {
        // Restart the user's sessions, because the change affects at which routers they may sign in.
        revocation::restart_sessions(cx.stage, cx.view, person);
    }
    Ok(Ok(()))
}

/// Returns the changes that end a sponsor's or an inviter's say. A sponsor must not undo what an operator or a directory
/// has decided, and an invitation must neither go to another address nor lead a guest into an employee's account.
fn inviter_overruled(cx: &Cx<'_, '_>, before: &Attributes, after: &Attributes, changes: &Attributes) -> Attributes {
    let is_changed = |attribute| before.get(attribute) != after.get(attribute);
    let is_expiry = cx.actor == PersonId::SYSTEM && expiry::is_expired(before, cx.time_us);
    let is_locked = changes.has(Attribute::Cut) || (changes.has(Attribute::Inactive) && !is_expiry);
    let moves_inside = is_changed(Attribute::Zone) && before.number(Attribute::Zone) == Some(Zone::Outside as i64);
    let mut ended = Attributes::default();
    if is_locked || is_changed(Attribute::Zone) || is_changed(Attribute::Ends) {
        ended.set(Attribute::Sponsor, []);
    }
    if moves_inside {
        ended.set(Attribute::Organisation, []);
    }
    if is_changed(Attribute::Email) || moves_inside {
        ended.set(Attribute::InvitedBy, []);
    }
    ended
}

/// Returns the attribute change that records who set the user's e-mail address.
fn email_by(cx: &Cx<'_, '_>, person: PersonId, before: &Attributes) -> Result<Attributes, ReadFailed> {
    let by = users::principal(cx.stage, cx.actor)?;
    let by_other = by != person && (cx.level >= GOVERNED_CONTENT || !before.has(Attribute::Awaited));
    Ok(Attributes::default().with(Attribute::EmailBy, if by_other { &by.as_bytes()[..] } else { &[] }))
}

fn violates_operator_only(cx: &Cx<'_, '_>, changes: &Attributes) -> bool {
    cx.rule != RuleId::OperatorsOperate.number() && OPERATOR_ONLY.iter().any(|attribute| changes.mentions(*attribute))
}

/// Validates the zone attribute. A zone needs an active policy, since nothing else restricts external users.
pub(super) fn check_zone(cx: &Cx<'_, '_>, changes: &Attributes) -> Result<(), Refusal> {
    match changes.number(Attribute::Zone).map(Zone::from_number) {
        None => Ok(()),
        Some(None) => Err(Refusal::InvalidContent),
        Some(Some(_)) if cx.view.policy_version == 0 => Err(Refusal::NoBook),
        Some(Some(_)) => Ok(()),
    }
}

/// Links a subject to a user. If the subject was enrolled under another id, that id's account is merged into the user's
/// account.
pub(in crate::meta) fn link(cx: &mut Cx<'_, '_>, person: PersonId, issuer: &str, subject: &str) -> Checked {
    if issuer.is_empty() || subject.is_empty() {
        return Ok(Err(Refusal::InvalidContent));
    }
    if !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let person = merged_id(cx.stage, person)?;
    if account(cx.stage, person)?.attributes.has(Attribute::Imported) {
        return Ok(Err(Refusal::ImportedAccount));
    }
    let other = enrolment::enrolled(cx.stage, issuer, subject)?.filter(|other| *other != person);
    if cx.rule == RuleId::DirectoryKeepsPeople.number() {
        // A directory may only link unclaimed subjects. It cannot merge accounts.
        if other.is_some() {
            return Ok(Err(Refusal::NameTaken));
        }
        if is_approver(&account(cx.stage, person)?.attributes) {
            return Ok(Err(Refusal::IsOperator));
        }
        if let Err(refusal) = directory_token::prepare_link(cx, person, issuer, subject)? {
            return Ok(Err(refusal));
        }
    }
    if let Some(other) = other {
        // A later erasure would not find an avatar under the abandoned id.
        avatars::remove(cx, other)?;
        let (other_account, own) = (account(cx.stage, other)?, account(cx.stage, person)?);
        if !other_account.attributes.has(Attribute::Joined) {
            // Clear the old account first, to free its unique attributes. `Joined` attributes its past actions to this
            // user.
            let merged =
                Attributes::default().with(Attribute::Inactive, [1]).with(Attribute::Joined, person.as_bytes());
            put(cx, other, &other_account, &merged)?;
            if other_account.revision > 0 {
                // Neither account's sponsor or inviter has a say over the other account.
                let ended = Attributes::default().with(Attribute::Sponsor, []).with(Attribute::InvitedBy, []);
                put(cx, person, &own, &own.attributes.changed(&other_account.attributes).changed(&ended))?;
            }
            if other_account.attributes.has(Attribute::Operator) {
                approvals::rename_operator(cx.stage, other, person)?;
            }
        }
        if let Err(refusal) = revocation::revoke(cx.stage, cx.view, other, 0, cx.time_us)? {
            return Ok(Err(refusal));
        }
    }
    if cx.actor == PersonId::SYSTEM {
        // The cluster links a subject when the user signs in with it.
        directory_token::record_first_sign_in(cx, person)?;
    }
    // The subject's holder can now use the account, so its invitation must not admit anyone else.
    let linked = account(cx.stage, person)?;
    if linked.attributes.has(Attribute::InvitedBy) {
        directory_token::amend(cx, person, linked, &Attributes::default().with(Attribute::InvitedBy, []));
    }
    enrolment::link(cx.stage, person, issuer, subject);
    Ok(Ok(()))
}

/// Stores a text with an account. `revision` is the expected revision, and is ignored for directory notes.
pub(in crate::meta) fn save_notes(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    kind: NotesKind,
    revision: u64,
    text: &str,
) -> Checked {
    if text.len() > MAX_NOTES_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    if !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let key = notes_key(person, kind);
    let row = cx.stage.get(Table::Notes, &key)?;
    let current = row.map_or(0, |row| expect_intact(decode_notes(&row), Table::Notes).0);
    // Revision 0 is no wildcard here: a client that has seen no notes must not overwrite another client's notes.
    if revision != current && kind != NotesKind::Directory {
        return Ok(Err(Refusal::RevisionStale));
    }
    cx.stage.put(Table::Notes, &key, Some(encode_notes(current + 1, text)));
    Ok(Ok(()))
}
