//! Entry points for `tests/fuzz` to the code that parses bytes from clients, key servers and nodes. They are not part
//! of the library's interface.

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
pub use conversation::{Conversation, RouterAction};

use crate::unary::page::PageCursor;
use crate::websocket::reader::{Message, Reader};

/// Parses a client's bytes as WebSocket messages, feeding the reader `chunk_size` bytes at a time. Returns each message
/// with its opcode, and whether a protocol violation stopped the parsing.
pub fn websocket_messages(bytes: &[u8], chunk_size: usize) -> (Vec<(u8, Vec<u8>)>, bool) {
    let (mut reader, mut messages) = (Reader::default(), Vec::new());
    for piece in bytes.chunks(chunk_size) {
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

/// Verifies tokens against a fixed set of keys.
pub struct Verifier {
    keys: KeySet,
    rules: TokenRules,
}

/// The identity that a verified token asserts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    pub subject: String,
    pub operator: bool,
    /// The token's expiry, in seconds since 1970.
    pub expires_s: i64,
}

impl Verifier {
    pub fn new(jwks: &[u8], issuer: &str, audience: &str) -> Result<Self, KeysError> {
        let operators = OperatorRule { claim: config::operator_claim(), values: config::operator_values() };
        let (issuer, audience, person_claim) = (issuer.to_owned(), audience.to_owned(), config::person_claim());
        let rules = TokenRules { issuer, audience, person_claim, operators, leeway: Leeway::OF_CALLS };
        Ok(Self { keys: KeySet::read("the input", jwks)?, rules })
    }

    /// Returns the ids of the keys that have one.
    pub fn key_ids(&self) -> impl Iterator<Item = &str> {
        self.keys.ids()
    }

    /// Verifies a token at the time `now_us`, in microseconds since 1970.
    pub fn check(&self, token: &str, now_us: i64) -> Result<Holder, Box<dyn Error>> {
        let token = Unverified::parse(token)?;
        let Checked { subject, operator, expires_s, .. } = self.keys.verify(&token)?.check(&self.rules, now_us)?;
        Ok(Holder { subject, operator, expires_s })
    }
}

/// Parses a pagination token and formats it again.
///
/// # Errors
/// Returns the refusal's message if the token is invalid.
pub fn page_token(text: &str) -> Result<String, String> {
    PageCursor::read(text).map(PageCursor::write).map_err(|fault| fault.into_status().message)
}

/// Parses a SCIM filter and a SCIM change, and applies the change.
///
/// # Errors
/// Returns the refusal's detail if either is invalid.
pub fn directory_change(filter: &str, change: &str) -> Result<(), String> {
    scim::read(filter, change).map_err(|refused| refused.detail)
}

/// The route of a room's calls: its shard, and the shard's leader. `None` means unknown.
pub type Routed = Option<([u8; 16], Option<u64>)>;

/// Merges `messages` into an empty directory, and returns the route of each room.
pub fn routes(messages: Vec<edge::Directory>, rooms: &[RoomId]) -> Vec<Routed> {
    let mut state = State::default();
    for message in messages {
        state.merge(message, &SystemClock);
    }
    let route = |room: &RoomId| state.route(Target::Room(*room)).map(|route| (*route.shard.as_bytes(), route.leader));
    rooms.iter().map(route).collect()
}
