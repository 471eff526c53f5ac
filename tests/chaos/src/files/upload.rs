//! Resumable (tus) uploads that break and continue at another router.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep};

use super::http::{Request, Response, send_request};
use super::judge::Progress;
use crate::rig::ROUTERS;

/// The number of bytes sent per request.
const CHUNK_SIZE: usize = 16 << 10;
/// One in this many connections breaks halfway.
const BREAKS: u32 = 4;
const PAUSE: Duration = Duration::from_millis(200);
/// The time allowed for an upload, including delays from faults.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// Uploads a file, and returns its name for use in a message, or `None` on timeout. Adds violations to `violations`.
pub(super) async fn upload(
    token: &str,
    content: &[u8],
    rng: &mut StdRng,
    violations: &mut Vec<String>,
) -> Result<Option<String>> {
    let until = Instant::now() + UPLOAD_TIMEOUT;
    let length = [("upload-length", content.len().to_string())];
    let begin = || Request { method: "POST", path: "/v1/files", headers: &length, ..Request::default() };
    let Some(begun) = request_with_retry(token, begin, 201, rng, until).await? else { return Ok(None) };
    let path = begun.headers.get("location").context("the upload has no location")?;
    let mut progress = Progress::default();
    while progress.acked < content.len() as u64 {
        let from = usize::try_from(progress.acked)?;
        let chunk = &content[from..content.len().min(from + CHUNK_SIZE)];
        let headers =
            [("upload-offset", from.to_string()), ("content-type", "application/offset+octet-stream".to_owned())];
        let breaks_after = rng.random_ratio(1, BREAKS).then_some(chunk.len() / 2);
        progress.sent = progress.sent.max((from + chunk.len()) as u64);
        let patch = Request { method: "PATCH", path, headers: &headers, body: chunk, breaks_after };
        let mut response =
            send_request(rng.random_range(0..ROUTERS), token, patch).await.ok().filter(|response| response.code == 204);
        if response.is_none() {
            // Only the file store knows how much was stored, and any router can query it.
            let head = || Request { method: "HEAD", path, ..Request::default() };
            response = request_with_retry(token, head, 200, rng, until).await?;
        }
        let Some(response) = response else { return Ok(None) };
        if let Err(why) = progress.resume_at(offset(&response)?) {
            violations.push(why);
            return Ok(None);
        }
    }
    Ok(path.rsplit('/').next().map(str::to_owned))
}

fn offset(response: &Response) -> Result<u64> {
    Ok(response.headers.get("upload-offset").context("the response has no offset")?.parse()?)
}

/// Tries each router in turn until the response has the status `code`. Fails on any other client error (4xx).
async fn request_with_retry<'a>(
    token: &str,
    request: impl Fn() -> Request<'a>,
    code: u16,
    rng: &mut StdRng,
    until: Instant,
) -> Result<Option<Response>> {
    let mut router = rng.random_range(0..ROUTERS);
    while Instant::now() < until {
        match send_request(router, token, request()).await {
            Ok(response) if response.code == code => return Ok(Some(response)),
            Ok(response) if (400..500).contains(&response.code) => {
                let Request { method, path, .. } = request();
                bail!("{method} {path} was refused by {}: {}", response.code, String::from_utf8_lossy(&response.body));
            }
            _ => sleep(PAUSE).await,
        }
        router = (router + 1) % ROUTERS;
    }
    Ok(None)
}
