//! A program that posts to a room's incoming webhooks over HTTP. It repeats each post with one delivery id, through
//! random routers.

use std::{io, time::Duration};

use rand::{RngExt, rngs::StdRng};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    time::{sleep, timeout},
};
use turmoil::net::TcpStream;

use super::{
    must_stop,
    notes::{self, Post, PostOutcome, Url, UrlState},
};
use crate::{
    history::History,
    layout::{ROUTER_HTTP_PORT, router_name},
    trace::note,
};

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
    let mut refused = PostOutcome::Refused;
    loop {
        let millis = if rng.random_ratio(1, 3) { 5..300 } else { 1_000..4_000 };
        let (patience, router) = (Duration::from_millis(rng.random_range(millis)), rng.random_range(0..routers));
        if let Ok(Ok(response)) = timeout(patience, attempt(router, &url.path, text)).await {
            let status = response.split(' ').nth(1).and_then(|status| status.parse::<u16>().ok());
            let body = response.split_once("\r\n\r\n").map_or("", |(_, body)| body);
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

/// Returns the raw response.
async fn attempt(router: usize, path: &str, text: &str) -> io::Result<String> {
    let (address, body) = (format!("{}:{ROUTER_HTTP_PORT}", router_name(router)), format!(r#"{{"text":"{text}"}}"#));
    let request = format!(
        "POST {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\ncontent-type: application/json\r\n\
         idempotency-key: {}\r\ncontent-length: {}\r\n\r\n{body}",
        text.replace(' ', "-"),
        body.len(),
    );
    let mut stream = TcpStream::connect(address.as_str()).await?;
    stream.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    stream.read_to_string(&mut response).await?;
    Ok(response)
}
