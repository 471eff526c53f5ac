//! Records of an identity provider's logouts, for the sessions that the router which received one could not see,
//! because an office was isolated. A record is the revocation of a reserved token id. It expires together with a
//! session that starts at the time of the logout.

use std::fmt;

use crate::base::ids::{CredentialId, PersonId};
use crate::meta::command::MetaAction;
use crate::meta::identity::read::{credential, credential_by_session_key, credentials_of};
use crate::meta::model::attributes::Attribute;
use crate::meta::model::credential::{Credential, CredentialKind};
use crate::meta::model::names::Unique;
use crate::meta::view::MetaView;
use crate::store::rows::Rows;

/// The browser sessions that a logout ends. Its text form is the token id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Logout {
    /// The sessions with one session id of the provider, given by its key in the index of sessions.
    Session([u8; 32]),
    /// A user's sessions that have no session id of the provider.
    Unnamed(PersonId),
    /// All sessions of a user.
    User(PersonId),
}

impl Logout {
    pub fn of_session(provider_session: &str) -> Self {
        Self::Session(Unique::Session.key(provider_session))
    }

    /// Returns the logout that an action records, if any.
    pub fn recorded_by(action: &MetaAction) -> Option<Self> {
        let MetaAction::RevokeToken { token, .. } = action else { return None };
        match token.strip_prefix("logout-")?.split_once('-')? {
            ("session", hex) if hex.len() == 64 => {
                let key = (0..64).step_by(2).map(|at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok());
                Some(Self::Session(key.collect::<Option<Vec<u8>>>()?.try_into().ok()?))
            }
            ("unnamed", person) => person.parse().ok().map(Self::Unnamed),
            ("user", person) => person.parse().ok().map(Self::User),
            _ => None,
        }
    }

    /// Whether a recorded logout has ended this session.
    pub fn has_ended(view: &MetaView, session: &Credential) -> bool {
        let own = match session.attributes.text(Attribute::ExternalId) {
            "" => Self::Unnamed(session.person),
            name => Self::of_session(name),
        };
        let is_later = |logout: &Self| view.tokens.expiry_of(&logout.to_string()) >= Some(session.expires_s());
        [own, Self::User(session.person)].iter().any(is_later)
    }

    /// Returns the sessions that `meta` still has, although this logout, which `view` must contain, has ended them.
    pub fn open_sessions<R: Rows>(self, meta: &R, view: &MetaView) -> Result<Vec<CredentialId>, R::Error> {
        let person = match self {
            Self::Session(key) => {
                let Some(id) = credential_by_session_key(meta, &key)? else { return Ok(Vec::new()) };
                let Some(session) = credential(meta, id)? else { return Ok(Vec::new()) };
                session.person
            }
            Self::Unnamed(person) | Self::User(person) => person,
        };
        let has_ended =
            |session: &Credential| session.kind == CredentialKind::Browser && Self::has_ended(view, session);
        Ok(credentials_of(meta, person)?.into_iter().filter(|(_, it)| has_ended(it)).map(|(id, _)| id).collect())
    }
}

impl fmt::Display for Logout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Session(key) => {
                f.write_str("logout-session-")?;
                key.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
            }
            Self::Unnamed(person) => write!(f, "logout-unnamed-{person}"),
            Self::User(person) => write!(f, "logout-user-{person}"),
        }
    }
}
