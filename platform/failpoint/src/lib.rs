//! Fail points: hooks at every durable step and every ack, where a test can crash the process, make the step fail, or
//! delay the ack.
//!
//! Only the local build (`scripts/cargo.sh`) enables the feature `failpoints`. Without it, [`pass`] and [`io`]
//! are empty, and nothing of the points is compiled. With it, a process reads from a file named by the test what is to
//! happen at which point; see [`listen`]. [`Point`] lists all points, so that a test can prove that each was fired.

#[cfg(feature = "failpoints")]
mod armed;
mod points;

#[cfg(feature = "failpoints")]
pub use armed::{io, listen, pass};
pub use points::{Kind, Point};

/// Where [`listen`] finds the file's path.
pub const CONTROL: &str = "FAILPOINTS_CONTROL";

/// The process passes a point at which nothing can fail.
#[cfg(not(feature = "failpoints"))]
#[inline(always)]
pub const fn pass(_: Point) {}

/// The process passes a point at which a step is about to be done that can fail.
///
/// # Errors
/// The step is to fail.
#[cfg(not(feature = "failpoints"))]
#[inline(always)]
pub const fn io(_: Point) -> std::io::Result<()> {
    Ok(())
}
