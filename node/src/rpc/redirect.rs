//! Redirects workers and other nodes to a shard's leader. A redirect is an empty response that names the leader.

use hansard_domain::NodeId;
use hansard_proto::{cluster::v1 as wire, convert::ConvertError, rpc};
use tonic::{Response, Status};

use super::reply;
use crate::shard::{ProposeError, ReadError};

/// Why a call that only a shard's leader can serve has no result.
pub(super) enum CallError {
    /// This node has no replica of the shard, so it does not know the leader.
    NoReplica,
    /// This node does not lead the shard. Contains the leader, if it is known.
    NotLeader(Option<NodeId>),
    Failed(Status),
}

impl From<ReadError> for CallError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NotLeader { leader } => Self::NotLeader(leader),
            error => reply::reading(error).into(),
        }
    }
}

impl From<ProposeError> for CallError {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::NotLeader { leader } => Self::NotLeader(leader),
            error => reply::proposing(error).into(),
        }
    }
}

impl From<Status> for CallError {
    fn from(status: Status) -> Self {
        Self::Failed(status)
    }
}

impl From<rpc::Status> for CallError {
    fn from(status: rpc::Status) -> Self {
        Self::Failed(status.into())
    }
}

impl From<ConvertError> for CallError {
    fn from(error: ConvertError) -> Self {
        Self::Failed(error.into())
    }
}

pub(super) trait Redirect {
    fn new(leader: NodeId) -> Self;
}

macro_rules! impl_redirect {
    ($($response:ident)*) => {$(
        impl Redirect for wire::$response {
            fn new(leader: NodeId) -> Self {
                Self { leader, ..Self::default() }
            }
        }
    )*};
}

impl_redirect! {
    ChangePushResponse ClaimHookResponse ClaimRemindersResponse CountSendingResponse JudgeFileResponse
    ListAddresseesResponse ListAttachedResponse ListDueHooksResponse ListRemindedResponse ListUnsaidFilesResponse
    ListUnsaidResponse MailResetResponse MoveCursorResponse NoteDigestResponse NoteExportResponse ProposeMetaResponse
    ReadCursorsResponse ReadIndexResponse ReadMessagesResponse ReadWaitingResponse RecordLinkPreviewsResponse
    SettleHookResponse PlanArchiveResponse ChangeArchiveResponse RecallArchiveResponse ListArchiveResponse
}

/// Redirects the caller to `leader`. An unknown leader is sent as 0.
pub(super) fn to<T: Redirect>(leader: Option<NodeId>) -> Response<T> {
    Response::new(T::new(leader.unwrap_or(0)))
}

/// Converts a handler's result to its response, which is a redirect if this node does not lead the shard.
pub(super) fn respond<T: Redirect>(result: Result<T, CallError>) -> Result<Response<T>, Status> {
    match result {
        Ok(response) => Ok(Response::new(response)),
        Err(CallError::NoReplica) => Ok(to(None)),
        Err(CallError::NotLeader(leader)) => Ok(to(leader)),
        Err(CallError::Failed(status)) => Err(status),
    }
}
