//! The attachments of an e-mail: those files of its messages that are in the export's folder, up to a limit.

use std::io::{self, BufRead};

use aws_lc_rs::digest;
use hansard_domain::{FileId, FileKey, FileState};

use super::{Attached, Entry};
use crate::attached::place_of;
use crate::error::{ErrorContext, ExportError, Result};
use crate::folder::Folder;

/// Bytes of all files in one mail. Base64 makes them a good third longer, and few programs open a mail of more than 100 MB.
pub(super) const MOST_BYTES: u64 = 70_000_000;

/// A file in the export's folder, or a picture in an entry.
pub(super) struct Part {
    /// As its message names it.
    pub(super) file: Attached,
    /// Its place in the message, from 1 on.
    place: usize,
    /// Where it lies in the folder.
    path: String,
    /// A picture's bytes. It is not in the folder, and `path` only names it in archives.
    embedded: Option<Vec<u8>>,
}

/// The files of a message that lie in the export's folder.
pub(super) struct Parts {
    /// Those that its mail holds.
    pub(super) inside: Vec<Part>,
    /// Those with which the mail would be too large.
    beside: Vec<Part>,
}

impl Parts {
    /// Those of an entry: `most` bytes are inside.
    pub(super) fn of(entry: &Entry, most: u64) -> Self {
        let part = |(file, place): (Attached, usize)| {
            let path = place_of(&entry.room, entry.seq, place, &file.name);
            (entry.present.of(place) == FileState::Clean).then_some(Part { file, place, path, embedded: None })
        };
        let mut bytes = 0_u64;
        let (mut inside, beside): (Vec<Part>, Vec<Part>) =
            entry.files().into_iter().zip(1..).filter_map(part).partition(|part| {
                let sum = bytes.saturating_add(part.file.bytes);
                let fits = sum <= most;
                if fits {
                    bytes = sum;
                }
                fits
            });
        inside.extend(Part::picture(entry));
        Self { inside, beside }
    }

    /// Bytes of those that are inside.
    pub(super) fn bytes(&self) -> u64 {
        self.inside.iter().map(|part| part.file.bytes).sum()
    }

    /// Where the others are, in words: lines to follow those that name all files.
    pub(super) fn told(&self) -> String {
        let line = |Part { place, path, .. }: &Part| {
            format!("\n[file {place} is too large to attach; see {path} in the export folder]")
        };
        self.beside.iter().map(line).collect()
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
        Some(Self { file, place: 0, path: format!("{:09}-{name}", entry.seq), embedded: Some(picture.data) })
    }

    /// What it is called in an archive: two files of one name are told apart.
    pub(super) fn id(&self) -> String {
        self.path.rsplit('/').next().unwrap_or_default().to_owned()
    }

    /// What people call it, as programs may take it for a file's name: no path, and nothing that turns a line or ends it.
    pub(super) fn name(&self) -> String {
        let turns = |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        let name = self.file.name.replace(turns, " ").replace(['/', '\\', ':', '\u{2028}', '\u{2029}'], "_");
        let name = name.trim();
        if name.trim_matches('.').is_empty() { self.id() } else { name.to_owned() }
    }

    /// Hands on what it holds, piece by piece.
    ///
    /// # Errors
    /// Somebody has changed it: mails say, and lines prove, what was sent.
    pub(super) fn read(&self, export: Folder<'_>, mut take: impl FnMut(&[u8]) -> io::Result<()>) -> Result<()> {
        if let Some(bytes) = &self.embedded {
            return Ok(take(bytes)?);
        }
        let (path, mut from) = (export.shown(&self.path), export.open(&self.path)?);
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
