//! Shows that the edited inputs can fail a target: they reveal planted parser bugs.

use hansard_fuzz::{Handled, Target, Verdict};

use crate::{INPUTS, fuzz};

fn find_failure(read: fn(&[u8]) -> Verdict) -> String {
    fuzz(&Target::new("planted", seeds, read), INPUTS).expect_err("the bug is found")
}

/// Valid messages for the parsers below: a u32 length, followed by that many bytes.
fn seeds() -> Vec<Vec<u8>> {
    [&b"hello"[..], b"", b"a longer one, so that lengths differ"].map(message).to_vec()
}

fn message(text: &[u8]) -> Vec<u8> {
    [&(text.len() as u32).to_be_bytes()[..], text].concat()
}

fn correct_parser(input: &[u8]) -> Result<Vec<u8>, Handled> {
    let (len, text) = input.split_first_chunk::<4>().ok_or(Handled::Refused)?;
    if u32::from_be_bytes(*len) as usize == text.len() { Ok(text.to_vec()) } else { Err(Handled::Refused) }
}

#[test]
fn correct_parser_passes() {
    let read = |input: &[u8]| match correct_parser(input) {
        Ok(text) if message(&text) == input => Ok(Handled::Accepted),
        Ok(_) => Err("another form".to_owned()),
        Err(refused) => Ok(refused),
    };
    let refused = fuzz(&Target::new("sound", seeds, read), INPUTS).unwrap();
    assert!(refused > 0 && refused < INPUTS - INPUTS / 100, "{refused} inputs are refused");
}

#[test]
fn out_of_bounds_read_is_detected() {
    let panics = |input: &[u8]| {
        let Some((len, text)) = input.split_first_chunk::<4>() else { return Ok(Handled::Refused) };
        let len = u32::from_be_bytes(*len) as usize;
        Ok(if text[..len].len() == text.len() { Handled::Accepted } else { Handled::Refused })
    };
    assert!(find_failure(panics).contains("out of range"));
}

#[test]
fn allocation_by_untrusted_length_is_detected() {
    let allocates = |input: &[u8]| {
        let Some((len, text)) = input.split_first_chunk::<4>() else { return Ok(Handled::Refused) };
        let mut copy: Vec<u8> = Vec::with_capacity(u32::from_be_bytes(*len) as usize & 0x00ff_ffff);
        copy.extend_from_slice(text);
        Ok(if copy.len() == copy.capacity() { Handled::Accepted } else { Handled::Refused })
    };
    assert!(find_failure(allocates).contains("bytes at once"));
}

#[test]
fn accepting_trailing_bytes_is_detected() {
    let lax = |input: &[u8]| {
        let Some((len, text)) = input.split_first_chunk::<4>() else { return Ok(Handled::Refused) };
        // The bug: bytes after the message are ignored.
        match text.get(..u32::from_be_bytes(*len) as usize) {
            Some(text) if message(text) == input => Ok(Handled::Accepted),
            Some(_) => Err("another form".to_owned()),
            None => Ok(Handled::Refused),
        }
    };
    assert!(find_failure(lax).contains("another form"));
}

#[test]
fn bug_behind_a_checksum_is_detected() {
    fn sum(bytes: &[u8]) -> [u8; 8] {
        bytes.iter().fold(7_u64, |sum, byte| sum.wrapping_mul(1_000_003) ^ u64::from(*byte)).to_be_bytes()
    }
    let fix = |input: &mut [u8]| {
        if let Some((body, checksum)) = input.split_last_chunk_mut::<8>() {
            *checksum = sum(body);
        }
    };
    let read = |input: &[u8]| match input.split_last_chunk::<8>() {
        Some((body, checksum)) if *checksum == sum(body) && body.len() > 5 => Err("a long body".to_owned()),
        _ => Ok(Handled::Refused),
    };
    let target = Target::new("planted", || vec![[&b"hello"[..], &sum(b"hello")].concat()], read);
    assert!(fuzz(&target.with_checksums(fix), INPUTS).unwrap_err().contains("a long body"));
}
