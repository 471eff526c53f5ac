//! The order in which a shard's voters stand for election after its leader is lost.
//!
//! Two simultaneous candidates split the vote. Across distant sites this happens repeatedly, because their election
//! timeouts differ by less than the network latency. Voters with equal logs therefore compute the same order locally,
//! and a voter does not support a candidate that comes after it.

use hansard_domain::ShardId;

/// Whether voter `one` comes before voter `other`, given equal logs. Each shard has a different order, so that a lost
/// node's leaderships are spread over the remaining nodes.
pub(crate) fn precedes(shard: ShardId, one: u64, other: u64) -> bool {
    (rank(shard, one), one) < (rank(shard, other), other)
}

/// Returns a hash that is the same on every node: FNV-1a, with a finaliser that mixes all bits.
fn rank(shard: ShardId, node: u64) -> u64 {
    let bytes = shard.as_bytes().iter().copied().chain(node.to_be_bytes());
    let mixed = bytes
        .fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3));
    let mixed = (mixed ^ (mixed >> 32)).wrapping_mul(0xd6e8_feb8_6659_fd93);
    mixed ^ (mixed >> 32)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shard(last: u8) -> ShardId {
        let mut id = [0x3c; 16];
        id[15] = last;
        ShardId::from_bytes(id)
    }

    // Promise fast-failover.
    #[test]
    fn candidate_order_is_total_and_acyclic() {
        for shard in (0..=255).map(shard) {
            for (a, b, c) in [(1, 2, 3), (7, 9, 8), (u64::MAX, 0, 1 << 63)] {
                assert!(precedes(shard, a, b) != precedes(shard, b, a) && !precedes(shard, a, a));
                assert!(!(precedes(shard, a, b) && precedes(shard, b, c) && precedes(shard, c, a)));
            }
        }
    }

    #[test]
    fn lost_nodes_leaderships_are_spread_evenly() {
        for (one, other) in [(1, 3), (2, 3), (0x1234_5678_9abc_def0, 0x8765_4321_0fed_cba9)] {
            let firsts = (0..=255).filter(|last| precedes(shard(*last), one, other)).count();
            assert!((96..=160).contains(&firsts), "{firsts} of 256");
        }
    }
}
