//! A byte buffer that stays inline while it is short, and moves to the heap when it outgrows that.

use std::ops::{Deref, DerefMut};

/// The inline capacity. It fits a request block with the outcome of one message, which is the most common block.
const INLINE_BYTES: usize = 47;

#[derive(Clone, Debug)]
pub(crate) enum SmallBytes {
    Inline { len: u8, bytes: [u8; INLINE_BYTES] },
    Heap(Vec<u8>),
}

impl Default for SmallBytes {
    fn default() -> Self {
        Self::Inline { len: 0, bytes: [0; INLINE_BYTES] }
    }
}

impl SmallBytes {
    pub(crate) fn extend(&mut self, more: &[u8]) {
        match self {
            Self::Inline { len, bytes } => {
                let (start, end) = (usize::from(*len), usize::from(*len) + more.len());
                match bytes.get_mut(start..end) {
                    Some(free) => {
                        free.copy_from_slice(more);
                        *len = end as u8;
                    }
                    None => {
                        let mut heap = Vec::with_capacity(2 * end);
                        heap.extend_from_slice(&bytes[..start]);
                        heap.extend_from_slice(more);
                        *self = Self::Heap(heap);
                    }
                }
            }
            Self::Heap(bytes) => bytes.extend_from_slice(more),
        }
    }
}

impl Deref for SmallBytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Inline { len, bytes } => &bytes[..usize::from(*len)],
            Self::Heap(bytes) => bytes,
        }
    }
}

impl DerefMut for SmallBytes {
    fn deref_mut(&mut self) -> &mut [u8] {
        match self {
            Self::Inline { len, bytes } => &mut bytes[..usize::from(*len)],
            Self::Heap(bytes) => bytes,
        }
    }
}

impl PartialEq for SmallBytes {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for SmallBytes {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_spill_to_heap_beyond_inline_capacity() {
        for step in 1..60 {
            let (mut small, mut plain) = (SmallBytes::default(), Vec::new());
            for n in 0..9_u8 {
                small.extend(&vec![n; step]);
                plain.extend(vec![n; step]);
                small[0] = n;
                plain[0] = n;
                assert_eq!(*small, *plain);
            }
            assert!(small.len() <= INLINE_BYTES || matches!(small, SmallBytes::Heap(_)));
        }
    }
}
