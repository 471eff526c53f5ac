//! A message's attachments, and virus scanners' verdicts on them. Both are content values, so they are erased with the
//! content. A file whose key is erased can no longer be decrypted.
//!
//! [`crate::Content::files`] has one line per file: id, key, SHA-256, size, media type, name.
//! [`crate::Content::verdict`] has three lines: the file's position, its state and the date of the signatures; the
//! scanner; the finding. Both encodings are canonical.

use std::fmt;

use crate::base::ids::FileId;
use crate::limits::{MAX_FILE_NAME_BYTES, MAX_FILES, MAX_MEDIA_TYPE_BYTES};

/// A file's encryption key. `Debug` does not print it.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct FileKey(pub [u8; 32]);

impl fmt::Debug for FileKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FileKey(..)")
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct File {
    pub id: FileId,
    pub key: FileKey,
    pub sha256: [u8; 32],
    pub bytes: u64,
    /// The media type detected from the contents, such as `image/png`.
    pub media_type: String,
    /// The display name: one line of at most 255 bytes. It is never used as a path.
    pub name: String,
}

impl File {
    fn read(line: &str) -> Option<Self> {
        let mut parts = line.splitn(6, ' ');
        let mut next = || parts.next();
        let (id, key, sha256) = (next()?.parse().ok()?, hash(next()?)?, hash(next()?)?);
        let (bytes, media_type, name) = (next()?.parse().ok()?, next()?.to_owned(), next()?.to_owned());
        let file = Self { id, key: FileKey(key), sha256, bytes, media_type, name };
        (is_media_type(&file.media_type) && is_name(&file.name)).then_some(file)
    }
}

impl fmt::Display for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, key, sha256, bytes, media_type, name } = self;
        write!(f, "{id} {} {} {bytes} {media_type} {name}", Hex(&key.0), Hex(sha256))
    }
}

/// Whether `name` is a valid file name: one line, not blank, and not too long.
pub fn is_name(name: &str) -> bool {
    name.len() <= MAX_FILE_NAME_BYTES && !name.trim().is_empty() && !name.chars().any(char::is_control)
}

/// Whether this is a media type without parameters: `image/png`.
pub fn is_media_type(text: &str) -> bool {
    let part = |part: &str| {
        let fits = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"!#$&^_.+-".contains(&byte);
        !part.is_empty() && part.bytes().all(fits)
    };
    text.len() <= MAX_MEDIA_TYPE_BYTES && text.split_once('/').is_some_and(|(kind, form)| part(kind) && part(form))
}

/// Formats files as a content value.
pub fn files_text(files: &[File]) -> String {
    files.iter().map(File::to_string).collect::<Vec<_>>().join("\n")
}

/// Parses the output of [`files_text`]: 1 to 10 files without duplicates. Returns `None` for other input.
pub fn files(text: &str) -> Option<Vec<File>> {
    let found: Vec<File> = text.split('\n').map(File::read).collect::<Option<_>>()?;
    let is_unique = found.iter().enumerate().all(|(at, file)| found[..at].iter().all(|other| other.id != file.id));
    (is_unique && found.len() <= MAX_FILES && files_text(&found) == text).then_some(found)
}

/// A file's virus scan state. The numbers are stored, and match `hansard.v1.FileState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum FileState {
    /// The file has not been scanned yet, and cannot be opened.
    #[default]
    Waiting = 0,
    /// The scan found nothing. Users who may see the message may open the file.
    Clean = 1,
    /// The scan found a threat. The file cannot be opened.
    Infected = 2,
    /// The file cannot be fully scanned, for example because it is encrypted. It cannot be opened.
    Unscannable = 3,
}

impl FileState {
    pub const ALL: [Self; 4] = [Self::Waiting, Self::Clean, Self::Infected, Self::Unscannable];

    /// The state's public name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Clean => "clean",
            Self::Infected => "infected",
            Self::Unscannable => "unscannable",
        }
    }
}

/// The scan states of a message's files, three bits each. 0 while all files are waiting for a scan.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FileStates(u32);

impl FileStates {
    const BITS: u32 = 3;

    /// Returns the state of the file at `position`, counted from 1.
    pub fn of(self, position: usize) -> FileState {
        let bits = self.0 >> Self::shift(position) & 7;
        FileState::ALL.get(bits as usize).copied().unwrap_or_default()
    }

    /// Returns a copy with the state of one file replaced.
    #[must_use]
    pub fn with(self, position: usize, state: FileState) -> Self {
        let shift = Self::shift(position);
        Self(self.0 & !(7 << shift) | (state as u32) << shift)
    }

    /// Returns the number used in rows and protocol messages.
    pub const fn number(self) -> u32 {
        self.0
    }

    pub fn from_number(number: u64) -> Option<Self> {
        let states = Self(u32::try_from(number).ok()?);
        let again = (1..=MAX_FILES).fold(Self::default(), |all, position| all.with(position, states.of(position)));
        (again == states).then_some(states)
    }

    fn shift(position: usize) -> u32 {
        (position.clamp(1, MAX_FILES) as u32 - 1) * Self::BITS
    }
}

/// The scanner name in a verdict that allows a file without a scan, because no scanner is in use.
pub const NO_SCANNER: &str = "none";

/// A virus scanner's result for a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Verdict {
    /// The file's position in its message, counted from 1.
    pub file: usize,
    /// The file's new state. Never [`FileState::Waiting`].
    pub state: FileState,
    /// The date of the virus signatures, in seconds UTC, or 0 if unknown.
    pub signatures_s: i64,
    /// The scanner's name and version, on one line. `none` if the company has no scanner.
    pub scanner: String,
    /// The threat that was found, or the reason why the file cannot be scanned. One line, possibly empty.
    pub found: String,
}

impl Verdict {
    /// Parses the output of `to_string`. Returns `None` for other input.
    pub fn read(text: &str) -> Option<Self> {
        let mut lines = text.split('\n');
        let (head, scanner, found) = (lines.next()?, lines.next()?, lines.next()?);
        let mut parts = head.split(' ');
        let (file, name, signatures_s) = (parts.next()?.parse().ok()?, parts.next()?, parts.next()?.parse().ok()?);
        let state = FileState::ALL[1..].iter().copied().find(|state| state.name() == name)?;
        let verdict = Self { file, state, signatures_s, scanner: scanner.to_owned(), found: found.to_owned() };
        let is_valid = (1..=MAX_FILES).contains(&file) && !scanner.trim().is_empty();
        let lines = ![scanner, found].iter().any(|line| line.chars().any(char::is_control));
        (is_valid && lines && verdict.to_string() == text).then_some(verdict)
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, state, signatures_s, scanner, found } = self;
        write!(f, "{file} {} {signatures_s}\n{scanner}\n{found}", state.name())
    }
}

struct Hex<'a>(&'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// Parses 32 bytes from hexadecimal digits. Callers reject upper case by comparing with the re-encoded text.
fn hash(text: &str) -> Option<[u8; 32]> {
    let mut out = [0; 32];
    if text.len() != 2 * out.len() {
        return None;
    }
    for (at, byte) in out.iter_mut().enumerate() {
        *byte = u8::from_str_radix(text.get(2 * at..2 * at + 2)?, 16).ok()?;
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(id: u8, name: &str) -> File {
        File {
            id: FileId::from_bytes([id; 16]),
            key: FileKey([0xab; 32]),
            sha256: [id; 32],
            bytes: 68,
            media_type: "image/svg+xml".into(),
            name: name.into(),
        }
    }

    #[test]
    fn file_list_is_canonical_and_debug_hides_keys() {
        let two = vec![file(1, "a b.txt"), file(2, " ../../etc/passwd")];
        let text = files_text(&two);
        assert_eq!(files(&text), Some(two.clone()));
        assert!(!format!("{two:?}").contains("ab, ab") && !format!("{two:?}").contains("171"));
        for bad in [
            String::new(),
            format!("{text}\n"),
            text.to_uppercase(),
            text.replace(" 68 ", " +68 "),
            text.replace("image/", "image"),
            files_text(&[file(1, "a"), file(1, "b")]),
            files_text(&[file(1, " ")]),
            files_text(&[file(1, "a\tb")]),
            files_text(&[file(1, &"x".repeat(MAX_FILE_NAME_BYTES + 1))]),
            files_text(&(0..=MAX_FILES as u8).map(|id| file(id, "x")).collect::<Vec<_>>()),
        ] {
            assert_eq!(files(&bad), None, "{bad:?}");
        }
    }

    #[test]
    fn each_file_has_an_independent_scan_state() {
        let states = FileStates::default().with(1, FileState::Clean).with(MAX_FILES, FileState::Unscannable);
        let states = states.with(1, FileState::Infected);
        let of = [1, 2, MAX_FILES].map(|position| states.of(position));
        assert_eq!(of, [FileState::Infected, FileState::Waiting, FileState::Unscannable]);
        assert_eq!(FileStates::from_number(states.number().into()), Some(states));
        assert_eq!((FileStates::from_number(7), FileStates::from_number(1 << 30)), (None, None));
    }

    #[test]
    fn verdict_parser_accepts_only_canonical_text() {
        let found = Verdict {
            file: 2,
            state: FileState::Infected,
            signatures_s: 1_766_000_000,
            scanner: "ClamAV 1.4.6".into(),
            found: "Eicar".into(),
        };
        let text = found.to_string();
        assert_eq!(
            (Verdict::read(&text).as_ref(), &*text),
            (Some(&found), "2 infected 1766000000\nClamAV 1.4.6\nEicar")
        );
        for bad in [
            "",
            "2 clean 0",
            "0 clean 0\nx\n",
            "11 clean 0\nx\n",
            "1 waiting 0\nx\n",
            "1 clean 0\n\n",
            "1 clean 0\nx\n\n",
            "1 clean 00\nx\n",
        ] {
            assert_eq!(Verdict::read(bad), None, "{bad:?}");
        }
    }
}
