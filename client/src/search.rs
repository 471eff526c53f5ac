//! Message search.

use hansard_proto::v1::{SearchMessagesRequest, SearchMessagesResponse};

use crate::{Client, ClientError};

impl Client {
    /// Searches the messages that the current user may see. The request's `text` uses the search syntax: `words "a
    /// phrase" from:ann in:ops after:2026-03-01`.
    pub async fn search(&self, request: &SearchMessagesRequest) -> Result<SearchMessagesResponse, ClientError> {
        self.call("hansard.v1.SearchService/SearchMessages", request, None).await
    }
}
