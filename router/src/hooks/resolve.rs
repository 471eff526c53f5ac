//! Authenticates a webhook's URL.

use bytes::Bytes;
use hansard_domain::hook::{IncomingToken, ResponseToken};
use hansard_domain::{PersonId, Refusal, RoomId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::resolve_hook::Credential;
use hansard_proto::cluster::v1::{ResolveHook, ResolvedHook};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::{status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::limits::WRONG_SECRET_PAUSE;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::unexpected_response;
use hansard_router_identity::accounts::{Holder, sha256};
use hansard_runtime::shares::Share;
use tokio::time::{Instant, sleep};
use tonic::Code;

use super::sender::retry;
use crate::edge::Edge;

/// The hexadecimal digits at the end of a token: an incoming webhook's secret, or a response token's MAC.
const SECRET_DIGITS: usize = 64;

/// The secret part of a URL. It has no `Debug`, so that it cannot be logged by accident.
#[derive(Clone, Copy)]
pub(crate) enum Token<'a> {
    /// The token of an incoming webhook.
    Incoming(&'a str),
    /// The token with which a receiver answers an event or a slash command.
    Response(&'a str),
}

impl<'a> Token<'a> {
    fn text(self) -> &'a str {
        let (Self::Incoming(text) | Self::Response(text)) = self;
        text
    }

    /// The end of a valid token, which cannot be guessed.
    pub(super) fn secret(self) -> &'a [u8] {
        let text = self.text().as_bytes();
        &text[text.len().saturating_sub(SECRET_DIGITS)..]
    }
}

/// A webhook whose request may proceed.
pub(super) struct Admitted {
    pub(super) bot: Principal,
    pub(super) room: RoomId,
    pub(super) kind: v1::HookKind,
    pub(super) allow_mentions: bool,
    /// The event that a response answers.
    pub(super) trigger: Option<Trigger>,
    _slots: [Share; 2],
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Trigger {
    pub(super) seq: u64,
    pub(super) author: PersonId,
    pub(super) thread: Option<u64>,
}

/// Has a node verify the token, and applies the webhook's limits and the state of its bot's account.
pub(super) async fn admit(edge: &Edge, token: Token<'_>, host: &str, deadline: Instant) -> Result<Admitted, Status> {
    let (room, credential) = parse(token).ok_or_else(unknown)?;
    retry(deadline, || std::future::ready(edge.directory().check_fresh())).await?;
    let (found, _slots) = resolve(edge, token, (room, credential), host, deadline).await?;
    let malformed = || unexpected_response().into_status();
    let view = found.bot.as_ref().ok_or_else(malformed)?;
    let bot = retry(deadline, || edge.identity.auth.identify_hook(view, found.issued_s, &edge.upstream)).await?;
    let trigger = match token {
        Token::Incoming(_) => None,
        Token::Response(_) => Some(Trigger {
            seq: found.seq,
            author: PersonId::from_slice(&found.author).map_err(|_| malformed())?,
            thread: Some(found.thread_seq).filter(|seq| *seq > 0),
        }),
    };
    Ok(Admitted { bot, room, kind: found.kind(), allow_mentions: found.allow_mentions, trigger, _slots })
}

fn parse(token: Token<'_>) -> Option<(RoomId, Credential)> {
    match token {
        Token::Incoming(text) => {
            let token = IncomingToken::parse(text)?;
            Some((token.room, Credential::SecretHash(Bytes::copy_from_slice(&token.secret_hash()))))
        }
        Token::Response(text) => Some((ResponseToken::parse(text)?.room, Credential::ResponseToken(text.to_owned()))),
    }
}

/// Looks a URL up under its webhook's limits if it was valid before, and otherwise under those for strangers.
async fn resolve(
    edge: &Edge,
    token: Token<'_>,
    (room, credential): (RoomId, Credential),
    host: &str,
    deadline: Instant,
) -> Result<(ResolvedHook, [Share; 2]), Status> {
    let (limits, url) = (&edge.hook_limits, sha256(&[token.text().as_bytes()]));
    let call = ResolveHook { room: bytes(room), credential: Some(credential) };
    let bot = match limits.cached_bot(&url) {
        Some(bot) => bot,
        None => {
            let turn = limits.url_turn(url).await?;
            // The request ahead may have found the URL valid.
            match limits.cached_bot(&url) {
                Some(bot) => bot,
                None => {
                    let found = retry(deadline, || look_up_uncached(edge, room, &call, host)).await?;
                    let bot = Holder::read(&found.bot.clone().unwrap_or_default())?.principal();
                    // Each response URL is used only a few times, and would displace the URLs of incoming webhooks.
                    if matches!(token, Token::Incoming(_)) {
                        limits.cache(url, Some(bot.clone()));
                    }
                    drop(turn);
                    return Ok((found, request_slots(edge, &bot).await?));
                }
            }
        }
    };
    let slots = request_slots(edge, &bot).await?;
    let found = retry(deadline, || look_up(edge, room, &call)).await;
    if found.as_ref().is_err_and(is_unknown) {
        limits.cache(url, None);
    }
    Ok((found?, slots))
}

async fn request_slots(edge: &Edge, bot: &Principal) -> Result<[Share; 2], Status> {
    edge.hook_limits.request_slots(bot.person).await.inspect_err(|refusal| edge.refusals().add(bot, refusal))
}

async fn look_up_uncached(edge: &Edge, room: RoomId, call: &ResolveHook, host: &str) -> Result<ResolvedHook, Status> {
    let shard = edge.directory().route(Target::Room(room)).map(|route| route.shard);
    let _slots = edge.hook_limits.lookup_slots(host, shard).await?;
    let found = look_up(edge, room, call).await;
    if found.as_ref().is_err_and(is_unknown) {
        sleep(WRONG_SECRET_PAUSE).await;
    }
    found
}

async fn look_up(edge: &Edge, room: RoomId, call: &ResolveHook) -> Result<ResolvedHook, Status> {
    match edge.upstream.call(None, Target::Room(room), Call::ResolveHook(call.clone())).await {
        Ok(Outcome::ResolvedHook(found)) => Ok(found),
        Ok(_) => Err(unexpected_response().into_status()),
        // Nodes before 0.4 report this call as invalid. While there is one, no webhook exists.
        Err(why) if status::code_of(&why) == Code::NotFound || status::has_reason(&why, reason::INVALID_ARGUMENT) => {
            Err(unknown())
        }
        Err(why) => Err(why),
    }
}

/// The refusal of every URL that does not work. It does not say why, so that a stranger learns nothing.
fn unknown() -> Status {
    let text = "this URL is wrong, has expired, or was rotated or revoked: ask an owner of the room for a new one";
    status::new(Code::NotFound, Refusal::HookUnknown.reason(), text)
}

fn is_unknown(why: &Status) -> bool {
    status::refusal_of(why) == Some(Refusal::HookUnknown)
}
