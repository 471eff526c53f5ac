//! The offices and users of the demo company.

use anyhow::Result;
use hansard_command::exit::Failure;

pub(super) const OFFICES: [&str; 3] = ["boston", "denver", "bangalore"];
pub(super) const ROUND_TRIPS_MS: [(&str, &str, u64); 3] =
    [("boston", "denver", 40), ("boston", "bangalore", 220), ("denver", "bangalore", 240)];
/// The demo users of each office, in the order of `OFFICES`.
pub(super) const PEOPLE: [[&str; 2]; 3] = [["alice", "erin"], ["bob", "frank"], ["carol", "dave"]];
/// The operators who configure the offices. They are separate from the demo users, because a user belongs to an office
/// only if that office exists when they first sign in.
pub(super) const OPERATORS: [&str; 2] = ["operator1", "operator2"];

pub(super) fn office(name: &str) -> Result<&'static str> {
    let unknown = || Failure::not_found(format!("unknown office {name:?}; the offices are {}", OFFICES.join(", ")));
    Ok(OFFICES.into_iter().find(|office| *office == name).ok_or_else(unknown)?)
}

pub(super) fn people_of(office: &str) -> [&'static str; 2] {
    PEOPLE[OFFICES.iter().position(|name| *name == office).unwrap_or(0)]
}

/// Returns the first office that is not `office`.
pub(super) fn other_than(office: &str) -> &'static str {
    OFFICES[usize::from(office == OFFICES[0])]
}
