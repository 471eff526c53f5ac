//! A response body that holds its call's slots until the client has read it, so that a slow reader uses up only its own
//! share.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use hansard_runtime::shares::Share;
use hyper::body::{Body, Frame, SizeHint};

/// The maximum number of bytes passed to the connection at a time.
const CHUNK_BYTES: usize = 32 << 10;

/// The unsent rest of a response, and the slots that it holds.
#[derive(Debug)]
pub(super) struct PermitBody {
    rest: Bytes,
    _slots: [Share; 2],
}

impl PermitBody {
    pub(super) fn new(body: impl Into<Bytes>, slots: [Share; 2]) -> Self {
        Self { rest: body.into(), _slots: slots }
    }
}

impl Body for PermitBody {
    type Data = Bytes;
    type Error = !;

    fn poll_frame(mut self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, !>>> {
        let part = self.rest.len().min(CHUNK_BYTES);
        Poll::Ready((part > 0).then(|| Ok(Frame::data(self.rest.split_to(part)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty()
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.rest.len() as u64)
    }
}
