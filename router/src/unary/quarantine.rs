//! The methods with which records officers list and release quarantined files.

use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, wrong_answer};

use super::Cx;
use super::walk::Walk;

/// The maximum length of the reason for releasing a file, in bytes. It is stored in place of the scanner's finding.
const REASON: usize = 500;

pub(super) async fn ask(cx: &Cx<'_>, target: Target, wanted: wire::Quarantine) -> Result<wire::QuarantinePage, Fault> {
    match cx.ask(target, Call::Quarantine(wanted)).await? {
        Outcome::Quarantine(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

/// Lists quarantined files. All shard reads share one audit log entry, so their number needs no limit.
pub(super) async fn list(cx: &Cx<'_>, asked: v1::ListQuarantineRequest) -> Result<v1::ListQuarantineResponse, Fault> {
    let read = |shard, page_size, page_token| {
        let request = v1::ListQuarantineRequest { page_size, page_token };
        async move { cx.read(shard, &request).await.map(|page| (page.files, page.next_page_token)) }
    };
    let walk = Walk { shards: cx.edge.directory.shards(), reads: usize::MAX, first_token: "" };
    let (files, next_page_token) = walk.page(asked.page_size, &asked.page_token, read).await?;
    Ok(v1::ListQuarantineResponse { files, next_page_token })
}

pub(super) async fn release(cx: &Cx<'_>, asked: v1::ReleaseFileRequest) -> Result<v1::ReleaseFileResponse, Fault> {
    let (request, room) = (fields::request(&asked.request_id)?, fields::room(&asked.room)?);
    let (seq, why) = (fields::seq("seq", asked.seq)?, fields::line("reason", &asked.reason, REASON)?.trim().to_owned());
    if why.is_empty() {
        return Err(field(
            reason::INVALID_ARGUMENT,
            "reason",
            "`reason` is missing: explain why the file can be released",
        ));
    }
    let release =
        wire::ReleaseFile { request_id: bytes(request), room: bytes(room), seq, place: asked.file, reason: why };
    ask(cx, Target::Room(room), wire::Quarantine { release: Some(release), ..wire::Quarantine::default() }).await?;
    Ok(v1::ReleaseFileResponse {})
}
