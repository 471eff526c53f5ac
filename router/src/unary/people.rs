//! `PersonService`.

use std::collections::HashMap;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use hansard_domain::PersonId;
use hansard_domain::meta::accounts::{AccountAction, Attribute, Attributes};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{
    FindAccounts, PersonView, ReadGroups, ReadPeople, ResolvePerson, ScanMemberships, ScanPeople,
};
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::{status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};
use hansard_router_identity::leavers::is_directory;
use tonic::Code;

use super::Cx;

pub(super) async fn get(cx: &Cx<'_>, asked: v1::GetPeopleRequest) -> Result<v1::GetPeopleResponse, Fault> {
    let wanted = match asked.ids.is_empty() {
        true => vec![cx.who.person],
        false => fields::people("ids", &asked.ids)?,
    };
    let ids = wanted.iter().map(|person| bytes(*person)).collect();
    let call = Call::ReadPeople(ReadPeople { people: ids, ..ReadPeople::default() });
    let Outcome::People(page) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    let found: HashMap<PersonId, &PersonView> =
        page.people.iter().filter_map(|person| Some((convert::person(&person.person)?, person))).collect();
    let now_us = cx.edge.clock.now_us();
    let there = wanted.iter().filter_map(|person| found.get(person));
    Ok(v1::GetPeopleResponse { people: there.map(|person| super::views::to(cx.who, person, now_us)).collect() })
}

pub(super) async fn resolve(cx: &Cx<'_>, asked: v1::ResolvePersonRequest) -> Result<v1::ResolvePersonResponse, Fault> {
    // The subject makes this call idempotent: it gets one permanent id, whatever the request id.
    fields::request(&asked.request_id)?;
    let subject = fields::subject(&asked.subject)?.to_owned();
    // An existing person is found even if their subject would not be valid for a new one.
    let new = if asked.only_known { None } else { Some(fields::new_subject(&asked.subject)) };
    let (issuer, only_known) = (cx.who.issuer.to_string(), !matches!(new, Some(Ok(_))));
    let call = Call::ResolvePerson(ResolvePerson { issuer, subject, only_known, ..ResolvePerson::default() });
    let mut answer = cx.ask(Target::Meta, call).await.map_err(unknown);
    // Invited people have no known subject, so try the user name. With a rule book, no new id is assigned here.
    if matches!(&answer, Err(fault) if fault.has_reason(reason::PERSON_UNKNOWN)) {
        let named = FindAccounts { user_name: asked.subject.clone(), ..FindAccounts::default() };
        let Outcome::People(named) = cx.ask(Target::Meta, Call::FindAccounts(named)).await? else {
            return Err(wrong_answer());
        };
        answer = named.people.into_iter().next().map(Outcome::Person).map_or(answer, Ok);
    }
    let Outcome::Person(person) = answer.map_err(|fault| match new {
        Some(Err(bad)) if fault.has_reason(reason::PERSON_UNKNOWN) => bad.into(),
        _ => fault,
    })?
    else {
        return Err(wrong_answer());
    };
    Ok(v1::ResolvePersonResponse { person: Some(super::views::person(&person, cx.edge.clock.now_us())) })
}

/// The person of this subject or user name, if the caller finds anybody by it.
pub(super) async fn found(cx: &Cx<'_>, name: &str) -> Result<Option<PersonId>, Fault> {
    let (issuer, subject) = (cx.who.issuer.to_string(), name.to_owned());
    let call = ResolvePerson { issuer, subject, only_known: true, ..ResolvePerson::default() };
    match cx.ask(Target::Meta, Call::ResolvePerson(call)).await {
        Ok(Outcome::Person(person)) => return Ok(convert::person(&person.person)),
        Ok(_) => return Err(wrong_answer()),
        Err(fault) if fault.has_reason(reason::PERSON_UNKNOWN) => {}
        Err(fault) => return Err(fault),
    }
    let named = FindAccounts { user_name: name.to_owned(), ..FindAccounts::default() };
    let Outcome::People(page) = cx.ask(Target::Meta, Call::FindAccounts(named)).await? else {
        return Err(wrong_answer());
    };
    Ok(page.people.first().and_then(|person| convert::person(&person.person)))
}

pub(super) async fn list(cx: &Cx<'_>, asked: v1::ListPeopleRequest) -> Result<v1::ListPeopleResponse, Fault> {
    let limit = fields::page_size(asked.page_size)?;
    let call = Call::ScanPeople(ScanPeople { after: after(&asked.page_token)?, limit, users: false });
    let Outcome::People(page) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    let people = shown(cx, &page.people);
    let next = if page.next.is_empty() { page.people.last().map(|person| &person.person) } else { Some(&page.next) };
    let next_page_token = next.filter(|_| page.more).map(|last| behind(last, &page.people)).unwrap_or_default();
    Ok(v1::ListPeopleResponse { next_page_token, people })
}

/// Turns a node's unknown-person refusal into a local one. Nodes do not record these refusals, but this router does.
fn unknown(fault: Fault) -> Fault {
    match fault {
        Fault::There(refused) if status::has_reason(&refused, reason::PERSON_UNKNOWN) => {
            let (text, metadata) = ("nobody who is known has this subject", [("field", "subject".to_owned())]);
            Fault::Here(status::with_metadata(Code::NotFound, reason::PERSON_UNKNOWN, text, metadata))
        }
        other => other,
    }
}

/// A page token that is the last person's id.
pub(super) fn after(token: &str) -> Result<Bytes, Fault> {
    if token.is_empty() {
        return Ok(Bytes::new());
    }
    let person: Result<PersonId, _> = token.parse();
    let wrong = |_| Fault::from(fields::bad_page_token());
    person.map(bytes).map_err(wrong)
}

/// Builds the token for a page that ended with this person. If they are hidden, only half of their id is included,
/// because `GetPeople` would resolve the full id to a name. Ids are random, so half is enough to resume.
fn behind(last: &Bytes, shown: &[PersonView]) -> String {
    let mut place = last.to_vec();
    if !shown.iter().any(|person| person.person == *last) {
        place.iter_mut().skip(8).for_each(|byte| *byte = 0xff);
    }
    convert::person_text(&place.into())
}

/// A page token of a search.
fn place(token: &str) -> Result<Bytes, Fault> {
    let bad = |_| Fault::from(fields::bad_page_token());
    HEXLOWER.decode(token.as_bytes()).map(Into::into).map_err(bad)
}

pub(super) async fn find(cx: &Cx<'_>, asked: v1::FindPeopleRequest) -> Result<v1::FindPeopleResponse, Fault> {
    let (query, limit) = (fields::line("query", &asked.query, 128)?, fields::page_size(asked.page_size)?);
    let after = place(&asked.page_token)?;
    let wanted = FindAccounts { query: query.to_owned(), after, limit, ..FindAccounts::default() };
    let Outcome::People(page) = cx.ask(Target::Meta, Call::FindAccounts(wanted)).await? else {
        return Err(wrong_answer());
    };
    Ok(v1::FindPeopleResponse { people: shown(cx, &page.people), next_page_token: HEXLOWER.encode(&page.next) })
}

pub(super) async fn set_absence(cx: &Cx<'_>, asked: v1::SetAbsenceRequest) -> Result<v1::SetAbsenceResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let absence = asked.absence.unwrap_or_default();
    let absent = matches!(absence.availability(), v1::Availability::Busy | v1::Availability::Away);
    let absence = if absent { absence } else { v1::Absence::default() };
    let micros = |name: &'static str, at: Option<prost_types::Timestamp>| match at {
        Some(at) if !convert::SECONDS.contains(&at.seconds) => {
            Err(field(reason::INVALID_ARGUMENT, name, format!("`{name}` must be a time of the years 1 to 9999")))
        }
        at => Ok(at.map(|at| at.seconds * 1_000_000)),
    };
    let (from_us, until_us) = (micros("from", absence.from)?, micros("until", absence.until)?);
    if from_us.zip(until_us).is_some_and(|(from_us, until_us)| from_us >= until_us) {
        return Err(field(reason::INVALID_ARGUMENT, "from", "`from` must be before `until`"));
    }
    let mut changes = Attributes::default()
        .with(Attribute::AbsenceNote, fields::line("note", &absence.note, 256)?)
        .with(Attribute::AbsenceAnswer, fields::paragraph("answer", &absence.answer, 1_024)?);
    changes.set_number(Attribute::Availability, absent.then_some(absence.availability.into()));
    changes.set_number(Attribute::AbsentUntil, until_us);
    changes.set_number(Attribute::AbsentFrom, from_us);
    let change = AccountAction::ChangeAccount { person: cx.who.person, revision: 0, changes };
    Ok(v1::SetAbsenceResponse { person: cx.change_person(request, &change).await? })
}

pub(super) async fn set_profile(cx: &Cx<'_>, asked: v1::SetProfileRequest) -> Result<v1::SetProfileResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let mut changes = Attributes::default();
    for (attribute, name, text, limit) in [
        (Attribute::Office, "office", &asked.office, 128),
        (Attribute::TimeZone, "time_zone", &asked.time_zone, 64),
        (Attribute::Title, "title", &asked.title, 128),
        (Attribute::Name, "name", &asked.name, 256),
    ] {
        if let Some(text) = text {
            changes.set(attribute, fields::line(name, text, limit)?);
        }
    }
    let change = AccountAction::ChangeAccount { person: cx.who.person, revision: 0, changes };
    Ok(v1::SetProfileResponse { person: cx.change_person(request, &change).await? })
}

pub(super) async fn list_groups(cx: &Cx<'_>, asked: v1::ListGroupsRequest) -> Result<v1::ListGroupsResponse, Fault> {
    let (query, limit) = (fields::line("query", &asked.query, 128)?.to_owned(), fields::page_size(asked.page_size)?);
    let after = if query.is_empty() { after(&asked.page_token)? } else { place(&asked.page_token)? };
    let wanted = ReadGroups { query: query.clone(), after, limit, ..ReadGroups::default() };
    let Outcome::Groups(page) = cx.ask(Target::Meta, Call::ReadGroups(wanted)).await? else {
        return Err(wrong_answer());
    };
    let groups: Vec<v1::Group> = page.groups.iter().map(super::views::group).collect::<Result<_, _>>()?;
    let last = groups.last().filter(|_| page.more).map(|group| group.id.clone());
    let next = if query.is_empty() { last.unwrap_or_default() } else { HEXLOWER.encode(&page.next) };
    Ok(v1::ListGroupsResponse { next_page_token: next, groups })
}

pub(super) async fn list_group_members(
    cx: &Cx<'_>,
    asked: v1::ListGroupMembersRequest,
) -> Result<v1::ListGroupMembersResponse, Fault> {
    let (group, limit) = (bytes(fields::person("group", &asked.group)?), fields::page_size(asked.page_size)?);
    let wanted = ScanMemberships { of: group, after: after(&asked.page_token)?, limit, ..ScanMemberships::default() };
    let Outcome::Memberships(page) = cx.ask(Target::Meta, Call::ScanMemberships(wanted)).await? else {
        return Err(wrong_answer());
    };
    let Some(last) = page.ids.last().cloned() else { return Ok(v1::ListGroupMembersResponse::default()) };
    let call = Call::ReadPeople(ReadPeople { people: page.ids, only_open: true });
    let Outcome::People(found) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    let next_page_token = if page.more { behind(&last, &found.people) } else { String::new() };
    Ok(v1::ListGroupMembersResponse { people: shown(cx, &found.people), next_page_token })
}

fn shown(cx: &Cx<'_>, people: &[PersonView]) -> Vec<v1::Person> {
    let now_us = cx.edge.clock.now_us();
    listed(cx.who.operator, people).map(|person| super::views::person(person, now_us)).collect()
}

/// Hides the company directory's account, which reads no messages. Only operators see it, so that they can lock it out.
fn listed(for_operator: bool, people: &[PersonView]) -> impl Iterator<Item = &PersonView> {
    people.iter().filter(move |person| for_operator || !is_directory(person))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_token_names_nobody_who_is_not_shown() {
        let last = Bytes::from_static(&[7; 16]);
        let shown = PersonView { person: last.clone(), ..PersonView::default() };
        assert_eq!(behind(&last, &[shown]), "07".repeat(16));
        assert_eq!(behind(&last, &[]), "07".repeat(8) + &"ff".repeat(8));
    }

    #[test]
    fn operators_alone_find_the_account_of_the_directory() {
        let account = |issuer: &str, subject: &str| PersonView {
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            ..PersonView::default()
        };
        let people = [account("hansard", "directory by LDAP"), account("https://id.example", "directory by LDAP")];
        assert_eq!(listed(true, &people).count(), 2);
        assert_eq!(listed(false, &people).collect::<Vec<_>>(), [&people[1]]);
    }
}
