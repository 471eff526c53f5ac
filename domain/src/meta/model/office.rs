//! Offices and their home shards.

use std::fmt;

use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_LEASE_S, MAX_OFFICE_BYTES, MIN_LEASE_S};
use crate::model::field::Field;

const VERSION: u8 = 1;

/// The settings of an office. A site without these settings stops accepting changes when it is isolated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Office {
    /// The lease: how long the office's shards keep committing after their last contact with `meta`, in seconds.
    pub lease_s: u64,
    /// For how much of the lease existing users may still sign in at the isolated office, in seconds.
    pub sign_in_s: u64,
    /// Whether an ack waits for an off-site replica while one is reachable.
    pub offsite_ack: bool,
    /// Whether the office never acks without an off-site replica, even while it is isolated. Implies `offsite_ack`.
    pub strict: bool,
    /// Whether the office has a replica of every shard.
    pub copies: bool,
    /// A previous, longer lease. The office still uses it if it was isolated when the lease was shortened.
    pub former_lease: Option<FormerLease>,
}

/// A lease that was shortened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FormerLease {
    /// The length of the lease, in seconds.
    pub lease_s: u64,
    /// When the lease has certainly expired for an office that never learned of the change, in microseconds UTC.
    pub expires_us: i64,
}

impl Office {
    pub const fn new(lease_s: u64) -> Self {
        Self { lease_s, sign_in_s: lease_s, offsite_ack: true, strict: false, copies: true, former_lease: None }
    }

    /// Returns the longest lease that the office may be using at this time, in seconds. A forced failover waits that
    /// long.
    pub fn longest_lease_s(&self, now_us: i64) -> u64 {
        self.former_lease
            .filter(|former_lease| now_us < former_lease.expires_us)
            .map_or(self.lease_s, |former_lease| former_lease.lease_s)
    }

    pub(in crate::meta) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.lease_s.put(&mut out);
        self.sign_in_s.put(&mut out);
        put_acks(self.offsite_ack, self.strict.then_some(true), &mut out);
        self.copies.put(&mut out);
        self.former_lease.put(&mut out);
        out
    }

    pub(in crate::meta) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "office row");
        r.version(VERSION)?;
        let (lease_s, sign_in_s) = (Field::read(r)?, Field::read(r)?);
        let ((offsite_ack, strict), copies, former_lease) = (read_acks(r)?, Field::read(r)?, Field::read(r)?);
        if strict == Some(false) {
            return Err(r.malformed());
        }
        r.end()?;
        Ok(Self { lease_s, sign_in_s, offsite_ack, strict: strict.is_some(), copies, former_lease })
    }
}

/// Writes `offsite_ack` and `strict` as one byte. Feature level 3 has only the values 0 and 1.
fn put_acks(offsite_ack: bool, strict: Option<bool>, out: &mut Vec<u8>) {
    out.put_u8(match (offsite_ack, strict) {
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
    const EXAMPLE: Self = Self { lease_s: 7, expires_us: 9 };

    fn put(&self, out: &mut Vec<u8>) {
        self.lease_s.put(out);
        self.expires_us.put(out);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { lease_s: Field::read(r)?, expires_us: Field::read(r)? })
    }
}

/// The layout of a shard's three voters relative to its home office.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Form {
    /// Two voters in the home office, and one off-site voter.
    Near = 1,
    /// All three voters in the home office, and an off-site observer.
    Inside = 2,
}

impl Form {
    /// Converts a `hansard.v1.HomeForm` number.
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Near),
            2 => Some(Self::Inside),
            _ => None,
        }
    }

    /// Returns the number of voters in the home office.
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

/// A shard's home office, which has its leader and a majority of its voters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Home {
    pub site: String,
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

/// The name of a site that can be an office. It has a fixed size, like every field of an approval request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SiteName {
    len: u8,
    bytes: [u8; MAX_OFFICE_BYTES],
}

impl SiteName {
    /// The placeholder for the whole company where an office name is expected. It is not a valid office name.
    pub const COMPANY: &str = "*";

    /// Returns `None` if the name is empty, too long or [`Self::COMPANY`], or contains control characters.
    pub fn new(name: &str) -> Option<Self> {
        if name.is_empty() || name == Self::COMPANY || name.contains(char::is_control) {
            return None;
        }
        let mut bytes = [0; MAX_OFFICE_BYTES];
        bytes.get_mut(..name.len())?.copy_from_slice(name.as_bytes());
        Some(Self { len: u8::try_from(name.len()).ok()?, bytes })
    }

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

/// The requested settings of an office, which a second operator must approve.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OfficePlan {
    pub site: SiteName,
    /// The number of shards whose home is this office.
    pub shards: u16,
    /// The voter layout of those shards.
    pub form: Form,
    /// See [`Office::lease_s`].
    pub lease_s: u64,
    /// See [`Office::sign_in_s`].
    pub sign_in_s: u64,
    /// See [`Office::offsite_ack`].
    pub offsite_ack: bool,
    /// See [`Office::strict`]. `None` keeps the current setting, unless `offsite_ack` is false.
    pub strict: Option<bool>,
    /// See [`Office::copies`].
    pub copies: bool,
}

impl OfficePlan {
    pub fn is_within_limits(&self) -> bool {
        (MIN_LEASE_S..=MAX_LEASE_S).contains(&self.lease_s) && self.sign_in_s <= self.lease_s
    }
}

impl Field for OfficePlan {
    const EXAMPLE: Self = Self {
        site: SiteName::EXAMPLE,
        shards: 1,
        form: Form::Near,
        lease_s: 8,
        sign_in_s: 7,
        offsite_ack: true,
        strict: None,
        copies: true,
    };

    fn put(&self, out: &mut Vec<u8>) {
        self.site.put(out);
        self.shards.put(out);
        self.form.put(out);
        self.lease_s.put(out);
        self.sign_in_s.put(out);
        put_acks(self.offsite_ack, self.strict, out);
        self.copies.put(out);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (site, shards, form) = (Field::read(r)?, Field::read(r)?, Field::read(r)?);
        let (lease_s, sign_in_s, (offsite_ack, strict)) = (Field::read(r)?, Field::read(r)?, read_acks(r)?);
        Ok(Self { site, shards, form, lease_s, sign_in_s, offsite_ack, strict, copies: Field::read(r)? })
    }
}
