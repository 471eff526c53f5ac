//! Converts people, credentials, groups and acts into what clients see.

use hansard_domain::meta::accounts::audit::RetentionTarget;
use hansard_domain::meta::accounts::{Account, Act, ActState, Attribute, Credential, CredentialKind, Deed, DigestWish};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{audit::keep, named, optional_timestamp};
use hansard_proto::v1;
use hansard_router_base::convert;
use hansard_router_base::principal::Principal;
use hansard_router_base::refuse::{Fault, wrong_answer};

/// A person as the caller sees them. A future absence is visible only to the person themselves.
pub(super) fn to(who: &Principal, person: &wire::PersonView, now_us: i64) -> v1::Person {
    if *person.person == *who.person.as_bytes() { oneself(person, now_us) } else { self::person(person, now_us) }
}

/// A person's settings for digest e-mails about waiting messages.
pub(super) fn digest(person: &wire::PersonView) -> v1::DigestSettings {
    let known = Account::decode(&person.account).unwrap_or_default().attributes;
    let DigestWish { off, after_hours, quiet: (from, until) } = DigestWish::read(known.text(Attribute::Digest));
    v1::DigestSettings { off, after_hours: after_hours.into(), quiet_from: from.into(), quiet_until: until.into() }
}

/// A person, as others see them. An absence that is over by `now_us` is none.
pub(super) fn person(person: &wire::PersonView, now_us: i64) -> v1::Person {
    let mut shown = oneself(person, now_us);
    let begins_s = shown.absence.as_ref().and_then(|absence| absence.from).map_or(i64::MIN, |from| from.seconds);
    if begins_s > now_us.div_euclid(1_000_000) {
        shown.absence = None;
    }
    shown
}

/// A person as they see themselves.
pub(super) fn oneself(person: &wire::PersonView, now_us: i64) -> v1::Person {
    // If the node sent an account that cannot be decoded, treat it as having no attributes.
    let known = Account::decode(&person.account).unwrap_or_default().attributes;
    let text = |attribute| known.text(attribute).to_owned();
    let until_us = known.number(Attribute::AbsentUntil);
    // A locked-out person shows no absence, not even its note.
    let says = known.has(Attribute::Availability) && !known.has(Attribute::Inactive);
    let absent = says && until_us.is_none_or(|until_us| until_us > now_us);
    let absence = || v1::Absence {
        availability: known.number(Attribute::Availability).and_then(|it| i32::try_from(it).ok()).unwrap_or_default(),
        from: known.number(Attribute::AbsentFrom).map(convert::timestamp),
        until: until_us.map(convert::timestamp),
        note: text(Attribute::AbsenceNote),
        answer: text(Attribute::AbsenceAnswer),
    };
    v1::Person {
        id: convert::person_text(&person.person),
        subject: person.subject.clone(),
        issuer: person.issuer.clone(),
        name: text(Attribute::Name),
        user_name: text(Attribute::UserName),
        title: text(Attribute::Title),
        office: text(Attribute::Office),
        department: text(Attribute::Department),
        email: text(Attribute::Email),
        time_zone: text(Attribute::TimeZone),
        inactive: known.has(Attribute::Inactive),
        bot: known.has(Attribute::Bot),
        owner: known.id(Attribute::Owner).map(|owner| owner.to_string()).unwrap_or_default(),
        absence: absent.then(absence),
        operator: known.has(Attribute::Operator),
        zone: known.number(Attribute::Zone).and_then(|it| i32::try_from(it).ok()).unwrap_or_default(),
        records_officer: known.has(Attribute::Officer),
        ends: known.number(Attribute::Ends).map(convert::timestamp),
    }
}

/// A credential.
pub(super) fn credential(view: &wire::CredentialView) -> Result<v1::Credential, Fault> {
    let row = Credential::decode(&view.row).map_err(|_| wrong_answer())?;
    let known = &row.attributes;
    let label = match row.kind {
        // Label an invitation with the invitee, since that is what people search for.
        CredentialKind::Invitation => [Attribute::Name, Attribute::Email].map(|it| known.text(it)).join(" "),
        _ => known.text(Attribute::Label).to_owned(),
    };
    Ok(v1::Credential {
        id: convert::person_text(&view.id),
        kind: row.kind as i32,
        label: label.trim().to_owned(),
        created: Some(convert::timestamp(row.created_us)),
        expires: known.number(Attribute::ExpiresS).map(convert::timestamp_s),
        last_used: known.number(Attribute::UsedS).map(convert::timestamp_s),
        scopes: known.text(Attribute::Scopes).split_ascii_whitespace().map(str::to_owned).collect(),
        person: row.person.to_string(),
    })
}

/// A group.
pub(super) fn group(view: &wire::GroupView) -> Result<v1::Group, Fault> {
    let row = Account::decode(&view.row).map_err(|_| wrong_answer())?;
    Ok(v1::Group {
        id: convert::person_text(&view.group),
        name: row.attributes.text(Attribute::Name).to_owned(),
        members: u32::try_from(row.members).unwrap_or(u32::MAX),
    })
}

/// An act of two people.
pub(super) fn act(view: &wire::ActView) -> Result<v1::Act, Fault> {
    let act = Act::decode(&view.row).map_err(|_| wrong_answer())?;
    let time = |us: i64| (us != 0).then(|| convert::timestamp(us));
    Ok(v1::Act {
        id: view.act.to_string(),
        what: Some(v1::Deed { deed: Some(deed(act.deed)) }),
        asked_by: named(act.asked_by),
        asked: time(act.asked_us),
        alone_at: time(act.alone_us),
        state: match act.state {
            ActState::Used => ActState::Done as i32,
            state => state as i32,
        },
        ended_by: named(act.ended_by),
        ended: time(act.ended_us),
    })
}

fn deed(deed: Deed) -> v1::deed::Deed {
    match deed {
        Deed::SetOperator { person, operator } => {
            v1::deed::Deed::SetOperator(v1::SetOperator { person: person.to_string(), operator })
        }
        Deed::SetOfficer { person, officer } => {
            v1::deed::Deed::SetOfficer(v1::SetOfficer { person: person.to_string(), officer })
        }
        Deed::GiveScope(scope) => v1::deed::Deed::GiveScope(scope.to_string()),
        Deed::LiftHold(hold) => v1::deed::Deed::LiftHold(hold.to_string()),
        Deed::KeepLess { of, rule } => {
            let (of, group) = match of {
                RetentionTarget::Everything => (String::new(), false),
                RetentionTarget::Room(room) => (room.to_string(), false),
                RetentionTarget::Group(group) => (group.to_string(), true),
            };
            v1::deed::Deed::KeepLess(v1::KeepLess { of, group, keep: rule.and_then(keep) })
        }
        Deed::ResetPassword(person) => v1::deed::Deed::ResetPassword(person.to_string()),
        Deed::EndTokens(person) => v1::deed::Deed::EndTokens(person.to_string()),
        Deed::LockOut(person) => v1::deed::Deed::LockOut(person.to_string()),
        Deed::ChangeSignIns(directory) => v1::deed::Deed::ChangeSignIns(directory.to_string()),
        Deed::PutUpBook { version } => v1::deed::Deed::PutUpBook(v1::PutUpBook { version }),
        Deed::SetLeast { of, least } => {
            let (of, group) = match of {
                RetentionTarget::Everything => (String::new(), false),
                RetentionTarget::Room(room) => (room.to_string(), false),
                RetentionTarget::Group(group) => (group.to_string(), true),
            };
            let strict = least.is_some_and(|least| least.strict);
            let keep = least.and_then(|least| keep(least.seconds));
            v1::deed::Deed::KeepAtLeast(v1::KeepAtLeast { of, group, keep, strict })
        }
        Deed::EraseEarly(erasure) => v1::deed::Deed::EraseEarly(erasure.to_string()),
        Deed::BelieveTime { time_us } => {
            v1::deed::Deed::BelieveTime(v1::BelieveTime { time: optional_timestamp(time_us) })
        }
    }
}
