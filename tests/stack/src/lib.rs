//! Runs the whole stack in one process: real nodes and routers on loopback, with latencies that a test can set.

pub mod distance;
