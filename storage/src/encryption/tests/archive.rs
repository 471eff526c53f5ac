//! Tests archived history on RocksDB and real files, with and without a cluster key.

use std::sync::atomic::{AtomicBool, Ordering};

use hansard_domain::archive::{self, ArchiveChange, Location, ObjectId, PageId, PageKey, PageKind, PageRows, PageSet};
use hansard_domain::read;

use super::*;
use crate::{OfflineStore, StoreError};

const KEY: PageKey = PageKey(*b"the random key of exactly a page");
const OBJECT: &str = "history/object";
/// The page with the seqs from 2 to 31, which are one block. Its salts take two rows.
const PAGE: PageId = PageId { kind: PageKind::Room(ROOM), last: 31 };

impl World {
    /// Returns a shard whose room has [`SECRET`] at seq 2, and the rows of [`PAGE`].
    fn aged(dir: &Path, keys: &[u8]) -> (Self, PageRows) {
        let mut world = Self::open(dir, keys);
        world.shard.raise_level(5).unwrap();
        let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Private, peer: None };
        world.run(ANN, create, [Content { name: Some("room".into()), ..Content::default() }.encode()]);
        let texts = |count| (0..count).map(|_| Content::text(KEPT).encode());
        world.run(
            ANN,
            Action::SendMessage { room: ROOM },
            [Content::text(SECRET).encode()].into_iter().chain(texts(29)),
        );
        world.run(ANN, Action::SendMessage { room: ROOM }, texts(256));
        world.change(&ArchiveChange::Register { name: OBJECT.into(), size: 1 });
        world.store.flush().unwrap();
        let page = archive::plan(&world.shard.rows(), i64::MAX, None).unwrap().pages.remove(0);
        assert_eq!((page.id(), page.first()), (PAGE, 2));
        (world, page)
    }

    /// Applies one batch with a command for each content, and returns the last seq.
    fn run(&mut self, actor: PersonId, action: Action, contents: impl IntoIterator<Item = Bytes>) -> u64 {
        let index = self.shard.log().bounds().last.map_or(1, |(_, index)| index + 1);
        let command = |(content, number): (Bytes, u64)| Command {
            request: RequestId::from_bytes(u128::from(number).to_be_bytes()),
            actor,
            stamp_us: number as i64,
            level: 5,
            rule: 3,
            salt: Salt([number as u8 | 1; 32]),
            content: Envelope::clear(content),
            action,
            review: None,
            mentioned: Vec::new(),
            policy: 0,
        };
        let batch = Batch { commands: contents.into_iter().zip(index * 1_000..).map(command).collect() };
        self.log(index, &batch.encode());
        let applied = self.rules.apply(&self.shard.rows(), &[&batch]).unwrap();
        self.shard.rows().commit_erasing(applied.changes, mark(index), &applied.erased).unwrap();
        let Some(Outcome::Committed { seq, .. }) = applied.outcomes.last() else { panic!("{:?}", applied.outcomes) };
        *seq
    }

    fn change(&mut self, change: &ArchiveChange) {
        assert_eq!(self.run(PersonId::SYSTEM, Action::ChangeArchive {}, [change.encode()]), 1);
    }

    fn archive(&mut self, page: &PageRows) {
        let pages = [(page.clone(), Location { offset: 0, len: 1, key: KEY })];
        self.change(&ArchiveChange::archive_all(ObjectId::of(OBJECT), &pages)[0]);
    }

    /// Returns the stored rows of a table, as the engine has them.
    fn stored_rows(&self, table: Table) -> usize {
        let (rows, mut count) = (self.shard.rows(), 0);
        let key = |table| crate::state::directory::row_key(rows.shard.current().row.keyspace, table, &[]);
        let scanned = rows.tables.engine.scan(&key(table as u8), &key(table as u8 + 1), false, &mut |_, _| {
            count += 1;
            true
        });
        scanned.map(|()| count).unwrap()
    }
}

fn source(page: &PageRows) -> Arc<PageSet> {
    let mut pages = PageSet::default();
    pages.insert(page.clone());
    Arc::new(pages)
}

/// Returns the number of entries that a scan from the room's start finds, and whether a lookup finds the page's block.
fn read_page(rows: &impl Rows<Error = StoreError>) -> Result<(usize, bool), PageId> {
    let key = [ROOM.as_bytes(), &PAGE.last.to_be_bytes()[..]].concat();
    match (read::feed::feed(rows, ROOM, 0, 40, 1 << 20), rows.get(Table::Event, &key)) {
        (Ok(entries), Ok(block)) => {
            Ok((entries.iter().filter(|entry| entry.seq <= PAGE.last).count(), block.is_some()))
        }
        (Err(StoreError::NeedsPage(page)), Err(StoreError::NeedsPage(_))) => Err(page),
        (Err(StoreError::NeedsPage(PageId::NONE)), Ok(Some(_))) => Err(PageId::NONE),
        (scanned, found) => panic!("{:?} {:?}", scanned.map(|it| it.len()), found.map(|it| it.is_some())),
    }
}

#[test]
fn every_kind_of_handle_reads_the_page_or_fails() {
    for keys in [&[][..], &[1]] {
        let dir = tempfile::tempdir().unwrap();
        let (mut world, page) = World::aged(dir.path(), keys);
        let (earlier, salts) = (world.shard.rows().view().unwrap(), world.stored_rows(Table::ContentKey));
        assert_eq!(read_page(&world.shard.rows().for_reader()), Ok((31, true)), "the block is cached");
        world.archive(&page);
        assert_eq!(world.stored_rows(Table::ContentKey), salts - 2 * keys.len());
        assert_eq!(read_page(&earlier), Ok((31, true)));
        let check = |world: &World| {
            for rows in [world.shard.rows(), world.shard.rows().for_reader()] {
                assert_eq!([read_page(&rows), read_page(&rows.view().unwrap())], [Err(PAGE); 2]);
                let rows = rows.with_pages(source(&page));
                assert_eq!([read_page(&rows), read_page(&rows.view().unwrap())], [Ok((31, true)); 2]);
            }
            assert!(!world.store.is_damaged());
        };
        check(&world);
        world.store.flush().unwrap();
        drop((earlier, world));
        check(&World::open(dir.path(), keys));

        let offline = OfflineStore::open(dir.path(), (!keys.is_empty()).then(|| ring(keys)).as_ref()).unwrap().unwrap();
        let rows = offline.shards()[&SHARD].clone();
        assert_eq!((read_page(&rows), read_page(&rows.with_pages(source(&page)))), (Err(PAGE), Ok((31, true))));
    }
}

#[test]
fn concurrent_reader_never_sees_a_gap() {
    let dir = tempfile::tempdir().unwrap();
    let (mut world, page) = World::aged(dir.path(), &[1]);
    let (rows, is_done) = (world.shard.rows().for_reader().with_pages(source(&page)), AtomicBool::new(false));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let until = Instant::now() + TIMEOUT;
            while !is_done.load(Ordering::Relaxed) && Instant::now() < until {
                assert!(matches!(read_page(&rows), Ok((31, true)) | Err(PageId::NONE)));
            }
        });
        for _ in 0..100 {
            world.archive(&page);
            world.change(&ArchiveChange::Recall { rows: page.clone() });
        }
        is_done.store(true, Ordering::Relaxed);
    });
    assert!(!world.store.is_damaged());
}

// Promise secrets-stay-secret.
#[test]
fn recall_and_erasure_remove_the_key_and_the_text_from_the_disk() {
    let dir = tempfile::tempdir().unwrap();
    let (mut world, page) = World::aged(dir.path(), &[]);
    let on_disk = || [&KEY.0[..], SECRET.as_bytes()].map(|bytes| contains_bytes(&files(dir.path()), bytes));
    world.archive(&page);
    world.store.flush().unwrap();
    assert_eq!(on_disk(), [true, true]);
    world.change(&ArchiveChange::Recall { rows: page });
    world.scrub();
    assert!(!on_disk()[0], "the stored page can no longer be decrypted");
    world.erase(2);
    world.scrub();
    assert_eq!(on_disk(), [false, false]);
}

// Promise secrets-stay-secret.
#[test]
fn cluster_key_encrypts_the_keys_of_pages() {
    let dir = tempfile::tempdir().unwrap();
    let (mut world, page) = World::aged(dir.path(), &[1]);
    world.archive(&page);
    world.store.flush().unwrap();
    assert_eq!(archive::locate(&world.shard.rows(), PAGE).unwrap().map(|(page, _)| page.location.key), Some(KEY));
    assert!(!contains_bytes(&files(dir.path()), &KEY.0));
}

#[test]
fn archived_rows_free_their_disk_space_without_further_writes() {
    let dir = tempfile::tempdir().unwrap();
    let (mut world, _) = World::aged(dir.path(), &[]);
    for _ in 0..512 {
        world.run(ANN, Action::SendMessage { room: ROOM }, [Content::text("x".repeat(800)).encode()]);
    }
    world.store.flush().unwrap();
    let bytes = || {
        files(&dir.path().join("state"))
            .iter()
            .filter(|(path, _)| path.extension() == Some("sst".as_ref()))
            .map(|(_, bytes)| bytes.len())
            .sum::<usize>()
    };
    let (before, until) = (bytes(), Instant::now() + TIMEOUT);
    archive::plan(&world.shard.rows(), i64::MAX, None).unwrap().pages.iter().for_each(|page| world.archive(page));
    while bytes() > before / 2 {
        assert!(Instant::now() < until, "{} of {before} bytes are still in use", bytes());
        std::thread::sleep(Duration::from_millis(10));
    }
}
