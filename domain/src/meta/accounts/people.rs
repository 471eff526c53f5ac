//! Creates and changes accounts, indexes their unique attributes, and joins two accounts that belong to one person.

use super::attributes::{Attribute, Attributes};
use super::names::{Unique, word_key, words_of};
use super::rows::{Account, decode_notes, decode_owner, encode_notes, encode_owner};
use super::{Checked, Cx, NotesKind, acts, audit, directory, expiry, social, two_person};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, SECOND_PEOPLE};
use crate::limits::MAX_NOTES_BYTES;
use crate::meta::book::Zone;
use crate::meta::people;
use crate::meta::rows::subject_key;
use crate::quota::{self, Quota};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// What an account can have.
pub(super) const OF_PERSON: &[Attribute] = &[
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

/// What only operators say of a person.
const OF_OPERATORS: [Attribute; 2] = [Attribute::Cut, Attribute::Reach];

/// What people change themselves, unless the company's directory keeps it.
const OWN_UNLESS_MANAGED: &[Attribute] = &[Attribute::Name, Attribute::Title, Attribute::Email];

/// What people always change themselves.
const OWN: &[Attribute] = &[
    Attribute::Office,
    Attribute::TimeZone,
    Attribute::Locale,
    Attribute::Availability,
    Attribute::AbsentUntil,
    Attribute::AbsenceNote,
    Attribute::AbsenceAnswer,
    Attribute::AbsentFrom,
    Attribute::Digest,
    // Only who is an operator can say so: policy asks for it.
    Attribute::Claimed,
];

/// For how long the company's word that somebody is an operator protects them, seconds: nobody is away for longer and
/// still one.
const CLAIM_LIFE_S: i64 = 60 * 24 * 3_600;

/// A person's account; one without revision if the person has none.
pub(in crate::meta) fn account(stage: &Stage<'_>, person: PersonId) -> Result<Account, ReadFailed> {
    let row = stage.get(Table::Account, person.as_bytes())?;
    Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
}

/// Whether there is such a person.
pub(in crate::meta) fn is_known(stage: &Stage<'_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(stage.get(Table::Person, person.as_bytes())?.is_some())
}

/// Gives a person an account, and an id too, unless the person has one.
pub(super) fn make(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    issuer: &str,
    subject: &str,
    attributes: &Attributes,
) -> Checked {
    if !attributes.fits(OF_PERSON) || speaks_for_operators(cx, attributes) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let own = cx.rule == RuleId::PeopleKeepAccounts.number();
    if own && !(attributes.has(Attribute::Bot) && attributes.id(Attribute::Owner) == Some(cx.actor)) {
        return Ok(Err(Refusal::NotAllowed));
    }
    // A bot is where its owner is, whom a bot's bots would hide.
    if own && account(cx.stage, cx.actor)?.attributes.has(Attribute::Bot) {
        return Ok(Err(Refusal::NotAllowed));
    }
    if let Err(refusal) = check_zone(cx, attributes) {
        return Ok(Err(refusal));
    }
    let known = people::enrolled(cx.stage, issuer, subject)?;
    let id = known.unwrap_or(person);
    if account(cx.stage, id)?.revision > 0 {
        return Ok(Err(Refusal::AccountExists));
    }
    if let Err(refusal) = check_unique(cx.stage, id, attributes)? {
        return Ok(Err(refusal));
    }
    if own && audit::bots::is_at_limit(cx)? {
        return Ok(Err(Refusal::TooMany));
    }
    if own && let Err(refusal) = quota::count(cx.stage, cx.actor, Quota::Person, cx.stamp_us)? {
        return Ok(Err(refusal));
    }
    if known.is_none()
        && let Err(refusal) = people::enroll(cx.stage, id, issuer, subject)?
    {
        return Ok(Err(refusal));
    }
    let nothing = Account::default();
    let mut first = nothing.attributes.changed(attributes);
    if known.is_none() && directory::is_token(cx)? {
        first.set(Attribute::Awaited, subject_key(issuer, subject));
    }
    if cx.level >= GOVERNED_CONTENT && first.has(Attribute::Email) {
        first = first.changed(&email_by(cx, id, &first)?);
    }
    put(cx, id, &nothing, &first)?;
    if attributes.has(Attribute::Inactive) {
        return people::revoke(cx.stage, cx.view, id, 0, cx.time_us);
    }
    if known.is_some() && attributes.has(Attribute::Zone) {
        // Which routers the person signs in at is another matter now.
        people::renew(cx.stage, cx.view, id);
    }
    Ok(Ok(()))
}

/// Changes a person's account. `revision`: the one that was read; 0 for any.
pub(super) fn change(cx: &mut Cx<'_, '_>, person: PersonId, revision: u64, changes: &Attributes) -> Checked {
    if !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let before = account(cx.stage, person)?;
    if revision != 0 && revision != before.revision {
        return Ok(Err(Refusal::RevisionStale));
    }
    if cx.actor == PersonId::SYSTEM && *changes == directory::arrival() {
        directory::note_arrival(cx, person)?;
        return Ok(Ok(()));
    }
    let allowed = match cx.rule == RuleId::PeopleKeepAccounts.number() {
        false => changes.fits(OF_PERSON),
        true if changes.fits(OWN) => true,
        true if before.attributes.has(Attribute::Managed) => return Ok(Err(Refusal::Managed)),
        true => changes.fits(&[OWN, OWN_UNLESS_MANAGED].concat()),
    };
    if !allowed || speaks_for_operators(cx, changes) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if let Err(refusal) = check_zone(cx, changes) {
        return Ok(Err(refusal));
    }
    // Only two people take the role from whom the company names an operator, and only they give it back.
    let taken = |known: &Attributes| known.number(Attribute::Claimed).is_some_and(|at_s| at_s < 0);
    if changes.speaks_of(Attribute::Claimed) && (taken(&before.attributes) || taken(changes)) {
        return Ok(Err(Refusal::NotOperator));
    }
    if cx.level >= SECOND_PEOPLE
        && let Err(refusal) = two_person::check_owner(cx, &before.attributes, changes)?
    {
        return Ok(Err(refusal));
    }
    let mut after = before.attributes.changed(changes);
    if cx.level >= GOVERNED_CONTENT && changes.speaks_of(Attribute::Name) {
        let is_chosen = social::is_own_change(cx.actor, person, changes);
        after = after.changed(&social::name_origin(&before.attributes, is_chosen));
    }
    let (is_cut, cuts) = (before.attributes.has(Attribute::Cut), changes.has(Attribute::Cut));
    if cuts || is_cut && cx.rule == RuleId::DirectoryKeepsPeople.number() {
        // Whatever the company's directory says.
        after.set_flag(Attribute::Inactive, true);
    } else if is_cut && !after.has(Attribute::Inactive) {
        after = after.changed(&Attributes::default().with(Attribute::Cut, []));
    }
    // Who is cut off was perhaps locked out before, and has found a way in.
    let locked_out = after.has(Attribute::Inactive) && (cuts || !before.attributes.has(Attribute::Inactive));
    // Or one operator could get rid of the second person that acts ask for.
    let officer = cx.level >= SECOND_PEOPLE && after.has(Attribute::Officer);
    let is_operator = officer || after.has(Attribute::Operator) || is_claimed(&after, cx.time_us);
    if locked_out && cx.rule == RuleId::OperatorsOperate.number() && is_operator {
        return Ok(Err(Refusal::IsOperator));
    }
    if let Err(refusal) = expiry::settle(cx, changes, is_operator, &mut after) {
        return Ok(Err(refusal));
    }
    // People from outside sign in at the routers of the DMZ alone, which a company need not have.
    let is_outside = |known: &Attributes| known.number(Attribute::Zone) == Some(Zone::Outside as i64);
    if is_outside(&after) && !is_outside(&before.attributes) && two_person::is_protected(cx, person)? {
        return Ok(Err(Refusal::IsOperator));
    }
    if let Err(refusal) = check_unique(cx.stage, person, &after)? {
        return Ok(Err(refusal));
    }
    if let Err(refusal) = directory::check_change(cx, person, &before.attributes, &after)? {
        return Ok(Err(refusal));
    }
    if cx.level >= SECOND_PEOPLE && after.get(Attribute::Email) != before.attributes.get(Attribute::Email) {
        after = after.changed(&email_by(cx, person, &before.attributes)?);
    }
    put(cx, person, &before, &after)?;
    if changes.speaks_of(Attribute::Claimed) && is_claimed(&after, cx.time_us) {
        acts::list_claimed(cx, person)?;
    }
    if locked_out {
        return people::revoke(cx.stage, cx.view, person, 0, cx.time_us);
    }
    let other_owner = cx.level >= SECOND_PEOPLE && changes.speaks_of(Attribute::Owner);
    if after.get(Attribute::Zone) != before.attributes.get(Attribute::Zone) || other_owner {
        // Which routers the person signs in at is another matter now.
        people::renew(cx.stage, cx.view, person);
    }
    Ok(Ok(()))
}

/// What is noted of who gives somebody another e-mail address.
fn email_by(cx: &Cx<'_, '_>, person: PersonId, before: &Attributes) -> Result<Attributes, ReadFailed> {
    let by = acts::voice(cx.stage, cx.actor)?;
    let by_other = by != person && (cx.level >= GOVERNED_CONTENT || !before.has(Attribute::Awaited));
    Ok(Attributes::default().with(Attribute::EmailBy, if by_other { &by.as_bytes()[..] } else { &[] }))
}

/// Whether somebody else says what only operators say of a person.
fn speaks_for_operators(cx: &Cx<'_, '_>, told: &Attributes) -> bool {
    cx.rule != RuleId::OperatorsOperate.number() && OF_OPERATORS.iter().any(|attribute| told.speaks_of(*attribute))
}

/// Without a book nobody keeps people from outside apart, so there are none.
pub(super) fn check_zone(cx: &Cx<'_, '_>, told: &Attributes) -> Result<(), Refusal> {
    match told.number(Attribute::Zone).map(Zone::from_number) {
        None => Ok(()),
        Some(None) => Err(Refusal::InvalidContent),
        Some(Some(_)) if cx.view.book_version == 0 => Err(Refusal::NoBook),
        Some(Some(_)) => Ok(()),
    }
}

/// This subject is this person from now on. If somebody else was enrolled for it, who then is nobody else, that one's
/// account becomes the person's.
pub(super) fn link(cx: &mut Cx<'_, '_>, person: PersonId, issuer: &str, subject: &str) -> Checked {
    if issuer.is_empty() || subject.is_empty() {
        return Ok(Err(Refusal::InvalidContent));
    }
    if !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let person = joined_to(cx.stage, person)?;
    let other = people::enrolled(cx.stage, issuer, subject)?.filter(|other| *other != person);
    if cx.rule == RuleId::DirectoryKeepsPeople.number() {
        // It says by what name those come whom nobody else knows, and nothing else.
        if other.is_some() {
            return Ok(Err(Refusal::NameTaken));
        }
        if is_second(&account(cx.stage, person)?.attributes) {
            return Ok(Err(Refusal::IsOperator));
        }
        if let Err(refusal) = directory::prepare_link(cx, person, issuer, subject)? {
            return Ok(Err(refusal));
        }
    }
    if let Some(other) = other {
        // No erasure would find a picture under the id that is given up.
        social::remove_face(cx, other)?;
        let (theirs, own) = (account(cx.stage, other)?, account(cx.stage, person)?);
        if !theirs.attributes.has(Attribute::Joined) {
            // What is unique in it must be free before it is somebody else's. What was done by it stays this person's
            // doing.
            let left = Attributes::default().with(Attribute::Inactive, [1]).with(Attribute::Joined, person.as_bytes());
            put(cx, other, &theirs, &left)?;
            if theirs.revision > 0 {
                put(cx, person, &own, &own.attributes.changed(&theirs.attributes))?;
            }
            if theirs.attributes.has(Attribute::Operator) {
                acts::rename_operator(cx.stage, other, person)?;
            }
        }
        if let Err(refusal) = people::revoke(cx.stage, cx.view, other, 0, cx.time_us)? {
            return Ok(Err(refusal));
        }
    }
    if cx.actor == PersonId::SYSTEM {
        // The cluster links subjects when somebody signs in by them.
        directory::note_arrival(cx, person)?;
    }
    people::link(cx.stage, person, issuer, subject);
    Ok(Ok(()))
}

/// Accounts that were joined one after the other, as far as they are followed.
const MOST_JOINED: usize = 16;

/// Who somebody is by now, whose account may have been joined to another one.
pub(super) fn joined_to(stage: &Stage<'_>, person: PersonId) -> Result<PersonId, ReadFailed> {
    joined(&|person| account(stage, person), person)
}

/// The same, wherever accounts are looked up.
pub(super) fn joined<E>(
    account: &impl Fn(PersonId) -> Result<Account, E>,
    mut person: PersonId,
) -> Result<PersonId, E> {
    for _ in 0..MOST_JOINED {
        match account(person)?.attributes.id(Attribute::Joined) {
            Some(next) => person = next,
            None => break,
        }
    }
    Ok(person)
}

/// Keeps a text with an account. `revision`: the one that was read; 0 for any.
pub(super) fn note(cx: &mut Cx<'_, '_>, person: PersonId, kind: NotesKind, revision: u64, text: &str) -> Checked {
    if text.len() > MAX_NOTES_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    if !is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let key = notes_key(person, kind);
    let row = cx.stage.get(Table::Notes, &key)?;
    let known = row.map_or(0, |row| expect_intact(decode_notes(&row), Table::Notes).0);
    // Who has seen none says 0, and must not wipe out what another client has kept meanwhile.
    if revision != known && kind != NotesKind::Directory {
        return Ok(Err(Refusal::RevisionStale));
    }
    cx.stage.put(Table::Notes, &key, Some(encode_notes(known + 1, text)));
    Ok(Ok(()))
}

pub(super) fn notes_key(person: PersonId, kind: NotesKind) -> [u8; 17] {
    let mut key = [0; 17];
    key[..16].copy_from_slice(person.as_bytes());
    key[16] = kind as u8;
    key
}

/// Whether the company said lately that somebody is an operator, and nobody has taken the role since.
pub(super) fn is_claimed(account: &Attributes, time_us: i64) -> bool {
    let now_s = time_us.div_euclid(1_000_000);
    account.number(Attribute::Claimed).is_some_and(|at_s| at_s >= 0 && at_s > now_s - CLAIM_LIFE_S)
}

/// Whether somebody says yes to what others ask for: whoever alone could come in as them would be two people.
pub(super) fn is_second(account: &Attributes) -> bool {
    account.has(Attribute::Operator) || account.has(Attribute::Officer)
}

/// Somebody comes as an operator by the company's word: noted by the day.
pub(super) fn note_claim(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let (before, now_s) = (account(cx.stage, person)?, cx.time_us.div_euclid(1_000_000));
    let today_s = now_s - now_s.rem_euclid(24 * 3_600);
    if before.attributes.number(Attribute::Claimed).is_some_and(|at_s| at_s < 0 || at_s >= today_s) {
        return Ok(());
    }
    let mut changes = Attributes::default();
    changes.set_number(Attribute::Claimed, Some(today_s));
    put(cx, person, &before, &before.attributes.changed(&changes))?;
    acts::list_claimed(cx, person)
}

/// Gives a role that attributes from outside can't give, or takes it; tokens and sessions learn of it at once.
pub(super) fn set_role(cx: &mut Cx<'_, '_>, person: PersonId, role: Attribute, holds: bool) -> Result<(), ReadFailed> {
    let before = account(cx.stage, person)?;
    let mut changes = Attributes::default();
    changes.set_flag(role, holds);
    if role == Attribute::Operator {
        changes.set_number(Attribute::Claimed, (!holds).then_some(-1));
    }
    put(cx, person, &before, &before.attributes.changed(&changes))?;
    people::renew(cx.stage, cx.view, person);
    Ok(())
}

/// Writes an account in the place of the one before, with the rows by which it is found.
pub(super) fn put(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    before: &Account,
    after: &Attributes,
) -> Result<(), ReadFailed> {
    audit::bots::update(cx, person, &before.attributes, after)?;
    let stage = &mut *cx.stage;
    let is_user = |account: &Attributes| account.has(Attribute::UserName) && !account.has(Attribute::Bot);
    if is_user(&before.attributes) != is_user(after) {
        let mut board = acts::board(stage)?;
        board.users = if is_user(after) { board.users + 1 } else { board.users.saturating_sub(1) };
        acts::put_board(stage, &board);
    }
    let mut after = after.clone();
    if cx.level >= SECOND_PEOPLE && after.get(Attribute::Email) != before.attributes.get(Attribute::Email) {
        let mut since = Attributes::default();
        since.set_number(Attribute::EmailSince, Some(cx.time_us.div_euclid(1_000_000)));
        after = after.changed(&since);
    }
    let after = &after;
    let (old, new) = (uniques(&before.attributes), uniques(after));
    replace_uniques(stage, &old, &new, person.as_bytes());
    replace_words(stage, Table::PersonWord, (&before.attributes, after), person.as_bytes());
    let row = before.next(cx.time_us, after.clone());
    stage.put(Table::Account, person.as_bytes(), Some(row.encode()));
    Ok(())
}

/// Has somebody or something found by the words that it has now, and not by those that it had before.
pub(super) fn replace_words(
    stage: &mut Stage<'_>,
    table: Table,
    (before, after): (&Attributes, &Attributes),
    id: &[u8; 16],
) {
    let (old, new) = (words_of(before), words_of(after));
    let key = |word: &String| keys::pair(&word_key(word), id);
    // Two long words may share a key.
    for gone in old.iter().map(key).filter(|gone| !new.iter().any(|word| key(word) == *gone)) {
        stage.put(table, &gone, None);
    }
    for word in new.difference(&old) {
        stage.put(table, &key(word), Some(Vec::new()));
    }
}

fn uniques(account: &Attributes) -> Vec<[u8; 32]> {
    unique_keys(account, &[(Attribute::UserName, Unique::UserName), (Attribute::ExternalId, Unique::ExternalId)])
}

pub(super) fn unique_keys(attributes: &Attributes, wanted: &[(Attribute, Unique)]) -> Vec<[u8; 32]> {
    let there = wanted.iter().filter(|(attribute, _)| attributes.has(*attribute));
    there.map(|(attribute, unique)| unique.key(attributes.text(*attribute))).collect()
}

pub(super) fn replace_uniques(stage: &mut Stage<'_>, old: &[[u8; 32]], new: &[[u8; 32]], owner: &[u8; 16]) {
    old.iter().filter(|key| !new.contains(key)).for_each(|key| stage.put(Table::Unique, key, None));
    new.iter().filter(|key| !old.contains(key)).for_each(|key| {
        stage.put(Table::Unique, key, Some(encode_owner(owner)));
    });
}

fn check_unique(stage: &Stage<'_>, person: PersonId, account: &Attributes) -> Checked {
    are_free(stage, person.as_bytes(), &uniques(account))
}

/// Whether nobody else has any of these.
pub(super) fn are_free(stage: &Stage<'_>, owner: &[u8; 16], keys: &[[u8; 32]]) -> Checked {
    for key in keys {
        let taken = stage.get(Table::Unique, key)?.map(|row| expect_intact(decode_owner(&row), Table::Unique));
        if taken.is_some_and(|by| by != *owner) {
            return Ok(Err(Refusal::NameTaken));
        }
    }
    Ok(Ok(()))
}
