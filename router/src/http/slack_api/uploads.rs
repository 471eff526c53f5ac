//! `files.getUploadURLExternal` and `files.completeUploadExternal`. Between them, the app posts the file to a signed URL.

use hansard_domain::RequestId;
use hansard_proto::rpc::Status;
use hansard_proto::{status, v1};
use hansard_router_base::reason;
use hansard_slack::Message;
use serde_json::{Value, json};

use super::arguments::Call;
use crate::files;
use crate::hooks::sender::{Dialect, seq_of};
use crate::http::slack_channels::find_room;

pub(super) async fn begin(call: &Call<'_>) -> Result<Value, Status> {
    let name = call.required("filename")?;
    let bytes = call.number("length")?.ok_or_else(|| call.invalid("`length` is missing"))?;
    let (id, path) = files::begin_signed(call.sender.edge, call.sender.who, &name, bytes).await?;
    Ok(json!({ "ok": true, "upload_url": format!("{}{path}", call.origin), "file_id": id }))
}

/// Posts the files as one message. Its request id follows from them, so that a retry posts nothing.
pub(super) async fn complete(call: &Call<'_>) -> Result<Value, Status> {
    let sender = call.sender;
    let listed = call.arguments.list("files");
    let ids = listed.as_array().into_iter().flatten().map(|file| file["id"].as_str().map(str::to_owned));
    let files = ids.collect::<Option<Vec<_>>>().filter(|ids| !ids.is_empty());
    let files = files.ok_or_else(|| call.invalid(r#"`files` must be a list such as [{"id":"FILE-ID"}]"#))?;
    let channel = ["channel_id", "channels"].into_iter().find_map(|name| call.arguments.get(name));
    let channel = channel.filter(|channel| !channel.contains(','));
    let channel =
        channel.ok_or_else(|| call.invalid("`channel_id` must name one room: a file belongs to one message"))?;
    let room = find_room(sender, Some(&channel)).await?;
    let mut comment = comment(call).await?;
    sender.resolve_mentions(room, &mut comment).await;
    let thread_seq = sender.thread(room, call.arguments.get("thread_ts").as_deref().and_then(seq_of)).await?;
    let request = RequestId::from_parts(&[b"slack files", sender.who.person.as_bytes(), files.join(" ").as_bytes()]);
    let send = v1::SendMessageRequest {
        request_id: request.to_string(),
        room: room.to_string(),
        text: comment.text,
        thread_seq,
        mentions: comment.mentioned,
        mention_all: comment.mentions_everyone,
        mention_groups: comment.mentioned_groups,
        automatic: true,
        files,
        ..Default::default()
    };
    let seq = sender.call(&send).await?.commit.unwrap_or_default().seq;
    let file = |(file, number): (&Value, usize)| {
        json!({
            "id": file["id"],
            "title": file["title"],
            "permalink": format!("{}/rooms/{room}/{seq}", call.origin),
            "url_private": format!("{}/v1/files/{room}/{seq}/{number}", call.origin),
        })
    };
    Ok(json!({ "ok": true, "files": listed.as_array().into_iter().flatten().zip(1..).map(file).collect::<Value>() }))
}

/// Converts `initial_comment`, or else `blocks`. The message may have no text.
async fn comment(call: &Call<'_>) -> Result<Message, Status> {
    let content = match call.arguments.get("initial_comment") {
        Some(text) => json!({ "text": text }),
        None => json!({ "blocks": call.arguments.list("blocks") }),
    };
    match call.sender.render(content.to_string().as_bytes(), Dialect { mentions: true, ..Dialect::default() }).await {
        Err(why) if status::has_reason(&why, reason::TEXT_EMPTY) => Ok(Message::default()),
        rendered => rendered.map_err(|refusal| call.sender.refuse(refusal)),
    }
}
