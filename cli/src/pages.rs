//! Helpers for reading paginated lists.

pub(crate) use hansard_client::pages::{PAGE_SIZE, all, first};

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
