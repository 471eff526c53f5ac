//! Tiles and entry bundles: <https://c2sp.org/tlog-tiles>.

use hansard_domain::envelope::Commitment;

/// The number of hashes in a full tile, and of entries in a full bundle.
const WIDTH: u64 = 256;

/// A tile: the hashes of consecutive complete subtrees of 2^(8 * `level`) entries each.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Tile {
    /// Tiles of level 0 hold leaf hashes.
    pub level: u32,
    /// The position within the level.
    pub index: u64,
    /// The number of hashes, from 1 to 256.
    pub width: u64,
}

impl Tile {
    /// Returns the tile's path, relative to the log's root.
    pub fn path(&self) -> String {
        format!("tile/{}/{}", self.level, self.encoded_index())
    }

    /// Returns the path of the entry bundle that corresponds to this level-0 tile.
    pub fn entries_path(&self) -> String {
        format!("tile/entries/{}", self.encoded_index())
    }

    /// Returns the height of the tile's subtrees, and the index of its first subtree.
    pub fn subtrees(&self) -> (u32, u64) {
        (8 * self.level, self.index * WIDTH)
    }

    fn encoded_index(&self) -> String {
        let mut encoded_index = format!("{:03}", self.index % 1_000);
        let mut rest = self.index / 1_000;
        while rest > 0 {
            encoded_index = format!("x{:03}/{encoded_index}", rest % 1_000);
            rest /= 1_000;
        }
        if self.width < WIDTH { format!("{encoded_index}.p/{}", self.width) } else { encoded_index }
    }
}

/// Returns the tiles that are new or wider after a log grows from `old` to `size` entries, level by level.
pub fn new_tiles(old: u64, size: u64) -> Vec<Tile> {
    let mut tiles = Vec::new();
    for level in 0..u64::BITS / 8 {
        let (before, now) = (old >> (8 * level), size >> (8 * level));
        if now == before {
            break;
        }
        for index in before / WIDTH..now.div_ceil(WIDTH) {
            tiles.push(Tile { level, index, width: (now - index * WIDTH).min(WIDTH) });
        }
    }
    tiles
}

/// Appends an entry to a bundle. The entry reveals only opaque ids, times and hashes.
pub fn push_entry(bundle: &mut Vec<u8>, header: &[u8], commitment: &Commitment) {
    let len = u16::try_from(header.len() + commitment.0.len()).expect("headers are short");
    bundle.extend_from_slice(&len.to_be_bytes());
    bundle.extend_from_slice(header);
    bundle.extend_from_slice(&commitment.0);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tile_paths_match_specification() {
        let path = |level, index, width| Tile { level, index, width }.path();
        assert_eq!(path(0, 1_234_067, 256), "tile/0/x001/x234/067");
        assert_eq!(path(1, 0, 17), "tile/1/000.p/17");
        assert_eq!(Tile { level: 0, index: 1_000, width: 1 }.entries_path(), "tile/entries/x001/000.p/1");
    }

    #[test]
    fn new_tiles_match_specification_example() {
        let tiles = new_tiles(0, 70_000);
        let of = |level| tiles.iter().filter(|tile| tile.level == level).collect::<Vec<_>>();
        assert_eq!((of(0).len(), of(0)[273].width), (274, 112));
        assert_eq!((of(1).len(), of(1)[1].width, of(2)[0].width, of(3).len()), (2, 17, 1, 0));
        assert_eq!(new_tiles(256, 256), []);
        let later = new_tiles(70_000, 70_001);
        assert_eq!(later, [Tile { level: 0, index: 273, width: 113 }]);
        assert_eq!(new_tiles(255, 257).len(), 3, "the full tile, the next tile, and the first tile of level 1");
    }
}
