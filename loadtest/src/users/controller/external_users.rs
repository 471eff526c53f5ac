//! Prepares a cluster for external users, who need an active policy and routers that confine them to the DMZ.

use anyhow::{Context, Result};
use hansard_client::{Client, ClientError};

use crate::users::{
    plan::Plan,
    protocol::{Access, TOKEN_LIFE},
};

/// Zones require a policy. This one requires no contact approvals, because the test has no approver.
const POLICY: &str = "outside_talks_to = [\"everybody\"]\n";

/// Activates a policy if the scenario needs one and the cluster has none. Returns whether a policy is active.
pub(super) async fn ensure_policy(plan: &Plan, access: &Access) -> Result<bool> {
    let timeout = plan.scenario.pace.patience.duration();
    let connect = async |token| Client::connect(access.config(0..access.routers.len(), token, timeout)).await;
    let first = connect(access.trunk_token.clone()).await?;
    let has_policy = first.policy(0).await?.version > 0;
    if has_policy || plan.scenario.outside_share() == 0.0 {
        return Ok(has_policy);
    }
    let second = connect(access.issuer()?.operator_token("load-operator", "Load operator", TOKEN_LIFE)).await?;
    second.confirm_act(&first.propose_policy(POLICY).await?.id).await?;
    Ok(true)
}

/// Tries to sign an external user in at each router known to be internal. Returns the name of a router that admits the
/// user.
pub(super) async fn find_open_router(plan: &Plan, access: &Access) -> Result<Option<String>> {
    // Only users who were invited to a room have had their zone set.
    let has_zone = |person: &u32| plan.is_external(*person) && plan.rooms.of(*person).next().is_some();
    let Some(person) = (0..plan.scenario.people()).find(has_zone) else { return Ok(None) };
    let token = access.issuer()?.token(&plan.account(person), "", TOKEN_LIFE);
    for (index, router) in access.routers.iter().enumerate().filter(|(_, router)| router.in_dmz == Some(false)) {
        let config = access.config(std::iter::once(index), token.clone(), plan.scenario.pace.patience.duration());
        match Client::connect(config).await {
            Ok(_) => return Ok(Some(router.name.clone())),
            Err(ClientError::Refused(_)) => {}
            Err(error) => return Err(error).context("cannot check that internal routers refuse external users"),
        }
    }
    Ok(None)
}
