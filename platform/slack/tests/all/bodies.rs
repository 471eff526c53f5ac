use hansard_slack::{Error, Options, arguments, parse, to_utf8};
use serde_json::json;

use crate::{message, render};

#[test]
fn every_encoding_gives_the_same_text() {
    let utf16: Vec<u8> = "\u{feff}{\"text\":\"a & b\"}".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let bodies: [&[u8]; 7] = [
        br#"{"text":"a & b"}"#,
        b"\xef\xbb\xbf {\"text\":\"a & b\"}\n",
        &utf16,
        b"payload=%7B%22text%22%3A+%22a+%26+b%22%7D",
        br#"payload={"text":"a %26 b"}"#,
        br#"payload={"text":"a & b"}"#,
        b"channel=ops&text=a+%26+b",
    ];
    for body in bodies {
        assert_eq!(message(body).text, "a & b", "for {}", body.escape_ascii());
    }
    assert_eq!(message(r#"{"text":"100%25 a+b&payload=c"}"#).text, "100%25 a+b&payload=c");
}

#[test]
fn declared_charset_is_decoded_or_refused() {
    let utf16 = |unit: fn(u16) -> [u8; 2]| r#"{"text":"Größe €"}"#.encode_utf16().flat_map(unit).collect();
    let cases: [(&str, Vec<u8>); 7] = [
        ("application/json; charset=ISO-8859-1", b"{\"text\":\"Gr\xf6\xdfe \x80\"}".into()),
        ("application/json; charset=iso-8859-1", r#"{"text":"Größe €"}"#.into()),
        ("application/json; charset=koi8-r", r#"{"text":"Größe €"}"#.into()),
        ("application/x-www-form-urlencoded;charset=\"windows-1252\"", "a=b&text=Gr%F6%DFe+%80".into()),
        ("application/json; charset=utf-16", utf16(u16::to_le_bytes)),
        ("application/json; charset=utf-16", utf16(u16::to_be_bytes)),
        ("application/json; charset=UTF-16LE", utf16(u16::to_le_bytes)),
    ];
    for (content_type, body) in cases {
        assert_eq!(message(to_utf8(body, content_type).unwrap()).text, "Größe €", "for {content_type}");
    }
    assert_eq!(to_utf8(b"{\"text\":\"\xf0\xd2\"}".into(), "text/plain; charset=koi8-r"), Err(Error::Charset));
}

#[test]
fn multipart_form_is_read_and_names_its_files() {
    let form = |parts: &[(&str, &[u8])], end: &str| {
        let part = |(head, content): &(&str, &[u8])| {
            [format!("--b\r\nContent-Disposition: form-data; {head}\r\n\r\n").as_bytes(), content, b"\r\n"].concat()
        };
        to_utf8(parts.iter().flat_map(part).chain(end.bytes()).collect(), "multipart/form-data; boundary=\"b\"")
    };
    let latin = "name=\"text\"\r\nContent-Type: text/plain; charset=iso-8859-1";
    assert_eq!(message(form(&[(latin, b"\xe4 & b\r\n--bc+")], "--b--").unwrap()).text, "ä & b\n--bc+");
    let parts: [(&str, &[u8]); 2] =
        [("name=\"payload\"; filename=\"a.json\"", br#"{"text":"a"}"#), ("name=\"file\"; filename=\"b.log\"", b"\xff")];
    assert_eq!(message(form(&parts, "--b--\r\n").unwrap()).text, "a\n_File not posted: b.log_");
    assert_eq!(form(&parts, ""), Err(Error::Multipart));
}

#[test]
fn common_mistakes_in_json_are_repaired() {
    assert_eq!(message("{\"text\":\"one\r\ntwo\"}").text, "one\ntwo");
    assert_eq!(message(r#"{"text":"C:\data \ud83d\udd25 \ud83d"}"#).text, "C:\\data 🔥 \u{fffd}");
    assert_eq!(message(b"{\"text\":\"M\xfcller\"}").text, "M\u{fffd}ller");
    assert_eq!(message(r#"{"text":NaN,"a":-Infinity,"b":1e999}"#).text, "NaN");
}

#[test]
fn form_carries_lists_as_json_and_the_routing_fields() {
    let body = "token=t1&channel=%23ops&ts=7.000000&thread_ts=3.000000&response_type=in_channel\
        &attachments=%5B%7B%22title%22%3A%22b%22%7D%5D&blocks=[{\"type\":\"section\",\"text\":\"a\"}]";
    let message = message(body);
    assert_eq!(message.text, "a\n**b**");
    let fields = [message.token, message.channel, message.ts, message.thread_ts, message.response_type];
    assert_eq!(fields.map(Option::unwrap), ["t1", "#ops", "7.000000", "3.000000", "in_channel"]);
}

#[test]
fn arguments_need_no_message() {
    assert_eq!(arguments(b"channel=c1&message_ts=4.000000").get("message_ts").unwrap(), "4.000000");
    assert_eq!(arguments(br#"{"channel":12}"#).get("channel").unwrap(), "12");
    assert_eq!(arguments(b"{").get("channel"), None);
}

#[test]
fn only_empty_and_unreadable_bodies_are_refused() {
    let error = |body: &str| parse(body.as_bytes(), &Options::default()).unwrap_err();
    for body in ["", " \n", "{}", "null", "payload=", r#"{"text":"","channel":"a","username":"b","attachments":[{}]}"#]
    {
        assert_eq!(error(body), Error::Empty, "for {body:?}");
    }
    for body in ["hello", r#"{"text":"a=b"#, r#"{"text":"a "b" c"}"#, "payload=%7B", "<a b=\"c\"/>"] {
        assert_eq!(error(body), Error::Unreadable, "for {body:?}");
    }
    assert_eq!([Error::Empty, Error::Unreadable].map(Error::code), ["no_text", "invalid_payload"]);
    assert!(Error::Unreadable.to_string().contains(r#"{"text":"Hello"}"#));
}

#[test]
fn plain_text_is_accepted_on_request() {
    let options = Options { plain_text: true, ..Options::default() };
    for (body, expected) in [("*done* a=b", "**done** a=b"), ("42", "42"), (r#"{"text":"json"}"#, "json")] {
        assert_eq!(parse(body.as_bytes(), &options).unwrap().text, expected);
    }
}

#[test]
fn unknown_json_becomes_a_code_block_without_its_token() {
    let message = message(r#"{"title":"Disk","message":"full","token":"secret"}"#);
    assert_eq!(message.text, "```json\n{\n  \"message\": \"full\",\n  \"title\": \"Disk\"\n}\n```");
    assert!(message.raw);
    assert!(render(json!({ "attachments": [{ "content": { "body": "card" } }] })).contains("\"body\": \"card\""));
    assert_eq!(render(json!([1])), "```json\n[\n  1\n]\n```");
}

#[test]
fn wrong_types_lose_no_text() {
    let fields = json!([{ "title": 1, "value": true }, null, "loose"]);
    let attachment = json!({ "color": [], "title": null, "text": 2.5, "fields": fields, "actions": 3, "mrkdwn_in": 4 });
    let body = json!({ "text": 404, "username": {}, "channel": [], "blocks": null, "attachments": attachment });
    assert_eq!(render(body), "404\n2.5\n**1:** true\nloose");
    assert_eq!(render(json!({ "text": ["a"] })), "```json\n[\n  \"a\"\n]\n```");
}
