//! Wraps a file's content so that its packing is detected while it is streamed to the scanner.

use std::io;

use bytes::Bytes;
use tokio::task::spawn_blocking;

use crate::content::Content;
use crate::packing::{Packing, Packings};
use crate::unpack::PackingDetector;

/// A file's content, each chunk of which also passes through a [`PackingDetector`].
pub(crate) struct InspectedContent<C> {
    content: C,
    /// `None` after the detector has panicked on this file.
    detector: Option<PackingDetector>,
    has_ended: bool,
}

impl<C: Content> InspectedContent<C> {
    pub(crate) fn new(content: C, detector: PackingDetector) -> Self {
        Self { content, detector: Some(detector), has_ended: false }
    }

    /// Reads the rest of the file, and returns the result of [`PackingDetector::finish`].
    pub(crate) async fn finish(mut self) -> io::Result<(Packings, Option<PackingDetector>)> {
        while !self.has_ended {
            self.next_chunk().await?;
        }
        let mut failed = Packings::default();
        failed.add(Packing::Damaged);
        Ok(run_blocking(self.detector.take(), PackingDetector::finish).await?.unwrap_or((failed, None)))
    }
}

impl<C: Content> Content for InspectedContent<C> {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        let Some(piece) = self.content.next_chunk().await? else {
            self.has_ended = true;
            return Ok(None);
        };
        let bytes = piece.clone();
        let take = move |mut detector: PackingDetector| {
            detector.feed(&bytes);
            detector
        };
        self.detector = run_blocking(self.detector.take(), take).await?;
        Ok(Some(piece))
    }
}

/// Runs `work` on a blocking thread, because even a small chunk can take seconds to unpack. Returns `None` if a decoder
/// has panicked, so that the panic affects only this file.
async fn run_blocking<T: Send + 'static>(
    detector: Option<PackingDetector>,
    work: impl FnOnce(PackingDetector) -> T + Send + 'static,
) -> io::Result<Option<T>> {
    match spawn_blocking(move || detector.map(work)).await {
        Err(error) if error.is_panic() => Ok(None),
        done => done.map_err(io::Error::other),
    }
}
