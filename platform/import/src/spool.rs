//! Holds posts while they are sorted. Only their keys stay in memory.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;

use serde::{Deserialize, Serialize};

use crate::error::Problem;
use crate::limits::MAX_POSTS;
use crate::post::Post;

/// The most bytes that are collected before a write. A smaller spool needs no file.
const BUFFER_BYTES: usize = 1 << 20;

/// Orders a post, and locates it in the spool.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Key {
    pub(crate) time_us: i64,
    /// Orders the posts of one time. Those of equal rank stay in the order of the export.
    pub(crate) rank: u32,
    offset: u64,
    length: u32,
}

impl Key {
    /// Returns a key that locates no post.
    pub(crate) fn without_post(time_us: i64, rank: u32) -> Self {
        Self { time_us, rank, ..Self::default() }
    }
}

#[derive(Default)]
pub(crate) struct Spool {
    /// It has no name, so no other user can open it, and it disappears even if the process is killed.
    file: Option<File>,
    file_bytes: u64,
    /// The posts that follow those in the file.
    buffer: Vec<u8>,
    posts: usize,
}

impl Spool {
    pub(crate) fn push(&mut self, post: &Post, time_us: i64, rank: u32) -> Result<Key, Problem> {
        self.posts += 1;
        Problem::check_limit(self.posts, MAX_POSTS, "messages")?;
        self.write(post, time_us, rank).map_err(Problem::Spool)
    }

    fn write(&mut self, post: &Post, time_us: i64, rank: u32) -> io::Result<Key> {
        if self.buffer.len() >= BUFFER_BYTES {
            let file = match &mut self.file {
                Some(file) => file,
                empty => empty.insert(tempfile::tempfile()?),
            };
            file.write_all(&self.buffer)?;
            self.file_bytes += self.buffer.len() as u64;
            self.buffer.clear();
        }
        let start = self.buffer.len();
        serde_json::to_writer(&mut self.buffer, post)?;
        let length = u32::try_from(self.buffer.len() - start).map_err(io::Error::other)?;
        Ok(Key { time_us, rank, offset: self.file_bytes + start as u64, length })
    }

    pub(crate) fn get(&self, key: &Key) -> Result<Post, Problem> {
        self.read(key).map_err(Problem::Spool)
    }

    fn read(&self, key: &Key) -> io::Result<Post> {
        let length = key.length as usize;
        match &self.file {
            Some(file) if key.offset < self.file_bytes => {
                let mut bytes = vec![0; length];
                file.read_exact_at(&mut bytes, key.offset)?;
                Ok(serde_json::from_slice(&bytes)?)
            }
            _ => Ok(serde_json::from_slice(&self.buffer[(key.offset - self.file_bytes) as usize..][..length])?),
        }
    }
}
