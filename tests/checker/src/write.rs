//! Writes histories.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

use anyhow::{Context, Result};
use serde::Serialize;

use crate::format::{Kind, Title, VERSION};

/// Writes the history `kind-name.history` in a directory.
#[derive(Debug)]
pub struct Writer {
    out: BufWriter<File>,
}

impl Writer {
    /// Creates a history, replacing any older one.
    pub fn create(directory: &Path, kind: Kind, name: &str) -> Result<Self> {
        let title = Title { hansard_history: VERSION, kind, name: name.to_owned() };
        let folder = serde_json::to_value(kind)?;
        let path = directory.join(format!("{}-{name}.history", folder.as_str().unwrap_or_default()));
        let file = File::create(&path).with_context(|| format!("creating {}", path.display()))?;
        let mut writer = Self { out: BufWriter::with_capacity(256 << 10, file) };
        writer.line(&title)?;
        Ok(writer)
    }

    /// Appends a line, which must have the [`crate::format`] type for the history's kind.
    pub fn line(&mut self, line: &impl Serialize) -> Result<()> {
        serde_json::to_writer(&mut self.out, line)?;
        self.out.write_all(b"\n")?;
        Ok(())
    }

    /// Flushes the history to the operating system.
    pub fn finish(mut self) -> Result<()> {
        Ok(self.out.flush()?)
    }
}
