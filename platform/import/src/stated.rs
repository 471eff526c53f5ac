//! Compares a file with the size and type that Slack states for it. A proxy or an expired token yields a web page.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::container::BYTE_ORDER_MARK;

/// The bytes at each end of a file that show its format.
pub(crate) const SAMPLE_BYTES: usize = 1_024;
/// How many times smaller than stated a recompressed image may be. A proxy's placeholder is smaller still.
const MAX_SHRINKAGE: u64 = 20;

/// What a file's stated type implies for its content.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum FileKind {
    Html,
    /// A canvas or a post. Slack generates its download, so the stated size does not apply.
    Generated,
    /// Slack may remove the metadata of a photo and compress it again, but states the original size.
    Jpeg,
    Png,
    Heic,
    /// Another format that is never HTML.
    Binary,
    /// A format that may consist of HTML, such as a snippet or an old spreadsheet, or an unknown one.
    Other,
}

/// Why some content is not the stated file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Mismatch {
    #[error("the link leads to a web page; a proxy may block it, or the export's token may have been revoked")]
    WebPage,
    #[error("the download has {actual} bytes, but the export states {stated}; a proxy may have replaced it")]
    Size { actual: u64, stated: u64 },
}

/// The size of some content, and up to [`SAMPLE_BYTES`] of each end.
pub(crate) struct Sample<'a> {
    pub(crate) bytes: u64,
    pub(crate) head: &'a [u8],
    pub(crate) tail: &'a [u8],
}

impl FileKind {
    /// The name's extension decides if the media type does not.
    pub(crate) fn of(mode: &str, media_type: &str, name: &str) -> Self {
        if matches!(mode, "canvas" | "docs" | "list" | "post" | "quip" | "space") {
            return Self::Generated;
        }
        let extension = Path::new(name).extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
        let (class, subtype) = media_type.split_once('/').unwrap_or_default();
        let format = if matches!(subtype, "" | "octet-stream") { extension.as_str() } else { subtype };
        match format {
            "htm" | "html" | "xhtml+xml" => Self::Html,
            "jpeg" | "jpg" => Self::Jpeg,
            "png" => Self::Png,
            "heic" | "heif" => Self::Heic,
            "docx" | "gif" | "mp4" | "pdf" | "pptx" | "xlsx" | "zip" => Self::Binary,
            _ if format.starts_with("vnd.slack-") => Self::Generated,
            _ if matches!(class, "audio" | "image" | "video") || format.contains("officedocument") => Self::Binary,
            _ => Self::Other,
        }
    }

    /// Checks content against this kind and the stated size.
    pub(crate) fn check(self, stated: Option<u64>, content: &Sample<'_>) -> Result<(), Mismatch> {
        let stated = stated.filter(|bytes| *bytes > 0 && self != Self::Generated);
        let may_be_page = match self {
            Self::Html => stated.is_none_or(|stated| stated == content.bytes),
            Self::Other => stated == Some(content.bytes),
            _ => false,
        };
        if !may_be_page && is_web_page(content.head) {
            return Err(Mismatch::WebPage);
        }
        match stated {
            Some(stated) if stated != content.bytes && !self.is_recompressed(stated, content) => {
                Err(Mismatch::Size { actual: content.bytes, stated })
            }
            _ => Ok(()),
        }
    }

    /// Whether the content is a complete image of this kind, with a plausible size.
    fn is_recompressed(self, stated: u64, Sample { bytes, head, tail }: &Sample<'_>) -> bool {
        *bytes >= stated / MAX_SHRINKAGE
            && match self {
                Self::Jpeg => head.starts_with(b"\xff\xd8\xff") && tail.ends_with(b"\xff\xd9"),
                Self::Png => head.starts_with(b"\x89PNG") && tail.ends_with(b"IEND\xae\x42\x60\x82"),
                Self::Heic => head.get(4..8) == Some(b"ftyp".as_slice()),
                _ => false,
            }
    }
}

fn is_web_page(head: &[u8]) -> bool {
    let head = head.strip_prefix(&BYTE_ORDER_MARK).unwrap_or(head).trim_ascii_start().to_ascii_lowercase();
    let has = |tag: &&str| head.windows(tag.len()).any(|part| part == tag.as_bytes());
    head.starts_with(b"<") && ["<!doctype html", "<html", "<head>", "<body"].iter().any(has)
}
