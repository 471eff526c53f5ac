//! The lines of `hansard cluster status` about archived history.

use hansard_client::v1::{GetClusterStatusResponse, ShardArchive};

use super::forecast::format_size;
use crate::output::render;

/// Returns the size of the archive, if there is one, and a line for each node that cannot read it.
pub(super) fn status_lines(status: &GetClusterStatusResponse) -> Vec<String> {
    let archives: Vec<ShardArchive> = status.shards.iter().filter_map(|shard| shard.archive).collect();
    let total = |value: fn(&ShardArchive) -> u64| archives.iter().map(value).sum::<u64>();
    let size = (!archives.is_empty()).then(|| {
        format!(
            "archived history: {} of {} entries, in {} pages; each history store holds {}, of which {} is in use",
            total(|archive| archive.entries),
            status.shards.iter().map(|shard| shard.record_size).sum::<u64>(),
            total(|archive| archive.pages),
            format_size(total(|archive| archive.stored_bytes) as f64),
            format_size(total(|archive| archive.live_bytes) as f64),
        )
    });
    let failing = status.nodes.iter().filter(|node| !node.archive_problem.is_empty());
    let problems = failing
        .map(|node| render::printable(&format!("ARCHIVE UNREADABLE on {}: {}", node.name, node.archive_problem)));
    size.into_iter().chain(problems).collect()
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::{Node, Shard};

    use super::*;

    #[test]
    fn status_adds_up_the_shards_and_names_the_failing_nodes() {
        let local = Shard { record_size: 100, ..Shard::default() };
        let archive = Some(ShardArchive { entries: 60, pages: 3, live_bytes: 1_024, stored_bytes: 1_536 });
        let archived = Shard { archive, ..local.clone() };
        let mut status =
            GetClusterStatusResponse { nodes: vec![Node::default()], shards: vec![local], ..Default::default() };
        assert_eq!(status_lines(&status), [""; 0]);
        status.shards.extend([archived.clone(), archived]);
        status.nodes.push(Node { name: "node2".into(), archive_problem: "no response".into(), ..Node::default() });
        assert_eq!(
            status_lines(&status),
            [
                "archived history: 120 of 300 entries, in 6 pages; each history store holds 3.0 KiB, of which 2.0 KiB \
                 is in use",
                "ARCHIVE UNREADABLE on node2: no response"
            ]
        );
    }
}
