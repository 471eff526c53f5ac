//! One interface to a virus scanner, whichever protocol it speaks.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use bytes::Bytes;

use crate::address::Address;
use crate::clamd;
use crate::content::Content;
use crate::error::ScanError;
use crate::icap::{self, ServiceAddress, ServiceOptions};
use crate::inspected::InspectedContent;
use crate::packing::{Packing, Packings};
use crate::unpack::PackingDetector;
use crate::wire::{self, Failure};

/// The maximum number of characters that are kept of a text from the scanner, such as a threat name.
const MAX_TEXT_CHARS: usize = 200;
/// The start of the verdict's text when a scanner blocks a file without naming a threat.
const BLOCKED_PREFIX: &str = "blocked by the scanner with";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The scanner examined the whole file and found nothing.
    Clean,
    /// The scanner found the named threat.
    Infected(String),
    /// The file cannot be fully scanned, for the given reason. For example, it is encrypted, too deeply nested, too
    /// large, or in a format that the scanner cannot unpack.
    Unscannable(String),
}

impl Verdict {
    pub(crate) fn unscannable(reason: &str) -> Self {
        Self::Unscannable(single_line(reason))
    }

    /// The verdict when the scanner returns `response` instead of the file. The cause may be a virus or a password.
    pub(crate) fn blocked(response: &str) -> Self {
        Self::Infected(single_line(&format!("{BLOCKED_PREFIX} {response}")))
    }

    fn is_blocked(&self) -> bool {
        matches!(self, Self::Infected(name) if name.starts_with(BLOCKED_PREFIX))
    }

    /// Turns `Clean` into `Unscannable` unless the scanner received the whole file. Other verdicts also hold for a
    /// partial scan.
    pub(crate) fn downgrade_if_partial(self, sent_all: bool) -> Self {
        match self {
            Self::Clean if !sent_all => Self::unscannable("the scanner skips files of this type or size"),
            verdict => verdict,
        }
    }
}

/// Converts a reported threat name into a verdict. clamd also uses threat names for files that it could not scan.
pub(crate) fn threat_verdict(name: &str) -> Verdict {
    let is_unscannable =
        ["Heuristics.Limits.Exceeded", "Heuristics.Encrypted."].iter().any(|kind| name.starts_with(kind));
    if is_unscannable { Verdict::unscannable(name) } else { Verdict::Infected(single_line(name)) }
}

/// Replaces control characters with spaces, and truncates the text to [`MAX_TEXT_CHARS`].
fn single_line(text: &str) -> String {
    let shown = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    shown.take(MAX_TEXT_CHARS).collect::<String>().trim().to_owned()
}

/// Identifies a scanner and its database of virus signatures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signatures {
    /// The name and version that the scanner reports.
    pub scanner: String,
    /// Changes whenever the signatures are updated. Empty if the scanner does not report it.
    pub version: String,
    /// The date of the signatures in Unix seconds, or `None` if the scanner does not report it.
    pub date_s: Option<i64>,
}

#[derive(Debug)]
pub struct Scanner {
    address: Address,
    max_file_bytes: u64,
    /// The ICAP service's latest response to `OPTIONS`.
    service: Mutex<Option<ServiceOptions>>,
    /// The packings that the scanner opened in the self-test.
    supported_packings: Mutex<Packings>,
    /// Whether the scanner named the virus in the self-test, instead of only blocking the file.
    names_viruses: AtomicBool,
}

impl Scanner {
    /// Creates a client without connecting. Files larger than `max_file_bytes` are reported as unscannable. Run the
    /// [self-test](Self::self_test) before scanning any file.
    pub fn new(address: Address, max_file_bytes: u64) -> Self {
        Self {
            address,
            max_file_bytes,
            service: Mutex::default(),
            supported_packings: Mutex::default(),
            names_viruses: AtomicBool::new(false),
        }
    }

    pub fn address(&self) -> &Address {
        &self.address
    }

    pub fn max_file_bytes(&self) -> u64 {
        self.max_file_bytes
    }

    /// Queries the scanner's current signature version.
    pub async fn signatures(&self) -> Result<Signatures, ScanError> {
        let result = match &self.address {
            Address::Icap { host, service } => {
                self.fetch_options(ServiceAddress { host, service }).await.map(|service| {
                    let scanner = if service.name.is_empty() { "ICAP".to_owned() } else { single_line(&service.name) };
                    Signatures { scanner, version: service.tag, date_s: None }
                })
            }
            address => clamd::signatures(address).await,
        };
        result.map_err(|failure| self.error(failure))
    }

    /// Scans a file of `size` bytes. `open` returns the content from the start, and is called again if the file
    /// contains 7z archives.
    ///
    /// # Errors
    /// Fails if the scanner is unavailable or the file cannot be read. The file must then be scanned again.
    pub async fn scan<C: Content>(&self, size: u64, mut open: impl FnMut() -> C) -> Result<Verdict, ScanError> {
        if size > self.max_file_bytes {
            return Ok(Verdict::Unscannable(format!("the file is larger than {} bytes", self.max_file_bytes)));
        }
        if size == 0 {
            return Ok(Verdict::Clean);
        }
        let mut content =
            InspectedContent::new(ExactSizeContent { content: open(), remaining: size }, PackingDetector::new());
        let verdict = self.scan_raw(size, &mut content).await?;
        let mut supported_packings = *self.supported_packings.lock().unwrap_or_else(PoisonError::into_inner);
        match &verdict {
            // Most scanners report files that they cannot open as clean. The self-test has shown that this scanner
            // flags encrypted archives, so they need no check here.
            Verdict::Clean => supported_packings.add(Packing::Password),
            Verdict::Infected(reason) if verdict.is_blocked() && self.names_viruses.load(Ordering::Relaxed) => {
                return Ok(Verdict::unscannable(reason));
            }
            // A blocked file counts as infected, unless its packing explains why it was blocked.
            _ if verdict.is_blocked() => {}
            _ => return Ok(verdict),
        }
        loop {
            let (packings, next_pass) = content.finish().await.map_err(ScanError::Content)?;
            match (packings.first_not_in(supported_packings), next_pass) {
                (Some(packing), _) if verdict == Verdict::Clean => {
                    return Ok(Verdict::Unscannable(packing.to_string()));
                }
                (Some(packing), _) => {
                    return Ok(Verdict::Unscannable(format!(
                        "{packing}; the scanner blocked it, possibly because of a virus"
                    )));
                }
                (None, Some(detector)) => {
                    content = InspectedContent::new(ExactSizeContent { content: open(), remaining: size }, detector)
                }
                (None, None) => return Ok(verdict),
            }
        }
    }

    /// Returns whether the scanner blocks `virus`, and records whether the scanner also names the threat.
    pub(crate) async fn try_virus(&self, virus: &[u8]) -> Result<bool, ScanError> {
        let verdict = self.scan_raw(virus.len() as u64, vec![Bytes::copy_from_slice(virus)].into_iter()).await?;
        let is_detected = matches!(verdict, Verdict::Infected(_));
        self.names_viruses.store(is_detected && !verdict.is_blocked(), Ordering::Relaxed);
        Ok(is_detected)
    }

    /// Returns the scanner's own verdict, without checking the file's packing.
    async fn scan_raw(&self, size: u64, content: impl Content) -> Result<Verdict, ScanError> {
        let scanned = match &self.address {
            Address::Icap { host, service } => self.scan_by_icap(ServiceAddress { host, service }, size, content).await,
            address => clamd::scan(address, content).await,
        };
        scanned.map_err(|failure| self.error(failure))
    }

    /// Tests which packings the scanner opens. A clean verdict for a file with any other packing is not trusted.
    pub(crate) async fn try_packings(&self) -> Result<(), ScanError> {
        let is_clean = async |file: Vec<u8>| {
            let verdict = self.scan_raw(file.len() as u64, vec![Bytes::from(file)].into_iter()).await?;
            Ok::<_, ScanError>(verdict == Verdict::Clean)
        };
        let mut supported_packings = Packings::default();
        for packing in Packing::ALL {
            let Some(sample) = packing.sample() else { continue };
            // Some samples contain the virus uncompressed. If the scanner still finds it when the format's signature is
            // overwritten, the result does not show that it opens the format.
            let unsigned = [&b"none"[..], &sample[4..]].concat();
            if !is_clean(sample).await? && is_clean(unsigned).await? {
                supported_packings.add(packing);
            }
        }
        *self.supported_packings.lock().unwrap_or_else(PoisonError::into_inner) = supported_packings;
        Ok(())
    }

    async fn scan_by_icap(
        &self,
        address: ServiceAddress<'_>,
        size: u64,
        content: impl Content,
    ) -> Result<Verdict, Failure> {
        let cached = self.service.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let service = match cached {
            Some(service) => service,
            None => self.fetch_options(address).await?,
        };
        icap::scan(address, wire::connect(&self.address).await?, service.preview, size, content).await
    }

    async fn fetch_options(&self, address: ServiceAddress<'_>) -> Result<ServiceOptions, Failure> {
        let service = icap::options(address, wire::connect(&self.address).await?).await?;
        *self.service.lock().unwrap_or_else(PoisonError::into_inner) = Some(service.clone());
        Ok(service)
    }

    fn error(&self, failure: Failure) -> ScanError {
        match failure {
            Failure::Scanner(reason) => ScanError::Unavailable { scanner: self.address.to_string(), why: reason },
            Failure::Content(error) => ScanError::Content(error),
        }
    }
}

/// Fails if the content does not have its declared size, because a part of a file may be clean although the whole file
/// is not.
struct ExactSizeContent<C> {
    content: C,
    remaining: u64,
}

impl<C: Content> Content for ExactSizeContent<C> {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        let piece = self.content.next_chunk().await?;
        let length = piece.as_ref().map_or(0, |piece| piece.len() as u64);
        match self.remaining.checked_sub(length) {
            Some(remaining) if piece.is_some() || remaining == 0 => self.remaining = remaining,
            _ => {
                return Err(io::Error::new(
                    io::ErrorKind::InvalidData,
                    "the file's size differs from its declared size",
                ));
            }
        }
        Ok(piece)
    }
}
