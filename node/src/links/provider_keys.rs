//! The identity provider's token-signing keys, as routers last fetched them. Every node caches them in memory, so that
//! a router can start while the provider is down. Running routers send them to each node that they link to.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
};

use bytes::Bytes;
use hansard_proto::cluster::v1 as wire;

/// The maximum number of key origins to cache. A company's routers share one origin, or have one per office.
const ORIGINS: usize = 32;

/// The newest key set of each provider.
#[derive(Default)]
pub(crate) struct ProviderKeyCache(Mutex<HashMap<String, wire::ProviderKeys>>);

impl ProviderKeyCache {
    /// Stores a router's key set if it is newer than the cached set, and returns the newest set for that origin.
    pub(crate) fn share(&self, told: &wire::ProviderKeys, now_us: i64) -> wire::ProviderKeys {
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // Clamp the time, so that a router with a fast clock cannot block keys that others fetch later.
        let told_us = told.told_us.min(now_us);
        let is_news = !told.keys.is_empty() && kept.get(&told.origin).is_none_or(|known| known.told_us < told_us);
        if is_news {
            if kept.len() >= ORIGINS && !kept.contains_key(&told.origin) {
                let oldest = kept.values().min_by_key(|known| known.told_us).map(|known| known.origin.clone());
                oldest.map(|origin| kept.remove(&origin));
            }
            // Copy the keys so that the incoming frame is not kept alive.
            let keys = Bytes::copy_from_slice(&told.keys);
            kept.insert(told.origin.clone(), wire::ProviderKeys { origin: told.origin.clone(), keys, told_us });
        }
        kept.get(&told.origin).cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise tokens-are-checked.
    #[test]
    fn newest_keys_of_each_provider_are_cached() {
        let kept = ProviderKeyCache::default();
        let key_set = |origin: &str, keys: &'static str, told_us| wire::ProviderKeys {
            origin: origin.to_owned(),
            keys: keys.into(),
            told_us,
        };
        let keys = |set: wire::ProviderKeys| String::from_utf8(kept.share(&set, 100).keys.to_vec()).unwrap();
        assert_eq!(keys(key_set("a", "", 0)), "", "the first router receives no keys");
        assert_eq!(keys(key_set("a", "one", 10)), "one");
        assert_eq!(keys(key_set("a", "", 0)), "one", "a router that starts while the provider is down");
        assert_eq!(keys(key_set("a", "older", 9)), "one");
        assert_eq!(keys(key_set("b", "", 0)), "", "another provider");
        assert_eq!(keys(key_set("a", "ahead", i64::MAX)), "ahead");
        assert_eq!(kept.share(&key_set("a", "two", 101), 101).keys, "two", "a fast clock does not block later keys");
        for origin in 0..2 * ORIGINS {
            kept.share(&key_set(&origin.to_string(), "x", 50 + origin as i64), 200);
        }
        assert_eq!(kept.0.lock().unwrap().len(), ORIGINS);
        assert_eq!(keys(key_set("a", "", 0)), "two", "the oldest are evicted first");
    }
}
