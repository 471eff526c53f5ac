//! The content of a file, as it is streamed to a scanner.

use std::io;

use bytes::Bytes;

/// A file's bytes, a piece at a time, from wherever it lies.
pub trait Content: Send {
    /// The next piece; none at the end.
    fn piece(&mut self) -> impl Future<Output = io::Result<Option<Bytes>>> + Send;
}

impl<C: Content> Content for &mut C {
    async fn piece(&mut self) -> io::Result<Option<Bytes>> {
        (**self).piece().await
    }
}

/// What is in memory already.
impl Content for std::vec::IntoIter<Bytes> {
    async fn piece(&mut self) -> io::Result<Option<Bytes>> {
        Ok(self.next())
    }
}
