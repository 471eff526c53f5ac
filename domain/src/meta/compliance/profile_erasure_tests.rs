//! The erasure of profile entries.

use super::profile_erasure::ProfileEntry;
use crate::base::ids::{GroupId, PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::level::{GOVERNED_CONTENT, KEPT_SCOPES, SOCIAL};
use crate::lookup::leaf::leaf;
use crate::meta::command::account::AccountAction;
use crate::meta::command::social::SocialAction;
use crate::meta::command::{MetaAction, MetaBatch, MetaCommand};
use crate::meta::identity::read::credential;
use crate::meta::identity::social::profile;
use crate::meta::model::account::NotesKind;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{CredentialKind, passkey_id};
use crate::meta::model::extent::ResolvedExtent;
use crate::meta::model::social::Picture;
use crate::meta::outcome::MetaOutcome;
use crate::meta::state::Meta;
use crate::meta::testkit::{ANN, OLGA, World, token};
use crate::rules::rule_id::RuleId;

const SECRET: &str = "illness";

fn set(attribute: Attribute, text: &str) -> AccountAction {
    AccountAction::ChangeAccount { person: ANN, revision: 0, changes: Attributes::default().with(attribute, text) }
}

fn write(world: &mut World, level: u64, action: AccountAction) -> ProfileEntry {
    world.level = level;
    world.ok(ANN, RuleId::PeopleKeepAccounts, action);
    world.level = GOVERNED_CONTENT;
    let leaf = leaf(&world.rows, ShardId::META, world.meta.record_size() - 1).unwrap().unwrap();
    ProfileEntry::of(&leaf.header, &leaf.body).unwrap()
}

fn erase(world: &mut World, entry: &ProfileEntry, holds: u64, ground: &str) -> Result<(), Refusal> {
    match world.run(PersonId::SYSTEM, 0, entry.erasure_at(world.level, holds, ground)) {
        MetaOutcome::Refused(refusal) => Err(refusal),
        _ => Ok(()),
    }
}

fn has_secret(world: &World) -> bool {
    world.rows.iter().any(|(_, key, row)| String::from_utf8_lossy(&[key, &row[..]].concat()).contains(SECRET))
}

// Promise erased-is-gone.
#[test]
fn erased_profile_value_remains_in_no_row() {
    let picture = || Picture::new(SECRET.into());
    let social = [
        SocialAction::SetAvatar { person: ANN, picture: picture() },
        SocialAction::AddEmoji { name: SECRET.into(), picture: picture() },
        SocialAction::CreateGroup { group: GroupId::from_bytes([1; 16]), name: SECRET.into(), members: vec![ANN] },
    ];
    let texts = profile::ATTRIBUTES.map(|(attribute, _)| set(attribute, SECRET));
    for action in texts.into_iter().chain(social.map(AccountAction::Social)) {
        for level in [SOCIAL.max(action.min_level()), GOVERNED_CONTENT] {
            let mut world = World::with_operator();
            let entry = write(&mut world, level, action.clone());
            let hash = |world: &World| leaf(&world.rows, ShardId::META, entry.header.index).unwrap().unwrap().hash();
            let before = hash(&world);
            assert!(has_secret(&world));
            assert_eq!(erase(&mut world, &entry, 0, "GDPR 17"), Ok(()));
            assert_eq!((has_secret(&world), hash(&world)), (false, before), "{action:?}");
        }
    }
}

fn credential_with(person: PersonId, kind: CredentialKind, attribute: Attribute) -> AccountAction {
    let mut action = token([3; 32], person, kind);
    if let AccountAction::MakeCredential { attributes, .. } = &mut action {
        attributes.set(attribute, SECRET);
    }
    action
}

// Promise erased-is-gone.
#[test]
fn settings_and_labels_are_erased_but_do_not_expire() {
    let mut world = World::with_operator();
    let settings = |revision| AccountAction::SaveNotes {
        person: ANN,
        kind: NotesKind::Settings,
        revision,
        text: format!("{SECRET} {revision}"),
    };
    let (id, attributes) = (passkey_id(b"key"), Attributes::default().with(Attribute::Label, SECRET));
    let passkey = AccountAction::MakeCredential {
        id,
        kind: CredentialKind::Passkey,
        person: ANN,
        attributes,
        data: "key".into(),
    };
    let actions = [settings(0), settings(1), credential_with(ANN, CredentialKind::Token, Attribute::Label), passkey];
    for entry in actions.map(|action| write(&mut world, SOCIAL, action)) {
        assert!(has_secret(&world) && entry.is_in_use(&world.rows, i64::MAX).unwrap());
        assert_eq!(erase(&mut world, &entry, 0, "GDPR 17"), Ok(()));
    }
    assert!(!has_secret(&world));
    assert_eq!(credential(&world.rows, id).unwrap().unwrap().data, "key");
    assert_eq!(world.refused(ANN, RuleId::PeopleKeepAccounts, settings(2)), Refusal::RevisionStale);
}

#[test]
fn erasure_of_a_label_records_the_scopes_of_its_token() {
    for level in [GOVERNED_CONTENT, KEPT_SCOPES] {
        let (mut world, mut action) =
            (World::with_operator(), credential_with(ANN, CredentialKind::Token, Attribute::Label));
        let AccountAction::MakeCredential { attributes, .. } = &mut action else { unreachable!() };
        attributes.set(Attribute::Scopes, "chat");
        let entry = write(&mut world, SOCIAL, action);
        world.level = level;
        assert_eq!((erase(&mut world, &entry, 0, "GDPR 17"), has_secret(&world)), (Ok(()), false));
        let is_recorded = world.rows.iter().any(|(_, _, row)| String::from_utf8_lossy(row).contains("scopes=chat"));
        assert_eq!(is_recorded, level == KEPT_SCOPES);
        let erasure = entry.erasure_at(level, 0, "GDPR 17");
        assert_eq!(MetaAction::of_entry(erasure.kind(), &erasure.content()), Ok(erasure));
    }
}

#[test]
fn profile_erasure_skips_invitations_and_browser_sessions() {
    for (kind, attribute) in
        [(CredentialKind::Invitation, Attribute::Name), (CredentialKind::Browser, Attribute::Label)]
    {
        let mut world = World::with_operator();
        world.ok(OLGA, RuleId::OperatorsOperate, credential_with(OLGA, kind, attribute));
        let leaf = leaf(&world.rows, ShardId::META, world.meta.record_size() - 1).unwrap().unwrap();
        assert!(ProfileEntry::of(&leaf.header, &leaf.body).is_none());
    }
}

#[test]
fn the_assigned_name_survives_erasure_even_if_the_user_typed_it() {
    for names in [[SECRET, "ann Müller"], ["ann Müller", SECRET]] {
        let mut world = World::with_operator();
        for entry in names.map(|name| write(&mut world, GOVERNED_CONTENT, set(Attribute::Name, name))) {
            assert_eq!(erase(&mut world, &entry, 0, "GDPR 17"), Ok(()));
        }
        assert_eq!((has_secret(&world), world.account(ANN).attributes.text(Attribute::Name)), (false, "ann Müller"));
    }
}

// Promise holds-preserve.
#[test]
fn hold_protects_current_picture_uploaded_before_its_period() {
    let mut world = World::with_operator();
    let add = |data: &'static str| SocialAction::AddEmoji { name: "deal".into(), picture: Picture::new(data.into()) };
    let [old, _, current] = [add("old"), SocialAction::RemoveEmoji { name: "deal".into() }, add(SECRET)]
        .map(|action| write(&mut world, SOCIAL, AccountAction::Social(action)));
    let (people, from_us) = (Some(vec![ANN]), current.header.time_us + 1);
    let holds = [ResolvedExtent { people, rooms: Vec::new(), from_us, until_us: i64::MAX, words: Vec::new() }];
    assert_eq!([&old, &current].map(|entry| entry.shows_held_picture(&world.rows, &holds).unwrap()), [false, true]);
    assert_eq!(erase(&mut world, &old, 0, "GDPR 17"), Ok(()));
    assert!(has_secret(&world), "the newer picture of the same name remains");
}

#[test]
fn profile_entry_expires_only_if_replaced_and_holds_are_unchanged() {
    let mut world = World::with_operator();
    let entry = write(&mut world, GOVERNED_CONTENT, set(Attribute::Office, SECRET));
    assert_eq!(erase(&mut world, &entry, 0, ""), Err(Refusal::PolicyChanged));
    write(&mut world, GOVERNED_CONTENT, set(Attribute::Office, "Denver"));
    assert_eq!(erase(&mut world, &entry, 7, ""), Err(Refusal::PolicyChanged));
    assert_eq!(erase(&mut world, &entry, 0, ""), Ok(()));
    assert_eq!((has_secret(&world), world.account(ANN).attributes.text(Attribute::Office)), (false, "Denver"));
}

#[test]
fn batching_entry_with_its_erasure_gives_same_rows() {
    let world = World::with_operator();
    let erase = SocialAction::EraseProfile {
        person: ANN,
        index: world.meta.record_size(),
        holds: 0,
        ground: "why".into(),
        kept: Default::default(),
    };
    let [first, second] =
        [(1, set(Attribute::Office, SECRET)), (2, AccountAction::Social(erase))].map(|(id, action)| {
            let (request, action) = (RequestId::from_bytes([id; 16]), MetaAction::Account(action));
            let (level, salt) = (GOVERNED_CONTENT, crate::Salt::default());
            MetaBatch { commands: vec![MetaCommand { request, actor: ANN, stamp_us: 0, level, rule: 0, salt, action }] }
        });
    let rows_after = |commits: &[&[&MetaBatch]]| -> Vec<_> {
        let mut rows = world.rows.clone();
        for batches in commits {
            let applied = Meta::load(&rows).unwrap().apply(&rows, batches).unwrap();
            assert!(applied.outcomes.iter().all(|outcome| matches!(outcome, MetaOutcome::Committed { .. })));
            rows.commit(&applied.changes);
        }
        rows.iter().map(|(table, key, row)| (table, key.to_vec(), row.clone())).collect()
    };
    assert_eq!(rows_after(&[&[&first, &second]]), rows_after(&[&[&first], &[&second]]));
}
