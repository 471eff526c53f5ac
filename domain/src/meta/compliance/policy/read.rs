//! Evaluates the policy for given users, from the rows of `meta`.

use super::contact_index::end_key;
use super::rows::{Contact, ContactRequest, ContactRequestState, PolicyRow, as_contact, contact_key, pair_of};
use crate::base::ids::{GroupId, PersonId, RoomId};
use crate::limits::MAX_PAGE;
use crate::lookup::listing::{Listing, ids_after};
use crate::lookup::record::RecordEntry;
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::command::invitation::InvitationAction;
use crate::meta::command::policy::PolicyAction;
use crate::meta::identity::former;
use crate::meta::identity::read::{find_person, groups_of};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::policy::segments::{Segments, Zone};
use crate::meta::model::policy::{Policy, Verdict};
use crate::meta::rows::bots::with_owners;
use crate::meta::rows::users::account_of;
use crate::model::policy_head::{HEAD, IndexedContacts, PolicyHead};
use crate::rules::meeting::Meeting;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the active policy and its version, or `None` if no policy was ever activated.
pub fn active_policy<R: Rows>(rows: &R) -> Result<Option<(u64, PolicyRow)>, R::Error> {
    let head = rows.get(Table::Book, &HEAD)?.map(|row| expect_intact(PolicyHead::decode(&row), Table::Book));
    let Some(version) = head.map(|head| head.active).filter(|version| *version > 0) else { return Ok(None) };
    Ok(policy(rows, version)?.map(|row| (version, row)))
}

pub fn policy<R: Rows>(rows: &R, version: u64) -> Result<Option<PolicyRow>, R::Error> {
    if version == 0 {
        return Ok(None);
    }
    Ok(rows.get(Table::Book, &version.to_be_bytes())?.map(|row| expect_intact(PolicyRow::decode(&row), Table::Book)))
}

/// Returns the policy version that a room shard enforces, or 0 if there is none.
pub fn version_of_shard<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    let head = rows.get(Table::Book, &HEAD)?.map(|row| expect_intact(PolicyHead::decode(&row), Table::Book));
    Ok(head.map_or(0, |head| head.active))
}

/// Returns a user's segments and zone under this policy. A bot inherits its owner's segments and zone.
pub fn segments_of<R: Rows>(rows: &R, policy: &Policy, person: PersonId) -> Result<Segments, R::Error> {
    Ok(segments_and_owner(rows, policy, person)?.0)
}

/// Returns the segments and zones that a user had earlier, each with the time until which they had it. A bot also had
/// those of all its owners.
pub fn former_segments<R: Rows>(rows: &R, policy: &Policy, person: PersonId) -> Result<Vec<(Segments, i64)>, R::Error> {
    let owner = account_of(rows, person)?.attributes.id(Attribute::Owner);
    let mut found = Vec::new();
    for user in if owner.is_some() { with_owners(rows, person)? } else { vec![person] } {
        found.extend(former::of(rows, user)?.iter().map(|former| (former.segments(policy), former.until_us)));
        if user != person && Some(user) != owner {
            found.push((segments_of(rows, policy, user)?, i64::MAX));
        }
    }
    found.retain(|(segments, _)| !segments.is_empty());
    Ok(found)
}

/// Like [`segments_of`], but also returns the owner if the user is a bot.
pub fn segments_and_owner<R: Rows>(
    rows: &R,
    policy: &Policy,
    person: PersonId,
) -> Result<(Segments, Option<PersonId>), R::Error> {
    let (mut all, mut zone, owner) = own_segments(rows, policy, person)?;
    if let Some(owner) = owner {
        let (owner_segments, owner_zone, _) = own_segments(rows, policy, owner)?;
        (all, zone) = (all.union(owner_segments), owner_zone.or(zone));
    }
    Ok((all.union(Segments::zone(zone.unwrap_or_default())), owner))
}

/// An account's own segments, its zone if one is set, and its owner if it is a bot.
type OwnSegments = (Segments, Option<Zone>, Option<PersonId>);

fn own_segments<R: Rows>(rows: &R, policy: &Policy, person: PersonId) -> Result<OwnSegments, R::Error> {
    let attributes = account_of(rows, person)?.attributes;
    let zone = attributes.number(Attribute::Zone).and_then(Zone::from_number);
    let organisation = Segments::organisation(attributes.text(Attribute::Organisation));
    let (mut all, mut after) = (policy.of_person(person).union(organisation), None);
    if attributes.has(Attribute::Inactive) {
        let retained = former::of(rows, person)?.into_iter().filter(|former| former.is_retained);
        all = retained.fold(all, |all, former| all.union(former.segments(policy)));
    }
    loop {
        let groups = groups_of(rows, person, after.as_ref(), MAX_PAGE)?;
        all = groups.items.iter().fold(all, |all, group| all.union(policy.of_group(GroupId::from_bytes(*group))));
        if !groups.more {
            return Ok((all, zone, attributes.id(Attribute::Owner)));
        }
        after = groups.items.last().copied();
    }
}

/// Returns the contact between two users, even if it has ended.
pub fn contact<R: Rows>(rows: &R, pair: [PersonId; 2]) -> Result<Option<Contact>, R::Error> {
    Ok(rows.get(Table::Contact, &contact_key(pair))?.map(|row| expect_intact(Contact::decode(&row), Table::Contact)))
}

/// Decides whether two users may communicate under this policy. All code that brings users together must call this.
pub fn may_meet<'a, R: Rows>(
    rows: &R,
    policy: &'a Policy,
    [one, other]: [PersonId; 2],
    now_us: i64,
) -> Result<Verdict<'a>, R::Error> {
    if one == other {
        return Ok(Verdict { meeting: Meeting::Free, rule: None });
    }
    let contact = contact(rows, [one, other])?.is_some_and(|contact| contact.is_active(now_us));
    Ok(policy.may_meet(segments_of(rows, policy, one)?, segments_of(rows, policy, other)?, contact))
}

/// Whether two users may be in a room together. An approval of either user for the whole room replaces a contact, and
/// guests of one organisation need none.
pub fn may_share<R: Rows>(
    rows: &R,
    policy: &Policy,
    room: RoomId,
    pair: [PersonId; 2],
    now_us: i64,
) -> Result<bool, R::Error> {
    let meeting = may_meet(rows, policy, pair, now_us)?.meeting;
    if meeting != Meeting::Ask {
        return Ok(!meeting.bars());
    }
    if segments_of(rows, policy, pair[0])?.is_same_organisation(segments_of(rows, policy, pair[1])?) {
        return Ok(true);
    }
    is_approved_for(rows, room, pair, now_us)
}

/// Whether either user is approved for the whole room.
pub fn is_approved_for<R: Rows>(rows: &R, room: RoomId, pair: [PersonId; 2], now_us: i64) -> Result<bool, R::Error> {
    for person in pair {
        if contact(rows, [person, as_contact(room)])?.is_some_and(|contact| contact.is_active(now_us)) {
            return Ok(true);
        }
    }
    Ok(false)
}

pub type Pair = ([PersonId; 2], Contact);

/// Whether the contact index is complete. Until it is, every lookup scans all contacts.
pub fn are_indexed<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    let head = rows.get(Table::Book, &HEAD)?.map(|row| expect_intact(PolicyHead::decode(&row), Table::Book));
    Ok(head.is_some_and(|head| head.contacts == IndexedContacts::All))
}

/// Returns up to `limit` active contacts that follow `after`, either of the user `of` or of all users.
pub fn contacts<R: Rows>(
    rows: &R,
    of: Option<PersonId>,
    mut after: Option<[PersonId; 2]>,
    limit: usize,
    now_us: i64,
) -> Result<Listing<Pair>, R::Error> {
    let limit = limit.clamp(1, MAX_PAGE);
    if !are_indexed(rows)? {
        return scan(rows, after, limit, |(pair, contact)| {
            contact.is_active(now_us) && of.is_none_or(|person| pair.contains(&person))
        });
    }
    loop {
        let pairs = match of {
            Some(person) => {
                let last = after.map(|[one, other]| if one == person { other } else { one });
                let last = last.as_ref().map(PersonId::as_bytes);
                let found = ids_after(rows, Table::PersonContact, person.as_bytes(), last, limit)?;
                let pairs = found.items.into_iter().map(|other| [person, PersonId::from_bytes(other)]);
                Listing { items: pairs.collect(), more: found.more }
            }
            None => all_pairs(rows, after, limit)?,
        };
        let (last, mut items) = (pairs.items.last().copied(), Vec::with_capacity(pairs.items.len()));
        for pair in pairs.items {
            items.extend(
                contact(rows, pair)?.filter(|contact| contact.is_active(now_us)).map(|contact| (pair, contact)),
            );
        }
        // If every contact on this page has expired, read on, since an empty page would end the listing.
        if !items.is_empty() || !pairs.more {
            return Ok(Listing { items, more: pairs.more });
        }
        after = last;
    }
}

/// Returns a page of the pairs whose contact has not ended, listing each pair once.
fn all_pairs<R: Rows>(
    rows: &R,
    after: Option<[PersonId; 2]>,
    limit: usize,
) -> Result<Listing<[PersonId; 2]>, R::Error> {
    let from = after.map_or_else(Vec::new, |pair| keys::after(&contact_key(pair)));
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::PersonContact, &from, &keys::end_of(&[]), false, &mut |key, _| {
        let [one, other] = pair_of(key);
        if one < other {
            listing.more = listing.items.len() == limit;
            listing.items.extend((!listing.more).then_some([one, other]));
        }
        !listing.more
    })?;
    Ok(listing)
}

/// Returns up to `limit` contacts that have expired but have not been ended yet.
pub fn overdue<R: Rows>(rows: &R, limit: usize, now_us: i64) -> Result<Vec<[PersonId; 2]>, R::Error> {
    if !are_indexed(rows)? {
        let expired = scan(rows, None, limit, |(_, contact)| contact.ended_us == 0 && !contact.is_active(now_us))?;
        return Ok(expired.items.into_iter().map(|(pair, _)| pair).collect());
    }
    let (mut expired, end) = (Vec::new(), end_key(now_us.saturating_add(1), [PersonId::SYSTEM; 2]));
    rows.scan(Table::ContactEnd, &[], &end, false, &mut |key, _| {
        expired.push(pair_of(key));
        expired.len() < limit
    })?;
    Ok(expired)
}

/// Scans the contact table for up to `limit` contacts that follow `after` and match `filter`.
fn scan<R: Rows>(
    rows: &R,
    after: Option<[PersonId; 2]>,
    limit: usize,
    filter: impl Fn(&Pair) -> bool,
) -> Result<Listing<Pair>, R::Error> {
    let from = after.map_or_else(Vec::new, |pair| keys::after(&contact_key(pair)));
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Contact, &from, &keys::end_of(&[]), false, &mut |key, value| {
        listing.more = listing.items.len() == limit;
        if !listing.more {
            let pair = (pair_of(key), expect_intact(Contact::decode(value), Table::Contact));
            listing.items.extend(Some(pair).filter(&filter));
        }
        !listing.more
    })?;
    Ok(listing)
}

/// Returns up to `limit` contact requests that match `filter` and have numbers below `before`, the newest first. 0
/// starts at the newest.
pub fn contact_requests<R: Rows>(
    rows: &R,
    before: u64,
    limit: usize,
    filter: impl Fn(&ContactRequest) -> bool,
) -> Result<Listing<(u64, ContactRequest)>, R::Error> {
    let end = if before == 0 { u64::MAX } else { before };
    let limit = limit.clamp(1, MAX_PAGE);
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::ContactAsk, &[], &end.to_be_bytes(), true, &mut |key, value| {
        listing.more = listing.items.len() == limit;
        if !listing.more {
            let number = u64::from_be_bytes(key.try_into().expect("keys of this table are numbers"));
            let request = expect_intact(ContactRequest::decode(value), Table::ContactAsk);
            listing.items.extend(Some((number, request)).filter(|(_, request)| filter(request)));
        }
        !listing.more
    })?;
    Ok(listing)
}

pub fn is_open(request: &ContactRequest) -> bool {
    request.state == ContactRequestState::Open
}

/// Returns the users whose segments, zone or contacts a `meta` entry may have changed. Their rooms must be checked
/// against the policy again.
pub fn affected_users<R: Rows>(rows: &R, entry: &RecordEntry) -> Result<Vec<PersonId>, R::Error> {
    if entry.header.refused.is_some() {
        return Ok(Vec::new());
    }
    let moves = |changed: &Attributes| changed.mentions(Attribute::Zone) || changed.mentions(Attribute::Owner);
    let action = entry.content().and_then(|content| MetaAction::from_content(entry.header.kind, &content).ok());
    Ok(match action {
        Some(MetaAction::Account(AccountAction::ChangeMembers { add, remove, .. })) => [add, remove].concat(),
        Some(MetaAction::Account(AccountAction::ChangeAccount { person, changes, .. })) if moves(&changes) => {
            vec![person]
        }
        // A reactivation ends the groups that the user retained.
        Some(MetaAction::Account(AccountAction::ChangeAccount { person, changes, .. }))
            if changes.mentions(Attribute::Inactive) && !former::of(rows, person)?.is_empty() =>
        {
            vec![person]
        }
        // A user who was enrolled before having an account keeps their id, so look it up instead of using the command's
        // id.
        Some(MetaAction::Account(AccountAction::MakeAccount { issuer, subject, attributes, .. }))
            if moves(&attributes) =>
        {
            find_person(rows, &issuer, &subject)?.map(|found| found.person).into_iter().collect()
        }
        Some(MetaAction::Account(AccountAction::LinkSubject { person, issuer, subject })) => {
            let joined = find_person(rows, &issuer, &subject)?.map(|found| found.person);
            joined.filter(|joined| *joined != person).into_iter().chain([person]).collect()
        }
        Some(MetaAction::Policy(PolicyAction::AllowContact { pair, .. } | PolicyAction::EndContact(pair))) => {
            pair.to_vec()
        }
        Some(
            MetaAction::Policy(PolicyAction::AllowInRoom { person, .. })
            | MetaAction::Account(AccountAction::Invitation(InvitationAction::SetGuestEnd { person, .. })),
        ) => vec![person],
        _ => Vec::new(),
    })
}
