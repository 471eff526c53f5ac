//! An HTTP client for requests that leave the cluster, to URLs that users may have chosen.
//!
//! The client resolves a host name once, checks each address against the request's [`Access`], and connects only to an
//! address that passed. It follows no redirect, and bounds the time and the size of each response.
//!
//! | module | purpose |
//! |---|---|
//! | `address` | decides which addresses a request may reach, without I/O |
//! | `connect` | opens connections: name resolution, the proxy and TLS |
//! | `client` | sends requests, and reuses connections |

mod address;
mod client;
mod connect;
mod error;

pub use address::{Access, Network, NetworkError};
pub use client::{Client, Limits, Response};
pub use error::{ConfigError, Error};
