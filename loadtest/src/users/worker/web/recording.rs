//! Parses `recording.txt`, which `web/test/browser/features/recording.ts` compares with the real web client.

use std::sync::LazyLock;

use hansard_client::wire::Any;
use hansard_proto::{
    json,
    v1::{Call, ConnectRequest, connect_request::Frame},
};
use serde_json::Value;

use crate::results::Operation;

/// A user action or client event, for which a section of the recording lists the web client's frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Situation {
    SignIn,
    OpenRoom,
    Read,
    Send,
    ScrollBack,
    SetStatus,
    Reconnect,
    Idle,
    Inbox,
    #[serde(rename = "poll_below_level_4")]
    Poll,
}

impl Situation {
    pub(super) fn operation(self) -> Operation {
        match self {
            Self::SignIn => Operation::SignIn,
            Self::OpenRoom => Operation::OpenRoom,
            // The message itself is timed as a send, so only the read mark after it is timed here.
            Self::Read | Self::Send => Operation::ReadMark,
            Self::ScrollBack => Operation::History,
            Self::SetStatus => Operation::Presence,
            Self::Reconnect | Self::Poll => Operation::Resync,
            Self::Idle => Operation::Ping,
            Self::Inbox => Operation::Inbox,
        }
    }

    pub(super) fn templates(self) -> impl Iterator<Item = (TemplateId, &'static Template)> {
        let all = (0..).map(TemplateId).zip(TEMPLATES.iter());
        all.filter(move |(_, template)| template.situation == self)
    }
}

/// A value that differs between users or requests.
#[derive(Clone, Copy, Debug)]
pub(super) enum Placeholder {
    Me,
    Room,
    Authors,
    KnownRooms,
    RequestId,
    Text,
    /// The number that belongs to the situation: a seq, an availability or a nonce.
    Argument,
    /// The exclusive upper bound of a page that ends at the situation's seq.
    BeforeSeq,
}

const PLACEHOLDERS: [(&str, Placeholder); 10] = [
    (r#""$me""#, Placeholder::Me),
    (r#""$room""#, Placeholder::Room),
    (r#""$authors""#, Placeholder::Authors),
    (r#""$known""#, Placeholder::KnownRooms),
    (r#""$request""#, Placeholder::RequestId),
    (r#""$text""#, Placeholder::Text),
    (r#""$seq""#, Placeholder::Argument),
    (r#""$availability""#, Placeholder::Argument),
    (r#""$nonce""#, Placeholder::Argument),
    (r#""$before""#, Placeholder::BeforeSeq),
];

pub(super) const LIST_HISTORY: &str = "MessageService/ListHistory";
pub(super) const SEND_MESSAGE: &str = "MessageService/SendMessage";
pub(super) const SYNC_ROOMS: &str = "MessageService/SyncRooms";

/// A line of the recording.
#[derive(Debug)]
pub(super) struct Template {
    pub(super) situation: Situation,
    /// A method such as `RoomService/ListRooms`, or a frame such as `ping`.
    pub(super) name: &'static str,
    /// ProtoJSON with placeholders.
    pub(super) body: &'static str,
}

/// An index instead of a reference, because it keeps pending requests small.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TemplateId(u16);

impl TemplateId {
    pub(super) fn get(self) -> &'static Template {
        &TEMPLATES[usize::from(self.0)]
    }
}

pub(super) static TEMPLATES: LazyLock<Vec<Template>> = LazyLock::new(|| {
    let mut templates = Vec::new();
    for section in include_str!("recording.txt").split("\n[").skip(1) {
        let (heading, lines) = section.split_once(']').expect("a heading ends with a bracket");
        let situation: Situation = serde_json::from_value(heading.into()).expect("each section is a known situation");
        let lines = lines.lines().filter_map(|line| line.split_once(' '));
        templates.extend(lines.map(|(name, body)| Template { situation, name, body }));
    }
    templates
});

impl Template {
    pub(super) fn is_call(&self) -> bool {
        self.name.contains('/')
    }

    /// The method whose response supplies a value for this call.
    pub(super) fn prerequisite(&self) -> Option<&'static str> {
        // After a reconnect, the page already knows the authors.
        if self.body.contains("$authors") && self.situation != Situation::Reconnect {
            return Some(LIST_HISTORY);
        }
        (self.situation == Situation::Send && self.body.contains("$seq")).then_some(SEND_MESSAGE)
    }

    pub(super) fn frame(&self, call_id: u32, value: impl Fn(Placeholder) -> Value) -> Frame {
        const VALID: &str = "the tests encode every line of recording.txt";
        let used = PLACEHOLDERS.into_iter().filter(|(token, _)| self.body.contains(*token));
        let body = used.fold(self.body.to_owned(), |body, (token, kind)| body.replace(token, &value(kind).to_string()));
        let Some((_, method)) = self.name.split_once('/') else {
            let request: ConnectRequest = json::decode(&format!(r#"{{"{}":{body}}}"#, self.name)).expect(VALID);
            return request.frame.expect(VALID);
        };
        let message = format!("hansard.v1.{method}Request");
        let encoded = json::to_binary(&message, &body).expect(VALID);
        let body = Any { type_url: format!("type.googleapis.com/{message}"), value: encoded.into() };
        Frame::Call(Call { id: call_id.into(), method: format!("hansard.v1.{}", self.name), body: Some(body) })
    }
}
