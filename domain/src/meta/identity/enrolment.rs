//! Enrols users, and links the subjects of their tokens to them.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::meta::outcome::MetaOutcome;
use crate::meta::rows::encoding::{decode_subject, encode_person, encode_subject, subject_key};
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Returns the user id of an issuer's subject, if it is enrolled.
pub(in crate::meta) fn enrolled(
    stage: &Stage<'_>,
    issuer: &str,
    subject: &str,
) -> Result<Option<PersonId>, ReadFailed> {
    let row = stage.get(Table::Subject, &subject_key(issuer, subject))?;
    Ok(row.map(|row| expect_intact(decode_subject(&row), Table::Subject)))
}

pub(in crate::meta) fn enrolled_outcome(view: &MetaView, person: PersonId, repeated: bool) -> MetaOutcome {
    let epoch = view.epoch_of(person);
    MetaOutcome::Enrolled { person, epoch: epoch.epoch, not_before_s: epoch.not_before_s, repeated }
}

/// Assigns a user id to an issuer's subject that has none.
pub(in crate::meta) fn enroll(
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

/// Links a subject to this user, replacing any previous link.
pub(super) fn link(stage: &mut Stage<'_>, person: PersonId, issuer: &str, subject: &str) {
    stage.put(Table::Subject, &subject_key(issuer, subject), Some(encode_subject(person)));
}
