//! A request body with a deadline, so that a client that sends slowly cannot keep a call's slot.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use hansard_proto::status;
use hansard_router_base::refuse;
use hyper::body::{Body, Frame, SizeHint};
use tokio::time::{Sleep, sleep};
use tonic::codegen::StdError;

pub(super) struct DeadlineBody<B> {
    body: Pin<Box<B>>,
    timeout: Duration,
    /// Created only when the body has to be awaited, as most bodies have already arrived.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<B> DeadlineBody<B> {
    /// Wraps `body` so that it fails unless it is complete within `timeout` of its first poll.
    pub(super) fn new(body: B, timeout: Duration) -> Self {
        Self { body: Box::pin(body), timeout, timer: None }
    }
}

impl<B> Body for DeadlineBody<B>
where
    B: Body,
    B::Error: Into<StdError>,
{
    type Data = B::Data;
    type Error = StdError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<B::Data>, StdError>>> {
        if let Poll::Ready(frame) = self.body.as_mut().poll_frame(cx) {
            return Poll::Ready(frame.map(|frame| frame.map_err(Into::into)));
        }
        let timeout = self.timeout;
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep(timeout)));
        timer.as_mut().poll(cx).map(|()| Some(Err(status::to_tonic(&refuse::body_too_slow(timeout)).into())))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
