//! The settings of nodes, routers and workers. Each program has a table of settings, whose values come from a file, the
//! environment and the flags.
//!
//! The scripts in `deploy/` find a program's table by its source file name, and parse its lines. They add the common
//! settings from the macros in `worker.rs`.

pub(crate) mod digest;
mod layers;
#[cfg(test)]
mod manual;
pub(crate) mod node;
mod part;
pub(crate) mod push;
pub(crate) mod router;
pub(crate) mod scan;
pub(crate) mod search;
pub(crate) mod table;
pub(crate) mod webhooks;
pub(crate) mod worker;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use hansard_runtime::config::{Key, Kind};
use hansard_runtime::net::{Reach, TcpTransport, TlsPaths, Transport};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use self::table::{Flags, Table};
use crate::output::print;

/// Reads the file, then the environment, then the flags. A later source overrides an earlier source.
pub(crate) fn load<T: Table + DeserializeOwned>(file: Option<&Path>, flags: &Flags<T>) -> Result<T> {
    layers::merge(file, std::env::vars(), flags).context("bad configuration")
}

/// Reads only a file. This is for a worker hosted by a node, because the environment and the flags belong to the node.
pub(crate) fn load_file<T: Table + DeserializeOwned>(file: &Path) -> Result<T> {
    layers::merge(Some(file), std::iter::empty(), &serde_json::Map::new()).context("bad configuration")
}

/// Prints the effective settings as TOML, without secrets.
pub(crate) fn show<T: Table + Serialize>(settings: &T) -> Result<()> {
    print::line(&format!("# These settings are valid.\n{}", toml_lines(&T::keys(), settings)?.join("\n")))
}

/// Formats the effective settings as one line without secrets, for the startup log.
pub(crate) fn log_line<T: Table + Serialize>(settings: &T) -> Result<String> {
    Ok(join_lines(&toml_lines(&T::keys(), settings)?))
}

fn join_lines(lines: &[String]) -> String {
    lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join("; ")
}

fn toml_lines(keys: &[Key], settings: &impl Serialize) -> Result<Vec<String>> {
    let settings = serde_json::to_value(settings)?;
    let (mut lines, mut tables) = (Vec::new(), Vec::new());
    for key in keys {
        match &settings[key.name] {
            Value::Null => {}
            Value::String(secret) if key.kind == Kind::Secret => {
                if !secret.is_empty() {
                    lines.push(format!("# {} is set.", key.name));
                }
            }
            Value::Object(table) => {
                tables.push(format!("\n[{}]", key.name));
                tables.extend(table.iter().map(|(name, value)| format!("{name} = {value}")));
            }
            // JSON numbers, strings and arrays of them are also valid TOML.
            Value::String(text) => lines.push(format!("{} = {}", key.name, Value::from(without_password(text)))),
            value => lines.push(format!("{} = {value}", key.name)),
        }
    }
    lines.extend(tables);
    Ok(lines)
}

/// Removes the user name and password from a URL. Returns any other text unchanged.
fn without_password(text: &str) -> String {
    let Some((scheme, rest)) = text.split_once("://") else { return text.to_owned() };
    let authority = rest.split('/').next().unwrap_or_default();
    match authority.rfind('@') {
        Some(at) => format!("{scheme}://{}", &rest[at + 1..]),
        None => text.to_owned(),
    }
}

/// Builds a mutual TLS identity from its three settings. Returns `None` if none is set, and fails if only some are.
pub(crate) fn mutual_tls(
    cert: &Option<PathBuf>,
    key: &Option<PathBuf>,
    ca: &Option<PathBuf>,
) -> Result<Option<TlsPaths>> {
    match (cert, key, ca) {
        (None, None, None) => Ok(None),
        (Some(cert), Some(key), Some(ca)) => Ok(Some(TlsPaths::mutual(cert, key, ca))),
        _ => bail!(
            "bad configuration: set all of tls_cert, tls_key and tls_ca (--tls-cert, --tls-key, --tls-ca), or none \
             of them"
        ),
    }
}

/// Creates a TCP transport that applies the address overrides in the `reach` setting.
pub(crate) fn transport(reach: &[String]) -> Result<Arc<dyn Transport>> {
    Ok(Arc::new(Reach::new(Arc::new(TcpTransport), reach).context("bad configuration")?))
}

/// Returns this process's name, and stores it in `given`. The default is the host name, which in Kubernetes is the
/// pod's name.
pub(crate) fn own_name(given: &mut Option<String>) -> Result<String> {
    let own = given
        .take()
        .or_else(|| std::env::var("HOSTNAME").ok())
        .or_else(|| Some(hansard_os::host_name()))
        .filter(|name| !name.is_empty());
    given.clone_from(&own);
    own.context("bad configuration: cannot determine the host name; set a name with --name")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    // Promise faults-are-visible.
    #[test]
    fn secrets_are_omitted_from_printed_and_logged_settings() {
        let keys = [
            Key::new("site", Kind::Text),
            Key::new("password", Kind::Secret),
            Key::new("collector", Kind::Text),
            Key::new("rates", Kind::Table),
        ];
        let settings =
            json!({"site": "a@b", "password": "s3", "collector": "https://me:s3@host:1/x@y", "rates": {"sends": 5}});
        let line = join_lines(&toml_lines(&keys, &settings).unwrap());
        assert_eq!(line, r#"site = "a@b"; # password is set.; collector = "https://host:1/x@y"; [rates]; sends = 5"#);
    }
}
