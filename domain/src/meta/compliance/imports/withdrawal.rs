//! The approval to withdraw an import. The shards' leaders then remove its history on an operator's request.

use super::{Import, put, stored};
use crate::base::refusal::Refusal;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::store::rows::{Rows, Table, expect_intact};

fn key_of(number: u64) -> [u8; 17] {
    key(row_kind::WITHDRAWN_IMPORT, &u128::from(number).to_be_bytes())
}

/// Returns when the withdrawal of an import was approved, in microseconds UTC.
pub fn withdrawn_us<R: Rows>(rows: &R, number: u64) -> Result<Option<i64>, R::Error> {
    Ok(rows.get(Table::Keeping, &key_of(number))?.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

pub(in crate::meta::compliance) fn check_withdrawal(cx: &Cx<'_, '_>, number: u64) -> Checked {
    Ok(match stored(cx.stage, number)? {
        None => Err(Refusal::ImportUnknown),
        Some(import) if import.approved_by.is_none() => Err(Refusal::ImportNotApproved),
        Some(_) if cx.stage.get(Table::Keeping, &key_of(number))?.is_some() => Err(Refusal::NothingToChange),
        Some(_) => Ok(()),
    })
}

/// Applies the approval, which also ends the import if it is still running.
pub(in crate::meta::compliance) fn withdraw(cx: &mut Cx<'_, '_>, number: u64) -> Checked {
    let Some(import) = stored(cx.stage, number)? else { return Ok(Err(Refusal::ImportUnknown)) };
    if import.ended_us == 0 {
        put(cx.stage, number, &Import { ended_us: cx.time_us, cancelled: true, ..import });
    }
    if cx.stage.get(Table::Keeping, &key_of(number))?.is_none() {
        cx.stage.put(Table::Keeping, &key_of(number), Some(encode(&cx.time_us)));
    }
    Ok(Ok(()))
}
