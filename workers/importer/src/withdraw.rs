//! Requests the withdrawal of an import and, once that is approved, runs it.

use std::collections::BTreeSet;

use anyhow::Result;
use hansard_client::{Client, RequestId, pages};
use hansard_command::exit::Failure;
use serde::Serialize;

use super::approval;
use super::retry::retry;

/// What one run has withdrawn.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Withdrawal {
    pub import: u64,
    /// The request that must be approved first. Nothing was withdrawn if it is set.
    pub approval_request: Option<String>,
    pub erased: u64,
    /// The messages under a legal hold.
    pub held: u64,
    /// The messages within their minimum retention period.
    pub retained: u64,
    pub removed_members: u64,
    /// The ids of the rooms that keep their members, because users have posted in them.
    pub rooms_in_use: BTreeSet<String>,
}

/// Withdraws an import if that is approved, and otherwise requests it once. `request_id` repeats an earlier request.
pub async fn run(client: &Client, number: u64, request_id: Option<RequestId>) -> Result<Withdrawal> {
    let Some(import) = approval::all(client).await?.into_iter().find(|import| import.number == number) else {
        return Err(Failure::refused(format!("there is no import {number}; see `hansard import list`")).into());
    };
    if import.expires.is_none() {
        let problem = format!("import {number} was never approved, so it has added nothing");
        return Err(Failure::refused(format!("{problem}; to end it, run: hansard import cancel {number}")).into());
    }
    let mut done = Withdrawal { import: number, ..Withdrawal::default() };
    if import.withdrawn.is_none() {
        let open = pages::all(async |size, token| {
            client.acts(true, size, token).await.map(|page| (page.acts, page.next_page_token))
        });
        done.approval_request = Some(match open.await?.into_iter().find(|request| request.withdraw_import == number) {
            Some(request) => request.id,
            None => {
                request_id.map_or(client.clone(), |id| client.with_request_id(id)).request_withdrawal(number).await?
            }
        });
        return Ok(done);
    }
    let mut token = String::new();
    loop {
        let step = retry(async || client.withdraw_import(number, &token).await).await?;
        done.erased += step.erased;
        done.held += step.held;
        done.retained += step.retained;
        done.removed_members += step.removed_members;
        done.rooms_in_use.extend(step.in_use.then_some(step.room));
        token = step.next_page_token;
        if token.is_empty() {
            return Ok(done);
        }
    }
}
