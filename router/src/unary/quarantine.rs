//! Quarantined files, for records officers.

use data_encoding::HEXLOWER;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};

use super::Cx;

/// Bytes of the reason why a file is released: it stands where a scanner says what it found.
const REASON: usize = 500;

async fn ask(cx: &Cx<'_>, target: Target, wanted: wire::Quarantine) -> Result<wire::QuarantinePage, Fault> {
    match cx.ask(target, Call::Quarantine(wanted)).await? {
        Outcome::Quarantine(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

pub(super) async fn list(cx: &Cx<'_>, asked: v1::ListQuarantineRequest) -> Result<v1::ListQuarantineResponse, Fault> {
    let limit = fields::page_size(asked.page_size)?;
    let (mut shard, mut after) = place(&asked.page_token)?;
    let (shards, mut files) = (cx.edge.directory.shards(), Vec::new());
    while shard < shards {
        let left = limit.saturating_sub(files.len() as u32);
        if left == 0 {
            let next_page_token = format!("{shard}.{}", HEXLOWER.encode(&after));
            return Ok(v1::ListQuarantineResponse { files, next_page_token });
        }
        let wanted = wire::Quarantine { after: after.into(), limit: left, release: None };
        let page = ask(cx, Target::Ordinal(shard), wanted).await?;
        for file in page.files {
            files.push(shown(file)?);
        }
        after = page.next.to_vec();
        shard += usize::from(after.is_empty());
    }
    Ok(v1::ListQuarantineResponse { files, next_page_token: String::new() })
}

/// The shard and the key after which a page begins.
fn place(token: &str) -> Result<(usize, Vec<u8>), Fault> {
    if token.is_empty() {
        return Ok((0, Vec::new()));
    }
    let read = token
        .split_once('.')
        .and_then(|(shard, after)| Some((shard.parse().ok()?, HEXLOWER.decode(after.as_bytes()).ok()?)));
    read.ok_or_else(|| Fault::from(fields::bad_page_token()))
}

fn shown(of: wire::QuarantinedFile) -> Result<v1::QuarantinedFile, Fault> {
    let room = convert::room(&of.room).ok_or_else(wrong_answer)?;
    let message = convert::event(room, &of.message.ok_or_else(wrong_answer)?);
    let judged = convert::event(room, &of.verdict.ok_or_else(wrong_answer)?);
    // The verdict may have been erased in the meantime.
    let verdict = judged.file_verdict.unwrap_or_default();
    Ok(v1::QuarantinedFile {
        room: room.to_string(),
        seq: message.seq,
        file: of.place,
        what: Some(v1::File {
            name: of.name,
            bytes: of.bytes,
            media_type: of.media_type,
            sha256: HEXLOWER.encode(&of.sha256),
            state: verdict.state,
        }),
        sender: message.sender,
        sent: message.time,
        verdict: Some(verdict),
        judged: judged.time,
    })
}

pub(super) async fn release(cx: &Cx<'_>, asked: v1::ReleaseFileRequest) -> Result<v1::ReleaseFileResponse, Fault> {
    let (request, room) = (fields::request(&asked.request_id)?, fields::room(&asked.room)?);
    let (seq, why) = (fields::seq("seq", asked.seq)?, fields::line("reason", &asked.reason, REASON)?.trim().to_owned());
    if why.is_empty() {
        return Err(field(reason::INVALID_ARGUMENT, "reason", "`reason` is missing: say why people may open the file"));
    }
    let release =
        wire::ReleaseFile { request_id: bytes(request), room: bytes(room), seq, place: asked.file, reason: why };
    ask(cx, Target::Room(room), wire::Quarantine { release: Some(release), ..wire::Quarantine::default() }).await?;
    Ok(v1::ReleaseFileResponse {})
}
