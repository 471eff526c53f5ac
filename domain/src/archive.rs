//! Old history in the backup store (ADR 67).
//!
//! A range of old rows is a *page*. [`plan`] selects pages, a worker uploads them, and [`ArchiveChange::Archive`]
//! replaces each with one [`Page`] row. Reads use [`Merged`]. A command that needs an archived row changes nothing, and
//! is repeated after [`ArchiveChange::Recall`]. A row is thus either local or archived, never both.

pub use crate::lookup::pages::{locate, object, objects, pages};
pub use crate::lookup::read_ahead::{LogStep, ReadAhead};
pub use crate::proposal::archive::{ArchiveChange, MAX_CHANGE_BYTES, StoredPage};
pub use crate::read::archive_plan::{Plan, plan};
pub use crate::store::merged::{Local, MergeError, Merged};
pub use crate::store::object_names::{object_folder, object_site, store_site};
pub use crate::store::page_rows::{MAX_ARCHIVED_ROWS, MAX_PAGE_ROWS_BYTES, PageRows, PageSet, PageSource};
pub use crate::store::pages::{
    Location, MAX_OBJECT_NAME_BYTES, MIN_UNUSED_US, Object, ObjectId, Page, PageId, PageKey, PageKind,
};
