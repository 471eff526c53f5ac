//! The attachments of an e-mail: the message's files that are present in the export, up to a size limit.

use std::io::{self, BufRead};

use aws_lc_rs::digest;
use hansard_domain::{FileId, FileKey, FileState};

use super::{Attached, Entry};
use crate::attached::attachment_path;
use crate::error::{ErrorContext, ExportError, Result};
use crate::folder::Folder;

/// The maximum total size of the attachments in one e-mail. Base64 adds over a third, and few programs open an e-mail
/// larger than 100 MB.
pub(super) const MAX_ATTACHMENT_BYTES: u64 = 70_000_000;

/// A file in the export's folder, or a picture in an entry.
pub(super) struct Part {
    /// The file's metadata from the message.
    pub(super) file: Attached,
    /// The 1-based position in the message.
    position: usize,
    /// The path within the export.
    path: String,
    /// A picture's bytes. A picture is not a file in the export, so `path` only names it in archives.
    embedded: Option<Vec<u8>>,
}

/// A message's attachments that are present in the export.
pub(super) struct Parts {
    /// The files that are attached to the e-mail.
    pub(super) attached: Vec<Part>,
    /// The files that would make the e-mail too large.
    oversized: Vec<Part>,
}

impl Parts {
    /// Collects an entry's attachments, and attaches up to `max_bytes` of them.
    pub(super) fn of(entry: &Entry, max_bytes: u64) -> Self {
        let part = |(file, position): (Attached, usize)| {
            let path = attachment_path(&entry.room, entry.seq, position, &file.name);
            (entry.present.of(position) == FileState::Clean).then_some(Part { file, position, path, embedded: None })
        };
        let mut bytes = 0_u64;
        let (mut attached, oversized): (Vec<Part>, Vec<Part>) =
            entry.files().into_iter().zip(1..).filter_map(part).partition(|part| {
                let sum = bytes.saturating_add(part.file.bytes);
                let fits = sum <= max_bytes;
                if fits {
                    bytes = sum;
                }
                fits
            });
        attached.extend(Part::picture(entry));
        Self { attached, oversized }
    }

    pub(super) fn bytes(&self) -> u64 {
        self.attached.iter().map(|part| part.file.bytes).sum()
    }

    /// Returns a note for each oversized file, with its path in the export.
    pub(super) fn oversize_notes(&self) -> String {
        let line = |Part { position, path, .. }: &Part| {
            format!("\n[file {position} is too large to attach; see {path} in the export folder]")
        };
        self.oversized.iter().map(line).collect()
    }
}

impl Part {
    fn picture(entry: &Entry) -> Option<Self> {
        let picture = entry.picture()?;
        let name = if picture.media_type() == "image/png" { "picture.png" } else { "picture.jpg" };
        let file = Attached {
            id: FileId::from_bytes([0; 16]),
            key: FileKey([0; 32]),
            sha256: picture.digest.0,
            bytes: picture.data.len() as u64,
            media_type: picture.media_type().into(),
            name: name.into(),
        };
        Some(Self { file, position: 0, path: format!("{:09}-{name}", entry.seq), embedded: Some(picture.data) })
    }

    /// Returns the file's name in an archive, which is unique even if two attachments have the same name.
    pub(super) fn id(&self) -> String {
        self.path.rsplit('/').next().unwrap_or_default().to_owned()
    }

    /// Returns the display name, sanitised for use as a file name: without path separators, line breaks or
    /// bidirectional control characters.
    pub(super) fn name(&self) -> String {
        let is_control = |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        let name = self.file.name.replace(is_control, " ").replace(['/', '\\', ':', '\u{2028}', '\u{2029}'], "_");
        let name = name.trim();
        if name.trim_matches('.').is_empty() { self.id() } else { name.to_owned() }
    }

    /// Passes the file's content to `take` in chunks.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or does not match the hash recorded in its message.
    pub(super) fn read(&self, export: Folder<'_>, mut take: impl FnMut(&[u8]) -> io::Result<()>) -> Result<()> {
        if let Some(bytes) = &self.embedded {
            return Ok(take(bytes)?);
        }
        let (path, mut from) = (export.display_path(&self.path), export.open(&self.path)?);
        let reading = || format!("cannot read {path}");
        let mut hash = digest::Context::new(&digest::SHA256);
        loop {
            let piece = from.fill_buf().doing(reading)?;
            if piece.is_empty() {
                break;
            }
            hash.update(piece);
            take(piece)?;
            let taken = piece.len();
            from.consume(taken);
        }
        if hash.finish().as_ref() == self.file.sha256 {
            return Ok(());
        }
        let what = "does not match the recorded hash; move it away and retry";
        Err(ExportError::Refused(format!("{path} {what}")))
    }
}
