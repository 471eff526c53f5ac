//! Changes the scan state of a file. This adds an entry for all who see the message, and updates the message's row. An
//! unchanged state adds no entry.
//!
//! Scanners report their verdicts. A records officer can release a file that no scanner can inspect.

use super::{Allowed, Done, Draft, add_entry};
use crate::audit_log::event::EventRow;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Body;
use crate::model::content::Content;
use crate::model::file::{FileState, Verdict};
use crate::proposal::outcome::Outcome;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    let (row, verdict) = match load_verdict(stage, allowed, room, target)? {
        Ok(found) => found,
        Err(refusal) => return Ok(Done::Refused(refusal)),
    };
    match (row.files.of(verdict.file), verdict.state) {
        (known, state) if known == state => Ok(unchanged(target, &row)),
        // A clean file stays accessible unless it is found to be infected, since a records officer may have released
        // it.
        (FileState::Clean, FileState::Unscannable) => Ok(unchanged(target, &row)),
        _ => record_verdict(stage, allowed, Kind::FileJudged, (room, target), row, &verdict),
    }
}

/// Releases an unscannable file on behalf of a records officer.
pub(super) fn release(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    let (row, verdict) = match load_verdict(stage, allowed, room, target)? {
        Ok(found) => found,
        Err(refusal) => return Ok(Done::Refused(refusal)),
    };
    match row.files.of(verdict.file) {
        _ if verdict.state != FileState::Clean => Ok(Done::Refused(Refusal::InvalidContent)),
        FileState::Clean => Ok(unchanged(target, &row)),
        FileState::Waiting => Ok(Done::Refused(Refusal::FileWaits)),
        FileState::Infected => Ok(Done::Refused(Refusal::FileInfected)),
        FileState::Unscannable => record_verdict(stage, allowed, Kind::FileReleased, (room, target), row, &verdict),
    }
}

/// Returns the target message's row, and the command's verdict on one of its files.
fn load_verdict(
    stage: &Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Result<(EventRow, Verdict), Refusal>, ReadFailed> {
    let verdict = Content::decode(&allowed.command.content.open()).unwrap_or_default();
    let Some(verdict) = verdict.verdict.as_deref().and_then(Verdict::read) else {
        return Ok(Err(Refusal::InvalidContent));
    };
    let row = stage.event(room, target)?.expect("authorisation found the target");
    let files = match &row.body {
        Body::Kept { content, .. } => Content::decode(&content.open()).unwrap_or_default().attached().len(),
        Body::Erased(_) => 0,
    };
    Ok(if verdict.file > files { Err(Refusal::FileUnknown) } else { Ok((row, verdict)) })
}

fn unchanged(target: u64, row: &EventRow) -> Done {
    Done::Already(Outcome::Committed { seq: target, time_us: row.time_us, repeated: false })
}

fn record_verdict(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    kind: Kind,
    (room, target): (RoomAt, u64),
    mut row: EventRow,
    verdict: &Verdict,
) -> Result<Done, ReadFailed> {
    let done = add_entry(stage, allowed, kind, room, Draft { target: Some(target), ..Draft::default() });
    let seq = stage.room(room).map_or(0, |room| room.head);
    row.files = row.files.with(verdict.file, verdict.state);
    stage.replace_event(room, target, &row)?;
    let is_quarantined = matches!(verdict.state, FileState::Infected | FileState::Unscannable);
    let key = keys::file(room.id(), target, verdict.file);
    stage.put(Table::Quarantine, &key, is_quarantined.then(|| seq.to_be_bytes().to_vec()));
    Ok(done)
}

#[cfg(test)]
mod tests {
    use crate::base::ids::{FileId, PersonId};
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::file::{File, FileKey, FileState, Verdict, files_text};
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::read;
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn with_files(text: &str) -> Content {
        let file = |id| File {
            id: FileId::from_bytes([id; 16]),
            key: FileKey([7; 32]),
            sha256: [8; 32],
            bytes: 9,
            media_type: "text/plain".into(),
            name: format!("{id}.txt"),
        };
        Content { files: Some(files_text(&[file(1), file(2)])), ..Content::text(text) }
    }

    fn report_verdict(world: &mut World, target: u64, file: usize, state: FileState) -> Result<u64, Refusal> {
        let verdict = Verdict { file, state, signatures_s: 0, scanner: "none".into(), found: String::new() };
        let content = Content { verdict: Some(verdict.to_string()), ..Content::default() };
        world.run_at(2, PersonId::of_worker("scan"), Action::JudgeFile { room: ROOM, target }, &content)
    }

    fn open_file(world: &World, person: PersonId, seq: u64, position: usize) -> Result<String, Refusal> {
        let Ok(found) = read::file(&world.rows, person, ROOM, seq, position);
        found.map(|file| file.name)
    }

    // Promise files-are-scanned: A user can open a file only while they can see its message and its recorded verdict is
    // clean.
    #[test]
    fn file_opens_only_while_its_verdict_is_clean() {
        let mut world = World::with_bob(Role::Guest);
        assert_eq!(world.run_at(2, BOB, Action::SendMessage { room: ROOM }, &with_files("look")), Ok(3));
        assert_eq!(open_file(&world, ANN, 3, 2), Err(Refusal::FileWaits));
        assert_eq!(report_verdict(&mut world, 3, 2, FileState::Clean), Ok(4));
        assert_eq!(report_verdict(&mut world, 3, 2, FileState::Clean), Ok(3), "a repeated verdict adds no entry");
        world.reload();
        assert_eq!(open_file(&world, ANN, 3, 2).as_deref(), Ok("2.txt"));
        assert_eq!(open_file(&world, ANN, 3, 1), Err(Refusal::FileWaits));
        assert_eq!(open_file(&world, CID, 3, 2), Err(Refusal::FileUnknown), "Cid cannot see the message");
        assert_eq!(
            [open_file(&world, ANN, 3, 3), open_file(&world, ANN, 1, 1)],
            [const { Err(Refusal::FileUnknown) }; 2]
        );
        assert_eq!(report_verdict(&mut world, 3, 2, FileState::Infected), Ok(5));
        assert_eq!(open_file(&world, BOB, 3, 2), Err(Refusal::FileInfected));
        assert_eq!(report_verdict(&mut world, 3, 3, FileState::Clean), Err(Refusal::FileUnknown));
        assert_eq!(report_verdict(&mut world, 4, 1, FileState::Clean), Err(Refusal::TargetUnknown));
        assert_eq!(world.entry(ANN, 3).files.of(2), FileState::Infected);
    }

    // Promise members-only.
    #[test]
    fn removed_member_cannot_open_file_scanned_after_removal() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.run_at(2, ANN, Action::SendMessage { room: ROOM }, &with_files("look")), Ok(3));
        assert_eq!(report_verdict(&mut world, 3, 1, FileState::Clean), Ok(4));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(5));
        assert_eq!(report_verdict(&mut world, 3, 2, FileState::Clean), Ok(6));
        let opened = [1, 2].map(|place| open_file(&world, BOB, 3, place));
        assert_eq!(opened, [Ok("1.txt".into()), Err(Refusal::FileUnknown)]);
        assert!(open_file(&world, ANN, 3, 2).is_ok());
    }

    // Promise files-are-scanned.
    #[test]
    fn edit_keeps_files_and_redaction_hides_them() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.run_at(2, BOB, Action::SendMessage { room: ROOM }, &with_files("tpyo")), Ok(3));
        assert_eq!(report_verdict(&mut world, 3, 1, FileState::Clean), Ok(4));
        assert_eq!(world.run(BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("typo")), Ok(5));
        assert!(open_file(&world, ANN, 3, 1).is_ok());
        let Ok(now) = read::messages(&world.rows, ANN, &[(ROOM, 3)]);
        let content = Content::decode(&now[0].1.content).expect("content");
        assert_eq!((content.text.as_deref(), content.attached().len()), (Some("typo"), 2));
        assert_eq!(world.act(BOB, Action::RedactMessage { room: ROOM, target: 3 }), Ok(6));
        assert_eq!(open_file(&world, BOB, 3, 1), Err(Refusal::FileUnknown));
        assert_eq!(report_verdict(&mut world, 3, 1, FileState::Infected), Ok(7), "auditors may still see it");
    }

    // Promise files-are-scanned.
    #[test]
    fn records_officer_can_release_only_unscannable_files() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.run_at(2, BOB, Action::SendMessage { room: ROOM }, &with_files("look")), Ok(3));
        let release = |world: &mut World, file| {
            let (state, scanner) = (FileState::Clean, "records officer".into());
            let verdict = Verdict { file, state, signatures_s: 0, scanner, found: "asked".into() };
            let content = Content { verdict: Some(verdict.to_string()), ..Content::default() };
            world.run_at(2, CID, Action::ReleaseFile { room: ROOM, target: 3 }, &content)
        };
        let listed = |world: &World, after: &[u8], limit| {
            let Ok((found, next)) = read::quarantine(&world.rows, after, limit);
            (found.iter().map(|of| (of.position, of.verdict.seq)).collect::<Vec<_>>(), next)
        };
        assert_eq!(release(&mut world, 1), Err(Refusal::FileWaits));
        assert_eq!(report_verdict(&mut world, 3, 1, FileState::Unscannable), Ok(4));
        assert_eq!(report_verdict(&mut world, 3, 2, FileState::Infected), Ok(5));
        let (first, next) = listed(&world, &[], 1);
        assert_eq!((first, listed(&world, &next, 9).0), (vec![(1, 4)], vec![(2, 5)]));
        assert_eq!([release(&mut world, 1), release(&mut world, 1)], [Ok(6), Ok(3)]);
        assert_eq!(release(&mut world, 2), Err(Refusal::FileInfected));
        assert_eq!(report_verdict(&mut world, 3, 1, FileState::Unscannable), Ok(3), "a released file stays accessible");
        assert!(open_file(&world, ANN, 3, 1).is_ok());
        assert_eq!(report_verdict(&mut world, 3, 1, FileState::Infected), Ok(7), "an infection overrides the release");
        assert_eq!(listed(&world, &[], 9), (vec![(1, 7), (2, 5)], vec![]));
    }
}
