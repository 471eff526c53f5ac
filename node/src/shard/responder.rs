//! Delivers a proposal's outcome to its caller exactly once, even if the shard stops first.

use super::error::ProposeError;

type Callback<T> = dyn FnOnce(Result<T, ProposeError>) + Send;

/// A callback for one outcome. If it is dropped uncalled, it reports the outcome as unknown.
pub(super) struct Responder<T>(Option<Box<Callback<T>>>);

impl<T> Responder<T> {
    /// Wraps `callback`, which must not block.
    pub(super) fn new(tell: impl FnOnce(Result<T, ProposeError>) + Send + 'static) -> Self {
        Responder(Some(Box::new(tell)))
    }

    /// Delivers the outcome.
    pub(super) fn send(mut self, result: Result<T, ProposeError>) {
        if let Some(tell) = self.0.take() {
            tell(result);
        }
    }
}

impl<T> Drop for Responder<T> {
    fn drop(&mut self) {
        if let Some(tell) = self.0.take() {
            tell(Err(ProposeError::Unknown { reason: "the shard stopped" }));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn dropped_responder_reports_an_unknown_outcome() {
        let (told, hears) = mpsc::channel();
        let answer = || {
            let told = told.clone();
            Responder::new(move |result: Result<u8, _>| told.send(result).unwrap())
        };
        answer().send(Ok(7));
        drop(answer());
        let heard: Vec<_> = hears.try_iter().collect();
        assert_eq!(heard, [Ok(7), Err(ProposeError::Unknown { reason: "the shard stopped" })]);
    }
}
