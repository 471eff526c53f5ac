//! A self-test that checks that a scanner never reports an unexamined file as clean. It uses the harmless EICAR test
//! file, which all scanners report as a virus.
//!
//! Scanners have limits, and many report a file that exceeds them as clean: clamd does so for files above its
//! `MaxFileSize`, for archives nested too deeply, and for encrypted archives. The self-test hides the test file behind
//! each of these limits.

use std::{io, mem};

use bytes::Bytes;
use crc32fast::Hasher;
use hansard_zip::{Archive, Format};

use crate::address::Address;
use crate::content::Content;
use crate::error::SelfTestError;
use crate::scanner::{Scanner, Verdict};

/// A depth of nested archives that is greater than scanners unpack.
const NESTING_DEPTH: usize = 30;

/// The maximum size of a ZIP archive without ZIP64, the format that all scanners support.
const MAX_ARCHIVE_BYTES: u64 = u32::MAX as u64;

/// The format of the test archives: uncompressed, without flags, and dated 2026.
pub(crate) const ZIP_FORMAT: Format = Format { flags: 0, date: 0x5c21, ..Format::STORED };

/// Returns the harmless EICAR test file. It is stored reversed, so that scanners do not flag this source file or the
/// binary.
pub fn eicar_test_file() -> Vec<u8> {
    let mut file = std::hint::black_box(*b"*H+H$!ELIF-TSET-SURIVITNA-DRADNATS-RACIE$}7)CC7)^P(45XZP\\4[PA@%P!O5X");
    file.reverse();
    file.to_vec()
}

impl Scanner {
    /// Checks that the scanner finds a virus, and that it does not report one as clean that is encrypted, deeply
    /// nested, or at the end of an archive of the maximum file size. If that large archive is unscannable, returns the
    /// reason: such files will wait for a records officer.
    ///
    /// # Errors
    /// Fails if the scanner reports a test file as clean, or if the scanner is unavailable.
    pub async fn self_test(&self) -> Result<Option<String>, SelfTestError> {
        let virus = eicar_test_file();
        if !self.try_virus(&virus).await? {
            return Err(self.unfit(
                "the EICAR test file",
                "The scanner has no signatures yet: run freshclam.",
                "The scanner has no signatures.",
            ));
        }
        let encrypted = zip_archive("eicar.com", &[&[0; 12], &virus[..]].concat(), true);
        if self.scan(encrypted.len() as u64, in_memory(encrypted)).await? == Verdict::Clean {
            let remedy = "Set `AlertEncrypted yes` in clamd.conf.";
            return Err(self.unfit("an encrypted archive", remedy, "Configure it to block encrypted files."));
        }
        let deep = (0..NESTING_DEPTH).fold(virus.clone(), |file, _| zip_archive("inner", &file, false));
        if self.scan(deep.len() as u64, in_memory(deep)).await? == Verdict::Clean {
            let remedy = "Set `AlertExceedsMax yes` in clamd.conf.";
            return Err(self.unfit(
                "a virus in deeply nested archives",
                remedy,
                "Configure it to block archives that are nested too deeply.",
            ));
        }
        self.try_packings().await?;
        let (size, large) = large(&virus, self.max_file_bytes().min(MAX_ARCHIVE_BYTES));
        match self.scan(size, || large.clone()).await? {
            Verdict::Infected(_) => Ok(None),
            Verdict::Unscannable(why) => Ok(Some(why)),
            Verdict::Clean => {
                let what = format!("a virus in an archive of {size} bytes");
                let remedy = format!("Set `AlertExceedsMax yes` in clamd.conf, and `MaxFileSize` above {size}.");
                Err(self.unfit(&what, &remedy, "Configure it to scan or block files of every size and type."))
            }
        }
    }

    fn unfit(&self, what: &str, clamd: &str, other: &str) -> SelfTestError {
        let remedy = match self.address() {
            Address::Icap { .. } => format!("{other} If it uses clamd: {clamd}"),
            _ => clamd.to_owned(),
        };
        SelfTestError::Unfit { scanner: self.address().to_string(), what: what.to_owned(), remedy }
    }
}

fn in_memory(file: Vec<u8>) -> impl Fn() -> std::vec::IntoIter<Bytes> {
    let file = Bytes::from(file);
    move || vec![file.clone()].into_iter()
}

/// Builds an archive in memory, with the files that `fill` adds.
pub(crate) fn build_zip(format: Format, fill: impl FnOnce(&mut Archive<Vec<u8>>) -> io::Result<()>) -> Vec<u8> {
    let mut archive = Archive::new(Vec::new(), format);
    fill(&mut archive).and_then(|()| archive.finish()).expect("writing to memory cannot fail")
}

/// Builds an archive that contains one file. `encrypted` only flags the file as password-protected.
pub(crate) fn zip_archive(name: &str, content: &[u8], encrypted: bool) -> Vec<u8> {
    build_zip(Format { flags: encrypted.into(), ..ZIP_FORMAT }, |archive| archive.add(name, content))
}

/// Builds an archive of at most `max_bytes`, which contains zeros followed by the virus. Also returns its size.
fn large(virus: &[u8], max_bytes: u64) -> (u64, LargeFile) {
    // The headers and the central directory take fewer than 400 bytes.
    let count = max_bytes.saturating_sub(virus.len() as u64 + 400);
    let mut head = Vec::new();
    let tail = build_zip(ZIP_FORMAT, |archive| {
        // The zeros are left out here, and `LargeFile` supplies them between the head and the tail.
        head = mem::take(archive.start_file("zeros", crc32_of_zeros(count), count, count)?);
        archive.add("eicar.com", virus)
    });
    let size = (head.len() + tail.len()) as u64 + count;
    (size, LargeFile { head: Some(head.into()), zeros: count, tail: Some(tail.into()) })
}

/// Computes the CRC-32 of `count` zero bytes without reading them, by combining runs that double in length.
fn crc32_of_zeros(mut count: u64) -> u32 {
    let (mut sum, mut run) = (Hasher::new(), Hasher::new());
    run.update(&[0]);
    while count > 0 {
        if count & 1 == 1 {
            sum.combine(&run);
        }
        run.combine(&run.clone());
        count >>= 1;
    }
    sum.finalize()
}

#[derive(Clone)]
struct LargeFile {
    head: Option<Bytes>,
    zeros: u64,
    tail: Option<Bytes>,
}

impl Content for LargeFile {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        static ZEROS: [u8; 64 << 10] = [0; 64 << 10];
        if self.head.is_none() && self.zeros > 0 {
            let length = self.zeros.min(ZEROS.len() as u64);
            self.zeros -= length;
            return Ok(Some(Bytes::from_static(&ZEROS[..length as usize])));
        }
        Ok(self.head.take().or_else(|| self.tail.take()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crc32_matches_check_value_and_zero_shortcut() {
        assert_eq!(crc32fast::hash(b"123456789"), 0xcbf4_3926);
        for count in [0, 1, 2, 255, 100_000] {
            assert_eq!(crc32_of_zeros(count), crc32fast::hash(&vec![0; count as usize]), "{count}");
        }
    }

    #[test]
    fn binary_does_not_contain_eicar_string() {
        let (virus, executable) = (eicar_test_file(), std::fs::read(std::env::current_exe().unwrap()).unwrap());
        assert!(virus.starts_with(b"X5O!P%@AP") && virus.len() == 68);
        assert!(!executable.windows(virus.len()).any(|part| part == virus));
    }
}
