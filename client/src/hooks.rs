//! Calls for webhooks and slash commands.

use std::fmt;

use data_encoding::{BASE64, HEXLOWER};
use hansard_proto::v1::{
    CreateHookRequest, CreateHookResponse, Hook, HookKind, ListHooksRequest, ListHooksResponse, ResumeHookRequest,
    ResumeHookResponse, RevokeHookRequest, RevokeHookResponse, RotateHookRequest, RotateHookResponse,
};
use prost::bytes::Bytes;
use sha2::{Digest, Sha256};

use crate::{Client, ClientError, rng, rooms::required};

/// The secret of a webhook. No call returns it, so the caller must keep it.
///
/// To retry a call whose outcome is unknown, use the same secret and the same request id.
#[derive(Clone)]
pub struct HookSecret([u8; 32]);

impl HookSecret {
    /// Generates a random secret.
    pub fn generate() -> Self {
        Self(rng::random())
    }

    /// Reads the output of [`Self::signing_secret`], so that several webhooks of one receiver can share a secret.
    pub fn from_signing_secret(text: &str) -> Option<Self> {
        BASE64.decode(text.strip_prefix("whsec_")?.as_bytes()).ok()?.try_into().ok().map(Self)
    }

    /// Returns the path of the incoming webhook with this secret. Append it to the web client's address.
    pub fn path(&self, hook: &Hook) -> String {
        format!("/hooks/{}{}", hook.room, HEXLOWER.encode(&self.0))
    }

    /// Returns the secret of an outgoing webhook or a slash command, as the Standard Webhooks libraries expect it.
    pub fn signing_secret(&self) -> String {
        format!("whsec_{}", BASE64.encode(&self.0))
    }

    /// Returns a request's `secret_hash` and `signing_secret`. The server never sees an incoming webhook's secret.
    fn request_fields(&self, kind: HookKind) -> (Bytes, Bytes) {
        match kind {
            HookKind::Incoming => (Sha256::digest(self.0).to_vec().into(), Bytes::new()),
            _ => (Bytes::new(), self.0.to_vec().into()),
        }
    }
}

impl fmt::Debug for HookSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HookSecret(..)")
    }
}

impl Client {
    /// For room owners: creates a webhook or slash command, and its bot. The request id and the secret's fields are
    /// filled in automatically.
    pub async fn create_hook(&self, hook: CreateHookRequest, secret: &HookSecret) -> Result<Hook, ClientError> {
        let (secret_hash, signing_secret) = secret.request_fields(hook.kind());
        let request_id = self.request_id().to_string();
        let request = CreateHookRequest { request_id, secret_hash, signing_secret, ..hook };
        let response: CreateHookResponse =
            self.call("hansard.v1.HookService/CreateHook", &request, Some(&request.request_id)).await?;
        required(response.hook, "hook")
    }

    /// Lists a room's webhooks and slash commands, oldest first. Only owners see the delivery state.
    pub async fn hooks(&self, room: &str) -> Result<Vec<Hook>, ClientError> {
        let request = ListHooksRequest { room: room.to_owned() };
        let response: ListHooksResponse = self.call("hansard.v1.HookService/ListHooks", &request, None).await?;
        Ok(response.hooks)
    }

    /// For room owners: replaces a webhook's secret, and returns the event's seq. The old secret stops working at once.
    pub async fn rotate_hook(&self, hook: &Hook, secret: &HookSecret) -> Result<u64, ClientError> {
        let (secret_hash, signing_secret) = secret.request_fields(hook.kind());
        let request = RotateHookRequest {
            request_id: self.request_id().to_string(),
            room: hook.room.clone(),
            hook: hook.id.clone(),
            secret_hash,
            signing_secret,
        };
        let response: RotateHookResponse =
            self.call("hansard.v1.HookService/RotateHook", &request, Some(&request.request_id)).await?;
        Ok(response.seq)
    }

    /// For room owners: retries a paused or failing webhook now, and returns the event's seq. With `skip`, the messages
    /// that are not delivered yet are never delivered.
    pub async fn resume_hook(&self, room: &str, hook: &str, skip: bool) -> Result<u64, ClientError> {
        let request_id = self.request_id().to_string();
        let request = ResumeHookRequest { request_id, room: room.to_owned(), hook: hook.to_owned(), skip };
        let response: ResumeHookResponse =
            self.call("hansard.v1.HookService/ResumeHook", &request, Some(&request.request_id)).await?;
        Ok(response.seq)
    }

    /// For room owners: deletes a webhook and removes its bot from the room. Returns the event's seq.
    pub async fn revoke_hook(&self, room: &str, hook: &str) -> Result<u64, ClientError> {
        let request_id = self.request_id().to_string();
        let request = RevokeHookRequest { request_id, room: room.to_owned(), hook: hook.to_owned() };
        let response: RevokeHookResponse =
            self.call("hansard.v1.HookService/RevokeHook", &request, Some(&request.request_id)).await?;
        Ok(response.seq)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn incoming_secret_is_sent_only_as_a_hash() {
        let secret = HookSecret([0xab; 32]);
        let (hash, signing) = secret.request_fields(HookKind::Incoming);
        assert_eq!((hash.to_vec(), signing.len()), (Sha256::digest([0xab_u8; 32]).to_vec(), 0));
        let hook = Hook { room: "1".repeat(32), ..Hook::default() };
        assert_eq!(secret.path(&hook), format!("/hooks/{}{}", hook.room, "ab".repeat(32)));
        assert_eq!(format!("{secret:?}"), "HookSecret(..)");
    }
}
