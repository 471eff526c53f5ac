//! The actions on accounts, credentials, groups and approval requests.

use std::borrow::Cow;

use bytes::Bytes;

use super::audit::AuditAction;
use super::import::ImportAction;
use super::invitation::InvitationAction;
use super::push::PushAction;
use super::social::SocialAction;
use crate::base::ids::{CredentialId, GroupId, PersonId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::{
    ACCOUNT_EXPIRY, ACCOUNTS, GOVERNED_CONTENT, GUESTS, IMPORTS, LIMITED_SCOPES, LOST_SHARDS, MIN_RETENTION, OFFICES,
    REVERSIBLE_LAYOUT, SECOND_FACTOR, SOCIAL, STATUSES, STRICT_OFFICES, TRUSTED_TIME, TWO_PERSON_RULE, UPLOAD_SECRET,
    WITHDRAWN_ACCESS,
};
use crate::limits::{MAX_DATA_BYTES, MAX_ISSUER_BYTES, MAX_NOTES_BYTES, MAX_PAGE, MAX_SUBJECT_BYTES};
use crate::meta::model::account::NotesKind;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::audit::Grant;
use crate::meta::model::credential::{CredentialKind, OWN_ISSUER};
use crate::meta::model::push::PushTarget;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AccountAction {
    /// Creates an account. If the subject already has a user id, the account keeps that id.
    MakeAccount {
        person: PersonId,
        /// The identity provider that authenticates the user.
        issuer: String,
        /// The user's identifier at the issuer.
        subject: String,
        attributes: Attributes,
    },
    /// Sets or removes attributes of an account.
    ChangeAccount {
        person: PersonId,
        /// The expected revision of the account, or 0 to accept any.
        revision: u64,
        changes: Attributes,
    },
    /// Links an issuer's subject to a user, so that the subject signs in as that user.
    LinkSubject {
        person: PersonId,
        issuer: String,
        subject: String,
    },
    /// Stores a text of the given kind with a user's account.
    SaveNotes {
        person: PersonId,
        kind: NotesKind,
        /// The expected revision of the stored text.
        revision: u64,
        text: String,
    },
    MakeCredential {
        id: CredentialId,
        kind: CredentialKind,
        /// The user whom the credential signs in. For an invitation, the inviter.
        person: PersonId,
        attributes: Attributes,
        /// A password hash or a passkey. It is left out of the audit log.
        data: Bytes,
    },
    /// Revokes a credential.
    EndCredential(CredentialId),
    /// Records the first use of a credential on a given day.
    UseCredential(CredentialId),
    /// Accepts an invitation, which creates an account or resets a password.
    AcceptInvitation {
        invitation: CredentialId,
        /// The id to assign to the new user.
        person: PersonId,
        /// The name and user name that the invitee chose.
        attributes: Attributes,
        /// The password hash. It is left out of the audit log.
        data: Bytes,
    },
    MakeGroup {
        group: GroupId,
        attributes: Attributes,
    },
    /// Sets or removes attributes of a group.
    ChangeGroup {
        group: GroupId,
        /// The expected revision of the group, or 0 to accept any.
        revision: u64,
        changes: Attributes,
    },
    ChangeMembers {
        group: GroupId,
        add: Vec<PersonId>,
        remove: Vec<PersonId>,
    },
    /// Deletes a group that has no members.
    EndGroup(GroupId),
    RequestApproval(ApprovalAction),
    /// Approves the approval request with this number.
    Approve(u64),
    /// Rejects the approval request with this number.
    Reject(u64),
    /// Creates a password reset link that is sent to the user's own e-mail address. Requires feature level 3.
    MailReset {
        /// The number of the approval request for the reset.
        approval: u64,
        /// The SHA-256 of the link's secret.
        hash: [u8; 32],
    },
    /// A compliance action or an audited access.
    Audit(AuditAction),
    /// Changes an avatar, a custom group or a custom emoji. Requires feature level 3.
    Social(SocialAction),
    /// A Web Push action. Requires feature level 3.
    Push(PushAction),
    /// An action on an import. Requires feature level 4.
    Import(ImportAction),
    /// An action on an invited account or a sponsored guest. Requires feature level 5.
    Invitation(InvitationAction),
}

impl AccountAction {
    /// Returns the kind of audit log entry that the action writes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::MakeAccount { .. } => Kind::AccountCreated,
            Self::ChangeAccount { .. } => Kind::AccountChanged,
            Self::LinkSubject { .. } => Kind::SubjectLinked,
            Self::SaveNotes { .. } => Kind::NotesKept,
            Self::MakeCredential { .. } => Kind::CredentialCreated,
            Self::EndCredential(_) => Kind::CredentialEnded,
            Self::UseCredential(_) => Kind::CredentialUsed,
            Self::AcceptInvitation { .. } => Kind::InvitationAccepted,
            Self::MakeGroup { .. } => Kind::GroupCreated,
            Self::ChangeGroup { .. } => Kind::GroupChanged,
            Self::ChangeMembers { .. } => Kind::GroupMembersChanged,
            Self::EndGroup(_) => Kind::GroupEnded,
            Self::RequestApproval(_) => Kind::ActAsked,
            Self::Approve(_) => Kind::ActConfirmed,
            Self::Reject(_) => Kind::ActRefused,
            Self::MailReset { .. } => Kind::ResetMailed,
            Self::Audit(action) => action.kind(),
            Self::Social(action) => action.kind(),
            Self::Push(action) => action.kind(),
            Self::Import(action) => action.kind(),
            Self::Invitation(action) => action.kind(),
        }
    }

    /// Returns the user whom the action affects.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::MakeAccount { person, .. }
            | Self::ChangeAccount { person, .. }
            | Self::LinkSubject { person, .. }
            | Self::SaveNotes { person, .. }
            | Self::MakeCredential { person, .. }
            | Self::AcceptInvitation { person, .. }
            | Self::RequestApproval(
                ApprovalAction::SetOperator { person, .. }
                | ApprovalAction::SetOfficer { person, .. }
                | ApprovalAction::ResetPassword(person)
                | ApprovalAction::LockOut(person),
            ) => Some(*person),
            Self::Audit(action) => action.person(),
            Self::Social(action) => action.person(),
            Self::Push(action) => action.person(),
            Self::Import(action) => action.person(),
            Self::Invitation(action) => Some(action.person()),
            _ => None,
        }
    }

    /// Returns the lowest feature level at which replicas can decode the action.
    pub fn min_level(&self) -> u64 {
        match self {
            Self::ChangeAccount { changes, .. } if changes.mentions(Attribute::PostOnly) => WITHDRAWN_ACCESS,
            Self::MakeAccount { attributes, .. } if attributes.mentions(Attribute::InvitedBy) => GUESTS,
            Self::Invitation(_) => GUESTS,
            Self::MakeCredential { kind: CredentialKind::Totp, .. } => SECOND_FACTOR,
            Self::MakeCredential { kind: CredentialKind::UploadSecret, .. } => UPLOAD_SECRET,
            Self::ChangeAccount { changes, .. } if changes.mentions(Attribute::Status) => STATUSES,
            Self::MakeAccount { attributes, .. }
            | Self::ChangeAccount { changes: attributes, .. }
            | Self::MakeCredential { attributes, .. }
                if attributes.mentions(Attribute::Ends) =>
            {
                ACCOUNT_EXPIRY
            }
            Self::RequestApproval(ApprovalAction::SetOffice(plan)) if plan.strict.is_some() => STRICT_OFFICES,
            Self::RequestApproval(ApprovalAction::SetOffice(_) | ApprovalAction::Failover { .. }) => OFFICES,
            Self::RequestApproval(ApprovalAction::SetShard { .. } | ApprovalAction::RemoveOffice(_)) => {
                REVERSIBLE_LAYOUT
            }
            Self::RequestApproval(ApprovalAction::DeclareLost { .. }) => LOST_SHARDS,
            Self::RequestApproval(ApprovalAction::TrustClocks { .. }) => TRUSTED_TIME,
            Self::RequestApproval(ApprovalAction::LockOut(_) | ApprovalAction::ChangeSignIns(_)) => TWO_PERSON_RULE,
            Self::Audit(AuditAction::SetMinRetention { .. } | AuditAction::RequestErasure { .. }) => MIN_RETENTION,
            Self::Audit(AuditAction::RequestScope { grant: Grant::Reviews | Grant::Statistics, .. }) => LIMITED_SCOPES,
            Self::Social(SocialAction::EraseProfile { kept, .. }) if !kept.0.is_empty() => crate::level::KEPT_SCOPES,
            Self::Social(SocialAction::EraseProfile { .. }) => GOVERNED_CONTENT,
            Self::Social(_) => SOCIAL,
            Self::Push(action) => action.min_level(),
            Self::Import(ImportAction::MatchUser { .. }) | Self::RequestApproval(ApprovalAction::WithdrawImport(_)) => {
                crate::level::IMPORT_REPAIRS
            }
            Self::Import(_) | Self::RequestApproval(ApprovalAction::Import(_)) => IMPORTS,
            _ => ACCOUNTS,
        }
    }

    /// Returns the issuer and subject for which the action creates an account. If that subject already has a user id,
    /// the action affects that user instead of the one in its `person` field.
    pub fn subject(&self) -> Option<(Cow<'_, str>, Cow<'_, str>)> {
        match self {
            Self::MakeAccount { issuer, subject, .. } => Some((issuer.into(), subject.into())),
            Self::AcceptInvitation { invitation, .. } => Some((OWN_ISSUER.into(), invitation.to_string().into())),
            _ => None,
        }
    }

    /// Returns a copy of the action that creates the account for `other`.
    pub(crate) fn with_person(&self, other: PersonId) -> Self {
        let mut action = self.clone();
        if let Self::MakeAccount { person, .. } | Self::AcceptInvitation { person, .. } = &mut action {
            *person = other;
        }
        action
    }

    /// Whether the action may revoke tokens or change roles. All routers must be notified of such changes.
    pub(crate) fn may_revoke(&self) -> bool {
        match self {
            Self::MakeAccount { attributes, .. } | Self::ChangeAccount { changes: attributes, .. } => {
                [Attribute::Inactive, Attribute::Cut, Attribute::Zone, Attribute::PostOnly]
                    .iter()
                    .any(|attribute| attributes.mentions(*attribute))
            }
            Self::LinkSubject { .. }
            | Self::MakeCredential { .. }
            | Self::EndCredential(_)
            | Self::AcceptInvitation { .. }
            | Self::RequestApproval(ApprovalAction::LockOut(_))
            | Self::Invitation(InvitationAction::SetGuestEnd { .. })
            | Self::Approve(_)
            | Self::Audit(AuditAction::PublishNotice { .. }) => true,
            _ => false,
        }
    }

    /// Whether the action changes a bot's owner. Since feature level 3, all routers must be notified of this.
    pub(crate) fn changes_owner(&self) -> bool {
        matches!(self, Self::ChangeAccount { changes, .. } if changes.mentions(Attribute::Owner))
    }

    /// Returns the form of the action that is written to the audit log and used to recognise retries. It omits secrets,
    /// which may differ between retries, and picture bytes, which must stay erasable.
    pub(crate) fn recorded(&self) -> Self {
        let mut action = self.clone();
        if let Self::MakeCredential { data, .. } | Self::AcceptInvitation { data, .. } = &mut action {
            *data = Bytes::new();
        }
        if let Self::Push(PushAction::Subscribe { target, .. }) = &mut action {
            *target = PushTarget::default();
        }
        if let Self::Social(SocialAction::SetAvatar { picture, .. } | SocialAction::AddEmoji { picture, .. }) =
            &mut action
        {
            picture.data.clear();
        }
        action
    }

    /// Returns the canonical encoding of all fields.
    pub fn content(&self) -> Bytes {
        let mut out = Vec::new();
        match self {
            Self::MakeAccount { person, issuer, subject, attributes } => {
                put_subject(person, issuer, subject, &mut out);
                attributes.encode_to(&mut out);
            }
            Self::ChangeAccount { person, revision, changes } => {
                out.put_array(person.as_bytes());
                out.put_varint(*revision);
                changes.encode_to(&mut out);
            }
            Self::LinkSubject { person, issuer, subject } => put_subject(person, issuer, subject, &mut out),
            Self::SaveNotes { person, kind, revision, text } => {
                out.put_array(person.as_bytes());
                out.put_u8(*kind as u8);
                out.put_varint(*revision);
                out.put_blob(text.as_bytes());
            }
            Self::MakeCredential { id, kind, person, attributes, data } => {
                out.put_array(id.as_bytes());
                out.put_u8(*kind as u8);
                out.put_array(person.as_bytes());
                attributes.encode_to(&mut out);
                out.put_blob(data);
            }
            Self::EndCredential(id) | Self::UseCredential(id) => out.put_array(id.as_bytes()),
            Self::AcceptInvitation { invitation, person, attributes, data } => {
                out.put_array(invitation.as_bytes());
                out.put_array(person.as_bytes());
                attributes.encode_to(&mut out);
                out.put_blob(data);
            }
            Self::MakeGroup { group, attributes } => {
                out.put_array(group.as_bytes());
                attributes.encode_to(&mut out);
            }
            Self::ChangeGroup { group, revision, changes } => {
                out.put_array(group.as_bytes());
                out.put_varint(*revision);
                changes.encode_to(&mut out);
            }
            Self::ChangeMembers { group, add, remove } => {
                out.put_array(group.as_bytes());
                for people in [add, remove] {
                    out.put_varint(people.len() as u64);
                    people.iter().for_each(|person| out.put_array(person.as_bytes()));
                }
            }
            Self::EndGroup(group) => out.put_array(group.as_bytes()),
            Self::RequestApproval(action) => action.encode_to(&mut out),
            Self::Approve(approval) | Self::Reject(approval) => out.put_varint(*approval),
            Self::MailReset { approval, hash } => {
                out.put_varint(*approval);
                out.put_array(hash);
            }
            Self::Audit(action) => action.encode_to(&mut out),
            Self::Social(action) => action.encode_to(&mut out),
            Self::Push(action) => action.encode_to(&mut out),
            Self::Import(action) => action.encode_to(&mut out),
            Self::Invitation(action) => action.encode_to(&mut out),
        }
        out.into()
    }

    pub fn from_content(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(content, "account command");
        let action = Self::read(kind, r)?;
        r.end()?;
        Ok(action)
    }

    fn read(kind: Kind, r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match kind {
            Kind::AccountCreated => {
                let (person, issuer, subject) = take_subject(r)?;
                Self::MakeAccount { person, issuer, subject, attributes: Attributes::decode_from(r)? }
            }
            Kind::AccountChanged => {
                Self::ChangeAccount { person: person(r)?, revision: r.varint()?, changes: Attributes::decode_from(r)? }
            }
            Kind::SubjectLinked => {
                let (person, issuer, subject) = take_subject(r)?;
                Self::LinkSubject { person, issuer, subject }
            }
            Kind::NotesKept => Self::SaveNotes {
                person: person(r)?,
                kind: NotesKind::from_number(r.u8()?).ok_or(r.malformed())?,
                revision: r.varint()?,
                text: r.text(MAX_NOTES_BYTES)?.to_owned(),
            },
            Kind::CredentialCreated => Self::MakeCredential {
                id: credential(r)?,
                kind: CredentialKind::from_number(r.u8()?).ok_or(r.malformed())?,
                person: person(r)?,
                attributes: Attributes::decode_from(r)?,
                data: r.blob(MAX_DATA_BYTES)?,
            },
            Kind::CredentialEnded => Self::EndCredential(credential(r)?),
            Kind::CredentialUsed => Self::UseCredential(credential(r)?),
            Kind::InvitationAccepted => Self::AcceptInvitation {
                invitation: credential(r)?,
                person: person(r)?,
                attributes: Attributes::decode_from(r)?,
                data: r.blob(MAX_DATA_BYTES)?,
            },
            Kind::GroupCreated => Self::MakeGroup { group: group(r)?, attributes: Attributes::decode_from(r)? },
            Kind::GroupChanged => {
                Self::ChangeGroup { group: group(r)?, revision: r.varint()?, changes: Attributes::decode_from(r)? }
            }
            Kind::GroupMembersChanged => Self::ChangeMembers { group: group(r)?, add: people(r)?, remove: people(r)? },
            Kind::GroupEnded => Self::EndGroup(group(r)?),
            Kind::ActAsked => Self::RequestApproval(ApprovalAction::decode_from(r)?),
            Kind::ActConfirmed => Self::Approve(r.varint()?),
            Kind::ActRefused => Self::Reject(r.varint()?),
            Kind::ResetMailed => Self::MailReset { approval: r.varint()?, hash: r.array()? },
            kind if AuditAction::makes(kind) => Self::Audit(AuditAction::read(kind, r)?),
            kind if SocialAction::makes(kind) => Self::Social(SocialAction::read(kind, r)?),
            kind if PushAction::makes(kind) => Self::Push(PushAction::read(kind, r)?),
            kind if ImportAction::makes(kind) => Self::Import(ImportAction::read(kind, r)?),
            kind if InvitationAction::makes(kind) => Self::Invitation(InvitationAction::read(kind, r)?),
            _ => return Err(r.malformed()),
        })
    }
}

fn put_subject(person: &PersonId, issuer: &str, subject: &str, out: &mut Vec<u8>) {
    out.put_array(person.as_bytes());
    out.put_blob(issuer.as_bytes());
    out.put_blob(subject.as_bytes());
}

fn take_subject(r: &mut Reader<'_>) -> Result<(PersonId, String, String), CodecError> {
    Ok((person(r)?, r.text(MAX_ISSUER_BYTES)?.to_owned(), r.text(MAX_SUBJECT_BYTES)?.to_owned()))
}

fn person(r: &mut Reader<'_>) -> Result<PersonId, CodecError> {
    r.array().map(PersonId::from_bytes)
}

fn credential(r: &mut Reader<'_>) -> Result<CredentialId, CodecError> {
    r.array().map(CredentialId::from_bytes)
}

fn group(r: &mut Reader<'_>) -> Result<GroupId, CodecError> {
    r.array().map(GroupId::from_bytes)
}

fn people(r: &mut Reader<'_>) -> Result<Vec<PersonId>, CodecError> {
    let count = r.count(MAX_PAGE)?;
    (0..count).map(|_| person(r)).collect()
}
