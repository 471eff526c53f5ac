//! A client for the few calls that the Jobs make, in their own namespace and as their pod's ServiceAccount.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use hansard_egress::{Access, Client, Limits};
use http::{Method, Request, StatusCode, header};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::progress::{Progress, STEP_TIMEOUT};

const ACCOUNT_FOLDER: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// The size limit allows a list of a few thousand pods.
const LIMITS: Limits =
    Limits { timeout: Duration::from_secs(30), max_body_bytes: 32 << 20, max_idle_time: Duration::from_secs(30) };

/// How long a request is repeated while the API server is unavailable, as during its own upgrade.
const RETRY_TIMEOUT: Duration = Duration::from_secs(120);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// A kind of object: the path of its API group, and its plural name.
#[derive(Clone, Copy)]
pub(crate) struct Kind(&'static str, &'static str);

pub(crate) const CLAIMS: Kind = Kind("api/v1", "persistentvolumeclaims");
pub(crate) const CONFIG_MAPS: Kind = Kind("api/v1", "configmaps");
pub(crate) const JOBS: Kind = Kind("apis/batch/v1", "jobs");
pub(crate) const PODS: Kind = Kind("api/v1", "pods");
pub(crate) const SECRETS: Kind = Kind("api/v1", "secrets");
pub(crate) const STATEFUL_SETS: Kind = Kind("apis/apps/v1", "statefulsets");

/// Reads the fields that all objects share. A missing text is empty.
pub(crate) trait Object {
    fn text(&self, pointer: &str) -> &str;

    /// Returns the status condition of this type, if it is true.
    fn condition(&self, kind: &str) -> Option<&Value>;

    fn annotation(&self, key: &str) -> &str;

    fn name(&self) -> &str {
        self.text("/metadata/name")
    }

    fn uid(&self) -> &str {
        self.text("/metadata/uid")
    }

    fn component(&self) -> &str {
        self.text("/metadata/labels/app.kubernetes.io~1component")
    }

    fn is_terminating(&self) -> bool {
        !self.text("/metadata/deletionTimestamp").is_empty()
    }
}

impl Object for Value {
    fn text(&self, pointer: &str) -> &str {
        self.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
    }

    fn condition(&self, kind: &str) -> Option<&Value> {
        self["status"]["conditions"].as_array()?.iter().find(|each| each["type"] == kind && each["status"] == "True")
    }

    fn annotation(&self, key: &str) -> &str {
        self["metadata"]["annotations"][key].as_str().unwrap_or_default()
    }
}

pub(crate) struct Api {
    client: Client,
    server: String,
    pub(crate) namespace: String,
}

impl Api {
    pub(crate) fn in_cluster() -> Result<Self> {
        let variable = |name: &str| {
            std::env::var(name)
                .with_context(|| format!("{name} is not set: only the Helm chart's Jobs run this command"))
        };
        let (host, port) = (variable("KUBERNETES_SERVICE_HOST")?, variable("KUBERNETES_SERVICE_PORT")?);
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        let namespace = account_file("namespace")?;
        let client = Client::new(Some(&Path::new(ACCOUNT_FOLDER).join("ca.crt")), "")?;
        Ok(Self { client, server: format!("https://{host}:{port}"), namespace })
    }

    pub(crate) async fn get(&self, kind: Kind, name: &str) -> Result<Option<Value>> {
        self.call(Method::GET, kind, &format!("/{name}"), None, &[StatusCode::NOT_FOUND]).await
    }

    /// Lists Hansard's objects, ordered by name.
    pub(crate) async fn list(&self, kind: Kind) -> Result<Vec<Value>> {
        let query = "?labelSelector=app.kubernetes.io%2Fname%3Dhansard";
        let list = self.call(Method::GET, kind, query, None, &[]).await?.unwrap_or_default();
        list["items"].as_array().cloned().with_context(|| format!("the API server sent no list of {}", kind.1))
    }

    /// Creates a new object, or updates one that was read from the API. Fails if another writer was faster.
    pub(crate) async fn save(&self, kind: Kind, object: &Value) -> Result<Value> {
        let (method, path) = match object.text("/metadata/resourceVersion") {
            "" => (Method::POST, String::new()),
            _ => (Method::PUT, format!("/{}", object.name())),
        };
        Ok(self.call(method, kind, &path, Some(object), &[]).await?.unwrap_or_default())
    }

    pub(crate) async fn patch(&self, kind: Kind, name: &str, patch: &Value) -> Result<()> {
        self.call(Method::PATCH, kind, &format!("/{name}"), Some(patch), &[]).await.map(drop)
    }

    /// Deletes exactly this object, and waits until it is gone. `propagation` decides what happens to its pods.
    pub(crate) async fn delete(&self, kind: Kind, object: &Value, propagation: &str) -> Result<()> {
        let options = json!({"propagationPolicy": propagation, "preconditions": {"uid": object.uid()}});
        let (name, gone) = (object.name(), [StatusCode::NOT_FOUND, StatusCode::CONFLICT]);
        self.call(Method::DELETE, kind, &format!("/{name}"), Some(&options), &gone).await?;
        let mut progress = Progress::new(STEP_TIMEOUT);
        while self.get(kind, name).await?.is_some_and(|current| current.uid() == object.uid()) {
            progress.wait_for(&format!("the deletion of {name}")).await?;
        }
        Ok(())
    }

    /// Returns false if the pod is already gone, or if its disruption budget does not allow the eviction yet.
    pub(crate) async fn evict(&self, pod: &Value) -> Result<bool> {
        let eviction = json!({
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod.name()},
            "deleteOptions": {"preconditions": {"uid": pod.uid()}},
        });
        let refusals = [StatusCode::TOO_MANY_REQUESTS, StatusCode::NOT_FOUND, StatusCode::CONFLICT];
        let path = format!("/{}/eviction", pod.name());
        Ok(self.call(Method::POST, PODS, &path, Some(&eviction), &refusals).await?.is_some())
    }

    /// Returns `None` for a status in `expected`.
    async fn call(
        &self,
        method: Method,
        Kind(group, plural): Kind,
        path: &str,
        body: Option<&Value>,
        expected: &[StatusCode],
    ) -> Result<Option<Value>> {
        let url = format!("{}/{group}/namespaces/{}/{plural}{path}", self.server, self.namespace);
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            let (error, is_temporary) = match self.send(&method, &url, body).await {
                Ok((status, reply)) if status.is_success() => return Ok(Some(reply)),
                Ok((status, _)) if expected.contains(&status) => return Ok(None),
                Ok((status, reply)) => (
                    format!("{status}: {}", reply.text("/message")),
                    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS,
                ),
                Err(error) => (format!("{error:#}; if a NetworkPolicy blocks this, add a rule to `jobs.egress`"), true),
            };
            if !is_temporary || Instant::now() >= deadline {
                bail!("{method} {url} failed: {error}");
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    async fn send(&self, method: &Method, url: &str, body: Option<&Value>) -> Result<(StatusCode, Value)> {
        let content_type = if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
        let request = Request::builder()
            .method(method)
            .uri(url)
            // The kubelet renews the token, so it is read for each request.
            .header(header::AUTHORIZATION, format!("Bearer {}", account_file("token")?))
            .header(header::USER_AGENT, "hansard")
            .header(header::CONTENT_TYPE, content_type)
            .body(body.map_or_else(Bytes::new, |body| body.to_string().into()))?;
        let response = self.client.send(request, &Access::Any, LIMITS).await?;
        let body = response.body.context("the response is incomplete or too large")?;
        // A proxy may describe an error in another format.
        let reply = serde_json::from_slice(&body);
        Ok((response.status, if response.status.is_success() { reply? } else { reply.unwrap_or_default() }))
    }
}

fn account_file(name: &str) -> Result<String> {
    let path = Path::new(ACCOUNT_FOLDER).join(name);
    let text = std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(text.trim().to_owned())
}
