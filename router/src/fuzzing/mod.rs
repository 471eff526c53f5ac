//! For `tests/fuzz`, not part of the library's interface: entry points to the code that reads bytes from clients, key
//! servers and nodes.

mod calls;
mod conversation;

use std::error::Error;

use hansard_domain::RoomId;
use hansard_proto::cluster::v1 as edge;
use hansard_router_base::config;
use hansard_router_base::directory::{State, Target};
use hansard_router_identity::auth::{Checked, KeySet, KeysError, Leeway, OperatorRule, TokenRules, Unverified};
use hansard_router_identity::scim;
use hansard_runtime::SystemClock;

pub use calls::Calls;
pub use conversation::{Conversation, Deed};

use crate::unary::page::PageCursor;
use crate::websocket::reader::{Message, Reader};

/// The WebSocket messages in a client's bytes, which come `at_once` at a time, each with its opcode; and whether the
/// reading ended by a violation.
pub fn websocket_messages(bytes: &[u8], at_once: usize) -> (Vec<(u8, Vec<u8>)>, bool) {
    let (mut reader, mut messages) = (Reader::default(), Vec::new());
    for piece in bytes.chunks(at_once) {
        reader.add(piece);
        loop {
            messages.push(match reader.take() {
                Ok(Some(Message::Text(text))) => (1, text.into()),
                Ok(Some(Message::Binary(payload))) => (2, payload.into()),
                Ok(Some(Message::Close(payload))) => (8, payload.into()),
                Ok(Some(Message::Ping(payload))) => (9, payload.into()),
                Ok(Some(Message::Pong)) => (10, Vec::new()),
                Ok(None) => break,
                Err(_) => return (messages, true),
            });
        }
    }
    (messages, false)
}

/// Checks tokens with fixed keys.
pub struct Verifier {
    keys: KeySet,
    wanted: TokenRules,
}

/// Who a token says its holder is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The subject.
    pub subject: String,
    /// Whether the holder is an operator.
    pub operator: bool,
    /// When the token ends, seconds since 1970.
    pub expires_s: i64,
}

impl Verifier {
    /// With the keys of a JWKS.
    ///
    /// # Errors
    /// The reader's.
    pub fn new(jwks: &[u8], issuer: &str, audience: &str) -> Result<Self, KeysError> {
        let operators = OperatorRule { claim: config::operator_claim(), values: config::operator_values() };
        let (issuer, audience, person_claim) = (issuer.to_owned(), audience.to_owned(), config::person_claim());
        let wanted = TokenRules { issuer, audience, person_claim, operators, leeway: Leeway::OF_CALLS };
        Ok(Self { keys: KeySet::read("the input", jwks)?, wanted })
    }

    /// The ids of its keys, as far as they have any.
    pub fn key_ids(&self) -> impl Iterator<Item = &str> {
        self.keys.ids()
    }

    /// Checks a token at a time, microseconds UTC.
    ///
    /// # Errors
    /// Why it is not admitted.
    pub fn check(&self, token: &str, now_us: i64) -> Result<Holder, Box<dyn Error>> {
        let token = Unverified::read(token)?;
        let Checked { subject, operator, expires_s, .. } = self.keys.verify(&token)?.check(&self.wanted, now_us)?;
        Ok(Holder { subject, operator, expires_s })
    }
}

/// A page token as it is handed out again.
///
/// # Errors
/// The refusal.
pub fn page_token(text: &str) -> Result<String, String> {
    PageCursor::read(text).map(PageCursor::write).map_err(|fault| fault.into_status().message)
}

/// Reads a filter and a change as the company's directory sends them, and makes the change.
///
/// # Errors
/// The refusal.
pub fn directory_change(filter: &str, change: &str) -> Result<(), String> {
    scim::read(filter, change).map_err(|refused| refused.detail)
}

/// Where calls about a room go: the shard, and the node that leads it. `None` means that this is unknown.
pub type Routed = Option<([u8; 16], Option<u64>)>;

/// Where calls about rooms go after a directory took in messages.
pub fn routes(messages: Vec<edge::Directory>, rooms: &[RoomId]) -> Vec<Routed> {
    let mut state = State::default();
    for message in messages {
        state.merge(message, &SystemClock);
    }
    let route = |room: &RoomId| state.route(Target::Room(*room)).map(|route| (*route.shard.as_bytes(), route.leader));
    rooms.iter().map(route).collect()
}
