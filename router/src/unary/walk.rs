//! Lists the shards one at a time, for reads that are recorded as audited accesses. A shard is queried only if the page
//! has space for its items.

use hansard_proto::fields;
use hansard_proto::lists::Page;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

/// The maximum number of shard reads per page, for reads that each add an entry to the audit log.
pub(super) const RECORDED_READS: usize = 16;

/// The parameters for paging through all shards. A pagination token is a shard's ordinal and that shard's own token.
pub(super) struct Walk {
    pub(super) shards: usize,
    /// The maximum number of shard reads per page.
    pub(super) reads: usize,
    /// A shard's own token for its first page.
    pub(super) first_token: &'static str,
}

impl Walk {
    /// Returns one page. `read` queries one shard, given a maximum number of items and that shard's own page token.
    pub(super) async fn page<T, F: Future<Output = Result<Page<T>, Fault>>>(
        self,
        page_size: i32,
        token: &str,
        read: impl Fn(Target, i32, String) -> F,
    ) -> Result<Page<T>, Fault> {
        let size = fields::page_size(page_size)? as usize;
        let start = token.split_once('.').and_then(|(shard, after)| Some((shard.parse::<usize>().ok()?, after)));
        let (mut shard, after) =
            if token.is_empty() { (0, self.first_token) } else { start.ok_or_else(fields::bad_page_token)? };
        let (mut after, mut joined) = (after.to_owned(), Vec::new());
        for _ in 0..self.reads {
            if shard >= self.shards || joined.len() >= size {
                break;
            }
            let (items, next) = read(Target::Ordinal(shard), (size - joined.len()) as i32, after).await?;
            joined.extend(items);
            (shard, after) = if next.is_empty() { (shard + 1, self.first_token.to_owned()) } else { (shard, next) };
        }
        Ok((joined, if shard < self.shards { format!("{shard}.{after}") } else { String::new() }))
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn each_item_is_read_once_with_bounded_reads_per_page() {
        let shards: [&[u8]; 5] = [&[1, 2, 3], &[], &[], &[4, 5], &[6]];
        for (size, reads) in (1..=7).flat_map(|size| (1..=6).map(move |reads| (size, reads))) {
            let (made, given) = (&Cell::new(0), &Cell::new(0));
            let read = |target, limit: i32, token: String| async move {
                let Target::Ordinal(shard) = target else { unreachable!() };
                let from: usize = token.parse().unwrap();
                let to = shards[shard].len().min(from + limit as usize);
                made.set(made.get() + 1);
                given.set(given.get() + to - from);
                Ok((
                    shards[shard][from..to].to_vec(),
                    if to < shards[shard].len() { to.to_string() } else { String::new() },
                ))
            };
            let walk = || Walk { shards: shards.len(), reads, first_token: "0" };
            let (mut all, mut token) = (Vec::new(), String::new());
            loop {
                let (items, next) = walk().page(size, &token, read).await.unwrap();
                assert!(items.len() <= size as usize && made.replace(0) <= reads);
                all.extend(items);
                if next.is_empty() {
                    break;
                }
                token = next;
            }
            assert_eq!((all, given.get()), (vec![1, 2, 3, 4, 5, 6], 6), "pages of {size}, {reads} reads");
            assert!(walk().page(size, "x", read).await.is_err());
        }
    }
}
