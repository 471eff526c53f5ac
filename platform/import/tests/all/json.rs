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
}

#[test]
fn malformed_file_is_reported_with_its_line() {
    let good = plain(0, "Hello");
    for (content, expected) in [
        (String::new(), "line 1: is damaged (it ends too early)"),
        (format!("[\n{good},\n{{\"text\":\n\"a"), "line 3: is damaged (it ends too early)"),
        (format!("[\n{good}\n"), "ends too early"),
        (good.to_string(), "line 1: the file must be one JSON array of objects"),
        (format!("[{good},\n\n7]"), "line 3: the file must be one JSON array"),
        (format!("[{good},]"), "must be one JSON array"),
        (format!("[{good}{good}]"), "must be one JSON array"),
        ("[][]".to_owned(), "must be one JSON array"),
        ("[\n{\"text\" 1}]".to_owned(), "line 2: the JSON is invalid"),
        (r#"[{"user":"U1","user":"U2"}]"#.to_owned(), "duplicate field `user`"),
    ] {
        assert_has(&day(content).error(), &[DAY, expected]);
    }
}

#[test]
fn wrong_type_is_reported_without_its_value() {
    let error = Fixture::slack(json!([message(0, "", json!({ "files": "secret, expected xoxe-1" }))])).error();
    assert_has(&error, &[DAY, "line 1: a value must be a list at byte", "correct or remove this record"]);
    assert!(!error.contains("secret"), "{error}");
    assert_has(&day(r#"[{"ts":1700000000.0001}]"#).error(), &["must be a string"]);
}

#[test]
fn other_encodings_are_refused() {
    assert_has(&day(b"[{\"ignored\":\"\xe9\"}]").error(), &[DAY, "not valid UTF-8"]);
    assert_has(&day(b"\xff\xfe[\0]\0").error(), &[DAY, "not valid UTF-8"]);
}

#[test]
fn oversized_records_are_refused_before_parsing() {
    for (value, expected) in [
        ("[".repeat(100_000), "more than 64 levels of nesting"),
        (format!("[{}{{}}]", "{},".repeat(200_000)), "more than 200000 objects and arrays"),
        (format!("[{}0]", "0,".repeat(1_000_001)), "more than 1000000 values"),
        (format!("\"{}\"", "a".repeat(32 << 20)), "more than 33554432 bytes in one record"),
    ] {
        assert_has(&day(format!("[{{\"blocks\":{value}}}]")).error(), &[DAY, expected]);
    }
}

#[test]
fn deepest_nesting_is_read() {
    let value = "[".repeat(62) + "1" + &"]".repeat(62);
    assert_eq!(day(format!(r#"[{{"ts":"1","attachments":[{value}]}}]"#)).read().messages[0].len(), 1);
}

#[test]
fn absurd_times_are_refused() {
    for ts in ["", "0", "-1.5", "NaN", "1e9", "1.0000001", "4102444800", "1700000000000", "99999999999999999999.0"] {
        let error = Fixture::slack(json!([message(0, "Hello", json!({ "ts": ts }))])).error();
        assert_has(&error, &[DAY, "`ts` must be a time between 1970 and 2100"]);
    }
}

#[test]
fn unsafe_ids_are_refused() {
    for user in ["U\u{1b}[0m", "xoxe-1", &"U".repeat(129)] {
        assert_has(
            &Fixture::slack(json!([message(0, "Hello", json!({ "user": user }))])).error(),
            &[DAY, "`user` must"],
        );
    }
}
