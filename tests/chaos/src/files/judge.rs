//! Checks the guarantees for files: an upload never loses acked bytes, and only members can download a sent file,
//! intact.

use super::http::Response;

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Bytes that were acked.
    pub(super) acked: u64,
    /// Bytes that were sent, but may not have arrived.
    pub(super) sent: u64,
}

impl Progress {
    /// Records the offset from which the server tells the client to resume.
    ///
    /// # Errors
    /// Fails if the offset is below the acked bytes or above the sent bytes.
    pub(super) fn resume_at(&mut self, offset: u64) -> Result<(), String> {
        let Self { acked, sent } = *self;
        if offset < acked {
            return Err(format!("an upload that was acked to {acked} has to resume from {offset}"));
        }
        if offset > sent {
            return Err(format!("an upload is said to be at {offset}, and {sent} bytes were sent"));
        }
        self.acked = offset;
        Ok(())
    }
}

/// Checks a member's download, and returns whether the file is available yet.
///
/// # Errors
/// Fails if the content differs from the file that was sent.
pub(super) fn judge_member(content: &[u8], response: &Response) -> Result<bool, String> {
    let Response { code, body, .. } = response;
    match code {
        200 if body == content => Ok(true),
        200 => Err(format!("a member got {} bytes that are not the {} that were sent", body.len(), content.len())),
        _ => Ok(false),
    }
}

/// Checks a non-member's download, and returns whether it was definitely refused.
///
/// # Errors
/// Fails if the request succeeded.
pub(super) fn judge_stranger(response: &Response) -> Result<bool, String> {
    match response.code {
        200..400 => Err(format!("a stranger got {} and {} bytes", response.code, response.body.len())),
        code => Ok(code < 500),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(code: u16, body: &str) -> Response {
        Response { code, headers: Default::default(), body: body.into() }
    }

    #[test]
    fn upload_offset_outside_acked_and_sent_range_is_detected() {
        let mut progress = Progress { acked: 0, sent: 9 };
        assert_eq!((progress.resume_at(5), progress.resume_at(5), progress.resume_at(9)), (Ok(()), Ok(()), Ok(())));
        assert!(progress.resume_at(8).unwrap_err().contains("acked to 9"));
        assert!(progress.resume_at(10).unwrap_err().contains("said to be at 10"));
    }

    #[test]
    fn altered_download_and_non_member_access_are_detected() {
        assert_eq!(judge_member(b"film", &response(200, "film")), Ok(true));
        assert_eq!(judge_member(b"film", &response(409, "it waits for its verdict")), Ok(false));
        for wrong in ["fil", "flim", "film "] {
            assert!(judge_member(b"film", &response(200, wrong)).is_err());
        }
        assert_eq!((judge_stranger(&response(404, "")), judge_stranger(&response(503, ""))), (Ok(true), Ok(false)));
        assert!(judge_stranger(&response(200, "film")).is_err() && judge_stranger(&response(206, "f")).is_err());
    }
}
