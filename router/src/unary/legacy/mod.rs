//! Compatibility with nodes of releases up to 0.2, which do not accept public requests. Each request is translated to
//! the internal call that they know, and their reply to the public response. Remove this module only when routers no
//! longer have to work with such nodes (ADR 26).

mod audit;
mod audited_reads;
mod people;
mod policy;
mod rooms;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hansard_domain::Refusal;
use hansard_proto::cluster::v1::Read;
use hansard_proto::methods::Unary;
use hansard_proto::{status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};
use prost::Message;

use super::Cx;

/// Maps request types to their translations. An audited read is marked `[request_id]` and reuses that id, because a
/// newer node may have recorded the access under it before losing leadership.
macro_rules! translated {
    ($($request:ident => $translate:path $([$more:ident])?,)*) => {
        /// Returns the public response of one shard.
        pub(super) fn read<'a>(cx: &'a Cx<'a>, target: Target, read: Read) -> BoxFuture<'a, Result<Bytes, Fault>> {
            match read.method.as_str() {
                $(v1::$request::PATH => Box::pin(async move {
                    let request = v1::$request::decode(read.request).map_err(|_| unexpected_response())?;
                    Ok($translate(cx, target, request $(, read.$more)?).await?.encode_to_vec().into())
                }),)*
                // Methods that these releases lack require a later feature level.
                _ => Box::pin(std::future::ready(Err(Fault::Node(status::from_refusal(Refusal::LevelTooLow))))),
            }
        }
    };
}

translated! {
    GetRoomRequest => rooms::get,
    ListRoomsRequest => rooms::list,
    ListMembersRequest => rooms::members,
    ListUnreadRequest => rooms::unread,
    ListThreadRequest => rooms::thread,
    ListPinsRequest => rooms::pins,
    ListMentionsRequest => rooms::mentions,
    GetPeopleRequest => people::get,
    ListPeopleRequest => people::list,
    FindPeopleRequest => people::find,
    ListGroupsRequest => people::groups,
    ListGroupMembersRequest => people::group_members,
    ListCredentialsRequest => people::credentials,
    ListActsRequest => people::approval_requests,
    GetPolicyRequest => policy::get,
    ListContactsRequest => policy::contacts,
    ListCasesRequest => audit::cases,
    ListScopesRequest => audit::scopes,
    ListDeedsRequest => audit::audit_events,
    ListHoldsRequest => audit::holds,
    ListRetentionRequest => audit::retention,
    ListAcceptancesRequest => audit::acceptances,
    ListCollectionsRequest => audit::collections,
    GetNoticeRequest => audit::notice,
    ListStoppedRequest => audit::stopped,
    ListSignersRequest => audit::signers,
    ListRecordHashesRequest => audit::hashes,
    GetCheckpointsRequest => audit::checkpoint,
    ListQuarantineRequest => audited_reads::quarantine,
    ListScopedRoomsRequest => audited_reads::rooms [request_id],
    ListTalkRequest => audited_reads::conversation [request_id],
    ListVersionsRequest => audited_reads::versions [request_id],
    ListReviewsRequest => audited_reads::reviews [request_id],
}
