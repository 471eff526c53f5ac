//! The stateless edge: authenticates people, carries their sessions over gRPC and WebSocket, finds the node that leads a
//! room's shard, and fans out what happens in followed rooms.
//!
//! ```text
//! grpc, websocket ─▶ connection ─▶ session (sans-IO) ─▶ upstream ─▶ nodes
//!                        ▲                                 │
//!                        └────────── hub ◀─────────────────┘
//! ```
//!
//! A router keeps nothing: killed, it loses connections, and clients go on elsewhere from their cursors.

mod accounts;
mod admission;
mod auth;
mod codec;
pub mod config;
mod conn_id;
mod connection;
mod context;
mod convert;
mod directory;
mod draining;
mod edge;
mod file_store;
mod files;
#[doc(hidden)]
pub mod fuzzing;
mod grpc;
mod http;
mod http_util;
mod hub;
mod inbox;
mod ldap;
mod leavers;
pub mod limits;
mod links;
mod metrics;
mod notice;
mod pace;
mod page_starts;
mod presence;
mod principal;
mod reason;
mod refusals;
mod refuse;
mod requests;
mod run;
mod scim;
mod seams;
mod session;
mod sessions;
mod sign_in;
mod unary;
mod upstream;
mod websocket;

pub use auth::{FetchError, KeysError, check_keys};
pub use config::{ConfigError, Hidden, LdapConfig, RouterConfig, SignInConfig, SignInError};
pub use file_store::check_files;
pub use limits::Rates;
pub use pace::MessageRates;
pub use requests::visible::is_visible;
pub use run::{RouterError, RouterHandle, run};
pub use seams::Seams;
pub use unary::shown_status;
