//! Layered configuration: flags override the environment, which overrides a TOML file. Every key has a name in all
//! three layers. Unknown keys are rejected, because a misspelt setting would otherwise be silently ignored.
//!
//! The key `tls_cert` is `tls_cert = "…"` in the file, `HANSARD_TLS_CERT` in the environment and `--tls-cert` as a
//! flag. A [`Kind::Secret`] key `x` can also be given as `x_file`, the path of a file that holds the secret.

use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;
use toml::{Table, Value};

use crate::text;

pub const ENV_PREFIX: &str = "HANSARD_";

/// The type of a key, which determines how its environment variable is parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A string, used unchanged.
    Text,
    /// A decimal integer.
    Number,
    /// `true` or `false`.
    Flag,
    /// A comma-separated list of strings.
    List,
    /// A string that can also be read from the file named by the key with `_file` appended.
    Secret,
    /// A TOML table, which can be set only in the file.
    Table,
}

impl Kind {
    /// Returns whether a value from the file has this type.
    fn fits(self, value: &Value) -> bool {
        match self {
            Self::Text | Self::Secret => value.is_str(),
            Self::Number => value.is_integer(),
            Self::Flag => value.is_bool(),
            Self::List => value.as_array().is_some_and(|items| items.iter().all(Value::is_str)),
            Self::Table => value.is_table(),
        }
    }

    /// Describes how to write such a value in the file, for error messages.
    const fn syntax_hint(self) -> &'static str {
        match self {
            Self::Text | Self::Secret => "a quoted string",
            Self::Number => "a whole number without quotes",
            Self::Flag => "true or false without quotes",
            Self::List => "a list of strings, such as [\"a\", \"b\"]",
            Self::Table => "a TOML table, placed after all other keys",
        }
    }
}

/// A configuration key that a process accepts.
#[derive(Debug, Clone, Copy)]
pub struct Key {
    /// The name in the file, in snake case.
    pub name: &'static str,
    pub kind: Kind,
}

impl Key {
    pub const fn new(name: &'static str, kind: Kind) -> Self {
        Self { name, kind }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error("cannot read {path}: {reason}")]
    Read { path: PathBuf, reason: String },
    #[error("{path} is not a TOML file: {reason}")]
    Syntax {
        path: PathBuf,
        /// The parser's message, including the position.
        reason: String,
    },
    #[error("unknown key {key:?} in {place}{}", hint(.near))]
    Unknown {
        key: String,
        /// The file's path, or "the environment".
        place: String,
        /// The most similar known key, if there is a close match.
        near: Option<String>,
    },
    /// An environment variable's value cannot be parsed.
    #[error("invalid value {value:?} for {key} in the environment: expected {wanted}")]
    Value {
        /// The name of the variable.
        key: String,
        value: String,
        wanted: &'static str,
    },
    /// A value in the file has the wrong type.
    #[error("{key} has the wrong type in {path} ({found}): expected {wanted}")]
    Kind {
        key: String,
        path: PathBuf,
        /// The name of the value's TOML type. The value itself is omitted, because it may be a secret.
        found: &'static str,
        wanted: &'static str,
    },
    /// The merged layers do not deserialise into the configuration type.
    #[error("the configuration is incomplete: {0}")]
    Invalid(String),
}

fn hint(near: &Option<String>) -> String {
    near.as_ref().map(|near| format!("; did you mean {near:?}?")).unwrap_or_default()
}

/// Loads and merges the three layers.
///
/// `environment` is usually [`std::env::vars`]. `foreign` lists the variables (in lowercase, without the prefix) that
/// belong to other parts of the program. They are ignored unless they are also in `keys`, and so are the variables that
/// Kubernetes creates for a Service. `flags` must serialise to a map of only the flags that were given.
///
/// # Errors
/// The [`ConfigError`] names the key, where it was set, and how to fix it.
pub fn load<T: DeserializeOwned>(
    keys: &[Key],
    file: Option<&Path>,
    environment: impl Iterator<Item = (String, String)>,
    foreign: &[&str],
    flags: &impl Serialize,
) -> Result<T, ConfigError> {
    let mut merged = Table::new();
    if let Some(path) = file {
        let text =
            text::read(path).map_err(|error| ConfigError::Read { path: path.to_owned(), reason: error.to_string() })?;
        merge_file(&mut merged, keys, path, &text)?;
    }
    merge_environment(&mut merged, keys, environment, foreign)?;
    let flags = Table::try_from(flags).map_err(|error| ConfigError::Invalid(error.to_string()))?;
    merged.extend(flags);
    serde_path_to_error::deserialize(Value::Table(merged)).map_err(|error| {
        let (path, why) = (error.path().to_string(), error.inner().message());
        // The error for a missing top-level field has the path ".".
        ConfigError::Invalid(if path == "." { why.to_owned() } else { format!("{path}: {why}") })
    })
}

pub(crate) fn merge_file(merged: &mut Table, keys: &[Key], path: &Path, text: &str) -> Result<(), ConfigError> {
    let table: Table = toml::from_str(text)
        .map_err(|error| ConfigError::Syntax { path: path.to_owned(), reason: error.to_string() })?;
    for (name, value) in table {
        let key = find_key(keys, &name).ok_or_else(|| unknown(keys, &name, &path.display().to_string()))?;
        let value = if name == key.name { value } else { read_secret(&value)? };
        if !key.kind.fits(&value) {
            let (found, wanted) = (value.type_str(), key.kind.syntax_hint());
            return Err(ConfigError::Kind { key: name, path: path.to_owned(), found, wanted });
        }
        merged.insert(key.name.to_owned(), value);
    }
    Ok(())
}

pub(crate) fn merge_environment(
    merged: &mut Table,
    keys: &[Key],
    environment: impl Iterator<Item = (String, String)>,
    foreign: &[&str],
) -> Result<(), ConfigError> {
    for (variable, text) in environment {
        let Some(name) = variable.strip_prefix(ENV_PREFIX).map(str::to_ascii_lowercase) else {
            continue;
        };
        let key = match find_key(keys, &name) {
            Some(key) => key,
            None if foreign.contains(&name.as_str()) || is_service_link(&name) => continue,
            None => return Err(unknown(keys, &name, "the environment")),
        };
        let value =
            if name == key.name { parse(key.kind, &variable, &text)? } else { read_secret(&Value::String(text))? };
        merged.insert(key.name.to_owned(), value);
    }
    Ok(())
}

fn find_key<'a>(keys: &'a [Key], name: &str) -> Option<&'a Key> {
    keys.iter()
        .find(|key| key.name == name)
        .or_else(|| keys.iter().find(|key| key.kind == Kind::Secret && name.strip_suffix("_file") == Some(key.name)))
}

fn unknown(keys: &[Key], name: &str, place: &str) -> ConfigError {
    let near = keys.iter().map(|key| (distance(key.name, name), key.name)).min();
    let near = near.filter(|(distance, _)| *distance <= 3).map(|(_, name)| name.to_owned());
    ConfigError::Unknown { key: name.to_owned(), place: place.to_owned(), near }
}

fn read_secret(path: &Value) -> Result<Value, ConfigError> {
    let path = PathBuf::from(path.as_str().unwrap_or_default());
    let text = text::read(&path).map_err(|error| ConfigError::Read { path, reason: error.to_string() })?;
    Ok(Value::String(text.trim_end_matches(['\r', '\n']).to_owned()))
}

fn parse(kind: Kind, variable: &str, text: &str) -> Result<Value, ConfigError> {
    let invalid = |wanted| ConfigError::Value { key: variable.to_owned(), value: text.to_owned(), wanted };
    Ok(match kind {
        Kind::Text | Kind::Secret => Value::String(text.to_owned()),
        Kind::Number => Value::Integer(text.trim().parse().map_err(|_| invalid("a whole number"))?),
        Kind::Flag => Value::Boolean(text.trim().parse().map_err(|_| invalid("true or false"))?),
        Kind::List => {
            let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
            Value::Array(items.map(|item| Value::String(item.to_owned())).collect())
        }
        Kind::Table => return Err(invalid("a table, which can only be set in the --config file")),
    })
}

/// Returns whether `name` looks like a variable that Kubernetes sets in every pod, such as `HANSARD_NODE_SERVICE_HOST`
/// or `HANSARD_NODE_PORT_7000_TCP` for a Service named `hansard-node`.
fn is_service_link(name: &str) -> bool {
    name.ends_with("_service_host")
        || name.contains("_service_port")
        || name.ends_with("_port")
        || (name.contains("_port_") && (name.contains("_tcp") || name.contains("_udp")))
}

/// Returns the Levenshtein distance between two strings.
fn distance(a: &str, b: &str) -> usize {
    let b: Vec<char> = b.chars().collect();
    let mut row: Vec<usize> = (0..=b.len()).collect();
    for (i, from) in a.chars().enumerate() {
        let mut diagonal = row[0];
        row[0] = i + 1;
        for (j, to) in b.iter().enumerate() {
            let replaced = diagonal + usize::from(from != *to);
            diagonal = row[j + 1];
            row[j + 1] = replaced.min(diagonal + 1).min(row[j] + 1);
        }
    }
    row[b.len()]
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde::Deserialize;

    use super::*;

    const KEYS: [Key; 5] = [
        Key::new("listen", Kind::Text),
        Key::new("shards", Kind::Number),
        Key::new("plain", Kind::Flag),
        Key::new("seeds", Kind::List),
        Key::new("password", Kind::Secret),
    ];

    #[derive(Debug, Deserialize, PartialEq)]
    #[serde(deny_unknown_fields)]
    struct Config {
        listen: String,
        #[serde(default)]
        shards: u32,
        #[serde(default)]
        plain: bool,
        #[serde(default)]
        seeds: Vec<String>,
        #[serde(default)]
        password: String,
    }

    #[derive(Serialize, Default)]
    struct Flags {
        listen: Option<&'static str>,
        shards: Option<u32>,
    }

    fn read(file: &str, env: &[(&str, &str)], flags: &Flags) -> Result<Config, ConfigError> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("hansard.toml");
        fs::write(&path, file).unwrap();
        let env = env.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        // `seeds` is both foreign and a key, so it must still be read.
        load(&KEYS, Some(&path), env, &["token", "seeds"], flags)
    }

    #[test]
    fn flags_win_over_environment_over_file() {
        let file = "listen = 'file:1'\nshards = 1\nplain = true\n";
        let env = [("HANSARD_SHARDS", "2"), ("HANSARD_SEEDS", "a:1, b:2"), ("HOME", "/"), ("HANSARD_TOKEN", "t")];
        let flags = Flags { listen: Some("flag:1"), shards: None };
        let config = read(file, &env, &flags).unwrap();
        assert_eq!(config.listen, "flag:1");
        assert_eq!(config.shards, 2);
        assert!(config.plain);
        assert_eq!(config.seeds, ["a:1", "b:2"]);
    }

    #[test]
    fn unknown_keys_are_refused_with_a_hint() {
        let error = read("listne = 'x'", &[], &Flags::default()).unwrap_err().to_string();
        assert!(error.contains("\"listne\"") && error.contains("did you mean \"listen\""), "{error}");
        let error = read("", &[("HANSARD_SHADRS", "1")], &Flags::default()).unwrap_err().to_string();
        assert!(error.contains("the environment") && error.contains("\"shards\""), "{error}");
    }

    #[test]
    fn kubernetes_service_variables_are_ignored() {
        let env = [
            ("HANSARD_NODE_SERVICE_HOST", "10.0.0.1"),
            ("HANSARD_NODE_SERVICE_PORT_RPC", "7000"),
            ("HANSARD_NODE_PORT", "tcp://10.0.0.1:7000"),
            ("HANSARD_NODE_PORT_7000_TCP_ADDR", "10.0.0.1"),
        ];
        assert_eq!(read("listen = 'x'", &env, &Flags::default()).unwrap().listen, "x");
    }

    #[test]
    fn secrets_come_from_files() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("secret");
        fs::write(&path, "s3cret\n").unwrap();
        let path = path.to_str().unwrap();
        let by_env = read("listen = 'x'", &[("HANSARD_PASSWORD_FILE", path)], &Flags::default()).unwrap();
        assert_eq!(by_env.password, "s3cret");
        let by_file = read(&format!("listen = 'x'\npassword_file = '{path}'"), &[], &Flags::default()).unwrap();
        assert_eq!(by_file.password, "s3cret");
        let error = read("listen = 'x'\nlisten_file = 'y'", &[], &Flags::default()).unwrap_err();
        assert!(matches!(error, ConfigError::Unknown { .. }), "{error}");
    }

    #[test]
    fn invalid_value_errors_name_the_expected_format() {
        let error = read("listen = 'x'", &[("HANSARD_SHARDS", "many")], &Flags::default()).unwrap_err().to_string();
        assert!(error.contains("HANSARD_SHARDS") && error.contains("a whole number"), "{error}");
        let error = read("", &[], &Flags::default()).unwrap_err().to_string();
        assert!(error.contains("listen"), "{error}");
        for (file, key, wanted) in [
            ("listen = 'x'\nshards = '12'", "shards", "without quotes"),
            ("listen = 7400", "listen", "a quoted string"),
            ("listen = 'x'\nseeds = 'a:1'", "seeds", "a list"),
            ("listen = 'x'\nplain = 'yes'", "plain", "true or false"),
            ("listen = 'x'\nshards = -1", "shards", "-1"),
        ] {
            let error = read(file, &[], &Flags::default()).unwrap_err().to_string();
            assert!(error.contains(key) && error.contains(wanted), "{file}: {error}");
        }
        assert!(matches!(read("listen", &[], &Flags::default()), Err(ConfigError::Syntax { .. })));
    }
}
