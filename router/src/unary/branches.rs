//! `BranchRoom`: forwards the call to the shard that has the branch or will create it.

use hansard_domain::{Refusal, RoomId};
use hansard_proto::cluster::v1::EnterBranch;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::{Cx, Serve};

impl Serve for v1::BranchRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, origin) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        let named = (!self.branch.is_empty())
            .then(|| self.branch.parse::<RoomId>())
            .transpose()
            .map_err(|_| invalid_argument("branch", "`branch` must be empty, or an id from a `branch_linked` entry"))?;
        let target = match named {
            Some(branch) => Some(Target::Room(branch)),
            // All routers of the office use its first shard, so that this shard's log orders concurrent requests.
            None => cx.edge.directory().shards_at(cx.edge.upstream.site()).first().copied().map(Target::Ordinal),
        };
        let target = target.ok_or_else(|| Fault::Router(status::from_refusal(Refusal::NoHomeShard)))?;
        let branch = named.map(bytes).unwrap_or_default();
        let call = Call::EnterBranch(EnterBranch { request_id: bytes(request), origin: bytes(origin), branch });
        let Outcome::Branch(branch) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
        let room = RoomId::from_slice(&branch).map_err(|_| unexpected_response())?;
        cx.edge.notify_own_sessions(cx.who.person, Some(cx.session), OwnUpdate::Added { room });
        let found = cx.read(Target::Room(room), &v1::GetRoomRequest { room: room.to_string() }).await?;
        Ok(v1::BranchRoomResponse { room: found.room })
    }
}
