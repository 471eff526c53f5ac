//! Chooses the order in which routers are tried.

use std::collections::HashMap;

use hansard_proto::v1::Welcome;

use crate::rng;

/// The maximum number of remembered routers. Configured routers are always kept.
const MAX_ROUTERS: usize = 64;

/// The configured routers, and the routers learned from their welcome frames.
#[derive(Debug)]
pub(crate) struct Addresses {
    all: Vec<String>,
    next: usize,
    hint: Option<String>,
    /// The site of each address that belongs to a single site.
    sites: HashMap<String, String>,
    /// Sites in the order in which they are tried.
    ranking: Vec<String>,
    /// Addresses that are skipped until all others have been tried.
    tried: Vec<String>,
}

impl Addresses {
    /// Starts at a random position in the list, so that clients spread over the routers.
    pub(crate) fn new(routers: &[String]) -> Self {
        let all: Vec<_> = routers.iter().filter_map(|router| normalize(router)).collect();
        let next = if all.is_empty() { 0 } else { rng::index(all.len()) };
        Self { all, next, hint: None, sites: HashMap::new(), ranking: Vec::new(), tried: Vec::new() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    /// Returns the hinted router, if any. Otherwise goes round-robin through the best site that has an untried router.
    pub(crate) fn next(&mut self) -> String {
        if let Some(hint) = self.hint.take() {
            return hint;
        }
        let round_robin = (0..self.all.len()).map(|step| (self.next + step) % self.all.len());
        let untried = round_robin.filter(|index| !self.tried.contains(&self.all[*index]));
        let Some(index) = untried.min_by_key(|index| self.rank(&self.all[*index])) else {
            self.tried.clear();
            return self.next();
        };
        self.next = index + 1;
        self.tried.push(self.all[index].clone());
        self.all[index].clone()
    }

    /// Ranks an address; lower is better. An address without a site, such as a DNS name for all offices, comes right
    /// after the best site.
    fn rank(&self, address: &str) -> usize {
        let Some(site) = self.sites.get(address) else { return 1 };
        self.ranking.iter().position(|ranked| ranked == site).map_or(usize::MAX, |position| 2 * position)
    }

    /// Restarts the search for a router at the best site. The address that has just `failed` is tried last.
    pub(crate) fn rewind(&mut self, failed: Option<&str>) {
        self.tried = failed.map(str::to_owned).into_iter().collect();
    }

    /// Tries these sites first, in this order.
    pub(crate) fn prefer(&mut self, ranking: Vec<String>) {
        self.ranking = ranking;
    }

    /// Remembers the routers and sites that a welcome frame lists. Ignores URLs with an unsupported scheme.
    pub(crate) fn learn(&mut self, welcome: &Welcome) {
        let urls = welcome.alternates.iter().chain(welcome.routers.iter().map(|router| &router.url));
        for address in urls.filter_map(|address| normalize(address)) {
            if self.all.len() < MAX_ROUTERS && !self.all.contains(&address) {
                self.all.push(address);
            }
        }
        for router in &welcome.routers {
            if let Some(address) = normalize(&router.url).filter(|address| self.all.contains(address)) {
                self.sites.insert(address, router.site.clone());
            }
        }
        if self.ranking.is_empty() && !welcome.routers.is_empty() {
            self.ranking.push(welcome.site.clone());
        }
    }

    /// Tries this router next.
    pub(crate) fn hint(&mut self, address: &str) {
        self.hint = normalize(address);
    }
}

/// Normalises an address to an HTTP(S) URL without a trailing slash. A bare `host:port` means plaintext.
pub(crate) fn normalize(address: &str) -> Option<String> {
    let address = address.trim().trim_end_matches('/');
    match address.split_once("://") {
        Some(("http" | "https", rest)) if !rest.is_empty() => Some(address.to_owned()),
        Some(_) => None,
        None if address.is_empty() => None,
        None => Some(format!("http://{address}")),
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::v1::RouterAddress;

    use super::*;

    #[test]
    fn routers_rotate_and_hint_is_tried_first() {
        let mut addresses = Addresses::new(&["http://a:1/".into(), "b:2".into(), "ws://c:3".into()]);
        let two = [addresses.next(), addresses.next()];
        assert!(two.contains(&"http://a:1".to_owned()) && two.contains(&"http://b:2".to_owned()));
        addresses.hint("https://d:4");
        assert_eq!(addresses.next(), "https://d:4");
        let alternates = vec!["http://e:5".into(), "http://a:1".into(), "wss://f:6".into()];
        addresses.learn(&Welcome { alternates, ..Welcome::default() });
        assert_eq!(addresses.all.len(), 3);
    }

    #[test]
    fn best_site_is_tried_first_and_failed_router_last() {
        let mut addresses = Addresses::new(&["all".into()]);
        let at = |site: &str, url: &str| RouterAddress { site: site.into(), url: url.into() };
        let routers = vec![at("boston", "b1"), at("boston", "b2"), at("bangalore", "i"), at("denver", "d")];
        addresses.learn(&Welcome { routers, site: "boston".into(), ..Welcome::default() });
        let round = |addresses: &mut Addresses| [(); 5].map(|()| addresses.next().replace("http://", ""));
        assert_eq!(round(&mut addresses), ["b1", "b2", "all", "i", "d"]);
        addresses.prefer(vec!["boston".into(), "denver".into(), "bangalore".into()]);
        addresses.rewind(Some("http://b1"));
        assert_eq!(round(&mut addresses), ["b2", "all", "d", "i", "b1"]);
    }

    #[test]
    fn number_of_remembered_routers_is_bounded() {
        let mut addresses = Addresses::new(&["http://a:1".into()]);
        let many: Vec<_> = (0..1_000).map(|port| format!("http://b:{port}")).collect();
        addresses.learn(&Welcome { alternates: many, ..Welcome::default() });
        assert_eq!(addresses.all.len(), MAX_ROUTERS);
    }
}
