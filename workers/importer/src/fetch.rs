//! Downloads the files that a Slack export links to. A link contains a token, so it is never printed or stored.

use std::cell::RefCell;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_command::exit::Failure;
use hansard_command::files;
use hansard_egress::{Access, Client, Limits, Response};
use hansard_import::{Download, Export, Mismatch, Options, Source};
use http::{Request, StatusCode, Uri, header};
use serde::Serialize;

use super::{progress, survey};

/// Each download is held in memory until it is complete.
const CONCURRENT_DOWNLOADS: usize = 4;
/// The time for one file. It allows the largest default size at 4 Mbit/s.
const TIMEOUT: Duration = Duration::from_secs(600);
const MAX_IDLE_TIME: Duration = Duration::from_secs(10);
/// The most requests for one file, including redirects and retries after a rate limit.
const MAX_REQUESTS: usize = 5;
/// The shortest and the longest pause before a retry.
const RETRY_PAUSE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(120));

/// What to download, and from where.
pub struct Fetch<'a> {
    pub export: &'a Path,
    /// The directory for the files. It is created if it does not exist.
    pub directory: &'a Path,
    /// The URLs of the only servers to download from. If there are none, Slack's servers are allowed.
    pub servers: &'a [String],
    pub proxy: Option<&'a str>,
    /// Larger files are skipped.
    pub max_file_bytes: u64,
}

#[derive(Default, Serialize)]
pub struct Summary {
    pub downloaded: u64,
    pub bytes: u64,
    pub oversized: u64,
    pub failed: Vec<FailedDownload>,
}

#[derive(Serialize)]
pub struct FailedDownload {
    pub id: String,
    pub name: String,
    pub reason: String,
}

/// A URL's scheme, host and port.
#[derive(Debug, PartialEq, Eq)]
struct Origin {
    is_https: bool,
    host: String,
    port: u16,
}

impl Origin {
    fn of(url: &Uri) -> Option<Self> {
        let is_https = match url.scheme_str()? {
            "https" => true,
            "http" => false,
            _ => return None,
        };
        let authority = url.authority().filter(|authority| !authority.as_str().contains('@'))?;
        let port = authority.port_u16().unwrap_or(if is_https { 443 } else { 80 });
        Some(Self { is_https, host: authority.host().to_ascii_lowercase(), port })
    }
}

/// Returns the addresses that a link may reach, or `None` if its server is not allowed. `servers` replaces Slack's.
fn access(url: &Uri, servers: &[Origin]) -> Option<Access> {
    let origin = Origin::of(url)?;
    if !servers.is_empty() {
        return servers.contains(&origin).then_some(Access::Any);
    }
    let is_slack = origin.host == "slack.com" || origin.host.ends_with(".slack.com");
    (is_slack && origin.is_https && origin.port == 443).then(|| Access::PublicOr(Vec::new()))
}

struct Downloader {
    client: Client,
    servers: Vec<Origin>,
    max_bytes: u64,
}

/// Downloads the files of which neither the export nor the directory has a correct copy.
/// A failed download is not an error.
pub async fn run(fetch: &Fetch<'_>) -> Result<Summary> {
    let server = |text: &String| {
        let origin = text.parse::<Uri>().ok().as_ref().and_then(Origin::of);
        origin.ok_or_else(|| Failure::usage("--file-host must be a URL such as https://files.example.com"))
    };
    let servers = fetch.servers.iter().map(server).collect::<Result<Vec<_>, _>>()?;
    let client = Client::new(None, fetch.proxy.unwrap_or_default())?;
    let downloader = Downloader { client, servers, max_bytes: fetch.max_file_bytes };
    files::private_directory(fetch.directory)?;
    let downloads = list(fetch)?;

    let summary = RefCell::new(Summary::default());
    let work = stream::iter(&downloads).map(Ok).try_for_each_concurrent(CONCURRENT_DOWNLOADS, |download| {
        downloader.fetch(download, fetch.directory, &summary)
    });
    let position = || {
        let summary = summary.borrow();
        (summary.downloaded + summary.oversized + summary.failed.len() as u64, downloads.len() as u64)
    };
    progress::show("files", work, position).await?;
    Ok(summary.into_inner())
}

/// Lists the files to download.
fn list(fetch: &Fetch<'_>) -> Result<Vec<Download>> {
    let options = Options { files_dir: Some(fetch.directory.to_owned()), ..Options::default() };
    let mut export = Export::open(fetch.export, &options).map_err(survey::read_error)?;
    if export.source() != Source::Slack {
        return Err(Failure::usage("only Slack's exports link to their files; this export needs no download").into());
    }
    let mut downloads = Vec::new();
    export.downloads(&mut |download| downloads.push(download)).map_err(survey::read_error)?;
    Ok(downloads)
}

impl Downloader {
    /// Downloads one file, and counts the outcome. Fails only if the file cannot be stored.
    async fn fetch(&self, download: &Download, directory: &Path, summary: &RefCell<Summary>) -> Result<()> {
        if download.bytes.is_some_and(|bytes| bytes > self.max_bytes) {
            summary.borrow_mut().oversized += 1;
            return Ok(());
        }
        match self.get(download).await {
            Ok(content) => {
                let (path, bytes) = (directory.join(&download.path), content.len() as u64);
                tokio::task::spawn_blocking(move || store(&path, &content)).await??;
                let mut summary = summary.borrow_mut();
                summary.downloaded += 1;
                summary.bytes += bytes;
            }
            Err(reason) => {
                let (id, name) = (download.id.clone(), download.name.clone());
                summary.borrow_mut().failed.push(FailedDownload { id, name, reason });
            }
        }
        Ok(())
    }

    /// Returns a file's content, or the reason why it is unavailable.
    async fn get(&self, download: &Download) -> Result<Bytes, String> {
        let (mut link, mut is_redirected, mut status) = (download.url.clone(), false, StatusCode::OK);
        for _ in 0..MAX_REQUESTS {
            let response = self.request(&link).await?;
            let text = |name: header::HeaderName| response.headers.get(name).and_then(|value| value.to_str().ok());
            status = response.status;
            if status == StatusCode::OK {
                let is_html =
                    text(header::CONTENT_TYPE).is_some_and(|it| it.to_ascii_lowercase().starts_with("text/html"));
                let content = response.body.ok_or("incomplete, or larger than --max-file-bytes")?;
                if is_html && download.bytes != Some(content.len() as u64) && (is_redirected || !download.is_html()) {
                    return Err(Mismatch::WebPage.to_string());
                }
                return download.check(&content).map(|()| content).map_err(|mismatch| mismatch.to_string());
            } else if status.is_redirection() {
                (link, is_redirected) = (text(header::LOCATION).unwrap_or_default().to_owned(), true);
            } else if status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error() {
                let pause = response.retry_after(chrono::Utc::now().timestamp()).unwrap_or_default();
                tokio::time::sleep(pause.clamp(RETRY_PAUSE.0, RETRY_PAUSE.1)).await;
            } else {
                return Err(format!(
                    "HTTP status {status}; the file may have been deleted, or the export's token revoked"
                ));
            }
        }
        Err(format!("HTTP status {status} after {MAX_REQUESTS} requests"))
    }

    async fn request(&self, link: &str) -> Result<Response, String> {
        let url: Uri = link.parse().map_err(|_| "the link is not a valid URL".to_owned())?;
        let Some(access) = access(&url, &self.servers) else {
            return Err(match url.scheme_str().zip(url.host()) {
                Some((scheme, host)) => format!("the server {scheme}://{host} is not allowed; see --file-host"),
                None => "the link, or its redirect, names no server".to_owned(),
            });
        };
        let mut request = Request::new(Bytes::new());
        *request.uri_mut() = url;
        let max_body_bytes = usize::try_from(self.max_bytes).unwrap_or(usize::MAX);
        let limits = Limits { timeout: TIMEOUT, max_body_bytes, max_idle_time: MAX_IDLE_TIME };
        self.client.send(request, &access, limits).await.map_err(|error| error.to_string())
    }
}

/// Stores a file as `ID/NAME`. The reader accepts any file in `ID/`, so it is written elsewhere and then moved.
fn store(path: &Path, content: &[u8]) -> Result<()> {
    let directory = path.parent().context("a download has no directory")?;
    let partial = directory.with_added_extension("part");
    files::write_private(&partial, content)?;
    files::private_directory(directory)?;
    std::fs::rename(&partial, path).with_context(|| format!("cannot store a file in {}", directory.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_slack_or_the_named_servers_are_allowed() {
        let allows = |url: &str, servers: &[Origin]| access(&url.parse().unwrap(), servers);
        assert_eq!(allows("https://Files.Slack.com/a?t=1", &[]), Some(Access::PublicOr(Vec::new())));
        for url in [
            "http://files.slack.com/a",
            "https://files.slack.com:8443/a",
            "https://notslack.com/a",
            "https://slack.com.example.com/a",
            "https://files.slack.com@example.com/a",
            "/a",
        ] {
            assert_eq!(allows(url, &[]), None, "{url}");
        }
        let named = [Origin::of(&"http://example.com:81".parse().unwrap()).unwrap()];
        assert_eq!(allows("http://example.com:81/a", &named), Some(Access::Any));
        assert_eq!((allows("http://example.com/a", &named), allows("https://files.slack.com/a", &named)), (None, None));
    }
}
