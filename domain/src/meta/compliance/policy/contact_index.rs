//! Indexes of current contacts: by each of the two users, and by expiry time. Contacts that predate the index are
//! backfilled once, in batches.

use super::rows::{Contact, contact_key, head, pair_of, put_head};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::WITHDRAWN_ACCESS;
use crate::limits::CONTACTS_AT_ONCE;
use crate::meta::context::{Checked, Cx};
use crate::model::policy_head::IndexedContacts;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns a contact's key in the expiry index: the expiry time, then the two users.
pub(super) fn end_key(until_us: i64, pair: [PersonId; 2]) -> [u8; 40] {
    let mut key = [0; 40];
    key[..8].copy_from_slice(&until_us.to_be_bytes());
    key[8..].copy_from_slice(&contact_key(pair));
    key
}

pub(super) fn put(stage: &mut Stage<'_>, pair: [PersonId; 2], before: Option<&Contact>, contact: &Contact) {
    if let Some(before) = before.filter(|before| before.ended_us == 0 && before.until_us != 0) {
        stage.put(Table::ContactEnd, &end_key(before.until_us, pair), None);
    }
    stage.put(Table::Contact, &contact_key(pair), Some(contact.encode()));
    update_index(stage, pair, contact);
}

/// Adds a contact to the indexes, or removes it if it has ended.
fn update_index(stage: &mut Stage<'_>, pair: [PersonId; 2], contact: &Contact) {
    let [one, other] = pair;
    let is_active = contact.ended_us == 0;
    for key in [keys::pair(one.as_bytes(), other.as_bytes()), keys::pair(other.as_bytes(), one.as_bytes())] {
        stage.put(Table::PersonContact, &key, is_active.then(Vec::new));
    }
    if is_active && contact.until_us != 0 {
        stage.put(Table::ContactEnd, &end_key(contact.until_us, pair), Some(Vec::new()));
    }
}

/// Marks the index as complete if no contact exists yet, since there is nothing to backfill.
pub(super) fn skip_backfill_if_empty(cx: &mut Cx<'_, '_>) -> Result<(), ReadFailed> {
    let mut head = head(cx.stage)?;
    if head.contacts == IndexedContacts::UpTo(None) {
        let mut any = false;
        cx.stage.rows.scan(Table::Contact, &[], &keys::end_of(&[]), false, &mut |_, _| {
            any = true;
            false
        })?;
        if !any {
            head.contacts = IndexedContacts::All;
            put_head(cx.stage, &head);
        }
    }
    Ok(())
}

/// Backfills the next batch of older contacts into the index.
pub(super) fn backfill(cx: &mut Cx<'_, '_>) -> Checked {
    let mut head = head(cx.stage)?;
    let IndexedContacts::UpTo(last) = head.contacts else {
        // From this level, the command also serves to advance the search for former groups.
        return Ok(if cx.level >= WITHDRAWN_ACCESS { Ok(()) } else { Err(Refusal::InvalidAction) });
    };
    let (from, mut next) = (last.map_or_else(Vec::new, |last| keys::after(&last)), Vec::new());
    cx.stage.rows.scan(Table::Contact, &from, &keys::end_of(&[]), false, &mut |key, _| {
        next.push(<[u8; 32]>::try_from(key).expect("keys of this table are two people"));
        next.len() < CONTACTS_AT_ONCE
    })?;
    let new = cx.stage.changed(Table::Contact).filter(|key| *key >= &from[..]);
    next.extend(new.map(|key| <[u8; 32]>::try_from(key).expect("keys of this table are two people")));
    next.sort_unstable();
    next.dedup();
    next.truncate(CONTACTS_AT_ONCE);
    for key in &next {
        // Read the staged row, because the current batch may have changed it.
        if let Some(row) = cx.stage.get(Table::Contact, key)? {
            update_index(cx.stage, pair_of(key), &expect_intact(Contact::decode(&row), Table::Contact));
        }
    }
    head.contacts = match next.last().filter(|_| next.len() == CONTACTS_AT_ONCE) {
        Some(last) => IndexedContacts::UpTo(Some(*last)),
        None => IndexedContacts::All,
    };
    put_head(cx.stage, &head);
    Ok(Ok(()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::RequestId;
    use crate::crypto::envelope::Salt;
    use crate::meta::command::policy::PolicyAction;
    use crate::meta::command::{MetaAction, MetaBatch, MetaCommand};
    use crate::meta::compliance::policy::read::{are_indexed, contacts, overdue};
    use crate::meta::compliance::policy::tests::{ANN, BEN, CID, OLGA, OPERATE, START_US, World};
    use crate::meta::state::Meta;
    use crate::model::policy_head::{HEAD, PolicyHead};
    use crate::rules::rule_id::RuleId;
    use crate::store::rows::{Change, Key};

    const LATER_US: i64 = START_US + 500;

    fn found(world: &World, of: Option<PersonId>, now_us: i64) -> Vec<[PersonId; 2]> {
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let Ok(page) = contacts(&world.rows, of, after, 1, now_us);
            found.extend(page.items.iter().map(|(pair, _)| *pair));
            after = found.last().copied();
            if !page.more {
                return found;
            }
        }
    }

    /// Returns a world with three contacts: Ann and Ben until `LATER_US`, Cid and Ann without expiry, and Ben and Cid,
    /// which has ended.
    fn world() -> World {
        let mut world = World::new();
        for (pair, until_us) in
            [([BEN, ANN], START_US + 300), ([BEN, ANN], LATER_US), ([CID, ANN], 0), ([BEN, CID], LATER_US)]
        {
            assert_eq!(
                world.run_policy_action(OLGA, OPERATE, PolicyAction::AllowContact { pair, until_us, request: 0 }),
                Ok(())
            );
        }
        assert_eq!(world.run_policy_action(OLGA, OPERATE, PolicyAction::EndContact([CID, BEN])), Ok(()));
        world
    }

    fn check(world: &World) {
        assert_eq!(found(world, Some(ANN), START_US), [[ANN, BEN], [ANN, CID]]);
        assert_eq!(found(world, Some(BEN), START_US), [[BEN, ANN]]);
        assert_eq!(found(world, None, START_US), [[ANN, BEN], [ANN, CID]]);
        assert_eq!(found(world, Some(ANN), LATER_US), [[ANN, CID]], "Ben's contact has expired");
        assert_eq!(
            (overdue(&world.rows, 9, LATER_US - 1), overdue(&world.rows, 9, LATER_US)),
            (Ok(vec![]), Ok(vec![[ANN, BEN]]))
        );
    }

    // Promise resources-are-bounded: Listing a user's contacts costs time proportional to their number, and includes
    // contacts that predate the index.
    #[test]
    fn contacts_are_indexed_by_user_and_by_expiry() {
        let world = world();
        assert_eq!(are_indexed(&world.rows), Ok(true), "the index is complete from the first contact");
        check(&world);
    }

    #[test]
    fn backfill_result_is_independent_of_commit_grouping() {
        let mut world = world();
        let old = Contact { since_us: START_US, until_us: 0, by: OLGA, ended_us: 0, room: None, with_history: false };
        let pairs =
            (0..CONTACTS_AT_ONCE as u128).map(|number| [ANN, PersonId::from_bytes((2 << 120 | number).to_be_bytes())]);
        let put = |table, key: &[u8], value: Vec<u8>| Change { table, key: Key::new(key), value: Some(value.into()) };
        let mut rows: Vec<Change> = pairs.map(|pair| put(Table::Contact, &contact_key(pair), old.encode())).collect();
        let Ok(Some(head)) = world.rows.get(Table::Book, &HEAD) else { panic!("no head row") };
        let head = PolicyHead { contacts: IndexedContacts::default(), ..PolicyHead::decode(&head).expect("a row") };
        rows.push(put(Table::Book, &HEAD, head.encode()));
        world.rows.commit(&rows);
        let command = |number, action| MetaCommand {
            request: RequestId::from_bytes([number; 16]),
            actor: PersonId::SYSTEM,
            stamp_us: LATER_US,
            level: 2,
            rule: RuleId::ClusterKeepsItself.number(),
            salt: Salt([9; 32]),
            action: MetaAction::Policy(action),
        };
        // This contact sorts before most others.
        let allow = PolicyAction::AllowContact { pair: [OLGA, ANN], until_us: 0, request: 0 };
        let batches = [command(0xf0, allow), command(0xf1, PolicyAction::IndexContacts)];
        let batches = batches.map(|command| MetaBatch { commands: vec![command] });
        let run = |batches_per_commit: usize| {
            let mut rows = world.rows.clone();
            let Ok(mut meta) = Meta::load(&rows);
            for together in batches.chunks(batches_per_commit) {
                let Ok(applied) = meta.apply(&rows, &together.iter().collect::<Vec<_>>());
                rows.commit(&applied.changes);
            }
            let Ok(Some(head)) = rows.get(Table::Book, &HEAD) else { panic!("no head row") };
            PolicyHead::decode(&head).expect("a row")
        };
        assert!(matches!(run(1).contacts, IndexedContacts::UpTo(Some(_))), "the backfill needs a second step");
        assert_eq!(run(1), run(2));
    }

    // Promise resources-are-bounded.
    #[test]
    fn older_contacts_are_listed_and_backfilled_once() {
        let mut world = world();
        let mut old: Vec<Change> = Vec::new();
        for (table, key, value) in world.rows.iter() {
            let value = match table {
                Table::PersonContact | Table::ContactEnd => None,
                Table::Book if key == HEAD => {
                    let head = PolicyHead::decode(value).expect("a row");
                    Some(PolicyHead { contacts: IndexedContacts::default(), ..head }.encode().into())
                }
                _ => continue,
            };
            old.push(Change { table, key: Key::new(key), value });
        }
        let before = world.rows.clone();
        world.rows.commit(&old);
        assert_eq!((are_indexed(&world.rows), found(&world, Some(BEN), START_US)), (Ok(false), vec![[ANN, BEN]]));
        assert_eq!(overdue(&world.rows, 9, LATER_US), Ok(vec![[ANN, BEN]]));
        let index = |world: &mut World, by| {
            world.run_policy_action(by, RuleId::ClusterKeepsItself, PolicyAction::IndexContacts)
        };
        assert_eq!(index(&mut world, OLGA), Err(Refusal::NotAllowed));
        assert_eq!(index(&mut world, PersonId::SYSTEM), Ok(()));
        assert_eq!(index(&mut world, PersonId::SYSTEM), Err(Refusal::InvalidAction), "already indexed");
        check(&world);
        let ours = |rows: &crate::store::rows::MemRows| {
            let ours = rows
                .iter()
                .filter(|(table, ..)| matches!(table, Table::PersonContact | Table::ContactEnd | Table::Book));
            ours.map(|(table, key, value)| (table, key.to_vec(), value.clone())).collect::<Vec<_>>()
        };
        assert_eq!(ours(&world.rows), ours(&before));
    }
}
