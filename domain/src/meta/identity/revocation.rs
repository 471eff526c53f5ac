//! Revokes tokens, and finds out when a user's tokens are valid again and which single tokens were revoked.

use std::sync::Arc;

use super::push;
use crate::audit_log::head::Head;
use crate::base::ids::{PersonId, RequestId, ShardId, TokenHash};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Body;
use crate::dedup::DedupRow;
use crate::level::{UNKNOWN_USERS_REVOKED, UNLIMITED_REVOCATIONS};
use crate::limits::{MAX_REVOKED_TOKENS, REVOKE_COOLDOWN_S, REVOKED_TOKEN_GRACE_S, REVOKED_TOKEN_LIFE_S};
use crate::lookup::leaf::{Leaf, at_time};
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::rows::clock::at_most_trusted;
use crate::meta::rows::encoding::{encode_epoch, encode_token, token_key};
use crate::meta::rows::users::is_protected;
use crate::meta::rows::{approvals, users};
use crate::meta::view::MetaView;
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of expired revocations that one new revocation purges. It keeps each command short, while still
/// purging faster than revocations are added.
const PURGE_BATCH: usize = 16;

/// Records a token as revoked until it expires, and purges some expired revocations.
pub(in crate::meta) fn revoke_token(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    token: &str,
    expires_s: i64,
    time_us: i64,
    level: u64,
) -> Checked {
    if token.is_empty() {
        return Ok(Err(Refusal::InvalidContent));
    }
    let now_s = time_us.div_euclid(1_000_000);
    let expires_s = match expires_s {
        0 => now_s + REVOKED_TOKEN_LIFE_S,
        given => given,
    };
    let trusted_now_s = at_most_trusted(stage, time_us)?.div_euclid(1_000_000);
    let expired = due_for_purge(view, trusted_now_s, level);
    let is_full = level < UNLIMITED_REVOCATIONS && view.tokens.len() >= MAX_REVOKED_TOKENS;
    if is_full && expired.is_empty() && !view.tokens.contains_key(token) {
        return Ok(Err(Refusal::TooMany));
    }
    for token in expired {
        stage.put(Table::Revoked, &token_key(&token), None);
        view.tokens.remove(&token);
    }
    let expires_s = view.tokens.expiry_of(token).map_or(expires_s, |known| expires_s.max(known));
    stage.put(Table::Revoked, &token_key(token), Some(encode_token(token, expires_s)));
    view.tokens.insert(token, expires_s, view.revision + 1);
    if let Ok(credential) = token.parse() {
        push::remove_for_browser(stage, credential)?;
    }
    Ok(Ok(()))
}

/// Chooses the expired revocations that a command purges. Replicas of all releases must choose the same ones.
fn due_for_purge(view: &MetaView, now_s: i64, level: u64) -> Vec<Arc<str>> {
    let expired = view.tokens.expired_before(now_s.saturating_sub(REVOKED_TOKEN_GRACE_S));
    if level >= UNLIMITED_REVOCATIONS {
        return expired.take(PURGE_BATCH).cloned().collect();
    }
    // Earlier levels purge in the order of the ids.
    let mut expired: Vec<_> = expired.collect();
    if expired.len() > PURGE_BATCH {
        expired.select_nth_unstable(PURGE_BATCH);
        expired.truncate(PURGE_BATCH);
    }
    expired.sort_unstable();
    expired.into_iter().cloned().collect()
}

/// Revokes a user's tokens that were issued before `not_before_s`, where 0 means all so far. Also removes their push
/// subscriptions.
pub(in crate::meta) fn revoke(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    person: PersonId,
    not_before_s: i64,
    time_us: i64,
) -> Result<Result<(), Refusal>, ReadFailed> {
    if stage.get(Table::Person, person.as_bytes())?.is_none() {
        return Ok(Err(Refusal::PersonUnknown));
    }
    raise_cutoff(stage, view, person, not_before_s, time_us);
    push::remove_all(stage, person)?;
    Ok(Ok(()))
}

fn raise_cutoff(stage: &mut Stage<'_>, view: &mut MetaView, person: PersonId, not_before_s: i64, time_us: i64) {
    let not_before_s = match not_before_s {
        0 => time_us.div_euclid(1_000_000) + 1,
        given => given,
    };
    let mut epoch = view.epoch_of(person);
    epoch.epoch += 1;
    epoch.not_before_s = epoch.not_before_s.max(not_before_s);
    stage.put(Table::Epoch, person.as_bytes(), Some(encode_epoch(epoch)));
    view.people.insert(person, epoch, view.revision + 1);
}

/// Raises a user's epoch after a change of role, zone or owner. Their sessions restart, but their tokens stay valid.
pub(super) fn restart_sessions(stage: &mut Stage<'_>, view: &mut MetaView, person: PersonId) {
    let mut epoch = view.epoch_of(person);
    epoch.epoch += 1;
    stage.put(Table::Epoch, person.as_bytes(), Some(encode_epoch(epoch)));
    view.people.insert(person, epoch, view.revision + 1);
}

/// Whether all of a user's tokens were revoked within the last day.
pub(super) fn was_revoked_recently(cx: &Cx<'_, '_>, person: PersonId) -> bool {
    cx.view.epoch_of(person).not_before_s > cx.time_us.div_euclid(1_000_000) - REVOKE_COOLDOWN_S
}

/// Revokes all of a user's tokens. For another approver, this works once a day, and a repeat creates an approval
/// request. Otherwise a single operator could keep the approver locked out.
///
/// Routers apply the cutoff of [`PersonId::SYSTEM`] to all users, including those who have no account yet.
pub(in crate::meta) fn revoke_all_tokens(cx: &mut Cx<'_, '_>, person: PersonId, not_before_s: i64) -> Checked {
    if person == PersonId::SYSTEM && cx.actor == person && cx.level >= UNKNOWN_USERS_REVOKED {
        raise_cutoff(cx.stage, cx.view, person, not_before_s, cx.time_us);
        return Ok(Ok(()));
    }
    if was_revoked_recently(cx, person) && is_protected(cx, person)? {
        return match approvals::submit(cx, ApprovalAction::EndTokens(person))? {
            // The same request is already pending.
            Err(Refusal::SecondPerson) => Ok(Ok(())),
            result => Ok(result),
        };
    }
    revoke(cx.stage, cx.view, person, not_before_s, cx.time_us)
}

/// Checks that the actor may revoke a single token or session by its id. Another approver's tokens can only be revoked
/// all at once.
pub(in crate::meta) fn check_can_revoke(cx: &Cx<'_, '_>, token: &str) -> Checked {
    let holder = match token.parse() {
        Ok(id) => users::credential(cx.stage, id)?.map(|found| found.person),
        Err(_) => None,
    };
    let protected = holder.map(|holder| is_protected(cx, holder)).transpose()?.unwrap_or(false);
    Ok(if protected { Err(Refusal::IsOperator) } else { Ok(()) })
}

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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stage::WarmState;
    use crate::store::dyn_rows::{DynRows, ErrorTrap};
    use crate::store::rows::MemRows;

    const NOW_S: i64 = 1_700_000_000;

    fn revoke_at_level(view: &mut MetaView, token: &str, level: u64) -> Result<(), Refusal> {
        let (rows, mut warm) = (MemRows::default(), WarmState::new(Head::default(), Vec::new(), 0, 0));
        let guard = ErrorTrap::new(&rows);
        let mut stage = Stage::new(ShardId::META, DynRows::new(&guard), &mut warm, 1);
        let result = revoke_token(&mut stage, view, token, NOW_S + 60, NOW_S * 1_000_000, level);
        let Ok(result) = guard.release(result);
        result
    }

    // Promise revoked-within-a-second.
    #[test]
    fn number_of_revoked_tokens_is_limited_only_below_level_4() {
        let mut view = MetaView::default();
        (0..MAX_REVOKED_TOKENS).for_each(|number| view.tokens.load(&number.to_string(), NOW_S, 0));
        assert_eq!(revoke_at_level(&mut view, "new", 3), Err(Refusal::TooMany));
        assert_eq!(revoke_at_level(&mut view, "7", 3), Ok(()), "it is revoked already");
        assert_eq!(revoke_at_level(&mut view, "new", 4), Ok(()));
        assert!(view.is_revoked("new") && view.tokens.len() == MAX_REVOKED_TOKENS + 1);
    }

    // Promise rolling-upgrades.
    #[test]
    fn purge_takes_lowest_ids_below_level_4_and_then_oldest_expiries() {
        for (level, left) in [(3, "16"), (4, "00")] {
            let mut view = MetaView::default();
            let last_expired_s = NOW_S - REVOKED_TOKEN_GRACE_S - 1;
            (0..=16).for_each(|number| view.tokens.load(&format!("{number:02}"), last_expired_s - number, 0));
            view.tokens.load("in grace", last_expired_s + 1, 0);
            assert_eq!(revoke_at_level(&mut view, "new", level), Ok(()));
            assert!(view.is_revoked(left) && view.tokens.len() == 3, "level {level}: {:?}", view.tokens);
            assert_eq!(revoke_at_level(&mut view, "new", level), Ok(()));
            assert!(view.is_revoked("in grace") && view.tokens.len() == 2);
        }
    }

    #[test]
    fn extended_revocation_is_not_purged_at_its_first_expiry() {
        let mut view = MetaView::default();
        view.tokens.insert("token", 1, 1);
        view.tokens.insert("token", NOW_S, 2);
        assert_eq!(revoke_at_level(&mut view, "other", 4), Ok(()));
        assert!(view.is_revoked("token"));
    }
}
