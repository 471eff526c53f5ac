//! Declares which commands of `meta` need a second user's approval. The matches have no wildcard, so a new command
//! does not compile until it is listed here.

use super::MetaAction;
use super::account::AccountAction;
use super::audit::AuditAction;
use super::failover::FailoverAction;
use super::import::ImportAction;
use super::invitation::InvitationAction;
use super::policy::PolicyAction;
use super::push::PushAction;
use super::shards::ShardAction;
use super::social::SocialAction;
use super::throttle::ThrottleAction;

/// Whether a command needs a second user's approval.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Approval {
    /// The command takes effect immediately.
    NotNeeded,
    /// The command creates an approval request, and the change takes effect once that is approved.
    Required,
    /// The command creates an approval request in some cases, such as when it shortens a retention period.
    Conditional,
    /// Like `Conditional`, but the response does not name the request.
    Implicit,
    /// In some cases, the command is refused with `SECOND_PERSON` unless a request was approved beforehand.
    Prior,
}

impl MetaAction {
    /// Whether the command needs approval. Debug builds verify that its handler agrees.
    pub const fn approval(&self) -> Approval {
        match self {
            // Revoking another approver's tokens twice in a day needs approval.
            Self::RevokePerson { .. } => Approval::Implicit,
            Self::Account(action) => of_account(action),
            Self::Policy(PolicyAction::Propose(_)) => Approval::Required,
            Self::Policy(
                PolicyAction::RequestContact { .. }
                | PolicyAction::AllowContact { .. }
                | PolicyAction::AllowInRoom { .. }
                | PolicyAction::RefuseContact(_)
                | PolicyAction::EndContact(_)
                | PolicyAction::IndexContacts,
            )
            | Self::Throttle(ThrottleAction::Stop { .. } | ThrottleAction::Release { .. })
            // The cluster proposes these steps after the failover itself was approved.
            | Self::Failover(FailoverAction::Begin { .. } | FailoverAction::HandOver { .. })
            | Self::Shards(
                ShardAction::Add { .. }
                | ShardAction::Place { .. }
                | ShardAction::GiveUp { .. }
                | ShardAction::Open { .. }
                | ShardAction::SetWeight { .. }
                | ShardAction::Cancel,
            )
            | Self::Bootstrap { .. }
            | Self::EnrollPerson { .. }
            | Self::RevokeToken { .. }
            | Self::RegisterNode(_)
            | Self::ActivateNode(_)
            | Self::DecommissionNode(_)
            | Self::RetireNode(_)
            | Self::SetPlacement { .. }
            | Self::SetReplicas { .. }
            | Self::RaiseLevel(_)
            | Self::SetNodeKey { .. }
            | Self::Restore { .. }
            | Self::RecordTime(_)
            | Self::OrderPlacement { .. } => Approval::NotNeeded,
        }
    }
}

const fn of_account(action: &AccountAction) -> Approval {
    match action {
        AccountAction::RequestApproval(_) | AccountAction::Import(ImportAction::Request { .. }) => Approval::Required,
        // Accepting an operator's invitation requests the role.
        AccountAction::AcceptInvitation { .. } => Approval::Implicit,
        // These can let one user sign in as another, by a changed sign-in name or a password reset link.
        AccountAction::ChangeAccount { .. }
        | AccountAction::LinkSubject { .. }
        | AccountAction::MakeCredential { .. }
        | AccountAction::MailReset { .. } => Approval::Prior,
        AccountAction::Audit(action) => of_audit(action),
        AccountAction::MakeAccount { .. }
        | AccountAction::SaveNotes { .. }
        | AccountAction::EndCredential(_)
        | AccountAction::UseCredential(_)
        | AccountAction::MakeGroup { .. }
        | AccountAction::ChangeGroup { .. }
        | AccountAction::ChangeMembers { .. }
        | AccountAction::EndGroup(_)
        | AccountAction::Approve(_)
        | AccountAction::Reject(_)
        // These links lead only to accounts that were never used, or go only to the user's own address.
        | AccountAction::Invitation(
            InvitationAction::RequestLink { .. } | InvitationAction::CreateLink { .. } | InvitationAction::SetGuestEnd { .. },
        )
        | AccountAction::Import(ImportAction::End { .. } | ImportAction::AddUser { .. } | ImportAction::MatchUser { .. })
        | AccountAction::Social(
            SocialAction::SetAvatar { .. }
            | SocialAction::RemoveAvatar { .. }
            | SocialAction::EraseAvatar { .. }
            | SocialAction::CreateGroup { .. }
            | SocialAction::RenameGroup { .. }
            | SocialAction::ChangeMembers { .. }
            | SocialAction::EndGroup { .. }
            | SocialAction::AddEmoji { .. }
            | SocialAction::RemoveEmoji { .. }
            | SocialAction::EraseProfile { .. },
        )
        | AccountAction::Push(
            PushAction::SetSender { .. }
            | PushAction::Subscribe { .. }
            | PushAction::Unsubscribe { .. }
            | PushAction::Expire { .. }
            | PushAction::Test { .. }
            | PushAction::ReportTest { .. },
        ) => Approval::NotNeeded,
    }
}

const fn of_audit(action: &AuditAction) -> Approval {
    match action {
        AuditAction::RequestScope { .. } => Approval::Required,
        // An early erasure always needs approval, but creates no request if the same one is pending.
        AuditAction::SetRetention { .. } | AuditAction::SetMinRetention { .. } | AuditAction::RequestErasure { .. } => {
            Approval::Conditional
        }
        AuditAction::SaveCase { .. }
        | AuditAction::EndScope { .. }
        | AuditAction::Access { .. }
        | AuditAction::Export { .. }
        | AuditAction::PlaceHold { .. }
        | AuditAction::RecordErasure { .. }
        | AuditAction::PublishNotice { .. }
        | AuditAction::AcceptNotice { .. }
        | AuditAction::SaveCollection { .. }
        | AuditAction::Collect { .. } => Approval::NotNeeded,
    }
}
