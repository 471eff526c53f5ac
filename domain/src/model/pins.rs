//! The pinned messages of a room, in [`crate::Table::Pins`]: version u8 and their seqs, the most recently pinned last.

use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_PINS;

const VERSION: u8 = 1;

pub(crate) fn encode(pins: &[u64]) -> Vec<u8> {
    let mut out = vec![VERSION];
    pins.iter().for_each(|seq| out.put_varint(*seq));
    out
}

pub(crate) fn decode(bytes: &[u8]) -> Result<Vec<u64>, CodecError> {
    let mut r = Reader::new(bytes, "pins row");
    r.version(VERSION)?;
    r.items(MAX_PINS, Reader::varint)
}
