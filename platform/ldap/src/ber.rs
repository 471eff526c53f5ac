//! Just enough BER (X.690, as restricted by RFC 4511, 5.1) to check a message's size and depth before ldap3 parses it.
//! ldap3 parses recursively, so deep nesting could overflow the stack and abort the process. It also waits for as many
//! bytes as a message announces.

use std::io;

use tokio::io::{AsyncRead, AsyncReadExt};

/// The maximum nesting depth of elements. LDAP messages are nested five deep.
const MAX_DEPTH: usize = 16;
/// The maximum size of a message. It fits a group of 500,000 members, which OpenLDAP sends as one message.
const MAX_MESSAGE_BYTES: usize = 64 << 20;
/// The maximum number of bytes in a long-form length. Active Directory always uses four.
const MAX_LENGTH_BYTES: usize = 4;
/// The tag of every LDAP message.
const SEQUENCE: u8 = 0x30;
/// The tag bit that marks an element that contains other elements.
const CONSTRUCTED: u8 = 0x20;
/// If this bit is set in the first byte of a length, the other bits give the number of bytes that follow.
const LONG_FORM: u8 = 0x80;

/// Splits off the first element, and returns its tag, its content and the remaining bytes.
pub(crate) fn split(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&[tag, first], rest) = bytes.split_first_chunk()?;
    let (more, rest) = rest.split_at_checked(length_bytes(first)?)?;
    let (content, rest) = rest.split_at_checked(length(first, more))?;
    Some((tag, content, rest))
}

/// Returns how many bytes of a length follow its first byte, or `None` if the length is not valid in LDAP.
fn length_bytes(first: u8) -> Option<usize> {
    match first.checked_sub(LONG_FORM) {
        None => Some(0),
        Some(count) => Some(usize::from(count)).filter(|count| (1..=MAX_LENGTH_BYTES).contains(count)),
    }
}

fn length(first: u8, more: &[u8]) -> usize {
    match more {
        [] => first.into(),
        _ => more.iter().fold(0, |length, byte| (length << 8) | usize::from(*byte)),
    }
}

/// Returns whether `bytes` consists of complete elements that are nested at most [`MAX_DEPTH`] deep.
pub(crate) fn is_shallow(bytes: &[u8]) -> bool {
    fits_depth(bytes, MAX_DEPTH)
}

fn fits_depth(mut bytes: &[u8], depth: usize) -> bool {
    while !bytes.is_empty() {
        let Some((tag, content, rest)) = split(bytes) else { return false };
        if tag & CONSTRUCTED != 0 && (depth == 0 || !fits_depth(content, depth - 1)) {
            return false;
        }
        bytes = rest;
    }
    true
}

/// Reads exactly one message. Returns `None` if the server has closed the connection.
///
/// # Errors
/// Fails with `ErrorKind::Other` if the data is not an LDAP message, or exceeds the size or depth limit.
pub(crate) async fn read_message(server: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<Vec<u8>>> {
    let invalid = || io::Error::other("invalid LDAP message");
    let mut message = Vec::new();
    if (&mut *server).take(2).read_to_end(&mut message).await? == 0 {
        return Ok(None);
    }
    let [SEQUENCE, first] = message[..] else { return Err(invalid()) };
    message.resize(2 + length_bytes(first).ok_or_else(invalid)?, 0);
    server.read_exact(&mut message[2..]).await?;
    let content_bytes = length(first, &message[2..]);
    if content_bytes > MAX_MESSAGE_BYTES {
        return Err(invalid());
    }
    if server.take(content_bytes as u64).read_to_end(&mut message).await? < content_bytes {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    if is_shallow(&message) { Ok(Some(message)) } else { Err(invalid()) }
}
