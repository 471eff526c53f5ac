//! The changes that an act of two people can make, and their encoding.

use super::attributes::Attribute;
use super::audit::{LeastTime, RetentionTarget};
use crate::base::ids::{ErasureId, HoldId, PersonId, ScopeId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::meta::{OfficePlan, SiteName};
use crate::model::field::Field;

/// What an act does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Deed {
    /// Gives somebody the operator's role, or takes it.
    SetOperator {
        /// Whom.
        person: PersonId,
        /// Whether the person shall be an operator.
        operator: bool,
    },
    /// Makes somebody a records officer, or takes the role.
    SetOfficer {
        /// Whom.
        person: PersonId,
        /// Whether the person shall be one.
        officer: bool,
    },
    /// Gives an auditor a scope.
    GiveScope(ScopeId),
    /// Lifts a hold.
    LiftHold(HoldId),
    /// Keeps contents for less time.
    KeepLess {
        /// Which.
        of: RetentionTarget,
        /// Seconds; none: as another rule says.
        rule: Option<u64>,
    },
    /// Puts a rule book up, in the place of the one before.
    PutUpBook {
        /// Its version.
        version: u64,
    },
    /// Says for how long contents must be kept at least.
    SetLeast {
        /// Which.
        of: RetentionTarget,
        /// None: for no longer than another rule says.
        least: Option<LeastTime>,
    },
    /// Erases contents that must still be kept.
    EraseEarly(ErasureId),
    /// Believes the clocks, whose time has leapt.
    BelieveTime {
        /// What time it is when this is asked for, microseconds UTC.
        time_us: i64,
    },
    /// Since the third feature level: lets who asks make a link by which somebody chooses another password.
    ResetPassword(PersonId),
    /// Likewise: ends an operator's tokens, again within a day.
    EndTokens(PersonId),
    /// Likewise: locks out an operator or records officer whom a directory's token has switched off.
    LockOut(PersonId),
    /// Likewise: lets the directory with this account change, for a day, by what names people sign in.
    ChangeSignIns(PersonId),
    /// Likewise: sets an office, and how many shards are at home there.
    SetOffice(OfficePlan),
    /// Likewise: fences an office that is lost, and has its shards go on from the copies outside.
    Rescue {
        /// The office.
        site: SiteName,
        /// Both people say that it is gone, so nothing waits for its lease.
        gone: bool,
    },
}

impl Deed {
    /// The role that it gives or takes, if it does.
    pub(super) const fn role(&self) -> Option<(PersonId, Attribute, bool)> {
        match *self {
            Self::SetOperator { person, operator } => Some((person, Attribute::Operator, operator)),
            Self::SetOfficer { person, officer } => Some((person, Attribute::Officer, officer)),
            _ => None,
        }
    }

    /// Whether records officers ask for it and say yes to it, besides operators.
    pub const fn is_of_record(&self) -> bool {
        matches!(
            self,
            Self::GiveScope(_)
                | Self::LiftHold(_)
                | Self::KeepLess { .. }
                | Self::SetLeast { .. }
                | Self::EraseEarly(_)
        )
    }

    /// Whether the company's directory asks for it, and nobody else does.
    pub const fn is_of_directory(&self) -> bool {
        matches!(self, Self::LockOut(_) | Self::ChangeSignIns(_))
    }

    /// Whether those who answer for the record see it among what was done: it is theirs, or somebody is read or locked
    /// out by it.
    pub(super) const fn is_noted(&self) -> bool {
        self.is_of_record() || self.is_of_directory() || matches!(self, Self::ResetPassword(_))
    }

    pub(super) fn encode_to(&self, out: &mut Vec<u8>) {
        match self {
            Self::SetOperator { person, operator } => {
                out.put_u8(1);
                out.put_array(person.as_bytes());
                out.put_u8(u8::from(*operator));
            }
            Self::SetOfficer { person, officer } => {
                out.put_u8(7);
                person.put(out);
                officer.put(out);
            }
            Self::GiveScope(scope) => {
                out.put_u8(8);
                scope.put(out);
            }
            Self::LiftHold(hold) => {
                out.put_u8(9);
                hold.put(out);
            }
            Self::KeepLess { of, rule } => {
                out.put_u8(10);
                of.put(out);
                rule.put(out);
            }
            Self::PutUpBook { version } => {
                out.put_u8(3);
                out.put_varint(*version);
            }
            Self::BelieveTime { time_us } => {
                out.put_u8(11);
                time_us.put(out);
            }
            Self::SetLeast { of, least } => {
                out.put_u8(12);
                of.put(out);
                least.put(out);
            }
            Self::EraseEarly(erasure) => {
                out.put_u8(13);
                erasure.put(out);
            }
            Self::ResetPassword(person) => {
                out.put_u8(14);
                person.put(out);
            }
            Self::EndTokens(person) => {
                out.put_u8(15);
                person.put(out);
            }
            Self::LockOut(person) => {
                out.put_u8(16);
                person.put(out);
            }
            Self::ChangeSignIns(directory) => {
                out.put_u8(17);
                directory.put(out);
            }
            Self::Rescue { site, gone } => {
                out.put_u8(19);
                site.put(out);
                gone.put(out);
            }
            Self::SetOffice(plan) => {
                out.put_u8(18);
                plan.put(out);
            }
        }
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        match r.u8()? {
            1 => {
                let person = PersonId::from_bytes(r.array()?);
                let operator = match r.u8()? {
                    0 => false,
                    1 => true,
                    _ => return Err(r.malformed()),
                };
                Ok(Self::SetOperator { person, operator })
            }
            3 => Ok(Self::PutUpBook { version: r.varint()? }),
            7 => Ok(Self::SetOfficer { person: Field::read(r)?, officer: Field::read(r)? }),
            8 => Ok(Self::GiveScope(Field::read(r)?)),
            9 => Ok(Self::LiftHold(Field::read(r)?)),
            10 => Ok(Self::KeepLess { of: Field::read(r)?, rule: Field::read(r)? }),
            11 => Ok(Self::BelieveTime { time_us: Field::read(r)? }),
            12 => Ok(Self::SetLeast { of: Field::read(r)?, least: Field::read(r)? }),
            13 => Ok(Self::EraseEarly(Field::read(r)?)),
            14 => Ok(Self::ResetPassword(Field::read(r)?)),
            15 => Ok(Self::EndTokens(Field::read(r)?)),
            16 => Ok(Self::LockOut(Field::read(r)?)),
            17 => Ok(Self::ChangeSignIns(Field::read(r)?)),
            18 => Ok(Self::SetOffice(Field::read(r)?)),
            19 => Ok(Self::Rescue { site: Field::read(r)?, gone: Field::read(r)? }),
            _ => Err(r.malformed()),
        }
    }
}
