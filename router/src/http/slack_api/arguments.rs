//! The arguments that several methods share, and cursor pagination.

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{RequestId, RoomId};
use hansard_proto::rpc::Status;
use hansard_router_base::{reason, refuse};
use serde_json::{Value, json};

use crate::hooks::sender::Sender;
use crate::http::slack_channels::find_room;

/// The size of a page if the call has no `limit`.
const DEFAULT_LIMIT: usize = 100;

/// An authenticated call of a method.
pub(super) struct Call<'a> {
    pub(super) sender: &'a Sender<'a>,
    pub(super) arguments: hansard_slack::Arguments,
    /// The address of the web client.
    pub(super) origin: String,
}

impl Call<'_> {
    pub(super) fn required(&self, name: &str) -> Result<String, Status> {
        self.arguments.get(name).ok_or_else(|| self.invalid(format!("`{name}` is missing")))
    }

    pub(super) fn flag(&self, name: &str) -> bool {
        matches!(self.arguments.get(name).as_deref(), Some("true" | "True" | "1"))
    }

    pub(super) fn number<T: std::str::FromStr>(&self, name: &str) -> Result<Option<T>, Status> {
        let parse = |text: String| text.parse().map_err(|_| self.invalid(format!("`{name}` must be a number")));
        self.arguments.get(name).map(parse).transpose()
    }

    pub(super) fn limit(&self) -> Result<usize, Status> {
        Ok(self.number::<usize>("limit")?.filter(|limit| *limit > 0).unwrap_or(DEFAULT_LIMIT).min(MAX_PAGE))
    }

    pub(super) fn cursor(&self) -> String {
        self.arguments.get("cursor").unwrap_or_default()
    }

    /// Resolves `channel`. Unlike for posting, an id is always a room's, so that a read opens no direct message.
    pub(super) async fn room(&self) -> Result<RoomId, Status> {
        let channel = self.arguments.get("channel");
        match channel.as_deref().and_then(|id| id.parse().ok()) {
            Some(room) => Ok(room),
            None => Box::pin(find_room(self.sender, channel.as_deref())).await,
        }
    }

    pub(super) fn request_id(&self) -> String {
        RequestId::from_bytes(self.sender.edge.entropy().id()).to_string()
    }

    pub(super) fn invalid(&self, text: impl Into<String>) -> Status {
        self.sender.refuse(refuse::frame(reason::INVALID_ARGUMENT, text))
    }
}

/// Builds the response for one page of a list. The cursor is empty on the last page.
pub(super) fn page(name: &str, items: Vec<Value>, next_cursor: &str) -> Value {
    let mut page = json!({ "ok": true, "response_metadata": { "next_cursor": next_cursor } });
    page[name] = Value::Array(items);
    page
}
