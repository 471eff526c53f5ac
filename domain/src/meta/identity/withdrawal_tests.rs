//! Tests of withdrawn access that need an upgrade or a client-chosen id, and the golden file of its formats.

use super::{
    AccountAction, Attribute, Attributes, CredentialKind, UPLOAD_SECRET_ID, credential, credentials_of, former, totp_id,
};
use crate::base::ids::{GroupId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::WITHDRAWN_ACCESS;
use crate::meta::command::MetaAction;
use crate::meta::command::policy::PolicyAction;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::policy::{Policy, PolicySpec, second_factor::SecondFactor};
use crate::meta::testkit::{ANN, BEN, CID, OLGA, OPERATE, World, invitation, token, two_operators};
use crate::properties::golden::{golden, rows_of};
use crate::rules::rule_id::RuleId;

const OWN: RuleId = RuleId::PeopleKeepAccounts;

fn upgrade(mut world: World) -> World {
    world.run(PersonId::SYSTEM, 0, MetaAction::RaiseLevel(WITHDRAWN_ACCESS));
    world.level = WITHDRAWN_ACCESS;
    world
}

#[test]
fn groups_that_were_left_before_the_upgrade_are_found() {
    let (mut world, group) = (two_operators(), GroupId::from_bytes([5; 16]));
    let change = |add: &[PersonId], remove: &[PersonId]| AccountAction::ChangeMembers {
        group,
        add: add.to_vec(),
        remove: remove.to_vec(),
    };
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::MakeGroup { group, attributes: Attributes::default().with(Attribute::Name, "Research") },
    );
    world.ok(OLGA, OPERATE, change(&[ANN, CID], &[]));
    world.ok(OLGA, OPERATE, change(&[], &[ANN]));
    let left_us = world.now_us;
    let mut world = upgrade(world);
    let left = |world: &World, person| {
        former::of(&world.rows, person)
            .unwrap()
            .iter()
            .map(|former| (former.group, former.until_us))
            .collect::<Vec<_>>()
    };
    assert_eq!([left(&world, ANN), left(&world, CID)], [vec![(Some(group), left_us)], vec![]]);
    world.ok(OLGA, OPERATE, change(&[], &[CID]));
    assert_eq!(left(&world, CID), [(Some(group), world.now_us)]);

    let second_factor = SecondFactor { operators: true, guests: false, everybody: true };
    let policy = Policy::new(PolicySpec { second_factor, ..PolicySpec::default() }).unwrap();
    assert_eq!((Policy::decode(&policy.encode()).as_ref(), policy.min_level()), (Ok(&policy), 5));
    let mut lines = vec![("policy".to_owned(), policy.encode())];
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| name.starts_with("Keeping")));
    golden("level5_withdrawn_access.hex", &lines);
}

#[test]
fn invitations_end_with_the_operator_role() {
    let mut world = upgrade(two_operators());
    world.ok(BEN, OPERATE, invitation([3; 32], BEN, false));
    world.ok(BEN, OWN, token([4; 32], BEN, CredentialKind::Token));
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: false }),
    );
    world.ok(CID, OPERATE, AccountAction::Approve(2));
    let kinds: Vec<_> = credentials_of(&world.rows, BEN).unwrap().into_iter().map(|(_, found)| found.kind).collect();
    assert_eq!(kinds, [CredentialKind::Token]);
}

#[test]
fn token_cannot_occupy_the_id_of_another_credential() {
    let mut world = upgrade(two_operators());
    for (id, kind, person) in
        [(totp_id(ANN), CredentialKind::Totp, ANN), (UPLOAD_SECRET_ID, CredentialKind::UploadSecret, PersonId::SYSTEM)]
    {
        world.ok(CID, OWN, token(id.as_bytes().repeat(2).try_into().unwrap(), CID, CredentialKind::Token));
        world.ok(
            person,
            OWN,
            AccountAction::MakeCredential {
                id,
                kind,
                person,
                attributes: Attributes::default(),
                data: "secret".into(),
            },
        );
        assert_eq!(credential(&world.rows, id).unwrap().map(|found| found.kind), Some(kind));
    }
    assert_eq!(
        world.refused(OLGA, OPERATE, AccountAction::EndCredential(UPLOAD_SECRET_ID)),
        Refusal::CredentialUnknown
    );
}

#[test]
fn index_command_completes_the_search_for_former_groups() {
    let mut world = two_operators();
    let changes = Attributes::default().with(Attribute::Office, "Denver");
    world.repeat(
        3_000,
        ANN,
        OWN,
        &MetaAction::Account(AccountAction::ChangeAccount { person: ANN, revision: 0, changes }),
    );
    world.run(PersonId::SYSTEM, 0, MetaAction::Policy(PolicyAction::IndexContacts));
    let mut world = upgrade(world);
    assert!(former::is_backfill_pending(&world.rows).unwrap());
    world.run(PersonId::SYSTEM, 0, MetaAction::Policy(PolicyAction::IndexContacts));
    assert!(!former::is_backfill_pending(&world.rows).unwrap());
}

#[test]
fn rows_about_invitees_match_the_golden_file() {
    let mut world = upgrade(two_operators());
    let (person, attributes) =
        (PersonId::from_bytes([9; 16]), Attributes::default().with(Attribute::UserName, "guest"));
    world.ok(BEN, OPERATE, invitation([3; 32], BEN, false));
    let invitation = super::id_of_hash(&[3; 32]);
    world.ok(
        person,
        RuleId::InvitedEnter,
        AccountAction::AcceptInvitation { invitation, person, attributes, data: "hash".into() },
    );
    let changes = Attributes::default().with(Attribute::Inactive, [1]);
    world.ok(OLGA, OPERATE, AccountAction::ChangeAccount { person, revision: 0, changes });
    assert_eq!(super::invited_by(&world.rows, BEN).unwrap(), [person]);
    let lines: Vec<_> = rows_of(&world.rows).into_iter().filter(|(name, _)| name.starts_with("Keeping")).collect();
    golden("level5_invitees.hex", &lines);
}
