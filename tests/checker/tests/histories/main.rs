//! Tests the checker on constructed histories, both valid and corrupted.

mod offices;
mod speed;
mod support;
mod violations;
