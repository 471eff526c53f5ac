//! The methods with which records officers list and release quarantined files.

use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::{fields, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::walk::Walk;
use super::{Cx, Serve};

/// The maximum length of the reason for releasing a file, in bytes. It is stored in place of the scanner's finding.
const MAX_RELEASE_REASON_BYTES: usize = 500;

pub(super) async fn call_quarantine(
    cx: &Cx<'_>,
    target: Target,
    wanted: wire::Quarantine,
) -> Result<wire::QuarantinePage, Fault> {
    match cx.call_node(target, Call::Quarantine(wanted)).await? {
        Outcome::Quarantine(page) => Ok(page),
        _ => Err(unexpected_response()),
    }
}

/// Lists quarantined files. All shard reads share one audit log entry, so their number needs no limit.
impl Serve for v1::ListQuarantineRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let read = |shard, page_size, page_token| {
            let request = v1::ListQuarantineRequest { page_size, page_token };
            async move { cx.read(shard, &request).await.map(|page| (page.files, page.next_page_token)) }
        };
        let walk = Walk { shards: cx.confirmed_shards().await?, reads: usize::MAX, first_token: "" };
        let (files, next_page_token) = walk.page(self.page_size, &self.page_token, read).await?;
        Ok(v1::ListQuarantineResponse { files, next_page_token })
    }
}

impl Serve for v1::ReleaseFileRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, room) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        let (seq, why) = (
            fields::seq("seq", self.seq)?,
            fields::line("reason", &self.reason, MAX_RELEASE_REASON_BYTES)?.trim().to_owned(),
        );
        if why.is_empty() {
            return Err(invalid_argument("reason", "`reason` is missing: explain why the file can be released"));
        }
        let release =
            wire::ReleaseFile { request_id: bytes(request), room: bytes(room), seq, place: self.file, reason: why };
        let wanted = wire::Quarantine { release: Some(release), ..wire::Quarantine::default() };
        call_quarantine(cx, Target::Room(room), wanted).await?;
        Ok(v1::ReleaseFileResponse {})
    }
}
