//! Delivers a proposal's outcome to its caller exactly once, even if the shard stops first.

use crate::shard::error::ProposeError;

type Callback<T> = dyn FnOnce(Result<T, ProposeError>) + Send;

/// A callback for one outcome. If it is dropped uncalled, it reports the outcome as unknown.
pub(in crate::shard) struct Responder<T>(Option<Box<Callback<T>>>);

impl<T> Responder<T> {
    /// Wraps `callback`, which must not block.
    pub(in crate::shard) fn new(callback: impl FnOnce(Result<T, ProposeError>) + Send + 'static) -> Self {
        Responder(Some(Box::new(callback)))
    }

    pub(in crate::shard) fn send(mut self, result: Result<T, ProposeError>) {
        if let Some(callback) = self.0.take() {
            callback(result);
        }
    }
}

impl<T> Drop for Responder<T> {
    fn drop(&mut self) {
        if let Some(callback) = self.0.take() {
            callback(Err(ProposeError::Unknown { reason: "the shard stopped" }));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn dropped_responder_reports_an_unknown_outcome() {
        let (sender, receiver) = mpsc::channel();
        let responder = || {
            let sender = sender.clone();
            Responder::new(move |result: Result<u8, _>| sender.send(result).unwrap())
        };
        responder().send(Ok(7));
        drop(responder());
        let received: Vec<_> = receiver.try_iter().collect();
        assert_eq!(received, [Ok(7), Err(ProposeError::Unknown { reason: "the shard stopped" })]);
    }
}
