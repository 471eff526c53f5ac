//! The web client's built files from `dist/`, embedded in the binary so that only one file has to be shipped.

/// An embedded file of the web client.
#[derive(Debug, Clone, Copy)]
pub struct File {
    /// The path relative to `dist/`, without a leading slash.
    pub name: &'static str,
    /// A hash of the content.
    pub tag: &'static str,
    /// The uncompressed content.
    pub plain: &'static [u8],
    /// The Brotli-compressed content, unless the file is too small to need it.
    pub brotli: Option<&'static [u8]>,
    /// The gzip-compressed content, unless the file is too small to need it.
    pub gzip: Option<&'static [u8]>,
}

/// Sorted by name.
static FILES: &[File] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// Returns the file with this name.
pub fn file(name: &str) -> Option<&'static File> {
    FILES.binary_search_by(|file| file.name.cmp(name)).ok().map(|found| &FILES[found])
}

impl File {
    /// Whether the name contains a content hash, so that the file may be cached indefinitely.
    pub fn is_immutable(&self) -> bool {
        self.name.starts_with("assets/")
    }

    /// Returns the media type for the file's extension.
    pub fn media_type(&self) -> &'static str {
        match self.name.rsplit('.').next().unwrap_or_default() {
            "html" => "text/html; charset=utf-8",
            "js" => "text/javascript; charset=utf-8",
            "css" => "text/css; charset=utf-8",
            "json" | "map" => "application/json",
            "webmanifest" => "application/manifest+json",
            "txt" | "ftl" => "text/plain; charset=utf-8",
            "svg" => "image/svg+xml",
            "png" => "image/png",
            "ico" => "image/x-icon",
            "webp" => "image/webp",
            "woff2" => "font/woff2",
            "mp3" => "audio/mpeg",
            "ogg" => "audio/ogg",
            "wasm" => "application/wasm",
            _ => "application/octet-stream",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lookup_finds_only_embedded_files() {
        for known in FILES {
            assert_eq!(file(known.name).map(|found| found.tag), Some(known.tag));
            assert_ne!(known.media_type(), "application/octet-stream", "{} needs a media type", known.name);
        }
        for unknown in ["", "/", "../Cargo.toml", "assets/", ".gitkeep"] {
            assert!(file(unknown).is_none(), "{unknown:?}");
        }
    }
}
