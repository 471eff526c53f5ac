//! The metadata of a file, which is stored beside it and sealed in the same way.

use crate::ticket::{hex, unhex};

/// What is announced when an upload begins.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct About {
    /// What people call it: a line.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// Who uploads it.
    pub uploader: [u8; 16],
    /// When, seconds since 1970.
    pub begun_s: i64,
}

/// What is known once all of it is there.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Info {
    /// What was announced.
    pub about: About,
    /// The SHA-256 of all of it.
    pub sha256: [u8; 32],
    /// What it is, by its first bytes: `image/png`.
    pub media_type: String,
    /// The offsets at which its parts begin, ascending.
    pub(crate) parts: Vec<u64>,
}

impl About {
    pub(crate) fn write(&self) -> String {
        let Self { name, bytes, uploader, begun_s } = self;
        format!("{bytes} {} {begun_s} {name}", hex(uploader))
    }

    pub(crate) fn read(text: &str) -> Option<Self> {
        let mut parts = text.splitn(4, ' ');
        Some(Self {
            bytes: parts.next()?.parse().ok()?,
            uploader: unhex(parts.next()?)?,
            begun_s: parts.next()?.parse().ok()?,
            name: parts.next()?.to_owned(),
        })
    }
}

impl Info {
    pub(crate) fn write(&self) -> String {
        let parts: Vec<String> = self.parts.iter().map(u64::to_string).collect();
        format!("{}\n{} {}\n{}", self.about.write(), hex(&self.sha256), self.media_type, parts.join(" "))
    }

    pub(crate) fn read(text: &str) -> Option<Self> {
        let mut lines = text.split('\n');
        let about = About::read(lines.next()?)?;
        let (sha256, media_type) = lines.next()?.split_once(' ')?;
        let parts = lines.next()?.split(' ').filter(|part| !part.is_empty()).map(str::parse);
        let parts = parts.collect::<Result<_, _>>().ok()?;
        Some(Self { about, sha256: unhex(sha256)?, media_type: media_type.to_owned(), parts })
    }
}

const ARCHIVE: &str = "application/zip";

/// Office documents are archives: the folder that each kind keeps its content in.
const DOCUMENTS: [(&[u8], &str); 4] = [
    (b"word/", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"),
    (b"xl/", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
    (b"ppt/", "application/vnd.openxmlformats-officedocument.presentationml.presentation"),
    (b"visio/", "application/vnd.ms-visio.drawing"),
];

/// Whether a file begins as an archive does, whose end says what is in it.
pub(crate) fn is_archive(head: &[u8]) -> bool {
    infer::get(head).is_some_and(|kind| is_archive_type(kind.mime_type()))
}

/// Archives are taken for documents by their first part alone, so what is said to be one is looked into as well.
fn is_archive_type(known: &str) -> bool {
    known == ARCHIVE || DOCUMENTS.iter().any(|(_, kind)| *kind == known)
}

/// What a file is, by how it begins, and an archive also by how it ends. What a name says counts for nothing.
pub(crate) fn media_type(head: &[u8], tail: &[u8]) -> String {
    let known = infer::get(head).map(|kind| kind.mime_type());
    let known = if known.is_some_and(is_archive_type) { document(head, tail).or(Some(ARCHIVE)) } else { known };
    known.unwrap_or(if is_text(head) { "text/plain" } else { "application/octet-stream" }).to_owned()
}

/// Programs put the parts of a document into its archive in any order, so all are looked at that are at hand.
fn document(head: &[u8], tail: &[u8]) -> Option<&'static str> {
    let parts: Vec<_> = entries(head, b"PK\x03\x04", 26, 30).chain(entries(tail, b"PK\x01\x02", 28, 46)).collect();
    let is_document = parts.contains(&b"[Content_Types].xml".as_slice());
    let holds = |folder: &[u8]| parts.iter().any(|part| part.starts_with(folder));
    DOCUMENTS.iter().find(|(folder, _)| is_document && holds(folder)).map(|(_, kind)| *kind)
}

/// The names behind an archive's headers of one kind, which say at one place how long the name is that begins at the other.
fn entries<'a>(bytes: &'a [u8], mark: &'static [u8], length: usize, name: usize) -> impl Iterator<Item = &'a [u8]> {
    let headers = bytes.windows(mark.len()).enumerate().filter(move |(_, found)| *found == mark);
    headers.filter_map(move |(at, _)| {
        let length = bytes.get(at + length..at + length + 2)?.try_into().ok()?;
        bytes.get(at + name..at + name + usize::from(u16::from_le_bytes(length)))
    })
}

fn is_text(head: &[u8]) -> bool {
    let valid = match std::str::from_utf8(head) {
        Ok(_) => true,
        // A letter may be cut in two.
        Err(error) => error.error_len().is_none(),
    };
    valid && !head.is_empty() && !head.iter().any(|byte| *byte < b' ' && !b"\t\n\x0c\r\x1b".contains(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_known_comes_back() {
        let about = About { name: "a  b.txt ".into(), bytes: 5, uploader: [7; 16], begun_s: -3 };
        for parts in [vec![], vec![0, 4]] {
            let info = Info { about: about.clone(), sha256: [8; 32], media_type: "text/plain".into(), parts };
            assert_eq!(Info::read(&info.write()), Some(info));
        }
        assert_eq!(Info::read(&about.write()), None);
    }

    #[test]
    fn types_go_by_content() {
        for (head, wanted) in [
            (&b"\x89PNG\r\n\x1a\n"[..], "image/png"),
            (b"%PDF-1.7", "application/pdf"),
            (b"<!DOCTYPE html><script>", "text/html"),
            ("Gr\u{fc}\u{df}e".as_bytes(), "text/plain"),
            (&"\u{fc}".as_bytes()[..1], "text/plain"),
            (b"\x00\x01", "application/octet-stream"),
            (b"", "application/octet-stream"),
        ] {
            assert_eq!(media_type(head, head), wanted, "{head:?}");
        }
    }

    /// An archive's headers of these parts, as they stand before each and once more at its end.
    fn archive(parts: &[&str]) -> (Vec<u8>, Vec<u8>) {
        let header = |mark: &[u8], length: usize, name: usize, part: &str| {
            let mut bytes = vec![0; name];
            bytes[..4].copy_from_slice(mark);
            bytes[length] = part.len().try_into().unwrap();
            [bytes, part.into()].concat()
        };
        let head = parts.iter().flat_map(|part| header(b"PK\x03\x04", 26, 30, part)).collect();
        (head, parts.iter().flat_map(|part| header(b"PK\x01\x02", 28, 46, part)).collect())
    }

    #[test]
    fn office_documents_are_no_archives_in_whatever_order_their_parts_are() {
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
