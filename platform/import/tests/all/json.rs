use serde_json::json;

use crate::{DAY, Fixture, assert_has, message, plain};

fn day(content: impl AsRef<[u8]>) -> Fixture {
    Fixture::slack(json!([])).file(DAY, content)
}

#[test]
fn byte_order_mark_and_lone_surrogates_are_accepted() {
    let records =
        r#"[{"ts":"1.1","text":"a\ud83d b\udc00 \ud83d\ude00 \\ud83d }\"]","user_profile":{"name":"\ud83d"}}]"#;
    assert_eq!(day(format!("\u{feff}\r\n{records}\r\n")).read().texts(), ["a\u{fffd} b\u{fffd} 😀 \\ud83d }\"]"]);
}

#[test]
fn null_counts_as_absent() {
    let nulls = json!({ "subtype": null, "files": [null], "reactions": null, "edited": null, "thread_ts": null });
    assert_eq!(Fixture::slack(json!([message(0, "Hello", nulls)])).read().texts(), ["Hello"]);
    assert_eq!(day("null\n").file("dms.json", "null").read().messages, [[]]);
}

#[test]
fn malformed_file_is_reported_with_its_line() {
    let good = plain(0, "Hello");
    for (content, expected) in [
        (String::new(), "line 1: is damaged (it ends too early)"),
        (format!("[\n{good},\n{{\"text\":\n\"a"), "line 3: is damaged (it ends too early)"),
        (format!("[\n{good}\n"), "ends too early"),
        (good.to_string(), "line 1: the file must be one JSON array of objects"),
        (format!("[{good},\n\n}}]"), "line 3: the file must be one JSON array"),
        ("nul".to_owned(), "ends too early"),
        (format!("[{good},]"), "must be one JSON array"),
        (format!("[{good}{good}]"), "must be one JSON array"),
        ("[][]".to_owned(), "must be one JSON array"),
    ] {
        assert_has(&day(content).error(), &[DAY, expected]);
    }
}

#[test]
fn wrong_type_is_reported_without_its_value() {
    let error = Fixture::slack(json!([message(0, "", json!({ "files": "secret, expected xoxe-1" }))])).unusable();
    assert_has(&error, &[DAY, "line 1, record 1 at byte", "a value must be a list"]);
    assert!(!error.contains("secret"), "{error}");
    assert_has(&day(r#"[{"ts":1700000000.0001}]"#).unusable(), &["must be a string"]);
}

#[test]
fn other_encodings_are_refused() {
    assert_has(&day(b"[{\"ignored\":\"\xe9\"}]").unusable(), &[DAY, "not valid UTF-8"]);
    assert_has(&day(b"\xff\xfe[\0]\0").error(), &[DAY, "not valid UTF-8"]);
}

#[test]
fn oversized_records_are_not_parsed() {
    for (value, expected) in [
        ("[".repeat(100_000) + &"]".repeat(100_000), "more than 64 levels of nesting"),
        (format!("[{}{{}}]", "{},".repeat(200_000)), "more than 200000 objects and arrays"),
        (format!("[{}0]", "0,".repeat(1_000_001)), "more than 1000000 values"),
        (format!("\"{}\"", "a".repeat(32 << 20)), "more than 33554432 bytes"),
    ] {
        assert_has(&day(format!("[{{\"blocks\":{value}}}]")).unusable(), &[DAY, expected]);
    }
}

#[test]
fn deepest_nesting_is_read() {
    let value = "[".repeat(62) + "1" + &"]".repeat(62);
    assert_eq!(day(format!(r#"[{{"ts":"1","attachments":[{value}]}}]"#)).read().messages[0].len(), 1);
}

#[test]
fn absurd_times_are_unusable() {
    for ts in ["", "0", "-1.5", "NaN", "1e9", "1.0000001", "4102444800", "1700000000000", "99999999999999999999.0"] {
        let error = Fixture::slack(json!([message(0, "Hello", json!({ "ts": ts }))])).unusable();
        assert_has(&error, &[DAY, "`ts` must be a time between 1970 and 2100"]);
    }
}

#[test]
fn unsafe_ids_are_unusable() {
    for user in ["U\u{1b}[0m", "xoxe-1", &"U".repeat(129)] {
        assert_has(
            &Fixture::slack(json!([message(0, "Hello", json!({ "user": user }))])).unusable(),
            &[DAY, "`user` must"],
        );
    }
}
