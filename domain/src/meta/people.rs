//! The enrolment of users and the revocation of their tokens.

use super::accounts::audit::at_most_trusted;
use super::accounts::{Checked, push};
use super::outcome::MetaOutcome;
use super::rows::{decode_subject, encode_epoch, encode_person, encode_subject, encode_token, subject_key, token_key};
use super::view::MetaView;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::limits::{MAX_REVOKED_TOKENS, REVOKED_TOKEN_GRACE_S, REVOKED_TOKEN_LIFE_S};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// The maximum number of expired revocations that one new revocation purges. It keeps each command short, while still
/// purging faster than revocations are added.
const PURGE_BATCH: usize = 16;

/// Returns the user id of an issuer's subject, if it is enrolled.
pub(super) fn enrolled(stage: &Stage<'_>, issuer: &str, subject: &str) -> Result<Option<PersonId>, ReadFailed> {
    let row = stage.get(Table::Subject, &subject_key(issuer, subject))?;
    Ok(row.map(|row| expect_intact(decode_subject(&row), Table::Subject)))
}

pub(super) fn enrolled_outcome(view: &MetaView, person: PersonId, repeated: bool) -> MetaOutcome {
    let epoch = view.epoch_of(person);
    MetaOutcome::Enrolled { person, epoch: epoch.epoch, not_before_s: epoch.not_before_s, repeated }
}

/// Assigns an id to a subject that has none.
pub(super) fn enroll(
    stage: &mut Stage<'_>,
    person: PersonId,
    issuer: &str,
    subject: &str,
) -> Result<Result<(), Refusal>, ReadFailed> {
    if person == PersonId::SYSTEM || issuer.is_empty() || subject.is_empty() {
        return Ok(Err(Refusal::InvalidContent));
    }
    if stage.get(Table::Person, person.as_bytes())?.is_some() {
        return Ok(Err(Refusal::InvalidAction));
    }
    stage.put(Table::Person, person.as_bytes(), Some(encode_person(issuer, subject)));
    stage.put(Table::Subject, &subject_key(issuer, subject), Some(encode_subject(person)));
    Ok(Ok(()))
}

/// Records a token as revoked until it expires, and purges some expired revocations.
pub(super) fn revoke_token(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    token: &str,
    expires_s: i64,
    time_us: i64,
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
    let is_expired = |expires_s: &i64| expires_s.saturating_add(REVOKED_TOKEN_GRACE_S) < trusted_now_s;
    let expired: Vec<_> =
        view.tokens.iter().filter(|(_, e)| is_expired(e)).map(|(t, _)| t.clone()).take(PURGE_BATCH).collect();
    if expired.is_empty() && view.tokens.len() >= MAX_REVOKED_TOKENS && !view.tokens.contains_key(token) {
        return Ok(Err(Refusal::TooMany));
    }
    for token in expired {
        stage.put(Table::Revoked, &token_key(&token), None);
        view.tokens.remove(&token);
    }
    let expires_s = view.tokens.get(token).map_or(expires_s, |known| expires_s.max(*known));
    stage.put(Table::Revoked, &token_key(token), Some(encode_token(token, expires_s)));
    view.tokens.insert(token.to_owned(), expires_s);
    if let Ok(credential) = token.parse() {
        push::remove_for_browser(stage, credential)?;
    }
    Ok(Ok(()))
}

/// Revokes all of a user's tokens.
pub(super) fn revoke(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    person: PersonId,
    not_before_s: i64,
    time_us: i64,
) -> Result<Result<(), Refusal>, ReadFailed> {
    if stage.get(Table::Person, person.as_bytes())?.is_none() {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let not_before_s = match not_before_s {
        0 => time_us.div_euclid(1_000_000) + 1,
        given => given,
    };
    let mut epoch = view.epoch_of(person);
    epoch.epoch += 1;
    epoch.not_before_s = epoch.not_before_s.max(not_before_s);
    stage.put(Table::Epoch, person.as_bytes(), Some(encode_epoch(epoch)));
    view.people.insert(person, epoch);
    push::remove_all(stage, person)?;
    Ok(Ok(()))
}

/// Raises a user's epoch after a role change. Their sessions restart, but their tokens stay valid.
pub(super) fn restart_sessions(stage: &mut Stage<'_>, view: &mut MetaView, person: PersonId) {
    let mut epoch = view.epoch_of(person);
    epoch.epoch += 1;
    stage.put(Table::Epoch, person.as_bytes(), Some(encode_epoch(epoch)));
    view.people.insert(person, epoch);
}

/// Links a subject to this user, replacing any previous link.
pub(super) fn link(stage: &mut Stage<'_>, person: PersonId, issuer: &str, subject: &str) {
    stage.put(Table::Subject, &subject_key(issuer, subject), Some(encode_subject(person)));
}
