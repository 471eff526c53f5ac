//! The attributes of an account, a credential or a group. They are numbered values, so that rows and commands can gain
//! new ones.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};

/// The maximum number of attributes in one set. It exceeds the number of defined attributes.
const MAX_ATTRIBUTES: usize = 64;
const MAX_VALUE_BYTES: usize = 2_048;

/// The encoding of an attribute's value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Form {
    /// UTF-8 of at most this many bytes.
    Text(usize),
    /// The single byte 1. An unset flag has no value.
    Flag,
    /// 64 bits, big-endian.
    Number,
    Id,
    /// Exactly this many bytes.
    Bytes(usize),
}

macro_rules! attributes {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $form:expr;)*) => {
        /// An attribute's key. The numbers are part of the storage format: never change or reuse them.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u16)]
        pub enum Attribute {
            $($(#[$doc])* $name = $number,)*
        }

        impl Attribute {
            /// All attributes, ordered by number.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            const fn form(self) -> Form {
                match self {
                    $(Self::$name => $form,)*
                }
            }
        }
    };
}

attributes! {
    /// A user's full name, or a group's name. Group names are unique, ignoring case.
    Name = 1, Form::Text(256);
    /// The name with which a user signs in. It is unique, ignoring case.
    UserName = 2, Form::Text(256);
    /// The unique id of a user or group in the company's directory. For a browser session, its id at the identity
    /// provider. For a passkey, the id that its authenticator assigned.
    ExternalId = 3, Form::Text(256);
    GivenName = 4, Form::Text(128);
    FamilyName = 5, Form::Text(128);
    /// The user's job title.
    Title = 6, Form::Text(128);
    /// The user's work location.
    Office = 7, Form::Text(128);
    Department = 8, Form::Text(128);
    Email = 9, Form::Text(254);
    /// A time zone's IANA name.
    TimeZone = 10, Form::Text(64);
    /// A language tag, such as "de-DE".
    Locale = 11, Form::Text(35);
    /// The account is deactivated, and all its requests are refused.
    Inactive = 12, Form::Flag;
    Bot = 13, Form::Flag;
    /// A bot's owner.
    Owner = 14, Form::Id;
    /// The user is an operator. On an invitation: the invitee is to become an operator.
    Operator = 15, Form::Flag;
    /// The company's directory manages the account.
    Managed = 16, Form::Flag;
    /// Busy or away, as a `hansard.v1.Availability` number.
    Availability = 17, Form::Number;
    /// When the user's absence ends, in microseconds UTC.
    AbsentUntil = 18, Form::Number;
    /// An out-of-office note, shown to users who are about to write to this user.
    AbsenceNote = 19, Form::Text(256);
    /// An out-of-office reply, sent once to each user who writes.
    AbsenceAnswer = 20, Form::Text(1_024);
    /// The user's zone, as a [`crate::meta::compliance::policy::Zone`] number. Absent for users inside the company.
    Zone = 22, Form::Number;
    /// The user is a records officer.
    Officer = 24, Form::Flag;
    /// Set if the account is synced from LDAP: a keyword for its state in the directory.
    Ldap = 27, Form::Text(16);
    /// When the user last signed in with an operator claim from the identity provider, in Unix seconds. It is negative
    /// once an approval request has revoked the role, and the claim is ignored from then on.
    Claimed = 28, Form::Number;
    /// When the user's absence starts, in microseconds UTC.
    AbsentFrom = 29, Form::Number;
    /// The user's settings for digest e-mails: see [`crate::meta::identity::DigestSettings`].
    Digest = 30, Form::Text(64);
    /// A credential's display name.
    Label = 32, Form::Text(128);
    /// A token's space-separated scopes. Without any, the token may do everything that its user may.
    Scopes = 33, Form::Text(64);
    /// When a credential expires, in Unix seconds.
    ExpiresS = 34, Form::Number;
    /// The SHA-256 of a credential's secret.
    SecretHash = 35, Form::Bytes(32);
    /// The Ed25519 key that signs tokens derived from a browser session.
    PageKey = 36, Form::Bytes(32);
    /// The day on which a credential was last used, in Unix seconds.
    UsedS = 37, Form::Number;
    /// The user whose password an invitation resets.
    Guest = 38, Form::Id;
    /// When the account expires, in microseconds UTC. On an invitation: when the invitee's account will expire.
    Ends = 39, Form::Number;
    /// The reason for which an operator suspended the user. Only an operator can lift the suspension.
    Cut = 65, Form::Text(1_024);
    /// The user's own spam throttle limit: the number of conversations to which they may send the same content within
    /// minutes.
    Reach = 66, Form::Number;
    /// The user into whom this account was merged. A merged account has no data of its own.
    Joined = 67, Form::Id;
    /// When the account's e-mail address was set, in Unix seconds. Absent if that was before feature level 3.
    EmailSince = 70, Form::Number;
    /// The user who set the e-mail address, if not the account's own user. Before feature level 4, it is not recorded
    /// for new accounts.
    EmailBy = 71, Form::Id;
    /// Marks an account that a directory token created and that has never signed in. The value is the key of the only
    /// subject linked to the account.
    Awaited = 72, Form::Bytes(32);
    /// Until when a directory may change users' sign-in names, in microseconds UTC.
    SignInsOpenUntil = 73, Form::Number;
    /// The SHA-256 of the user's avatar.
    Face = 80, Form::Bytes(32);
    /// The user chose the current name.
    NameChosen = 81, Form::Flag;
    /// The name that the account had before the user chose one. It is shown across information barriers.
    AssignedName = 82, Form::Text(256);
    /// The user's status: an emoji and, after a space, an optional text. They are one value, so that they are recorded
    /// and erased together.
    Status = 83, Form::Text(320);
    /// When the user's status ends, in microseconds UTC.
    StatusUntil = 84, Form::Number;
    /// The account only names an author of imported history. It is deactivated, and cannot be changed.
    Imported = 85, Form::Flag;
    /// The bot belongs to an incoming webhook, and can only post. The cluster sets this, and nothing removes it.
    PostOnly = 86, Form::Flag;
    /// The name of a guest's organisation. It is removed if the user becomes an employee.
    Organisation = 87, Form::Text(crate::limits::MAX_ORGANISATION_BYTES);
    /// The user who may extend or end this guest's account.
    Sponsor = 88, Form::Id;
    /// On an account: its inviter, until the invitation is accepted. On a link to an existing account: the inviter, or
    /// the system if the link resets a guest's password.
    InvitedBy = 89, Form::Id;
    /// When an e-mailed link was last requested, in microseconds UTC. A link has it if it was e-mailed.
    LinkRequested = 90, Form::Number;
    /// The user to whom an import has handed this account's history.
    Successor = 91, Form::Id;
    /// The user's id in Slack, by which existing alerts mention them.
    SlackId = 92, Form::Text(128);
}

impl Attribute {
    /// Formats a value for display. Returns `None` for values that must stay secret.
    pub fn display_value(self, value: &[u8]) -> Option<String> {
        match self.form() {
            Form::Bytes(_) => None,
            _ if value.is_empty() => Some("(none)".to_owned()),
            Form::Text(_) => Some(String::from_utf8_lossy(value).into_owned()),
            Form::Flag => Some("yes".to_owned()),
            Form::Number => value.try_into().ok().map(|value| i64::from_be_bytes(value).to_string()),
            Form::Id => PersonId::from_slice(value).ok().map(|id| id.to_string()),
        }
    }

    pub(in crate::meta) fn accepts(self, value: &[u8]) -> bool {
        match self.form() {
            Form::Text(max) => value.len() <= max && std::str::from_utf8(value).is_ok(),
            Form::Flag => value == [1],
            Form::Number => value.len() == 8,
            Form::Id => value.len() == 16,
            Form::Bytes(len) => value.len() == len,
        }
    }
}

/// A map from attributes to values. In a command, an empty value removes the attribute. Rows never contain empty
/// values.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Attributes(BTreeMap<u16, Bytes>);

impl Attributes {
    /// Returns the value's bytes, which are empty if the attribute is not set.
    pub fn get(&self, attribute: Attribute) -> &[u8] {
        self.0.get(&(attribute as u16)).map_or(&[], |value| value)
    }

    /// Returns the value as text, which is empty if the attribute is not set.
    pub fn text(&self, attribute: Attribute) -> &str {
        std::str::from_utf8(self.get(attribute)).unwrap_or_default()
    }

    /// The name that the company, not the user, gave the account.
    pub fn assigned_name(&self) -> &str {
        self.text(if self.has(Attribute::NameChosen) { Attribute::AssignedName } else { Attribute::Name })
    }

    /// Whether the attribute has a non-empty value.
    pub fn has(&self, attribute: Attribute) -> bool {
        !self.get(attribute).is_empty()
    }

    pub fn number(&self, attribute: Attribute) -> Option<i64> {
        self.get(attribute).try_into().ok().map(i64::from_be_bytes)
    }

    pub fn id(&self, attribute: Attribute) -> Option<PersonId> {
        PersonId::from_slice(self.get(attribute)).ok()
    }

    /// Sets a value. An empty value marks the attribute for removal.
    pub fn set(&mut self, attribute: Attribute, value: impl AsRef<[u8]>) {
        self.0.insert(attribute as u16, Bytes::copy_from_slice(value.as_ref()));
    }

    /// Sets a number. `None` marks the attribute for removal.
    pub fn set_number(&mut self, attribute: Attribute, value: Option<i64>) {
        match value {
            Some(value) => self.set(attribute, value.to_be_bytes()),
            None => self.set(attribute, []),
        }
    }

    /// Sets a flag. `false` marks the attribute for removal.
    pub fn set_flag(&mut self, attribute: Attribute, holds: bool) {
        self.set(attribute, if holds { &[1][..] } else { &[] });
    }

    #[must_use]
    pub fn with(mut self, attribute: Attribute, value: impl AsRef<[u8]>) -> Self {
        self.set(attribute, value);
        self
    }

    /// Whether the attribute is present, even with the empty value by which a command removes it.
    pub fn mentions(&self, attribute: Attribute) -> bool {
        self.0.contains_key(&(attribute as u16))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a copy with `changes` applied and all empty values removed.
    #[must_use]
    pub fn changed(&self, changes: &Self) -> Self {
        let mut values = self.0.clone();
        values.extend(changes.0.iter().map(|(number, value)| (*number, value.clone())));
        values.retain(|_, value| !value.is_empty());
        Self(values)
    }

    #[must_use]
    pub fn only(&self, kept: &[Attribute]) -> Self {
        let is_kept = |number: u16| kept.iter().any(|attribute| *attribute as u16 == number);
        let kept = self.0.iter().filter(|(number, _)| is_kept(**number));
        Self(kept.map(|(number, value)| (*number, value.clone())).collect())
    }

    /// Whether every attribute is in `allowed` and has a valid or empty value.
    pub(crate) fn is_valid(&self, allowed: &[Attribute]) -> bool {
        self.0.iter().all(|(number, value)| {
            let known = allowed.iter().find(|attribute| **attribute as u16 == *number);
            known.is_some_and(|attribute| value.is_empty() || attribute.accepts(value))
        })
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_varint(self.0.len() as u64);
        for (number, value) in &self.0 {
            out.put_varint(u64::from(*number));
            out.put_blob(value);
        }
    }

    pub(crate) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let count = r.count(MAX_ATTRIBUTES)?;
        let mut values = BTreeMap::new();
        for _ in 0..count {
            let number = u16::try_from(r.varint()?).map_err(|_| r.malformed())?;
            // Keys must be strictly ascending, so that the encoding is canonical.
            if values.last_key_value().is_some_and(|(last, _)| *last >= number) {
                return Err(r.malformed());
            }
            values.insert(number, r.blob(MAX_VALUE_BYTES)?);
        }
        Ok(Self(values))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn attribute_numbers_ascend_and_malformed_values_are_invalid() {
        assert!(Attribute::ALL.is_sorted_by(|a, b| (*a as u16) < (*b as u16)));
        let name = Attributes::default().with(Attribute::Name, "x".repeat(256));
        assert!(name.is_valid(&[Attribute::Name]) && !name.is_valid(&[Attribute::Title]));
        for (attribute, bad) in [
            (Attribute::Name, &[0xff][..]),
            (Attribute::Name, &[b'x'; 257]),
            (Attribute::Bot, &[2]),
            (Attribute::Owner, &[1; 15]),
            (Attribute::ExpiresS, &[1; 9]),
        ] {
            assert!(!Attributes::default().with(attribute, bad).is_valid(Attribute::ALL), "{attribute:?}");
            assert!(Attributes::default().with(attribute, []).is_valid(Attribute::ALL), "{attribute:?}");
        }
    }

    #[test]
    fn empty_value_in_change_removes_attribute() {
        let before = Attributes::default().with(Attribute::Name, "Ann").with(Attribute::Title, "Boss");
        let after = before.changed(&Attributes::default().with(Attribute::Title, "").with(Attribute::Office, "Denver"));
        assert_eq!(after, Attributes::default().with(Attribute::Name, "Ann").with(Attribute::Office, "Denver"));
    }

    proptest! {
        #[test]
        fn attributes_round_trip(values in prop::collection::btree_map(any::<u16>(), prop::collection::vec(any::<u8>(), 0..50), 0..MAX_ATTRIBUTES)) {
            let attributes = Attributes(values.into_iter().map(|(number, value)| (number, value.into())).collect());
            let mut bytes = Vec::new();
            attributes.encode_to(&mut bytes);
            let mut r = Reader::new(&bytes, "attributes");
            prop_assert_eq!(Attributes::decode_from(&mut r), Ok(attributes));
            prop_assert_eq!(r.end(), Ok(()));
        }
    }
}
