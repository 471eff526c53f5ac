//! Delivers a node's response to the future or session that made the call.

use std::sync::Arc;

use hansard_proto::cluster::v1::Proposed;
use hansard_proto::cluster::v1::node_reply::Outcome;
use tokio::sync::oneshot;

use super::marks::Marks;
use crate::inbox::{CallResult, Inbox, ProposalOutcome};
use crate::requests::proposal::Committed;

/// The recipient of a call's response.
#[derive(Debug)]
pub enum Caller {
    /// A future that awaits this single call.
    Call(oneshot::Sender<(CallResult, Marks)>),
    /// A session, with the number of its proposal. Sessions receive their responses in batches.
    Session(Arc<Inbox>, u32),
}

/// Delivers a batch of responses, and wakes each session once, after all of its responses are delivered.
#[derive(Debug, Default)]
pub(super) struct ResponseBatch {
    wake: Vec<Arc<Inbox>>,
}

impl ResponseBatch {
    pub(super) fn committed(&mut self, caller: Caller, committed: Committed) {
        match caller {
            Caller::Call(caller) => {
                let Committed { seq, time_us, provisional } = committed;
                let proposed = Proposed { seq, time_us, provisional, ..Proposed::default() };
                // The caller may have stopped waiting.
                drop(caller.send((Ok(Outcome::Proposed(proposed)), Marks::default())));
            }
            Caller::Session(inbox, number) => self.enqueue(inbox, number, ProposalOutcome::Committed(committed)),
        }
    }

    pub(super) fn deliver(&mut self, caller: Caller, result: CallResult, marks: Marks) {
        match caller {
            Caller::Call(caller) => drop(caller.send((result, marks))),
            Caller::Session(inbox, number) => {
                let outcome = match result {
                    Ok(Outcome::Proposed(Proposed { seq, time_us, provisional, .. })) => {
                        ProposalOutcome::Committed(Committed { seq, time_us, provisional })
                    }
                    result => ProposalOutcome::Other(Box::new(result)),
                };
                self.enqueue(inbox, number, outcome);
            }
        }
    }

    fn enqueue(&mut self, inbox: Arc<Inbox>, number: u32, outcome: ProposalOutcome) {
        if inbox.push_outcome(number, outcome) {
            self.wake.push(inbox);
        }
    }

    pub(super) fn wake_sessions(self) {
        self.wake.iter().for_each(|inbox| inbox.wake());
    }
}
