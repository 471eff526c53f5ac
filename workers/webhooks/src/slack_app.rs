//! Turns a room's events into those of Slack's Events API, for a webhook whose URL names a Slack app (ADR 46).

use std::collections::BTreeMap;

use hansard_domain::PersonId;
use hansard_domain::hook::is_command_word;
use hansard_proto::cluster::v1::HookClaim;
use hansard_proto::v1::{Event, HookKind};
use hansard_slack::outgoing::{Mentions, mrkdwn, ts};
use serde_json::{Value, json};

/// The query parameter that selects Slack's format. Its value is the id of the bot whose token the app uses.
const APP: &str = "hansard_slack_app";
/// The query parameter that lists the app's events. Without it, the app gets all.
const EVENTS: &str = "hansard_slack_events";
/// The workspace's id in every request.
pub(crate) const TEAM: &str = "hansard";

/// The names of mentioned users, by id.
pub(crate) type Names = BTreeMap<String, String>;

/// Returns the URL of an outgoing webhook that sends `events`, or else all events, to the Slack app of a bot.
pub fn slack_app_url(url: &str, bot: &str, events: &[String]) -> String {
    let (path, query) = url.split_once('?').unwrap_or((url, ""));
    let is_kept = |pair: &&str| !pair.is_empty() && !matches!(pair.split('=').next(), Some(APP | EVENTS));
    let mut pairs: Vec<String> = query.split('&').filter(is_kept).map(str::to_owned).collect();
    pairs.push(format!("{APP}={bot}"));
    pairs.extend((!events.is_empty()).then(|| format!("{EVENTS}={}", events.join(","))));
    format!("{path}?{}", pairs.join("&"))
}

pub(crate) struct SlackApp<'a> {
    /// The webhook's id, which is also that of its own bot. The app does not know this bot.
    hook: &'a str,
    bot: String,
    events: Option<&'a str>,
}

impl<'a> SlackApp<'a> {
    /// Returns the app that a webhook's URL names. Without a bot's id, the app uses the webhook's own bot.
    pub(crate) fn of(hook: &'a str, claim: &'a HookClaim) -> Option<Self> {
        let (_, query) = claim.url.split_once('?').filter(|_| claim.kind() == HookKind::Outgoing)?;
        let value = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        let bot = value(APP)?.parse::<PersonId>().map_or_else(|_| hook.to_owned(), |id| id.to_string());
        Some(Self { hook, bot, events: value(EVENTS) })
    }

    /// Returns the id and the body of each request for an event. A message that mentions the app needs two.
    pub(crate) fn requests(&self, event: &Event, names: &Names) -> Vec<(String, String)> {
        // The app could answer its own messages without end.
        if event.kind != "redaction" && (event.sender == self.bot || is_command(&event.text)) {
            return Vec::new();
        }
        let name = |id: &String| names.get(id).map_or("", String::as_str);
        let users = event.mentions.iter().map(|id| (if id == self.hook { self.bot.as_str() } else { id }, name(id)));
        let mentions = Mentions { users: users.collect(), everyone: event.mention_all };
        let text = mrkdwn(&event.text, &mentions);
        let mut events = vec![("message", message(event, &text))];
        if event.kind == "message" && mentions.users.iter().any(|(id, _)| *id == self.bot) {
            events.push(("app_mention", posted(event, &text)));
        }
        events.retain(|(kind, _)| self.events.is_none_or(|wanted| wanted.split(',').any(|name| name == *kind)));
        events.into_iter().map(|(kind, fields)| self.envelope(event, kind, fields)).collect()
    }

    fn envelope(&self, event: &Event, kind: &str, mut fields: Value) -> (String, String) {
        let id = format!("{}-{}-{kind}", self.hook, event.seq);
        (fields["type"], fields["channel"]) = (json!(kind), json!(event.room));
        (fields["ts"], fields["event_ts"]) = (json!(ts(event.seq)), json!(ts(event.seq)));
        let authorization = json!({
            "enterprise_id": null,
            "team_id": TEAM,
            "user_id": self.bot,
            "is_bot": true,
            "is_enterprise_install": false,
        });
        let body = json!({
            "type": "event_callback",
            "team_id": TEAM,
            "api_app_id": self.bot,
            "event_id": id,
            "event_time": event.time.unwrap_or_default().seconds,
            "event": fields,
            "authorizations": [authorization],
        });
        (id, body.to_string())
    }
}

/// Whether a text is a slash command. In Slack, that is not a message.
fn is_command(text: &str) -> bool {
    let word = text.strip_prefix('/').and_then(|rest| rest.split(char::is_whitespace).next());
    word.is_some_and(|word| is_command_word(&word.to_ascii_lowercase()))
}

fn posted(event: &Event, text: &str) -> Value {
    let mut fields = json!({ "user": event.sender, "team": TEAM, "text": text });
    if event.thread_seq > 0 {
        fields["thread_ts"] = json!(ts(event.thread_seq));
    }
    fields
}

fn message(event: &Event, text: &str) -> Value {
    let target = ts(event.target_seq);
    let mut fields = match event.kind.as_str() {
        "edit" => {
            let edited = json!({ "user": event.sender, "ts": ts(event.seq) });
            let new = json!({ "type": "message", "user": event.sender, "text": text, "ts": target, "edited": edited });
            json!({ "subtype": "message_changed", "hidden": true, "message": new })
        }
        "redaction" => json!({ "subtype": "message_deleted", "hidden": true, "deleted_ts": target }),
        _ => posted(event, text),
    };
    if event.also_in_room {
        fields["subtype"] = json!("thread_broadcast");
    }
    fields["channel_type"] = json!("channel");
    fields
}

/// Whether a response is that of Bolt for Python to an event without a listener. A retry would block all later events.
pub(crate) fn is_unhandled(status: u16, body: &[u8]) -> bool {
    status == 404 && serde_json::from_slice::<Value>(body).is_ok_and(|body| body["error"] == "unhandled request")
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOT: &str = "0123456789abcdef0123456789abcdef";

    fn claim(url: &str) -> HookClaim {
        HookClaim { kind: HookKind::Outgoing.into(), url: url.to_owned(), ..Default::default() }
    }

    fn bodies(events: &[String], event: &Event) -> Vec<Value> {
        let url = slack_app_url("https://app.test/slack/events?key=1", BOT, events);
        let names = Names::from([("h".to_owned(), "Echo".to_owned())]);
        let requests = SlackApp::of("h", &claim(&url)).unwrap().requests(event, &names);
        requests.iter().map(|(_, body)| serde_json::from_str(body).unwrap()).collect()
    }

    fn mention() -> Event {
        let (kind, sender, text) = ("message".into(), "ann".into(), "@Echo hello".into());
        Event { kind, sender, text, seq: 9, thread_seq: 4, mentions: vec!["h".into()], ..Default::default() }
    }

    #[test]
    fn only_a_url_with_the_parameter_names_an_app() {
        assert!(SlackApp::of("h", &claim("https://app.test/slack/events?not_hansard_slack_app=1")).is_none());
        assert_eq!(SlackApp::of("h", &claim("https://app.test/?hansard_slack_app=")).unwrap().bot, "h");
        let url = slack_app_url("https://app.test/?a=1&hansard_slack_app=old&hansard_slack_events=message", "new", &[]);
        assert_eq!(url, "https://app.test/?a=1&hansard_slack_app=new");
    }

    #[test]
    fn mention_of_the_webhooks_bot_is_a_mention_of_the_app() {
        let [message, mentioned] = <[Value; 2]>::try_from(bodies(&[], &mention())).unwrap();
        assert_eq!([&message["event_id"], &mentioned["event_id"]], ["h-9-message", "h-9-app_mention"]);
        let expected = json!({
            "type": "app_mention", "user": "ann", "team": TEAM, "channel": "", "text": format!("<@{BOT}> hello"),
            "ts": "9.000000", "event_ts": "9.000000", "thread_ts": "4.000000",
        });
        assert_eq!(mentioned["event"], expected);
        assert_eq!(bodies(&["app_mention".into()], &mention()), [mentioned]);
    }

    #[test]
    fn app_gets_neither_its_own_messages_nor_commands() {
        assert!(bodies(&[], &Event { sender: BOT.into(), ..mention() }).is_empty());
        assert!(bodies(&[], &Event { text: "/Deploy @Echo".into(), ..mention() }).is_empty());
        assert_eq!(bodies(&[], &Event { text: "/var/log is full".into(), ..mention() }).len(), 2);
    }

    #[test]
    fn edit_and_deletion_name_their_message() {
        let change = |kind: &str| bodies(&[], &Event { kind: kind.into(), target_seq: 5, ..mention() });
        let (edit, deletion) = (change("edit"), change("redaction"));
        assert_eq!((edit.len(), &edit[0]["event"]["message"]["ts"]), (1, &json!("5.000000")));
        assert_eq!((deletion.len(), &deletion[0]["event"]["deleted_ts"]), (1, &json!("5.000000")));
    }
}
