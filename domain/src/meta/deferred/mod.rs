//! Commands for `meta` that an office takes while it is cut off: revocations, and the sessions of browsers that sign
//! in. They wait in the office's first shard, are in force there meanwhile, and are passed on at rejoin under their own
//! request ids.

mod rows;
#[cfg(test)]
mod tests;
mod trial;

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

pub use rows::{Deferred, DeferredHead, all, head};
pub(crate) use rows::{key, read_content};
pub use trial::{Trial, dry_run, is_deferrable, trial};

use super::accounts::{AccountAction, Attribute, Credential, CredentialKind, credentials_of};
use super::command::MetaAction;
use super::read::person;
use super::view::PersonEpoch;
use crate::base::ids::{CredentialId, PersonId, RequestId};
use crate::store::rows::Rows;

/// Commands that wait in one shard. Routers are told all revocations among them in one message.
pub const MAX_DEFERRED: u64 = 8_192;

/// What the commands that wait have revoked.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Revocations {
    /// Tokens, by their ids.
    pub tokens: Vec<String>,
    /// People. The epoch of one who is cut off is [`LOCKED_OUT`].
    pub people: BTreeMap<PersonId, PersonEpoch>,
}

/// An epoch that no session has.
pub const LOCKED_OUT: u64 = u64::MAX;

impl Revocations {
    /// Gathers them from commands in the order in which they were taken.
    pub fn of(waiting: &[Deferred]) -> Self {
        let mut revoked = Self::default();
        for deferred in waiting {
            let (person, is_cut) = match &deferred.action {
                MetaAction::RevokeToken { token, .. } => {
                    revoked.tokens.push(token.clone());
                    continue;
                }
                MetaAction::Account(AccountAction::EndCredential(id)) => {
                    revoked.tokens.push(id.to_string());
                    continue;
                }
                MetaAction::RevokePerson { person, .. } => (*person, false),
                MetaAction::Account(AccountAction::ChangeAccount { person, .. }) => (*person, true),
                _ => continue,
            };
            let known = revoked.people.entry(person).or_default();
            known.epoch = if is_cut { LOCKED_OUT } else { known.epoch.max(deferred.epoch).saturating_add(1) };
            known.not_before_s = deferred.time_us.div_euclid(1_000_000) + 1;
        }
        revoked
    }
}

impl Deferred {
    /// The browser's session that it begins, if it does.
    pub fn session(&self) -> Option<(CredentialId, Credential)> {
        let MetaAction::Account(AccountAction::MakeCredential { id, kind, person, attributes, data }) = &self.action
        else {
            return None;
        };
        let (kind, person, attributes, data) = (*kind, *person, attributes.clone(), data.clone());
        Some((*id, Credential { kind, person, created_us: self.time_us, attributes, data }))
    }

    /// Whether a session was begun by what is still good, as `meta`'s rows have it. Meanwhile another office may have
    /// ended the person's tokens, or the password or passkey by which the browser came in.
    pub fn still_stands<R: Rows>(&self, meta: &R) -> Result<bool, R::Error> {
        Ok(self.standing == standing(meta, self.holder.unwrap_or(self.actor))?)
    }
}

/// A fingerprint of a person's last revocation, and of the passwords and passkeys by which they sign in.
fn standing<R: Rows>(meta: &R, holder: PersonId) -> Result<u64, R::Error> {
    let mut hash = Sha256::new();
    if let Some(known) = person(meta, holder)? {
        hash.update(known.epoch.not_before_s.to_be_bytes());
        hash.update([u8::from(known.account.attributes.has(Attribute::Inactive))]);
    }
    let mut credentials = credentials_of(meta, holder)?;
    // The use of a passkey moves it to the end of the list.
    credentials.sort_by_key(|(id, _)| *id);
    for (id, credential) in credentials {
        if matches!(credential.kind, CredentialKind::Password | CredentialKind::Passkey) {
            hash.update(id.as_bytes());
            hash.update(credential.created_us.to_be_bytes());
        }
    }
    Ok(u64::from_be_bytes(*hash.finalize().first_chunk().expect("a hash has 32 bytes")))
}

/// The request by which a shard notes, once for each cut, that somebody who was revoked has spoken in it.
pub fn spoke_request(since_us: i64, person: PersonId) -> RequestId {
    let hash = Sha256::new().chain_update(b"hansard revoked person spoke").chain_update(since_us.to_be_bytes());
    let hash = hash.chain_update(person.as_bytes()).finalize();
    RequestId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
}
