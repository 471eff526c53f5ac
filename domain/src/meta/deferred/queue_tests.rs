use std::collections::BTreeMap;

use proptest::prelude::*;

use super::queue::{JOURNAL_CHANGES, Queue};
use super::revocations::Subject;
use super::rows::{all, capacity, content_of};
use crate::base::ids::{CredentialId, PersonId, ShardId, TokenHash};
use crate::level::UNLIMITED_REVOCATIONS;
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::CredentialKind;
use crate::meta::view::PersonEpoch;
use crate::model::content::Content;
use crate::properties::counted_rows::CountedRows;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::testkit::{ANN, BOB, CID, SHARD, World, command};

/// An office's first shard, and a queue that follows it.
struct Office {
    first: World,
    queue: Queue,
    requests: u64,
}

fn defer(holder: Option<PersonId>, action: &MetaAction) -> (Action, Content) {
    (Action::Defer { kind: action.kind().number(), rule: 1, holder, epoch: 0, standing: 0 }, content_of(action))
}

fn revoke_token(number: u64) -> (Action, Content) {
    defer(None, &MetaAction::RevokeToken { token: number.to_string(), expires_s: 0 })
}

fn forward(index: u64) -> (Action, Content) {
    (Action::PassOn { index }, Content::default())
}

impl Office {
    fn new() -> Self {
        Self { first: World::empty(), queue: Queue::default(), requests: 0 }
    }

    fn apply(&mut self, actions: impl IntoIterator<Item = (Action, Content)>) {
        let commands = actions.into_iter().map(|(action, content)| {
            self.requests += 1;
            Command { level: UNLIMITED_REVOCATIONS, ..command(self.requests, BOB, action, &content) }
        });
        let commands = commands.collect();
        assert!(self.first.apply(commands).iter().all(|outcome| matches!(outcome, Outcome::Committed { .. })));
    }

    /// Updates the queue. Returns the number of reads, and the number of changes for a router if it needs no more.
    fn update(&mut self) -> (usize, Option<usize>) {
        let (rows, before_us) = (CountedRows::new(&self.first.rows, None), self.queue.changed_us());
        let Ok(queue) = self.queue.update(&rows, SHARD);
        self.queue = queue;
        (rows.reads.get(), self.queue.changes_after(before_us).map(|changes| changes.len()))
    }
}

// Promise resources-are-bounded.
#[test]
fn one_command_costs_the_same_in_a_full_queue_as_in_a_short_one() {
    let costs = [10, capacity(UNLIMITED_REVOCATIONS)].map(|length| {
        let mut office = Office::new();
        for start in (1..length).step_by(1_000) {
            office.apply((start..length.min(start + 1_000)).map(revoke_token));
        }
        office.update();
        office.apply([revoke_token(length)]);
        let deferring = office.update();
        assert_eq!(office.queue.len(), length);
        office.apply([forward(length / 2)]);
        [deferring, office.update()]
    });
    assert_eq!(costs, [[(6, Some(1)), (7, Some(1))]; 2]);
}

#[test]
fn reader_behind_the_journal_needs_the_whole_list() {
    let mut office = Office::new();
    office.apply((0..10).map(revoke_token));
    office.update();
    let before_us = office.queue.changed_us();
    office.apply((10..10 + JOURNAL_CHANGES as u64).map(revoke_token));
    assert_eq!(office.update().1, Some(JOURNAL_CHANGES));
    office.apply([revoke_token(u64::MAX)]);
    assert_eq!((office.update().1, office.queue.changes_after(before_us)), (Some(1), None));
}

#[test]
fn queue_of_another_history_or_shard_is_read_again() {
    let (mut lost, mut office) = (Office::new(), Office { requests: 100, ..Office::new() });
    lost.apply([revoke_token(1)]);
    lost.update();
    assert_eq!(lost.queue.is_current(&lost.first.rows, SHARD), Ok(true));
    assert_eq!(lost.queue.is_current(&lost.first.rows, ShardId::META), Ok(false));
    office.apply([revoke_token(2), revoke_token(3)]);
    office.queue = lost.queue;
    office.update();
    let revoked = ["1", "2", "3"].map(|token| office.queue.cancels_schedules_of(TokenHash::of(token)));
    assert_eq!(revoked, [false, true, true]);
}

const PEOPLE: [PersonId; 3] = [ANN, BOB, CID];

fn session(number: u8) -> CredentialId {
    CredentialId::from_bytes([number; 16])
}

fn any_action() -> impl Strategy<Value = (Action, Content)> {
    (0..8, 0..3_usize, 0..4_u8, 0..30_u64).prop_map(|(what, person, number, index)| {
        let (person, id) = (PEOPLE[person], session(number));
        let account = |action| defer(Some(person), &MetaAction::Account(action));
        match what {
            0 => revoke_token(number.into()),
            1 => defer(Some(person), &MetaAction::RevokePerson { person, not_before_s: 0 }),
            2 => {
                let changes = Attributes::default().with(Attribute::Cut, "a thief");
                account(AccountAction::ChangeAccount { person, revision: 0, changes })
            }
            3 => {
                let attributes = Attributes::default().with(Attribute::ExternalId, number.to_string().as_str());
                let kind = CredentialKind::Browser;
                account(AccountAction::MakeCredential { id, kind, person, attributes, data: Default::default() })
            }
            4 => account(AccountAction::EndCredential(id)),
            _ => forward(index),
        }
    })
}

proptest! {
    // Promise isolation-grants-nothing.
    #[test]
    fn updated_queue_agrees_with_the_rows(
        batches in prop::collection::vec(prop::collection::vec(any_action(), 1..4), 1..20),
    ) {
        let (mut office, mut router) = (Office::new(), BTreeMap::<Subject, PersonEpoch>::new());
        for batch in batches {
            let before_us = office.queue.changed_us();
            office.apply(batch);
            office.update();
            let (Ok(commands), queue) = (all(&office.first.rows), &office.queue);
            let mut revoked = BTreeMap::<Subject, PersonEpoch>::new();
            for (subject, command) in commands.iter().filter_map(|command| Some((command.subject()?, command))) {
                let epoch = revoked.entry(subject).or_default();
                *epoch = command.epoch_after(*epoch);
            }
            prop_assert!(queue.revocations().eq(revoked.iter().map(|(subject, epoch)| (subject, *epoch))));
            match queue.changes_after(before_us) {
                Some(changes) => changes.into_iter().for_each(|(subject, epoch)| {
                    router.remove(subject);
                    router.extend(epoch.map(|epoch| (subject.clone(), epoch)));
                }),
                None => router.clone_from(&revoked),
            }
            prop_assert_eq!(&router, &revoked);
            for person in PEOPLE {
                prop_assert!(queue.of_holder(person).eq(commands.iter().filter(|one| one.holder == Some(person))));
            }
            for number in 0..4 {
                let sign_ins = || commands.iter().filter(|one| one.session().is_some_and(|(id, _)| id == session(number)));
                prop_assert!(queue.sign_ins(session(number)).eq(sign_ins()));
                prop_assert!(queue.provider_sign_ins(&number.to_string()).eq(sign_ins()));
            }
            let own = commands.iter().filter(|one| one.holder == Some(BOB));
            let sign_outs = own.filter(|one| matches!(one.action, MetaAction::Account(AccountAction::EndCredential(_))));
            prop_assert_eq!(queue.sign_outs(), sign_outs.count() as u64);
        }
    }
}
