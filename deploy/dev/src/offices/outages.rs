//! Tracks which offices are isolated and which individual links are down.

use std::collections::BTreeSet;

/// One direction of a link: the sending office, then the receiving office.
pub(super) type Direction = [&'static str; 2];

#[derive(Clone, Debug, Default)]
pub(super) struct Outages {
    pub(super) isolated: BTreeSet<&'static str>,
    pub(super) links: BTreeSet<Direction>,
}

impl Outages {
    pub(super) fn is_empty(&self) -> bool {
        self.isolated.is_empty() && self.links.is_empty()
    }

    pub(super) fn blocks(&self, direction: Direction) -> bool {
        self.links.contains(&direction) || direction.iter().any(|office| self.isolated.contains(office))
    }

    /// Returns whether traffic passes in both directions.
    pub(super) fn connects(&self, [a, b]: [&'static str; 2]) -> bool {
        !self.blocks([a, b]) && !self.blocks([b, a])
    }

    /// Removes all faults that involve the office. Returns whether there were any.
    pub(super) fn repair(&mut self, office: &str) -> bool {
        let before = self.links.len();
        self.links.retain(|link| !link.contains(&office));
        self.isolated.remove(office) || self.links.len() < before
    }

    /// Describes the state of an office's links, for `hansard dev status`.
    pub(super) fn describe(&self, office: &str) -> String {
        if self.isolated.contains(office) {
            return "cut".to_owned();
        }
        let links = self.links.iter().filter(|link| link.contains(&office));
        let down: Vec<String> = links.map(|link| link.join("->")).collect();
        if down.is_empty() { "up".to_owned() } else { format!("down: {}", down.join(", ")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_link_affects_only_its_two_offices() {
        let outages = Outages { links: [["boston", "bangalore"]].into(), ..Outages::default() };
        assert!(outages.blocks(["boston", "bangalore"]) && !outages.blocks(["bangalore", "boston"]));
        assert!(!outages.connects(["bangalore", "boston"]) && outages.connects(["bangalore", "denver"]));
        assert_eq!(["boston", "denver"].map(|office| outages.describe(office)), ["down: boston->bangalore", "up"]);
    }

    #[test]
    fn repairing_an_office_keeps_the_faults_of_other_offices() {
        let links = [["boston", "bangalore"], ["bangalore", "denver"], ["boston", "denver"]].into();
        let mut outages = Outages { isolated: ["bangalore", "denver"].into(), links };
        assert!(outages.repair("bangalore"));
        assert!(!outages.repair("bangalore"));
        let states = ["bangalore", "boston", "denver"].map(|office| outages.describe(office));
        assert_eq!(states, ["up", "down: boston->denver", "cut"]);
    }
}
