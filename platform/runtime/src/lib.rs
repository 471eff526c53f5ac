//! The infrastructure that every Hansard process needs: injectable clocks, randomness and networking, configuration,
//! telemetry, metrics, health, the drain signal, and helpers for limits and fairness.
//!
//! This crate knows nothing about rooms, shards or messages. `node`, `router`, `cli` and the simulations build on it.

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
