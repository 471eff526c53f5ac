//! The fuzz targets, grouped by the source of their input.

mod client;
mod cluster;
mod config;
mod damage;
mod domain;
mod files;
mod history;
mod import;
mod json;
mod previews;
mod router;
mod rows;
mod slack;
mod storage;
mod text;
mod token;

use crate::target::Target;

/// Returns all targets.
pub fn all() -> Vec<Target> {
    [
        &client::TARGETS[..],
        &json::TARGETS,
        &token::TARGETS,
        &router::TARGETS,
        &text::TARGETS,
        &slack::TARGETS,
        &previews::TARGETS,
        &cluster::TARGETS,
        &domain::TARGETS,
        &rows::TARGETS,
        &storage::TARGETS,
        &damage::TARGETS,
        &config::TARGETS,
        &history::TARGETS,
        &files::TARGETS,
        &import::TARGETS,
    ]
    .concat()
}
