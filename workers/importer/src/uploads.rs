//! Remembers the uploads that are not attached to a message yet. A user may have only 50, and they last a day, so those
//! of a few killed runs would block the import. The cluster cannot list them, so each run keeps a locked journal in the
//! temporary directory, and cancels the uploads in the journals that no run has locked.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Mutex;

use anyhow::{Context, Result};
use hansard_client::{Client, ClientError};
use tempfile::NamedTempFile;

/// More bytes than the references of all uploads that a user may have.
const MAX_JOURNAL_BYTES: u64 = 64 << 10;

pub(super) struct UploadJournal {
    /// Only its owner can read it. It has one reference on each line.
    file: NamedTempFile,
    pending: Mutex<BTreeSet<String>>,
}

impl UploadJournal {
    /// Cancels the uploads that the operator's earlier runs have left behind, and starts a journal.
    pub(super) async fn start(client: &Client) -> Result<Self> {
        let (directory, prefix) = (std::env::temp_dir(), format!("hansard-import-uploads-{}-", client.person()));
        let context = || format!("cannot write to {}; set TMPDIR to another directory", directory.display());
        for entry in fs::read_dir(&directory).with_context(context)?.flatten() {
            let is_journal = entry.file_name().to_string_lossy().starts_with(&prefix)
                && entry.file_type().is_ok_and(|kind| kind.is_file());
            let Some(Ok(references)) = is_journal.then(|| read_abandoned(&entry.path())) else { continue };
            for reference in references.lines().filter(|line| !line.is_empty()) {
                match client.cancel_upload(reference).await {
                    // The upload has been attached, or has expired.
                    Ok(()) | Err(ClientError::Refused(_)) => {}
                    Err(error) => return Err(error).context("cannot cancel the uploads of an earlier run"),
                }
            }
            // Another run may have removed it first.
            let _ = fs::remove_file(entry.path());
        }
        let file = tempfile::Builder::new().prefix(&prefix).tempfile_in(&directory).with_context(context)?;
        file.as_file().lock().with_context(context)?;
        Ok(Self { file, pending: Mutex::default() })
    }

    pub(super) fn add(&self, reference: &str) {
        self.change(|pending| pending.extend([reference.to_owned()]));
    }

    /// Forgets uploads that the cluster has taken over.
    pub(super) fn remove(&self, references: &[String]) {
        self.change(|pending| pending.retain(|reference| !references.contains(reference)));
    }

    fn change(&self, change: impl FnOnce(&mut BTreeSet<String>)) {
        let mut pending = self.pending.lock().expect("lock not poisoned");
        change(&mut pending);
        let text: String = pending.iter().flat_map(|reference| [reference.as_str(), "\n"]).collect();
        let file = self.file.as_file();
        // Without the journal, the uploads of a killed run only take longer to disappear.
        let _ = file.write_all_at(text.as_bytes(), 0).and_then(|()| file.set_len(text.len() as u64));
    }
}

impl Drop for UploadJournal {
    fn drop(&mut self) {
        let has_pending = self.pending.get_mut().is_ok_and(|pending| !pending.is_empty());
        self.file.disable_cleanup(has_pending);
    }
}

/// Returns the content of a journal. Fails if its run is still going.
fn read_abandoned(path: &Path) -> io::Result<String> {
    let (file, mut text) = (File::open(path)?, String::new());
    file.try_lock()?;
    file.take(MAX_JOURNAL_BYTES).read_to_string(&mut text)?;
    Ok(text)
}
