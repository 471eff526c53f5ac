//! The effect of deferred commands on the tokens and credentials of an isolated office.

use sha2::{Digest, Sha256};

use super::rows::Deferred;
use crate::base::ids::{CredentialId, PersonId, RequestId};
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::identity::read::{credentials_of, person};
use crate::meta::model::attributes::Attribute;
use crate::meta::model::credential::Credential;
use crate::meta::view::PersonEpoch;
use crate::store::rows::Rows;

/// The token or user that a deferred command revokes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Subject {
    Token(String),
    Person(PersonId),
}

/// The epoch of a user whom an isolated office has suspended. No session has it, so all their sessions are rejected.
pub const LOCKED_OUT: u64 = u64::MAX;

impl Deferred {
    pub(super) fn subject(&self) -> Option<Subject> {
        match &self.action {
            MetaAction::RevokeToken { token, .. } => Some(Subject::Token(token.clone())),
            MetaAction::Account(AccountAction::EndCredential(id)) => Some(Subject::Token(id.to_string())),
            MetaAction::RevokePerson { person, .. }
            | MetaAction::Account(AccountAction::ChangeAccount { person, .. }) => Some(Subject::Person(*person)),
            _ => None,
        }
    }

    /// Returns the epoch that the command gives its subject, after earlier commands have given it `before`.
    pub(super) fn epoch_after(&self, before: PersonEpoch) -> PersonEpoch {
        let epoch = match self.action {
            MetaAction::RevokePerson { .. } => before.epoch.max(self.epoch).saturating_add(1),
            MetaAction::Account(AccountAction::ChangeAccount { .. }) => LOCKED_OUT,
            _ => return before,
        };
        PersonEpoch { epoch, not_before_s: self.time_us.div_euclid(1_000_000) + 1 }
    }

    /// Returns the browser session that the command creates, if any.
    pub fn session(&self) -> Option<(CredentialId, Credential)> {
        let MetaAction::Account(AccountAction::MakeCredential { id, kind, person, attributes, data }) = &self.action
        else {
            return None;
        };
        let (kind, person, attributes, data) = (*kind, *person, attributes.clone(), data.clone());
        Some((*id, Credential { kind, person, created_us: self.time_us, attributes, data }))
    }

    /// Whether the sign-in behind a deferred session is still valid according to `meta`'s rows. During the partition,
    /// another office may have revoked the user's tokens, password or passkey.
    pub fn is_sign_in_valid<R: Rows>(&self, meta: &R) -> Result<bool, R::Error> {
        Ok(self.fingerprint == credentials_fingerprint(meta, self.holder.unwrap_or(self.actor))?)
    }
}

/// Returns a fingerprint of a user's last revocation, and of their passwords and passkeys.
pub(super) fn credentials_fingerprint<R: Rows>(meta: &R, holder: PersonId) -> Result<u64, R::Error> {
    let mut hash = Sha256::new();
    if let Some(known) = person(meta, holder)? {
        hash.update(known.epoch.not_before_s.to_be_bytes());
        hash.update([u8::from(known.account.attributes.has(Attribute::Inactive))]);
    }
    let mut credentials = credentials_of(meta, holder)?;
    // Sort by id, because using a passkey moves it to the end of the list.
    credentials.sort_by_key(|(id, _)| *id);
    for (id, credential) in credentials {
        if credential.kind.is_sign_in_method() {
            hash.update(id.as_bytes());
            hash.update(credential.created_us.to_be_bytes());
        }
    }
    Ok(u64::from_be_bytes(*hash.finalize().first_chunk().expect("a hash has 32 bytes")))
}

/// Derives the request id with which a shard records, once per partition, that a revoked user wrote during it.
pub fn revoked_activity_request(since_us: i64, person: PersonId) -> RequestId {
    let hash = Sha256::new().chain_update(b"hansard revoked person spoke").chain_update(since_us.to_be_bytes());
    let hash = hash.chain_update(person.as_bytes()).finalize();
    RequestId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
}
