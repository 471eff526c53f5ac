//! Shows that the fuzzer can fail: it finds planted parser bugs within the number of inputs that every build tries per
//! target.

use hansard_fuzz::{Failure, Handled, Prepared, Target, Verdict};

const INPUTS: u64 = 20_000;
const SEED: u64 = 1;

/// Fuzzes a buggy parser and returns the failure, after checking that the shrunk input reproduces it.
fn find_failure(read: fn(&[u8]) -> Verdict) -> Failure {
    let prepared = Prepared::new(Target::new("planted", seeds, read));
    let Err(found) = prepared.run(SEED, 0, |number| number == INPUTS) else { panic!("the bug was not found") };
    assert_eq!(prepared.check(&found.input), Err(found.failure.clone()), "the input reproduces the failure");
    assert!(found.input.len() < 64, "the input is shrunk: {:?}", found.input);
    found.failure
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
    let tally = Prepared::new(Target::new("sound", seeds, read)).run(SEED, 0, |number| number == INPUTS).unwrap();
    assert!(tally.accepted > INPUTS / 100 && tally.accepted < tally.inputs, "{tally:?}");
}

#[test]
fn out_of_bounds_read_is_detected() {
    let panics = |input: &[u8]| {
        let Some((len, text)) = input.split_first_chunk::<4>() else { return Ok(Handled::Refused) };
        let len = u32::from_be_bytes(*len) as usize;
        Ok(if text[..len].len() == text.len() { Handled::Accepted } else { Handled::Refused })
    };
    assert!(matches!(find_failure(panics), Failure::Panic(what) if what.contains("out of range")));
}

#[test]
fn allocation_by_untrusted_length_is_detected() {
    let allocates = |input: &[u8]| {
        let Some((len, text)) = input.split_first_chunk::<4>() else { return Ok(Handled::Refused) };
        let mut copy: Vec<u8> = Vec::with_capacity(u32::from_be_bytes(*len) as usize & 0x00ff_ffff);
        copy.extend_from_slice(text);
        Ok(if copy.len() == copy.capacity() { Handled::Accepted } else { Handled::Refused })
    };
    assert!(matches!(find_failure(allocates), Failure::Memory { .. }));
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
    assert_eq!(find_failure(lax), Failure::Property("another form".to_owned()));
}
