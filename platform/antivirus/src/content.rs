//! The content of a file, as it is streamed to a scanner.

use std::io;

use bytes::Bytes;

/// A source that yields a file's bytes in chunks.
pub trait Content: Send {
    /// Returns the next chunk, or `None` at the end of the file.
    fn next_chunk(&mut self) -> impl Future<Output = io::Result<Option<Bytes>>> + Send;
}

impl<C: Content> Content for &mut C {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        (**self).next_chunk().await
    }
}

impl Content for std::vec::IntoIter<Bytes> {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        Ok(self.next())
    }
}
