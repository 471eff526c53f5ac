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
const NAME: usize = 200;
/// The start of the verdict's text when a scanner blocks a file without naming a threat.
const HELD_BACK: &str = "blocked by the scanner with";

/// The result of scanning a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The scanner examined the whole file and found nothing.
    Clean,
    /// The scanner found the named threat.
    Infected(String),
    /// The file cannot be fully scanned, for the given reason: it is encrypted, too deeply nested or too large.
    Unscannable(String),
}

impl Verdict {
    pub(crate) fn unscannable(why: &str) -> Self {
        Self::Unscannable(line(why))
    }

    /// The verdict when the scanner returns `response` instead of the file. The cause may be a virus or a password.
    pub(crate) fn held_back(answer: &str) -> Self {
        Self::Infected(line(&format!("{HELD_BACK} {answer}")))
    }

    fn is_held_back(&self) -> bool {
        matches!(self, Self::Infected(name) if name.starts_with(HELD_BACK))
    }

    /// Turns `Clean` into `Unscannable` unless the scanner received the whole file. Other verdicts also hold for a
    /// partial scan.
    pub(crate) fn of_all(self, whole: bool) -> Self {
        match self {
            Self::Clean if !whole => Self::unscannable("the scanner skips files of this type or size"),
            said => said,
        }
    }
}

/// Converts a reported threat name into a verdict. clamd also uses threat names for files that it could not scan.
pub(crate) fn found(name: &str) -> Verdict {
    let unseen = ["Heuristics.Limits.Exceeded", "Heuristics.Encrypted."].iter().any(|kind| name.starts_with(kind));
    if unseen { Verdict::unscannable(name) } else { Verdict::Infected(line(name)) }
}

/// Replaces control characters with spaces, and truncates the text to [`MAX_TEXT_CHARS`].
fn line(text: &str) -> String {
    let shown = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    shown.take(NAME).collect::<String>().trim().to_owned()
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

/// A client for one virus scanner, over clamd's protocol or ICAP.
#[derive(Debug)]
pub struct Scanner {
    address: Address,
    largest: u64,
    /// The ICAP service's latest response to `OPTIONS`.
    service: Mutex<Option<ServiceOptions>>,
    /// The packings that the scanner opened in the self-test.
    opens: Mutex<Packings>,
    /// Whether the scanner named the virus in the self-test, instead of only blocking the file.
    names_viruses: AtomicBool,
}

impl Scanner {
    /// Creates a client without connecting. Files larger than `max_file_bytes` are reported as unscannable. Run the
    /// [self-test](Self::self_test) before scanning any file.
    pub fn new(address: Address, largest: u64) -> Self {
        Self {
            address,
            largest,
            service: Mutex::default(),
            opens: Mutex::default(),
            names_viruses: AtomicBool::new(false),
        }
    }

    pub fn address(&self) -> &Address {
        &self.address
    }

    pub fn largest(&self) -> u64 {
        self.largest
    }

    /// Queries the scanner's current signature version.
    ///
    /// # Errors
    /// Fails if the scanner is unavailable.
    pub async fn signatures(&self) -> Result<Signatures, ScanError> {
        let asked = match &self.address {
            Address::Icap { host, service } => {
                self.ask_service(ServiceAddress { host, service }).await.map(|service| {
                    let scanner = if service.name.is_empty() { "ICAP".to_owned() } else { line(&service.name) };
                    Signatures { scanner, version: service.tag, date_s: None }
                })
            }
            address => clamd::signatures(address).await,
        };
        asked.map_err(|trouble| self.error(trouble))
    }

    /// Scans a file of `size` bytes. `open` returns the content from the start, and is called again if the file
    /// contains 7z archives.
    ///
    /// # Errors
    /// Fails if the scanner is unavailable or the file cannot be read. The file must then be scanned again.
    pub async fn scan<C: Content>(&self, size: u64, mut open: impl FnMut() -> C) -> Result<Verdict, ScanError> {
        if size > self.largest {
            return Ok(Verdict::Unscannable(format!("the file is larger than {} bytes", self.largest)));
        }
        if size == 0 {
            return Ok(Verdict::Clean);
        }
        let mut content =
            InspectedContent::new(ExactSizeContent { content: open(), left: size }, PackingDetector::new());
        let verdict = self.ask(size, &mut content).await?;
        let mut opens = *self.opens.lock().unwrap_or_else(PoisonError::into_inner);
        match &verdict {
            // Most scanners report files that they cannot open as clean. The self-test has shown that this scanner
            // flags encrypted archives, so they need no check here.
            Verdict::Clean => opens.add(Packing::Password),
            Verdict::Infected(how) if verdict.is_held_back() && self.names_viruses.load(Ordering::Relaxed) => {
                return Ok(Verdict::unscannable(how));
            }
            // A blocked file counts as infected, unless its packing explains why it was blocked.
            _ if verdict.is_held_back() => {}
            _ => return Ok(verdict),
        }
        loop {
            let (packings, again) = content.finish().await.map_err(ScanError::Content)?;
            match (packings.beyond(opens), again) {
                (Some(packing), _) if verdict == Verdict::Clean => {
                    return Ok(Verdict::Unscannable(packing.to_string()));
                }
                (Some(packing), _) => {
                    return Ok(Verdict::Unscannable(format!(
                        "{packing}; the scanner blocked it, possibly because of a virus"
                    )));
                }
                (None, Some(detector)) => {
                    content = InspectedContent::new(ExactSizeContent { content: open(), left: size }, detector)
                }
                (None, None) => return Ok(verdict),
            }
        }
    }

    /// Returns whether the scanner blocks `virus`, and records whether the scanner also names the threat.
    pub(crate) async fn try_virus(&self, virus: &[u8]) -> Result<bool, ScanError> {
        let verdict = self.ask(virus.len() as u64, vec![Bytes::copy_from_slice(virus)].into_iter()).await?;
        let is_stopped = matches!(verdict, Verdict::Infected(_));
        self.names_viruses.store(is_stopped && !verdict.is_held_back(), Ordering::Relaxed);
        Ok(is_stopped)
    }

    /// Returns the scanner's own verdict, without checking the file's packing.
    async fn ask(&self, size: u64, content: impl Content) -> Result<Verdict, ScanError> {
        let scanned = match &self.address {
            Address::Icap { host, service } => self.scan_by_icap(ServiceAddress { host, service }, size, content).await,
            address => clamd::scan(address, content).await,
        };
        scanned.map_err(|trouble| self.error(trouble))
    }

    /// Tests which packings the scanner opens. A clean verdict for a file with any other packing is not trusted.
    pub(crate) async fn try_packings(&self) -> Result<(), ScanError> {
        let is_clean = async |file: Vec<u8>| {
            let verdict = self.ask(file.len() as u64, vec![Bytes::from(file)].into_iter()).await?;
            Ok::<_, ScanError>(verdict == Verdict::Clean)
        };
        let mut opens = Packings::default();
        for packing in Packing::ALL {
            let Some(sample) = packing.sample() else { continue };
            // Some samples contain the virus uncompressed. If the scanner still finds it when the format's signature is
            // overwritten, the result does not show that it opens the format.
            let unsigned = [&b"none"[..], &sample[4..]].concat();
            if !is_clean(sample).await? && is_clean(unsigned).await? {
                opens.add(packing);
            }
        }
        *self.opens.lock().unwrap_or_else(PoisonError::into_inner) = opens;
        Ok(())
    }

    async fn scan_by_icap(
        &self,
        place: ServiceAddress<'_>,
        size: u64,
        content: impl Content,
    ) -> Result<Verdict, Failure> {
        let known = self.service.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let service = match known {
            Some(service) => service,
            None => self.ask_service(place).await?,
        };
        icap::scan(place, wire::connect(&self.address).await?, service.preview, size, content).await
    }

    async fn ask_service(&self, place: ServiceAddress<'_>) -> Result<ServiceOptions, Failure> {
        let service = icap::options(place, wire::connect(&self.address).await?).await?;
        *self.service.lock().unwrap_or_else(PoisonError::into_inner) = Some(service.clone());
        Ok(service)
    }

    fn error(&self, trouble: Failure) -> ScanError {
        match trouble {
            Failure::Scanner(why) => ScanError::Unavailable { scanner: self.address.to_string(), why },
            Failure::Content(error) => ScanError::Content(error),
        }
    }
}

/// Fails if the content does not have its declared size, because a part of a file may be clean although the whole file
/// is not.
struct ExactSizeContent<C> {
    content: C,
    left: u64,
}

impl<C: Content> Content for ExactSizeContent<C> {
    async fn piece(&mut self) -> io::Result<Option<Bytes>> {
        let piece = self.content.piece().await?;
        let length = piece.as_ref().map_or(0, |piece| piece.len() as u64);
        match self.left.checked_sub(length) {
            Some(left) if piece.is_some() || left == 0 => self.left = left,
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
