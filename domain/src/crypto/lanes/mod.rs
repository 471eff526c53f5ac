//! SHA-256 compression of several messages at once. Each step of a message depends on the step before, so interleaving
//! messages fills the processor's idle slots: two messages where it has SHA-256 instructions, otherwise eight in wide
//! registers.

#[cfg(target_arch = "x86_64")]
mod eight;
#[cfg(target_arch = "x86_64")]
mod two;

use sha2::block_api::compress256;

/// The size of a SHA-256 block in bytes.
pub(crate) const BLOCK: usize = 64;

type State = [u32; 8];
type Blocks<'a> = &'a [[u8; BLOCK]];

/// The round constants: FIPS 180-4, 4.2.2.
#[cfg(target_arch = "x86_64")]
#[rustfmt::skip]
const K: [u32; 64] = [
    0x428a_2f98, 0x7137_4491, 0xb5c0_fbcf, 0xe9b5_dba5, 0x3956_c25b, 0x59f1_11f1, 0x923f_82a4, 0xab1c_5ed5,
    0xd807_aa98, 0x1283_5b01, 0x2431_85be, 0x550c_7dc3, 0x72be_5d74, 0x80de_b1fe, 0x9bdc_06a7, 0xc19b_f174,
    0xe49b_69c1, 0xefbe_4786, 0x0fc1_9dc6, 0x240c_a1cc, 0x2de9_2c6f, 0x4a74_84aa, 0x5cb0_a9dc, 0x76f9_88da,
    0x983e_5152, 0xa831_c66d, 0xb003_27c8, 0xbf59_7fc7, 0xc6e0_0bf3, 0xd5a7_9147, 0x06ca_6351, 0x1429_2967,
    0x27b7_0a85, 0x2e1b_2138, 0x4d2c_6dfc, 0x5338_0d13, 0x650a_7354, 0x766a_0abb, 0x81c2_c92e, 0x9272_2c85,
    0xa2bf_e8a1, 0xa81a_664b, 0xc24b_8b70, 0xc76c_51a3, 0xd192_e819, 0xd699_0624, 0xf40e_3585, 0x106a_a070,
    0x19a4_c116, 0x1e37_6c08, 0x2748_774c, 0x34b0_bcb5, 0x391c_0cb3, 0x4ed8_aa4a, 0x5b9c_ca4f, 0x682e_6ff3,
    0x748f_82ee, 0x78a5_636f, 0x84c8_7814, 0x8cc7_0208, 0x90be_fffa, 0xa450_6ceb, 0xbef9_a3f7, 0xc671_78f2,
];

/// A message being hashed: its state and its remaining blocks.
pub(crate) struct Run<'a> {
    pub(crate) state: State,
    pub(crate) blocks: Blocks<'a>,
}

/// Compresses all remaining blocks of all messages.
pub(crate) fn absorb_all(runs: &mut [Run<'_>]) {
    #[cfg(target_arch = "x86_64")]
    if two::is_supported() {
        compress_in_lanes(runs, two::compress);
    } else if eight::is_supported() {
        compress_in_lanes(runs, eight::compress);
    }
    for run in runs {
        for block in std::mem::take(&mut run.blocks) {
            compress256(&mut run.state, std::slice::from_ref(block));
        }
    }
}

/// Compresses blocks on `N` lanes until at most one message is unfinished. Each call of `compress` gets the same number
/// of blocks for every lane.
#[cfg_attr(not(target_arch = "x86_64"), expect(dead_code, reason = "lanes are implemented for one architecture"))]
fn compress_in_lanes<const N: usize>(runs: &mut [Run<'_>], compress: impl Fn(&mut [State; N], [Blocks<'_>; N])) {
    let mut next = 0..runs.len();
    let mut lanes = [None; N];
    loop {
        let unfinished = |at: &usize| !runs[*at].blocks.is_empty();
        for lane in &mut lanes {
            *lane = lane.filter(unfinished).or_else(|| next.find(unfinished));
        }
        let mut active = lanes.iter().flatten();
        let (Some(&one), Some(_)) = (active.next(), active.next()) else { return };
        // An idle lane duplicates the work of an active lane.
        let on_lanes = lanes.map(|lane| lane.unwrap_or(one));
        let blocks = on_lanes.map(|at| runs[at].blocks);
        let steps = blocks.iter().map(|blocks| blocks.len()).min().unwrap_or_default();
        let mut states = on_lanes.map(|at| runs[at].state);
        compress(&mut states, blocks.map(|blocks| &blocks[..steps]));
        for ((at, state), blocks) in on_lanes.into_iter().zip(states).zip(blocks) {
            runs[at] = Run { state, blocks: &blocks[steps..] };
        }
    }
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use super::*;

    type Compress<const N: usize> = fn(&mut [State; N], [Blocks<'_>; N]);

    fn assert_matches_scalar<const N: usize>(is_supported: bool, compress: Compress<N>) {
        if !is_supported {
            return eprintln!(
                "this processor has no {N} lanes: run this test under qemu-x86_64 -cpu max, of QEMU 8.2 or later"
            );
        }
        let blocks: Vec<[u8; BLOCK]> = (0..3 * N).map(|n| std::array::from_fn(|at| (n * 89 + at * 37) as u8)).collect();
        let runs: [Blocks<'_>; N] = std::array::from_fn(|lane| &blocks[3 * lane..][..3]);
        let mut states: [State; N] =
            std::array::from_fn(|n| std::array::from_fn(|at| 0x9e37_79b9_u32.wrapping_mul(n as u32 + 1) << at));
        let mut expected = states;
        for (state, blocks) in expected.iter_mut().zip(runs) {
            blocks.iter().for_each(|block| compress256(state, std::slice::from_ref(block)));
        }
        compress(&mut states, runs);
        assert_eq!(states, expected);
    }

    #[test]
    fn simd_lanes_match_scalar_compression() {
        assert_matches_scalar(two::is_supported(), two::compress);
        assert_matches_scalar(eight::is_supported(), eight::compress);
    }
}
