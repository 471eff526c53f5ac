//! Reads lists that span several pages.

use crate::error::ClientError;

/// The maximum number of items in one page.
pub const PAGE_SIZE: i32 = 1_000;

/// Fetches the first `limit` items of a list. `page` takes a page size and a page token, and returns the page's items
/// and the next token.
pub async fn first<T>(
    limit: usize,
    page: impl AsyncFn(i32, &str) -> Result<(Vec<T>, String), ClientError>,
) -> Result<Vec<T>, ClientError> {
    let (mut items, mut token) = (Vec::new(), String::new());
    loop {
        let (more, next) = page((limit - items.len()).min(PAGE_SIZE as usize) as i32, &token).await?;
        items.extend(more);
        if next.is_empty() || items.len() >= limit {
            return Ok(items);
        }
        token = next;
    }
}

/// Fetches all items of a list. See [`first`].
pub async fn all<T>(
    page: impl AsyncFn(i32, &str) -> Result<(Vec<T>, String), ClientError>,
) -> Result<Vec<T>, ClientError> {
    first(usize::MAX, page).await
}
