//! Tests the permissions, limits and encoding of avatars, custom groups and custom emoji.

use super::read::{is_name_allowed, is_reserved, list_emoji};
use crate::base::ids::{GroupId, HoldId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::SOCIAL;
use crate::limits::{MAX_CUSTOM_GROUPS_A_PERSON, MAX_EMOJI_A_PERSON, MAX_SOCIAL_CHANGES_A_DAY};
use crate::meta::apply::accounts::DAY_US;
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::command::audit::AuditAction;
use crate::meta::command::social::SocialAction;
use crate::meta::identity;
use crate::meta::identity::read::person;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::extent::Extent;
use crate::meta::model::social::{Digest, Picture};
use crate::meta::outcome::MetaOutcome;
use crate::meta::testkit::{ANN, BEN, CID, OLGA, World};
use crate::properties::golden::{golden, rows_of};
use crate::rules::rule_id::RuleId;

const GROUP: GroupId = GroupId::from_bytes([0xee; 16]);
const PIXELS: &[u8] = b"the pixels";

fn world() -> World {
    let mut world = World::with_operator();
    world.level = SOCIAL;
    world
}

impl World {
    fn social(&mut self, actor: PersonId, action: SocialAction) -> Result<(), Refusal> {
        let rule = if actor == OLGA { RuleId::OperatorsOperate } else { RuleId::PeopleKeepAccounts };
        match self.run(actor, rule.number(), MetaAction::Account(AccountAction::Social(action))) {
            MetaOutcome::Refused(refusal) => Err(refusal),
            _ => Ok(()),
        }
    }

    fn rows_with_pixels(&self) -> usize {
        self.rows.iter().filter(|(.., row)| row.windows(PIXELS.len()).any(|part| part == PIXELS)).count()
    }
}

fn set_avatar(person: PersonId) -> SocialAction {
    SocialAction::SetAvatar { person, picture: Picture::new(PIXELS.into()) }
}

fn erase_avatar(person: PersonId) -> SocialAction {
    SocialAction::EraseAvatar { person, case: String::new(), ground: "Art. 17".into() }
}

fn create(group: GroupId, name: &str) -> SocialAction {
    SocialAction::CreateGroup { group, name: name.into(), members: vec![BEN] }
}

fn members(add: &[PersonId], remove: &[PersonId]) -> SocialAction {
    SocialAction::ChangeMembers { group: GROUP, add: add.to_vec(), remove: remove.to_vec() }
}

fn add_emoji(name: &str) -> SocialAction {
    SocialAction::AddEmoji { name: name.into(), picture: Picture::new(PIXELS.into()) }
}

#[test]
fn avatar_is_erased_from_all_rows_unless_held() {
    let mut world = world();
    let case = AuditAction::SaveCase { number: "1".into(), title: "Leak".into(), closed: false };
    let extent = Extent { people: vec![BEN], ..Extent::default() };
    let hold = AuditAction::PlaceHold { hold: HoldId::default(), case: "1".into(), reason: "why".into(), extent };
    for action in [case, hold] {
        world.ok(OLGA, RuleId::OperatorsOperate, AccountAction::Audit(action));
    }
    assert_eq!(world.social(ANN, set_avatar(ANN)), Ok(()));
    assert_eq!(Digest::of_avatar(&world.account(ANN).attributes), Some(Picture::new(PIXELS.into()).digest));
    assert_eq!(world.rows_with_pixels(), 1);
    assert_eq!(world.social(BEN, erase_avatar(ANN)), Err(Refusal::NotOfficer));
    assert_eq!(world.social(OLGA, erase_avatar(ANN)), Ok(()));
    assert_eq!((world.rows_with_pixels(), Digest::of_avatar(&world.account(ANN).attributes)), (0, None));
    assert_eq!(world.social(BEN, set_avatar(BEN)), Ok(()));
    assert_eq!(world.social(OLGA, erase_avatar(BEN)), Err(Refusal::Held));
}

#[test]
fn merging_an_account_removes_its_avatar() {
    let mut world = world();
    assert_eq!(world.social(BEN, set_avatar(BEN)), Ok(()));
    let Ok(Some(ben)) = person(&world.rows, BEN) else { panic!("Ben is known") };
    let link = AccountAction::LinkSubject { person: ANN, issuer: ben.issuer, subject: ben.subject };
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, link);
    assert_eq!((world.rows_with_pixels(), Digest::of_avatar(&world.account(ANN).attributes)), (0, None));
}

#[test]
fn only_creator_or_operator_manages_groups_and_emoji() {
    let mut world = world();
    let (rename, end) =
        (SocialAction::RenameGroup { group: GROUP, name: "dinner".into() }, SocialAction::EndGroup { group: GROUP });
    let (other, remove) = (GroupId::from_bytes([1; 16]), SocialAction::RemoveEmoji { name: "yay".into() });
    for (actor, action, outcome) in [
        (ANN, create(GROUP, "l\u{443}nch"), Err(Refusal::InvalidContent)),
        (ANN, create(GROUP, "lunch"), Ok(())),
        (BEN, create(other, "lunch"), Err(Refusal::NameTaken)),
        (CID, members(&[CID], &[]), Err(Refusal::NotCreator)),
        (BEN, members(&[PersonId::from_bytes([3; 16])], &[]), Err(Refusal::PersonUnknown)),
        (BEN, members(&[CID], &[BEN]), Ok(())),
        (BEN, members(&[BEN], &[]), Err(Refusal::NotCreator)),
        (CID, rename.clone(), Err(Refusal::NotCreator)),
        (ANN, rename, Ok(())),
        (BEN, create(other, "lunch"), Ok(())),
        (CID, end.clone(), Err(Refusal::NotCreator)),
        (OLGA, end.clone(), Ok(())),
        (ANN, end, Err(Refusal::GroupUnknown)),
        (ANN, add_emoji("30"), Err(Refusal::InvalidContent)),
        (ANN, add_emoji("yay"), Ok(())),
        (BEN, add_emoji("yay"), Err(Refusal::NameTaken)),
        (BEN, remove.clone(), Err(Refusal::NotCreator)),
        (OLGA, remove.clone(), Ok(())),
        (ANN, remove, Err(Refusal::EmojiUnknown)),
    ] {
        assert_eq!(world.social(actor, action.clone()), outcome, "{action:?}");
    }
    assert_eq!(world.rows_with_pixels(), 0);
}

#[test]
fn custom_group_does_not_block_company_group_name() {
    let mut world = world();
    assert_eq!(world.social(ANN, create(GROUP, "legal-team")), Ok(()));
    assert_eq!(identity::read::group(&world.rows, GROUP), Ok(None));
    assert_eq!(identity::read::groups_of(&world.rows, BEN, None, 10).map(|page| page.items), Ok(vec![]));
    assert_eq!(is_reserved(&world.rows, "legal-team"), Ok(false));
    let attributes = Attributes::default().with(Attribute::Name, "Legal-Team");
    world.ok(OLGA, RuleId::DirectoryKeepsPeople, AccountAction::MakeGroup { group: GroupId::default(), attributes });
    for name in ["legal-team", "legal__team-", "olga", "here"] {
        assert_eq!(is_reserved(&world.rows, name), Ok(true), "{name}");
    }
    let changes = Attributes::default().with(Attribute::Name, "Büro & Recht");
    world.ok(
        OLGA,
        RuleId::DirectoryKeepsPeople,
        AccountAction::ChangeGroup { group: GroupId::default(), revision: 0, changes },
    );
    assert_eq!(
        ["buro-recht", "here", "buro"].map(|name| is_name_allowed(&world.rows, name)),
        [Ok(false), Ok(false), Ok(true)]
    );
}

// Promise resources-are-bounded.
#[test]
fn additions_are_limited_per_user_but_removals_are_not() {
    let mut world = world();
    for number in 0..MAX_CUSTOM_GROUPS_A_PERSON {
        let id = GroupId::from_bytes(u128::from(number).to_be_bytes());
        assert_eq!(world.social(ANN, create(id, &format!("g{number}"))), Ok(()));
    }
    assert_eq!(world.social(ANN, create(GROUP, "more")), Err(Refusal::TooManyGroups));
    assert_eq!(world.social(BEN, create(GROUP, "more")), Ok(()));
    let crowd: Vec<_> = (0..256u128).map(|number| PersonId::from_bytes(number.to_be_bytes())).collect();
    assert_eq!(world.social(BEN, members(&crowd, &[])), Err(Refusal::GroupFull));
    for number in 0..MAX_EMOJI_A_PERSON {
        assert_eq!(world.social(ANN, add_emoji(&format!("e{number}"))), Ok(()));
    }
    assert_eq!(world.social(ANN, add_emoji("more")), Err(Refusal::TooManyEmoji));
    let Ok(first) = list_emoji(&world.rows, None, 60, |_| Ok(true));
    let Ok(rest) = list_emoji(&world.rows, Some(&first.items[59].name), 60, |_| Ok(true));
    assert_eq!((first.more, rest.items.len(), rest.more), (true, 40, false));
    for _ in MAX_CUSTOM_GROUPS_A_PERSON + MAX_EMOJI_A_PERSON..MAX_SOCIAL_CHANGES_A_DAY {
        assert_eq!(world.social(ANN, set_avatar(ANN)), Ok(()));
    }
    assert_eq!(world.social(ANN, set_avatar(ANN)), Err(Refusal::TooManyChanges));
    assert_eq!(world.social(ANN, SocialAction::RemoveEmoji { name: "e0".into() }), Ok(()));
    world.now_us += DAY_US;
    assert_eq!(world.social(ANN, add_emoji("more")), Ok(()));
}

// Promise rolling-upgrades.
#[test]
fn social_formats_match_golden_file_and_need_feature_level() {
    assert_eq!(World::with_operator().social(ANN, set_avatar(ANN)), Err(Refusal::LevelTooLow));
    let (mut world, mut lines) = (world(), Vec::new());
    let other = GroupId::from_bytes([1; 16]);
    for action in [
        set_avatar(OLGA),
        SocialAction::RemoveAvatar { person: ANN },
        erase_avatar(BEN),
        create(GROUP, "lunch"),
        SocialAction::RenameGroup { group: GROUP, name: "dinner".into() },
        members(&[ANN, CID], &[BEN]),
        create(other, "brief"),
        SocialAction::EndGroup { group: other },
        add_emoji("yay"),
        add_emoji("nay"),
        SocialAction::RemoveEmoji { name: "nay".into() },
    ] {
        let name = format!("{:?} {}", action.kind(), action.kind().number());
        lines.push((name, AccountAction::Social(action.clone()).content().to_vec()));
        assert_eq!(world.social(OLGA, action), Ok(()));
    }
    let ours = ["Face", "CustomGroup", "Emoji", "Usage", "Account 01"];
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| ours.iter().any(|table| name.starts_with(table))));
    lines.push(("root".to_owned(), world.meta.record_root().to_vec()));
    golden("social.hex", &lines);
}
