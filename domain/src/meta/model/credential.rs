//! Credentials, their ids and their rows.

use bytes::Bytes;
use sha2::{Digest, Sha256};

use super::account::{VERSION, plaintext, put_attributes, take_attributes};
use super::attributes::{Attribute, Attributes};
use super::encoding::read_row;
use crate::base::ids::{CredentialId, PersonId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{MAX_CREDENTIALS, MAX_DATA_BYTES};

/// The issuer of invited users and bots. It cannot collide with an identity provider's issuer, because it is not a URL.
pub const OWN_ISSUER: &str = "hansard";

/// The subject of the company directory's own account at [`OWN_ISSUER`]. Operators release a blocked mass deactivation
/// through this account, and the audit log attributes LDAP changes to it.
pub const DIRECTORY_SUBJECT: &str = "directory by LDAP";

/// The kind of a credential. The numbers match `hansard.v1.CredentialKind`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum CredentialKind {
    /// A signed-in browser session.
    Browser = 1,
    /// An API token of a user or a bot.
    Token = 2,
    Password = 3,
    Passkey = 4,
    /// An invitation that has not been accepted yet.
    Invitation = 5,
    /// The secret of an authenticator app, and the hashes of the recovery codes.
    Totp = 6,
    /// The cluster's own secret, from which routers derive the keys of files. It belongs to no user, and is never
    /// listed.
    UploadSecret = 7,
}

impl CredentialKind {
    pub const fn from_number(number: u8) -> Option<Self> {
        Some(match number {
            1 => Self::Browser,
            2 => Self::Token,
            3 => Self::Password,
            4 => Self::Passkey,
            5 => Self::Invitation,
            6 => Self::Totp,
            7 => Self::UploadSecret,
            _ => return None,
        })
    }

    /// Whether the user proves their identity with this credential when they sign in.
    pub const fn is_sign_in_method(self) -> bool {
        matches!(self, Self::Password | Self::Passkey | Self::Totp)
    }

    /// Whether this is a bearer credential, whose secret is sufficient to sign in.
    pub const fn is_bearer(self) -> bool {
        matches!(self, Self::Browser | Self::Token | Self::Invitation)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Credential {
    pub kind: CredentialKind,
    /// The user whom the credential signs in. For an invitation, the inviter.
    pub person: PersonId,
    /// The creation time, in microseconds UTC.
    pub created_us: i64,
    pub attributes: Attributes,
    /// A password hash, a passkey or a shared secret. It is left out of the audit log.
    pub data: Bytes,
}

impl Credential {
    /// Returns the expiry time in Unix seconds, or `i64::MAX` if the credential never expires.
    pub fn expires_s(&self) -> i64 {
        self.attributes.number(Attribute::ExpiresS).unwrap_or(i64::MAX)
    }
}

pub fn id_of_hash(hash: &[u8; 32]) -> CredentialId {
    CredentialId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
}

/// Returns the id of a user's password. Each user has at most one password.
pub fn password_id(person: PersonId) -> CredentialId {
    id_of_hash(&digest(b"hansard password", person.as_bytes()))
}

/// Returns the id of a user's second factor. Each user has at most one.
pub fn totp_id(person: PersonId) -> CredentialId {
    id_of_hash(&digest(b"hansard totp", person.as_bytes()))
}

/// The id of the credential of kind [`CredentialKind::UploadSecret`].
pub const UPLOAD_SECRET_ID: CredentialId = CredentialId::from_bytes(*b"hansard uploads.");

/// Derives a passkey's credential id from the id that its authenticator assigned.
pub fn passkey_id(raw: &[u8]) -> CredentialId {
    id_of_hash(&digest(b"hansard passkey", raw))
}

fn digest(domain: &[u8], input: &[u8]) -> [u8; 32] {
    let mut hash = Sha256::new();
    hash.update([domain.len() as u8]);
    hash.update(domain);
    hash.update(input);
    hash.finalize().into()
}

impl Credential {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.kind as u8];
        out.put_array(self.person.as_bytes());
        out.put_i64(self.created_us);
        put_attributes(&self.attributes, &mut out);
        Envelope::clear(self.data.clone()).encode(&mut out);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read_row(bytes, "credential row", VERSION, |r| {
            let kind = CredentialKind::from_number(r.u8()?).ok_or(r.malformed())?;
            let (person, created_us) = (PersonId::from_bytes(r.array()?), r.i64()?);
            let attributes = take_attributes(r)?;
            let data = plaintext(Envelope::decode_bounded(r, MAX_DATA_BYTES)?).ok_or(r.malformed())?;
            Ok(Self { kind, person, created_us, attributes, data })
        })
    }
}

/// The id, kind and expiry time (in Unix seconds) of each of a user's credentials.
pub(in crate::meta) type Keyring = Vec<(CredentialId, CredentialKind, i64)>;

pub(in crate::meta) fn encode_keyring(keyring: &Keyring) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_varint(keyring.len() as u64);
    for (id, kind, expires_s) in keyring {
        out.put_array(id.as_bytes());
        out.put_u8(*kind as u8);
        out.put_i64(*expires_s);
    }
    out
}

pub(in crate::meta) fn decode_keyring(bytes: &[u8]) -> Result<Keyring, CodecError> {
    read_row(bytes, "keyring row", VERSION, |r| {
        let count = r.count(MAX_CREDENTIALS)?;
        let read_entry = |r: &mut Reader<'_>| {
            let id = CredentialId::from_bytes(r.array()?);
            Ok((id, CredentialKind::from_number(r.u8()?).ok_or(r.malformed())?, r.i64()?))
        };
        (0..count).map(|_| read_entry(r)).collect()
    })
}
