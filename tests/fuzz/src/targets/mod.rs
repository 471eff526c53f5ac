//! The fuzz targets, grouped by the source of their input.

#[cfg(feature = "server")]
mod client;
#[cfg(feature = "server")]
mod cluster;
#[cfg(feature = "server")]
mod config;
#[cfg(feature = "server")]
mod damage;
#[cfg(feature = "server")]
mod domain;
#[cfg(feature = "server")]
mod files;
#[cfg(feature = "server")]
mod history;
mod import;
#[cfg(feature = "server")]
mod json;
#[cfg(feature = "server")]
mod previews;
#[cfg(feature = "server")]
mod router;
#[cfg(feature = "server")]
mod rows;
mod slack;
#[cfg(feature = "server")]
mod storage;
#[cfg(feature = "server")]
mod text;
#[cfg(feature = "server")]
mod token;

use crate::target::Target;

/// Returns all targets.
pub fn all() -> Vec<Target> {
    [
        #[cfg(feature = "server")]
        &client::TARGETS[..],
        #[cfg(feature = "server")]
        &json::TARGETS,
        #[cfg(feature = "server")]
        &token::TARGETS,
        #[cfg(feature = "server")]
        &router::TARGETS,
        #[cfg(feature = "server")]
        &text::TARGETS,
        &slack::TARGETS[..],
        #[cfg(feature = "server")]
        &previews::TARGETS,
        #[cfg(feature = "server")]
        &cluster::TARGETS,
        #[cfg(feature = "server")]
        &domain::TARGETS,
        #[cfg(feature = "server")]
        &rows::TARGETS,
        #[cfg(feature = "server")]
        &storage::TARGETS,
        #[cfg(feature = "server")]
        &damage::TARGETS,
        #[cfg(feature = "server")]
        &config::TARGETS,
        #[cfg(feature = "server")]
        &history::TARGETS,
        #[cfg(feature = "server")]
        &files::TARGETS,
        &import::TARGETS,
    ]
    .concat()
}
