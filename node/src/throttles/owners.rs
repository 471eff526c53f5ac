//! Finds the account whose allowance a sender uses, so that creating bots does not multiply it.

use std::collections::HashMap;

use hansard_domain::meta::identity::Attribute;
use hansard_domain::{PersonId, meta};

use crate::member::ClusterMember;
use crate::sync::Mutex;

/// The maximum number of cached senders, at about 40 bytes each. On overflow the cache is cleared.
const MAX_CACHED: usize = 262_144;

/// Maps each sender to the accountable account, and to the second from which that must be looked up again.
#[derive(Default)]
pub(super) struct Owners(Mutex<HashMap<PersonId, (PersonId, u32)>>);

impl Owners {
    /// Returns the owner of a bot, and otherwise the sender. An incoming webhook has its own allowance, as does a bot
    /// whose threshold an operator has set.
    pub(super) fn accountable(&self, node: &ClusterMember, sender: PersonId, now_s: u32) -> PersonId {
        if let Some((account, _)) = self.0.lock().get(&sender).filter(|(_, until_s)| now_s < *until_s) {
            return *account;
        }
        let found = node.host.meta().and_then(|replica| meta::person(&replica.rows(), sender).ok().flatten());
        let (account, until_s) = match found.map(|found| found.account.attributes) {
            Some(own) if !own.has(Attribute::Owner) || own.has(Attribute::PostOnly) => (sender, u32::MAX),
            Some(bot) if !bot.has(Attribute::Reach) => return bot.id(Attribute::Owner).unwrap_or(sender),
            _ => (sender, now_s.saturating_add(1)),
        };
        let mut cache = self.0.lock();
        if cache.len() >= MAX_CACHED {
            cache.clear();
        }
        cache.insert(sender, (account, until_s));
        account
    }
}
