//! The foundation shared by all parts of a router: settings, limits, metrics, the cluster directory, and calls to
//! nodes.

pub mod config;
pub mod conn_id;
pub mod convert;
pub mod directory;
pub mod http_util;
pub mod inbox;
pub mod interest;
pub mod limits;
pub mod metrics;
pub mod own_update;
pub mod pace;
pub mod principal;
pub mod proxies;
pub mod reason;
pub mod refusals;
pub mod refuse;
pub mod requests;
pub mod seams;
pub mod sessions;
pub mod trace;
pub mod upstream;
