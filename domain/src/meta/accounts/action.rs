//! The actions on accounts, credentials, groups and acts.

use std::borrow::Cow;

use bytes::Bytes;

use super::attributes::{Attribute, Attributes};
use super::audit::{AuditAction, Grant};
use super::credentials::{CredentialKind, OWN_ISSUER};
use super::deed::Deed;
use super::push::{PushAction, PushTarget};
use super::social::SocialAction;
use crate::base::ids::{CredentialId, GroupId, PersonId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::{
    ACCOUNTS, ACCOUNTS_END, BELIEVED_TIME, GOVERNED_CONTENT, LEAST_TIMES, OFFICES, PUSH, REVIEWS_ALONE, SECOND_PEOPLE,
    SOCIAL, STRICT_OFFICES,
};
use crate::limits::{MAX_DATA_BYTES, MAX_ISSUER_BYTES, MAX_NOTES_BYTES, MAX_PAGE, MAX_SUBJECT_BYTES};

/// What a text is that is kept with an account.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum NotesKind {
    /// Settings of the person's clients.
    Settings = 1,
    /// What the company's directory says besides.
    Directory = 2,
    /// When the person was last told by e-mail that something waits, microseconds UTC.
    Digest = 3,
}

impl NotesKind {
    /// The kind with this number.
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Settings),
            2 => Some(Self::Directory),
            3 => Some(Self::Digest),
            _ => None,
        }
    }
}

/// An action on an account, a credential, a group or an act.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AccountAction {
    /// Somebody gets an account, and an id unless the subject has one.
    MakeAccount {
        /// The id to give.
        person: PersonId,
        /// Who vouches for the person.
        issuer: String,
        /// As whom.
        subject: String,
        /// What is known.
        attributes: Attributes,
    },
    /// More or less is known of a person.
    ChangeAccount {
        /// Whom.
        person: PersonId,
        /// The revision that was read; 0 for any.
        revision: u64,
        /// What changes.
        changes: Attributes,
    },
    /// A subject is this person from now on.
    LinkSubject {
        /// Who.
        person: PersonId,
        /// The issuer.
        issuer: String,
        /// Its subject.
        subject: String,
    },
    /// Keeps a text with an account.
    KeepNotes {
        /// Whose.
        person: PersonId,
        /// What it is.
        kind: NotesKind,
        /// The revision that was read.
        revision: u64,
        /// The text.
        text: String,
    },
    /// There is a new way for somebody to come in.
    MakeCredential {
        /// Its id.
        id: CredentialId,
        /// What it is.
        kind: CredentialKind,
        /// Whom it lets in; who invites.
        person: PersonId,
        /// What is known of it.
        attributes: Attributes,
        /// A password's hash, or a passkey. The record does not keep it.
        data: Bytes,
    },
    /// A credential is good for nothing any more.
    EndCredential(CredentialId),
    /// Somebody came in by a credential, for the first time on a day.
    UseCredential(CredentialId),
    /// Somebody comes by an invitation.
    AcceptInvitation {
        /// Which.
        invitation: CredentialId,
        /// The id to give.
        person: PersonId,
        /// How they call themselves.
        attributes: Attributes,
        /// Their password's hash. The record does not keep it.
        data: Bytes,
    },
    /// There is a new group.
    MakeGroup {
        /// Its id.
        group: GroupId,
        /// What is known.
        attributes: Attributes,
    },
    /// More or less is known of a group.
    ChangeGroup {
        /// Which.
        group: GroupId,
        /// The revision that was read; 0 for any.
        revision: u64,
        /// What changes.
        changes: Attributes,
    },
    /// A group has other members.
    ChangeMembers {
        /// Which.
        group: GroupId,
        /// Who comes in.
        add: Vec<PersonId>,
        /// Who goes.
        remove: Vec<PersonId>,
    },
    /// A group without members is no more.
    EndGroup(GroupId),
    /// An act of two people is asked for.
    AskAct(Deed),
    /// The second person says yes.
    ConfirmAct(u64),
    /// Somebody says no.
    RefuseAct(u64),
    /// Since the third feature level: a link for another password goes to the person's own e-mail address.
    MailReset {
        /// The act that asks for it.
        act: u64,
        /// The SHA-256 of the link's secret.
        hash: [u8; 32],
    },
    /// Who answers for the record changes something, or somebody looks at it.
    Audit(AuditAction),
    /// Since the third feature level: a face, a custom group or a custom emoji changes.
    Social(SocialAction),
    /// Likewise: Web Push.
    Push(PushAction),
}

impl AccountAction {
    /// The kind of entry that it makes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::MakeAccount { .. } => Kind::AccountCreated,
            Self::ChangeAccount { .. } => Kind::AccountChanged,
            Self::LinkSubject { .. } => Kind::SubjectLinked,
            Self::KeepNotes { .. } => Kind::NotesKept,
            Self::MakeCredential { .. } => Kind::CredentialCreated,
            Self::EndCredential(_) => Kind::CredentialEnded,
            Self::UseCredential(_) => Kind::CredentialUsed,
            Self::AcceptInvitation { .. } => Kind::InvitationAccepted,
            Self::MakeGroup { .. } => Kind::GroupCreated,
            Self::ChangeGroup { .. } => Kind::GroupChanged,
            Self::ChangeMembers { .. } => Kind::GroupMembersChanged,
            Self::EndGroup(_) => Kind::GroupEnded,
            Self::AskAct(_) => Kind::ActAsked,
            Self::ConfirmAct(_) => Kind::ActConfirmed,
            Self::RefuseAct(_) => Kind::ActRefused,
            Self::MailReset { .. } => Kind::ResetMailed,
            Self::Audit(action) => action.kind(),
            Self::Social(action) => action.kind(),
            Self::Push(action) => action.kind(),
        }
    }

    /// Whom it is about.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::MakeAccount { person, .. }
            | Self::ChangeAccount { person, .. }
            | Self::LinkSubject { person, .. }
            | Self::KeepNotes { person, .. }
            | Self::MakeCredential { person, .. }
            | Self::AcceptInvitation { person, .. }
            | Self::AskAct(
                Deed::SetOperator { person, .. }
                | Deed::SetOfficer { person, .. }
                | Deed::ResetPassword(person)
                | Deed::LockOut(person),
            ) => Some(*person),
            Self::Audit(action) => action.person(),
            Self::Social(action) => action.person(),
            Self::Push(action) => action.person(),
            _ => None,
        }
    }

    /// The feature level from which on replicas can read it.
    pub fn since(&self) -> u64 {
        match self {
            Self::MakeAccount { attributes: told, .. }
            | Self::ChangeAccount { changes: told, .. }
            | Self::MakeCredential { attributes: told, .. }
                if told.speaks_of(Attribute::Ends) =>
            {
                ACCOUNTS_END
            }
            Self::AskAct(Deed::SetOffice(plan)) if plan.strict.is_some() => STRICT_OFFICES,
            Self::AskAct(Deed::SetOffice(_) | Deed::Rescue { .. }) => OFFICES,
            Self::AskAct(Deed::BelieveTime { .. }) => BELIEVED_TIME,
            Self::AskAct(Deed::LockOut(_) | Deed::ChangeSignIns(_)) => SECOND_PEOPLE,
            Self::Audit(AuditAction::SetLeast { .. } | AuditAction::AskErasure { .. }) => LEAST_TIMES,
            Self::Audit(AuditAction::AskScope { grant: Grant::Reviews | Grant::Figures, .. }) => REVIEWS_ALONE,
            Self::Social(SocialAction::EraseProfile { .. }) => GOVERNED_CONTENT,
            Self::Social(_) => SOCIAL,
            Self::Push(_) => PUSH,
            _ => ACCOUNTS,
        }
    }

    /// By whose name it gives somebody an account: whoever has that name is whom it is about, and has perhaps another
    /// id than it says.
    pub fn subject(&self) -> Option<(Cow<'_, str>, Cow<'_, str>)> {
        match self {
            Self::MakeAccount { issuer, subject, .. } => Some((issuer.into(), subject.into())),
            Self::AcceptInvitation { invitation, .. } => Some((OWN_ISSUER.into(), invitation.to_string().into())),
            _ => None,
        }
    }

    /// The same about another person.
    pub(crate) fn about(&self, other: PersonId) -> Self {
        let mut told = self.clone();
        if let Self::MakeAccount { person, .. } | Self::AcceptInvitation { person, .. } = &mut told {
            *person = other;
        }
        told
    }

    /// Whether it may end tokens or change roles, of which all routers must hear.
    pub(crate) fn may_revoke(&self) -> bool {
        match self {
            Self::MakeAccount { attributes: told, .. } | Self::ChangeAccount { changes: told, .. } => {
                [Attribute::Inactive, Attribute::Cut, Attribute::Zone].iter().any(|of| told.speaks_of(*of))
            }
            Self::LinkSubject { .. }
            | Self::MakeCredential { .. }
            | Self::EndCredential(_)
            | Self::AcceptInvitation { .. }
            | Self::AskAct(Deed::LockOut(_))
            | Self::ConfirmAct(_)
            | Self::Audit(AuditAction::PublishNotice { .. }) => true,
            _ => false,
        }
    }

    /// Whether a bot gets another owner, of which all routers must hear since the third feature level.
    pub(crate) fn gives_owner(&self) -> bool {
        matches!(self, Self::ChangeAccount { changes, .. } if changes.speaks_of(Attribute::Owner))
    }

    /// What the record keeps, and knows a repeated request by: all but what nobody shall ever read, which may differ
    /// from try to try, and the bytes of pictures, which must stay erasable.
    pub(crate) fn recorded(&self) -> Self {
        let mut kept = self.clone();
        if let Self::MakeCredential { data, .. } | Self::AcceptInvitation { data, .. } = &mut kept {
            *data = Bytes::new();
        }
        if let Self::Push(PushAction::Subscribe { target, .. }) = &mut kept {
            *target = PushTarget::default();
        }
        if let Self::Social(SocialAction::SetFace { picture, .. } | SocialAction::AddEmoji { picture, .. }) = &mut kept
        {
            picture.data.clear();
        }
        kept
    }

    /// All fields, canonical.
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
            Self::KeepNotes { person, kind, revision, text } => {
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
            Self::AskAct(deed) => deed.encode_to(&mut out),
            Self::ConfirmAct(act) | Self::RefuseAct(act) => out.put_varint(*act),
            Self::MailReset { act, hash } => {
                out.put_varint(*act);
                out.put_array(hash);
            }
            Self::Audit(action) => action.encode_to(&mut out),
            Self::Social(action) => action.encode_to(&mut out),
            Self::Push(action) => action.encode_to(&mut out),
        }
        out.into()
    }

    /// Reads what `content` wrote.
    ///
    /// # Errors
    /// When it is something else.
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
            Kind::NotesKept => Self::KeepNotes {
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
            Kind::ActAsked => Self::AskAct(Deed::decode_from(r)?),
            Kind::ActConfirmed => Self::ConfirmAct(r.varint()?),
            Kind::ActRefused => Self::RefuseAct(r.varint()?),
            Kind::ResetMailed => Self::MailReset { act: r.varint()?, hash: r.array()? },
            kind if AuditAction::makes(kind) => Self::Audit(AuditAction::read(kind, r)?),
            kind if SocialAction::makes(kind) => Self::Social(SocialAction::read(kind, r)?),
            kind if PushAction::makes(kind) => Self::Push(PushAction::read(kind, r)?),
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
