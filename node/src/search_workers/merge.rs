//! Merges the pages of search workers that have searched different shards.
//!
//! Hits are in descending order of their keys. A key depends only on the hit, so all workers agree on the order, and
//! one key serves as the cursor for all of them.

use hansard_domain::limits::{DEFAULT_SEARCH_PAGE, MAX_SEARCH_PAGE, MAX_SEARCH_PAGE_BYTES};
use hansard_proto::cluster::v1::Found;

/// Returns the page that one worker with all these shards would return. `limit` is as in the search.
pub(super) fn merge(pages: Vec<Found>, limit: u32) -> Found {
    let limit = if limit == 0 { DEFAULT_SEARCH_PAGE } else { (limit as usize).min(MAX_SEARCH_PAGE) };
    let mut merged = Found {
        messages: Vec::new(),
        // Each worker has returned its hits only down to its own cursor. Below the highest cursor, hits may be missing.
        next: pages.iter().map(|page| &page.next).max().cloned().unwrap_or_default(),
        searched_us: pages.iter().map(|page| page.searched_us).min().unwrap_or(0),
        in_scope: pages.iter().all(|page| page.in_scope),
        incomplete: pages.iter().any(|page| page.incomplete),
    };
    let mut hits: Vec<_> =
        pages.into_iter().flat_map(|page| page.messages).filter(|hit| hit.key >= merged.next).collect();
    hits.sort_by(|a, b| b.key.cmp(&a.key));
    let mut content_bytes = 0;
    for hit in hits {
        if merged.messages.len() == limit || content_bytes >= MAX_SEARCH_PAGE_BYTES {
            merged.next = merged.messages.last().map(|last| last.key.clone()).unwrap_or_default();
            break;
        }
        content_bytes += hit.entry.as_ref().map_or(0, |entry| entry.content.len());
        merged.messages.push(hit);
    }
    merged
}

#[cfg(test)]
mod tests {
    use hansard_proto::cluster::v1::{Entry, FoundMessage};

    use super::*;

    fn page(keys: &[u8], next: Option<u8>) -> Found {
        let messages = keys.iter().map(|key| FoundMessage { key: vec![*key].into(), ..FoundMessage::default() });
        Found { messages: messages.collect(), next: Vec::from_iter(next).into(), ..Found::default() }
    }

    fn keys(found: &Found) -> (Vec<u8>, Option<u8>) {
        (found.messages.iter().map(|hit| hit.key[0]).collect(), found.next.first().copied())
    }

    /// Returns the page of a worker that has these hits, and examines at most `effort` of them.
    fn worker_page(hits: &[u8], after: Option<u8>, limit: usize, effort: usize) -> Found {
        let left: Vec<u8> = hits.iter().copied().filter(|key| after.is_none_or(|after| *key < after)).collect();
        let shown = &left[..left.len().min(limit).min(effort)];
        page(shown, shown.last().copied().filter(|_| shown.len() < left.len()))
    }

    #[test]
    fn paging_returns_each_hit_once_and_in_order() {
        let all: Vec<u8> = (1..=8).rev().collect();
        // Each digit of `layout` in base 3 gives one hit to a worker.
        for layout in 0..3_u32.pow(8) {
            let owner = |key: u8| layout / 3_u32.pow(u32::from(key) - 1) % 3;
            let hits = [0, 1, 2].map(|worker| Vec::from_iter(all.iter().copied().filter(|key| owner(*key) == worker)));
            for (limit, effort) in [(1, 8), (3, 8), (8, 8), (3, 1)] {
                let (mut seen, mut after) = (Vec::new(), None);
                loop {
                    let pages = hits.iter().map(|hits| worker_page(hits, after, limit, effort)).collect();
                    let (shown, next) = keys(&merge(pages, limit as u32));
                    assert!(!shown.is_empty() && shown.len() <= limit, "{hits:?}");
                    assert!(shown.len() == limit || next.is_none() || effort < limit, "only the last page is short");
                    seen.extend(shown);
                    after = next;
                    if after.is_none() {
                        break;
                    }
                }
                assert_eq!(seen, all, "{hits:?} in pages of {limit}");
            }
        }
    }

    #[test]
    fn page_ends_where_a_worker_stopped_without_a_hit() {
        assert_eq!(keys(&merge(vec![page(&[9, 4], None), page(&[], Some(6))], 5)), (vec![9], Some(6)));
    }

    #[test]
    fn page_is_limited_in_bytes() {
        let large = |keys: &[u8]| {
            let mut found = page(keys, None);
            let entry = Entry { content: vec![0; MAX_SEARCH_PAGE_BYTES / 2].into(), ..Entry::default() };
            found.messages.iter_mut().for_each(|hit| hit.entry = Some(entry.clone()));
            found
        };
        assert_eq!(keys(&merge(vec![large(&[9, 7]), large(&[8, 6])], 0)), (vec![9, 8], Some(8)));
    }

    #[test]
    fn result_is_as_old_and_as_incomplete_as_its_worst_page() {
        let fresh = Found { searched_us: 9, in_scope: true, ..Found::default() };
        let worst = Found { searched_us: 4, incomplete: true, ..fresh.clone() };
        assert_eq!(merge(vec![fresh.clone(), worst.clone(), fresh], 0), worst);
    }
}
