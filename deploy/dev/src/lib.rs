//! The development cluster: nodes and routers as child processes on this machine, optionally in three simulated
//! offices.
//!
//! [`run`] supervises the processes, which are copies of the running program, and reports on them in the terminal.
//! Other processes command it through [`control`].

mod ca;
pub mod control;
mod demo;
mod forward;
mod layout;
mod offices;
mod people;
mod plan;
mod ports;
mod process;
mod ready;
mod run;
mod screen;
pub mod signing;
mod supervisor;
mod wait;

pub use self::forward::Listen;
pub use self::layout::Layout;
pub use self::people::environment;
pub use self::plan::Options;
pub use self::run::{Config, run};
pub use self::supervisor::ChildStatus;
pub use self::wait::until_applied;
