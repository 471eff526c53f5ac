//! Helpers for reading paginated lists.

use hansard_client::ClientError;

/// The maximum number of items in one page.
pub(crate) const PAGE_SIZE: i32 = 1_000;

/// Fetches the first `limit` items of a list. `page` takes a page size and a page token, and returns the page's items
/// and the next token.
pub(crate) async fn first<T>(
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

pub(crate) async fn all<T>(
    page: impl AsyncFn(i32, &str) -> Result<(Vec<T>, String), ClientError>,
) -> Result<Vec<T>, ClientError> {
    first(usize::MAX, page).await
}

/// Like [`all`], for an SDK call that takes a request message. The macro fills in the paging fields.
macro_rules! pages {
    ($client:ident . $call:ident ( $request:ident { $($field:ident: $value:expr),* $(,)? } ) . $items:ident) => {{
        let (mut all, mut page_token) = (Vec::new(), String::new());
        loop {
            let request = $request { $($field: $value,)* page_token, page_size: $crate::pages::PAGE_SIZE };
            let page = $client.$call(&request).await?;
            all.extend(page.$items);
            page_token = page.next_page_token;
            if page_token.is_empty() {
                break all;
            }
        }
    }};
}
pub(crate) use pages;
