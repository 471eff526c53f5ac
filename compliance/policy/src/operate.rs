//! Authorises the commands that change the cluster itself.

use hansard_domain::meta::compliance::audit::AuditAction;
use hansard_domain::meta::compliance::policy::PolicyAction;
use hansard_domain::meta::compliance::throttle::ThrottleAction;
use hansard_domain::meta::identity::social::SocialAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, CredentialKind, NotesKind};
use hansard_domain::meta::{MetaAction, ShardAction};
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

    pub fn rule(&self) -> RuleId {
        self.rule
    }
}

/// Authorises a `meta` command from a user, or from the cluster itself if `principal` is `None`.
pub fn decide_meta(principal: Option<&Principal>, action: MetaAction) -> Result<MetaPermit, Refusal> {
    let (actor, rule) = match principal {
        None => (PersonId::SYSTEM, RuleId::ClusterKeepsItself),
        Some(principal) => (principal.person, authorize_person(principal, &action)?),
    };
    Ok(MetaPermit { actor, action, rule })
}

/// Authorises an audited access that rests on the user's role, and needs no scope or case. Whether the user is a
/// records officer is checked during apply.
pub fn permit_access_by_role(principal: &Principal, reason: String, details: String) -> MetaPermit {
    let access = AuditAction::Access { case: String::new(), reason, room: None, details };
    let rule = if principal.operator { RuleId::OperatorsOperate } else { RuleId::OfficersKeepRecords };
    MetaPermit { actor: principal.person, action: MetaAction::Account(AccountAction::Audit(access)), rule }
}

fn authorize_person(principal: &Principal, action: &MetaAction) -> Result<RuleId, Refusal> {
    match action {
        // Any signed-in user may invite a user who has never signed in.
        MetaAction::EnrollPerson { .. } => Ok(RuleId::ClusterKeepsItself),
        MetaAction::RevokeToken { .. }
        | MetaAction::RevokePerson { .. }
        | MetaAction::ActivateNode(_)
        | MetaAction::DecommissionNode(_)
        | MetaAction::OrderPlacement { .. }
        | MetaAction::Shards(ShardAction::Add { .. } | ShardAction::SetWeight { .. } | ShardAction::Cancel)
        | MetaAction::RaiseLevel(_) => match principal.operator {
            true => Ok(RuleId::OperatorsOperate),
            false => Err(Refusal::NotOperator),
        },
        // Only the cluster proposes these, to carry out operators' orders.
        MetaAction::Bootstrap { .. }
        | MetaAction::RegisterNode(_)
        | MetaAction::RetireNode(_)
        | MetaAction::SetPlacement { .. }
        | MetaAction::SetReplicas { .. }
        | MetaAction::SetNodeKey { .. }
        | MetaAction::RecordTime(_)
        | MetaAction::Failover(_)
        | MetaAction::Shards(ShardAction::Place { .. } | ShardAction::Open { .. } | ShardAction::GiveUp { .. })
        | MetaAction::Restore { .. } => Err(Refusal::NotAllowed),
        MetaAction::Account(action) => authorize_account_action(principal, action),
        MetaAction::Policy(action) => authorize_policy_action(principal, action),
        // Only nodes block senders, based on the spam throttle's counts.
        MetaAction::Throttle(ThrottleAction::Stop { .. }) => Err(Refusal::NotAllowed),
        MetaAction::Throttle(ThrottleAction::Release { .. }) => match principal.operator {
            true => Ok(RuleId::OperatorsOperate),
            false => Err(Refusal::NotOperator),
        },
    }
}

/// Authorises policy and contact actions. The active policy defines who may approve contacts besides operators, so the
/// replicas check that.
fn authorize_policy_action(principal: &Principal, action: &PolicyAction) -> Result<RuleId, Refusal> {
    match action {
        PolicyAction::Propose(_) if !principal.operator => Err(Refusal::NotOperator),
        PolicyAction::RequestContact { .. } => Ok(RuleId::PeopleKeepAccounts),
        _ if principal.operator => Ok(RuleId::OperatorsOperate),
        _ => Ok(RuleId::ApproversDecide),
    }
}

/// Authorises account actions. Conditions on who owns an account or credential are checked during apply, under the rule
/// returned here.
fn authorize_account_action(principal: &Principal, action: &AccountAction) -> Result<RuleId, Refusal> {
    let own = |person: PersonId| person == principal.person;
    let operate = match principal.operator {
        true => Ok(RuleId::OperatorsOperate),
        false => Err(Refusal::NotOperator),
    };
    let provision = if principal.provision { Ok(RuleId::DirectoryKeepsPeople) } else { operate };
    match action {
        // The active policy defines who may sponsor guests, so the replicas check that.
        AccountAction::MakeAccount { attributes, .. } if attributes.mentions(Attribute::Sponsor) => {
            Ok(RuleId::SponsorsInvite)
        }
        AccountAction::MakeAccount { attributes, .. } if attributes.mentions(Attribute::InvitedBy) => operate,
        AccountAction::Invitation(_) => Ok(RuleId::SponsorsInvite),
        AccountAction::MakeAccount { attributes, .. } if attributes.id(Attribute::Owner).is_some_and(own) => {
            Ok(RuleId::PeopleKeepAccounts)
        }
        AccountAction::ChangeAccount { person, changes, .. } if own(*person) && !principal.provision => {
            match changes.mentions(Attribute::Claimed) && !principal.operator {
                true => Err(Refusal::NotOperator),
                false => Ok(RuleId::PeopleKeepAccounts),
            }
        }
        AccountAction::SaveNotes { person, kind: NotesKind::Settings, .. } => match own(*person) {
            true => Ok(RuleId::PeopleKeepAccounts),
            false => Err(Refusal::NotAllowed),
        },
        AccountAction::MakeAccount { .. }
        | AccountAction::ChangeAccount { .. }
        | AccountAction::SaveNotes { .. }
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
        AccountAction::RequestApproval(change) if change.is_compliance() => operate.or(Ok(RuleId::OfficersKeepRecords)),
        AccountAction::RequestApproval(change) if change.is_from_directory() => provision,
        AccountAction::RequestApproval(_) | AccountAction::Import(_) => operate,
        AccountAction::Approve(_) | AccountAction::Reject(_) => operate.or(Ok(RuleId::OfficersKeepRecords)),
        AccountAction::Audit(
            AuditAction::Access { .. }
            | AuditAction::Export { .. }
            | AuditAction::SaveCollection { .. }
            | AuditAction::Collect { .. },
        ) => Ok(RuleId::AuditorsAccess),
        AccountAction::Audit(AuditAction::AcceptNotice { .. }) => Ok(RuleId::PeopleAccept),
        AccountAction::Audit(_) | AccountAction::Social(SocialAction::EraseAvatar { .. }) => {
            operate.or(Ok(RuleId::OfficersKeepRecords))
        }
        // Only nodes propose this, after they have checked holds and retention.
        AccountAction::Social(SocialAction::EraseProfile { .. }) => Err(Refusal::NotAllowed),
        AccountAction::Social(action) if action.person().is_some_and(own) => Ok(RuleId::PeopleKeepAccounts),
        AccountAction::Social(SocialAction::SetAvatar { .. }) => Err(Refusal::NotAllowed),
        AccountAction::Social(SocialAction::RemoveAvatar { .. }) => operate,
        AccountAction::Social(_) => operate.or(Ok(RuleId::PeopleKeepAccounts)),
        AccountAction::Push(action) if !action.is_from_worker() && action.person().is_some_and(own) => {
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
    use hansard_domain::meta::compliance::approvals::ApprovalAction;
    use hansard_domain::meta::identity::Attributes;
    use hansard_domain::meta::identity::push::PushAction;
    use hansard_domain::meta::identity::social::Picture;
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
        let add = MetaAction::Shards(ShardAction::Add { count: 1, office: None, confined: Vec::new() });
        assert_eq!(decide_meta(Some(&plain), add.clone()), Err(Refusal::NotOperator));
        assert!(decide_meta(Some(&operator), add).is_ok());
        let place = MetaAction::Shards(ShardAction::Place { shard: Default::default(), voters: vec![7] });
        assert_eq!(decide_meta(Some(&operator), place), Err(Refusal::NotAllowed));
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
        let give = AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: true });
        let group = AccountAction::EndGroup(GroupId::default());
        let (case, reason, room, details) = ("1".into(), "why".into(), None, String::new());
        let access = AccountAction::Audit(AuditAction::Access { case, reason, room, details });
        let hold = AccountAction::RequestApproval(ApprovalAction::LiftHold(HoldId::default()));
        let officer = AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: BEN, officer: true });
        let (officer_rule, auditor) = (Ok(RuleId::OfficersKeepRecords), Ok(RuleId::AuditorsAccess));
        let (own, operate) = (Ok(RuleId::PeopleKeepAccounts), Ok(RuleId::OperatorsOperate));
        let (directory, no) = (Ok(RuleId::DirectoryKeepsPeople), Err(Refusal::NotOperator));
        for (action, [plain, operator, provisioner]) in [
            (change(ANN), [own, own, directory]),
            (change(BEN), [no, operate, directory]),
            (group, [no, operate, directory]),
            (give, [no, operate, no]),
            (officer, [no, operate, no]),
            (hold, [officer_rule, operate, officer_rule]),
            (access, [auditor; 3]),
            (AccountAction::Social(SocialAction::RemoveAvatar { person: ANN }), [own; 3]),
            (AccountAction::Social(SocialAction::RemoveAvatar { person: BEN }), [no, operate, no]),
            (AccountAction::Push(PushAction::Test { person: ANN }), [own; 3]),
            (AccountAction::Push(PushAction::Test { person: BEN }), [Err(Refusal::NotAllowed); 3]),
            (AccountAction::Push(PushAction::Expire { person: ANN, created_us: 1 }), [Err(Refusal::NotAllowed); 3]),
            (
                AccountAction::Social(SocialAction::SetAvatar { person: BEN, picture: Picture::default() }),
                [Err(Refusal::NotAllowed); 3],
            ),
            (token("chat"), [own, own, own]),
            (token("chat provision"), [no, own, no]),
            (AccountAction::EndCredential(CredentialId::default()), [own, operate, own]),
            (AccountAction::UseCredential(CredentialId::default()), [Err(Refusal::NotAllowed); 3]),
        ] {
            let principals = [principal(false, false), principal(true, false), principal(false, true)];
            let found = principals.map(|who| authorize_person(&who, &MetaAction::Account(action.clone())));
            assert_eq!(found, [plain, operator, provisioner], "{action:?}");
        }
    }
}
