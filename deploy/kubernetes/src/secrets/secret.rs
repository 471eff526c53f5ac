//! A Secret as the API represents it. Fields that others have set are preserved.

use anyhow::{Context, Result};
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::{BASE64, HEXLOWER};
use serde_json::{Value, json};

use crate::api::Object;
use crate::authority::{Authority, BUNDLE_FILE, CERTIFICATE_LIFETIME_S, DAY_S, Identity, KEY_FILE, NEXT_KEY_FILE};

/// The digest of the certificate that a Job issued. Once anyone replaces that certificate, the Jobs leave it unchanged.
const ISSUED: &str = "hansard.internal/issued";
const NAMES: &str = "hansard.internal/names";
/// In Unix seconds.
const EXPIRES: &str = "hansard.internal/expires";
/// The value of the chart's rotation counter for which the newest key was created.
const ROTATION: &str = "hansard.internal/rotation";

/// A certificate is renewed this long before it expires, well before the alert fires.
const RENEW_BEFORE_S: u64 = 60 * DAY_S;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Secret(pub(super) Value);

impl Secret {
    pub(super) fn new(name: &str) -> Self {
        let metadata = json!({"name": name, "labels": {"app.kubernetes.io/name": "hansard"}});
        Self(json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata}))
    }

    pub(super) fn new_tls(name: &str) -> Self {
        let mut secret = Self::new(name);
        secret.0["type"] = "kubernetes.io/tls".into();
        secret
    }

    pub(super) fn name(&self) -> &str {
        self.0.name()
    }

    pub(super) fn file(&self, name: &str) -> Result<String> {
        let bytes = self.0["data"][name].as_str().and_then(|text| BASE64.decode(text.as_bytes()).ok());
        let text = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
        text.with_context(|| format!("the Secret {} has no text file {name}", self.name()))
    }

    pub(super) fn set_file(&mut self, name: &str, content: &str) {
        self.0["data"][name] = BASE64.encode(content.as_bytes()).into();
    }

    pub(super) fn annotate(&mut self, key: &str, value: &str) {
        self.0["metadata"]["annotations"][key] = value.into();
    }

    pub(super) fn rotation(&self) -> u32 {
        self.0.annotation(ROTATION).parse().unwrap_or(0)
    }

    pub(super) fn set_rotation(&mut self, counter: u32) {
        self.annotate(ROTATION, &counter.to_string());
    }

    pub(super) fn authority(&self) -> Result<Authority> {
        Authority::parse(&self.file(BUNDLE_FILE)?, &self.file(KEY_FILE)?, self.file(NEXT_KEY_FILE).ok().as_deref())
            .with_context(|| format!("cannot use the Secret {}", self.name()))
    }

    pub(super) fn set_authority(&mut self, authority: &Authority) {
        for (name, content) in authority.files() {
            if let Some(content) = content {
                self.set_file(name, &content);
            } else if let Some(data) = self.0["data"].as_object_mut() {
                data.remove(name);
            }
        }
    }

    pub(super) fn set_identity(&mut self, identity: &Identity, names: &[String], now_s: u64) {
        self.set_file("tls.crt", &identity.certificate);
        self.set_file("tls.key", &identity.key);
        self.annotate(ISSUED, &fingerprint(&identity.certificate));
        self.annotate(NAMES, &names.join(","));
        self.annotate(EXPIRES, &(now_s + CERTIFICATE_LIFETIME_S).to_string());
    }

    /// Returns whether a Job issued the certificate.
    pub(super) fn is_managed(&self) -> bool {
        self.file("tls.crt").is_ok_and(|certificate| fingerprint(&certificate) == self.0.annotation(ISSUED))
    }

    pub(super) fn needs_renewal(&self, names: &[String], now_s: u64) -> bool {
        let expires_s = self.0.annotation(EXPIRES).parse().unwrap_or(0);
        now_s + RENEW_BEFORE_S >= expires_s || self.0.annotation(NAMES) != names.join(",")
    }
}

fn fingerprint(certificate: &str) -> String {
    HEXLOWER.encode(digest(&SHA256, certificate.as_bytes()).as_ref())
}
