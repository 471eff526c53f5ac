//! Resumable (tus) uploads that break and continue at another router.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use rand::Rng;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep};

use super::http::{Answer, Ask, ask};
use super::judge::Progress;
use crate::rig::ROUTERS;

/// The number of bytes sent per request.
const PIECE: usize = 16 << 10;
/// One in this many connections breaks halfway.
const BREAKS: u32 = 4;
/// The pause between two attempts.
const PAUSE: Duration = Duration::from_millis(200);
/// The time allowed for an upload, including delays from faults.
const PATIENCE: Duration = Duration::from_secs(60);

/// Uploads a file, and returns its name for use in a message, or `None` on timeout. Adds violations to `violations`.
pub(super) async fn upload(
    token: &str,
    content: &[u8],
    rng: &mut StdRng,
    wrong: &mut Vec<String>,
) -> Result<Option<String>> {
    let until = Instant::now() + PATIENCE;
    let length = [("upload-length", content.len().to_string())];
    let begin = || Ask { method: "POST", path: "/v1/files", headers: &length, ..Ask::default() };
    let Some(begun) = insist(token, begin, 201, rng, until).await? else { return Ok(None) };
    let path = begun.headers.get("location").context("the upload has no location")?;
    let mut progress = Progress::default();
    while progress.acked < content.len() as u64 {
        let from = usize::try_from(progress.acked)?;
        let piece = &content[from..content.len().min(from + PIECE)];
        let headers =
            [("upload-offset", from.to_string()), ("content-type", "application/offset+octet-stream".to_owned())];
        let breaks_after = rng.random_ratio(1, BREAKS).then_some(piece.len() / 2);
        progress.sent = progress.sent.max((from + piece.len()) as u64);
        let go_on = Ask { method: "PATCH", path, headers: &headers, body: piece, breaks_after };
        let mut answer =
            ask(rng.random_range(0..ROUTERS), token, go_on).await.ok().filter(|answer| answer.code == 204);
        if answer.is_none() {
            // Only the file store knows how much was stored, and any router can query it.
            let how_far = || Ask { method: "HEAD", path, ..Ask::default() };
            answer = insist(token, how_far, 200, rng, until).await?;
        }
        let Some(answer) = answer else { return Ok(None) };
        if let Err(why) = progress.told(offset(&answer)?) {
            wrong.push(why);
            return Ok(None);
        }
    }
    Ok(path.rsplit('/').next().map(str::to_owned))
}

fn offset(answer: &Answer) -> Result<u64> {
    Ok(answer.headers.get("upload-offset").context("the response has no offset")?.parse()?)
}

/// Tries each router in turn until the response has the status `code`. Fails on any other client error (4xx).
async fn insist<'a>(
    token: &str,
    what: impl Fn() -> Ask<'a>,
    code: u16,
    rng: &mut StdRng,
    until: Instant,
) -> Result<Option<Answer>> {
    let mut router = rng.random_range(0..ROUTERS);
    while Instant::now() < until {
        match ask(router, token, what()).await {
            Ok(answer) if answer.code == code => return Ok(Some(answer)),
            Ok(answer) if (400..500).contains(&answer.code) => {
                let Ask { method, path, .. } = what();
                bail!("{method} {path} was refused by {}: {}", answer.code, String::from_utf8_lossy(&answer.body));
            }
            _ => sleep(PAUSE).await,
        }
        router = (router + 1) % ROUTERS;
    }
    Ok(None)
}
