//! Revocations: when a user's tokens are valid again, and which single tokens were revoked.

use super::accounts::AccountAction;
use super::command::MetaAction;
use crate::audit_log::head::Head;
use crate::base::ids::{PersonId, RequestId, ShardId, TokenHash};
use crate::crypto::envelope::Body;
use crate::dedup::DedupRow;
use crate::lookup::leaf::{Leaf, at_time};
use crate::proposal::outcome::Outcome;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the `not_before_s` for a [`MetaAction::RevokePerson`] request.
///
/// It is normally 0, which revokes tokens up to the second of the entry's timestamp. But timestamps only serve for
/// ordering: if a clock was once ahead, the audit log's time is still ahead, and would revoke tokens that are yet to be
/// issued. In that case the wall clock time is used. A retry gets the value of its first attempt, so that it is
/// recognised as the same request.
pub fn not_before<R: Rows>(rows: &R, actor: PersonId, request: RequestId, now_us: i64) -> Result<i64, R::Error> {
    let Some(head) = rows.get(Table::Head, keys::SINGLE)? else { return Ok(0) };
    let head = expect_intact(Head::decode(&head), Table::Head);
    Ok(match committed_not_before(rows, head.size, actor, request)? {
        Some(first) => first,
        None if head.last_us > now_us => now_us.div_euclid(1_000_000) + 1,
        None => 0,
    })
}

/// Returns the `not_before_s` of this request if it was already committed as a `RevokePerson`.
fn committed_not_before<R: Rows>(
    rows: &R,
    size: u64,
    actor: PersonId,
    request: RequestId,
) -> Result<Option<i64>, R::Error> {
    let key = keys::dedup(&keys::pair(actor.as_bytes(), actor.as_bytes()), request);
    let Some(row) = rows.get(Table::Dedup, &key)? else { return Ok(None) };
    let Outcome::Committed { time_us, .. } = expect_intact(DedupRow::decode(&row), Table::Dedup).outcome else {
        return Ok(None);
    };
    let Some(Leaf { header, body: Body::Kept { content, .. } }) = at_time(rows, ShardId::META, size, time_us)? else {
        return Ok(None);
    };
    Ok(match MetaAction::from_content(header.kind, &content.open()) {
        Ok(MetaAction::RevokePerson { not_before_s, .. }) => Some(not_before_s),
        _ => None,
    })
}

/// Returns the token whose scheduled messages an action stops. Signing out of a browser stops none.
pub fn revoked_token(request: RequestId, action: &MetaAction) -> Option<TokenHash> {
    match action {
        MetaAction::RevokeToken { token, .. } => Some(TokenHash::of(token)),
        MetaAction::Account(AccountAction::EndCredential(id)) if !request.is_sign_out() => {
            Some(TokenHash::of(&id.to_string()))
        }
        _ => None,
    }
}

/// Whether a token was revoked at feature level 4 or later. The mark outlasts the token, as its scheduled messages do.
pub fn was_revoked<R: Rows>(rows: &R, token: TokenHash) -> Result<bool, R::Error> {
    Ok(rows.get(Table::EverRevoked, token.as_bytes())?.is_some())
}
