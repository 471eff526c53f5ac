//! Tiles and entry bundles: <https://c2sp.org/tlog-tiles>.

use hansard_domain::Header;
use hansard_domain::sealed::Commitment;

/// Hashes of a full tile, and entries of a full bundle.
const WIDTH: u64 = 256;

/// A tile of hashes: those of consecutive complete subtrees, 2^(8 * `level`) entries each.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Tile {
    /// Its level.
    pub level: u32,
    /// Its place in the level.
    pub index: u64,
    /// How many hashes it has, 1 to 256.
    pub width: u64,
}

impl Tile {
    /// Where it is, below the log's own address.
    pub fn path(&self) -> String {
        format!("tile/{}/{}", self.level, self.place())
    }

    /// Where the bundle of entries is whose leaves a tile of level 0 has.
    pub fn entries_path(&self) -> String {
        format!("tile/entries/{}", self.place())
    }

    /// The height of its subtrees, and the place of the first among those of its height.
    pub fn subtrees(&self) -> (u32, u64) {
        (8 * self.level, self.index * WIDTH)
    }

    fn place(&self) -> String {
        let mut place = format!("{:03}", self.index % 1_000);
        let mut rest = self.index / 1_000;
        while rest > 0 {
            place = format!("x{:03}/{place}", rest % 1_000);
            rest /= 1_000;
        }
        if self.width < WIDTH { format!("{place}.p/{}", self.width) } else { place }
    }
}

/// The tiles that a log of this size has and one of the size `old` had not, level by level.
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

/// Adds an entry to a bundle. What it says is no more than opaque ids, times and hashes.
pub fn push_entry(bundle: &mut Vec<u8>, header: &Header, commitment: &Commitment) {
    let header = header.encode();
    let len = u16::try_from(header.len() + commitment.0.len()).expect("headers are short");
    bundle.extend_from_slice(&len.to_be_bytes());
    bundle.extend_from_slice(&header);
    bundle.extend_from_slice(&commitment.0);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tiles_are_where_the_specification_has_them() {
        let path = |level, index, width| Tile { level, index, width }.path();
        assert_eq!(path(0, 1_234_067, 256), "tile/0/x001/x234/067");
        assert_eq!(path(1, 0, 17), "tile/1/000.p/17");
        assert_eq!(Tile { level: 0, index: 1_000, width: 1 }.entries_path(), "tile/entries/x001/000.p/1");
    }

    #[test]
    fn a_log_has_the_tiles_of_the_specifications_example() {
        let tiles = new_tiles(0, 70_000);
        let of = |level| tiles.iter().filter(|tile| tile.level == level).collect::<Vec<_>>();
        assert_eq!((of(0).len(), of(0)[273].width), (274, 112));
        assert_eq!((of(1).len(), of(1)[1].width, of(2)[0].width, of(3).len()), (2, 17, 1, 0));
        assert_eq!(new_tiles(256, 256), []);
        let later = new_tiles(70_000, 70_001);
        assert_eq!(later, [Tile { level: 0, index: 273, width: 113 }]);
        assert_eq!(new_tiles(255, 257).len(), 3, "the full one, the next, and the first above them");
    }
}
