//! Looks up pictures, custom groups and custom emoji.

use crate::base::ids::{GroupId, PersonId};
use crate::limits::MAX_PAGE;
use crate::lookup::listing::Listing;
use crate::meta::identity::read::{find_group, find_groups, person_by_user_name};
use crate::meta::model::attributes::Attribute;
use crate::meta::model::encoding::decode;
use crate::meta::model::names;
use crate::meta::model::social::{CustomEmoji, CustomGroup, Picture, name_key};
use crate::model::field::Field;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Mentions that address a whole room, here or in other messengers.
const ROOM_WIDE_MENTIONS: [&str; 6] = ["here", "all", "channel", "room", "everyone", "everybody"];

pub fn avatar<R: Rows>(rows: &R, person: PersonId) -> Result<Option<Picture>, R::Error> {
    get(rows, Table::Face, person.as_bytes())
}

pub fn emoji<R: Rows>(rows: &R, name: &str) -> Result<Option<CustomEmoji>, R::Error> {
    get(rows, Table::Emoji, &name_key(name))
}

pub fn emoji_picture<R: Rows>(rows: &R, name: &str) -> Result<Option<Picture>, R::Error> {
    get(rows, Table::EmojiPicture, &name_key(name))
}

pub fn group<R: Rows>(rows: &R, id: GroupId) -> Result<Option<CustomGroup>, R::Error> {
    get(rows, Table::CustomGroup, id.as_bytes())
}

impl CustomGroup {
    /// Returns up to `limit` members with ids greater than `after`, in the same form as for the company's groups.
    pub fn members_after(&self, after: Option<&[u8; 16]>, limit: usize) -> Listing<[u8; 16]> {
        let mut rest = self.members.iter().map(PersonId::as_bytes).filter(|id| Some(*id) > after);
        Listing { items: rest.by_ref().take(limit).copied().collect(), more: rest.next().is_some() }
    }
}

pub fn list_groups<R: Rows>(
    rows: &R,
    after: Option<GroupId>,
    limit: usize,
    filter: impl Fn(&CustomGroup) -> Result<bool, R::Error>,
) -> Result<Listing<(GroupId, CustomGroup)>, R::Error> {
    let from = after.map(|id| keys::after(id.as_bytes())).unwrap_or_default();
    let item = |key: &[u8], group| (GroupId::from_slice(key).expect("keys of this table are ids"), group);
    list(rows, Table::CustomGroup, &from, limit, filter, item)
}

pub fn list_emoji<R: Rows>(
    rows: &R,
    after: Option<&str>,
    limit: usize,
    filter: impl Fn(&CustomEmoji) -> Result<bool, R::Error>,
) -> Result<Listing<CustomEmoji>, R::Error> {
    let from = after.map(|name| keys::after(&name_key(name))).unwrap_or_default();
    list(rows, Table::Emoji, &from, limit, filter, |_, emoji| emoji)
}

/// Whether a custom group of this name could be mistaken for a room-wide mention, a user name or a company group, with
/// any separator between its words.
pub fn is_reserved<R: Rows>(rows: &R, name: &str) -> Result<bool, R::Error> {
    let words: Vec<&str> = name.split(['-', '_']).filter(|word| !word.is_empty()).collect();
    let mut spellings = vec![name.to_owned()];
    spellings.extend(["-", "_", " ", ".", ""].map(|between| words.join(between)));
    spellings.dedup();
    for spelling in &spellings {
        if ROOM_WIDE_MENTIONS.contains(&spelling.as_str())
            || find_group(rows, spelling, "")?.is_some()
            || person_by_user_name(rows, spelling)?.is_some()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a custom group may be given this name. In addition to [`is_reserved`], which is cheap enough for listings,
/// this compares the name with the company's groups, ignoring accents and punctuation.
pub fn is_name_allowed<R: Rows>(rows: &R, name: &str) -> Result<bool, R::Error> {
    let alike = find_groups(rows, name, &[], MAX_PAGE)?.items;
    let is_taken =
        alike.iter().any(|(_, group)| names::words(group.attributes.text(Attribute::Name)).eq(names::words(name)));
    Ok(!is_taken && !is_reserved(rows, name)?)
}

fn get<R: Rows, T: Field>(rows: &R, table: Table, key: &[u8]) -> Result<Option<T>, R::Error> {
    Ok(rows.get(table, key)?.map(|row| expect_intact(decode(&row), table)))
}

/// Returns a filtered page of a table. The cluster-wide limits on groups and emoji bound the number of rows scanned.
fn list<R: Rows, T: Field, Item>(
    rows: &R,
    table: Table,
    from: &[u8],
    limit: usize,
    filter: impl Fn(&T) -> Result<bool, R::Error>,
    item: impl Fn(&[u8], T) -> Item,
) -> Result<Listing<Item>, R::Error> {
    // `filter` may read rows itself, so it runs after the scan.
    let mut all = Vec::new();
    rows.scan(table, from, &keys::end_of(&[]), false, &mut |key, row| {
        all.push((key.to_vec(), expect_intact(decode::<T>(row), table)));
        true
    })?;
    let mut items = Vec::new();
    for (key, row) in all {
        if filter(&row)? {
            if items.len() == limit {
                return Ok(Listing { items, more: true });
            }
            items.push(item(&key, row));
        }
    }
    Ok(Listing { items, more: false })
}
