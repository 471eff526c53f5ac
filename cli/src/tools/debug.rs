//! `hansard debug bundle`: collects diagnostics for a support request, without messages or secrets.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use hansard_client::look_at_cluster;
use hansard_proto::json;
use hansard_runtime::text;
use serde_json::{Map, Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::connect::ConnectArgs;
use crate::exit::Exit;
use crate::local_node::status;
use crate::output::print;

const METRICS_TIMEOUT: Duration = Duration::from_secs(5);

/// The number of lines to include from the end of each log.
const LOG_LINES: usize = 10_000;

#[derive(Debug, Subcommand)]
pub(crate) enum DebugCommand {
    /// Print a JSON support bundle with versions, settings, metrics, cluster status and logs.
    ///
    /// The bundle contains no messages, tokens, keys or passwords. It does contain node names, office names and
    /// addresses, so review it before sharing. If a part cannot be collected, the bundle gives the reason.
    Bundle(BundleArgs),
}

#[derive(Debug, Args)]
pub(crate) struct BundleArgs {
    /// Data directories of nodes that run on this machine.
    #[arg(long, env = "HANSARD_DATA", value_delimiter = ',', value_name = "DIR,...")]
    data: Vec<PathBuf>,
    /// Metrics URLs of other processes, such as http://127.0.0.1:7502/metrics.
    #[arg(long, value_delimiter = ',', value_name = "URL,...")]
    metrics: Vec<String>,
    /// Log files. The last 10,000 lines of each are included.
    #[arg(long, value_delimiter = ',', value_name = "FILE,...")]
    log: Vec<PathBuf>,
    #[command(flatten)]
    connect: ConnectArgs,
}

pub(crate) async fn run(DebugCommand::Bundle(args): DebugCommand) -> Result<Exit> {
    let mut nodes = Map::new();
    for data in &args.data {
        nodes.insert(data.display().to_string(), value_or_error(status::query(data).await));
    }
    let mut metrics = Map::new();
    for url in &args.metrics {
        metrics.insert(url.clone(), value_or_error(fetch(url).await.map(Value::from)));
    }
    let mut logs = Map::new();
    for log in &args.log {
        logs.insert(log.display().to_string(), value_or_error(log_tail(log)));
    }
    let bundle = json!({
        "release": env!("CARGO_PKG_VERSION"),
        "made": chrono::Utc::now().to_rfc3339(),
        "machine": hansard_os::description(),
        "cluster": value_or_error(cluster(&args.connect).await),
        "nodes": nodes,
        "metrics": metrics,
        "logs": logs,
    });
    print::line(&serde_json::to_string_pretty(&bundle)?)?;
    Ok(Exit::Ok)
}

/// Returns the collected value, or an object with the reason why it is missing.
fn value_or_error(result: Result<Value>) -> Value {
    result.unwrap_or_else(|error| json!({"missing": format!("{error:#}")}))
}

async fn cluster(connect: &ConnectArgs) -> Result<Value> {
    let status = look_at_cluster(&connect.config()?).await.context("cannot get the cluster status")?;
    Ok(serde_json::from_str(&json::encode_all_fields(&status)?)?)
}

/// Fetches a page over plaintext HTTP, which is how processes serve their metrics.
async fn fetch(url: &str) -> Result<String> {
    let Some(rest) = url.strip_prefix("http://") else { bail!("{url} does not begin with http://") };
    let (host, path) = rest.split_once('/').unwrap_or((rest, "metrics"));
    let get = async {
        let mut stream = TcpStream::connect(host).await?;
        let request = format!("GET /{path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        std::io::Result::Ok(response)
    };
    let response = tokio::time::timeout(METRICS_TIMEOUT, get).await.context("the request timed out")??;
    match response.split_once("\r\n\r\n") {
        Some((head, body)) if head.contains(" 200 ") => Ok(body.to_owned()),
        _ => bail!("{}", response.lines().next().unwrap_or("empty response")),
    }
}

fn log_tail(log: &std::path::Path) -> Result<Value> {
    let text = text::read(log)?;
    let lines: Vec<&str> = text.lines().collect();
    let last = &lines[lines.len().saturating_sub(LOG_LINES)..];
    Ok(last.iter().map(|line| without_secrets(line)).collect())
}

/// Replaces tokens in a log line with a placeholder. Hansard's logs should contain none, but the bundle may include
/// logs of other programs.
fn without_secrets(line: &str) -> String {
    let part_of_word = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    let mut clean = String::with_capacity(line.len());
    let mut rest = line;
    while !rest.is_empty() {
        let end = rest.find(|c| !part_of_word(c)).unwrap_or(rest.len());
        let (word, after) = rest.split_at(end);
        let secret = word.len() >= 40 && (word.starts_with("eyJ") || word.starts_with("hansard_"));
        clean.push_str(if secret { "(secret)" } else { word });
        let next = after.find(part_of_word).unwrap_or(after.len());
        clean.push_str(&after[..next]);
        rest = &after[next..];
    }
    clean
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise status-is-true.
    #[test]
    fn support_bundle_removes_only_tokens_from_log_lines() {
        let token = format!("eyJ{}.{}", "a".repeat(40), "b_-".repeat(9));
        let secret = format!("hansard_{}", "Z9_-".repeat(11));
        let line = format!("{{\"said\":\"Bearer {token}\", \"own\": {secret}}} hansard_node eyJ größe 1.5");
        let clean = without_secrets(&line);
        assert_eq!(clean, "{\"said\":\"Bearer (secret)\", \"own\": (secret)} hansard_node eyJ größe 1.5");
    }
}
