//! Collects what nodes report about the calls that one client request causes. A handler may make any number of calls,
//! at any depth, and none of them has to pass this on.

use std::cell::Cell;

use futures_util::FutureExt;

#[derive(Clone, Copy, Debug, Default)]
pub struct Marks {
    /// A change is stored at only one site so far.
    pub provisional: bool,
    /// The latest refusal by a node is not in the audit log.
    pub unrecorded: bool,
}

tokio::task_local! {
    static MARKS: Cell<Marks>;
}

/// Runs a request's handler, and returns the marks of its calls. An enclosing request also learns of provisional changes.
pub fn collect<T>(handler: impl Future<Output = T>) -> impl Future<Output = (T, Marks)> {
    MARKS.scope(Cell::default(), handler.map(|result| (result, current()))).inspect(|(_, marks)| add(*marks, false))
}

/// Returns the marks of the current request's calls so far.
pub fn current() -> Marks {
    MARKS.try_with(Cell::get).unwrap_or_default()
}

pub(super) fn add(reply: Marks, is_refusal: bool) {
    let known = current();
    let unrecorded = if is_refusal { reply.unrecorded } else { known.unrecorded };
    // The router's own calls belong to no request.
    let _ =
        MARKS.try_with(|marks| marks.set(Marks { provisional: known.provisional || reply.provisional, unrecorded }));
}
