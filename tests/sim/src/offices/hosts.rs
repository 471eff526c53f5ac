//! The site of each host, and the latencies between sites.

use std::time::Duration;

use hansard_client::{Client, ClientError, Config};
use rand::{RngExt, rngs::StdRng};
use turmoil::Sim;

use super::{diary::Diary, story::Story};
use crate::{
    layout::{OPERATOR, SITES, client_name, node_name, router_name, router_url, site},
    net::connector,
};

/// The site indexes. Each site has the router with the same index.
pub(super) const BOSTON: usize = 0;
pub(super) const DENVER: usize = 1;
/// The office that gets isolated.
pub(super) const OFFICE: usize = 2;
/// The host of that office's operator.
pub(super) const OFFICE_OPERATOR: &str = "operator2";

/// The one-way latencies between sites, in milliseconds.
const DISTANCES: [[u64; 3]; 3] = [[0, 20, 110], [20, 0, 120], [110, 120, 0]];

/// The site of each user.
pub(super) const PEOPLE: [usize; 7] = [OFFICE, BOSTON, DENVER, OFFICE, OFFICE, OFFICE, OFFICE];
/// The number of users, counted from the first, who own their site's room and follow rooms.
pub(super) const OWNERS: usize = 3;
/// The user who never gives up a request, however long the partition lasts.
pub(super) const PATIENT: usize = 3;
/// The users who are revoked during the partition, by the office's operator and by the outside operator.
pub(super) const REVOKED_IN_OFFICE: usize = 4;
pub(super) const REVOKED_OUTSIDE: usize = 5;
/// The user who is a member of no room.
pub(super) const STRANGER: usize = 6;

/// Returns the machines in the office, or all other machines.
pub(super) fn nodes(story: Story, in_office: bool) -> Vec<usize> {
    (0..story.size().nodes).filter(|node| (site(*node) == SITES[OFFICE]) == in_office).collect()
}

/// Returns the hosts of users and operators, with their sites.
pub(super) fn clients() -> Vec<(String, usize)> {
    let people = PEOPLE.iter().enumerate().map(|(index, site)| (client_name(index), *site));
    people.chain([(OPERATOR.to_owned(), BOSTON), (OFFICE_OPERATOR.to_owned(), OFFICE)]).collect()
}

/// Returns all hosts, with their sites.
pub(super) fn all(story: Story) -> Vec<(String, usize)> {
    let number = |node| SITES.iter().position(|name| *name == site(node)).expect("it is one of them");
    let nodes = (0..story.size().nodes).map(|node| (node_name(node), number(node)));
    nodes.chain((0..SITES.len()).map(|site| (router_name(site), site))).chain(clients()).collect()
}

pub(super) fn set_latencies(sim: &Sim<'_>, story: Story) {
    let hosts = all(story);
    for (at, (a, here)) in hosts.iter().enumerate() {
        for (b, there) in hosts[..at].iter().filter(|(_, there)| there != here) {
            let latency = Duration::from_millis(DISTANCES[*here][*there]);
            sim.set_link_latency(a.as_str(), b.as_str(), latency);
            sim.set_link_max_message_latency(a.as_str(), b.as_str(), latency + latency / 10);
        }
    }
}

/// Makes one attempt to connect: to the site's own router, or to any router once the partition is over.
pub(super) async fn connect(
    token: String,
    site: usize,
    diary: &Diary,
    rng: &mut StdRng,
) -> Result<Client, ClientError> {
    let router =
        if diary.with(|diary| diary.partition_end.is_some()) { rng.random_range(0..SITES.len()) } else { site };
    let (connect_deadline, deadline) = (Duration::from_secs(3), Duration::from_secs(4));
    let config = Config::new([router_url(router)], token);
    Client::connect(Config { connector: Some(connector()), connect_deadline, deadline, ..config }).await
}
