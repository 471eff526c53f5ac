//! Batches the output of a trunk's sessions into few gRPC messages.

use std::task::{Context, Poll};

use bytes::Bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status::to_tonic;
use hansard_proto::v1::trunk_output::Output;
use hansard_proto::v1::{OpenTrunkResponse, TrunkClose, TrunkOutput};
use hansard_router_base::limits::GRPC_BYTES;
use prost::Message;

use crate::connection::Disconnected;
use crate::grpc::queue::QueueSender;

/// The gRPC message being filled, in front of the HTTP/2 queue. Only `poll_ready` reports a disconnected client.
pub(super) struct Batch {
    outputs: Vec<TrunkOutput>,
    bytes: usize,
    queue: QueueSender,
}

impl Batch {
    pub(super) fn new(queue: QueueSender) -> Self {
        Self { outputs: Vec::new(), bytes: 0, queue }
    }

    pub(super) fn poll_ready(&self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        self.queue.poll_ready(cx)
    }

    pub(super) fn frame(&mut self, session: u32, frame: Bytes) {
        self.push(TrunkOutput { session, output: Some(Output::Frame(frame)) });
    }

    pub(super) fn closed(&mut self, session: u32, status: Option<Status>) {
        self.push(TrunkOutput { session, output: Some(Output::Closed(TrunkClose { status })) });
    }

    /// Sends the batched outputs as one message.
    pub(super) fn flush(&mut self) {
        if !self.outputs.is_empty() {
            let mut message = OpenTrunkResponse { outputs: std::mem::take(&mut self.outputs) };
            let _ = self.queue.push(Ok(message.encode_to_vec().into())).and_then(|()| self.queue.flush());
            message.outputs.clear();
            (self.outputs, self.bytes) = (message.outputs, 0);
        }
    }

    /// Flushes the batch and ends the stream, with an error if `status` is given.
    pub(super) fn end(mut self, status: Option<&Status>) {
        self.flush();
        if let Some(status) = status {
            let _ = self.queue.push(Err(to_tonic(status)));
        }
    }

    fn push(&mut self, output: TrunkOutput) {
        self.bytes += output.encoded_len();
        self.outputs.push(output);
        if self.bytes >= GRPC_BYTES {
            self.flush();
        }
    }
}
