//! Decides what a bot may do, from the present rights of its owner (ADR 54). A webhook is a bot too.

use crate::base::ids::PersonId;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::policy::segments::Zone;
use crate::meta::rows::users::{account_of, principal_of};
use crate::model::member::Member;
use crate::model::room::{Role, Room, Visibility};
use crate::store::rows::Rows;

pub use crate::meta::rows::bots::bots_after;

/// How much of its own access an account may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Delegation {
    /// The account is a user, or the bot of an active user.
    Full,
    /// The bot belongs to an incoming webhook, and may only post. While its owner is active, it may also
    /// change its own profile.
    Webhook { has_owner: bool },
    /// The bot's owner is deactivated. It may only post, so that a team's alerts continue.
    Ownerless,
    /// The bot's owner is a deactivated guest. It may do nothing.
    Ended,
}

impl Delegation {
    /// `is_suspended` knows the suspensions that have not reached `meta` yet.
    pub fn of<R: Rows>(meta: &R, account: PersonId, is_suspended: impl Fn(PersonId) -> bool) -> Result<Self, R::Error> {
        let own = account_of(meta, account)?.attributes;
        if !own.has(Attribute::Owner) {
            return Ok(Self::Full);
        }
        let id = principal_of(meta, account)?;
        let owner = account_of(meta, id)?.attributes;
        let has_left = owner.has(Attribute::Inactive) || is_suspended(id);
        Ok(if has_left && is_guest(&owner) {
            Self::Ended
        } else if own.has(Attribute::PostOnly) {
            Self::Webhook { has_owner: !has_left }
        } else if has_left {
            Self::Ownerless
        } else {
            Self::Full
        })
    }
}

/// Whether the user is external, or their account expires.
pub fn is_guest(account: &Attributes) -> bool {
    account.has(Attribute::Ends) || account.number(Attribute::Zone) == Some(Zone::Outside as i64)
}

/// Whether a bot must leave a room when its owner loses access to it. A bot that is the only owner stays, because no
/// other account controls that room.
pub fn follows_owner(room: &Room, bot: &Member) -> bool {
    bot.is_current() && room.visibility != Visibility::Direct && !(bot.role == Role::Owner && room.owners == 1)
}

/// Whether a bot's owner has lost access to the room since the bot was admitted. A user who has left a public room has
/// not, because they may return.
pub fn has_outlived_owner(room: &Room, bot: &Member, owner: &Member) -> bool {
    let is_excluded = !owner.is_current() && (owner.removed || room.visibility != Visibility::Public);
    is_excluded && owner.visible_head(room.head) > bot.since
}
