//! The client-facing addresses of the cluster's routers, and their sites.

use hansard_proto::cluster::v1 as edge;
use hansard_proto::v1::RouterAddress;

/// The alternate routers that are advertised to a client.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Alternates {
    /// The addresses of other routers, starting with those at this router's site.
    pub urls: Vec<String>,
    /// The addresses that each lead to a single site, starting with this router's site. Empty unless there are several
    /// sites.
    pub by_site: Vec<RouterAddress>,
    /// This router's site. Empty unless routers at several sites are known.
    pub site: String,
}

/// The routers' addresses for one transport.
#[derive(Debug, Default)]
pub(super) struct RouterList {
    urls: Vec<String>,
    /// Each address, and whether several routers share it, for example behind a load balancer.
    by_site: Vec<(RouterAddress, bool)>,
    /// See [`RouterList::update`].
    unreachable: Vec<String>,
}

impl RouterList {
    /// `routers` is empty if the node runs an earlier release. `url_of` selects a router's address for this transport.
    ///
    /// With `only_dmz`, the list has only addresses that are known to lead to DMZ routers. The others would refuse
    /// external users, and are not theirs to know.
    pub(super) fn new(
        mut urls: Vec<String>,
        routers: &[edge::LinkedRouter],
        url_of: fn(&edge::LinkedRouter) -> &String,
        only_dmz: bool,
    ) -> Self {
        if only_dmz {
            let is_at = |url: &String, is_dmz| routers.iter().any(|it| url_of(it) == url && it.is_dmz == is_dmz);
            urls.retain(|url| is_at(url, true) && !is_at(url, false));
        }
        let with_site = |url: &String| {
            let mut sites = routers.iter().filter(|router| url_of(router) == url).map(|router| &router.site);
            let (site, shared) = (sites.next()?, sites.clone().next().is_some());
            // A balancer over several sites may lead to any of them.
            sites.all(|other| other == site).then(|| (RouterAddress { site: site.clone(), url: url.clone() }, shared))
        };
        let mut by_site: Vec<_> = urls.iter().filter_map(with_site).collect();
        if by_site.windows(2).all(|pair| pair[0].0.site == pair[1].0.site) {
            by_site.clear();
        }
        Self { urls, by_site, unreachable: Vec::new() }
    }

    /// Replaces the list. An isolated office sees only its own routers, but its clients need those of other sites to
    /// resend after a failover. So if shards have home offices, a list of one site keeps the other sites' last
    /// addresses.
    pub(super) fn update(&mut self, mut newer: Self, has_homes: bool) {
        if has_homes && newer.by_site.is_empty() {
            if !self.by_site.is_empty() {
                let is_listed =
                    |site: &String| self.by_site.iter().any(|(it, _)| it.site == *site && newer.urls.contains(&it.url));
                let lost = self.by_site.iter().filter(|(router, _)| !is_listed(&router.site));
                self.unreachable = lost.map(|(router, _)| router.url.clone()).collect();
            }
            newer.unreachable = std::mem::take(&mut self.unreachable);
            newer.unreachable.retain(|url| !newer.urls.contains(url));
        }
        *self = newer;
    }

    /// Returns the alternates that the router at `site` and address `own` advertises. With several sites, its own
    /// address is included if other routers share it. Otherwise a client would leave the site when one router stops.
    pub(super) fn alternates(&self, site: &str, own: &str) -> Alternates {
        let find = |url: &str| self.by_site.iter().find(|(router, _)| router.url == url);
        let is_other = |url: &&String| *url != own || find(own).is_some_and(|(_, shared)| *shared);
        let mut urls: Vec<String> = self.urls.iter().chain(&self.unreachable).filter(is_other).cloned().collect();
        if self.by_site.is_empty() {
            let site = if self.unreachable.is_empty() { String::new() } else { site.to_owned() };
            return Alternates { urls, site, ..Alternates::default() };
        }
        let mut by_site: Vec<_> = self.by_site.iter().map(|(router, _)| router.clone()).collect();
        by_site.sort_by_key(|router| router.site != site);
        let here = &by_site[..by_site.partition_point(|router| router.site == site)];
        urls.sort_by_key(|url| here.iter().all(|router| router.url != *url));
        Alternates { urls, by_site, site: site.to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn list(routers: &[(&str, &str)]) -> RouterList {
        let urls: BTreeSet<String> = routers.iter().map(|(_, url)| (*url).to_owned()).collect();
        let linked = |(site, url): &(&str, &str)| edge::LinkedRouter {
            site: (*site).to_owned(),
            client_address: (*url).to_owned(),
            ..Default::default()
        };
        let routers: Vec<_> = routers.iter().map(linked).collect();
        RouterList::new(urls.into_iter().collect(), &routers, |router| &router.client_address, false)
    }

    #[test]
    fn routers_of_the_local_site_are_listed_first() {
        let routers = list(&[("denver", "a"), ("boston", "b"), ("boston", "c"), ("denver", "a")]);
        let advertised = routers.alternates("boston", "b");
        let by_site: Vec<_> =
            advertised.by_site.iter().map(|router| format!("{} {}", router.site, router.url)).collect();
        assert_eq!(by_site, ["boston b", "boston c", "denver a"]);
        assert_eq!((advertised.urls, advertised.site.as_str()), (vec!["c".to_owned(), "a".to_owned()], "boston"));
        assert_eq!(routers.alternates("denver", "a").urls, ["a", "b", "c"], "another router shares this address");
    }

    #[test]
    fn dmz_router_advertises_only_addresses_of_dmz_routers() {
        let routers = [("own", true), ("dmz", true), ("inside", false), ("mixed", true), ("mixed", false)];
        let routers = routers.map(|(url, is_dmz)| edge::LinkedRouter {
            client_address: url.to_owned(),
            is_dmz,
            ..Default::default()
        });
        let advertised = |routers: &[edge::LinkedRouter], only_dmz| {
            let urls = ["dmz", "inside", "mixed", "own"].map(str::to_owned).to_vec();
            RouterList::new(urls, routers, |router| &router.client_address, only_dmz).alternates("", "own").urls
        };
        assert_eq!(advertised(&routers, true), ["dmz"]);
        assert_eq!(advertised(&routers, false), ["dmz", "inside", "mixed"]);
        assert_eq!(advertised(&[], true), [""; 0], "an earlier node does not report zones");
    }

    #[test]
    fn isolated_office_still_advertises_routers_of_other_sites() {
        let mut routers = list(&[("denver", "a"), ("boston", "b"), ("boston", "c")]);
        routers.update(list(&[("boston", "b")]), true);
        routers.update(list(&[("boston", "b"), ("boston", "d")]), true);
        assert_eq!(routers.alternates("boston", "b").urls, ["d", "a"]);
        assert_eq!(routers.alternates("boston", "b").site, "boston");
        routers.update(list(&[("boston", "b"), ("denver", "e")]), true);
        assert_eq!(routers.alternates("boston", "b").urls, ["e"]);
    }

    #[test]
    fn sites_are_omitted_unless_clients_can_choose_one() {
        let plain =
            |urls: &[&str]| Alternates { urls: urls.iter().map(|url| (*url).into()).collect(), ..Default::default() };
        assert_eq!(list(&[("main", "a"), ("main", "a"), ("main", "b")]).alternates("main", "a"), plain(&["b"]));
        assert_eq!(list(&[("x", "a"), ("y", "a"), ("z", "a")]).alternates("x", "a"), plain(&[]));
        let of_earlier_node =
            RouterList::new(vec!["a".into(), "b".into()], &[], |router| &router.client_address, false);
        assert_eq!(of_earlier_node.alternates("x", "a"), plain(&["b"]));
    }
}
