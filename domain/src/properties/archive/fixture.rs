//! A shard that archives into an in-memory store.

use std::collections::BTreeMap;

use crate::archive::{ArchiveChange, Location, Merged, Object, ObjectId, Page, PageId, PageKey, PageRows, PageSource};
use crate::limits::LEAVES_PER_ROW;
use crate::testkit::{ANN, SHARD, command, named};
use crate::{
    Action, Applied, Batch, Command, Content, Envelope, MemRows, Outcome, PersonId, Refusal, RoomId, Rows, Shard,
    Table, Visibility, archive, store::keys,
};

pub(super) const DAY_US: i64 = 86_400_000_000;
const FILLER: RoomId = RoomId::from_bytes([0xf1; 16]);

/// Every page that was ever uploaded, by its hash.
#[derive(Default)]
pub(super) struct Store(pub(super) BTreeMap<[u8; 32], PageRows>);

impl PageSource for Store {
    fn page(&self, page: &Page, _: &Object) -> Option<PageRows> {
        self.0.get(&page.hash).cloned()
    }
}

pub(super) struct Replica {
    pub(super) shard: Shard,
    pub(super) rows: MemRows,
    pub(super) store: Store,
    /// The batches that were applied.
    pub(super) log: Vec<Batch>,
    /// How much later than the other commands the changes to the archive are stamped.
    pub(super) delay_us: i64,
    count: u64,
}

impl Replica {
    pub(super) fn new() -> Self {
        let rows = MemRows::default();
        let Ok(shard) = Shard::load(SHARD, &rows);
        Self { shard, rows, store: Store::default(), log: Vec::new(), delay_us: 0, count: 10_000 }
    }

    pub(super) fn command(&mut self, actor: PersonId, action: Action, content: &Content) -> Command {
        self.count += 1;
        Command { level: 5, ..command(self.count, actor, action, content) }
    }

    pub(super) fn apply(&mut self, commands: Vec<Command>) -> Applied {
        let batch = Batch { commands };
        let Ok(applied) = self.shard.apply(&self.rows, &[&batch]);
        self.rows.commit(&applied.changes);
        self.log.push(batch);
        applied
    }

    pub(super) fn run(&mut self, actor: PersonId, action: Action, content: &Content) -> Result<u64, Refusal> {
        let command = self.command(actor, action, content);
        seq_of(self.apply(vec![command]).outcomes[0])
    }

    /// Returns the commands that fill the current row of leaf hashes, so that all earlier entries can be archived.
    pub(super) fn filler(&mut self) -> Vec<Command> {
        let create = Action::CreateRoom { room: FILLER, visibility: Visibility::Private, peer: None };
        let mut commands = vec![self.command(ANN, create, &named("filler"))];
        for _ in self.shard.record_size() % LEAVES_PER_ROW..LEAVES_PER_ROW {
            commands.push(self.command(ANN, Action::SendMessage { room: FILLER }, &Content::text("-")));
        }
        commands
    }

    pub(super) fn fill(&mut self) {
        let commands = self.filler();
        self.apply(commands);
    }

    pub(super) fn change_command(&mut self, change: &ArchiveChange) -> Command {
        let command = self.command(PersonId::SYSTEM, Action::ChangeArchive {}, &Content::default());
        Command { content: Envelope::clear(change.encode()), stamp_us: command.stamp_us + self.delay_us, ..command }
    }

    /// Applies a change as it arrives through the Raft log.
    pub(super) fn change(&mut self, change: &ArchiveChange) -> Applied {
        let batch = Batch { commands: vec![self.change_command(change)] };
        self.apply(Batch::decode(&batch.encode()).expect("a batch").commands)
    }

    pub(super) fn seq_after(&mut self, change: &ArchiveChange) -> u64 {
        seq_of(self.change(change).outcomes[0]).expect("a valid change")
    }

    /// Returns the pages of a whole pass.
    pub(super) fn plan(&self, cutoff_us: i64) -> Vec<PageRows> {
        let (mut pages, mut from) = (Vec::new(), None);
        loop {
            let Ok(step) = archive::plan(&self.rows, cutoff_us, from);
            pages.extend(step.pages);
            assert!(step.next.is_none() || step.next > from, "a pass makes progress");
            from = step.next;
            if from.is_none() {
                return pages;
            }
        }
    }

    /// Registers and uploads an object, and returns the changes that archive its pages.
    pub(super) fn upload(&mut self, pages: &[PageRows]) -> Vec<ArchiveChange> {
        let (name, key, mut size) = (format!("history/{}", self.count), PageKey([self.count as u8; 32]), 0);
        let located = pages.iter().map(|page| {
            self.store.0.insert(page.hash(), page.clone());
            let location = Location { offset: size, len: page.bytes().len() as u64, key };
            size += location.len;
            (page.clone(), location)
        });
        let changes = ArchiveChange::archive_all(ObjectId::of(&name), &located.collect::<Vec<_>>());
        assert_eq!(self.seq_after(&ArchiveChange::Register { name, size }), 1);
        changes
    }

    /// Archives all of these pages.
    pub(super) fn archive(&mut self, pages: &[PageRows]) {
        let archived: u64 = self.upload(pages).iter().map(|change| self.seq_after(change)).sum();
        assert_eq!(archived, pages.len() as u64, "apply accepts what the planner selects");
    }

    pub(super) fn archive_all(&mut self) {
        self.archive(&self.plan(i64::MAX));
    }

    pub(super) fn pages(&self) -> Vec<Page> {
        let Ok(pages) = archive::pages(&self.rows, None, usize::MAX);
        pages
    }

    /// Returns the change that recalls a page, unless it is not live.
    pub(super) fn recall_of(&self, id: PageId) -> Option<ArchiveChange> {
        let Ok(found) = archive::locate(&self.rows, id);
        found.map(|(page, _)| ArchiveChange::Recall { rows: self.store.0[&page.hash].clone() })
    }

    pub(super) fn recall(&mut self, id: PageId) {
        if let Some(change) = self.recall_of(id) {
            assert_eq!(self.seq_after(&change), 1);
        }
    }

    /// Applies a command as a leader does, recalling pages until it needs none.
    pub(super) fn apply_recalling(&mut self, command: &Command) -> Outcome {
        loop {
            let applied = self.apply(vec![command.clone()]);
            let Some((_, page)) = applied.archived.first() else { return applied.outcomes[0] };
            assert!(self.recall_of(*page).is_some(), "the command names a live page");
            self.recall(*page);
        }
    }

    pub(super) fn merged(&self) -> Merged<'_, MemRows> {
        Merged::new(&self.rows, &self.store)
    }

    /// Returns the rows as they are read while the store is unavailable.
    pub(super) fn offline(&self) -> Merged<'_, MemRows> {
        Merged::without_source(&self.rows)
    }
}

pub(super) fn seq_of(outcome: Outcome) -> Result<u64, Refusal> {
    match outcome {
        Outcome::Committed { seq, .. } => Ok(seq),
        Outcome::Refused(refusal) => Err(refusal),
    }
}

pub(super) type Scanned = Vec<(Vec<u8>, Vec<u8>)>;

pub(super) fn scan<R: Rows>(
    rows: &R,
    table: Table,
    (from, to): (&[u8], &[u8]),
    reverse: bool,
) -> Result<Scanned, R::Error> {
    let mut found = Vec::new();
    rows.scan(table, from, to, reverse, &mut |key, value| {
        found.push((key.to_vec(), value.to_vec()));
        true
    })?;
    Ok(found)
}

pub(super) fn scan_all<R: Rows>(rows: &R, table: Table) -> Result<Scanned, R::Error> {
    scan(rows, table, (&[], &keys::end_of(&[])), false)
}
