//! Fetches the pages that messages link to. The policy must allow every request, including each one after a redirect.
//!
//! A host gets only a share of the requests and of the waiting links, so a slow one does not delay the others.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::HookUrl;
use hansard_domain::hook::FailureCode;
use hansard_domain::link_preview::{LinkPreview, link_target};
use hansard_domain::meta::compliance::policy::HookTarget;
use hansard_runtime::shares::Shares;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep, timeout_at};

use crate::counters::{Counters, Fetch};
use crate::html::preview_of;
use crate::network::{Get, Page, Pages};

/// The number of messages whose links are being fetched or wait for their hosts. A waiting one needs a few KiB.
const MAX_MESSAGES: usize = 1_024;
/// The number of messages to take from a shard at a time, which leaves work for other workers.
const MAX_MESSAGES_PER_LISTING: usize = 16;
/// The number of links that may wait for one host. Further ones get no preview.
const MAX_LINKS_PER_HOST: usize = 256;
/// The number of requests in flight. Each needs at most 512 KiB for its page.
const MAX_REQUESTS: usize = 48;
const MAX_REQUESTS_PER_HOST: usize = 8;
/// The pauses before the retries of a link.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(4)];
/// The time after which a link gets no further request. It also bounds how long a replaced policy has an effect.
const MAX_FETCH_TIME: Duration = Duration::from_secs(30);
/// The redirects per link. They suffice for a short link, a change to HTTPS and a language selection.
const MAX_REDIRECTS: usize = 3;

pub(crate) struct Previewer {
    pages: Arc<dyn Pages>,
    slots: Semaphore,
    requests: Semaphore,
    links_by_host: Shares<String>,
    requests_by_host: Shares<String>,
    counters: Counters,
}

impl Previewer {
    pub(crate) fn new(pages: Arc<dyn Pages>, counters: Counters) -> Self {
        Self {
            pages,
            slots: Semaphore::new(MAX_MESSAGES),
            requests: Semaphore::new(MAX_REQUESTS),
            links_by_host: Shares::new(MAX_LINKS_PER_HOST),
            requests_by_host: Shares::new(MAX_REQUESTS_PER_HOST),
            counters,
        }
    }

    /// The number of messages to ask a shard for. Several shards may respond at once, and their messages then wait.
    pub(crate) fn free_slots(&self) -> u32 {
        u32::try_from(self.slots.available_permits().min(MAX_MESSAGES_PER_LISTING)).unwrap_or(0)
    }

    pub(crate) async fn slot(&self) -> Option<SemaphorePermit<'_>> {
        self.slots.acquire().await.ok()
    }

    /// Returns a preview for each link, which is blank if the fetch failed.
    pub(crate) async fn fetch_all(&self, links: &[String], hosts: &[HookTarget]) -> Vec<LinkPreview> {
        let mut fetches = Vec::new();
        for link in links {
            fetches.push(async move {
                let result = self.fetch(link, hosts).await;
                self.counters.count_fetch(result.as_ref().err().copied().unwrap_or(Fetch::Previewed));
                result.unwrap_or_else(|_| LinkPreview::blank(link))
            });
        }
        join_all(fetches).await
    }

    async fn fetch(&self, link: &str, hosts: &[HookTarget]) -> Result<LinkPreview, Fetch> {
        let mut url = link_target(link).ok_or(Fetch::NotAllowed)?;
        let is_internal = HookTarget::allowing(hosts, &url).ok_or(Fetch::NotAllowed)?.internal;
        let _waiting = self.links_by_host.take(url.authority()).ok_or(Fetch::Failed)?;
        let (deadline, mut pauses) = (Instant::now() + MAX_FETCH_TIME, RETRY_PAUSES.into_iter());
        for _ in 0..=MAX_REDIRECTS {
            // The node has checked the link only for an internal host, or only for an external one.
            let host = HookTarget::allowing(hosts, &url).filter(|host| host.internal == is_internal);
            let networks = host.ok_or(Fetch::NotAllowed)?.networks.iter().map(ToString::to_string).collect();
            let get = Get { url: format!("{}//{}{}", scheme(&url), url.authority(), url.path_and_query()), networks };
            let mut response = self.request(&url, get.clone(), deadline).await?;
            while is_temporary_failure(&response)
                && let Some(pause) = pauses.next()
            {
                // Only requests in flight may hold a page.
                drop(response);
                sleep(pause).await;
                response = self.request(&url, get.clone(), deadline).await?;
            }
            let page = response.map_err(|code| match code {
                FailureCode::AddressNotAllowed => Fetch::NotAllowed,
                _ => Fetch::Failed,
            })?;
            match page.status {
                200 => return preview_of(link, &page.content_type, &page.body).ok_or(Fetch::NoTitle),
                301 | 302 | 303 | 307 | 308 => url = resolve(&url, &page.location).ok_or(Fetch::Failed)?,
                _ => break,
            }
        }
        Err(Fetch::Failed)
    }

    /// Sends a request when its host has a free share. Fails if that is not before `deadline`.
    async fn request(&self, url: &HookUrl, get: Get, deadline: Instant) -> Result<Response, Fetch> {
        let _share = self.requests_by_host.wait(url.authority(), deadline).await.ok_or(Fetch::Failed)?;
        let _request = timeout_at(deadline, self.requests.acquire()).await.map_err(|_| Fetch::Failed)?;
        if Instant::now() >= deadline {
            return Err(Fetch::Failed);
        }
        Ok(self.pages.get(get).await)
    }
}

type Response = Result<Page, FailureCode>;

fn is_temporary_failure(response: &Response) -> bool {
    matches!(
        response,
        Ok(Page { status: 408 | 429 | 500 | 502..=504, .. })
            | Err(FailureCode::Dns | FailureCode::Connection | FailureCode::Timeout)
    )
}

fn scheme(url: &HookUrl) -> &'static str {
    if url.is_tls() { "https:" } else { "http:" }
}

/// Resolves a `Location` header against the URL of its request.
fn resolve(base: &HookUrl, location: &str) -> Option<HookUrl> {
    let location = location.split('#').next().filter(|location| !location.is_empty())?;
    let origin = format!("{}//{}", scheme(base), base.authority());
    let path = base.path_and_query().split('?').next()?;
    let absolute = match location.find([':', '/', '?']).map(|at| (at, location.as_bytes()[at])) {
        Some((_, b':')) => location.to_owned(),
        Some((0, b'/')) if location.starts_with("//") => format!("{}{location}", scheme(base)),
        Some((0, b'/')) => format!("{origin}{location}"),
        Some((0, _)) => format!("{origin}{path}{location}"),
        _ => format!("{origin}{}/{location}", path.rsplit_once('/')?.0),
    };
    absolute.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use futures_util::future::BoxFuture;

    use super::*;

    /// Redirects a URL that ends in `?to=LOCATION`, and fails the first N requests for one that ends in `?fail=N`. A
    /// request for `/slow` times out. It serves a page for any other URL, and has no network access.
    #[derive(Default)]
    struct Site(Mutex<Vec<String>>);

    impl Pages for Site {
        fn get(&self, get: Get) -> BoxFuture<'_, Result<Page, FailureCode>> {
            let page = match get.url.split_once("?to=") {
                Some((_, location)) => Page { status: 302, location: location.into(), ..Page::default() },
                None => Page {
                    status: 200,
                    content_type: "text/html".into(),
                    body: "<title>Hi</title>".into(),
                    ..Page::default()
                },
            };
            let mut requested = self.0.lock().unwrap();
            let failures = get.url.split_once("?fail=").map_or(0, |(_, count)| count.parse().unwrap());
            let page = if requested.len() < failures { Page { status: 503, ..page } } else { page };
            requested.push(get.url.clone());
            Box::pin(async move {
                if get.url.ends_with("/slow") {
                    sleep(Duration::from_secs(5)).await;
                    return Err(FailureCode::Timeout);
                }
                Ok(page)
            })
        }
    }

    fn hosts() -> [HookTarget; 3] {
        [("a.example", false), ("b.example", false), ("wiki.example", true)].map(|(host, internal)| HookTarget {
            host: host.parse().unwrap(),
            port: None,
            networks: vec![],
            allow_http: false,
            internal,
        })
    }

    async fn fetch(link: &str) -> (Result<String, Fetch>, Vec<String>) {
        let site = Arc::new(Site::default());
        let result = Previewer::new(site.clone(), Counters::default()).fetch(link, &hosts()).await;
        let requested = site.0.lock().unwrap().clone();
        (result.map(|preview| preview.title), requested)
    }

    #[tokio::test(start_paused = true)]
    async fn temporary_failure_is_retried_twice() {
        for (failures, expected) in [(2, Ok("Hi".to_owned())), (3, Err(Fetch::Failed))] {
            let (title, requested) = fetch(&format!("https://a.example/?fail={failures}")).await;
            assert_eq!((title, requested.len()), (expected, 3));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn slow_host_does_not_delay_other_hosts() {
        let (previewer, started) = (Previewer::new(Arc::new(Site::default()), Counters::default()), Instant::now());
        let message = async |link: &str| {
            let _slot = previewer.slot().await;
            previewer.fetch_all(&[link.to_owned()], &hosts()).await.remove(0)
        };
        let slow = join_all((0..2 * MAX_MESSAGES).map(|_| message("https://a.example/slow")));
        let other = async {
            sleep(Duration::from_secs(1)).await;
            (message("https://b.example/").await.title, started.elapsed())
        };
        assert_eq!(futures_util::future::join(slow, other).await.1, ("Hi".to_owned(), Duration::from_secs(1)));
        assert!(started.elapsed() < MAX_FETCH_TIME + Duration::from_secs(10), "the slow host's links are given up");
    }

    #[tokio::test]
    async fn redirect_to_an_allowed_host_is_followed() {
        for (location, expected) in [
            ("https://b.example/x", "https://b.example/x"),
            ("//b.example", "https://b.example/"),
            ("/x#top", "https://a.example/x"),
            ("x", "https://a.example/docs/x"),
        ] {
            let (title, requested) = fetch(&format!("https://a.example/docs/old?to={location}")).await;
            assert_eq!((title.as_deref(), &requested[1..]), (Ok("Hi"), &[expected.to_owned()][..]));
        }
    }

    #[tokio::test]
    async fn redirect_outside_the_policy_is_not_requested() {
        for (link, expected, requests) in [
            ("https://c.example", Fetch::NotAllowed, 0),
            ("https://a.example?to=https://c.example", Fetch::NotAllowed, 1),
            ("https://a.example?to=http://a.example", Fetch::NotAllowed, 1),
            ("https://a.example?to=https://a.example:8443", Fetch::NotAllowed, 1),
            ("https://a.example?to=https://wiki.example", Fetch::NotAllowed, 1),
            ("https://wiki.example?to=https://a.example", Fetch::NotAllowed, 1),
            ("https://a.example?to=https://a.example@c.example", Fetch::Failed, 1),
            ("https://a.example?to=ftp://a.example", Fetch::Failed, 1),
            ("https://a.example?to=", Fetch::Failed, 1),
            ("https://a.example?to=?to=?to=?to=/end", Fetch::Failed, 1 + MAX_REDIRECTS),
        ] {
            let (title, requested) = fetch(link).await;
            assert_eq!((title, requested.len()), (Err(expected), requests), "{link}");
        }
    }
}
