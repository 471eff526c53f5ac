use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::fuzzing;
use crate::limits::MAX_PREVIEW_FETCHES;
use crate::meta::compliance::audit::ResolvedExtent;
use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::link_preview::LinkPreview;
use crate::model::room::Role;
use crate::properties::golden::{golden, rows_of};
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::link_preview::new_links;
use crate::read::retention::{self, MinRetentionState};
use crate::read::{self, HistoryRequest};
use crate::store::rows::Table;
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command};

const URL: &str = "https://a.example/report";
const REMOVE: Action = Action::RemovePreviews { room: ROOM, target: 3 };

fn previews(url: &str, title: &str) -> Content {
    let previews = [LinkPreview::new(url, title, "Details", "Wiki"), LinkPreview::blank("https://down.example")];
    Content { previews: Some(LinkPreview::format_all(&previews)), ..Content::default() }
}

fn record(world: &mut World, version: u64, url: &str, title: &str) -> Result<u64, Refusal> {
    let action = Action::RecordPreviews { room: ROOM, target: 3, version };
    world.run_at(4, PersonId::SYSTEM, action, &previews(url, title))
}

fn edit(world: &mut World, text: &str) -> u64 {
    world.run(BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text(text)).expect("an edit")
}

/// Returns a room in which Bob's message 3 has a preview at seq 4.
fn previewed() -> World {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(BOB, &format!("see {URL} and https://down.example")), Ok(3));
    assert_eq!(record(&mut world, 3, URL, "Falcon lands"), Ok(4));
    world
}

fn titles(entry: &Entry) -> Vec<String> {
    let previews = Content::decode(&entry.content).expect("content").previews;
    previews.as_deref().and_then(LinkPreview::parse_all).unwrap_or_default().into_iter().map(|it| it.title).collect()
}

fn is_stored(world: &World, text: &str) -> bool {
    world.rows.iter().any(|(_, _, row)| row.windows(text.len()).any(|part| part == text.as_bytes()))
}

/// Returns the message seq and version of each message that needs previews.
fn due(world: &World, since_us: i64) -> Vec<(u64, u64)> {
    let Ok((found, next)) = new_links(&world.rows, SHARD, 0, since_us, 10);
    assert_eq!(next, world.shard.record_size());
    found.iter().map(|links| (links.seq, links.version)).collect()
}

#[test]
fn history_and_threads_bring_previews_from_beyond_the_page() {
    let mut world = previewed();
    assert_eq!(record(&mut world, 3, URL, "Again"), Ok(0), "a repeated result adds no entry");
    world.reload();
    let request = HistoryRequest { after: 2, before: 0, limit: 1, limit_bytes: 1 << 20, from_now: false };
    let Ok(page) = read::history(&world.rows, ANN, ROOM, &request);
    let Ok(thread) = read::thread(&world.rows, ANN, ROOM, 3, &request);
    for entries in [page.expect("a page").entries, thread.expect("a thread").entries] {
        assert_eq!(entries.iter().map(titles).collect::<Vec<_>>(), [["Falcon lands"]], "a failed fetch is omitted");
    }
    let entry = world.entry(ANN, 4);
    assert_eq!((entry.kind, entry.person, entry.target), (Kind::LinkPreview, Some(BOB), Some(3)));
    let Ok(unread) = read::unread(&world.rows, ANN, &[ROOM]);
    assert_eq!(unread[0].messages, 1);
}

#[test]
fn only_the_cluster_records_valid_previews_at_level_4() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(BOB, URL), Ok(3));
    let (action, content) =
        (|target, version| Action::RecordPreviews { room: ROOM, target, version }, previews(URL, "x"));
    let broken = Content { previews: Some("x".into()), ..Content::default() };
    for (level, actor, action, content, refusal) in [
        (3, PersonId::SYSTEM, action(3, 3), &content, Refusal::LevelTooLow),
        (4, BOB, action(3, 3), &content, Refusal::NotAllowed),
        (4, PersonId::SYSTEM, action(2, 2), &content, Refusal::TargetUnknown),
        (4, PersonId::SYSTEM, action(3, 9), &content, Refusal::InvalidContent),
        (4, PersonId::SYSTEM, action(3, 3), &broken, Refusal::InvalidContent),
    ] {
        assert_eq!(world.run_at(level, actor, action, content), Err(refusal));
    }
}

#[test]
fn preview_disappears_with_its_link_and_fetches_are_bounded() {
    let mut world = previewed();
    edit(&mut world, &format!("see {URL}!"));
    assert_eq!(titles(&world.entry(ANN, 3)), ["Falcon lands"]);
    for fetch in 1..=MAX_PREVIEW_FETCHES {
        let url = format!("{URL}/{fetch}");
        let version = edit(&mut world, &url);
        assert!(titles(&world.entry(ANN, 3)).is_empty());
        let is_allowed = fetch < MAX_PREVIEW_FETCHES;
        assert_eq!(due(&world, 0), Vec::from_iter(is_allowed.then_some((3, version))));
        assert_eq!(record(&mut world, version, &url, "Next"), Ok(if is_allowed { version + 1 } else { 0 }));
        assert_eq!(titles(&world.entry(ANN, 3)).len(), usize::from(is_allowed));
    }
}

#[test]
fn only_the_author_removes_previews_and_they_stay_removed() {
    let mut world = previewed();
    assert_eq!(world.act(ANN, REMOVE), Err(Refusal::NotAllowed));
    assert_eq!([world.act(BOB, REMOVE), world.act(BOB, REMOVE)], [Ok(5), Ok(5)]);
    assert!(titles(&world.entry(ANN, 3)).is_empty());
    let version = edit(&mut world, "https://b.example");
    assert_eq!((due(&world, 0), record(&mut world, version, "https://b.example", "B")), (vec![], Ok(0)));
}

#[test]
fn links_are_released_only_with_an_entry_and_while_they_are_wanted() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(BOB, URL), Ok(3));
    let send = |world: &mut World, version| {
        let (action, before) =
            (Action::SendLinks { room: ROOM, target: 3, version, policy: 0 }, world.shard.record_size());
        let seq = world.run_at(5, PersonId::SYSTEM, action, &Content { sent: Some("1".into()), ..Content::default() });
        (seq, world.shard.record_size() - before)
    };
    assert_eq!(send(&mut world, 3), (Ok(3), 1));
    assert_eq!(edit(&mut world, "https://b.example"), 4);
    assert_eq!([send(&mut world, 3), send(&mut world, 4)], [(Ok(0), 0), (Ok(4), 1)]);
    assert_eq!(world.act(BOB, REMOVE), Ok(5));
    assert_eq!(send(&mut world, 4), (Ok(0), 0));
    world.reload();
}

// Promise members-only.
#[test]
fn preview_is_hidden_from_users_who_cannot_read_its_message() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(BOB, URL), Ok(3));
    assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(4));
    assert_eq!(record(&mut world, 3, URL, "Falcon lands"), Ok(5));
    assert_eq!(world.seqs(CID), [4]);
    assert_eq!(world.act(BOB, Action::RedactMessage { room: ROOM, target: 3 }), Ok(6));
    assert_eq!([3, 5].map(|seq| world.entry(ANN, seq).content.len()), [0, 0]);
}

// Promise erased-is-gone.
#[test]
fn previews_are_erased_and_expire_with_their_message() {
    let (erase, expire) =
        (Action::Erase { room: ROOM, holds: 0, changed: 9 }, Action::Expire { room: ROOM, holds: 0, changed: 9 });
    for (action, reason) in [(erase, Some("GDPR 17".to_owned())), (expire, None)] {
        let mut world = previewed();
        let version = edit(&mut world, "https://b.example");
        assert_eq!(record(&mut world, version, "https://b.example", "Falcon leaves"), Ok(6));
        let Ok(due) = retention::due(&world.rows, ROOM, &[], (2, u64::MAX), i64::MAX, 0, |_, _| 0);
        assert_eq!(due.seqs, [3]);
        let content = Content { gone: Some("3".into()), reason, ..Content::default() };
        assert_eq!(world.run_at(4, PersonId::SYSTEM, action, &content), Ok(7));
        assert_eq!(record(&mut world, 7, URL, "Falcon returns"), Ok(0));
        assert!(!is_stored(&world, "Falcon") && !is_stored(&world, ".example"));
        assert!(!world.rows.iter().any(|(table, _, _)| table == Table::LinkPreview));
        world.reload();
    }
}

// Promise holds-preserve.
#[test]
fn hold_on_a_word_in_a_preview_protects_its_message() {
    let world = previewed();
    for (word, held, erased) in [("falcon", vec![3], vec![]), ("heron", vec![], vec![3])] {
        let holds = [ResolvedExtent { words: vec![word.into()], until_us: i64::MAX, ..ResolvedExtent::default() }];
        let Ok(found) = retention::erasable(&world.rows, ROOM, &holds, |_, _| MinRetentionState::Ended, &[3, 4]);
        let Ok(due) = retention::due(&world.rows, ROOM, &holds, (2, u64::MAX), i64::MAX, 0, |_, _| 0);
        assert_eq!((found.held, &found.seqs, &due.seqs), (held, &erased, &erased), "{word}");
    }
}

#[test]
fn only_recent_visible_messages_of_users_need_previews() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(BOB, URL), Ok(3));
    let (since_us, text, flag) = (world.pass_hours(1), Content::text(URL), Some(String::new()));
    let send = Action::SendMessage { room: ROOM };
    for (action, content) in [
        (send, Content::text(format!("`{URL}`"))),
        (send, Content { call: flag.clone(), ..text.clone() }),
        (send, Content { automatic: flag, ..text.clone() }),
        (Action::Schedule { room: ROOM, target: 0 }, Content { due: Some("1".into()), ..text.clone() }),
        (send, text.clone()),
        (Action::RedactMessage { room: ROOM, target: 8 }, Content::default()),
        (Action::Reply { room: ROOM, target: 3 }, text),
    ] {
        world.run_at(4, BOB, action, &content).expect("it is allowed");
    }
    assert_eq!((due(&world, since_us), due(&world, 0)), (vec![(10, 10)], vec![(3, 3), (10, 10)]));
}

// Promise rolling-upgrades.
#[test]
fn link_preview_formats_match_golden_file() {
    let steps = [
        (BOB, Action::SendMessage { room: ROOM }, Content::text(URL)),
        (PersonId::SYSTEM, Action::RecordPreviews { room: ROOM, target: 3, version: 3 }, previews(URL, "Title")),
        (BOB, REMOVE, Content::default()),
    ];
    let commands = steps
        .iter()
        .zip(100..)
        .map(|((actor, action, content), n)| Command { level: 4, ..command(n, *actor, *action, content) });
    let batch = Batch { commands: commands.collect() };
    assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
    let mut world = World::with_bob(Role::Member);
    let outcomes = world.apply(batch.commands.clone());
    assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed { seq: 3.., .. })), "{outcomes:?}");
    let mut lines = vec![("batch".to_owned(), batch.encode().to_vec())];
    lines.extend(rows_of(&world.rows));
    golden("level4_link_previews.hex", &lines);
    for (table, key, row) in world.rows.iter().filter(|(table, _, _)| *table == Table::LinkPreview) {
        assert_eq!(fuzzing::row(table, key, &row.to_vec().into()), Ok(row.to_vec()));
    }
}
