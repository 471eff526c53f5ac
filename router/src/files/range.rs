//! Parses the `Range` header.

use std::ops::Range;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum RequestedRange {
    /// The whole file: no range was requested, or the header is of a form that may be ignored.
    All,
    /// A non-empty byte range.
    Part(Range<u64>),
    /// The range lies outside the file.
    Unsatisfiable,
}

/// Parses the header's value for a file whose size is `bytes`.
pub(super) fn read(header: Option<&str>, bytes: u64) -> RequestedRange {
    let part = header.and_then(|header| header.strip_prefix("bytes=")?.trim().split_once('-'));
    let Some((from, to)) = part else { return RequestedRange::All };
    let range = match (from.parse::<u64>(), to.parse::<u64>()) {
        (Ok(from), Ok(to)) if from <= to => from..to.saturating_add(1).min(bytes),
        (Ok(from), Err(_)) if to.is_empty() => from..bytes,
        (Err(_), Ok(last)) if from.is_empty() => bytes.saturating_sub(last)..bytes,
        _ => return RequestedRange::All,
    };
    if range.is_empty() { RequestedRange::Unsatisfiable } else { RequestedRange::Part(range) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_clamped_to_file_size() {
        for (header, wanted) in [
            ("bytes=0-0", RequestedRange::Part(0..1)),
            ("bytes=2-99", RequestedRange::Part(2..10)),
            ("bytes=7-", RequestedRange::Part(7..10)),
            ("bytes=-3", RequestedRange::Part(7..10)),
            ("bytes=-99", RequestedRange::Part(0..10)),
            ("bytes=10-", RequestedRange::Unsatisfiable),
            ("bytes=-0", RequestedRange::Unsatisfiable),
            ("bytes=18446744073709551615-18446744073709551615", RequestedRange::Unsatisfiable),
            ("bytes=5-2", RequestedRange::All),
            ("bytes=0-1,4-5", RequestedRange::All),
            ("lines=1-2", RequestedRange::All),
            ("bytes=-", RequestedRange::All),
        ] {
            assert_eq!(read(Some(header), 10), wanted, "{header}");
        }
        assert_eq!((read(None, 10), read(Some("bytes=0-"), 0)), (RequestedRange::All, RequestedRange::Unsatisfiable));
    }
}
