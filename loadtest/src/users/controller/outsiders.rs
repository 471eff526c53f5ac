//! Lets people from outside in, as operators would: by a rule book, and by the zone of each one's account.

use anyhow::{Context, Result};
use hansard_client::{
    Client, ClientError,
    v1::{Person, Zone},
};

use crate::users::{
    plan::Plan,
    protocol::{Access, TOKEN_LIFE},
};

/// Zones need a rule book. This one asks for no approvals, which nobody would be there to give.
const RULE_BOOK: &str = "outside_talks_to = [\"everybody\"]\n";

/// The operator of the trunk's token.
pub(super) struct Operator(Client);

async fn connect(plan: &Plan, access: &Access, token: String) -> Result<Client, ClientError> {
    Client::connect(access.config(0..access.routers.len(), token, plan.scenario.pace.patience.duration())).await
}

impl Operator {
    /// Puts a rule book up, unless the cluster has one. `None` if the scenario has nobody from outside.
    pub(super) async fn prepare(plan: &Plan, access: &Access) -> Result<Option<Self>> {
        if plan.scenario.outside_share() == 0.0 {
            return Ok(None);
        }
        let first = connect(plan, access, access.trunk_token.clone()).await?;
        if first.policy(0).await?.version == 0 {
            let token = access.issuer()?.operator_token("load-operator", "Load operator", TOKEN_LIFE);
            let second = connect(plan, access, token).await?;
            let confirmed = second.confirm_act(&first.propose_policy(RULE_BOOK).await?.id).await;
            confirmed.with_context(|| {
                format!("people from outside need a rule book; put one up, with the line {}", RULE_BOOK.trim_end())
            })?;
        }
        Ok(Some(Self(first)))
    }

    pub(super) async fn move_outside(&self, person: &Person) -> Result<(), ClientError> {
        if person.zone() != Zone::Outside {
            self.0.set_person_zone(&person.id, Zone::Outside).await?;
        }
        Ok(())
    }
}

/// Has somebody from outside try each router that is known to stand inside. Returns the name of one that lets them in.
pub(super) async fn find_open_router(plan: &Plan, access: &Access) -> Result<Option<String>> {
    // Only those who were invited somewhere have got their zone.
    let has_zone = |person: &u32| plan.is_outsider(*person) && plan.rooms.of(*person).next().is_some();
    let Some(person) = (0..plan.scenario.people()).find(has_zone) else { return Ok(None) };
    let token = access.issuer()?.token(&plan.account(person), "", TOKEN_LIFE);
    for (index, router) in access.routers.iter().enumerate().filter(|(_, router)| router.in_dmz == Some(false)) {
        let config = access.config(std::iter::once(index), token.clone(), plan.scenario.pace.patience.duration());
        match Client::connect(config).await {
            Ok(_) => return Ok(Some(router.name.clone())),
            Err(ClientError::Refused(_)) => {}
            Err(error) => return Err(error).context("can't try whether people from outside are kept out"),
        }
    }
    Ok(None)
}
