//! Builds the body of a request to a receiver, and signs it as the Standard Webhooks specification describes.

use chrono::{DateTime, SecondsFormat};
use data_encoding::BASE64;
use hansard_domain::hook::command_arguments;
use hansard_proto::cluster::v1::HookClaim;
use hansard_proto::v1::{Event, HookKind};
use hmac::{Hmac, KeyInit, Mac};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;
use sha2::Sha256;

/// The characters that are escaped in a form's values.
const FORM: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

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
    /// Returns the headers and the body of a request that is sent at the Unix time `now_s`.
    pub(crate) fn signed(&self, now_s: i64) -> (Vec<(&'static str, String)>, String) {
        let (content_type, body) = match self.claim.kind() {
            HookKind::Command => ("application/x-www-form-urlencoded", self.form()),
            _ => ("application/json", self.json()),
        };
        let headers = vec![
            ("content-type", content_type.to_owned()),
            ("webhook-id", self.id()),
            ("webhook-timestamp", now_s.to_string()),
            ("webhook-signature", signature(&self.claim.signing_secret, &self.id(), now_s, &body)),
        ];
        (headers, body)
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
            ("team_id", "hansard"),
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
    let mut mac = Hmac::<Sha256>::new_from_slice(secret).expect("HMAC accepts a key of any length");
    mac.update(format!("{id}.{timestamp}.{body}").as_bytes());
    format!("v1,{}", BASE64.encode(&mac.finalize().into_bytes()))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn body(claim: &HookClaim, event: &Event) -> String {
        Payload { hook: "h", claim, event, sender_name: "Zoë", response_url: "https://a/b" }.signed(0).1
    }

    // The expected value is from the Python package `standardwebhooks`.
    #[test]
    fn signature_matches_the_reference_library() {
        let expected = "v1,udvxjTY08zYy1vMAb7WKJExgbZ3r7vzrACQbfkNbYwE=";
        assert_eq!(signature(&[7; 32], "a-1", 1_700_000_000, r#"{"text":"é"}"#), expected);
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
