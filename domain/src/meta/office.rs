//! Offices, and the shards that are at home in them.

use std::fmt;

use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_LEASE_S, MAX_OFFICE_BYTES, MIN_LEASE_S};
use crate::model::field::Field;

const VERSION: u8 = 1;

/// What the company has set for a site. A site without it stops when it is cut off.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Office {
    /// The lease: for how long its shards go on committing after they last heard of `meta`, in seconds.
    pub alone_s: u64,
    /// For how much of that time people who are known may still sign in there, in seconds.
    pub sign_in_s: u64,
    /// Whether a writer's ack waits for a copy outside the office, as long as one can be had.
    pub beyond: bool,
    /// Whether it never acks without an off-site copy, even while it is isolated. Implies `beyond`.
    pub strict: bool,
    /// Whether it has a replica of every shard.
    pub copies: bool,
    /// A longer lease of before, which it still believes in if it was cut off when that was shortened.
    pub longer: Option<FormerLease>,
}

/// A lease that was shortened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FormerLease {
    /// How long it was, in seconds.
    pub alone_s: u64,
    /// When it has surely ended for an office that never heard of the change, microseconds UTC.
    pub over_us: i64,
}

impl Office {
    /// An office with this lease, and all else as it is by default.
    pub const fn new(alone_s: u64) -> Self {
        Self { alone_s, sign_in_s: alone_s, beyond: true, strict: false, copies: true, longer: None }
    }

    /// The longest lease that the office may go by at this time, in seconds: a rescue waits for that.
    pub fn longest_lease_s(&self, now_us: i64) -> u64 {
        self.longer.filter(|longer| now_us < longer.over_us).map_or(self.alone_s, |longer| longer.alone_s)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.alone_s.put(&mut out);
        self.sign_in_s.put(&mut out);
        put_acks(self.beyond, self.strict.then_some(true), &mut out);
        self.copies.put(&mut out);
        self.longer.put(&mut out);
        out
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "office row");
        r.version(VERSION)?;
        let (alone_s, sign_in_s) = (Field::read(r)?, Field::read(r)?);
        let ((beyond, strict), copies, longer) = (read_acks(r)?, Field::read(r)?, Field::read(r)?);
        if strict == Some(false) {
            return Err(r.malformed());
        }
        r.end()?;
        Ok(Self { alone_s, sign_in_s, beyond, strict: strict.is_some(), copies, longer })
    }
}

/// Writes `beyond` and `strict` as one byte. Feature level 3 has only the values 0 and 1.
fn put_acks(beyond: bool, strict: Option<bool>, out: &mut Vec<u8>) {
    out.put_u8(match (beyond, strict) {
        (false, _) => 0,
        (true, None) => 1,
        (true, Some(true)) => 2,
        (true, Some(false)) => 3,
    });
}

fn read_acks(r: &mut Reader<'_>) -> Result<(bool, Option<bool>), CodecError> {
    match r.u8()? {
        0 => Ok((false, None)),
        1 => Ok((true, None)),
        2 => Ok((true, Some(true))),
        3 => Ok((true, Some(false))),
        _ => Err(r.malformed()),
    }
}

impl Field for FormerLease {
    const EXAMPLE: Self = Self { alone_s: 7, over_us: 9 };

    fn put(&self, out: &mut Vec<u8>) {
        self.alone_s.put(out);
        self.over_us.put(out);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { alone_s: Field::read(r)?, over_us: Field::read(r)? })
    }
}

/// How many of a shard's three voters are at its home.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Form {
    /// Two; the third is at another site.
    Near = 1,
    /// All; an observer has the copy outside.
    Inside = 2,
}

impl Form {
    /// The form with this number, which is that of `hansard.v1.HomeForm`.
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Near),
            2 => Some(Self::Inside),
            _ => None,
        }
    }

    /// How many voters are at home.
    pub const fn voters(self) -> usize {
        match self {
            Self::Near => 2,
            Self::Inside => 3,
        }
    }
}

impl Field for Form {
    const EXAMPLE: Self = Self::Near;

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u8(*self as u8);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Self::from_number(r.u8()?).ok_or(r.malformed())
    }
}

/// The office that has a shard's majority, and leads it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Home {
    /// The office.
    pub site: String,
    /// Where the voters are.
    pub form: Form,
}

impl Field for Home {
    const EXAMPLE: Self = Self { site: String::new(), form: Form::Near };

    fn put(&self, out: &mut Vec<u8>) {
        out.put_blob(self.site.as_bytes());
        self.form.put(out);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { site: SiteName::read(r)?.as_str().to_owned(), form: Field::read(r)? })
    }
}

/// The name of a site that can be an office. It has a fixed size, as everything in an act of two people has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SiteName {
    len: u8,
    bytes: [u8; MAX_OFFICE_BYTES],
}

impl SiteName {
    /// Stands for the whole company where an office is asked for, so it names none.
    pub const COMPANY: &str = "*";

    /// `None` if the name is empty or too long, or can't be shown.
    pub fn new(name: &str) -> Option<Self> {
        if name.is_empty() || name == Self::COMPANY || name.contains(char::is_control) {
            return None;
        }
        let mut bytes = [0; MAX_OFFICE_BYTES];
        bytes.get_mut(..name.len())?.copy_from_slice(name.as_bytes());
        Some(Self { len: u8::try_from(name.len()).ok()?, bytes })
    }

    /// The name.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.bytes[..usize::from(self.len)]).expect("built from valid UTF-8")
    }
}

impl fmt::Debug for SiteName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

impl Field for SiteName {
    const EXAMPLE: Self = Self { len: 1, bytes: [b'a'; MAX_OFFICE_BYTES] };

    fn put(&self, out: &mut Vec<u8>) {
        out.put_blob(self.as_str().as_bytes());
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Self::new(r.text(MAX_OFFICE_BYTES)?).ok_or(r.malformed())
    }
}

/// What two operators set for a site.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OfficePlan {
    /// Which.
    pub site: SiteName,
    /// How many shards are at home there.
    pub shards: u16,
    /// Where their voters are.
    pub form: Form,
    /// See [`Office::alone_s`].
    pub alone_s: u64,
    /// See [`Office::sign_in_s`].
    pub sign_in_s: u64,
    /// See [`Office::beyond`].
    pub beyond: bool,
    /// See [`Office::strict`]. `None` keeps the setting, as far as `beyond` allows.
    pub strict: Option<bool>,
    /// See [`Office::copies`].
    pub copies: bool,
}

impl OfficePlan {
    /// Whether its times are within their bounds.
    pub fn is_bounded(&self) -> bool {
        (MIN_LEASE_S..=MAX_LEASE_S).contains(&self.alone_s) && self.sign_in_s <= self.alone_s
    }
}

impl Field for OfficePlan {
    const EXAMPLE: Self = Self {
        site: SiteName::EXAMPLE,
        shards: 1,
        form: Form::Near,
        alone_s: 8,
        sign_in_s: 7,
        beyond: true,
        strict: None,
        copies: true,
    };

    fn put(&self, out: &mut Vec<u8>) {
        self.site.put(out);
        self.shards.put(out);
        self.form.put(out);
        self.alone_s.put(out);
        self.sign_in_s.put(out);
        put_acks(self.beyond, self.strict, out);
        self.copies.put(out);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (site, shards, form) = (Field::read(r)?, Field::read(r)?, Field::read(r)?);
        let (alone_s, sign_in_s, (beyond, strict)) = (Field::read(r)?, Field::read(r)?, read_acks(r)?);
        Ok(Self { site, shards, form, alone_s, sign_in_s, beyond, strict, copies: Field::read(r)? })
    }
}
