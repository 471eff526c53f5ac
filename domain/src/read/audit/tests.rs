use super::*;
use crate::model::room::Visibility;
use crate::proposal::command::Action;
use crate::read::retention::MinRetentionState;
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World};

fn extent(people: Option<Vec<PersonId>>) -> ResolvedExtent {
    ResolvedExtent { people, until_us: i64::MAX, ..ResolvedExtent::default() }
}

fn request() -> ConversationRequest {
    ConversationRequest { after: 0, before: 0, limit: 100, at_us: i64::MAX, as_written: false }
}

fn read(world: &World, extents: &[ResolvedExtent], request: &ConversationRequest) -> Result<ConversationPage, Refusal> {
    let Ok(page) = conversation(&world.rows, ROOM, extents, request);
    page
}

fn texts(page: &ConversationPage) -> Vec<(u64, String, ContentState)> {
    let text = |entry: &Entry| Content::decode(&entry.content).unwrap_or_default().text.unwrap_or_default();
    let messages = page.entries.iter().filter(|(entry, _)| entry.kind.is_message());
    messages.map(|(entry, state)| (entry.seq, text(entry), *state)).collect()
}

fn time(world: &World, seq: u64) -> i64 {
    world.entry(ANN, seq).time_us
}

#[test]
fn conversation_is_shown_as_of_any_time_or_as_written() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!((world.say(BOB, "sell"), world.say(ANN, "why?")), (Ok(3), Ok(4)));
    let edit = Action::EditMessage { room: ROOM, target: 3 };
    assert_eq!(world.run(BOB, edit, &Content::text("buy")), Ok(5));
    assert_eq!(world.run(BOB, edit, &Content::text("wait")), Ok(6));
    assert_eq!(world.act(BOB, Action::RedactMessage { room: ROOM, target: 3 }), Ok(7));
    let all = [extent(None)];
    let at = |seq| ConversationRequest { at_us: time(&world, seq), ..request() };
    let first = |request: &ConversationRequest| texts(&read(&world, &all, request).expect("a page"))[0].clone();
    let (shown, edited, redacted) = (ContentState::Shown, ContentState::Edited, ContentState::Redacted);
    assert_eq!(first(&at(4)), (3, "sell".into(), shown));
    assert_eq!(first(&at(5)), (3, "buy".into(), edited));
    assert_eq!(first(&at(6)), (3, "wait".into(), edited));
    assert_eq!(first(&request()), (3, String::new(), redacted));
    assert_eq!(first(&ConversationRequest { as_written: true, ..request() }), (3, "sell".into(), redacted));
    assert_eq!(read(&world, &all, &at(4)).map(|page| (page.head, page.to)), Ok((4, 4)));
    let Ok(Ok(versions)) = shown_versions(&world.rows, ROOM, &all, 3) else { panic!("it is in scope") };
    let contents: Vec<_> =
        versions.iter().map(|(entry, _)| Content::decode(&entry.content).unwrap_or_default().text).collect();
    assert_eq!(contents, [Some("sell".into()), Some("buy".into()), Some("wait".into()), None]);
}

// Promise audits-are-scoped.
#[test]
fn auditor_sees_nothing_outside_the_scope() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(
        (world.say(ANN, "with Bob"), world.act(ANN, Action::Remove { room: ROOM, person: BOB })),
        (Ok(3), Ok(4))
    );
    assert_eq!(world.say(ANN, "without Bob"), Ok(5));
    assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("later")), Ok(6));
    let of_bob = extent(Some(vec![BOB]));
    let page = read(&world, std::slice::from_ref(&of_bob), &request()).expect("a page");
    assert_eq!(texts(&page), [(3, "with Bob".into(), ContentState::Shown)], "the version that Bob could see");
    let gap = |from, to| Gap { from, to, reason: GapReason::Withheld };
    assert_eq!((page.gaps, page.from, page.to, page.head), (vec![gap(1, 1)], 1, 4, 4), "later activity is hidden");
    assert_eq!(read(&world, &[extent(Some(vec![CID]))], &request()), Err(Refusal::OutOfScope));
    let elsewhere = ResolvedExtent { rooms: vec![RoomId::default()], ..extent(None) };
    assert_eq!(read(&world, &[elsewhere], &request()), Err(Refusal::OutOfScope));
    let early = ResolvedExtent { until_us: time(&world, 5), ..extent(None) };
    let page = read(&world, std::slice::from_ref(&early), &ConversationRequest { before: 7, limit: 3, ..request() })
        .expect("a page");
    assert_eq!((page.entries.len(), page.gaps, page.from, page.head), (3, vec![], 2, 4));
    let Ok(hidden) = shown_versions(&world.rows, ROOM, &[early], 5);
    assert_eq!(hidden, Err(Refusal::TargetUnknown));
    let Ok((late, _)) = rooms(&world.rows, &[ResolvedExtent { from_us: time(&world, 5), ..of_bob.clone() }], None, 10);
    assert!(late.is_empty(), "Bob was no longer a member");
    let Ok((found, next)) = rooms(&world.rows, &[of_bob], None, 10);
    assert_eq!((found.len(), found[0].0.name.as_str(), next), (1, "room", None), "Bob's former room is listed");
    assert_eq!((found[0].0.head, found[0].0.members), (4, 0), "the room's current state is hidden");
    let Ok((none, _)) = rooms(&world.rows, &[extent(Some(vec![CID]))], None, 10);
    assert!(none.is_empty());
}

// Promise audits-are-scoped.
#[test]
fn entries_read_by_seq_are_scoped_and_match_their_leaves() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!((world.say(BOB, "sell"), world.say(ANN, "hm")), (Ok(3), Ok(4)));
    assert_eq!(world.run(BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("buy")), Ok(5));
    assert_eq!(world.act(BOB, Action::RedactMessage { room: ROOM, target: 3 }), Ok(6));
    assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(7));
    assert_eq!(world.say(ANN, "without Bob"), Ok(8));
    let of_bob = [extent(Some(vec![BOB]))];
    let Ok(found) = written(&world.rows, ROOM, &of_bob, &[3, 5, 8, 99]);
    let text = |entry: &Entry| Content::decode(&entry.content).unwrap_or_default().text.unwrap_or_default();
    let contents: Vec<_> = found.iter().map(|(entry, state)| (entry.seq, text(entry), *state)).collect();
    let redacted = ContentState::Redacted;
    assert_eq!(contents, [(3, "sell".into(), redacted), (5, "buy".into(), redacted)]);
    let Ok(entries) = recorded(&world.rows, SHARD, ROOM, &of_bob, &[3, 8]);
    let positions: Vec<_> = entries.iter().map(|entry| (entry.header.seq, entry.state)).collect();
    assert_eq!(positions, [(Some(3), redacted), (Some(5), redacted), (Some(6), ContentState::Shown)]);
    for entry in entries {
        let Ok(Some(leaf)) = crate::lookup::leaf::leaf(&world.rows, SHARD, entry.header.index) else {
            panic!("the leaf exists")
        };
        assert_eq!((leaf.header, leaf.body), (entry.header, entry.body));
    }
    let elsewhere = [ResolvedExtent { rooms: vec![RoomId::default()], ..extent(None) }];
    let Ok(none) = written(&world.rows, ROOM, &elsewhere, &[3]);
    assert_eq!(
        (none, covers_room(&world.rows, ROOM, &elsewhere), covers_room(&world.rows, ROOM, &of_bob)),
        (vec![], Ok(false), Ok(true))
    );
}

#[test]
fn edit_is_hidden_if_no_scoped_user_could_see_it() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(ANN, "before Cid"), Ok(3));
    assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(4));
    assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(5));
    assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("after Bob")), Ok(6));
    let page = read(&world, &[extent(Some(vec![BOB, CID]))], &request()).expect("a page");
    assert_eq!(texts(&page), [(3, "before Cid".into(), ContentState::Shown)]);
    assert_eq!(page.entries.iter().map(|(entry, _)| entry.seq).collect::<Vec<_>>(), [2, 3, 4, 5]);
}

#[test]
fn conversation_page_reports_seqs_lost_in_a_restore() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(ANN, "before"), Ok(3));
    let resume = Action::Resume { room: ROOM, kept: 3, seq: 1_000 };
    assert_eq!(world.run_at(2, PersonId::SYSTEM, resume, &Content::default()), Ok(1_000));
    assert_eq!(world.run_at(2, ANN, Action::SendMessage { room: ROOM }, &Content::text("after")), Ok(1_001));
    for before in [0, 1_002] {
        let page = read(&world, &[extent(None)], &ConversationRequest { before, ..request() }).expect("a page");
        assert_eq!(texts(&page).len(), 2);
        let lost = Gap { from: 4, to: 999, reason: GapReason::Lost };
        assert_eq!((page.gaps, page.from, page.to, page.head), (vec![lost], 1, 1_001, 1_001));
    }
    let head = |seq| read(&world, &[extent(None)], &ConversationRequest { at_us: time(&world, seq), ..request() });
    assert_eq!([3, 1_000, 1_001].map(|seq| head(seq).map(|page| page.head)), [Ok(3), Ok(1_000), Ok(1_001)]);
}

#[test]
fn past_membership_is_reconstructed_from_entries() {
    let mut world = World::with_room(Visibility::Public);
    assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
    assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(3));
    let invite = Action::Invite { room: ROOM, person: BOB, role: Role::Guest };
    assert_eq!(world.run_at(2, ANN, invite, &Content::default()), Ok(4));
    assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(5));
    let at = |seq| {
        let mut presence = Presence::default();
        let Ok(()) = presence.replay(&world.rows, ROOM, seq);
        presence.members().collect::<Vec<_>>()
    };
    let ann = (ANN, Role::Owner);
    assert_eq!([2, 3, 4].map(at), [vec![ann, (BOB, Role::Member)], vec![ann], vec![ann]]);
    assert_eq!(at(5), [ann, (BOB, Role::Guest)]);
}

#[test]
fn keyword_hold_protects_message_if_any_version_matches() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!((world.say(BOB, "the merger"), world.say(BOB, "lunch")), (Ok(3), Ok(4)));
    assert_eq!(world.run(BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("nothing")), Ok(5));
    let words = ResolvedExtent { words: vec!["merger".into()], ..extent(Some(vec![BOB])) };
    let held = |holds: &[ResolvedExtent]| {
        let Ok(found) =
            crate::read::retention::erasable(&world.rows, ROOM, holds, |_, _| MinRetentionState::Ended, &[3, 4]);
        (found.seqs, found.held)
    };
    assert_eq!(held(&[]), (vec![3, 4], vec![]));
    assert_eq!(held(std::slice::from_ref(&words)), (vec![4], vec![3]));
    assert_eq!(held(&[ResolvedExtent { rooms: vec![RoomId::default()], ..words }]), (vec![3, 4], vec![]));
    let now_us = time(&world, 5) + 10;
    let due = |holds: &[ResolvedExtent], keep_us| {
        let Ok(due) =
            crate::read::retention::due(&world.rows, ROOM, holds, (0, u64::MAX), now_us, keep_us, |_, _| keep_us);
        (due.seqs, due.done, due.next)
    };
    assert_eq!(due(&[], 0), (vec![3, 4], 5, None), "the edit expires with its message");
    assert_eq!(due(&[extent(Some(vec![BOB]))], 0), (vec![], 2, None));
    assert_eq!(due(&[], now_us - time(&world, 4)), (vec![4], 2, None), "a message stays as long as its edits");
}

#[test]
fn later_readers_have_access_to_the_history_and_joined_in_scope() {
    for (visibility, expected) in [(Visibility::Public, vec![(BOB, 3, 1)]), (Visibility::Private, vec![])] {
        let mut world = World::with_room(visibility);
        assert_eq!(world.say(ANN, "before"), Ok(2));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }), Ok(3));
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(4));
        let readers = |extent: ResolvedExtent| {
            let Ok((found, _)) = later_readers(&world.rows, ROOM, &[extent], 2, 2);
            found.iter().map(|it| (it.person, it.joined_seq, it.reads_from_seq)).collect::<Vec<_>>()
        };
        assert_eq!(readers(extent(None)), expected);
        assert!(readers(ResolvedExtent { until_us: time(&world, 3), ..extent(None) }).is_empty());
    }
}
