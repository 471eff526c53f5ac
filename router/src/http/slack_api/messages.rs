//! The methods that act on an existing message: `reactions.*` and `chat.delete`.

use hansard_proto::rpc::Status;
use hansard_proto::v1;
use hansard_router_base::{reason, refuse};
use serde_json::{Value, json};

use super::arguments::Call;
use super::message_seq;
use crate::hooks::sender::ts_of;

pub(super) async fn react(call: &Call<'_>, take_away: bool) -> Result<Value, Status> {
    let invalid =
        || call.sender.refuse(refuse::frame(reason::BAD_REACTION, "`name` must be an emoji's name, such as eyes"));
    let reaction = call.arguments.get("name").and_then(|name| reaction(&name)).ok_or_else(invalid)?;
    let room = call.room().await?.to_string();
    let target_seq = message_seq(call.sender, "timestamp", call.arguments.get("timestamp").as_deref())?;
    call.sender
        .call(&v1::ReactRequest { request_id: call.request_id(), room, target_seq, reaction, take_away })
        .await?;
    Ok(json!({ "ok": true }))
}

pub(super) async fn delete(call: &Call<'_>) -> Result<Value, Status> {
    let room = call.room().await?.to_string();
    let target_seq = message_seq(call.sender, "ts", call.arguments.get("ts").as_deref())?;
    let delete = v1::RedactMessageRequest { request_id: call.request_id(), room, target_seq, reason: String::new() };
    call.sender.call(&delete).await?;
    Ok(json!({ "ok": true, "channel": delete.room, "ts": ts_of(target_seq) }))
}

/// Returns the reaction that the web client sends for an emoji. An unknown name may be that of a custom emoji.
fn reaction(name: &str) -> Option<String> {
    let name = name.trim_matches(':');
    let is_custom = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    match hansard_slack::history::emoji(name) {
        Some(emoji) => Some(emoji.into_owned()),
        None if is_custom => Some(format!(":{name}:")),
        None => (!name.is_ascii()).then(|| name.to_owned()),
    }
}
