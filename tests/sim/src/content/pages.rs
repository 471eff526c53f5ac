//! The web site to which messages link. It is slow, so that a message can change while its page is fetched.

use std::{
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use futures_util::{FutureExt, future::BoxFuture};
use hansard_domain::hook::FailureCode;
use hansard_webhooks::{Get, Page, Pages};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use tokio::time::sleep;

pub(super) const HOST: &str = "pages.example";

/// Returns the policy section that allows previews of the site.
pub(super) fn policy() -> String {
    format!("[[link_preview_hosts]]\nhost = {HOST:?}\ninternal = true\n")
}

pub(super) fn title_of(url: &str) -> String {
    format!("Page {}", url.rsplit('/').next().unwrap_or_default())
}

pub(crate) struct Site {
    pub(crate) seed: u64,
    pub(crate) fetched: Arc<Mutex<Vec<String>>>,
}

impl Pages for Site {
    fn get(&self, get: Get) -> BoxFuture<'_, Result<Page, FailureCode>> {
        let body = format!("<title>{}</title>", title_of(&get.url)).into();
        let mut fetched = self.fetched.lock().unwrap_or_else(PoisonError::into_inner);
        fetched.push(get.url);
        let mut rng = StdRng::seed_from_u64(self.seed ^ fetched.len() as u64);
        let (delay, fails) = (Duration::from_millis(rng.random_range(0..1_000)), rng.random_ratio(1, 8));
        async move {
            sleep(delay).await;
            let page = Page { status: 200, content_type: "text/html".to_owned(), body, ..Page::default() };
            if fails { Err(FailureCode::Connection) } else { Ok(page) }
        }
        .boxed()
    }
}
