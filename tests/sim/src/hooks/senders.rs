//! A program that posts to a room's incoming webhooks over HTTP. It repeats each post with one delivery id, through
//! random routers.

use std::time::Duration;

use rand::{RngExt, rngs::StdRng};
use tokio::time::{sleep, timeout};

use super::{
    must_stop,
    notes::{self, Post, PostOutcome, Url, UrlState},
};
use crate::{history::History, http, trace::note};

const RETRY: Duration = Duration::from_millis(200);

/// Posts at least once, and then until the faults have ended.
pub(super) async fn run(number: usize, routers: usize, history: History, mut rng: StdRng) -> turmoil::Result {
    notes::until(&history, |notes| notes.rooms.contains_key(&number)).await;
    for count in 0u64.. {
        let age = usize::from(rng.random_ratio(1, 5));
        let (at, url) = history.with(|inner| {
            let (urls, room) = (&inner.hooks.urls, &inner.hooks.rooms[&number]);
            let newest = urls.iter().cloned().enumerate().rev().filter(|(_, url)| url.room == *room);
            newest.take(age + 1).last().expect("the room has an incoming webhook")
        });
        let text = format!("post {number} {count}");
        let outcome = post(&url, &text, routers, &mut rng).await;
        note(&format!("{text} to URL {at}, which was {:?}: {outcome:?}", url.state));
        if outcome != PostOutcome::Acked && history.with(|inner| inner.hooks.urls[at].state) == UrlState::Valid {
            return Err(format!("{text} was refused, although its URL is valid").into());
        }
        if outcome == PostOutcome::Acked && rng.random_ratio(1, 4) {
            post(&url, &text, routers, &mut rng).await;
        }
        history.with(|inner| inner.hooks.posts.push(Post { url, text, outcome }));
        if must_stop(&history) {
            break;
        }
        sleep(Duration::from_millis(rng.random_range(50..900))).await;
    }
    Ok(())
}

/// Repeats a post until it is acknowledged or refused. One attempt in three often ends before its response arrives.
async fn post(url: &Url, text: &str, routers: usize, rng: &mut StdRng) -> PostOutcome {
    let (key, json) = (format!("idempotency-key: {}", text.replace(' ', "-")), format!(r#"{{"text":"{text}"}}"#));
    let mut refused = PostOutcome::Refused;
    loop {
        let millis = if rng.random_ratio(1, 3) { 5..300 } else { 1_000..4_000 };
        let (patience, router) = (Duration::from_millis(rng.random_range(millis)), rng.random_range(0..routers));
        if let Ok(Ok((status, body))) = timeout(patience, http::request(router, ("POST", &url.path), &key, &json)).await
        {
            note(&format!("{text} at router{router}: {status:?} {body}"));
            match status {
                Some(200) if body == "ok" => return PostOutcome::Acked,
                Some(status @ 400..500) if status != 429 => return refused,
                _ => {}
            }
        }
        refused = PostOutcome::Unknown;
        sleep(RETRY).await;
    }
}
