//! The attributes of an account, a credential or a group. They are numbered values, so that rows and commands can gain
//! new ones.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};

/// Attributes of one thing: more than there are.
const MAX_ATTRIBUTES: usize = 64;
/// Bytes of the longest value.
const MAX_VALUE_BYTES: usize = 2_048;

/// How a value is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Form {
    /// UTF-8 of at most so many bytes.
    Text(usize),
    /// One byte, a one. What does not hold has no value.
    Flag,
    /// 64 bits, big-endian.
    Number,
    /// An id.
    Id,
    /// So many bytes.
    Bytes(usize),
}

macro_rules! attributes {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $form:expr;)*) => {
        /// What can be known. The numbers are formats: they never change, and are never used again.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u16)]
        pub enum Attribute {
            $($(#[$doc])* $name = $number,)*
        }

        impl Attribute {
            /// All of them, by number.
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
    /// The full name; a group's name, unique whatever its case.
    Name = 1, Form::Text(256);
    /// What a person signs in with, unique whatever its case.
    UserName = 2, Form::Text(256);
    /// What the company's directory calls the person or group, unique; of a browser's session, what the company's
    /// sign-in calls it; of a passkey, what its authenticator does.
    ExternalId = 3, Form::Text(256);
    /// The given name.
    GivenName = 4, Form::Text(128);
    /// The family name.
    FamilyName = 5, Form::Text(128);
    /// What the person does.
    Title = 6, Form::Text(128);
    /// Where the person works.
    Office = 7, Form::Text(128);
    /// The person's department.
    Department = 8, Form::Text(128);
    /// An e-mail address.
    Email = 9, Form::Text(254);
    /// A time zone's IANA name.
    TimeZone = 10, Form::Text(64);
    /// A language, as in "de-DE".
    Locale = 11, Form::Text(35);
    /// The person is refused everywhere.
    Inactive = 12, Form::Flag;
    /// It is a program.
    Bot = 13, Form::Flag;
    /// A bot's owner.
    Owner = 14, Form::Id;
    /// The person is an operator; an invitation's guest is to be one.
    Operator = 15, Form::Flag;
    /// The company's directory says who the person is.
    Managed = 16, Form::Flag;
    /// Busy or away, as `hansard.v1.Availability` numbers it.
    Availability = 17, Form::Number;
    /// Until when, microseconds UTC.
    AbsentUntil = 18, Form::Number;
    /// A line for whoever is about to write.
    AbsenceNote = 19, Form::Text(256);
    /// What is sent once to whoever writes.
    AbsenceAnswer = 20, Form::Text(1_024);
    /// Where the person belongs, if not inside: the number of [`crate::meta::book::Zone`].
    Zone = 22, Form::Number;
    /// The person is a records officer.
    Officer = 24, Form::Flag;
    /// The company's directory says by LDAP who the person is: a word for how it stands there.
    Ldap = 27, Form::Text(16);
    /// When the person last came as an operator by the company's word, seconds since 1970; negative once two people
    /// have taken the role, after which that word counts for nothing.
    Claimed = 28, Form::Number;
    /// From when on the person is absent, microseconds UTC.
    AbsentFrom = 29, Form::Number;
    /// What the person has set about e-mails that tell them that something waits: see [`super::DigestWish`].
    Digest = 30, Form::Text(64);
    /// What a credential is called.
    Label = 32, Form::Text(128);
    /// What a token may be used for: words, parted by blanks; none: all that the person may.
    Scopes = 33, Form::Text(64);
    /// When a credential ends, seconds since 1970.
    ExpiresS = 34, Form::Number;
    /// The SHA-256 of a credential's secret.
    SecretHash = 35, Form::Bytes(32);
    /// The Ed25519 key that signs what is derived from a browser's session.
    PageKey = 36, Form::Bytes(32);
    /// The day on which a credential last let somebody in, seconds since 1970.
    UsedS = 37, Form::Number;
    /// The person whose password an invitation sets anew.
    Guest = 38, Form::Id;
    /// When the account ends, microseconds UTC; of an invitation, when that of its guest will.
    Ends = 39, Form::Number;
    /// Why an operator has cut the person off; only operators let them in again then.
    Cut = 65, Form::Text(1_024);
    /// To how many talks the person may send the same within minutes, if not to as many as all.
    Reach = 66, Form::Number;
    /// Who the person is: the account was found to be another one's, and has nothing of its own any more.
    Joined = 67, Form::Id;
    /// Since when the account has its e-mail address, seconds since 1970; not said if it is older than the third
    /// feature level.
    EmailSince = 70, Form::Number;
    /// Who set the e-mail address, if not the user. Before feature level 4, new accounts are not covered.
    EmailBy = 71, Form::Id;
    /// A directory's token has made the account, and nobody has come in by it yet: the key of the one subject that
    /// leads to it.
    Awaited = 72, Form::Bytes(32);
    /// Until when a directory may change by what names people sign in, microseconds UTC.
    SignInsOpenUntil = 73, Form::Number;
    /// The SHA-256 of the person's picture.
    Face = 80, Form::Bytes(32);
    /// The user chose the current name.
    NameChosen = 81, Form::Flag;
    /// The name that the account had before the user chose one. It is shown across information barriers.
    AssignedName = 82, Form::Text(256);
}

impl Attribute {
    /// A value as people read it; none of what must stay secret.
    pub fn in_words(self, value: &[u8]) -> Option<String> {
        match self.form() {
            Form::Bytes(_) => None,
            _ if value.is_empty() => Some("(none)".to_owned()),
            Form::Text(_) => Some(String::from_utf8_lossy(value).into_owned()),
            Form::Flag => Some("yes".to_owned()),
            Form::Number => value.try_into().ok().map(|value| i64::from_be_bytes(value).to_string()),
            Form::Id => PersonId::from_slice(value).ok().map(|id| id.to_string()),
        }
    }

    pub(super) fn takes(self, value: &[u8]) -> bool {
        match self.form() {
            Form::Text(max) => value.len() <= max && std::str::from_utf8(value).is_ok(),
            Form::Flag => value == [1],
            Form::Number => value.len() == 8,
            Form::Id => value.len() == 16,
            Form::Bytes(len) => value.len() == len,
        }
    }
}

/// Values by attribute. In a command an empty value takes one away; a row has none.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Attributes(BTreeMap<u16, Bytes>);

impl Attributes {
    /// The value's bytes; empty if there is none.
    pub fn get(&self, attribute: Attribute) -> &[u8] {
        self.0.get(&(attribute as u16)).map_or(&[], |value| value)
    }

    /// A text; empty if there is none.
    pub fn text(&self, attribute: Attribute) -> &str {
        std::str::from_utf8(self.get(attribute)).unwrap_or_default()
    }

    /// The name that the company, not the user, gave the account.
    pub fn assigned_name(&self) -> &str {
        self.text(if self.has(Attribute::NameChosen) { Attribute::AssignedName } else { Attribute::Name })
    }

    /// Whether there is a value.
    pub fn has(&self, attribute: Attribute) -> bool {
        !self.get(attribute).is_empty()
    }

    /// A number, if there is one.
    pub fn number(&self, attribute: Attribute) -> Option<i64> {
        self.get(attribute).try_into().ok().map(i64::from_be_bytes)
    }

    /// An id, if there is one.
    pub fn id(&self, attribute: Attribute) -> Option<PersonId> {
        PersonId::from_slice(self.get(attribute)).ok()
    }

    /// Sets a value, or says that it is to be taken away.
    pub fn set(&mut self, attribute: Attribute, value: impl AsRef<[u8]>) {
        self.0.insert(attribute as u16, Bytes::copy_from_slice(value.as_ref()));
    }

    /// Sets a number, or says that it is to be taken away.
    pub fn set_number(&mut self, attribute: Attribute, value: Option<i64>) {
        match value {
            Some(value) => self.set(attribute, value.to_be_bytes()),
            None => self.set(attribute, []),
        }
    }

    /// Sets a flag, or says that it is to be taken away.
    pub fn set_flag(&mut self, attribute: Attribute, holds: bool) {
        self.set(attribute, if holds { &[1][..] } else { &[] });
    }

    /// The same with this value.
    #[must_use]
    pub fn with(mut self, attribute: Attribute, value: impl AsRef<[u8]>) -> Self {
        self.set(attribute, value);
        self
    }

    /// Whether a command says anything of it.
    pub fn speaks_of(&self, attribute: Attribute) -> bool {
        self.0.contains_key(&(attribute as u16))
    }

    /// Whether nothing is said.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// These with what `changes` says; nothing stays that is empty.
    #[must_use]
    pub fn changed(&self, changes: &Self) -> Self {
        let mut values = self.0.clone();
        values.extend(changes.0.iter().map(|(number, value)| (*number, value.clone())));
        values.retain(|_, value| !value.is_empty());
        Self(values)
    }

    /// Those of these that have a value.
    #[must_use]
    pub fn only(&self, kept: &[Attribute]) -> Self {
        let is_kept = |number: u16| kept.iter().any(|attribute| *attribute as u16 == number);
        let kept = self.0.iter().filter(|(number, _)| is_kept(**number));
        Self(kept.map(|(number, value)| (*number, value.clone())).collect())
    }

    /// Whether each is one of `allowed`, and has a value that it can have.
    pub(crate) fn fits(&self, allowed: &[Attribute]) -> bool {
        self.0.iter().all(|(number, value)| {
            let known = allowed.iter().find(|attribute| **attribute as u16 == *number);
            known.is_some_and(|attribute| value.is_empty() || attribute.takes(value))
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
            // There is one way to write them.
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
    fn values_have_their_form_and_numbers_are_unique() {
        assert!(Attribute::ALL.is_sorted_by(|a, b| (*a as u16) < (*b as u16)));
        let name = Attributes::default().with(Attribute::Name, "x".repeat(256));
        assert!(name.fits(&[Attribute::Name]) && !name.fits(&[Attribute::Title]));
        for (attribute, bad) in [
            (Attribute::Name, &[0xff][..]),
            (Attribute::Name, &[b'x'; 257]),
            (Attribute::Bot, &[2]),
            (Attribute::Owner, &[1; 15]),
            (Attribute::ExpiresS, &[1; 9]),
        ] {
            assert!(!Attributes::default().with(attribute, bad).fits(Attribute::ALL), "{attribute:?}");
            assert!(Attributes::default().with(attribute, []).fits(Attribute::ALL), "{attribute:?}");
        }
    }

    #[test]
    fn changes_take_away_what_they_say_is_empty() {
        let before = Attributes::default().with(Attribute::Name, "Ann").with(Attribute::Title, "Boss");
        let after = before.changed(&Attributes::default().with(Attribute::Title, "").with(Attribute::Office, "Denver"));
        assert_eq!(after, Attributes::default().with(Attribute::Name, "Ann").with(Attribute::Office, "Denver"));
    }

    proptest! {
        #[test]
        fn attributes_come_back(values in prop::collection::btree_map(any::<u16>(), prop::collection::vec(any::<u8>(), 0..50), 0..MAX_ATTRIBUTES)) {
            let attributes = Attributes(values.into_iter().map(|(number, value)| (number, value.into())).collect());
            let mut bytes = Vec::new();
            attributes.encode_to(&mut bytes);
            let mut r = Reader::new(&bytes, "attributes");
            prop_assert_eq!(Attributes::decode_from(&mut r), Ok(attributes));
            prop_assert_eq!(r.end(), Ok(()));
        }
    }
}
