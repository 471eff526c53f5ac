//! Reads a whole request body, within a deadline and a size limit.

use std::time::Duration;

use axum::body::Body;
use futures_util::StreamExt;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use tokio::time::timeout;
use tonic::Code;

use crate::limits::UNARY_BODY_TIMEOUT;
use crate::{reason, refuse};

/// How much of an oversized body is read and discarded, so that the client gets the response instead of a broken
/// connection.
const MAX_DISCARDED_BYTES: usize = 1 << 20;

/// Reads a body. Refuses it if it exceeds `limit` bytes, or does not arrive within [`UNARY_BODY_TIMEOUT`].
pub async fn read(body: Body, limit: usize) -> Result<Vec<u8>, Status> {
    read_within(body, limit, MAX_DISCARDED_BYTES, UNARY_BODY_TIMEOUT).await
}

/// Like [`read`], with other limits for the discarded bytes and the time.
pub async fn read_within(body: Body, limit: usize, discard: usize, within: Duration) -> Result<Vec<u8>, Status> {
    timeout(within, read_all(body, limit, discard)).await.unwrap_or_else(|_| Err(refuse::body_too_slow(within)))
}

async fn read_all(body: Body, limit: usize, discard: usize) -> Result<Vec<u8>, Status> {
    let (mut chunks, mut buffer, mut length) = (body.into_data_stream(), Vec::new(), 0);
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| {
            refuse::frame(reason::INVALID_ARGUMENT, format!("cannot read the request body: {error}"))
        })?;
        length += chunk.len();
        if length <= limit {
            buffer.extend_from_slice(&chunk);
        } else if length > limit + discard {
            break;
        }
    }
    if length <= limit { Ok(buffer) } else { Err(too_large(limit)) }
}

/// Refuses a body of more than `limit` bytes.
pub fn too_large(limit: usize) -> Status {
    let text = format!("the body is larger than {limit} bytes; nothing was done");
    status::with_metadata(Code::InvalidArgument, reason::FRAME_TOO_LARGE, text, [("limit", limit.to_string())])
}
