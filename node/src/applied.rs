//! Parses the metrics of nodes and routers to find out how far each has applied the cluster's writes.

use std::collections::BTreeMap;

const SHARD_INDEX: &str = "hansard_node_shard_applied_index";
const SHARD_ASSIGNED: &str = "hansard_node_shard_assigned";
const REVISIONS: [&str; 2] = ["hansard_node_directory_revision", "hansard_router_directory_revision"];

/// The applied index of each shard, and the revision of the user directory that nodes send to routers.
///
/// A write is applied on its leader before it is acknowledged. The highest positions among all nodes therefore include
/// every write that was acknowledged before their metrics were read.
#[derive(Debug, Default)]
pub struct AppliedPositions(BTreeMap<String, u64>);

impl AppliedPositions {
    /// Returns the highest positions that these metrics pages report.
    pub fn highest(pages: &[String]) -> Self {
        let mut highest = BTreeMap::new();
        for (name, position) in pages.iter().flat_map(|page| positions(page)) {
            let known = highest.entry(name.to_owned()).or_default();
            *known = position.max(*known);
        }
        Self(highest)
    }

    /// Whether the process with this metrics page has reached these positions. Shards that it does not host are
    /// ignored. So is a replica that has moved away, which receives no more entries and is removed later.
    pub fn reached_by(&self, page: &str) -> bool {
        let unassigned: Vec<&str> =
            page.lines().filter_map(|line| line.strip_prefix(SHARD_ASSIGNED)?.strip_suffix(" 0")).collect();
        let mut reported = positions(page).filter(|(name, _)| !unassigned.contains(name)).peekable();
        reported.peek().is_some() && reported.all(|(name, position)| self.0.get(name) <= Some(&position))
    }
}

fn positions(page: &str) -> impl Iterator<Item = (&str, u64)> {
    page.lines().filter_map(|line| {
        let (series, value) = line.rsplit_once(' ')?;
        let name = if REVISIONS.contains(&series) { "directory" } else { series.strip_prefix(SHARD_INDEX)? };
        Some((name, value.parse().ok()?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(revision: u64, shards: &[(&str, u64)]) -> String {
        let shards = shards.iter().map(|(shard, index)| format!("{SHARD_INDEX}{{shard=\"{shard}\"}} {index}\n"));
        format!("{}hansard_node_directory_revision {revision}\n", shards.collect::<String>())
    }

    #[test]
    fn a_node_must_reach_the_highest_index_of_each_shard_that_it_hosts() {
        let pages = [node(3, &[("a", 9), ("b", 4)]), node(3, &[("a", 8), ("b", 5)])];
        let target = AppliedPositions::highest(&pages);
        assert!(pages.iter().all(|page| !target.reached_by(page)));
        assert!(target.reached_by(&node(3, &[("a", 10), ("b", 5)])));
        assert!(target.reached_by(&node(3, &[("b", 5)])));
    }

    #[test]
    fn a_replica_that_has_moved_away_is_not_awaited() {
        let target = AppliedPositions::highest(&[node(3, &[("a", 9)])]);
        let behind = |assigned| format!("{}{SHARD_ASSIGNED}{{shard=\"a\"}} {assigned}\n", node(3, &[("a", 8)]));
        assert!(!target.reached_by(&behind(1)));
        assert!(target.reached_by(&behind(0)));
    }

    #[test]
    fn a_router_must_reach_the_revision_of_the_nodes() {
        let target = AppliedPositions::highest(&[node(3, &[("a", 9)])]);
        assert!(!target.reached_by("hansard_router_directory_revision 2"));
        assert!(target.reached_by("hansard_router_directory_revision 3"));
    }

    #[test]
    fn page_without_positions_never_counts_as_caught_up() {
        assert!(!AppliedPositions::default().reached_by("hansard_other 1"));
    }
}
