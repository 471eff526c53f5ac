//! The router's dependencies on the outside world, which a simulation replaces.

use std::sync::Arc;

use hansard_runtime::net::Transport;
use hansard_runtime::{Clock, Entropy};

/// What a simulation puts in the place of the real world.
#[derive(Clone)]
pub struct Seams {
    /// The network.
    pub transport: Arc<dyn Transport>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// Randomness.
    pub entropy: Arc<dyn Entropy>,
}
