//! What is known about the recipients of invitations: who invited them, and whether their reset links are void.

use crate::base::ids::PersonId;
use crate::level::WITHDRAWN_ACCESS;
use crate::meta::context::Cx;
use crate::meta::model::attributes::Attribute;
use crate::meta::model::credential::Credential;
use crate::meta::model::encoding::{decode, encode};
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::meta::rows::bots::{linked, linked_in_stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the users whose accounts were created from this user's invitations, since feature level 5.
pub fn invited_by<R: Rows>(rows: &R, inviter: PersonId) -> Result<Vec<PersonId>, R::Error> {
    Ok(linked(rows, row_kind::INVITED, inviter)?.into_iter().collect())
}

/// Like [`invited_by`], including uncommitted changes.
pub(super) fn invited_in_stage(cx: &Cx<'_, '_>, inviter: PersonId) -> Result<Vec<PersonId>, ReadFailed> {
    Ok(linked_in_stage(cx.stage, row_kind::INVITED, inviter)?.into_iter().collect())
}

pub(super) fn record_inviter(cx: &mut Cx<'_, '_>, inviter: PersonId, person: PersonId) {
    if cx.level >= WITHDRAWN_ACCESS {
        let pair = [&key(row_kind::INVITED, inviter.as_bytes())[..], &person.as_bytes()[..]].concat();
        cx.stage.put(Table::Keeping, &pair, Some(encode(&true)));
    }
}

/// Voids all existing reset links to an account. They are stored with their issuers, so they cannot be listed here.
pub(super) fn void_links(cx: &mut Cx<'_, '_>, person: PersonId) {
    cx.stage.put(Table::Keeping, &key(row_kind::DEACTIVATED, person.as_bytes()), Some(encode(&cx.time_us)));
}

/// Voids the links of a user whose deactivation did not, because it preceded feature level 5.
pub(super) fn void_earlier_links(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    if cx.stage.get(Table::Keeping, &key(row_kind::DEACTIVATED, person.as_bytes()))?.is_none() {
        void_links(cx, person);
    }
    Ok(())
}

/// Whether a credential is a link to an account that was deactivated after the link was issued, or whose inviter was.
pub(super) fn is_void<V: AsRef<[u8]>, E>(
    link: &Credential,
    get: impl Fn(Table, &[u8]) -> Result<Option<V>, E>,
) -> Result<bool, E> {
    for person in [Attribute::Guest, Attribute::InvitedBy].into_iter().filter_map(|it| link.attributes.id(it)) {
        let row = get(Table::Keeping, &key(row_kind::DEACTIVATED, person.as_bytes()))?;
        if row.is_some_and(|row| link.created_us <= expect_intact(decode::<i64>(row.as_ref()), Table::Keeping)) {
            return Ok(true);
        }
    }
    Ok(false)
}
