//! The changes that an approval request can make, and their encoding.

use super::attributes::Attribute;
use super::audit::{MinRetention, RetentionTarget};
use crate::base::ids::{ErasureId, HoldId, PersonId, ScopeId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::meta::{OfficePlan, SiteName};
use crate::model::field::Field;

/// The change that an approval request makes once it is approved.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ApprovalAction {
    /// Grants or revokes the operator role.
    SetOperator { person: PersonId, operator: bool },
    /// Grants or revokes the records officer role.
    SetOfficer { person: PersonId, officer: bool },
    /// Gives an auditor a scope.
    GrantScope(ScopeId),
    /// Lifts a legal hold.
    LiftHold(HoldId),
    /// Shortens a retention period.
    ShortenRetention {
        target: RetentionTarget,
        /// The period in seconds. `None` removes the rule, so that another rule applies.
        rule: Option<u64>,
    },
    /// Activates a policy version, which replaces the active policy.
    ActivatePolicy { version: u64 },
    /// Sets a minimum retention period.
    SetMinRetention {
        target: RetentionTarget,
        /// `None` removes the rule, so that only other rules apply.
        minimum: Option<MinRetention>,
    },
    /// Allows erasing content before its minimum retention ends.
    EraseEarly(ErasureId),
    /// Trusts the clocks after they have jumped ahead.
    TrustClocks {
        /// The time at which the request was made, in microseconds UTC.
        time_us: i64,
    },
    /// Lets the requester create a password reset link for this user. Requires feature level 3.
    ResetPassword(PersonId),
    /// Revokes an operator's tokens for a second time within a day. Requires feature level 3.
    EndTokens(PersonId),
    /// Locks out an operator or records officer whom a directory token has deactivated. Requires feature level 3.
    LockOut(PersonId),
    /// Lets the directory with this account change users' sign-in names for a day. Requires feature level 3.
    ChangeSignIns(PersonId),
    /// Configures an office and its number of home shards. Requires feature level 3.
    SetOffice(OfficePlan),
    /// Fences a lost office, and fails its shards over to their off-site replicas. Requires feature level 3.
    Failover {
        site: SiteName,
        /// Both operators confirm that the office is destroyed, so the failover does not wait for its lease to expire.
        destroyed: bool,
    },
}

impl ApprovalAction {
    /// If this is a role change, returns the user, the role, and whether the role is granted.
    pub(super) const fn role(&self) -> Option<(PersonId, Attribute, bool)> {
        match *self {
            Self::SetOperator { person, operator } => Some((person, Attribute::Operator, operator)),
            Self::SetOfficer { person, officer } => Some((person, Attribute::Officer, officer)),
            _ => None,
        }
    }

    /// Whether this is a compliance change, which records officers as well as operators may request and approve.
    pub const fn is_compliance(&self) -> bool {
        matches!(
            self,
            Self::GrantScope(_)
                | Self::LiftHold(_)
                | Self::ShortenRetention { .. }
                | Self::SetMinRetention { .. }
                | Self::EraseEarly(_)
        )
    }

    /// Whether only the company's directory can request this change.
    pub const fn is_from_directory(&self) -> bool {
        matches!(self, Self::LockOut(_) | Self::ChangeSignIns(_))
    }

    /// Whether the request is listed as an audit event: it is a compliance change, could expose a user's messages, or
    /// locks a user out.
    pub(super) const fn is_audit_event(&self) -> bool {
        self.is_compliance() || self.is_from_directory() || matches!(self, Self::ResetPassword(_))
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
            Self::GrantScope(scope) => {
                out.put_u8(8);
                scope.put(out);
            }
            Self::LiftHold(hold) => {
                out.put_u8(9);
                hold.put(out);
            }
            Self::ShortenRetention { target, rule } => {
                out.put_u8(10);
                target.put(out);
                rule.put(out);
            }
            Self::ActivatePolicy { version } => {
                out.put_u8(3);
                out.put_varint(*version);
            }
            Self::TrustClocks { time_us } => {
                out.put_u8(11);
                time_us.put(out);
            }
            Self::SetMinRetention { target, minimum } => {
                out.put_u8(12);
                target.put(out);
                minimum.put(out);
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
            Self::Failover { site, destroyed } => {
                out.put_u8(19);
                site.put(out);
                destroyed.put(out);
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
            3 => Ok(Self::ActivatePolicy { version: r.varint()? }),
            7 => Ok(Self::SetOfficer { person: Field::read(r)?, officer: Field::read(r)? }),
            8 => Ok(Self::GrantScope(Field::read(r)?)),
            9 => Ok(Self::LiftHold(Field::read(r)?)),
            10 => Ok(Self::ShortenRetention { target: Field::read(r)?, rule: Field::read(r)? }),
            11 => Ok(Self::TrustClocks { time_us: Field::read(r)? }),
            12 => Ok(Self::SetMinRetention { target: Field::read(r)?, minimum: Field::read(r)? }),
            13 => Ok(Self::EraseEarly(Field::read(r)?)),
            14 => Ok(Self::ResetPassword(Field::read(r)?)),
            15 => Ok(Self::EndTokens(Field::read(r)?)),
            16 => Ok(Self::LockOut(Field::read(r)?)),
            17 => Ok(Self::ChangeSignIns(Field::read(r)?)),
            18 => Ok(Self::SetOffice(Field::read(r)?)),
            19 => Ok(Self::Failover { site: Field::read(r)?, destroyed: Field::read(r)? }),
            _ => Err(r.malformed()),
        }
    }
}
