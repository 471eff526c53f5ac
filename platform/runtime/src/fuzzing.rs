//! Exposes this crate's private text parsers to `tests/fuzz`. It is not part of the library's interface.

use std::path::Path;

use toml::Table;

use crate::config::{ConfigError, Key, merge_environment, merge_file};
use crate::telemetry::propagation;

/// Parses a configuration file, and returns the keys that it sets.
pub fn config_file(keys: &[Key], text: &str) -> Result<Vec<String>, ConfigError> {
    let mut merged = Table::new();
    merge_file(&mut merged, keys, Path::new("hansard.toml"), text)?;
    Ok(merged.keys().cloned().collect())
}

/// Parses environment variables, and returns the keys that they set.
pub fn config_environment(
    keys: &[Key],
    variables: impl Iterator<Item = (String, String)>,
) -> Result<Vec<String>, ConfigError> {
    let mut merged = Table::new();
    merge_environment(&mut merged, keys, variables, &[])?;
    Ok(merged.keys().cloned().collect())
}

/// Parses and re-encodes a `traceparent` header. Returns `None` if it is invalid.
pub fn traceparent(text: &str) -> Option<String> {
    propagation::parse(text).map(|context| propagation::write(&context))
}
