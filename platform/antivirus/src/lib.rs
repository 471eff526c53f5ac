//! Clients for virus scanners: clamd, and any scanner that speaks ICAP.
//!
//! ```text
//! let scanner = Scanner::new("clamd://127.0.0.1:3310".parse()?, max_file_bytes);
//! scanner.self_test().await?;              // checks that the scanner passes no unscanned file
//! scanner.scan(size, || content).await?    // Clean, Infected(name) or Unscannable(reason)
//! ```
//!
//! Files are streamed in chunks, so memory use is bounded for files of any size. An error is never a verdict: the file
//! must be scanned again.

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

pub use address::{Address, AddressError};
pub use content::Content;
pub use error::{ScanError, SelfTestError};
pub use scanner::{Scanner, Signatures, Verdict};
pub use self_test::eicar_test_file;
