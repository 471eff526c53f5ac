//! Builds the body of a request to a receiver, and signs it both as Standard Webhooks specifies and as Slack does.

use chrono::{DateTime, SecondsFormat};
use data_encoding::{BASE64, HEXLOWER};
use hansard_domain::hook::command_arguments;
use hansard_proto::cluster::v1::HookClaim;
use hansard_proto::v1::{Event, HookKind};
use hmac::{Hmac, KeyInit, Mac};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;
use sha2::Sha256;

use crate::slack_app::TEAM;

const FORM_TYPE: &str = "application/x-www-form-urlencoded";
/// The characters that are escaped in a form's values.
const FORM: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// A request before it is signed.
pub(crate) struct Request {
    id: String,
    content_type: &'static str,
    pub(crate) body: String,
}

impl Request {
    pub(crate) fn json((id, body): (String, String)) -> Self {
        Self { id, content_type: "application/json", body }
    }

    /// Returns the headers for an attempt at the Unix time `now_s`.
    pub(crate) fn headers(&self, secret: &[u8], now_s: i64) -> Vec<(&'static str, String)> {
        vec![
            ("content-type", self.content_type.to_owned()),
            ("webhook-id", self.id.clone()),
            ("webhook-timestamp", now_s.to_string()),
            ("webhook-signature", signature(secret, &self.id, now_s, &self.body)),
            ("x-slack-request-timestamp", now_s.to_string()),
            ("x-slack-signature", slack_signature(secret, now_s, &self.body)),
        ]
    }
}

/// One event for one webhook.
pub(crate) struct Payload<'a> {
    /// The webhook's id.
    pub(crate) hook: &'a str,
    pub(crate) claim: &'a HookClaim,
    pub(crate) event: &'a Event,
    pub(crate) sender_name: &'a str,
    pub(crate) response_url: &'a str,
}

impl Payload<'_> {
    /// Returns the request in Hansard's own format, which for a command is Slack's.
    pub(crate) fn request(&self) -> Request {
        match self.claim.kind() {
            HookKind::Command => Request { id: self.id(), content_type: FORM_TYPE, body: self.form() },
            _ => Request::json((self.id(), self.json())),
        }
    }

    /// The same for every attempt. It has no dot, because dots separate the signed parts.
    fn id(&self) -> String {
        format!("{}-{}", self.hook, self.event.seq)
    }

    fn time(&self) -> String {
        let time = self.event.time.unwrap_or_default();
        let time = DateTime::from_timestamp(time.seconds, u32::try_from(time.nanos).unwrap_or(0));
        time.unwrap_or_default().to_rfc3339_opts(SecondsFormat::Micros, true)
    }

    fn json(&self) -> String {
        let event = self.event;
        let (kind, message_seq) = match event.kind.as_str() {
            "edit" => ("message.edited", event.target_seq),
            "redaction" => ("message.deleted", event.target_seq),
            _ => ("message.created", event.seq),
        };
        let data = json!({
            "hook": self.hook,
            "room": event.room,
            "room_name": self.claim.room_name,
            "seq": event.seq,
            "message_seq": message_seq,
            "thread_seq": event.thread_seq,
            "sender": event.sender,
            "sender_name": self.sender_name,
            "text": event.text,
            "response_url": self.response_url,
        });
        json!({ "type": kind, "timestamp": self.time(), "data": data }).to_string()
    }

    /// The fields of a Slack command, and the message's time.
    fn form(&self) -> String {
        let (event, claim) = (self.event, self.claim);
        let (command, id, time) = (format!("/{}", claim.command), self.id(), self.time());
        let fields: [(&str, &str); 10] = [
            ("team_id", TEAM),
            ("channel_id", &event.room),
            ("channel_name", &claim.room_name),
            ("user_id", &event.sender),
            ("user_name", self.sender_name),
            ("command", &command),
            ("text", command_arguments(&event.text, &claim.command).unwrap_or_default()),
            ("response_url", self.response_url),
            ("trigger_id", &id),
            ("timestamp", &time),
        ];
        fields.map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, FORM))).join("&")
    }
}

fn signature(secret: &[u8], id: &str, timestamp: i64, body: &str) -> String {
    format!("v1,{}", BASE64.encode(&hmac(secret, &format!("{id}.{timestamp}.{body}"))))
}

/// Slack's libraries use the text of a secret as the key, so this key is the text that the user was given.
fn slack_signature(secret: &[u8], timestamp: i64, body: &str) -> String {
    let key = format!("whsec_{}", BASE64.encode(secret));
    format!("v0={}", HEXLOWER.encode(&hmac(key.as_bytes(), &format!("v0:{timestamp}:{body}"))))
}

fn hmac(key: &[u8], text: &str) -> Vec<u8> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC accepts a key of any length");
    mac.update(text.as_bytes());
    mac.finalize().into_bytes().to_vec()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn body(claim: &HookClaim, event: &Event) -> String {
        Payload { hook: "h", claim, event, sender_name: "Zoë", response_url: "https://a/b" }.request().body
    }

    // The expected value is from the Python package `standardwebhooks`.
    #[test]
    fn signature_matches_the_reference_library() {
        let expected = "v1,udvxjTY08zYy1vMAb7WKJExgbZ3r7vzrACQbfkNbYwE=";
        assert_eq!(signature(&[7; 32], "a-1", 1_700_000_000, r#"{"text":"é"}"#), expected);
    }

    // The expected value is from the Python package `slack_sdk`.
    #[test]
    fn slack_signature_matches_slacks_library() {
        let expected = "v0=d1fa760ab020f7fcf687cdea741b42fc6f1a165a3ec55132fa9449851bc8800e";
        assert_eq!(slack_signature(&[7; 32], 1_700_000_000, r#"{"text":"é"}"#), expected);
    }

    #[test]
    fn command_text_cannot_add_form_fields() {
        let claim = HookClaim { kind: HookKind::Command.into(), command: "ship".to_owned(), ..Default::default() };
        let event = Event { seq: 5, text: "/ship a+b&user_id=x".to_owned(), ..Default::default() };
        let expected = "team_id=hansard&channel_id=&channel_name=&user_id=&user_name=Zo%C3%AB&command=%2Fship&\
            text=a%2Bb%26user_id%3Dx&response_url=https%3A%2F%2Fa%2Fb&trigger_id=h-5&\
            timestamp=1970-01-01T00%3A00%3A00.000000Z";
        assert_eq!(body(&claim, &event), expected);
    }

    #[test]
    fn each_event_names_its_message() {
        let kinds =
            [("message", "message.created", 5), ("edit", "message.edited", 3), ("redaction", "message.deleted", 3)];
        for (kind, name, message_seq) in kinds {
            let event = Event { kind: kind.to_owned(), seq: 5, target_seq: 3, ..Default::default() };
            let body: Value = serde_json::from_str(&body(&HookClaim::default(), &event)).unwrap();
            assert_eq!((&body["type"], &body["data"]["message_seq"]), (&json!(name), &json!(message_seq)));
        }
    }
}
