//! Creates webhooks with `hansard hook`, and posts to them with curl.

use serde::Deserialize;

use super::{Browser, Cluster};

/// A webhook or slash command, as `hansard hook create` and `rotate` print it.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Hook {
    /// The id of the webhook and of its bot.
    pub id: String,
    /// Of an incoming webhook: its URL at the first router.
    #[serde(default)]
    pub url: String,
    /// Of an outgoing webhook or a slash command: `whsec_` and the secret in Base64.
    #[serde(default)]
    pub signing_secret: String,
}

impl Hook {
    /// Runs `hansard hook create ROOM NAME` with `options`. Without options, it creates an incoming webhook.
    pub fn create(cluster: &Cluster, owner: &str, room: &str, name: &str, options: &[&str]) -> Hook {
        let args = [&["hook", "create", room, name, "--output", "json"][..], options].concat();
        serde_json::from_str(&cluster.run(owner, 0, &args)).unwrap()
    }

    /// Posts to an incoming webhook, and returns the response's status and body.
    pub fn post(&self, json: &str) -> (u16, String) {
        post_json(&self.url, &[], json)
    }
}

/// Posts JSON with additional headers of the form `name: value`, and returns the response's status and body.
pub fn post_json(url: &str, headers: &[&str], json: &str) -> (u16, String) {
    // An argument cannot hold a large body.
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), json).unwrap();
    let body = format!("@{}", file.path().display());
    let mut args = vec!["--noproxy", "*", "-H", "content-type: application/json", "--data-binary", body.as_str(), url];
    args.extend(headers.iter().flat_map(|header| ["-H", *header]));
    let page = Browser::new().request(&args);
    (page.code, page.body)
}
