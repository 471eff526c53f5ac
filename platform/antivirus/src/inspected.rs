//! A file that is looked at on its way.

use std::io;

use bytes::Bytes;
use tokio::task::spawn_blocking;

use crate::content::Content;
use crate::packing::{Packing, Packings};
use crate::unpack::Inside;

/// See the module.
pub(crate) struct Inspected<C> {
    content: C,
    /// None once it has failed at the file.
    inside: Option<Inside>,
    has_ended: bool,
}

impl<C: Content> Inspected<C> {
    pub(crate) fn new(content: C, inside: Inside) -> Self {
        Self { content, inside: Some(inside), has_ended: false }
    }

    /// Reads what is left of the file, and says what [`Inside::finish`] does.
    pub(crate) async fn finish(mut self) -> io::Result<(Packings, Option<Inside>)> {
        while !self.has_ended {
            self.piece().await?;
        }
        let mut failed = Packings::default();
        failed.add(Packing::Damaged);
        Ok(apart(self.inside.take(), Inside::finish).await?.unwrap_or((failed, None)))
    }
}

impl<C: Content> Content for Inspected<C> {
    async fn piece(&mut self) -> io::Result<Option<Bytes>> {
        let Some(piece) = self.content.piece().await? else {
            self.has_ended = true;
            return Ok(None);
        };
        let bytes = piece.clone();
        let take = move |mut inside: Inside| {
            inside.take(&bytes);
            inside
        };
        self.inside = apart(self.inside.take(), take).await?;
        Ok(Some(piece))
    }
}

/// A small piece may unpack for seconds, for which no other task must wait. None if a decoder has panicked: that is
/// this file's trouble alone.
async fn apart<T: Send + 'static>(
    inside: Option<Inside>,
    work: impl FnOnce(Inside) -> T + Send + 'static,
) -> io::Result<Option<T>> {
    match spawn_blocking(move || inside.map(work)).await {
        Err(error) if error.is_panic() => Ok(None),
        done => done.map_err(io::Error::other),
    }
}
