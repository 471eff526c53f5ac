//! The router's dependencies on the outside world, which a simulation replaces.

use std::sync::Arc;

use hansard_runtime::net::Transport;
use hansard_runtime::{Clock, Entropy};

#[derive(Clone)]
pub struct Seams {
    pub transport: Arc<dyn Transport>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
}
