//! What every Hansard process needs and no rule of the product depends on: the seams for clock, randomness and
//! network, configuration, telemetry, metrics, health, the drain signal, and what keeps things bounded and fair.
//!
//! Nothing here knows a room, a shard or a message. `node`, `router`, `cli` and the simulations build on it.

pub mod bucket;
pub mod clock;
pub mod config;
pub mod drain;
pub mod entropy;
pub mod fair;
#[doc(hidden)]
pub mod fuzzing;
pub mod health;
mod job;
pub mod metrics;
pub mod net;
pub mod panics;
pub mod shares;
pub mod telemetry;
pub mod turnstile;

pub use clock::{Clock, Moment, SystemClock};
pub use drain::{Drain, DrainTrigger, stop_signal};
pub use entropy::{Entropy, OsEntropy, SeededEntropy};
pub use fair::FairQueue;
pub use hansard_text as text;
pub use health::{Health, serve_health};
pub use job::Job;
pub use metrics::Metrics;
