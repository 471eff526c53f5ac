//! Histories made by hand, whole and damaged.

mod offices;
mod speed;
mod support;
mod violations;
