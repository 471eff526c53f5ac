//! Imports the history of Slack or Mattermost into a cluster (ADR 49). `hansard_import` reads the exports.
//!
//! Functions return their results, and print only progress, to standard error.
//!
//! | module | purpose |
//! |---|---|
//! | `survey` | reads the whole export before anything is written |
//! | `mapping`, `retention` | match the export's users to accounts; predict what retention erases |
//! | `review` | finds the matches and rooms that an operator must review |
//! | `earlier`, `members`, `history` | compare an export with earlier imports, and with their rooms' members and messages |
//! | `access` | finds where access differs from the source, and predicts the refusals that protect it |
//! | `check`, `approval`, `fetch` | predict an import's results; request its approval; download its files |
//! | `rooms`, `batches`, `send` | turn conversations into rooms, and messages into items; send both |
//! | `uploads` | remembers unattached uploads, so that the next run can cancel those of a killed one |
//! | `report`, `run` | count what happened; run an approved import |
//! | `withdraw` | requests and runs the withdrawal of an import |

pub mod access;
pub mod approval;
mod batches;
pub mod check;
mod earlier;
pub mod fetch;
mod history;
mod input;
mod mapping;
mod members;
pub mod progress;
pub mod report;
mod retention;
mod retry;
mod review;
mod rooms;
pub mod run;
mod send;
mod survey;
mod uploads;
pub mod withdraw;

pub use hansard_import::Unusable;

pub use self::input::{Input, Overrides};
pub use self::mapping::read_overrides;
pub use self::review::Review;
pub use self::survey::Contents;
