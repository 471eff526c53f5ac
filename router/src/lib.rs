//! The stateless edge server. A router authenticates users, carries their sessions over gRPC and WebSocket, finds the
//! node that leads a room's shard, and fans out the events of followed rooms.
//!
//! ```text
//! grpc, websocket ─▶ connection ─▶ session (sans-IO) ─▶ upstream ─▶ nodes
//!                        ▲                                 │
//!                        └────────── hub ◀─────────────────┘
//! ```
//!
//! This crate has the IO and the request handlers. The session and the hub are in `hansard-session`, authentication and
//! provisioning in `hansard-identity`, and shared parts such as `upstream` in `hansard-router-base`.
//!
//! A router stores nothing. If it is killed, only its connections are lost, and clients resume from their cursors at
//! another router.

mod admission;
mod connection;
mod draining;
mod edge;
mod file_store;
mod files;
#[doc(hidden)]
pub mod fuzzing;
mod grpc;
mod hellos;
mod hook_limits;
mod hooks;
mod http;
mod jobs;
mod links;
mod logo;
mod notice;
mod presence;
mod profile_changes;
mod read_turns;
mod room_sync;
mod run;
mod unary;
mod websocket;

pub use hansard_proto::visible::is_visible;
pub use hansard_router_base::config::{
    self, CallConfig, ConfigError, Hidden, LdapConfig, RouterConfig, SignInConfig, SignInError,
};
pub use hansard_router_base::limits::{self, Capacity, Rates};
pub use hansard_router_base::pace::MessageRates;
pub use hansard_router_base::seams::Seams;
pub use hansard_router_identity::auth::{FetchError, KeysError, check_keys};

pub use file_store::check_files;
pub use run::{RouterError, RouterHandle, run};
pub use unary::shown_status;
