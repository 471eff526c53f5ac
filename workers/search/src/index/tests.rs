use std::time::{Duration, Instant};

use hansard_domain::read::RecordEntry;
use hansard_domain::record::Header;
use hansard_domain::{
    Body, Content, ContentState, Envelope, Interval, Kind, PersonId, RequestId, RoomId, RuleId, Salt, ShardId,
    VisibleRanges,
};
use hansard_proto::cluster::v1::Search;
use hansard_proto::convert::bytes;
use tantivy::{TantivyDocument, Term};

use super::Index;
use crate::find::{Audience, Hit};
use crate::query::SearchQuery;

const SHARD: ShardId = ShardId::from_bytes([1; 16]);
const OPS: RoomId = RoomId::from_bytes([0x10; 16]);
const HR: RoomId = RoomId::from_bytes([0x20; 16]);
const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
const BOB: PersonId = PersonId::from_bytes([0xb2; 16]);

/// An audit log, as a worker receives it.
#[derive(Default)]
struct Record {
    entries: Vec<RecordEntry>,
}

impl Record {
    fn add(&mut self, kind: Kind, room: RoomId, actor: PersonId, content: &Content) -> &mut Header {
        let index = self.entries.len() as u64;
        let mut header = Header::new(SHARD, index, index as i64 * 1_000, kind, actor, RequestId::from_bytes([3; 16]));
        header.room = Some(room);
        header.seq = Some(1 + self.entries.iter().filter(|entry| entry.header.room == Some(room)).count() as u64);
        let body = Body::Kept { salt: Salt([7; 32]), content: Envelope::clear(content.encode()) };
        self.entries.push(RecordEntry { header, state: ContentState::Shown, changed_by: 0, body });
        &mut self.entries.last_mut().expect("one was added").header
    }

    fn post(&mut self, room: RoomId, actor: PersonId, text: &str) {
        self.add(Kind::Message, room, actor, &Content::text(text));
    }
}

fn all_rooms() -> Audience {
    Audience::of(vec![(HR, VisibleRanges::all()), (OPS, VisibleRanges::all())])
}

fn search(phrases: &[&str]) -> Search {
    Search { phrases: phrases.iter().map(|phrase| (*phrase).to_owned()).collect(), ..Search::default() }
}

/// Returns the hits as pairs of the room id's first byte and the seq.
fn find(index: &Index, audience: &Audience, search: &Search) -> Vec<(u8, u64)> {
    let wanted = SearchQuery::read(search).unwrap();
    let found = index.find(&wanted, audience, 100).unwrap();
    found.iter().map(|found| (found.room.as_bytes()[0], found.seq)).collect()
}

// Promise erased-is-gone.
#[test]
fn only_auditors_find_a_preview_until_its_message_is_erased() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    record.post(OPS, ANN, "https://a.example");
    let preview = Content { previews: Some("https://a.example\nMerger\n\n".into()), ..Content::default() };
    let header = record.add(Kind::LinkPreview, OPS, PersonId::SYSTEM, &preview);
    (header.person, header.target) = (Some(ANN), Some(1));
    record.add(Kind::Erased, OPS, BOB, &Content { gone: Some("1".into()), ..Content::default() });
    let audit = SearchQuery { is_audit: true, ..SearchQuery::read(&search(&["merger"])).unwrap() };
    for (entries, hits) in record.entries.chunks(2).zip([1, 0]) {
        index.add(SHARD, entries).unwrap();
        index.commit().unwrap();
        assert_eq!(index.find(&audit, &all_rooms(), 10).unwrap().len(), hits);
        assert_eq!(find(&index, &all_rooms(), &search(&["merger"])), []);
    }
}

// Promise sent-when-due.
#[test]
fn only_auditors_find_scheduled_text_until_erased() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    record.add(Kind::Scheduled, OPS, ANN, &Content::text("merger"));
    record.add(Kind::Erased, OPS, BOB, &Content { gone: Some("1".into()), ..Content::default() });
    let audit = SearchQuery { is_audit: true, ..SearchQuery::read(&search(&["merger"])).unwrap() };
    for (entry, hits) in record.entries.chunks(1).zip([1, 0]) {
        index.add(SHARD, entry).unwrap();
        index.commit().unwrap();
        assert_eq!(index.find(&audit, &all_rooms(), 10).unwrap().len(), hits);
        assert_eq!(find(&index, &all_rooms(), &search(&["merger"])), []);
    }
}

// Promise search-is-safe.
#[test]
fn index_is_kept_when_its_part_grows_and_deleted_when_it_loses_a_shard() {
    let (folder, mut record) = (tempfile::tempdir().unwrap(), Record::default());
    record.post(OPS, ANN, "merger");
    let index = Index::open_for(folder.path(), "c", |shard| shard == SHARD).unwrap();
    index.add(SHARD, &record.entries).unwrap();
    index.commit().unwrap();
    drop(index);
    for (is_followed, shards, hits) in [(true, vec![SHARD], 1), (false, vec![], 0), (true, vec![], 0)] {
        let index = Index::open_for(folder.path(), "c", |shard| shard != SHARD || is_followed).unwrap();
        assert_eq!(index.room_shards(), shards);
        assert_eq!(find(&index, &all_rooms(), &search(&["merger"])).len(), hits);
        assert_eq!(index.next(SHARD), hits as u64, "a shard that returns is read from its first entry");
    }
}

#[test]
fn imported_messages_are_ordered_and_filtered_by_original_time() {
    let (folder, mut record) = (tempfile::tempdir().unwrap(), Record::default());
    let written = |time_us: i64| Content { written: Some(time_us.to_string()), ..Content::text("plan") };
    record.post(HR, ANN, "unrelated");
    record.post(OPS, ANN, "plan");
    for time_us in [300, 100] {
        record.add(Kind::Message, OPS, BOB, &written(time_us)).rule = RuleId::OperatorsImport as u16;
    }
    // A message that was held for review counts from its release, and an edit keeps the time of its message.
    record.add(Kind::Message, OPS, ANN, &written(200));
    record.add(Kind::Edit, OPS, BOB, &Content::text("revised")).target = Some(3);
    let index = Index::open(folder.path(), "c").unwrap();
    for entry in record.entries.chunks(1) {
        index.add(SHARD, entry).unwrap();
        index.commit().unwrap();
    }
    assert_eq!(find(&index, &all_rooms(), &search(&["plan"])), [4, 1, 2, 3].map(|seq| (0x10, seq)));
    for word in ["plan", "revised"] {
        let early = SearchQuery { until_us: 250, ..SearchQuery::read(&search(&[word])).unwrap() };
        let seqs: Vec<u64> = index.find(&early, &all_rooms(), 10).unwrap().iter().map(|hit| hit.seq).collect();
        assert_eq!(seqs, [3]);
    }
    assert_eq!(index.searched_us(), 5_000, "progress follows the audit log's time");
}

#[test]
fn edited_message_still_matches_has_file() {
    let mut record = Record::default();
    record.add(Kind::Message, OPS, ANN, &Content { files: Some("a file".into()), ..Content::text("draft") });
    record.post(OPS, ANN, "draft");
    for seq in [1, 2] {
        record.add(Kind::Edit, OPS, ANN, &Content::text("final")).target = Some(seq);
    }
    for together in [1, 4] {
        let folder = tempfile::tempdir().unwrap();
        let index = Index::open(folder.path(), "c").unwrap();
        for part in record.entries.chunks(together) {
            index.add(SHARD, part).unwrap();
            index.commit().unwrap();
        }
        for word in ["draft", "final"] {
            assert_eq!(find(&index, &all_rooms(), &Search { has_file: true, ..search(&[word]) }), [(0x10, 1)]);
        }
    }
}

// Promise erased-is-gone.
#[test]
fn edited_message_matches_its_file_names_until_erased() {
    let mut record = Record::default();
    let (id, hash) = ("1".repeat(32), "2".repeat(64));
    let files = Some(format!("{id} {hash} {hash} 1 text/plain annual budget"));
    record.add(Kind::Message, OPS, ANN, &Content { files, ..Content::text("draft") });
    record.post(OPS, ANN, "unrelated");
    for text in ["revised", "final"] {
        record.add(Kind::Edit, OPS, ANN, &Content::text(text)).target = Some(1);
    }
    record.add(Kind::Erased, OPS, BOB, &Content { gone: Some("1".into()), ..Content::default() });
    let (written, erasure) = record.entries.split_at(4);
    for together in [1, 4] {
        let folder = tempfile::tempdir().unwrap();
        let index = Index::open(folder.path(), "c").unwrap();
        for part in written.chunks(together) {
            index.add(SHARD, part).unwrap();
            index.commit().unwrap();
        }
        let edits = |phrases: &[&str], is_audit: bool| -> Vec<u64> {
            let query = SearchQuery { is_audit, ..SearchQuery::read(&search(phrases)).unwrap() };
            index.find(&query, &all_rooms(), 10).unwrap().iter().map(|hit| hit.edit).collect()
        };
        for name in ["budget", "budg*", "annual budget", "annual budg*"] {
            assert_eq!(edits(&[name], false), [4, 3, 0], "{name}");
            assert_eq!(edits(&[name, "final"], false), [4], "{name}");
            assert_eq!(edits(&[name], true), [0], "an auditor's scope may cover only the edits");
        }
        index.add(SHARD, erasure).unwrap();
        index.purge_deleted().unwrap();
        assert!(edits(&["budget"], false).is_empty());
        for segment in index.reader.searcher().segment_readers() {
            assert_eq!(segment.inverted_index(index.fields.inherited_text).unwrap().terms().num_terms(), 0);
            let store = segment.get_store_reader(1).unwrap();
            for document in store.iter::<TantivyDocument>(None) {
                assert!(document.unwrap().get_first(index.fields.file_name).is_none());
            }
        }
    }
}

#[test]
fn words_phrases_and_filters_match_visible_messages() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    record.post(OPS, ANN, "The deploy failed: root cause unknown");
    record.post(OPS, BOB, "cause of the root rot; deployment is on hold");
    record.post(HR, ANN, "会議は東京都で");
    let mention = Content { mentions: Some(ANN.to_string()), ..Content::text("Deploy again, Ann? 🚀") };
    record.add(Kind::Reply, OPS, BOB, &mention);
    index.add(SHARD, &record.entries).unwrap();
    assert!(find(&index, &all_rooms(), &search(&["deploy"])).is_empty(), "no hits before a commit");
    index.commit().unwrap();

    let all = |phrases: &[&str]| find(&index, &all_rooms(), &search(phrases));
    assert_eq!(all(&["DEPLOY"]), [(0x10, 3), (0x10, 1)], "the newest first");
    assert_eq!(all(&["deploy*"]), [(0x10, 3), (0x10, 2), (0x10, 1)]);
    assert_eq!(all(&["root cause"]), [(0x10, 1)]);
    assert_eq!(all(&["root", "cause", "deploy*"]), [(0x10, 2), (0x10, 1)]);
    assert_eq!((all(&["root cau*"]), all(&["🚀"])), (vec![(0x10, 1)], vec![(0x10, 3)]));
    assert_eq!(
        (all(&["東京"]), all(&["京都"]), all(&["都"]), all(&["京東"])),
        (vec![(0x20, 1)], vec![(0x20, 1)], vec![(0x20, 1)], vec![])
    );
    assert_eq!(all(&["?!"]), [], "punctuation matches nothing");
    assert_eq!(all(&["?!", "deploy"]).len(), 2);

    let of = |search: Search| find(&index, &all_rooms(), &search);
    assert_eq!(of(Search { senders: vec![bytes(BOB)], ..search(&["deploy"]) }), [(0x10, 3)]);
    assert_eq!(of(Search { mentions: vec![bytes(ANN)], ..Search::default() }), [(0x10, 3)]);
    assert_eq!(of(Search { from_us: 1_000, until_us: 3_000, ..Search::default() }), [(0x20, 1), (0x10, 2)]);
    assert_eq!(of(Search { best_first: true, ..search(&["cause"]) }).len(), 2);

    // Bob joined at the second message, and is not in the other room.
    let since = VisibleRanges::new(vec![Interval { from: 2, to: None }]);
    let bob = Audience::of(vec![(OPS, since)]);
    assert_eq!(find(&index, &bob, &Search { from_us: 1, ..Search::default() }), [(0x10, 3), (0x10, 2)]);
    assert_eq!(find(&index, &Audience::of(vec![]), &search(&["deploy"])), []);
    assert_eq!(find(&index, &Audience::Everything, &search(&["deploy"])).len(), 2);
}

// Promise search-is-safe: A search misses no hit between its pages, even if the index merges segments meanwhile.
#[test]
fn paging_misses_no_hit_across_merges() {
    let folder = tempfile::tempdir().unwrap();
    let index = Index::open(folder.path(), "c").unwrap();
    let mut record = Record::default();
    for number in 0..60 {
        let room = if number % 3 == 0 { HR } else { OPS };
        record.post(room, ANN, &format!("word{} {}", number % 2, "and more ".repeat(number % 5)));
    }
    for part in record.entries.chunks(7) {
        index.add(SHARD, part).unwrap();
        index.commit().unwrap();
    }
    for best_first in [false, true] {
        let mut wanted = SearchQuery::read(&Search { best_first, ..search(&["word1"]) }).unwrap();
        let mut all: Vec<Hit> = Vec::new();
        loop {
            let page = index.find(&wanted, &all_rooms(), 7).unwrap();
            wanted.after = page.last().map(|last| last.key);
            all.extend(&page);
            if page.len() < 7 {
                break;
            }
            index.merge_all().unwrap();
        }
        assert_eq!(all.len(), 30, "{best_first}");
        assert!(all.is_sorted_by(|a, b| a.key > b.key));
    }
}

// Promise erased-is-gone: The words of erased texts are removed from the index's files.
#[test]
fn erasure_removes_all_versions_from_index_files() {
    let folder = tempfile::tempdir().unwrap();
    let mut record = Record::default();
    let index = Index::open(folder.path(), "c").unwrap();
    record.post(OPS, ANN, "xylophone");
    record.post(OPS, ANN, "later");
    record.add(Kind::Edit, OPS, ANN, &Content::text("marimba")).target = Some(1);
    index.add(SHARD, &record.entries[..2]).unwrap();
    index.commit().unwrap();
    index.add(SHARD, &record.entries[2..]).unwrap();
    index.commit().unwrap();
    let found = index.find(&SearchQuery::read(&search(&["marimba"])).unwrap(), &all_rooms(), 9).unwrap();
    assert_eq!(found.iter().map(|found| (found.seq, found.edit)).collect::<Vec<_>>(), [(1, 3)]);
    assert_eq!(
        find(&index, &all_rooms(), &Search { from_us: 1_000, ..search(&["marimba"]) }),
        [],
        "an edit keeps its time"
    );
    let left = Audience::of(vec![(OPS, VisibleRanges::new(vec![Interval { from: 1, to: Some(2) }]))]);
    assert_eq!(find(&index, &left, &search(&["marimba"])), [], "it was edited after they had left");
    assert_eq!(find(&index, &left, &search(&["xylophone"])), [(0x10, 1)]);

    let has = |index: &Index, word: &str| {
        let (searcher, term) = (index.reader.searcher(), Term::from_field_text(index.fields.text, word));
        let files = searcher.segment_readers().iter();
        files
            .filter(|file| {
                file.inverted_index(index.fields.text)
                    .unwrap()
                    .terms()
                    .get(term.serialized_value_bytes())
                    .unwrap()
                    .is_some()
            })
            .count()
    };
    assert_eq!((has(&index, "xylophone"), has(&index, "marimba")), (1, 1));
    let gone = |seqs: &str| Content { gone: Some(seqs.to_owned()), ..Content::default() };
    record.add(Kind::Erased, OPS, BOB, &gone("1"));
    for word in ["cello", "oboe", "harp", "lute"] {
        record.post(OPS, ANN, word);
    }
    record.post(HR, ANN, "organ");
    record.add(Kind::Edit, OPS, ANN, &Content::text("viola")).target = Some(8);
    record.add(Kind::Expired, OPS, PersonId::SYSTEM, &gone("5-6,9"));
    record.add(Kind::Redaction, OPS, ANN, &Content::default()).target = Some(7);
    index.add(SHARD, &record.entries[3..]).unwrap();
    index.purge_deleted().unwrap();
    let words =
        ["xylophone", "marimba", "cello", "oboe", "harp", "viola", "lute", "organ", "later"].map(|it| has(&index, it));
    assert_eq!(words, [0, 0, 0, 0, 1, 0, 1, 1, 1], "redacted words stay for auditors");
    assert_eq!(find(&index, &all_rooms(), &search(&["later"])), [(0x10, 2)]);
    // A reopened index resumes at the same position.
    drop(index);
    let index = Index::open(folder.path(), "c").unwrap();
    assert_eq!((index.next(SHARD), index.next(ShardId::META)), (12, 0));
    assert_eq!(find(&index, &all_rooms(), &search(&["later"])), [(0x10, 2)]);
}

#[test]
fn searchable_up_to_time_advances_only_after_commit() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    assert_eq!((index.next(SHARD), index.next(ShardId::META), index.searched_us()), (0, 0, 0));
    index.on_caught_up(ShardId::META, 9_000_000);
    assert_eq!(index.searched_us(), 0, "one shard has not reported yet");
    assert!(index.is_far_behind(SHARD, 70_000_000));
    index.on_caught_up(SHARD, 7_000_000);
    assert_eq!(index.searched_us(), 6_000_000);
    assert_eq!([7_000_000, 70_000_000].map(|now_us| index.is_far_behind(SHARD, now_us)), [false, true]);
    record.post(OPS, ANN, "hello");
    record.entries[0].header.time_us = 8_000_000;
    index.add(SHARD, &record.entries).unwrap();
    index.on_caught_up(SHARD, 9_500_000);
    assert_eq!(index.searched_us(), 6_000_000);
    let until = Instant::now() + Duration::from_secs(30);
    while index.searched_us() == 6_000_000 {
        index.commit_if_due(9_500_000).unwrap();
        assert!(Instant::now() < until, "pending entries are committed soon");
        std::thread::yield_now();
    }
    assert_eq!(index.searched_us(), 8_000_000);
    assert_eq!(find(&index, &all_rooms(), &search(&["hello"])), [(0x10, 1)]);
}

#[test]
fn reading_progress_does_not_wait_for_the_writer() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    assert_eq!(index.next(SHARD), 0);
    let writer = index.lock();
    index.on_caught_up(SHARD, 5_000_000);
    assert_eq!(index.searched_us(), 4_000_000);
    drop(writer);
    record.post(OPS, ANN, "said meanwhile");
    index.add(SHARD, &record.entries).unwrap();
    index.on_caught_up(SHARD, 9_000_000);
    assert_eq!(index.searched_us(), 4_000_000, "the new entry is uncommitted");
    index.commit().unwrap();
    assert_eq!(index.searched_us(), 8_000_000);
}

#[test]
fn index_opens_after_any_file_is_corrupted() {
    let folder = tempfile::tempdir().unwrap();
    let mut record = Record::default();
    record.post(OPS, ANN, "The deploy failed");
    let fill = || {
        let index = Index::open(folder.path(), "c").unwrap();
        index.add(SHARD, &record.entries).unwrap();
        index.commit().unwrap();
        let files = std::fs::read_dir(folder.path().join("index")).unwrap().map(|file| file.unwrap().path());
        files.collect::<Vec<_>>().len()
    };
    for at in 0..fill() {
        for length in [0, 1, 20] {
            std::fs::remove_dir_all(folder.path()).unwrap();
            fill();
            let files = std::fs::read_dir(folder.path().join("index")).unwrap().map(|file| file.unwrap().path());
            let file = files.collect::<std::collections::BTreeSet<_>>().into_iter().nth(at).expect("as many as before");
            std::fs::write(&file, vec![0xa5; length]).unwrap();
            let index = Index::open(folder.path(), "c").unwrap_or_else(|why| panic!("{}: {why}", file.display()));
            assert!([0, 1].contains(&index.next(SHARD)), "{}", file.display());
        }
    }
}

// Promise erased-is-gone.
#[test]
fn only_auditors_find_names_topics_reactions_and_reasons() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    let with = |value: &str| Content::from_named([(value, "merger")]).unwrap();
    record.add(Kind::RoomCreated, OPS, ANN, &Content { name: Some("ops".into()), ..with("topic") });
    record.add(Kind::Renamed, OPS, ANN, &with("name"));
    record.add(Kind::Topic, OPS, PersonId::SYSTEM, &with("topic")).person = Some(ANN);
    record.add(Kind::Reaction, OPS, ANN, &with("reaction"));
    record.add(Kind::Redaction, OPS, ANN, &with("reason"));
    record.add(Kind::Removed, OPS, ANN, &with("reason")).person = Some(BOB);
    for (kind, seqs) in [(Kind::Erased, "1-2"), (Kind::Expired, "3-6")] {
        record.add(kind, OPS, BOB, &Content { gone: Some(seqs.into()), ..Content::default() });
    }
    let wanted = Search { senders: vec![bytes(ANN)], ..search(&["merger"]) };
    let audit = SearchQuery { is_audit: true, ..SearchQuery::read(&wanted).unwrap() };
    for (entries, hits) in [(0..6, 6), (6..7, 4), (7..8, 0)] {
        index.add(SHARD, &record.entries[entries]).unwrap();
        index.commit().unwrap();
        assert_eq!(index.find(&audit, &all_rooms(), 10).unwrap().len(), hits);
        assert_eq!(find(&index, &all_rooms(), &wanted), []);
    }
}

#[test]
fn invisible_characters_and_markdown_do_not_hide_a_word() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    let texts =
        ["kes\u{200b}trel", "kes\u{2060}trel", "kes\u{e0020}trel", "kes**trel**", "kestrel_plan", "a\u{200b}kestrel"];
    for text in texts {
        record.post(OPS, ANN, text);
    }
    record.post(OPS, ANN, "kes trel");
    index.add(SHARD, &record.entries).unwrap();
    index.commit().unwrap();
    for word in ["kestrel", "ke\u{200b}strel"] {
        assert_eq!(find(&index, &all_rooms(), &search(&[word])).len(), texts.len());
    }
}

#[test]
fn queries_share_the_columns_of_a_segment_until_it_is_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let (index, mut record) = (Index::open(folder.path(), "c").unwrap(), Record::default());
    record.post(OPS, ANN, "hello");
    record.add(Kind::Erased, OPS, BOB, &Content { gone: Some("1".into()), ..Content::default() });
    index.add(SHARD, &record.entries[..1]).unwrap();
    index.commit().unwrap();
    let columns = index.columns.of(&index.reader.searcher()).unwrap().into_values().next().unwrap();
    let ends_at = |until_us| SearchQuery { until_us, ..SearchQuery::read(&search(&["hello"])).unwrap() };
    assert!(index.is_before_all_texts(&ends_at(0)) && !index.is_before_all_texts(&ends_at(1)));
    assert_eq!(std::sync::Arc::strong_count(&columns), 2);
    index.add(SHARD, &record.entries[1..]).unwrap();
    index.commit().unwrap();
    assert_eq!(std::sync::Arc::strong_count(&columns), 1);
}
