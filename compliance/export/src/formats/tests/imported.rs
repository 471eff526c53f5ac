//! Tests of how the formats mark imported entries.

use hansard_domain::import::Claim;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Body, Commitment, ContentState, Envelope, Header, Kind, RequestId, RoomId, RuleId, Salt};

use super::*;

const ROOM: RoomId = RoomId::from_bytes([5; 16]);
/// 2026-03-01T10:00:00Z and 2019-04-01T12:00:00Z.
const IMPORTED_US: i64 = 1_772_359_200_000_000;
const ORIGINAL_US: i64 = 1_554_120_000_000_000;

fn message(seq: u64, state: ContentState, body: Body) -> RecordEntry {
    let header = Header::new(SHARD, seq, IMPORTED_US, Kind::Message, ANN, RequestId::from_bytes([4; 16]));
    let header = Header { room: Some(ROOM), seq: Some(seq), rule: RuleId::OperatorsImport.number(), ..header };
    RecordEntry { header, state, changed_by: 0, body }
}

#[tokio::test]
async fn every_format_marks_claims_and_shows_their_original_time() {
    let (source_id, source_author) = ("1.5".to_owned(), "<b>U1".to_owned());
    let claim = Claim { source: "slack".into(), import: 7, source_id, source_author, edited_us: None };
    let content =
        Content { imported: Some(claim.format()), written: Some(ORIGINAL_US.to_string()), ..Content::text("hello") };
    let kept = Body::Kept { salt: Salt([0; 32]), content: Envelope::clear(content.encode()) };
    let entries =
        [message(2, ContentState::Shown, kept), message(3, ContentState::Erased, Body::Erased(Commitment([1; 32])))];
    let (folder, mut lines) = (tempfile::tempdir().unwrap(), Vec::new());
    crate::line::write_all(&entries, |_| true, &mut lines).unwrap();
    fs::write(shard_file_path(folder.path(), SHARD), &lines).unwrap();
    let mark = |line: &str| serde_json::from_str::<Value>(line).unwrap()["imported"].take();
    let expected = json!({
        "claim": true, "source": "slack", "import_number": 7, "source_id": "1.5", "source_author": "<b>U1",
        "original_time": "2019-04-01T12:00:00.000000Z",
    });
    let marks: Vec<Value> = String::from_utf8(lines).unwrap().lines().map(mark).collect();
    assert_eq!(marks, [expected, json!({ "claim": true })]);

    let formats = [Format::Eml, Format::Html, Format::Rsmf];
    write(folder.path(), &manifest(&[ANN]), &formats, &people(&[(ANN, "ann")]), &BTreeMap::new()).await.unwrap();
    let read = |name: String| fs::read_to_string(folder.path().join(name)).unwrap();
    let [mail, erased] = [2, 3].map(|seq| read(format!("eml/{ROOM}/{seq:09}.eml")));
    for header in ["X-Hansard-Import-Number: 7", "X-Hansard-Source: slack", "X-Hansard-Source-Id: 1.5"] {
        assert!(headers(&mail).contains(&header), "{mail}");
    }
    assert!(mail.contains(" Apr 2019 12:00:00") && !mail.contains("X-Hansard-Released"), "{mail}");
    assert!(headers(&erased).contains(&"X-Hansard-Imported: 2026-03-01T10:00:00.000000Z"), "{erased}");
    assert!(body_text(&erased).contains("a claim that Hansard did not witness"));
    let page = read(format!("html/{ROOM}.html"));
    assert!(page.contains("<time>2019-04-01 12:00:00 UTC (imported)</time>"), "{page}");
    assert!(page.contains("[source author] &lt;b&gt;U1") && !page.contains("held for review"), "{page}");
    let day = read(format!("rsmf/{ROOM}/2019-04-01-000000002.rsmf"));
    assert!(body_text(&day).contains("[imported from slack by import 7 at 2026-03-01 10:00:00 UTC;"));
}
