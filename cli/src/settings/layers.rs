//! Merges the settings file, the environment and the flags. A renamed setting is accepted under either name.

use std::path::Path;

use anyhow::{Result, bail};
use hansard_runtime::config::{self, Key};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::table::Table;

/// Environment variables that belong to other commands, and so are not reported as unknown settings.
const OTHER_COMMANDS_VARS: [&str; 12] = [
    "cluster_key",
    "config",
    "router",
    "url",
    "token",
    "token_file",
    "ca",
    "output",
    "gen",
    "files",
    "site_files",
    "history_stores",
];

/// Merges the layers. Flags override the environment, which overrides the file, even if they use different names for a
/// renamed setting.
pub(super) fn merge<T: Table + DeserializeOwned>(
    file: Option<&Path>,
    environment: impl Iterator<Item = (String, String)>,
    flags: &impl Serialize,
) -> Result<T> {
    let mut merged = read::<T>(file, std::iter::empty())?;
    merged.extend(read::<T>(None, environment)?);
    if let Value::Object(flags) = serde_json::to_value(flags)? {
        merged.extend(flags);
    }
    Ok(config::load(&T::keys(), None, std::iter::empty(), &[], &merged)?)
}

/// Reads one layer, and returns its values keyed by the settings' original names.
fn read<T: Table>(
    file: Option<&Path>,
    environment: impl Iterator<Item = (String, String)>,
) -> Result<Map<String, Value>> {
    let mut keys = T::keys();
    keys.extend(T::SETTINGS.iter().filter_map(|setting| Some(Key::new(T::new_name(setting)?, setting.key.kind))));
    let mut layer: Map<String, Value> = config::load(&keys, file, environment, &OTHER_COMMANDS_VARS, &Map::new())?;
    for &(new, old) in T::RENAMED {
        if let Some(value) = layer.remove(new)
            && layer.insert(old.to_owned(), value).is_some()
        {
            let place = file.map_or_else(|| "the environment".to_owned(), |file| file.display().to_string());
            bail!("{place} sets both {new} and its former name {old}; remove one of them");
        }
    }
    Ok(layer)
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command, FromArgMatches};

    use super::*;
    use crate::settings::digest::DigestSettings;
    use crate::settings::router::RouterSettings;
    use crate::settings::table::Flags;
    use crate::settings::worker::WorkerSettings;

    /// Sets the named settings to 1 in the file, 2 in the environment and 3 by flag, and returns the result as JSON.
    fn load<T: Table + DeserializeOwned + Serialize>(file: &[&str], env: &[&str], flags: &[&str]) -> Result<Value> {
        let toml = tempfile::NamedTempFile::new()?;
        std::fs::write(toml.path(), file.iter().map(|name| format!("{name} = 1")).collect::<Vec<_>>().join("\n"))?;
        let env = env.iter().map(|name| (format!("HANSARD_{}", name.to_uppercase()), "2".to_owned()));
        let command = Flags::<T>::augment_args(Command::new("test").no_binary_name(true));
        let matches =
            command.try_get_matches_from(flags.iter().map(|name| format!("--{}=3", name.replace('_', "-"))))?;
        let settings: T = merge(Some(toml.path()), env, &Flags::<T>::from_arg_matches(&matches)?)?;
        Ok(serde_json::to_value(settings)?)
    }

    /// The backup worker and its drill share one environment file.
    #[test]
    fn worker_accepts_the_history_stores_in_its_environment() {
        load::<WorkerSettings>(&[], &["history_stores"], &[]).unwrap();
    }

    fn check_rename<T: Table + DeserializeOwned + Serialize>(new: &str, old: &str) {
        for (winner, overridden) in [(new, old), (old, new)] {
            assert_eq!(load::<T>(&[winner], &[], &[]).unwrap()[old], 1);
            assert_eq!(load::<T>(&[overridden], &[winner], &[]).unwrap()[old], 2);
            assert_eq!(load::<T>(&[overridden], &[overridden], &[winner]).unwrap()[old], 3);
        }
        assert!(load::<T>(&[new], &[], &[]).unwrap().get(new).is_none(), "output keeps the old key");
        assert!(load::<T>(&[new, old], &[], &[]).unwrap_err().to_string().contains("sets both"));
        assert!(load::<T>(&[], &[new, old], &[]).unwrap_err().to_string().contains("sets both"));
        let help = Flags::<T>::augment_args(Command::new("test")).render_long_help().to_string();
        assert!(help.contains(&new.replace('_', "-")) && !help.contains(&old.replace('_', "-")), "{help}");
    }

    #[test]
    fn renamed_settings_accept_both_names_in_every_layer() {
        check_rename::<DigestSettings>("poll_seconds", "look_seconds");
        check_rename::<RouterSettings>("ldap_sync_seconds", "ldap_look_seconds");
        check_rename::<RouterSettings>("ldap_max_deprovisioned", "ldap_most_leavers");
    }

    #[test]
    fn nested_tables_are_merged_and_unknown_keys_are_refused() {
        assert_eq!(load::<RouterSettings>(&["rates.sessions"], &[], &[]).unwrap()["rates"]["sessions"], 1);
        assert!(load::<RouterSettings>(&["poll_seconds"], &[], &[]).is_err());
    }
}
