//! Detects PDF attachments that clamd does not unpack.

use flate2::{Decompress, FlushDecompress};

/// Whether the parameters of an attachment begin here, and have a hexadecimal string before its filter is named: clamd
/// does not find the filter then. XML is let pass, as electronic invoices have it.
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
    // What is cut or damaged gives its first bytes all the same, or leaves the zeros.
    let _ = Decompress::new(true).decompress(deflated, &mut first, FlushDecompress::None);
    first.starts_with(b"<?xml") || first == *b"\xef\xbb\xbf<?xml"
}
