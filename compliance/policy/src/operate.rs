//! Authorises the commands that change the cluster itself.

use hansard_domain::meta::MetaAction;
use hansard_domain::meta::accounts::audit::AuditAction;
use hansard_domain::meta::accounts::social::SocialAction;
use hansard_domain::meta::accounts::{AccountAction, Attribute, CredentialKind, NotesKind};
use hansard_domain::meta::book::BookAction;
use hansard_domain::meta::brake::BrakeAction;
use hansard_domain::{PersonId, Refusal, RuleId};

use crate::Principal;

/// Proof that the policy authorised a `meta` command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MetaPermit {
    actor: PersonId,
    action: MetaAction,
    rule: RuleId,
}

impl MetaPermit {
    /// Returns the authorised user, or [`PersonId::SYSTEM`] for the cluster itself.
    pub fn actor(&self) -> PersonId {
        self.actor
    }

    pub fn action(&self) -> &MetaAction {
        &self.action
    }

    pub fn into_action(self) -> MetaAction {
        self.action
    }

    /// Returns the rule that allowed the action.
    pub fn rule(&self) -> RuleId {
        self.rule
    }
}

/// Authorises a `meta` command from a user, or from the cluster itself if `principal` is `None`.
pub fn decide_meta(principal: Option<&Principal>, action: MetaAction) -> Result<MetaPermit, Refusal> {
    let (actor, rule) = match principal {
        None => (PersonId::SYSTEM, RuleId::ClusterKeepsItself),
        Some(principal) => (principal.person, person_may(principal, &action)?),
    };
    Ok(MetaPermit { actor, action, rule })
}

/// Authorises an audited access that rests on the user's role, and needs no scope or case. Whether the user is a
/// records officer is checked during apply.
pub fn look_by_role(principal: &Principal, reason: String, what: String) -> MetaPermit {
    let look = AuditAction::Look { case: String::new(), reason, room: None, what };
    let rule = if principal.operator { RuleId::OperatorsOperate } else { RuleId::OfficersKeepRecords };
    MetaPermit { actor: principal.person, action: MetaAction::Account(AccountAction::Audit(look)), rule }
}

fn person_may(principal: &Principal, action: &MetaAction) -> Result<RuleId, Refusal> {
    match action {
        // Any signed-in user may invite a user who has never signed in.
        MetaAction::EnrollPerson { .. } => Ok(RuleId::ClusterKeepsItself),
        MetaAction::RevokeToken { .. }
        | MetaAction::RevokePerson { .. }
        | MetaAction::ActivateNode(_)
        | MetaAction::DecommissionNode(_)
        | MetaAction::OrderPlacement { .. }
        | MetaAction::RaiseLevel(_) => match principal.operator {
            true => Ok(RuleId::OperatorsOperate),
            false => Err(Refusal::NotOperator),
        },
        // Only the cluster proposes these, to carry out operators' orders.
        MetaAction::Found { .. }
        | MetaAction::RegisterNode(_)
        | MetaAction::RetireNode(_)
        | MetaAction::SetPlacement { .. }
        | MetaAction::SetReplicas { .. }
        | MetaAction::MoveRoom { .. }
        | MetaAction::SetNodeKey { .. }
        | MetaAction::NoteTime(_)
        | MetaAction::Rescue(_)
        | MetaAction::Restore { .. } => Err(Refusal::NotAllowed),
        MetaAction::Account(action) => may_keep(principal, action),
        MetaAction::Book(action) => may_rule(principal, action),
        // Only nodes block senders, based on their counts.
        MetaAction::Brake(BrakeAction::Stop { .. }) => Err(Refusal::NotAllowed),
        MetaAction::Brake(BrakeAction::Release { .. }) => match principal.operator {
            true => Ok(RuleId::OperatorsOperate),
            false => Err(Refusal::NotOperator),
        },
    }
}

/// Authorises policy and contact actions. The active policy defines who may approve contacts besides operators, so the
/// replicas check that.
fn may_rule(principal: &Principal, action: &BookAction) -> Result<RuleId, Refusal> {
    match action {
        BookAction::Propose(_) if !principal.operator => Err(Refusal::NotOperator),
        BookAction::AskContact { .. } => Ok(RuleId::PeopleKeepAccounts),
        _ if principal.operator => Ok(RuleId::OperatorsOperate),
        _ => Ok(RuleId::ApproversDecide),
    }
}

/// Authorises account actions. Conditions on who owns an account or credential are checked during apply, under the rule
/// returned here.
fn may_keep(principal: &Principal, action: &AccountAction) -> Result<RuleId, Refusal> {
    let own = |person: PersonId| person == principal.person;
    let operate = match principal.operator {
        true => Ok(RuleId::OperatorsOperate),
        false => Err(Refusal::NotOperator),
    };
    let provision = if principal.provision { Ok(RuleId::DirectoryKeepsPeople) } else { operate };
    match action {
        AccountAction::MakeAccount { attributes, .. } if attributes.id(Attribute::Owner).is_some_and(own) => {
            Ok(RuleId::PeopleKeepAccounts)
        }
        AccountAction::ChangeAccount { person, changes, .. } if own(*person) && !principal.provision => {
            match changes.speaks_of(Attribute::Claimed) && !principal.operator {
                true => Err(Refusal::NotOperator),
                false => Ok(RuleId::PeopleKeepAccounts),
            }
        }
        AccountAction::KeepNotes { person, kind: NotesKind::Settings, .. } => match own(*person) {
            true => Ok(RuleId::PeopleKeepAccounts),
            false => Err(Refusal::NotAllowed),
        },
        AccountAction::MakeAccount { .. }
        | AccountAction::ChangeAccount { .. }
        | AccountAction::KeepNotes { .. }
        | AccountAction::MakeGroup { .. }
        | AccountAction::ChangeGroup { .. }
        | AccountAction::ChangeMembers { .. }
        | AccountAction::EndGroup(_) => provision,
        AccountAction::LinkSubject { .. } if principal.provision => provision,
        AccountAction::MakeCredential { kind: CredentialKind::Invitation, person, .. } => match own(*person) {
            true => operate,
            false => Err(Refusal::NotAllowed),
        },
        AccountAction::MakeCredential { attributes, .. } => {
            let scopes = attributes.text(Attribute::Scopes);
            match scopes.split_ascii_whitespace().all(|scope| scope == "chat") {
                true => Ok(RuleId::PeopleKeepAccounts),
                false => operate.map(|_| RuleId::PeopleKeepAccounts),
            }
        }
        AccountAction::EndCredential(_) => operate.or(Ok(RuleId::PeopleKeepAccounts)),
        AccountAction::AcceptInvitation { person, .. } if own(*person) => Ok(RuleId::InvitedEnter),
        // Whether the user is a records officer, and may decide this approval request, is checked during apply.
        AccountAction::AskAct(deed) if deed.is_of_record() => operate.or(Ok(RuleId::OfficersKeepRecords)),
        AccountAction::AskAct(deed) if deed.is_of_directory() => provision,
        AccountAction::AskAct(_) => operate,
        AccountAction::ConfirmAct(_) | AccountAction::RefuseAct(_) => operate.or(Ok(RuleId::OfficersKeepRecords)),
        AccountAction::Audit(
            AuditAction::Look { .. }
            | AuditAction::Export { .. }
            | AuditAction::SaveCollection { .. }
            | AuditAction::Collect { .. },
        ) => Ok(RuleId::AuditorsLook),
        AccountAction::Audit(AuditAction::AcceptNotice { .. }) => Ok(RuleId::PeopleAccept),
        AccountAction::Audit(_) | AccountAction::Social(SocialAction::EraseFace { .. }) => {
            operate.or(Ok(RuleId::OfficersKeepRecords))
        }
        // Only nodes propose this, after they have checked holds and retention.
        AccountAction::Social(SocialAction::EraseProfile { .. }) => Err(Refusal::NotAllowed),
        AccountAction::Social(action) if action.person().is_some_and(own) => Ok(RuleId::PeopleKeepAccounts),
        AccountAction::Social(SocialAction::SetFace { .. }) => Err(Refusal::NotAllowed),
        AccountAction::Social(SocialAction::RemoveFace { .. }) => operate,
        AccountAction::Social(_) => operate.or(Ok(RuleId::PeopleKeepAccounts)),
        AccountAction::Push(action) if !action.is_of_worker() && action.person().is_some_and(own) => {
            Ok(RuleId::PeopleKeepAccounts)
        }
        AccountAction::UseCredential(_)
        | AccountAction::Push(_)
        | AccountAction::LinkSubject { .. }
        | AccountAction::MailReset { .. }
        | AccountAction::AcceptInvitation { .. } => Err(Refusal::NotAllowed),
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::accounts::push::PushAction;
    use hansard_domain::meta::accounts::social::Picture;
    use hansard_domain::meta::accounts::{Attributes, Deed};
    use hansard_domain::{CredentialId, GroupId, HoldId};

    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const BEN: PersonId = PersonId::from_bytes([2; 16]);

    fn principal(operator: bool, provision: bool) -> Principal {
        Principal { person: ANN, operator, provision }
    }

    #[test]
    fn cluster_commands_need_operator_or_cluster_itself() {
        let (plain, operator) = (principal(false, false), principal(true, false));
        let decommission = MetaAction::DecommissionNode(7);
        assert_eq!(decide_meta(Some(&plain), decommission.clone()), Err(Refusal::NotOperator));
        let permit = decide_meta(Some(&operator), decommission).expect("operators may");
        assert_eq!((permit.actor(), permit.rule()), (ANN, RuleId::OperatorsOperate));
        assert_eq!(decide_meta(Some(&operator), MetaAction::RetireNode(7)), Err(Refusal::NotAllowed));
        assert!(decide_meta(None, MetaAction::RetireNode(7)).is_ok());
    }

    #[test]
    fn account_actions_are_authorised_by_role() {
        let change = |person| AccountAction::ChangeAccount { person, revision: 0, changes: Attributes::default() };
        let token = |scopes: &str| AccountAction::MakeCredential {
            id: CredentialId::default(),
            kind: CredentialKind::Token,
            person: ANN,
            attributes: Attributes::default().with(Attribute::Scopes, scopes),
            data: "".into(),
        };
        let give = AccountAction::AskAct(Deed::SetOperator { person: BEN, operator: true });
        let group = AccountAction::EndGroup(GroupId::default());
        let (case, reason, room, what) = ("1".into(), "why".into(), None, String::new());
        let look = AccountAction::Audit(AuditAction::Look { case, reason, room, what });
        let hold = AccountAction::AskAct(Deed::LiftHold(HoldId::default()));
        let officer = AccountAction::AskAct(Deed::SetOfficer { person: BEN, officer: true });
        let (keeps, looks) = (Ok(RuleId::OfficersKeepRecords), Ok(RuleId::AuditorsLook));
        let (own, operate) = (Ok(RuleId::PeopleKeepAccounts), Ok(RuleId::OperatorsOperate));
        let (directory, no) = (Ok(RuleId::DirectoryKeepsPeople), Err(Refusal::NotOperator));
        for (action, [plain, operator, provisioner]) in [
            (change(ANN), [own, own, directory]),
            (change(BEN), [no, operate, directory]),
            (group, [no, operate, directory]),
            (give, [no, operate, no]),
            (officer, [no, operate, no]),
            (hold, [keeps, operate, keeps]),
            (look, [looks; 3]),
            (AccountAction::Social(SocialAction::RemoveFace { person: ANN }), [own; 3]),
            (AccountAction::Social(SocialAction::RemoveFace { person: BEN }), [no, operate, no]),
            (AccountAction::Push(PushAction::Test { person: ANN }), [own; 3]),
            (AccountAction::Push(PushAction::Test { person: BEN }), [Err(Refusal::NotAllowed); 3]),
            (AccountAction::Push(PushAction::Expire { person: ANN, created_us: 1 }), [Err(Refusal::NotAllowed); 3]),
            (
                AccountAction::Social(SocialAction::SetFace { person: BEN, picture: Picture::default() }),
                [Err(Refusal::NotAllowed); 3],
            ),
            (token("chat"), [own, own, own]),
            (token("chat provision"), [no, own, no]),
            (AccountAction::EndCredential(CredentialId::default()), [own, operate, own]),
            (AccountAction::UseCredential(CredentialId::default()), [Err(Refusal::NotAllowed); 3]),
        ] {
            let asked = [principal(false, false), principal(true, false), principal(false, true)];
            let found = asked.map(|who| person_may(&who, &MetaAction::Account(action.clone())));
            assert_eq!(found, [plain, operator, provisioner], "{action:?}");
        }
    }
}
