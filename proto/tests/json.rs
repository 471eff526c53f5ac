//! Checks that the ProtoJSON parser accepts hand-written input, rejects invalid input with a helpful message, and never
//! panics.

use hansard_proto::{
    any,
    json::{self, JsonError},
    v1::{self, connect_request::Frame},
};
use proptest::prelude::*;

fn read(text: &str) -> Result<v1::ConnectRequest, JsonError> {
    json::decode(text)
}

#[test]
fn accepts_both_field_spellings_and_quoted_numbers() {
    let text = r#"{"follow":{"room":"r","after_seq":3}}"#;
    let camel = r#"{"follow":{"room":"r","afterSeq":"3"}}"#;
    assert_eq!(read(text).unwrap(), read(camel).unwrap());
}

#[test]
fn large_integers_with_a_zero_fraction_keep_their_value() {
    for seq in [(1u64 << 51) - 1, (1 << 53) - 1] {
        let follow = |fraction| read(&format!(r#"{{"follow":{{"room":"r","afterSeq":{seq}{fraction}}}}}"#)).unwrap();
        assert_eq!(follow(".0"), follow(""));
    }
}

#[test]
fn accepts_call_body_with_type_field_last() {
    let text = r#"{"call":{"id":"1","method":"m","body":{"room":"r","@type":"type.googleapis.com/hansard.v1.GetRoomRequest"}}}"#;
    let Some(Frame::Call(call)) = read(text).unwrap().frame else { panic!("a call") };
    let body: v1::GetRoomRequest = any::unpack(&call.body.unwrap()).unwrap();
    assert_eq!(body.room, "r");
}

#[test]
fn unknown_field_error_names_the_field() {
    let error = read(r#"{"send":{"room":"r","txt":"hi"}}"#).unwrap_err().to_string();
    assert!(error.contains("txt") && error.contains("hansard.v1.ConnectRequest"), "{error}");
}

#[test]
fn malformed_frames_are_rejected() {
    for text in [
        "",
        "null",
        "[]",
        "7",
        "\"send\"",
        "{",
        r#"{"send":7}"#,
        r#"{"send":{}} {"send":{}}"#,
        r#"{"send":{},"ping":{}}"#,
        r#"{"call":{"body":{"@type":"type.googleapis.com/no.Such"}}}"#,
        r#"{"call":{"body":{"room":"r"}}}"#,
        r#"{"follow":{"afterSeq":-1}}"#,
        r#"{"follow":{"afterSeq":1.5}}"#,
        r#"{"send":{"text":"\ud800"}}"#,
    ] {
        assert!(read(text).is_err(), "{text}");
    }
}

#[test]
fn deep_nesting_is_rejected_before_parsing() {
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    assert!(matches!(read(&deep), Err(JsonError::TooDeep)));
    let braces_in_text = format!(r#"{{"send":{{"text":"{}"}}}}"#, "[{".repeat(5_000));
    assert!(read(&braces_in_text).is_ok());
}

#[test]
fn encoding_deeply_nested_any_fails() {
    let mut body = any::pack(&v1::Ping { nonce: 1 });
    for id in 0..1_000 {
        let method = String::new();
        body = any::pack(&v1::Call { id, method, body: Some(body) });
    }
    let call = v1::Call { body: Some(body), ..v1::Call::default() };
    assert!(matches!(json::encode(&call), Err(JsonError::TooDeep)));
}

#[test]
fn refuses_to_write_an_any_of_unknown_type() {
    let body = prost_types::Any { type_url: "type.googleapis.com/no.Such".into(), value: vec![] };
    let call = v1::Call { body: Some(body), ..v1::Call::default() };
    assert!(matches!(json::encode(&call), Err(JsonError::Any(name)) if name == "no.Such"));
}

#[test]
fn encode_all_fields_includes_default_values() {
    let text = json::encode_all_fields(&v1::Event::default()).unwrap();
    assert!(text.contains(r#""text":"""#) && text.contains(r#""seq":"0""#), "{text}");
}

/// Concatenates fragments of frames, so that random input gets past the parser's first byte.
fn frame_fragments() -> impl Strategy<Value = String> {
    let piece = prop::sample::select(vec![
        "{",
        "}",
        "[",
        "]",
        ":",
        ",",
        "\"",
        "\\",
        "send",
        "call",
        "body",
        "@type",
        "value",
        "room",
        "text",
        "hello",
        "token",
        "presence",
        "answerAt",
        "2026-01-01T00:00:00Z",
        "9999-99-99T99:99:99Z",
        "-1",
        "1e400",
        "null",
        "true",
        "\"type.googleapis.com/hansard.v1.GetRoomRequest\"",
        "type.googleapis.com/google.protobuf.Any",
        "é",
        "\u{0}",
    ]);
    prop::collection::vec(piece, 0..60).prop_map(|pieces| pieces.concat())
}

proptest! {
    #[test]
    fn reading_never_panics(text in any_text()) {
        let _ = read(&text);
    }

    #[test]
    fn timestamps_never_panic(text in "[0-9TZ:.+-]{0,40}") {
        let _ = read(&format!(r#"{{"presence":{{"answerAt":"{text}"}}}}"#));
    }

    #[test]
    fn writing_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        for name in ["hansard.v1.ConnectRequest", "hansard.v1.ConnectResponse", "hansard.cluster.v1.LinkRequest", "google.rpc.Status"] {
            let _ = json::encode_dynamic(name, &bytes);
        }
    }

    #[test]
    fn event_round_trips_through_json(room in ".*", text in ".*", seq in any::<u64>(), role in 0..4_i32) {
        let event = v1::Event { room, seq, text, role, ..v1::Event::default() };
        let back: v1::Event = json::decode(&json::encode(&event).unwrap()).unwrap();
        prop_assert_eq!(back, event);
    }
}

fn any_text() -> impl Strategy<Value = String> {
    prop_oneof![frame_fragments(), ".*"]
}
