//! The identity provider's token-signing keys, as routers last fetched them. Every node caches them in memory, so that
//! a router can start while the provider is down. Running routers send them to each node that they link to.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
};

use bytes::Bytes;
use hansard_proto::cluster::v1 as wire;

/// The maximum number of key origins to cache. A company's routers share one origin, or have one per office.
const MAX_ORIGINS: usize = 32;

/// The newest key set of each provider.
#[derive(Default)]
pub(crate) struct ProviderKeyCache(Mutex<HashMap<String, wire::ProviderKeys>>);

impl ProviderKeyCache {
    /// Stores a router's key set if it is newer than the cached set, and returns the newest set for that origin.
    pub(crate) fn share(&self, reported: &wire::ProviderKeys, now_us: i64) -> wire::ProviderKeys {
        let mut cache = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // Clamp the time, so that a router with a fast clock cannot block keys that others fetch later.
        let reported_us = reported.told_us.min(now_us);
        let is_newer =
            !reported.keys.is_empty() && cache.get(&reported.origin).is_none_or(|known| known.told_us < reported_us);
        if is_newer {
            if cache.len() >= MAX_ORIGINS && !cache.contains_key(&reported.origin) {
                let oldest = cache.values().min_by_key(|known| known.told_us).map(|known| known.origin.clone());
                oldest.map(|origin| cache.remove(&origin));
            }
            // Copy the keys so that the incoming frame is not kept alive.
            let keys = Bytes::copy_from_slice(&reported.keys);
            cache.insert(
                reported.origin.clone(),
                wire::ProviderKeys { origin: reported.origin.clone(), keys, told_us: reported_us },
            );
        }
        cache.get(&reported.origin).cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise tokens-are-checked.
    #[test]
    fn newest_keys_of_each_provider_are_cached() {
        let cache = ProviderKeyCache::default();
        let key_set = |origin: &str, keys: &'static str, reported_us| wire::ProviderKeys {
            origin: origin.to_owned(),
            keys: keys.into(),
            told_us: reported_us,
        };
        let keys = |set: wire::ProviderKeys| String::from_utf8(cache.share(&set, 100).keys.to_vec()).unwrap();
        assert_eq!(keys(key_set("a", "", 0)), "", "the first router receives no keys");
        assert_eq!(keys(key_set("a", "one", 10)), "one");
        assert_eq!(keys(key_set("a", "", 0)), "one", "a router that starts while the provider is down");
        assert_eq!(keys(key_set("a", "older", 9)), "one");
        assert_eq!(keys(key_set("b", "", 0)), "", "another provider");
        assert_eq!(keys(key_set("a", "ahead", i64::MAX)), "ahead");
        assert_eq!(cache.share(&key_set("a", "two", 101), 101).keys, "two", "a fast clock does not block later keys");
        for origin in 0..2 * MAX_ORIGINS {
            cache.share(&key_set(&origin.to_string(), "x", 50 + origin as i64), 200);
        }
        assert_eq!(cache.0.lock().unwrap().len(), MAX_ORIGINS);
        assert_eq!(keys(key_set("a", "", 0)), "two", "the oldest are evicted first");
    }
}
