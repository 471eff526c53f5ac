//! Helpers that sign a browser in and out at an isolated office.

use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, CredentialKind, id_of_hash};
use hansard_domain::{CredentialId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call},
    rpc::Status,
    status,
};
use hansard_runtime::Clock;

use super::{Fixture, LEASE_S, until};
use crate::router::{principal, random_bytes};

impl Fixture {
    /// Sends an account change to the leader of the office's shard, and retries until that leader handles it on behalf
    /// of `meta`.
    async fn change_in_office(&self, action: AccountAction) -> Result<(), Status> {
        let (request_id, kind) = (random_bytes().to_vec().into(), action.kind().number().into());
        let call = Call::ChangeMeta(wire::ChangeMeta { request_id, kind, content: action.content() });
        until("the office serves calls for meta", async || {
            let link = self.router.link(&self.router.leader(self.shard).await?.address).await?;
            match link.call(ShardId::META, 0, principal(self.officer), call.clone()).await {
                Err(error) if error.message.contains("sign-in is unavailable because this office") => Some(Err(error)),
                Err(error) if status::is_unknown_outcome(&error) => None,
                response => Some(response.map(drop)),
            }
        })
        .await
    }

    pub(super) async fn sign_in(&self) -> Result<CredentialId, Status> {
        let hash: [u8; 32] = [random_bytes(), random_bytes()].concat().try_into().unwrap();
        let (id, mut attributes) = (id_of_hash(&hash), Attributes::default().with(Attribute::SecretHash, hash));
        attributes.set_number(Attribute::ExpiresS, Some(self.clock.now_us() / 1_000_000 + 2 * LEASE_S));
        let (kind, person, data) = (CredentialKind::Browser, self.officer, Default::default());
        self.change_in_office(AccountAction::MakeCredential { id, kind, person, attributes, data }).await.map(|()| id)
    }

    pub(super) async fn sign_out(&self, session: CredentialId) {
        self.change_in_office(AccountAction::EndCredential(session)).await.expect("sign-out works for the whole lease");
    }
}
