//! Applies content rules to commands, and carries out reviewers' decisions.
//!
//! Only the proposer inspects the text. Its verdict arrives as the command's `rule` and `review`.

use super::{Allowed, Done, add_extra_entry, add_shard_entry};
use crate::audit_log::record::Header;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::model::content::Content;
use crate::proposal::command::Command;
use crate::proposal::outcome::Outcome;
use crate::proposal::review::{Decided, Decision, Review, ReviewItem, ReviewReason};
use crate::quota::{self, Quota};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// Returns the refusal for a rule id that means a content rule has warned about, held or refused a message.
fn refusal_of(rule: u16) -> Option<Refusal> {
    let refusals = [
        (RuleId::ContentWarns, Refusal::Confirm),
        (RuleId::ContentIsHeld, Refusal::HeldForReview),
        (RuleId::ContentIsRefused, Refusal::ContentRefused),
    ];
    refusals.into_iter().find(|(id, _)| id.number() == rule).map(|(_, refusal)| refusal)
}

/// Returns the refusal for a command that the room's rules allow, but that a content rule stops or that releases an
/// item which is not held.
pub(crate) fn check(stage: &mut Stage<'_>, command: &Command) -> Result<Option<Refusal>, ReadFailed> {
    if let Some(Review::Release { item, .. }) = command.review.as_deref() {
        return Ok(pending_item(stage, *item, ReviewReason::Held)?.err());
    }
    let refusal = refusal_of(command.rule);
    if refusal == Some(Refusal::HeldForReview)
        && let Err(refusal) = quota::count(stage, command.actor, Quota::Held, command.stamp_us)?
    {
        return Ok(Some(refusal));
    }
    Ok(refusal)
}

/// Returns an undecided review item. Refuses if it is unknown or already decided, or if only one of its reason and
/// `reason` is `Held`.
fn pending_item(stage: &Stage<'_>, item: u64, reason: ReviewReason) -> Result<Result<ReviewItem, Refusal>, ReadFailed> {
    if let Some(row) = stage.get(Table::Review, &keys::review(false, item))? {
        let found = expect_intact(ReviewItem::decode(&row), Table::Review);
        let fits = (found.reason == ReviewReason::Held) == (reason == ReviewReason::Held);
        return Ok(if fits { Ok(found) } else { Err(Refusal::InvalidAction) });
    }
    let decided = stage.get(Table::Review, &keys::review(true, item))?.is_some();
    Ok(Err(if decided { Refusal::ReviewDecided } else { Refusal::ReviewUnknown }))
}

/// Records a command's review result in the audit log and in the review queue.
pub(crate) fn record_result(stage: &mut Stage<'_>, command: &Command, outcome: &Outcome) -> Result<(), ReadFailed> {
    let Some(review) = command.review.as_deref() else { return Ok(()) };
    let (seq, time_us) = match *outcome {
        Outcome::Committed { seq, time_us, .. } => (seq, time_us),
        Outcome::Refused(refusal) if refusal_of(command.rule) == Some(refusal) => (0, 0),
        Outcome::Refused(_) => return Ok(()),
    };
    let (kind, why, rules) = match review {
        Review::Found(rules) if seq > 0 => (Kind::ContentFound, ReviewReason::Found, rules),
        Review::Found(rules) => (Kind::ContentFound, ReviewReason::Held, rules),
        Review::Drawn(share) => (Kind::ReviewDrawn, ReviewReason::Drawn, share),
        Review::Release { item, by, note } => {
            let held = pending_item(stage, *item, ReviewReason::Held)?.expect("it was there before the command");
            let content = Content { reason: Some(note.clone()).filter(|note| !note.is_empty()), ..Content::default() };
            add_extra_entry(stage, command, Kind::Reviewed, &content, |header| {
                header.actor = *by;
                header.rule = RuleId::ReviewersDecide.number();
                fill_header(header, command, seq);
            });
            let (request, note) = (command.request, note.clone());
            let decided = Decided { decision: Decision::Released, by: *by, request, time_us, note };
            // The room now stores the text. Drop this copy, so that erasing the message leaves nothing behind.
            settle(stage, *item, ReviewItem { seq, held: "".into(), ..held }, decided);
            return Ok(());
        }
    };
    let content = Content { rules: Some(rules.clone()), ..Content::default() };
    let header = add_extra_entry(stage, command, kind, &content, |header| {
        header.rule = if seq > 0 { RuleId::ContentPasses.number() } else { command.rule };
        header.epoch = Some(command.policy);
        fill_header(header, command, seq);
    });
    if seq == 0 && command.rule != RuleId::ContentIsHeld.number() {
        return Ok(());
    }
    let item = ReviewItem {
        reason: why,
        action: command.action.without_secret(),
        writer: command.actor,
        written_us: header.time_us,
        seq,
        rules: rules.clone(),
        held: if seq > 0 { "".into() } else { command.content.open() },
        decided: None,
    };
    stage.put(Table::Review, &keys::review(false, header.index), Some(item.encode()));
    Ok(())
}

/// Sets the header's room, author and message seq (if the message was sent).
fn fill_header(header: &mut Header, command: &Command, seq: u64) {
    header.room = command.action.place();
    header.person = Some(command.actor);
    header.target = Some(seq).filter(|seq| *seq > 0);
}

/// Moves a review item from the pending queue to the decided one.
fn settle(stage: &mut Stage<'_>, item: u64, found: ReviewItem, decided: Decided) {
    let before = keys::review(false, item);
    stage.put(Table::Review, &before, None);
    if found.reason == ReviewReason::Held {
        stage.erased(Table::Review, &before);
    }
    let row = ReviewItem { decided: Some(decided), ..found };
    stage.put(Table::Review, &keys::review(true, item), Some(row.encode()));
}

/// Erases the text of a held message that was never sent. A pending item leaves the queue, since it can no longer be
/// reviewed. A decided item keeps its decision.
pub(super) fn erase_held_text(stage: &mut Stage<'_>, item: u64) -> Result<(), ReadFailed> {
    for decided in [false, true] {
        let key = keys::review(decided, item);
        let Some(row) = stage.get(Table::Review, &key)? else { continue };
        let found = expect_intact(ReviewItem::decode(&row), Table::Review);
        if !found.held.is_empty() {
            let left = ReviewItem { held: "".into(), ..found };
            stage.put(Table::Review, &key, decided.then(|| left.encode()));
            stage.erased(Table::Review, &key);
        }
    }
    Ok(())
}

/// Records that a reviewer rejected a held message, or has seen a message that was already sent.
pub(super) fn decide(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    item: u64,
    rejected: bool,
) -> Result<Done, ReadFailed> {
    let command = allowed.command;
    let found = match pending_item(stage, item, if rejected { ReviewReason::Held } else { ReviewReason::Found })? {
        Ok(found) if found.action.place() == command.action.place() => found,
        Ok(_) => return Ok(Done::Refused(Refusal::ReviewUnknown)),
        Err(refusal) => return Ok(Done::Refused(refusal)),
    };
    let (time_us, commitment) = add_shard_entry(stage, command, Kind::Reviewed, |header| {
        header.rule = allowed.rule;
        header.room = command.action.place();
        header.person = Some(found.writer);
        header.target = Some(found.seq).filter(|seq| *seq > 0);
    });
    let decision = if rejected { Decision::Rejected } else { Decision::Seen };
    let note = Content::decode(&command.content.open()).unwrap_or_default().reason.unwrap_or_default();
    let decided = Decided { decision, by: command.actor, request: command.request, time_us, note };
    settle(stage, item, found, decided);
    let fingerprint = Fingerprint::Salted(command.salt, commitment);
    Ok(Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint))
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::kind::Kind;
    use crate::base::refusal::Refusal;
    use crate::limits::MAX_HELD_A_DAY;
    use crate::lookup::record::{RecordEntry, record};
    use crate::meta::compliance::audit::ResolvedExtent;
    use crate::model::content::{Content, seqs_text};
    use crate::model::room::Role;
    use crate::proposal::batch::Batch;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::proposal::review::{Decision, Review, ReviewItem, ReviewReason};
    use crate::read::{is_in_extents, review, reviewed_content, reviews, unsent_texts};
    use crate::rules::rule_id::RuleId;
    use crate::store::rows::Table;
    use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command};

    const SEND: Action = Action::SendMessage { room: ROOM };

    /// Builds a command by Bob that matched a content rule, with `rule` as the verdict.
    fn flagged_command(request_number: u64, action: Action, text: &str, rule: RuleId) -> Command {
        let review = Some(Box::new(Review::Found("cards".into())));
        Command { level: 2, rule: rule.number(), review, ..command(request_number, BOB, action, &Content::text(text)) }
    }

    fn run(world: &mut World, command: Command) -> Result<u64, Refusal> {
        let batch = Batch { commands: vec![command.clone()] };
        assert_eq!(Batch::decode(&batch.encode()), Ok(batch));
        match world.apply(vec![command])[0] {
            Outcome::Committed { seq, .. } => Ok(seq),
            Outcome::Refused(refusal) => Err(refusal),
        }
    }

    /// Builds the command that releases a held item, as the proposer would.
    fn release(world: &World, request_number: u64, item: u64) -> Command {
        let Ok(Some(held)) = review(&world.rows, item) else { panic!("the item exists") };
        let content = Content::decode(&held.held).expect("content");
        let (written, reviewer) = (Some(held.written_us.to_string()), Some(CID.to_string()));
        let content = Content { written, reviewer, ..content };
        let review = Some(Box::new(Review::Release { item, by: CID, note: "fine".into() }));
        Command { level: 2, review, ..command(request_number, held.writer, held.action, &content) }
    }

    fn queue(world: &World, decided: bool) -> Vec<(u64, ReviewItem)> {
        let Ok((items, None)) = reviews(&world.rows, decided, 0, 100, |_| true) else { panic!("one page") };
        items
    }

    fn last(world: &World) -> RecordEntry {
        let Ok(mut entries) = record(&world.rows, SHARD, world.shard.record_size() - 1, 1, 1 << 20);
        entries.remove(0)
    }

    fn is_stored(world: &World, text: &str) -> bool {
        world.rows.iter().any(|(_, _, row)| row.windows(text.len()).any(|at| at == text.as_bytes()))
    }

    // Promise content-is-screened-first.
    #[test]
    fn content_rule_match_is_recorded_whether_refused_or_sent() {
        let mut world = World::with_bob(Role::Member);
        for (request_number, rule, refusal) in
            [(90, RuleId::ContentWarns, Refusal::Confirm), (91, RuleId::ContentIsRefused, Refusal::ContentRefused)]
        {
            let command = flagged_command(request_number, SEND, "my card", rule);
            assert_eq!(run(&mut world, command.clone()), Err(refusal));
            let entry = last(&world);
            assert_eq!((entry.header.kind, entry.header.rule), (Kind::ContentFound, rule.number()));
            let found = entry.content().and_then(|content| Content::decode(&content).ok()).expect("content");
            assert_eq!(found.rules.as_deref(), Some("cards"));
            assert_eq!(run(&mut world, command), Err(refusal), "a retry is refused again");
        }
        assert!(!is_stored(&world, "my card") && queue(&world, false).is_empty());
        assert_eq!(run(&mut world, flagged_command(92, SEND, "my card", RuleId::MembersSpeak)), Ok(3));
        let [(item, found)] = &queue(&world, false)[..] else { panic!("one item") };
        assert_eq!((found.reason, found.seq, found.writer), (ReviewReason::Found, 3, BOB));
        let Ok(Some(content)) = reviewed_content(&world.rows, found) else { panic!("the room has it") };
        assert_eq!(content, Content::text("my card").encode());
        let seen = |rejected| Action::Review { room: ROOM, item: *item, rejected };
        assert_eq!(world.run_at(2, CID, seen(true), &Content::default()), Err(Refusal::InvalidAction));
        assert_eq!(world.run_at(2, CID, seen(false), &Content::default()), Ok(0));
        assert_eq!(world.run_at(2, ANN, seen(false), &Content::default()), Err(Refusal::ReviewDecided));
        assert_eq!(
            queue(&world, true)[0].1.decided.as_ref().map(|of| (of.decision, of.by)),
            Some((Decision::Seen, CID))
        );
        world.reload();
    }

    // Promise content-is-screened-first.
    #[test]
    fn held_message_is_invisible_until_released_exactly_once() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(
            run(&mut world, flagged_command(90, SEND, "my card", RuleId::ContentIsHeld)),
            Err(Refusal::HeldForReview)
        );
        assert_eq!(world.say(ANN, "meanwhile"), Ok(3));
        assert_eq!((world.seqs(ANN), world.seqs(BOB)), (vec![1, 2, 3], vec![2, 3]));
        let [(item, held)] = &queue(&world, false)[..] else { panic!("one item") };
        assert_eq!((held.reason, held.seq, &held.held), (ReviewReason::Held, 0, &Content::text("my card").encode()));
        world.reload();
        let (first, again) = (release(&world, 91, *item), release(&world, 92, *item));
        assert_eq!(run(&mut world, first.clone()), Ok(4));
        assert_eq!((run(&mut world, first), run(&mut world, again)), (Ok(4), Err(Refusal::ReviewDecided)));
        let released = world.entry(ANN, 4);
        let content = Content::decode(&released.content).expect("content");
        assert_eq!((released.actor, released.kind, content.text.as_deref()), (BOB, Kind::Message, Some("my card")));
        assert_eq!(content.written, Some(held.written_us.to_string()));
        assert_eq!(content.reviewer, Some(CID.to_string()));
        let [(_, decided)] = &queue(&world, true)[..] else { panic!("one item") };
        assert_eq!((decided.seq, decided.held.len()), (4, 0), "only the room has the text");
        let gone = Content { gone: Some("4".into()), reason: Some("GDPR 17".into()), ..Content::default() };
        let erase = Action::Erase { room: ROOM, holds: 0, changed: 0 };
        assert_eq!(world.run_at(2, CID, erase, &gone), Ok(5));
        assert!(!is_stored(&world, "my card"));
        world.reload();
    }

    // Promise content-is-screened-first.
    #[test]
    fn held_edit_takes_effect_only_if_released() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "hello"), Ok(3));
        let edit = Action::EditMessage { room: ROOM, target: 3 };
        for request_number in [90, 91] {
            let held = flagged_command(request_number, edit, "my card", RuleId::ContentIsHeld);
            assert_eq!(run(&mut world, held), Err(Refusal::HeldForReview));
        }
        let items: Vec<u64> = queue(&world, false).iter().map(|(item, _)| *item).collect();
        let reject = Action::Review { room: ROOM, item: items[0], rejected: true };
        let why = Content { reason: Some("no".into()), ..Content::default() };
        assert_eq!(world.run_at(2, CID, reject, &why), Ok(0));
        assert_eq!(last(&world).header.person, Some(BOB));
        assert_eq!((world.seqs(ANN), world.entry(ANN, 3).changed_by), (vec![1, 2, 3], 0));
        let late = release(&world, 92, items[0]);
        assert_eq!(run(&mut world, late), Err(Refusal::ReviewDecided));
        let released = release(&world, 93, items[1]);
        assert_eq!((run(&mut world, released), world.entry(ANN, 3).changed_by), (Ok(4), 4));
        world.reload();
    }

    // Promise erased-is-gone.
    #[test]
    fn erasing_held_texts_keeps_the_review_decisions() {
        let mut world = World::with_bob(Role::Member);
        for (request_number, text) in [(90, "my card"), (91, "my card, too"), (92, "falcon")] {
            assert_eq!(
                run(&mut world, flagged_command(request_number, SEND, text, RuleId::ContentIsHeld)),
                Err(Refusal::HeldForReview)
            );
        }
        let items: Vec<u64> = queue(&world, false).iter().map(|(item, _)| *item).collect();
        let reject = Action::Review { room: ROOM, item: items[0], rejected: true };
        assert_eq!(world.run_at(2, CID, reject, &Content::default()), Ok(0));

        let word =
            |word: &str| ResolvedExtent { words: vec![word.into()], until_us: i64::MAX, ..ResolvedExtent::default() };
        let of =
            |person| ResolvedExtent { people: Some(vec![person]), until_us: i64::MAX, ..ResolvedExtent::default() };
        let kept = |reach: ResolvedExtent| {
            let (mut found, mut place) = (Vec::new(), Some((false, 0)));
            while let Some(at) = place {
                let Ok((page, next)) = unsent_texts(&world.rows, at, 1, |item| {
                    is_in_extents(&world.rows, std::slice::from_ref(&reach), item) == Ok(true)
                });
                found.extend(page.into_iter().map(|(item, _)| item));
                place = next;
            }
            found
        };
        assert_eq!(kept(word("card")), [items[1], items[0]], "the pending item, then the rejected one");
        assert_eq!((kept(word("falcon")), kept(of(BOB)).len(), kept(of(ANN)).len()), (vec![items[2]], 3, 0));

        let gone = |items: &[u64]| Content { gone: Some(seqs_text(items)), ..Content::default() };
        let erase =
            |world: &mut World, holds, who| world.run_at(2, who, Action::EraseUnposted { holds }, &gone(&items[..2]));
        assert_eq!(erase(&mut world, 1, PersonId::SYSTEM), Err(Refusal::PolicyChanged), "there may be a hold");
        assert_eq!((erase(&mut world, 0, PersonId::SYSTEM), erase(&mut world, 0, CID)), (Ok(0), Ok(0)));
        assert!(!is_stored(&world, "my card") && is_stored(&world, "falcon"));
        assert_eq!(queue(&world, false).iter().map(|(item, _)| *item).collect::<Vec<_>>(), items[2..]);
        let [(_, rejected)] = &queue(&world, true)[..] else { panic!("one item") };
        assert_eq!(rejected.decided.as_ref().map(|of| of.by), Some(CID));
        let late = Action::Review { room: ROOM, item: items[1], rejected: true };
        assert_eq!(world.run_at(2, CID, late, &Content::default()), Err(Refusal::ReviewUnknown));
        world.reload();
    }

    #[test]
    fn held_messages_are_limited_per_user_and_day() {
        let mut world = World::with_bob(Role::Member);
        let held = |request_number| flagged_command(request_number, SEND, "x", RuleId::ContentIsHeld);
        for request_number in 0..MAX_HELD_A_DAY {
            assert_eq!(run(&mut world, held(1_000 + request_number)), Err(Refusal::HeldForReview));
        }
        assert_eq!(run(&mut world, held(5_000)), Err(Refusal::TooManyToday));
        let others = Command { actor: ANN, ..held(5_001) };
        assert_eq!(run(&mut world, others), Err(Refusal::HeldForReview));
        let mut rows = world.rows.iter().filter(|(table, _, _)| *table == Table::Review);
        assert!(rows.all(|(_, _, row)| ReviewItem::decode(row).expect("a row").encode() == row[..]));
        let Ok((page, Some(next))) = reviews(&world.rows, false, 0, 60, |_| true) else { panic!("there is more") };
        let Ok((rest, None)) = reviews(&world.rows, false, next, 60, |item| item.writer != PersonId::SYSTEM) else {
            panic!("the rest")
        };
        assert_eq!((page.len(), rest.len()), (60, 41));
    }
}
