//! Approval requests, the changes that they can make, and their encodings.

use super::account::VERSION;
use super::audit::{MinRetention, RetentionTarget};
use super::encoding::read_row;
use super::office::{OfficePlan, SiteName};
use super::shard_change::ShardChange;
use crate::base::ids::{ErasureId, HoldId, PersonId, ScopeId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_OPEN_APPROVALS, MAX_OPERATORS};
use crate::model::field::Field;

/// The change that an approval request makes once it is approved.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ApprovalAction {
    SetOperator {
        person: PersonId,
        operator: bool,
    },
    /// Grants or revokes the records officer role.
    SetOfficer {
        person: PersonId,
        officer: bool,
    },
    GrantScope(ScopeId),
    LiftHold(HoldId),
    ShortenRetention {
        target: RetentionTarget,
        /// The period in seconds. `None` removes the rule, so that another rule applies.
        rule: Option<u64>,
    },
    /// Activates a policy version, which replaces the active policy.
    ActivatePolicy {
        version: u64,
    },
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
    /// Changes the home or the sites of the shard with this ordinal. Requires feature level 5.
    SetShard {
        ordinal: u16,
        change: ShardChange,
    },
    /// Removes an office that has no nodes left. Requires feature level 5.
    RemoveOffice(SiteName),
    /// Fences a lost office, and fails its shards over to their off-site replicas. Requires feature level 3.
    Failover {
        site: SiteName,
        /// Both operators confirm that the office is destroyed, so the failover does not wait for its lease to expire.
        destroyed: bool,
    },
    /// Fences the lost nodes of a shard, and restarts it from a surviving replica, or else empty. Requires feature
    /// level 5.
    DeclareLost {
        ordinal: u16,
        /// Ends the shard's confinement if its sites have no active node.
        unconfine: bool,
    },
    /// Lets the requester run the import with this number, which is also that of the request. Requires feature level 4.
    Import(u64),
    /// Lets any operator remove what the import with this number has added. Requires feature level 5.
    WithdrawImport(u64),
}

impl ApprovalAction {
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

    pub const fn is_from_directory(&self) -> bool {
        matches!(self, Self::LockOut(_) | Self::ChangeSignIns(_))
    }

    /// Whether the request is listed as an audit event: it is a compliance change, could expose a user's messages,
    /// locks a user out, or adds history.
    pub(in crate::meta) const fn is_audit_event(&self) -> bool {
        self.is_compliance()
            || self.is_from_directory()
            || matches!(self, Self::ResetPassword(_) | Self::Import(_) | Self::WithdrawImport(_))
    }

    pub(in crate::meta) fn encode_to(&self, out: &mut Vec<u8>) {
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
            Self::SetShard { ordinal, change } => {
                out.put_u8(21);
                ordinal.put(out);
                change.put(out);
            }
            Self::RemoveOffice(site) => {
                out.put_u8(22);
                site.put(out);
            }
            Self::DeclareLost { ordinal, unconfine } => {
                out.put_u8(25);
                ordinal.put(out);
                unconfine.put(out);
            }
            Self::SetOffice(plan) => {
                out.put_u8(18);
                plan.put(out);
            }
            Self::WithdrawImport(number) => {
                out.put_u8(26);
                number.put(out);
            }
            Self::Import(number) => {
                out.put_u8(20);
                number.put(out);
            }
        }
    }

    pub(in crate::meta) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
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
            20 => Ok(Self::Import(Field::read(r)?)),
            21 => Ok(Self::SetShard { ordinal: r.u16()?, change: Field::read(r)? }),
            22 => Ok(Self::RemoveOffice(Field::read(r)?)),
            25 => Ok(Self::DeclareLost { ordinal: Field::read(r)?, unconfine: Field::read(r)? }),
            26 => Ok(Self::WithdrawImport(Field::read(r)?)),
            _ => Err(r.malformed()),
        }
    }
}

/// The state of an approval request. The numbers match `hansard.v1.ActState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ApprovalState {
    Open = 1,
    /// The request has taken effect.
    Done = 2,
    Refused = 3,
    /// The request was approved, and the one-time permission that it granted has been used. Clients see this as `Done`.
    Used = 4,
}

/// A sensitive change that needs a second user's approval.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ApprovalRequest {
    pub state: ApprovalState,
    pub action: ApprovalAction,
    pub requested_by: PersonId,
    /// When the request was made, in microseconds UTC.
    pub requested_us: i64,
    /// When the request is approved automatically, in microseconds UTC, or 0 if it needs a second user.
    pub auto_approve_us: i64,
    /// The user who approved or rejected the request, or `PersonId::SYSTEM` if it was decided automatically.
    pub decided_by: PersonId,
    /// When the request was decided, in microseconds UTC, or 0 while it is open.
    pub decided_us: i64,
}

impl ApprovalRequest {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, self.state as u8];
        self.action.encode_to(&mut out);
        out.put_array(self.requested_by.as_bytes());
        out.put_i64(self.requested_us);
        out.put_i64(self.auto_approve_us);
        out.put_array(self.decided_by.as_bytes());
        out.put_i64(self.decided_us);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read_row(bytes, "approval request row", VERSION, |r| {
            let state = match r.u8()? {
                1 => ApprovalState::Open,
                2 => ApprovalState::Done,
                3 => ApprovalState::Refused,
                4 => ApprovalState::Used,
                _ => return Err(r.malformed()),
            };
            let action = ApprovalAction::decode_from(r)?;
            let (requested_by, requested_us, auto_approve_us) = (PersonId::from_bytes(r.array()?), r.i64()?, r.i64()?);
            let (decided_by, decided_us) = (PersonId::from_bytes(r.array()?), r.i64()?);
            Ok(Self { state, action, requested_by, requested_us, auto_approve_us, decided_by, decided_us })
        })
    }
}

/// The single row that lists the open approval requests and the operators, and counts the users.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(in crate::meta) struct Board {
    /// The number of the newest approval request.
    pub(in crate::meta) last_request: u64,
    /// The numbers of the open approval requests, ascending.
    pub(in crate::meta) open: Vec<u64>,
    /// Sorted by id.
    pub(in crate::meta) operators: Vec<PersonId>,
    /// The number of accounts that have a user name and are not bots.
    pub(in crate::meta) users: u64,
}

impl Board {
    pub(in crate::meta) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.last_request);
        out.put_varint(self.open.len() as u64);
        self.open.iter().for_each(|number| out.put_varint(*number));
        out.put_varint(self.operators.len() as u64);
        self.operators.iter().for_each(|person| out.put_array(person.as_bytes()));
        out.put_varint(self.users);
        out
    }

    pub(in crate::meta) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        read_row(bytes, "board row", VERSION, |r| {
            let last_request = r.varint()?;
            let count = r.count(MAX_OPEN_APPROVALS)?;
            let open = (0..count).map(|_| r.varint()).collect::<Result<_, _>>()?;
            let count = r.count(MAX_OPERATORS)?;
            let operators = (0..count).map(|_| r.array().map(PersonId::from_bytes)).collect::<Result<_, _>>()?;
            Ok(Self { last_request, open, operators, users: r.varint()? })
        })
    }
}
