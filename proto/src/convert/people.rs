//! Converts rows of `meta` for clients: users, credentials, groups, approval requests and contacts.

use hansard_domain::meta::PersonView;
use hansard_domain::meta::compliance::approvals::{ApprovalAction, ApprovalRequest, ApprovalState};
use hansard_domain::meta::compliance::audit::RetentionTarget;
use hansard_domain::meta::compliance::policy::{ContactRequest, Pair};
use hansard_domain::meta::identity::social::Digest;
use hansard_domain::meta::identity::{
    Attribute, Attributes, Credential, CredentialKind, DIRECTORY_SUBJECT, Group, OWN_ISSUER,
};
use hansard_domain::{CredentialId, PersonId};

use super::audit::retention_period;
use super::{clamped_timestamp, optional_timestamp, person_text, timestamp_s};
use crate::v1;

/// Converts a user as `caller` sees them. A future absence is visible only to the absent user.
pub fn seen_by(caller: PersonId, person: &PersonView, now_us: i64) -> v1::Person {
    if person.person == caller { own_profile(person, now_us) } else { self::person(person, now_us) }
}

/// Converts a user as other users see them. Omits an absence that has ended or not yet begun at `now_us`.
pub fn person(person: &PersonView, now_us: i64) -> v1::Person {
    let mut shown = own_profile(person, now_us);
    let begins_s = shown.absence.as_ref().and_then(|absence| absence.from).map_or(i64::MIN, |from| from.seconds);
    if begins_s > now_us.div_euclid(1_000_000) {
        shown.absence = None;
    }
    shown
}

/// Converts a user's own profile, including a future absence.
pub fn own_profile(person: &PersonView, now_us: i64) -> v1::Person {
    let attributes = &person.account.attributes;
    let text = |attribute| attributes.text(attribute).to_owned();
    let until_us = attributes.number(Attribute::AbsentUntil);
    // A deactivated user shows no absence, not even its note.
    let has_absence = attributes.has(Attribute::Availability) && !attributes.has(Attribute::Inactive);
    let absent = has_absence && until_us.is_none_or(|until_us| until_us > now_us);
    let absence = || v1::Absence {
        availability: attributes
            .number(Attribute::Availability)
            .and_then(|it| i32::try_from(it).ok())
            .unwrap_or_default(),
        from: attributes.number(Attribute::AbsentFrom).map(clamped_timestamp),
        until: until_us.map(clamped_timestamp),
        note: text(Attribute::AbsenceNote),
        answer: text(Attribute::AbsenceAnswer),
    };
    v1::Person {
        id: person_text(person.person),
        subject: person.subject.clone(),
        issuer: person.issuer.clone(),
        name: text(Attribute::Name),
        user_name: text(Attribute::UserName),
        title: text(Attribute::Title),
        office: text(Attribute::Office),
        department: text(Attribute::Department),
        email: text(Attribute::Email),
        time_zone: text(Attribute::TimeZone),
        inactive: attributes.has(Attribute::Inactive),
        bot: attributes.has(Attribute::Bot),
        owner: attributes.id(Attribute::Owner).map(|owner| owner.to_string()).unwrap_or_default(),
        absence: absent.then(absence),
        operator: attributes.has(Attribute::Operator),
        zone: attributes.number(Attribute::Zone).and_then(|it| i32::try_from(it).ok()).unwrap_or_default(),
        records_officer: attributes.has(Attribute::Officer),
        ends: attributes.number(Attribute::Ends).map(clamped_timestamp),
        face: Digest::of_avatar(attributes).map(|digest| digest.to_string()).unwrap_or_default(),
        status: status(attributes, now_us),
        organisation: text(Attribute::Organisation),
        sponsor: attributes.id(Attribute::Sponsor).map(person_text).unwrap_or_default(),
        invitation_pending: attributes.has(Attribute::InvitedBy),
        successor: attributes.id(Attribute::Successor).map(person_text).unwrap_or_default(),
        slack_id: text(Attribute::SlackId),
    }
}

/// Returns a user's status, unless it has ended or the user is deactivated.
fn status(attributes: &Attributes, now_us: i64) -> Option<v1::PersonStatus> {
    let (stored, until_us) = (attributes.text(Attribute::Status), attributes.number(Attribute::StatusUntil));
    if stored.is_empty() || attributes.has(Attribute::Inactive) || until_us.is_some_and(|until_us| until_us <= now_us) {
        return None;
    }
    let (emoji, text) = stored.split_once(' ').unwrap_or((stored, ""));
    Some(v1::PersonStatus { emoji: emoji.to_owned(), text: text.to_owned(), until: until_us.map(clamped_timestamp) })
}

/// Converts a list of users. Hides the account of the company's directory, which reads no messages, from all but
/// operators, who may need to deactivate it.
pub fn listed(people: &[PersonView], for_operator: bool, now_us: i64) -> Vec<v1::Person> {
    let is_directory = |person: &PersonView| person.issuer == OWN_ISSUER && person.subject == DIRECTORY_SUBJECT;
    people.iter().filter(|it| for_operator || !is_directory(it)).map(|it| person(it, now_us)).collect()
}

/// Returns the pagination token for the users after `last`, or an empty string if `last` is `None`. If that user is
/// hidden, the token includes only half of their id, because `GetPeople` would resolve the full id to a name. Ids are
/// random, so half is enough to resume.
pub fn token_after(last: Option<PersonId>, shown: &[PersonView]) -> String {
    let Some(last) = last else { return String::new() };
    let mut position = *last.as_bytes();
    if !shown.iter().any(|person| person.person == last) {
        position[8..].fill(0xff);
    }
    PersonId::from_bytes(position).to_string()
}

/// Returns the name by which a policy refers to a user: the user name, or the id if there is no user name.
pub fn name_in_policy(person: &PersonView) -> String {
    match person.account.attributes.text(Attribute::UserName) {
        "" => person.person.to_string(),
        name => name.to_owned(),
    }
}

pub fn credential(id: CredentialId, row: &Credential) -> v1::Credential {
    let attributes = &row.attributes;
    let label = match row.kind {
        // Label an invitation with the invitee's name and email, since users search by those.
        CredentialKind::Invitation => [Attribute::Name, Attribute::Email].map(|it| attributes.text(it)).join(" "),
        _ => attributes.text(Attribute::Label).to_owned(),
    };
    v1::Credential {
        id: id.to_string(),
        kind: row.kind as i32,
        label: label.trim().to_owned(),
        created: Some(clamped_timestamp(row.created_us)),
        expires: attributes.number(Attribute::ExpiresS).map(timestamp_s),
        last_used: attributes.number(Attribute::UsedS).map(timestamp_s),
        scopes: attributes.text(Attribute::Scopes).split_ascii_whitespace().map(str::to_owned).collect(),
        person: row.person.to_string(),
    }
}

pub fn group((id, row): &Group) -> v1::Group {
    v1::Group {
        id: id.to_string(),
        name: row.attributes.text(Attribute::Name).to_owned(),
        members: u32::try_from(row.members).unwrap_or(u32::MAX),
    }
}

/// Converts a contact between two users, or between a user and a room.
pub fn contact((pair, contact): &Pair) -> v1::Contact {
    let [mut person, mut other] = pair.map(person_text);
    let room = contact.room.map(|room| room.to_string()).unwrap_or_default();
    if !room.is_empty() {
        // One side of the pair holds the room's id instead of a user's.
        (person, other) = (if person == room { other } else { person }, String::new());
    }
    v1::Contact {
        person,
        other,
        room,
        since: Some(clamped_timestamp(contact.since_us)),
        until: optional_timestamp(contact.until_us),
        by: contact.by.to_string(),
        with_history: contact.with_history,
    }
}

pub fn contact_request(number: u64, request: ContactRequest) -> v1::ContactAsk {
    v1::ContactAsk {
        id: number.to_string(),
        asker: request.requester.to_string(),
        name: request.name,
        person: person_text(request.person),
        reason: request.reason,
        asked: Some(clamped_timestamp(request.requested_us)),
        state: request.state as i32,
        room: request.room.map(|access| access.room.to_string()).unwrap_or_default(),
        with_history: request.room.is_some_and(|access| access.with_history),
    }
}

/// Converts an approval request. The caller adds the manifest of an import, which is stored separately.
pub fn approval_request(number: u64, request: ApprovalRequest) -> v1::Act {
    v1::Act {
        id: number.to_string(),
        what: Some(v1::Deed { deed: requested_change(request.action) }),
        set_office: if let ApprovalAction::SetOffice(plan) = &request.action {
            Some(super::office::planned(plan))
        } else {
            None
        },
        set_shard: super::layout::shard_change(request.action),
        remove_office: match request.action {
            ApprovalAction::RemoveOffice(site) => site.as_str().to_owned(),
            _ => String::new(),
        },
        strict: if let ApprovalAction::SetOffice(plan) = &request.action { plan.strict } else { None },
        lost_shard: match request.action {
            ApprovalAction::DeclareLost { ordinal, unconfine } => {
                Some(v1::LostShard { shard: ordinal.to_string(), unconfine })
            }
            _ => None,
        },
        rescue: match request.action {
            ApprovalAction::Failover { site, destroyed: gone } => {
                Some(v1::Rescue { office: site.as_str().to_owned(), gone })
            }
            _ => None,
        },
        import_manifest: None,
        withdraw_import: if let ApprovalAction::WithdrawImport(number) = request.action { number } else { 0 },
        asked_by: person_text(request.requested_by),
        asked: optional_timestamp(request.requested_us),
        alone_at: optional_timestamp(request.auto_approve_us),
        state: match request.state {
            ApprovalState::Used => ApprovalState::Done as i32,
            state => state as i32,
        },
        ended_by: person_text(request.decided_by),
        ended: optional_timestamp(request.decided_us),
    }
}

/// Converts the change that an approval request makes. Returns `None` for changes that have their own field in
/// `v1::Act`.
fn requested_change(change: ApprovalAction) -> Option<v1::deed::Deed> {
    Some(match change {
        ApprovalAction::SetOffice(_)
        | ApprovalAction::Failover { .. }
        | ApprovalAction::DeclareLost { .. }
        | ApprovalAction::Import(_)
        | ApprovalAction::WithdrawImport(_) => return None,
        ApprovalAction::SetOperator { person, operator } => {
            v1::deed::Deed::SetOperator(v1::SetOperator { person: person.to_string(), operator })
        }
        ApprovalAction::SetShard { .. } | ApprovalAction::RemoveOffice(_) => return None,
        ApprovalAction::SetOfficer { person, officer } => {
            v1::deed::Deed::SetOfficer(v1::SetOfficer { person: person.to_string(), officer })
        }
        ApprovalAction::GrantScope(scope) => v1::deed::Deed::GiveScope(scope.to_string()),
        ApprovalAction::LiftHold(hold) => v1::deed::Deed::LiftHold(hold.to_string()),
        ApprovalAction::ShortenRetention { target, rule } => {
            let (target, group) = match target {
                RetentionTarget::Everything => (String::new(), false),
                RetentionTarget::Room(room) => (room.to_string(), false),
                RetentionTarget::Group(group) => (group.to_string(), true),
            };
            v1::deed::Deed::KeepLess(v1::KeepLess { of: target, group, keep: rule.and_then(retention_period) })
        }
        ApprovalAction::ResetPassword(person) => v1::deed::Deed::ResetPassword(person.to_string()),
        ApprovalAction::EndTokens(person) => v1::deed::Deed::EndTokens(person.to_string()),
        ApprovalAction::LockOut(person) => v1::deed::Deed::LockOut(person.to_string()),
        ApprovalAction::ChangeSignIns(directory) => v1::deed::Deed::ChangeSignIns(directory.to_string()),
        ApprovalAction::ActivatePolicy { version } => v1::deed::Deed::PutUpBook(v1::PutUpBook { version }),
        ApprovalAction::SetMinRetention { target, minimum } => {
            let (target, group) = match target {
                RetentionTarget::Everything => (String::new(), false),
                RetentionTarget::Room(room) => (room.to_string(), false),
                RetentionTarget::Group(group) => (group.to_string(), true),
            };
            let strict = minimum.is_some_and(|minimum| minimum.strict);
            let keep = minimum.and_then(|minimum| retention_period(minimum.seconds));
            v1::deed::Deed::KeepAtLeast(v1::KeepAtLeast { of: target, group, keep, strict })
        }
        ApprovalAction::EraseEarly(erasure) => v1::deed::Deed::EraseEarly(erasure.to_string()),
        ApprovalAction::TrustClocks { time_us } => {
            v1::deed::Deed::BelieveTime(v1::BelieveTime { time: optional_timestamp(time_us) })
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(issuer: &str, subject: &str) -> PersonView {
        let (person, issuer, subject) = (PersonId::from_bytes([7; 16]), issuer.to_owned(), subject.to_owned());
        PersonView { person, issuer, subject, epoch: Default::default(), account: Default::default(), notice: 0 }
    }

    #[test]
    fn pagination_token_does_not_reveal_id_of_hidden_user() {
        let shown = account("https://id.example", "ann");
        let last = Some(shown.person);
        assert_eq!(token_after(last, &[shown]), "07".repeat(16));
        assert_eq!(token_after(last, &[]), "07".repeat(8) + &"ff".repeat(8));
        assert_eq!(token_after(None, &[]), "");
    }

    #[test]
    fn status_is_shown_until_it_ends() {
        let mut ann = account("https://id.example", "ann");
        ann.account.attributes.set(Attribute::Status, "🥪 At lunch");
        ann.account.attributes.set_number(Attribute::StatusUntil, Some(2_000_000));
        let shown = person(&ann, 1_999_999).status.unwrap();
        assert_eq!((shown.emoji.as_str(), shown.text.as_str()), ("🥪", "At lunch"));
        assert_eq!(person(&ann, 2_000_000).status, None);
    }

    #[test]
    fn directory_account_is_listed_only_for_operators() {
        let people = [account("hansard", "directory by LDAP"), account("https://id.example", "directory by LDAP")];
        assert_eq!(listed(&people, true, 0).len(), 2);
        assert_eq!(listed(&people, false, 0), [person(&people[1], 0)]);
    }
}
