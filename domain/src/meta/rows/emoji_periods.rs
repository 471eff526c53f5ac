//! Records when each emoji picture was available. Any message or reaction of that period can have used it. The rows
//! outlive erasure, so they contain only a hash and two times.

use std::ops::RangeInclusive;

use sha2::{Digest, Sha256};

use super::audit_keys;
use super::audit_keys::row_kind;
use super::encoding::get;
use crate::base::ids::PersonId;
use crate::level::GOVERNED_CONTENT;
use crate::meta::context::Cx;
use crate::meta::model::encoding::{decode, encode};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

/// An emoji's creator, its name, and the SHA-256 of its picture in hex.
type Emoji<'a> = (PersonId, &'a str, &'a str);

fn key((creator, name, digest): Emoji<'_>) -> [u8; 17] {
    let hash: [u8; 32] = Sha256::digest(format!("{creator} {name} {digest}")).into();
    audit_keys::key(row_kind::EMOJI_PERIOD, &std::array::from_fn(|at| hash[at]))
}

pub(in crate::meta) fn record_emoji(cx: &mut Cx<'_, '_>, emoji: Emoji<'_>, is_added: bool) -> Result<(), ReadFailed> {
    if cx.level >= GOVERNED_CONTENT {
        let (key, now_us) = (key(emoji), cx.time_us as u64);
        // An emoji of an earlier feature level has no known start.
        let (first_us, last_us) = if is_added { (now_us, i64::MAX as u64) } else { (0, now_us) };
        let first_us = get::<(u64, u64)>(cx.stage, Table::Keeping, &key)?.map_or(first_us, |earlier| earlier.0);
        cx.stage.put(Table::Keeping, &key, Some(encode(&(first_us, last_us))));
    }
    Ok(())
}

/// When an emoji was available, in microseconds UTC. The period ends at `i64::MAX` while it still is. Returns `None` if
/// the emoji has been neither added nor removed since feature level 4.
pub fn emoji_period<R: Rows>(rows: &R, emoji: Emoji<'_>) -> Result<Option<RangeInclusive<i64>>, R::Error> {
    let row =
        rows.get(Table::Keeping, &key(emoji))?.map(|row| expect_intact(decode::<(u64, u64)>(&row), Table::Keeping));
    Ok(row.map(|(first_us, last_us)| first_us as i64..=last_us as i64))
}
