//! An append-only JSON Lines file that resumes after its last complete line.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

use anyhow::{Context, Result, bail};
use serde::Deserialize;

/// An upper bound on a line's length. Each byte of the largest content can take six bytes in JSON.
const MAX_LINE_BYTES: u64 = 1 << 20;

pub(super) struct LinesFile {
    file: File,
    /// The index that follows the file's last entry.
    pub(super) next: u64,
}

#[derive(Deserialize)]
struct LineIndex {
    index: u64,
}

impl LinesFile {
    /// Opens or creates the file, and truncates everything after its last valid export line.
    pub(super) fn open(path: &Path) -> Result<Self> {
        let file = File::options().read(true).append(true).create(true).open(path);
        let mut file = file.with_context(|| format!("cannot open {}", path.display()))?;
        let len = file.metadata()?.len();
        let mut tail = Vec::new();
        file.seek(SeekFrom::Start(len.saturating_sub(MAX_LINE_BYTES)))?;
        file.read_to_end(&mut tail)?;
        let mut end = tail.len();
        // After a power failure, several lines at the end may be invalid.
        while let Some(newline) = tail[..end].iter().rposition(|byte| *byte == b'\n') {
            let begin = tail[..newline].iter().rposition(|byte| *byte == b'\n').map_or(0, |before| before + 1);
            if let Ok(LineIndex { index }) = serde_json::from_slice(&tail[begin..newline]) {
                let valid_len = len - (tail.len() - newline - 1) as u64;
                if valid_len < len {
                    file.set_len(valid_len)?;
                }
                return Ok(Self { file, next: index + 1 });
            }
            end = newline;
        }
        if len > MAX_LINE_BYTES {
            bail!("{} does not end with a valid export line; move the file away and retry", path.display());
        }
        file.set_len(0)?;
        Ok(Self { file, next: 0 })
    }

    /// Appends complete lines, and syncs them to disk.
    pub(super) fn append(&mut self, text: &[u8]) -> io::Result<()> {
        self.file.write_all(text)?;
        self.file.sync_data()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise exports-are-complete.
    #[test]
    fn file_resumes_after_last_complete_line() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.jsonl");
        let mut lines = LinesFile::open(&path).unwrap();
        assert_eq!(lines.next, 0);
        lines.append(b"{\"index\":4}\n{\"index\":7}\n").unwrap();
        for torn in ["{\"index\":9", "\0\0\0\n", "{\"index\":\n{\"ind"] {
            std::fs::write(&path, format!("{{\"index\":4}}\n{{\"index\":7}}\n{torn}")).unwrap();
            assert_eq!(LinesFile::open(&path).unwrap().next, 8, "{torn:?}");
            assert_eq!(std::fs::read_to_string(&path).unwrap(), "{\"index\":4}\n{\"index\":7}\n");
        }
        std::fs::write(&path, "{\"in").unwrap();
        assert_eq!(LinesFile::open(&path).unwrap().next, 0);
        assert_eq!(std::fs::metadata(&path).unwrap().len(), 0);
    }
}
