//! A file's metadata, which is stored next to the file and encrypted in the same way.

use crate::ticket::{hex, unhex};

/// The metadata that the client declares when an upload begins.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UploadMetadata {
    /// The file name. It must not contain a line break.
    pub name: String,
    pub bytes: u64,
    pub uploader: [u8; 16],
    /// The start of the upload, in Unix seconds.
    pub started_s: i64,
}

/// The metadata of a completely uploaded file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Info {
    pub metadata: UploadMetadata,
    /// The SHA-256 hash of the unencrypted content.
    pub sha256: [u8; 32],
    /// The media type detected from the content, such as `image/png`.
    pub media_type: String,
    /// The offsets at which the stored parts begin, in ascending order.
    pub(crate) parts: Vec<u64>,
}

impl UploadMetadata {
    pub(crate) fn encode(&self) -> String {
        let Self { name, bytes, uploader, started_s } = self;
        format!("{bytes} {} {started_s} {name}", hex(uploader))
    }

    pub(crate) fn decode(text: &str) -> Option<Self> {
        let mut parts = text.splitn(4, ' ');
        Some(Self {
            bytes: parts.next()?.parse().ok()?,
            uploader: unhex(parts.next()?)?,
            started_s: parts.next()?.parse().ok()?,
            name: parts.next()?.to_owned(),
        })
    }
}

impl Info {
    pub(crate) fn encode(&self) -> String {
        let parts: Vec<String> = self.parts.iter().map(u64::to_string).collect();
        format!("{}\n{} {}\n{}", self.metadata.encode(), hex(&self.sha256), self.media_type, parts.join(" "))
    }

    pub(crate) fn decode(text: &str) -> Option<Self> {
        let mut lines = text.split('\n');
        let metadata = UploadMetadata::decode(lines.next()?)?;
        let (sha256, media_type) = lines.next()?.split_once(' ')?;
        let parts = lines.next()?.split(' ').filter(|part| !part.is_empty()).map(str::parse);
        let parts = parts.collect::<Result<_, _>>().ok()?;
        Some(Self { metadata, sha256: unhex(sha256)?, media_type: media_type.to_owned(), parts })
    }
}

const ARCHIVE: &str = "application/zip";

/// Office documents are ZIP archives. Maps the folder that holds a document's content to its media type.
const DOCUMENTS: [(&[u8], &str); 4] = [
    (b"word/", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"),
    (b"xl/", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
    (b"ppt/", "application/vnd.openxmlformats-officedocument.presentationml.presentation"),
    (b"visio/", "application/vnd.ms-visio.drawing"),
];

/// Returns whether a file starts like a ZIP archive, in which case its end is needed to detect its type.
pub(crate) fn is_archive(head: &[u8]) -> bool {
    infer::get(head).is_some_and(|kind| is_archive_type(kind.mime_type()))
}

/// Includes the Office types, because `infer` guesses those from the first member only, so they must be checked too.
fn is_archive_type(known: &str) -> bool {
    known == ARCHIVE || DOCUMENTS.iter().any(|(_, kind)| *kind == known)
}

/// Detects the media type from the start of a file and, for an archive, from its end. The file name is ignored.
pub(crate) fn media_type(head: &[u8], tail: &[u8]) -> String {
    let known = infer::get(head).map(|kind| kind.mime_type());
    let known = if known.is_some_and(is_archive_type) { document(head, tail).or(Some(ARCHIVE)) } else { known };
    known.unwrap_or(if is_text(head) { "text/plain" } else { "application/octet-stream" }).to_owned()
}

/// Returns the media type if the archive is an Office document. The members can be in any order, so all names in `head`
/// and `tail` are checked.
fn document(head: &[u8], tail: &[u8]) -> Option<&'static str> {
    let parts: Vec<_> = entries(head, b"PK\x03\x04", 26, 30).chain(entries(tail, b"PK\x01\x02", 28, 46)).collect();
    let is_document = parts.contains(&b"[Content_Types].xml".as_slice());
    let holds = |folder: &[u8]| parts.iter().any(|part| part.starts_with(folder));
    DOCUMENTS.iter().find(|(folder, _)| is_document && holds(folder)).map(|(_, kind)| *kind)
}

/// Returns the member names from the ZIP headers that start with `signature`. `length` and `name` are the offsets of
/// the name's length and of the name within a header.
fn entries<'a>(
    bytes: &'a [u8],
    signature: &'static [u8],
    length: usize,
    name: usize,
) -> impl Iterator<Item = &'a [u8]> {
    let headers = bytes.windows(signature.len()).enumerate().filter(move |(_, found)| *found == signature);
    headers.filter_map(move |(at, _)| {
        let length = bytes.get(at + length..at + length + 2)?.try_into().ok()?;
        bytes.get(at + name..at + name + usize::from(u16::from_le_bytes(length)))
    })
}

fn is_text(head: &[u8]) -> bool {
    let valid = match std::str::from_utf8(head) {
        Ok(_) => true,
        // `head` may end in the middle of a character.
        Err(error) => error.error_len().is_none(),
    };
    valid && !head.is_empty() && !head.iter().any(|byte| *byte < b' ' && !b"\t\n\x0c\r\x1b".contains(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_round_trips() {
        let metadata = UploadMetadata { name: "a  b.txt ".into(), bytes: 5, uploader: [7; 16], started_s: -3 };
        for parts in [vec![], vec![0, 4]] {
            let info = Info { metadata: metadata.clone(), sha256: [8; 32], media_type: "text/plain".into(), parts };
            assert_eq!(Info::decode(&info.encode()), Some(info));
        }
        assert_eq!(Info::decode(&metadata.encode()), None);
    }

    #[test]
    fn media_type_is_detected_from_content() {
        for (head, expected) in [
            (&b"\x89PNG\r\n\x1a\n"[..], "image/png"),
            (b"%PDF-1.7", "application/pdf"),
            (b"<!DOCTYPE html><script>", "text/html"),
            ("Gr\u{fc}\u{df}e".as_bytes(), "text/plain"),
            (&"\u{fc}".as_bytes()[..1], "text/plain"),
            (b"\x00\x01", "application/octet-stream"),
            (b"", "application/octet-stream"),
        ] {
            assert_eq!(media_type(head, head), expected, "{head:?}");
        }
    }

    /// Builds the local headers and the central directory of a ZIP archive with these member names.
    fn archive(parts: &[&str]) -> (Vec<u8>, Vec<u8>) {
        let header = |signature: &[u8], length: usize, name: usize, part: &str| {
            let mut bytes = vec![0; name];
            bytes[..4].copy_from_slice(signature);
            bytes[length] = part.len().try_into().unwrap();
            [bytes, part.into()].concat()
        };
        let head = parts.iter().flat_map(|part| header(b"PK\x03\x04", 26, 30, part)).collect();
        (head, parts.iter().flat_map(|part| header(b"PK\x01\x02", 28, 46, part)).collect())
    }

    #[test]
    fn office_document_is_detected_in_any_member_order() {
        let docx = ["[Content_Types].xml", "_rels/.rels", "docProps/core.xml", "docProps/app.xml", "word/document.xml"];
        let (head, tail) = archive(&docx);
        assert!(is_archive(&head), "archives are detected by their first parts");
        assert!(media_type(&head, &[]).ends_with("wordprocessingml.document"));
        let (large, _) = archive(&docx[..2]);
        assert!(media_type(&large, &tail).ends_with("wordprocessingml.document"));
        let (head, tail) = archive(&["word/secrets.txt", "b.txt"]);
        assert_eq!(media_type(&head, &tail), ARCHIVE);
        assert_eq!(media_type(&head[..40], b"PK\x01\x02"), ARCHIVE);
    }
}
