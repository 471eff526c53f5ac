//! Detects PDF attachments that clamd does not unpack.

use flate2::{Decompress, FlushDecompress};

/// Returns whether `head` starts an attachment's parameters that have a hexadecimal string before `/Filter`. clamd does
/// not find the filter in that case. XML attachments are exempt, because electronic invoices use them.
pub(super) fn hides_attachment(head: &[u8]) -> bool {
    let Some(rest) = head.strip_prefix(b"/Params").filter(|rest| rest.trim_ascii_start().starts_with(b"<<")) else {
        return false;
    };
    let find = |word: &[u8]| rest.windows(word.len()).position(|part| part == word);
    let stream = [find(b"stream\n"), find(b"stream\r")].into_iter().flatten().min();
    let end = stream.into_iter().chain(find(b"endobj")).min().unwrap_or(rest.len());
    let has_string = |part: &[u8]| part.windows(2).any(|two| two[0] == b'<' && two[1].is_ascii_hexdigit());
    find(b"/Filter").is_some_and(|filter| filter < end && has_string(&rest[..filter]))
        && !stream.is_some_and(|stream| is_xml(rest[stream + "stream".len()..].trim_ascii_start()))
}

fn is_xml(deflated: &[u8]) -> bool {
    let mut first = [0; 8];
    // Ignore errors: truncated or damaged data either still yields its first bytes, or leaves the zeros.
    let _ = Decompress::new(true).decompress(deflated, &mut first, FlushDecompress::None);
    first.starts_with(b"<?xml") || first == *b"\xef\xbb\xbf<?xml"
}
