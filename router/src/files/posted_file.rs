//! Extracts a file of a known length from a streamed body, which is either its bytes or a multipart form.

/// The maximum number of bytes of a form before its file, and likewise after it.
const MAX_FRAMING_BYTES: usize = 16 << 10;
const WRONG_LENGTH: &str = "the file does not have the `length` that was stated for it";
const NO_FILE: &str = "the form has no file: send the file's bytes, or a form whose first file is this one";

pub(super) struct PostedFile {
    /// What follows the file in a form. `None` if the body is the file.
    delimiter: Option<Vec<u8>>,
    has_started: bool,
    pending: Vec<u8>,
    /// The number of the file's bytes that are not consumed yet.
    left: u64,
    /// How many of those an earlier attempt has stored.
    stored: u64,
}

impl PostedFile {
    pub(super) fn new(content_type: &str, bytes: u64, stored: u64) -> Self {
        let mut parts = content_type.split(';').map(str::trim);
        let is_form = parts.next().is_some_and(|name| name.eq_ignore_ascii_case("multipart/form-data"));
        let boundary = parts.find_map(|part| part.strip_prefix("boundary=")).filter(|_| is_form);
        let delimiter = boundary.map(|boundary| format!("\r\n--{}", boundary.trim_matches('"')).into_bytes());
        Self { has_started: delimiter.is_none(), delimiter, pending: Vec::new(), left: bytes, stored }
    }

    /// Returns the next bytes to store. The last one is withheld, so that a wrong length never completes the upload.
    pub(super) fn push(&mut self, chunk: &[u8]) -> Result<Vec<u8>, &'static str> {
        self.pending.extend_from_slice(chunk);
        if !self.has_started {
            let head = &self.pending[..self.pending.len().min(MAX_FRAMING_BYTES)];
            let Some(start) = end_of(head, b"filename=").and_then(|at| Some(at + end_of(&head[at..], b"\r\n\r\n")?))
            else {
                return if head.len() < MAX_FRAMING_BYTES { Ok(Vec::new()) } else { Err(NO_FILE) };
            };
            self.pending.drain(..start);
            self.has_started = true;
        }
        let bytes = self.take(self.left.saturating_sub(1));
        if self.pending.len() > MAX_FRAMING_BYTES { Err(WRONG_LENGTH) } else { Ok(bytes) }
    }

    /// Returns the last bytes to store, once the body has ended.
    pub(super) fn finish(mut self) -> Result<Vec<u8>, &'static str> {
        if !self.has_started {
            return Err(NO_FILE);
        }
        let bytes = self.take(self.left);
        let is_at_end = self.delimiter.as_ref().map_or(self.pending.is_empty(), |end| self.pending.starts_with(end));
        if self.left == 0 && is_at_end { Ok(bytes) } else { Err(WRONG_LENGTH) }
    }

    fn take(&mut self, limit: u64) -> Vec<u8> {
        let count = limit.min(self.pending.len() as u64);
        let skipped = count.min(self.stored);
        (self.left, self.stored) = (self.left - count, self.stored - skipped);
        let bytes = self.pending[skipped as usize..count as usize].to_vec();
        self.pending.drain(..count as usize);
        bytes
    }
}

/// Returns the position after the first occurrence of `wanted`.
fn end_of(bytes: &[u8], wanted: &[u8]) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted).map(|at| at + wanted.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORM_TYPE: &str = "multipart/form-data; boundary=\"b\"";
    const FORM: &str = "--b\r\ncontent-disposition: form-data; name=\"a\"\r\n\r\n1\r\n\
        --b\r\ncontent-disposition: form-data; name=\"body\"; filename=\"x\"\r\n\r\nhello\r\n--b--\r\n";

    fn read(mut file: PostedFile, body: &str, chunk_bytes: usize) -> Result<String, &'static str> {
        let mut bytes = Vec::new();
        for chunk in body.as_bytes().chunks(chunk_bytes) {
            bytes.extend(file.push(chunk)?);
        }
        bytes.extend(file.finish()?);
        Ok(String::from_utf8(bytes).unwrap())
    }

    #[test]
    fn file_is_found_in_any_chunks_and_must_have_its_length() {
        for (content_type, body) in [("", "hello"), (FORM_TYPE, FORM)] {
            for chunk_bytes in 1..=body.len() {
                let read = |bytes, stored| read(PostedFile::new(content_type, bytes, stored), body, chunk_bytes);
                assert_eq!([read(5, 0).unwrap(), read(5, 2).unwrap(), read(5, 5).unwrap()], ["hello", "llo", ""]);
                assert_eq!([read(4, 0), read(6, 0), read(0, 0)].map(Result::err), [Some(WRONG_LENGTH); 3]);
            }
        }
    }

    #[test]
    fn endless_body_is_refused_early() {
        let long = [b'x'; 2 * MAX_FRAMING_BYTES];
        assert_eq!(PostedFile::new(FORM_TYPE, 5, 0).push(&long), Err(NO_FILE));
        assert_eq!(PostedFile::new("", 5, 0).push(&long), Err(WRONG_LENGTH));
    }
}
