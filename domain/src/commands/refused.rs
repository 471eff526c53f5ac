//! Records refusals: those that apply finds, and those that a proposer has counted.

use super::{Allowed, Done, add_shard_entry, add_withheld};
use crate::audit_log::record::{Header, RefusedCount};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::level::COMMITMENTS_ONLY;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::stage::Stage;

/// Records, as one entry, several refusals that the proposer has counted.
pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>) -> Done {
    let Action::Refused { room, reason, count, first_us, last_us } = allowed.command.action else {
        unreachable!("dispatched by the action");
    };
    let (time_us, commitment) = add_shard_entry(stage, allowed.command, Kind::Refused, |header| {
        header.rule = allowed.rule;
        header.room = room;
        header.refused = Some(RefusedCount { action: 0, reason, count, first_us, last_us });
    });
    let fingerprint = Fingerprint::Salted(allowed.command.salt, commitment);
    Done::New(Outcome::Committed { seq: 0, time_us, repeated: false }, fingerprint)
}

/// Records that apply refused a permitted command: the actor, the action and the reason. The content is not stored. A
/// message that is held for review has a separate row.
pub(crate) fn record(stage: &mut Stage<'_>, command: &Command, refusal: Refusal) -> Fingerprint {
    let fill = |header: &mut Header| {
        header.room = command.action.room();
        header.person = command.action.person();
        // Saved messages are private, so the target of a refused `Save` is not recorded.
        header.target = command.action.target().filter(|_| !matches!(command.action, Action::Save { .. }));
        let (first_us, last_us) = (header.time_us, header.time_us);
        let (action, reason) = (command.action.number(), refusal.number());
        header.refused = Some(RefusedCount { action, reason, count: 1, first_us, last_us });
    };
    if command.level < COMMITMENTS_ONLY {
        let (_, commitment) = add_shard_entry(stage, command, Kind::Refused, fill);
        return Fingerprint::Salted(command.salt, commitment);
    }
    add_withheld(stage, command, Kind::Refused, fill);
    // Storing the salt would allow the content to be guessed, so a retry is recognised by its id and action only.
    Fingerprint::Nothing
}

#[cfg(test)]
mod tests {
    use crate::audit_log::record::RefusedCount;
    use crate::base::kind::Kind;
    use crate::base::refusal::Refusal;
    use crate::crypto::envelope::Body;
    use crate::level::STORED_REFUSALS;
    use crate::lookup::leaf::leaf;
    use crate::model::content::Content;
    use crate::model::room::Visibility;
    use crate::proposal::batch::Batch;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::first_outcome;
    use crate::rules::rule_id::{COUNTED_REFUSAL, RuleId};
    use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command};

    #[test]
    fn refusal_is_in_the_audit_log_but_not_in_the_room() {
        let mut world = World::with_room(Visibility::Public);
        let send = command(77, BOB, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
        assert_eq!(world.apply(vec![send.clone()]), [Outcome::Refused(Refusal::NotMember)]);
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, 1) else { panic!("an entry") };
        let header = entry.header;
        assert_eq!((header.kind, header.room, header.seq, header.rule), (Kind::Refused, Some(ROOM), None, 0));
        let refused = header.refused.expect("the refusal's details");
        assert_eq!((refused.action, refused.reason, refused.count), (2, Refusal::NotMember.number(), 1));
        assert_eq!(world.seqs(ANN), [1]);
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        assert_eq!(world.apply(vec![send]), [Outcome::Refused(Refusal::NotMember)], "a retry is refused again");
    }

    // Promise all-is-recorded: The audit log keeps the actor, action and reason of a refusal, but not the text.
    #[test]
    fn refused_message_text_is_not_stored() {
        let mut world = World::with_room(Visibility::Public);
        let send = command(77, BOB, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
        let send = Command { level: 2, ..send };
        assert_eq!(world.apply(vec![send.clone()]), [Outcome::Refused(Refusal::NotMember)]);
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, 1) else { panic!("an entry") };
        let refused = entry.header.refused.expect("the refusal's details");
        assert_eq!((entry.header.actor, refused.action, refused.reason), (BOB, 2, Refusal::NotMember.number()));
        assert_eq!(entry.body, Body::Erased(send.salt.commit(&send.content.bytes)));
        let kept = |bytes: &[u8]| world.rows.iter().any(|(_, _, row)| row.windows(bytes.len()).any(|at| at == bytes));
        assert!(!kept(b"let me in") && !kept(&send.salt.0), "neither text nor salt is stored");
        world.reload();
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        assert_eq!(world.apply(vec![send]), [Outcome::Refused(Refusal::NotMember)], "a retry is refused again");
    }

    #[test]
    fn counted_refusals_keep_their_count() {
        let mut world = World::empty();
        let counted = Action::Refused { room: Some(ROOM), reason: 1, count: 40, first_us: 10, last_us: 20 };
        assert_eq!(world.act(BOB, counted), Ok(0));
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, 0) else { panic!("an entry") };
        let expected = RefusedCount { action: 0, reason: 1, count: 40, first_us: 10, last_us: 20 };
        assert_eq!((entry.header.refused, entry.header.actor), (Some(expected), BOB));
        world.reload();
    }

    fn counted_message(rule: u16) -> Command {
        let send = command(77, BOB, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
        Command { level: STORED_REFUSALS, rule: rule | COUNTED_REFUSAL, ..send }
    }

    // Promise retries-are-safe: The proposer finds the outcome, so it neither counts a retry nor permits it.
    #[test]
    fn counted_refusal_is_remembered_without_an_entry() {
        let (mut world, send) = (World::with_room(Visibility::Public), counted_message(0));
        let (batch, refused) = (Batch { commands: vec![send.clone()] }, Outcome::Refused(Refusal::NotMember));
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        assert_eq!(world.apply(batch.commands), [refused]);
        assert_eq!(leaf(&world.rows, SHARD, 1), Ok(None));
        world.reload();
        assert_eq!(first_outcome(&world.rows, &send), Ok(Some(refused)));
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        let reused = Command { action: Action::Leave { room: ROOM }, ..send.clone() };
        let retry = Command { rule: RuleId::MembersSpeak.number(), ..send };
        assert_eq!(world.apply(vec![retry, reused]), [refused, Outcome::Refused(Refusal::RequestReused)]);
        assert_eq!(leaf(&world.rows, SHARD, 2), Ok(None));
    }

    #[test]
    fn counted_refusal_keeps_the_reason_that_its_rule_carries() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        let send = counted_message(RuleId::ThrottleBlocks.number());
        assert_eq!(world.apply(vec![send]), [Outcome::Refused(Refusal::SendingStopped)]);
    }

    // Promise all-is-recorded.
    #[test]
    fn counted_command_that_apply_allows_has_an_entry() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        assert!(matches!(world.apply(vec![counted_message(0)])[0], Outcome::Committed { seq: 3, .. }));
        let Ok(Some(entry)) = leaf(&world.rows, SHARD, 2) else { panic!("an entry") };
        assert_eq!(entry.header.rule, RuleId::MembersSpeak.number());
    }
}
