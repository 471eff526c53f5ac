//! The authenticated user behind a session or a call, and the scopes of their token.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_proto::cluster::v1 as edge;
use hansard_proto::convert::bytes;
use hansard_proto::methods::Scope;

/// An authenticated user. Holds no token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Principal {
    pub person: PersonId,
    /// The user's epoch at admission.
    pub epoch: u64,
    /// The token has the role `operator`.
    pub operator: bool,
    pub issuer: Arc<str>,
    pub token_id: Option<Arc<str>>,
    /// When the token was issued, in Unix seconds.
    pub issued_s: i64,
    /// When the token expires, in Unix seconds.
    pub expires_s: i64,
    pub scopes: Scopes,
    /// The newest notice version that the user had accepted when the token was looked up.
    pub notice: u64,
    /// Whether the token does not come from a browser session, so a program may be using it.
    pub program: bool,
    pub owner: Option<PersonId>,
}

/// The subset of a user's rights that a token may use. Tokens from the company's identity provider have
/// [`Scopes::ALL`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scopes {
    /// Access to rooms, messages and users.
    pub chat: bool,
    /// Provisioning users and groups from the company's directory.
    pub provision: bool,
    /// Operator actions.
    pub operate: bool,
    /// Opening trunks. An operator must grant this scope explicitly.
    pub trunk: bool,
    /// Managing the user's own account, and issuing tokens for others.
    pub account: bool,
}

impl Scopes {
    /// The scopes of an unrestricted token.
    pub const ALL: Self = Self { chat: true, provision: false, operate: true, trunk: false, account: true };

    /// The scope names that a token may carry.
    pub const NAMES: [&str; 4] = ["chat", "provision", "operate", "trunk"];

    /// Parses space-separated scope names; an empty list means unrestricted.
    pub fn parse(names: &str) -> Self {
        let has = |scope: &str| names.split_ascii_whitespace().any(|name| name == scope);
        match names.trim().is_empty() {
            true => Self::ALL,
            false => Self {
                chat: has("chat"),
                provision: has("provision"),
                operate: has("operate"),
                trunk: has("trunk"),
                account: false,
            },
        }
    }

    pub fn allow(self, scope: Scope) -> bool {
        match scope {
            Scope::Any => true,
            Scope::Chat => self.chat,
            Scope::ChatOrOperate => self.chat || self.operate,
            Scope::Operate => self.operate,
            Scope::Unrestricted => self.account,
        }
    }

    /// The scope names as shown to clients; empty for an unrestricted token.
    pub fn names(self) -> Vec<String> {
        let Self { chat, provision, operate, trunk, account } = self;
        let granted = Self::NAMES.iter().zip([chat, provision, operate, trunk]).filter(|(_, has)| *has && !account);
        granted.map(|(name, _)| (*name).to_owned()).collect()
    }
}

impl Principal {
    pub(crate) fn to_wire(&self, epoch_of: impl Fn(PersonId) -> u64) -> edge::Principal {
        edge::Principal {
            person: bytes(self.person),
            epoch: self.epoch,
            operator: self.operator,
            provision: self.scopes.provision,
            owner: self.owner.map(bytes).unwrap_or_default(),
            bot_epochs: self.owner.map_or(0, |owner| epoch_of(owner).saturating_add(epoch_of(self.person))),
        }
    }
}
