//! Refuses values with which the existing nodes could not start, before Helm changes anything.

use anyhow::{Result, ensure};
use serde_json::Value;

use crate::api::Object;

/// Compares a StatefulSet of nodes with the zone that it would get, and with whether its nodes would lack a key.
pub(crate) fn check(set: &Value, zone: Option<&str>, is_unencrypted: bool) -> Result<()> {
    if let Some((old, new)) = setting(set, "HANSARD_SITE").zip(zone) {
        ensure!(
            old == new,
            "{} runs in the zone {old}, but these values name {new}: `zones` cannot change after the installation",
            set.name()
        );
    }
    ensure!(
        !is_unencrypted || setting(set, "HANSARD_CLUSTER_KEY").is_none(),
        "the nodes cannot read their encrypted data without the cluster key: keep `sealed: true`, or pass `--no-hooks` \
         to Helm if no node has ever started with the key"
    );
    Ok(())
}

fn setting<'a>(set: &'a Value, name: &str) -> Option<&'a str> {
    let variables = set.pointer("/spec/template/spec/containers/0/env")?.as_array()?;
    variables.iter().find(|variable| variable["name"] == name)?["value"].as_str()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn set_with(name: &str, value: &str) -> Value {
        json!({"spec": {"template": {"spec": {"containers": [{"env": [{"name": name, "value": value}]}]}}}})
    }

    #[test]
    fn zone_cannot_change() {
        let set = set_with("HANSARD_SITE", "zone-c");
        assert!(check(&set, Some("zone-c"), true).is_ok() && check(&set, None, true).is_ok());
        assert!(check(&set, Some("zone-x"), true).unwrap_err().to_string().contains("`zones`"));
    }

    #[test]
    fn encryption_cannot_be_turned_off() {
        let set = set_with("HANSARD_CLUSTER_KEY", "/etc/hansard/key/cluster.key");
        assert!(check(&set, None, false).is_ok());
        assert!(check(&set, None, true).unwrap_err().to_string().contains("`sealed: true`"));
    }
}
