//! The authenticated person behind a session or a call, and the scopes of their token.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_proto::cluster::v1 as edge;
use hansard_proto::convert::bytes;

/// An authenticated person. Holds no token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Principal {
    /// The person.
    pub person: PersonId,
    /// The person's epoch at admission.
    pub epoch: u64,
    /// The token has the role `operator`.
    pub operator: bool,
    /// The token's issuer.
    pub issuer: Arc<str>,
    /// The token's id, if it has one.
    pub token_id: Option<Arc<str>>,
    /// When the token was issued, seconds since 1970.
    pub issued_s: i64,
    /// When the token expires, seconds since 1970.
    pub expires_s: i64,
    /// What the token may be used for.
    pub scopes: Scopes,
    /// The newest notice that the person had accepted when the token was looked up.
    pub notice: u64,
    /// The token is no browser's: a program may have it.
    pub program: bool,
    /// Of a bot: whose it is.
    pub owner: Option<PersonId>,
}

/// What a token may be used for, of what its person may do. Tokens of the company's sign-in may be used for all of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scopes {
    /// Rooms, messages and people.
    pub chat: bool,
    /// Keeping people and groups as the company's directory has them.
    pub provision: bool,
    /// What operators do.
    pub operate: bool,
    /// The person's own account, and tokens for others.
    pub account: bool,
}

impl Scopes {
    /// All that the person may.
    pub const ALL: Self = Self { chat: true, provision: false, operate: true, account: true };

    /// The words that a token may have.
    pub const WORDS: [&str; 3] = ["chat", "provision", "operate"];

    /// Reads words that are parted by blanks; none mean all.
    pub fn read(words: &str) -> Self {
        let has = |scope: &str| words.split_ascii_whitespace().any(|word| word == scope);
        match words.trim().is_empty() {
            true => Self::ALL,
            false => Self { chat: has("chat"), provision: has("provision"), operate: has("operate"), account: false },
        }
    }

    /// As clients are told; nothing for all.
    pub fn words(self) -> Vec<String> {
        let Self { chat, provision, operate, account } = self;
        let said = Self::WORDS.iter().zip([chat, provision, operate]).filter(|(_, has)| *has && !account);
        said.map(|(word, _)| (*word).to_owned()).collect()
    }
}

impl Principal {
    /// As nodes are told.
    pub(crate) fn to_wire(&self) -> edge::Principal {
        edge::Principal {
            person: bytes(self.person),
            epoch: self.epoch,
            operator: self.operator,
            provision: self.scopes.provision,
            owner: self.owner.map(bytes).unwrap_or_default(),
        }
    }
}
