//! Gives each fault exclusive use of the resources that it breaks: a node's process and disk, a router, a site's WAN
//! link, a clock, or a filter between two hosts. So no fault repairs a resource that another is still breaking, or
//! finds it already broken.

use std::collections::BTreeSet;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::host::network::{Filter, SITES};

/// The resources that a fault needs exclusively. Each variant determines the numbers that the fault receives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Needs {
    /// No resources, and no numbers.
    Nothing,
    /// One serving node.
    Node,
    /// All nodes. The fault receives the numbers of the serving nodes.
    Everything,
    /// One router.
    Router,
    /// The clock of a serving node, provided that a majority of clocks stays correct. Other faults may still use the
    /// node.
    Clock,
    /// The WAN link of a site. The fault receives the site's number.
    WanLink,
    /// A filter between two serving nodes. The fault receives both numbers.
    Link(Filter),
    /// A filter between one serving node and all other hosts. The fault receives the node's number.
    Links(Filter),
    /// A filter between the hosts of a site and all other hosts. The fault receives the site's number.
    Border(Filter),
}

/// A resource that only one claim can hold at a time. Hosts are numbered with nodes first, then routers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Resource {
    Node(usize),
    Router(usize),
    Clock(usize),
    /// A permit for one clock to be wrong.
    WrongClockPermit(usize),
    WanLink(usize),
    /// One filter between two hosts, in both directions. The smaller host number comes first.
    Filtered(Filter, usize, usize),
}

impl Resource {
    fn filtered(filter: Filter, a: usize, b: usize) -> Self {
        Self::Filtered(filter, a.min(b), a.max(b))
    }
}

/// The maximum number of wrong clocks: a minority of five nodes.
const MAX_WRONG_CLOCKS: usize = 2;

/// A set of resources that would satisfy a fault's needs.
#[derive(Debug, Default, PartialEq, Eq)]
struct Candidate {
    numbers: Vec<usize>,
    resources: Vec<Resource>,
}

#[derive(Debug)]
struct State {
    taken: BTreeSet<Resource>,
    /// Whether each node is serving, and so can be a fault's target.
    serving: Vec<bool>,
    /// The site of each host.
    sites: Vec<usize>,
    /// The number of callers that wait for all nodes. While there are any, single nodes are not handed out.
    want_all: usize,
    /// The specific nodes that callers wait for. Callers that accept any node skip these.
    wanted: Vec<usize>,
}

#[derive(Debug)]
pub(crate) struct Claims {
    state: Mutex<State>,
    changed: Condvar,
}

/// Exclusive use of some resources, released on drop.
#[derive(Debug)]
pub(crate) struct Claim<'a> {
    claims: &'a Claims,
    candidate: Candidate,
}

impl Claims {
    /// `sites` gives the site of each host, nodes first. The first `nodes` hosts are nodes, of which the first
    /// `serving` are serving.
    pub(crate) fn new(sites: Vec<usize>, nodes: usize, serving: usize) -> Self {
        let serving = (0..nodes).map(|node| node < serving).collect();
        let state = State { taken: BTreeSet::new(), serving, sites, want_all: 0, wanted: vec![] };
        Self { state: Mutex::new(state), changed: Condvar::new() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_serving(&self, node: usize, serving: bool) {
        self.state().serving[node] = serving;
        self.changed.notify_all();
    }

    pub(crate) fn serves(&self, node: usize) -> bool {
        self.state().serving[node]
    }

    /// Claims the first free candidate that satisfies `needs`, starting the search at index `first`. Waits while there
    /// is none.
    pub(crate) fn take(&self, needs: Needs, first: usize, within: Duration) -> Option<Claim<'_>> {
        let wants_all = usize::from(needs == Needs::Everything);
        self.state().want_all += wants_all;
        let claim = self.wait(within, |state| {
            let mut candidates = state.candidates(needs);
            let count = candidates.len().max(1);
            candidates.rotate_left(first % count);
            candidates
                .into_iter()
                .find(|candidate| candidate.resources.iter().all(|place| !state.taken.contains(place)))
        });
        self.state().want_all -= wants_all;
        self.changed.notify_all();
        claim
    }

    /// Claims a specific node, serving or not, as soon as it is released.
    pub(crate) fn take_node(&self, node: usize, within: Duration) -> Option<Claim<'_>> {
        self.state().wanted.push(node);
        let claim = self.wait(within, |state| state.node(node).filter(|_| state.want_all == 0));
        let mut state = self.state();
        let place = state.wanted.iter().position(|wanted| *wanted == node).expect("the waiter is on the list");
        state.wanted.swap_remove(place);
        drop(state);
        self.changed.notify_all();
        claim
    }

    /// Claims a node only if it is free now.
    pub(crate) fn try_take(&self, node: usize) -> Option<Claim<'_>> {
        self.take_first(node, Duration::ZERO)
    }

    /// Claims a specific node ahead of callers that wait for all nodes, because they may be waiting for a node that
    /// this caller holds.
    pub(crate) fn take_first(&self, node: usize, within: Duration) -> Option<Claim<'_>> {
        self.wait(within, |state| state.node(node))
    }

    fn wait(&self, within: Duration, mut pick: impl FnMut(&State) -> Option<Candidate>) -> Option<Claim<'_>> {
        let until = Instant::now() + within;
        let mut state = self.state();
        loop {
            if let Some(candidate) = pick(&state) {
                state.taken.extend(&candidate.resources);
                return Some(Claim { claims: self, candidate });
            }
            let left = until.checked_duration_since(Instant::now())?;
            (state, _) = self.changed.wait_timeout(state, left).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

impl State {
    /// Returns the candidate for a node, if the node is free.
    fn node(&self, node: usize) -> Option<Candidate> {
        let place = Resource::Node(node);
        (!self.taken.contains(&place)).then(|| Candidate { numbers: vec![node], resources: vec![place] })
    }

    /// Returns all candidates that satisfy `needs`, including those that are taken.
    fn candidates(&self, needs: Needs) -> Vec<Candidate> {
        let (hosts, nodes) = (0..self.sites.len(), 0..self.serving.len());
        let serving: Vec<usize> = nodes.clone().filter(|node| self.serving[*node]).collect();
        let one = |number, resources| Candidate { numbers: vec![number], resources };
        match needs {
            Needs::Nothing => vec![Candidate::default()],
            Needs::Node if self.want_all > 0 => vec![],
            Needs::Node => {
                let free = serving.into_iter().filter(|node| !self.wanted.contains(node));
                free.map(|node| one(node, vec![Resource::Node(node)])).collect()
            }
            Needs::Everything => vec![Candidate { numbers: serving, resources: nodes.map(Resource::Node).collect() }],
            Needs::Router => {
                (0..hosts.len() - nodes.len()).map(|router| one(router, vec![Resource::Router(router)])).collect()
            }
            Needs::Clock => {
                let candidate =
                    |node, permit| one(node, vec![Resource::Clock(node), Resource::WrongClockPermit(permit)]);
                serving
                    .into_iter()
                    .flat_map(|node| (0..MAX_WRONG_CLOCKS).map(move |permit| candidate(node, permit)))
                    .collect()
            }
            Needs::WanLink => (0..SITES.len()).map(|site| one(site, vec![Resource::WanLink(site)])).collect(),
            Needs::Link(filter) => {
                let pairs = serving.iter().flat_map(|a| serving.iter().map(move |b| (*a, *b))).filter(|(a, b)| a != b);
                let candidate =
                    |(a, b)| Candidate { numbers: vec![a, b], resources: vec![Resource::filtered(filter, a, b)] };
                pairs.map(candidate).collect()
            }
            Needs::Links(filter) => {
                let others = |node: usize| hosts.clone().filter(move |host| *host != node);
                let links =
                    |node| others(node).map(|host| Resource::filtered(filter, node, host)).collect::<Vec<Resource>>();
                serving.into_iter().map(|node| one(node, links(node))).collect()
            }
            Needs::Border(filter) => {
                let crossing = |site| -> Vec<Resource> {
                    let (inside, outside): (Vec<usize>, Vec<usize>) =
                        hosts.clone().partition(|host| self.sites[*host] == site);
                    let links = |a: usize| outside.iter().map(move |b| Resource::filtered(filter, a, *b));
                    inside.into_iter().flat_map(links).collect()
                };
                (0..SITES.len()).map(|site| one(site, crossing(site))).collect()
            }
        }
    }
}

impl Claim<'_> {
    /// The numbers of the claimed nodes, router or site.
    pub(crate) fn numbers(&self) -> &[usize] {
        &self.candidate.numbers
    }
}

impl Drop for Claim<'_> {
    fn drop(&mut self) {
        let mut state = self.claims.state();
        for place in &self.candidate.resources {
            state.taken.remove(place);
        }
        drop(state);
        self.claims.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Six nodes and two routers, assigned to three sites in rotation. Five of the nodes are serving.
    fn claims() -> Claims {
        Claims::new(vec![0, 1, 2, 0, 1, 2, 0, 1], 6, 5)
    }

    fn take(claims: &Claims, needs: Needs, first: usize) -> Option<Claim<'_>> {
        claims.take(needs, first, Duration::ZERO)
    }

    #[test]
    fn claimed_node_is_skipped_for_next_free_node() {
        let claims = Claims::new(vec![0, 1, 2], 3, 2);
        let first = take(&claims, Needs::Node, 1).unwrap();
        assert_eq!(first.numbers(), [1]);
        let second = take(&claims, Needs::Node, 1).unwrap();
        assert_eq!(second.numbers(), [0]);
        assert!(take(&claims, Needs::Node, 1).is_none());
        assert!(take(&claims, Needs::Everything, 0).is_none());
        drop((first, second));
        assert_eq!(take(&claims, Needs::Everything, 0).unwrap().numbers(), [0, 1]);
        assert!(claims.try_take(2).is_some());
    }

    #[test]
    fn fourth_wan_link_claim_waits_for_a_release() {
        let claims = claims();
        let mut held: Vec<Claim<'_>> = (0..3).map(|_| take(&claims, Needs::WanLink, 4).unwrap()).collect();
        let sites: Vec<&[usize]> = held.iter().map(Claim::numbers).collect();
        assert_eq!(sites, [[1], [2], [0]]);
        assert!(take(&claims, Needs::WanLink, 4).is_none());
        std::thread::scope(|scope| {
            let fourth =
                scope.spawn(|| claims.take(Needs::WanLink, 4, Duration::from_secs(60)).unwrap().numbers().to_vec());
            drop(held.remove(1));
            assert_eq!(fourth.join().unwrap(), [2]);
        });
    }

    #[test]
    fn link_claim_is_exclusive_in_both_directions() {
        let claims = claims();
        let first = take(&claims, Needs::Link(Filter::Partition), 0).unwrap();
        assert_eq!(first.numbers(), [0, 1]);
        let others: Vec<Claim<'_>> =
            (0..9).map(|first| take(&claims, Needs::Link(Filter::Partition), first).unwrap()).collect();
        let pairs = others.iter().chain([&first]).map(|claim| claim.numbers().iter().copied().collect());
        assert_eq!(pairs.collect::<BTreeSet<BTreeSet<usize>>>().len(), 10, "each pair of five nodes once");
        assert!(take(&claims, Needs::Link(Filter::Partition), 0).is_none());
        // The other filter and the node itself are separate resources.
        assert!(take(&claims, Needs::Links(Filter::Lossy), 0).is_some());
        assert_eq!(take(&claims, Needs::Node, 0).unwrap().numbers(), [0]);
    }

    #[test]
    fn site_claim_conflicts_with_links_across_its_border() {
        let claims = claims();
        let link = take(&claims, Needs::Link(Filter::Partition), 0).unwrap();
        assert_eq!(link.numbers(), [0, 1], "at sites 0 and 1");
        let site = take(&claims, Needs::Border(Filter::Partition), 0).unwrap();
        assert_eq!(site.numbers(), [2]);
        assert!(take(&claims, Needs::Border(Filter::Partition), 0).is_none());
        drop((link, site));
        let site = take(&claims, Needs::Border(Filter::Partition), 0).unwrap();
        assert_eq!(site.numbers(), [0]);
        assert_eq!(take(&claims, Needs::Link(Filter::Partition), 0).unwrap().numbers(), [0, 3], "both at the site");
    }

    #[test]
    fn only_a_minority_of_clocks_can_be_claimed() {
        let claims = claims();
        let wrong = [0, 1].map(|first| take(&claims, Needs::Clock, first).unwrap());
        let nodes: BTreeSet<usize> = wrong.iter().map(|claim| claim.numbers()[0]).collect();
        assert_eq!(nodes.len(), MAX_WRONG_CLOCKS);
        assert!(take(&claims, Needs::Clock, 4).is_none());
        assert!(nodes.iter().all(|node| claims.try_take(*node).is_some()));
    }

    /// Spins until another thread is waiting for a claim.
    fn until(claims: &Claims, waits: impl Fn(&State) -> bool) {
        while !waits(&claims.state()) {
            std::thread::yield_now();
        }
    }

    #[test]
    fn waiter_for_all_nodes_blocks_new_node_claims() {
        let claims = claims();
        let one = take(&claims, Needs::Node, 0).unwrap();
        std::thread::scope(|scope| {
            let all = scope.spawn(|| claims.take(Needs::Everything, 0, Duration::from_secs(60)).is_some());
            until(&claims, |state| state.want_all == 1);
            assert!(take(&claims, Needs::Node, 1).is_none());
            assert!(
                claims.take_first(5, Duration::ZERO).is_some(),
                "a holder may need a second node before it releases the first"
            );
            drop(one);
            assert!(all.join().unwrap());
        });
    }

    #[test]
    fn waiter_for_specific_node_gets_it_next() {
        let claims = claims();
        let held = take(&claims, Needs::Node, 2).unwrap();
        std::thread::scope(|scope| {
            let certain = scope.spawn(|| claims.take_node(2, Duration::from_secs(60)).unwrap().numbers().to_vec());
            until(&claims, |state| state.wanted == [2]);
            let others: Vec<Claim<'_>> = (0..4).map(|_| take(&claims, Needs::Node, 2).unwrap()).collect();
            assert!(others.iter().all(|other| other.numbers() != [2]));
            let any = scope.spawn(|| claims.take(Needs::Node, 2, Duration::from_secs(60)).unwrap().numbers().to_vec());
            drop(held);
            assert_eq!(certain.join().unwrap(), [2]);
            assert_eq!(any.join().unwrap(), [2], "after the waiter has released it");
        });
    }

    #[test]
    fn router_claim_is_exclusive() {
        let claims = claims();
        let both = [take(&claims, Needs::Router, 7).unwrap(), take(&claims, Needs::Router, 7).unwrap()];
        assert_eq!(both.each_ref().map(|claim| claim.numbers()[0]), [1, 0]);
        assert!(take(&claims, Needs::Router, 0).is_none());
    }
}
