//! Finds the webhook that a URL belongs to, and checks a new webhook before its bot is created.

use std::{sync::Arc, time::Duration};

use hansard_domain::{
    Content, Refusal, RoomId,
    hook::ResponseToken,
    level::HOOKS,
    read::{self, hooks::Answered},
};
use hansard_proto::{
    cluster::v1::{self as wire, resolve_hook::Credential},
    convert::{bytes, id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;

use crate::{
    error::invalid,
    hooks::HookAccess,
    meta,
    rpc::{caller::Principal, edge::identity::people, follower_reads, replicas, reply},
    shard::{ProposeError, ShardHandle},
    state::Node,
};

/// How long the check of a new webhook waits for the newest policy to reach this node.
const POLICY_WAIT: Duration = Duration::from_secs(1);

/// Resolves a webhook's credential for a caller who is not authenticated. An unknown room, a wrong secret and a revoked
/// one all get the same refusal, which is not recorded.
pub(crate) async fn resolve(
    node: &Node,
    shard: &ShardHandle,
    params: &wire::ResolveHook,
) -> Result<wire::ResolvedHook, Status> {
    let room: RoomId = id_of_bytes("room", &params.room)?;
    let credential = params.credential.clone().ok_or_else(|| invalid("the credential is missing"))?;
    let now_us = node.member.seams.clock.now_us();
    let query = move |rows: &ShardRows| {
        let found = match credential {
            Credential::SecretHash(hash) => {
                read::hooks::resolve_incoming(rows, room, &hash)?.map(|hook| (hook, wire::ResolvedHook::default()))
            }
            Credential::ResponseToken(token) => match ResponseToken::parse(&token).filter(|token| token.room == room) {
                Some(token) => read::hooks::resolve_response(rows, &token, now_us)?.map(|answered| {
                    let Answered { hook, seq, author, thread } = answered;
                    let (author, thread_seq) = (bytes(author), thread.unwrap_or(0));
                    (hook, wire::ResolvedHook { seq, author, thread_seq, ..wire::ResolvedHook::default() })
                }),
                None => None,
            },
        };
        Ok(found.ok_or(Refusal::HookUnknown))
    };
    let (hook, answered) = replicas::read(shard, query).await?;
    let (access, id) = (HookAccess::new(&node.member, &node.deferrals).map_err(reply::reading)?, hook.id);
    let query = move |_: &ShardRows| Ok((access.account(id)?, access));
    let (bot, access) = shard.read_applied(query).await.map_err(reply::reading)?;
    // The bot exists, but this node's replica of `meta` lags.
    let bot = bot.ok_or_else(|| reply::not_leader(None))?;
    if access.is_revoked(&bot, &hook) {
        return Err(status::from_refusal(Refusal::HookUnknown));
    }
    Ok(wire::ResolvedHook {
        hook: bytes(hook.id),
        kind: hook.kind.number().into(),
        allow_mentions: hook.allow_mentions,
        bot: Some(people::view(bot)),
        issued_s: hook.issued_us.div_euclid(1_000_000),
        ..answered
    })
}

pub(crate) async fn check(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::CheckHook,
) -> Result<wire::Done, Status> {
    let (room, request) = (id_of_bytes("room", &params.room)?, id_of_bytes("request_id", &params.request_id)?);
    let content = Content::decode(&params.content).map_err(|_| status::from_refusal(Refusal::InvalidContent))?;
    if !meta::is_isolated(&node.member) {
        // After a timeout the check uses the policy that this node has, as every other request does.
        let _ = tokio::time::timeout(POLICY_WAIT, catch_up_with_policy(node)).await;
    }
    if !node.member.has_level(HOOKS) {
        return Err(status::from_refusal(Refusal::LevelTooLow));
    }
    match shard.check_hook(principal.person, request, room, &content).await {
        Ok(()) => Ok(wire::Done::default()),
        Err(ProposeError::RefusedWithNote { refusal, note }) if note.is_empty() => Err(status::from_refusal(refusal)),
        Err(error) => Err(reply::proposing(error)),
    }
}

/// Waits until this node has caught up with `meta` and enforces the newest policy. A target, for example, is often
/// allowed just before its first webhook is created.
pub(super) async fn catch_up_with_policy(node: &Arc<Node>) -> Result<(), Status> {
    let (replica, rules) = (replicas::replica(node)?, node.member.host.rules());
    let mut updates = rules.updates();
    follower_reads::catch_up(node, &replica).await?;
    let version = replica.view().borrow().policy_version;
    while rules.version() < version {
        // A missed update is also a reason to compare again.
        let _ = updates.recv().await;
    }
    Ok(())
}
