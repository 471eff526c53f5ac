//! Tests of masking.

use hansard_domain::import::Claim;
use hansard_domain::{Body, ContentState, Envelope, FileId, PersonId, RequestId, Salt, ShardId};

use super::*;

const ROOM: RoomId = RoomId::from_bytes([5; 16]);

fn entry(seq: u64, kind: Kind, target: Option<u64>, content: &Content) -> RecordEntry {
    let (actor, request) = (PersonId::from_bytes([3; 16]), RequestId::from_bytes([4; 16]));
    let header = Header::new(ShardId::from_bytes([1; 16]), seq, 0, kind, actor, request);
    let header = Header { room: Some(ROOM), seq: Some(seq), target, ..header };
    let body = Body::Kept { salt: Salt([0; 32]), content: Envelope::clear(content.encode()) };
    RecordEntry { header, state: ContentState::Shown, changed_by: 0, body }
}

fn conversation() -> Vec<RecordEntry> {
    let file = |id: u8, name: &str| File {
        id: FileId::from_bytes([id; 16]),
        key: FileKey([2; 32]),
        sha256: [7; 32],
        bytes: 9,
        media_type: "text/plain".into(),
        name: name.into(),
    };
    let files = Some(files_text(&[file(1, "Ann Lee.txt"), file(2, "plan.txt")]));
    let offer = Content { files, ..Content::text("Counsel says: \"no\"; ask Ann Lee, then Ann") };
    vec![
        entry(4, Kind::Message, None, &offer),
        entry(5, Kind::Message, None, &Content::text("ANN LEE is away")),
        entry(6, Kind::Edit, Some(4), &Content::text("Ask Ann Lee")),
    ]
}

fn read(rows: &str) -> Result<Masks, String> {
    let conversation = conversation();
    Masks::from_csv(rows, &Vec::from_iter(&conversation))
}

fn masked(content: &Content, passage: &str) -> Content {
    let message = entry(4, Kind::Message, None, content);
    let table = format!("room,seq,passage,ground\n{ROOM},4,\"{passage}\",x");
    Masks::from_csv(&table, &[&message]).unwrap().apply(&message).unwrap().content
}

#[test]
fn masked_name_is_removed_from_an_imported_claim() {
    let claim = Claim {
        source: "slack".into(),
        import: 7,
        source_id: "1.5".into(),
        source_author: "zoe".into(),
        edited_us: None,
    };
    let content = Content { imported: Some(claim.format()), ..Content::text("lunch") };
    assert_eq!(masked(&content, "zoe").claim(), Some(Claim { source_author: "[masked]".into(), ..claim.clone() }));
    assert_eq!(masked(&content, "lunch").claim(), Some(claim));
}

#[test]
fn passages_match_in_any_normalisation_and_line_ending() {
    let content = Content::text("Zo\u{eb}\nLee and Zoe\u{308}\r\nLee");
    for passage in ["Zo\u{eb}\r\nLee", "Zoe\u{308}\nLee"] {
        assert_eq!(masked(&content, passage).text.as_deref(), Some("[masked: x] and [masked: x]"));
    }
    assert!(occurrences("Zo\u{eb}", "Zoe").is_empty());
}

#[test]
fn masking_removes_the_picture() {
    let content = Content { picture: Some("89504e47".to_owned()), ..Content::text("new avatar") };
    for passage in ["", "avatar"] {
        assert_eq!(masked(&content, passage).picture, None);
    }
}

#[test]
fn mask_applies_to_all_versions_and_file_names() {
    let conversation = conversation();
    let rows = format!(
        "\u{feff}room;seq;passage;file;ground\r\n{ROOM};4;\"Counsel says: \"\"no\"\"\";;privilege\r\n{ROOM};4;Ann Lee;;third person\r\n{ROOM};6;Lee, then;;privilege\r\n{ROOM};4;;2;privilege\r\n"
    );
    let masks = read(&rows).unwrap();
    let first = masks.apply(&conversation[0]).unwrap();
    let text = "[masked: privilege]; ask [masked: privilege, third person] Ann";
    assert_eq!(
        (first.content.text.as_deref(), &first.grounds[..]),
        (Some(text), &["privilege".into(), "third person".into()][..])
    );
    let files = first.content.attached();
    assert_eq!([&files[0].name, &files[1].name], ["[masked: third person].txt", "[masked: privilege]"]);
    assert_eq!([is_masked(&files[0]), is_masked(&files[1])], [false, true]);
    assert_eq!(masks.apply(&conversation[2]).unwrap().content.text.as_deref(), Some("Ask [masked: third person]"));
    assert!(masks.apply(&conversation[1]).is_none());
    let elsewhere = masks.unmasked_occurrences(&Vec::from_iter(&conversation), ["Ann Lee", "Bob"].into_iter()).unwrap();
    assert_eq!(elsewhere, format!("seq 5 of room {ROOM}\n  the name \"Ann Lee\""));
    let all = read(&format!("room,seq,ground\n{ROOM},4,privilege")).unwrap().apply(&conversation[0]).unwrap().content;
    assert!(all.text.as_deref() == Some("[masked: privilege]") && all.attached().iter().all(is_masked));
}

#[test]
fn invalid_rows_give_specific_errors() {
    for (rows, expected) in [
        (String::new(), "row 1: the column `room` is missing"),
        ("room,seq,why\n".to_owned(), "row 1: the column `ground` is missing"),
        ("room,seq,ground\n".to_owned(), "row 2: the table lists no messages"),
        (format!("room,seq,ground\n{ROOM},4,"), "row 2: `ground` must give"),
        (format!("room,seq,ground\n{ROOM},four,x"), "row 2: "),
        (format!("room,seq,ground\n\n{ROOM},9,x"), "row 3: the collection has no message 9"),
        (format!("room,seq,passage,ground\n{ROOM},4,ann lee,x"), "row 2: \"ann lee\" was not found in message 4"),
        (format!("room,seq,file,ground\n{ROOM},4,3,x"), "row 2: message 4 of room"),
        (format!("room,seq,file,passage,ground\n{ROOM},4,1,Ann,x"), "row 2: both `passage` and `file`"),
        (format!("room,seq,passage,ground\n{ROOM},4,Ann Lee, then Ann"), "row 2: the ground \"then Ann\" is"),
        (format!("room,seq,passage,ground\n{ROOM},4,\"Ann,x"), "row 2: a quote is not closed"),
    ] {
        let found = read(&rows).err().unwrap_or_default();
        assert!(found.starts_with(expected), "{rows:?}: {found}");
    }
}

#[test]
fn every_typed_field_can_be_masked() {
    for (kind, field) in [
        (Kind::RoomCreated, "name"),
        (Kind::RoomCreated, "topic"),
        (Kind::Renamed, "name"),
        (Kind::BranchLinked, "name"),
        (Kind::Topic, "topic"),
        (Kind::Reaction, "reaction"),
        (Kind::ReactionEnded, "reaction"),
        (Kind::LinkPreview, "previews"),
        (Kind::HookAdded, "url"),
        (Kind::Removed, "reason"),
        (Kind::Erased, "reason"),
        (Kind::Closed, "reason"),
    ] {
        let entry = entry(4, kind, Some(1), &Content::from_named([(field, "buy falcon")]).unwrap());
        for (passage, expected) in [("falcon", "buy [masked: x]"), ("", "[masked: x]")] {
            let table = format!("room,seq,passage,ground\n{ROOM},4,{passage},x");
            let masks = Masks::from_csv(&table, &[&entry]).unwrap();
            assert_eq!(texts_of(&masks.apply(&entry).unwrap().content), [expected], "{kind:?}");
            let title = masks.title(&ROOM.to_string(), "buy falcon", &[&entry]);
            assert_eq!(title, if field == "name" { expected } else { "buy falcon" });
        }
    }
}

#[test]
fn row_for_entry_without_content_is_rejected() {
    let mut erased = entry(4, Kind::Message, None, &Content::text("gone"));
    erased.body = Body::Erased(erased.body.commitment());
    for entry in [erased, entry(4, Kind::Joined, None, &Content::default())] {
        let error = Masks::from_csv(&format!("room,seq,ground\n{ROOM},4,x"), &[&entry]).err().unwrap();
        assert!(error.contains("no content that can be masked"), "{error}");
    }
}

#[test]
fn masking_a_file_removes_its_name_from_the_text() {
    let content = Content { text: Some("Ann Lee.txt\nplan.txt".to_owned()), ..content_of(&conversation()[0]).unwrap() };
    let message = entry(4, Kind::Message, None, &content);
    let masks = Masks::from_csv(&format!("room,seq,file,ground\n{ROOM},4.0,1.0,x"), &[&message]).unwrap();
    assert_eq!(masks.apply(&message).unwrap().content.text.as_deref(), Some("[masked: x]\nplan.txt"));
}

#[test]
fn copy_of_entirely_masked_text_is_reported() {
    let text = Content::text("sell");
    let (scheduled, sent) = (entry(4, Kind::Scheduled, None, &text), entry(5, Kind::Message, None, &text));
    let masks = Masks::from_csv(&format!("room,seq,ground\n{ROOM},5,x"), &[&scheduled, &sent]).unwrap();
    let found = masks.unmasked_occurrences(&[&scheduled, &sent], ["Russell"].into_iter());
    assert_eq!(found, Some(format!("seq 4 of room {ROOM}")));
}

#[test]
fn passages_match_with_typographic_quotes_and_spaces() {
    let content = masked(&Content::text("it's so, it\u{2019}s\u{a0}so"), "it's so");
    assert_eq!(content.text.as_deref(), Some("[masked: x], [masked: x]"));
}

#[test]
fn passages_match_despite_invisible_characters_and_markdown() {
    for copy in ["A\u{200b}nn Lee", "A**nn** Lee", "Ann \n Lee", "Ann_Lee"] {
        let content = masked(&Content::text(format!("Ann Lee, {copy}!")), "Ann Lee");
        assert_eq!(content.text.as_deref(), Some("[masked: x], [masked: x]!"), "{copy:?}");
        let masks = read(&format!("room,seq,passage,ground\n{ROOM},4,Ann Lee,x")).unwrap();
        assert!(masks.unmasked_occurrences(&[], [copy].into_iter()).is_some(), "{copy:?}");
    }
}

#[test]
fn masking_a_message_masks_its_preview() {
    let message = entry(4, Kind::Message, None, &Content::text("Falcon: see https://a.example/7"));
    let content = Content { previews: Some("https://a.example/7\nFalcon lands\n\n".into()), ..Content::default() };
    let preview = entry(5, Kind::LinkPreview, Some(4), &content);
    for (passage, expected) in [
        ("", Some("[masked: x]")),
        ("see https://a.ex", Some("[masked: x]")),
        ("Falcon", Some("https://a.example/7\n[masked: x] lands\n\n")),
        ("see", None),
    ] {
        let table = format!("room,seq,passage,ground\n{ROOM},4,{passage},x");
        let masked = Masks::from_csv(&table, &[&message, &preview]).unwrap().apply(&preview);
        assert_eq!(masked.and_then(|masked| masked.content.previews).as_deref(), expected, "{passage}");
    }
}

#[test]
fn masked_user_loses_source_ids_and_is_reported_in_texts() {
    let claim = Claim { source: "slack".into(), import: 7, source_author: "zoe".into(), ..Claim::default() };
    let message =
        entry(4, Kind::Message, None, &Content { imported: Some(claim.format()), ..Content::text("I am Zoe Lee") });
    let (id, mut people) = (message.header.actor.to_string(), People::default());
    let parse = |row: String| Masks::from_csv(&format!("room,seq,person,ground\n{row}"), &[&message]);
    assert!([format!("{ROOM},4,{id},x"), format!(",,{id},"), ",,zoe,x".into()].map(parse).iter().all(Result::is_err));
    let mut masks = parse(format!(",,{id},x")).unwrap();
    assert!(masks.mask_people(&mut people).is_err(), "the user is not in the export");
    people.add_user(hansard_proto::v1::Person { id: id.clone(), name: "Zoe Lee".into(), ..Default::default() }, vec![]);
    masks.mask_people(&mut people).unwrap();
    assert_eq!(people.newest_name(&id), "[masked: x] 03030303");
    assert_eq!(masks.apply(&message).unwrap().content.claim().unwrap().source_author, "[masked]");
    assert_eq!(masks.unmasked_occurrences(&[&message], std::iter::empty()), Some(format!("seq 4 of room {ROOM}")));
}
