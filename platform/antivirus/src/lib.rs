//! Clients for virus scanners: clamd, and any scanner that speaks ICAP.
//!
//! ```text
//! let scanner = Scanner::new("clamd://127.0.0.1:3310".parse()?, largest);
//! scanner.prove().await?;                                  // it lets nothing pass that it has not looked at
//! scanner.scan(size, || content).await?                    // Clean, Infected(name) or Unscannable(why)
//! ```
//!
//! A file comes in pieces and goes on at once: however large it is, memory is bounded. An error is never a verdict: the file is to be
//! scanned again.

mod address;
mod clamd;
mod content;
mod date;
mod error;
#[doc(hidden)]
pub mod fuzzing;
mod icap;
mod inspected;
mod packing;
mod scanner;
mod self_test;
mod unpack;
mod wire;
mod zip;

pub use address::{Address, AddressError};
pub use content::Content;
pub use error::{ProofError, ScanError};
pub use scanner::{Scanner, Signatures, Verdict};
pub use self_test::harmless;
