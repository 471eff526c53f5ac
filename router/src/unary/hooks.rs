//! `HookService`. A webhook is a bot, the bot's membership and a row in the room's shard. Each is created by its own
//! idempotent step, so a retry resumes where the first attempt stopped.

use bytes::Bytes;
use hansard_domain::{Action, Content, Kind, PersonId, Refusal, RequestId, Role, RoomId};
use hansard_proto::cluster::v1::CheckHook;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::convert::{self, ConvertError, bytes};
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, unexpected_response};
use hansard_router_base::requests::proposal::Proposal;

use super::changes::change;
use super::{Cx, Serve, rooms};

impl Serve for v1::CreateHookRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, room) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        fields::name(&self.name)?;
        let (new, secret) = convert::new_hook(&self).map_err(invalid)?;
        let content = new.content().encode();

        // Check first, so that the usual refusals leave no bot behind.
        let check = CheckHook { room: bytes(room), request_id: bytes(request), content: content.clone() };
        cx.call_node(Target::Room(room), Call::CheckHook(check)).await.map_err(level_too_low_if_unknown)?;
        // The bot is derived from the request id, which must therefore not be reused for another room.
        rooms::claim(cx, request, Kind::HookAdded.number().into(), Content::text(room.to_string()), "", None).await?;
        let create_bot = v1::CreateBotRequest { request_id: self.request_id.clone(), name: self.name.clone() };
        let bot = Box::pin(create_bot.serve(cx)).await?.person.ok_or_else(unexpected_response)?;
        let person = fields::person("bot", &bot.id)?;
        match cx.commit(step(request, b"invite", room, Action::Invite { room, person, role: Role::Member })).await {
            Ok(_) => cx.edge.notify_own_sessions(person, None, OwnUpdate::Added { room }),
            Err(fault) if fault.has_reason(Refusal::AlreadyMember.reason()) => {}
            Err(fault) => return Err(fault),
        }

        let action = Action::AddHook { room, person, secret, allow_mentions: self.allow_mentions };
        if let Err(fault) = cx.commit(Proposal { request, room, action, content }).await {
            if is_final(&fault) {
                remove_bot(cx, request, room, person).await?;
            }
            return Err(fault);
        }
        Ok(v1::CreateHookResponse { hook: Some(view(cx, room, person).await?), provisional: cx.is_provisional() })
    }
}

impl Serve for v1::RotateHookRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("hook", &self.hook)?;
        let secret = convert::hook_secret(&self.secret_hash, &self.signing_secret).map_err(invalid)?;
        let action = |room| Action::RotateHook { room, person, secret };
        let seq = commit(cx, change(&self.request_id, &self.room, action, Bytes::new())?).await?;
        Ok(v1::RotateHookResponse { seq, provisional: cx.is_provisional() })
    }
}

impl Serve for v1::ResumeHookRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("hook", &self.hook)?;
        let action = |room| Action::ResumeHook { room, person, skip: self.skip };
        let seq = commit(cx, change(&self.request_id, &self.room, action, Bytes::new())?).await?;
        Ok(v1::ResumeHookResponse { seq, provisional: cx.is_provisional() })
    }
}

impl Serve for v1::RevokeHookRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("hook", &self.hook)?;
        let revoke = change(&self.request_id, &self.room, |room| Action::RevokeHook { room, person }, Bytes::new())?;
        let (request, room) = (revoke.request, revoke.room);
        let seq = commit(cx, revoke).await?;
        remove_bot(cx, request, room, person).await?;
        Ok(v1::RevokeHookResponse { seq, provisional: cx.is_provisional() })
    }
}

async fn commit(cx: &Cx<'_>, proposal: Proposal) -> Result<u64, Fault> {
    let commit = cx.commit(proposal).await.map_err(level_too_low_if_unknown)?;
    Ok(commit.ok_or_else(unexpected_response)?.seq)
}

/// Removes a webhook's bot from the room. A final refusal is ignored: the bot may have been removed already.
async fn remove_bot(cx: &Cx<'_>, request: RequestId, room: RoomId, person: PersonId) -> Result<(), Fault> {
    match cx.commit(step(request, b"remove", room, Action::Remove { room, person })).await {
        Err(fault) if !is_final(&fault) => {
            let text = "the webhook's bot may still be a member of the room: retry with the same request id";
            Err(Fault::Node(status::unknown_outcome(text)))
        }
        _ => Ok(()),
    }
}

/// Reads a new webhook. A retry gets only its ids if it was revoked, or the caller has left, since the first attempt.
async fn view(cx: &Cx<'_>, room: RoomId, hook: PersonId) -> Result<v1::Hook, Fault> {
    let hooks = match cx.read(Target::Room(room), &v1::ListHooksRequest { room: room.to_string() }).await {
        Ok(list) => list.hooks,
        Err(fault) if is_final(&fault) => Vec::new(),
        Err(_) => {
            let text = "the webhook was created, but could not be read: retry with the same request id";
            return Err(Fault::Node(status::unknown_outcome(text)));
        }
    };
    let id = hook.to_string();
    let found = hooks.into_iter().find(|hook| hook.id == id);
    Ok(found.unwrap_or_else(|| v1::Hook { id, room: room.to_string(), ..Default::default() }))
}

/// Builds the proposal for one step. Its id keeps the request id's timestamp, so that later request ids sort after it.
fn step(request: RequestId, name: &[u8], room: RoomId, action: Action) -> Proposal {
    let mut id = *RequestId::from_parts(&[b"webhook step", name, request.as_bytes()]).as_bytes();
    id[..6].copy_from_slice(&request.as_bytes()[..6]);
    Proposal { request: RequestId::from_bytes(id), room, action, content: Bytes::new() }
}

fn is_final(fault: &Fault) -> bool {
    let (Fault::Router(why) | Fault::Node(why)) = fault;
    status::refusal_of(why).is_some_and(|refusal| refusal.is_final() && refusal != Refusal::RateLimited)
}

fn invalid(error: ConvertError) -> Fault {
    Fault::Router(error.into())
}

/// Nodes before 0.4 report anything about webhooks as invalid, because they cannot decode it.
pub(super) fn level_too_low_if_unknown(fault: Fault) -> Fault {
    match fault {
        Fault::Node(why) if status::has_reason(&why, reason::INVALID_ARGUMENT) => {
            Fault::Node(status::from_refusal(Refusal::LevelTooLow))
        }
        fault => fault,
    }
}
