//! Fail points: hooks at every durable step and every ack, where a test can crash the process, make the step fail, or
//! delay the ack.
//!
//! Only the local build (`scripts/cargo.sh`) enables the feature `failpoints`. Without it, [`pass`] and [`io`] compile
//! to nothing. With it, a process reads each point's action from a control file that the test names; see [`listen`].
//! [`Point`] lists all points, so that a test can check that each was fired.

#[cfg(feature = "failpoints")]
mod armed;
mod points;

#[cfg(feature = "failpoints")]
pub use armed::{io, listen, pass};
pub use points::{Kind, Point};

/// The environment variable that holds the path of the control file; see [`listen`].
pub const CONTROL: &str = "FAILPOINTS_CONTROL";

/// Marks a fail point that cannot return an error. Does nothing in this build.
#[cfg(not(feature = "failpoints"))]
#[inline(always)]
pub const fn pass(_: Point) {}

/// Marks a fail point just before a fallible step. Does nothing in this build.
///
/// # Errors
/// Never fails in this build.
#[cfg(not(feature = "failpoints"))]
#[inline(always)]
pub const fn io(_: Point) -> std::io::Result<()> {
    Ok(())
}
