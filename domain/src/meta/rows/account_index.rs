//! Stores accounts, and keeps the indexes of their unique attributes and words up to date.

use super::{approvals, bots};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::{Account, decode_owner, encode_owner};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::names::{Unique, word_key, words_of};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// Replaces an account's row and updates its indexes.
pub(in crate::meta) fn put(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    before: &Account,
    after: &Attributes,
) -> Result<(), ReadFailed> {
    bots::update(cx, person, &before.attributes, after)?;
    let stage = &mut *cx.stage;
    let is_user = |account: &Attributes| account.has(Attribute::UserName) && !account.has(Attribute::Bot);
    if is_user(&before.attributes) != is_user(after) {
        let mut board = approvals::board(stage)?;
        board.users = if is_user(after) { board.users + 1 } else { board.users.saturating_sub(1) };
        approvals::put_board(stage, &board);
    }
    let mut after = after.clone();
    if cx.level >= TWO_PERSON_RULE && after.get(Attribute::Email) != before.attributes.get(Attribute::Email) {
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

/// Updates the word index of an account or group from its old attributes to its new ones.
pub(in crate::meta) fn replace_words(
    stage: &mut Stage<'_>,
    table: Table,
    (before, after): (&Attributes, &Attributes),
    id: &[u8; 16],
) {
    let (old, new) = (words_of(before), words_of(after));
    let key = |word: &String| keys::pair(&word_key(word), id);
    // Compare keys instead of words, because two long words may share a key.
    for stale in old.iter().map(key).filter(|stale| !new.iter().any(|word| key(word) == *stale)) {
        stage.put(table, &stale, None);
    }
    for word in new.difference(&old) {
        stage.put(table, &key(word), Some(Vec::new()));
    }
}

fn uniques(account: &Attributes) -> Vec<[u8; 32]> {
    unique_keys(account, &[(Attribute::UserName, Unique::UserName), (Attribute::ExternalId, Unique::ExternalId)])
}

pub(in crate::meta) fn unique_keys(attributes: &Attributes, wanted: &[(Attribute, Unique)]) -> Vec<[u8; 32]> {
    let present = wanted.iter().filter(|(attribute, _)| attributes.has(*attribute));
    present.map(|(attribute, unique)| unique.key(attributes.text(*attribute))).collect()
}

pub(in crate::meta) fn replace_uniques(stage: &mut Stage<'_>, old: &[[u8; 32]], new: &[[u8; 32]], owner: &[u8; 16]) {
    old.iter().filter(|key| !new.contains(key)).for_each(|key| stage.put(Table::Unique, key, None));
    new.iter().filter(|key| !old.contains(key)).for_each(|key| {
        stage.put(Table::Unique, key, Some(encode_owner(owner)));
    });
}

pub(in crate::meta) fn check_unique(stage: &Stage<'_>, person: PersonId, account: &Attributes) -> Checked {
    check_keys_free(stage, person.as_bytes(), &uniques(account))
}

/// Checks that none of the unique keys belongs to another owner.
pub(in crate::meta) fn check_keys_free(stage: &Stage<'_>, owner: &[u8; 16], keys: &[[u8; 32]]) -> Checked {
    for key in keys {
        let taken = stage.get(Table::Unique, key)?.map(|row| expect_intact(decode_owner(&row), Table::Unique));
        if taken.is_some_and(|by| by != *owner) {
            return Ok(Err(Refusal::NameTaken));
        }
    }
    Ok(Ok(()))
}
