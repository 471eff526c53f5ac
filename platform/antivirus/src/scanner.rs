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

/// Characters of what a scanner found that are kept.
const NAME: usize = 200;
/// What is said of a file that a scanner has not let pass, though it has named nothing.
const HELD_BACK: &str = "blocked by the scanner with";

/// What a scanner says of a file that it was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It has looked at all of it and found nothing.
    Clean,
    /// It has found this.
    Infected(String),
    /// It can't look at all of it, and this is why: encrypted, packed too deep, too large.
    Unscannable(String),
}

impl Verdict {
    pub(crate) fn unscannable(why: &str) -> Self {
        Self::Unscannable(line(why))
    }

    /// The scanner has sent this instead of the file. It may do so for a virus, and for a password.
    pub(crate) fn held_back(answer: &str) -> Self {
        Self::Infected(line(&format!("{HELD_BACK} {answer}")))
    }

    fn is_held_back(&self) -> bool {
        matches!(self, Self::Infected(name) if name.starts_with(HELD_BACK))
    }

    /// The verdict if the scanner has taken all of the file, or only a part of it, of which it can say what it found.
    pub(crate) fn of_all(self, whole: bool) -> Self {
        match self {
            Self::Clean if !whole => Self::unscannable("the scanner skips files of this type or size"),
            said => said,
        }
    }
}

/// The verdict by the name of what was found: clamd has names for what it could not look at, too.
pub(crate) fn found(name: &str) -> Verdict {
    let unseen = ["Heuristics.Limits.Exceeded", "Heuristics.Encrypted."].iter().any(|kind| name.starts_with(kind));
    if unseen { Verdict::unscannable(name) } else { Verdict::Infected(line(name)) }
}

/// The text as one line of a bounded length.
fn line(text: &str) -> String {
    let shown = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    shown.take(NAME).collect::<String>().trim().to_owned()
}

/// What a scanner goes by.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signatures {
    /// The program with its version, as it calls itself.
    pub scanner: String,
    /// Another one whenever there are new signatures; empty if it doesn't say.
    pub version: String,
    /// When they were made, seconds UTC; none if it doesn't say.
    pub date_s: Option<i64>,
}

/// A client for one virus scanner, by clamd's protocol or by ICAP.
#[derive(Debug)]
pub struct Scanner {
    address: Address,
    largest: u64,
    /// What an ICAP service has said of itself lately.
    service: Mutex<Option<ServiceOptions>>,
    /// The ways of packing into which it has shown that it looks.
    opens: Mutex<Packings>,
    /// Whether it has shown that it says so when it finds a virus.
    names_viruses: AtomicBool,
}

impl Scanner {
    /// Nothing is asked yet. `largest`: bytes of the largest file that it is to be given. Before it judges any, it must [prove](Self::prove) itself.
    pub fn new(address: Address, largest: u64) -> Self {
        Self {
            address,
            largest,
            service: Mutex::default(),
            opens: Mutex::default(),
            names_viruses: AtomicBool::new(false),
        }
    }

    /// Where it is.
    pub fn address(&self) -> &Address {
        &self.address
    }

    /// Bytes of the largest file that it is to be given.
    pub fn largest(&self) -> u64 {
        self.largest
    }

    /// By what it goes at present.
    ///
    /// # Errors
    /// It is away.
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

    /// Has a file of `size` bytes scanned. `open` gives it from its beginning, and is called again for a file with
    /// 7z archives.
    ///
    /// # Errors
    /// It is away, or the file can't be read: there is no verdict, and the file is to be scanned again.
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
            // Most scanners call clean what they can't open. They have shown that they tell of these passwords.
            Verdict::Clean => opens.add(Packing::Password),
            Verdict::Infected(how) if verdict.is_held_back() && self.names_viruses.load(Ordering::Relaxed) => {
                return Ok(Verdict::unscannable(how));
            }
            // It counts as a virus unless the file shows another reason.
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

    /// Whether it stops this virus. Notes whether it also says that it is one.
    pub(crate) async fn try_virus(&self, virus: &[u8]) -> Result<bool, ScanError> {
        let verdict = self.ask(virus.len() as u64, vec![Bytes::copy_from_slice(virus)].into_iter()).await?;
        let is_stopped = matches!(verdict, Verdict::Infected(_));
        self.names_viruses.store(is_stopped && !verdict.is_held_back(), Ordering::Relaxed);
        Ok(is_stopped)
    }

    /// What it says itself of a file.
    async fn ask(&self, size: u64, content: impl Content) -> Result<Verdict, ScanError> {
        let scanned = match &self.address {
            Address::Icap { host, service } => self.scan_by_icap(ServiceAddress { host, service }, size, content).await,
            address => clamd::scan(address, content).await,
        };
        scanned.map_err(|trouble| self.error(trouble))
    }

    /// Finds out into which packings it looks: files that are packed otherwise are not clean because it says so.
    pub(crate) async fn try_packings(&self) -> Result<(), ScanError> {
        let is_clean = async |file: Vec<u8>| {
            let verdict = self.ask(file.len() as u64, vec![Bytes::from(file)].into_iter()).await?;
            Ok::<_, ScanError>(verdict == Verdict::Clean)
        };
        let mut opens = Packings::default();
        for packing in Packing::ALL {
            let Some(sample) = packing.sample() else { continue };
            // Some samples hold the virus as it is. A scanner that finds it without their signature has opened nothing.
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

/// Content that must have its announced size: half of a file may be clean although the whole is not.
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
