//! Helpers for reading paginated lists.

use hansard_client::ClientError;

/// The maximum number of items in one page.
const MAX_PAGE_SIZE: usize = 1_000;

/// Fetches the first `limit` items of a list. `page` takes a page size and a page token, and returns the page's items
/// and the next token.
pub(super) async fn first<T>(
    limit: usize,
    page: impl AsyncFn(i32, &str) -> Result<(Vec<T>, String), ClientError>,
) -> Result<Vec<T>, ClientError> {
    let (mut items, mut token) = (Vec::new(), String::new());
    loop {
        let (more, next) = page(MAX_PAGE_SIZE.min(limit - items.len()) as i32, &token).await?;
        items.extend(more);
        if next.is_empty() || items.len() >= limit {
            return Ok(items);
        }
        token = next;
    }
}

/// Fetches all items of a list.
pub(super) async fn all<T>(
    page: impl AsyncFn(i32, &str) -> Result<(Vec<T>, String), ClientError>,
) -> Result<Vec<T>, ClientError> {
    first(usize::MAX, page).await
}
