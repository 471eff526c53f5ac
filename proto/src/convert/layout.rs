//! Converts survival reports, and changes to a shard's home or sites.

use hansard_domain::meta::ShardChange;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::placement::survival::{ShardSurvival, summary};

use super::ConvertError;
use super::shards::site;
use crate::v1::{self, shard_change::Change};

pub fn survival(shards: &[ShardSurvival]) -> v1::Survival {
    let convert = |shard: &ShardSurvival| v1::ShardSurvival {
        name: shard.name.clone(),
        node_loss: shard.node as i32,
        site_loss: shard.site() as i32,
        critical_sites: shard.sites.keys().cloned().collect(),
        degraded: shard.is_degraded,
    };
    v1::Survival { summary: summary(shards), shards: shards.iter().map(convert).collect() }
}

/// Converts a requested change to the action that a second operator approves.
///
/// # Errors
/// Fails if the shard or a site is invalid, or if nothing is requested.
pub fn shard_change_of(requested: &v1::ShardChange) -> Result<ApprovalAction, ConvertError> {
    let unnamed = |_| ConvertError::new("change.shard", "must be the number of a room shard, as in the cluster status");
    let ordinal = requested.shard.parse().map_err(unnamed)?;
    let change = match &requested.change {
        Some(Change::Home(name)) => ShardChange::Home(site("change.home", name)?),
        Some(Change::Spread(true)) => ShardChange::Spread,
        Some(Change::AddSite(name)) => ShardChange::AddSite(site("change.add_site", name)?),
        Some(Change::RemoveSite(name)) => ShardChange::RemoveSite(site("change.remove_site", name)?),
        Some(Change::Unconfine(true)) => ShardChange::Unconfine,
        _ => {
            return Err(ConvertError::new(
                "change",
                "must set `home`, `spread`, `add_site`, `remove_site` or `unconfine`",
            ));
        }
    };
    Ok(ApprovalAction::SetShard { ordinal, change })
}

pub(super) fn shard_change(action: ApprovalAction) -> Option<v1::ShardChange> {
    let ApprovalAction::SetShard { ordinal, change } = action else { return None };
    let change = match change {
        ShardChange::Home(site) => Change::Home(site.as_str().to_owned()),
        ShardChange::Spread => Change::Spread(true),
        ShardChange::AddSite(site) => Change::AddSite(site.as_str().to_owned()),
        ShardChange::RemoveSite(site) => Change::RemoveSite(site.as_str().to_owned()),
        ShardChange::Unconfine => Change::Unconfine(true),
    };
    Some(v1::ShardChange { shard: ordinal.to_string(), change: Some(change) })
}
