//! Just enough BER (X.690, as restricted by RFC 4511, 5.1) to check a message's size and depth before ldap3 parses it.
//! ldap3 recurses, and waits for as many bytes as a message announces; a stack overflow would end the process.

use std::io;

use tokio::io::{AsyncRead, AsyncReadExt};

/// Elements within each other. Those of LDAP go five deep.
const MAX_DEPTH: usize = 16;
/// Bytes of a message: a group of half a million members, which OpenLDAP sends in one.
const MAX_MESSAGE_BYTES: usize = 64 << 20;
/// Bytes in which a length is written. Active Directory always takes four.
const MAX_LENGTH_BYTES: usize = 4;
/// The tag that every message has.
const SEQUENCE: u8 = 0x30;
/// Of a tag: the element consists of others.
const CONSTRUCTED: u8 = 0x20;
/// Of a length's first byte: the rest of it says how many bytes follow.
const LONG_FORM: u8 = 0x80;

/// The tag of the first element, its content, and what follows it.
pub(crate) fn split(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&[tag, first], rest) = bytes.split_first_chunk()?;
    let (more, rest) = rest.split_at_checked(length_bytes(first)?)?;
    let (content, rest) = rest.split_at_checked(length(first, more))?;
    Some((tag, content, rest))
}

/// How many bytes of a length follow its first one; none if LDAP has no such length.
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

/// Whether these are whole elements, none of which lies deeper than in any answer of LDAP.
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

/// Reads one message, and not a byte more; none if the server has closed the connection.
///
/// # Errors
/// Of the kind `Other` if it is no message, or is out of bounds.
pub(crate) async fn read_message(server: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<Vec<u8>>> {
    let no_ldap = || io::Error::other("invalid LDAP message");
    let mut message = Vec::new();
    if (&mut *server).take(2).read_to_end(&mut message).await? == 0 {
        return Ok(None);
    }
    let [SEQUENCE, first] = message[..] else { return Err(no_ldap()) };
    message.resize(2 + length_bytes(first).ok_or_else(no_ldap)?, 0);
    server.read_exact(&mut message[2..]).await?;
    let content_bytes = length(first, &message[2..]);
    if content_bytes > MAX_MESSAGE_BYTES {
        return Err(no_ldap());
    }
    if server.take(content_bytes as u64).read_to_end(&mut message).await? < content_bytes {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    if is_shallow(&message) { Ok(Some(message)) } else { Err(no_ldap()) }
}
