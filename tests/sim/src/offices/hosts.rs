//! Who is at which site, and how far apart these are.

use std::time::Duration;

use hansard_client::{Client, ClientError, Config};
use rand::{Rng, rngs::StdRng};
use turmoil::Sim;

use super::{diary::Diary, story::Story};
use crate::{
    layout::{OPERATOR, SITES, client_name, node_name, router_name, router_url, site},
    net::connector,
};

/// Sites, by their numbers. Each has the router of its number.
pub(super) const BOSTON: usize = 0;
pub(super) const DENVER: usize = 1;
/// The office that is cut off.
pub(super) const OFFICE: usize = 2;
/// The host of the operator there.
pub(super) const OFFICE_OPERATOR: &str = "operator2";

/// One way between two sites, in milliseconds.
const DISTANCES: [[u64; 3]; 3] = [[0, 20, 110], [20, 0, 120], [110, 120, 0]];

/// The site of each person.
pub(super) const PEOPLE: [usize; 7] = [OFFICE, BOSTON, DENVER, OFFICE, OFFICE, OFFICE, OFFICE];
/// The first of them own the rooms of their sites, and follow rooms.
pub(super) const OWNERS: usize = 3;
/// Who never gives a request up, however long the cut lasts.
pub(super) const PATIENT: usize = 3;
/// Who is revoked during the cut by the office's operator, and who by the one outside.
pub(super) const REVOKED_IN_OFFICE: usize = 4;
pub(super) const REVOKED_OUTSIDE: usize = 5;
/// Who is in no room.
pub(super) const STRANGER: usize = 6;

/// The machines of the office, or all others.
pub(super) fn nodes(story: Story, in_office: bool) -> Vec<usize> {
    (0..story.size().nodes).filter(|node| (site(*node) == SITES[OFFICE]) == in_office).collect()
}

/// Hosts of people and operators, with their sites.
pub(super) fn clients() -> Vec<(String, usize)> {
    let people = PEOPLE.iter().enumerate().map(|(index, site)| (client_name(index), *site));
    people.chain([(OPERATOR.to_owned(), BOSTON), (OFFICE_OPERATOR.to_owned(), OFFICE)]).collect()
}

/// All hosts, with their sites.
pub(super) fn all(story: Story) -> Vec<(String, usize)> {
    let number = |node| SITES.iter().position(|name| *name == site(node)).expect("it is one of them");
    let nodes = (0..story.size().nodes).map(|node| (node_name(node), number(node)));
    nodes.chain((0..SITES.len()).map(|site| (router_name(site), site))).chain(clients()).collect()
}

/// Puts the sites apart.
pub(super) fn spread(sim: &Sim<'_>, story: Story) {
    let hosts = all(story);
    for (at, (a, here)) in hosts.iter().enumerate() {
        for (b, there) in hosts[..at].iter().filter(|(_, there)| there != here) {
            let way = Duration::from_millis(DISTANCES[*here][*there]);
            sim.set_link_latency(a.as_str(), b.as_str(), way);
            sim.set_link_max_message_latency(a.as_str(), b.as_str(), way + way / 10);
        }
    }
}

/// One try to connect: at the own site's router, and once the cut is over at any.
pub(super) async fn connect(
    token: String,
    site: usize,
    diary: &Diary,
    rng: &mut StdRng,
) -> Result<Client, ClientError> {
    let router = if diary.with(|diary| diary.cut_to.is_some()) { rng.random_range(0..SITES.len()) } else { site };
    let (connect_deadline, deadline) = (Duration::from_secs(3), Duration::from_secs(4));
    let config = Config::new([router_url(router)], token);
    Client::connect(Config { connector: Some(connector()), connect_deadline, deadline, ..config }).await
}
