//! Field-level mutations of protobuf messages, at any depth.

use std::ops::Range;

use super::{MAX_INPUT, bytes, numbers};
use crate::rng::InputRng;

/// The position of a field in the input.
struct Field {
    span: Range<usize>,
    /// The content of a length-delimited field.
    content: Option<Range<usize>>,
}

/// Applies one random mutation to the message or to a nested message.
pub(super) fn step(input: &mut Vec<u8>, other: &[u8], rng: &mut InputRng) {
    let fields = fields(input);
    if fields.is_empty() {
        return bytes::step(input, other, rng);
    }
    let field = rng.one_of(&fields);
    if let Some(content) = &field.content
        && !rng.one_in(3)
    {
        let mut inner = input[content.clone()].to_vec();
        step(&mut inner, other, rng);
        return replace(input, field, content, &inner);
    }
    match rng.below(6) {
        0 => drop(input.drain(field.span.clone())),
        1 => double(input, field, rng),
        2 => {
            let taken = input.drain(field.span.clone()).collect::<Vec<u8>>();
            input.extend(taken);
        }
        3 => retag(input, field, rng),
        4 => nest(input, field, rng),
        _ => adopt(input, other, rng),
    }
}

/// Appends copies of the field, sometimes very many.
fn double(input: &mut Vec<u8>, field: &Field, rng: &mut InputRng) {
    let encoded = input[field.span.clone()].to_vec();
    let times = if rng.one_in(16) { rng.small(MAX_INPUT / encoded.len()) } else { 1 + rng.below(2) };
    input.extend(encoded.repeat(times));
}

/// Changes the field's number and wire type.
fn retag(input: &mut Vec<u8>, field: &Field, rng: &mut InputRng) {
    let number = if rng.one_in(4) { rng.number() >> rng.below(64) } else { 1 + rng.below(24) as u64 };
    let tag = numbers::varint(number << 3 | rng.below(8) as u64, rng);
    input.splice(field.span.start..=field.span.start, tag);
}

/// Wraps the field in many levels of itself.
fn nest(input: &mut Vec<u8>, field: &Field, rng: &mut InputRng) {
    let tag = input[field.span.start];
    let mut inner = input[field.span.clone()].to_vec();
    for _ in 0..1 << rng.below(9) {
        let mut outer = vec![tag & !7 | 2];
        put_length(&mut outer, inner.len());
        if outer.len() + inner.len() > MAX_INPUT {
            break;
        }
        outer.extend_from_slice(&inner);
        inner = outer;
    }
    input.splice(field.span.clone(), inner);
}

/// Appends a field from another input.
fn adopt(input: &mut Vec<u8>, other: &[u8], rng: &mut InputRng) {
    let theirs = fields(other);
    if !theirs.is_empty() {
        input.extend_from_slice(&other[rng.one_of(&theirs).span.clone()]);
    }
}

fn replace(input: &mut Vec<u8>, field: &Field, content: &Range<usize>, inner: &[u8]) {
    // Keep the tag, and replace the length and the content.
    let tag = tag_end(input, field.span.start).unwrap_or(content.start);
    let mut with_length = Vec::with_capacity(inner.len() + 5);
    put_length(&mut with_length, inner.len());
    with_length.extend_from_slice(inner);
    input.splice(tag..content.end, with_length);
}

fn put_length(out: &mut Vec<u8>, len: usize) {
    prost::encoding::encode_varint(len as u64, out);
}

fn tag_end(input: &[u8], start: usize) -> Option<usize> {
    let (_, size) = read_varint(&input[start..])?;
    Some(start + size)
}

/// Returns the fields up to the first that cannot be parsed.
fn fields(input: &[u8]) -> Vec<Field> {
    let mut fields = Vec::new();
    let mut at = 0;
    while let Some(field) = field(input, at) {
        at = field.span.end;
        fields.push(field);
    }
    fields
}

fn field(input: &[u8], start: usize) -> Option<Field> {
    let (tag, size) = read_varint(input.get(start..)?)?;
    let at = start + size;
    let (end, content) = match tag & 7 {
        0 => (at + read_varint(&input[at..])?.1, None),
        1 => (at + 8, None),
        2 => {
            let (len, size) = read_varint(&input[at..])?;
            let content = at + size..(at + size).checked_add(usize::try_from(len).ok()?)?;
            (content.end, Some(content))
        }
        5 => (at + 4, None),
        _ => return None,
    };
    (end <= input.len()).then_some(Field { span: start..end, content })
}

fn read_varint(input: &[u8]) -> Option<(u64, usize)> {
    let mut value = 0;
    for (at, byte) in input.iter().take(10).enumerate() {
        value |= u64::from(byte & 0x7f).checked_shl(7 * at as u32)?;
        if byte & 0x80 == 0 {
            return Some((value, at + 1));
        }
    }
    None
}
