//! The methods of `ImportService` that change `meta`: they request and end imports, and create locked accounts.

use std::collections::HashSet;

use futures_util::future::join_all;
use hansard_domain::PersonId;
use hansard_domain::limits::{MAX_IMPORTED_USERS, MAX_OPEN_IMPORTS};
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::compliance::imports::{
    EXPECTED_ISSUER, ImportAction, MAX_AUTHOR_NAME_BYTES, MAX_EXPORT_ID_BYTES, MAX_IMPORTED_COUNTS, MAX_OMITTED_COUNTS,
    expected_account_id, locked_account_id,
};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::identity::{Attribute, Attributes};
use hansard_domain::{Refusal, RequestId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::import_request::{counts_of, manifest_of, required_line};
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, too_long, unexpected_response};
use tonic::Code;

use super::{Cx, Serve, social};

/// The longest e-mail address that an account can have.
const MAX_EMAIL_BYTES: usize = 254;

impl Serve for v1::RequestImportRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        cx.only_operators()?;
        let action = ImportAction::Request { manifest: manifest_of(self.manifest)? };
        let done = commit(cx, request, action).await.map_err(|fault| {
            let text = format!(
                "too many imports or approval requests are open, and at most {MAX_OPEN_IMPORTS} imports can be: see \
                 `hansard import list` and `hansard operator acts --open`, and end some first"
            );
            explain_limit(fault, text)
        })?;
        Ok(v1::RequestImportResponse { import: Some(read_import(cx, done.act).await?) })
    }
}

impl Serve for v1::EndImportRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, number) = (fields::request(&self.request_id)?, self.import_number);
        cx.only_operators()?;
        let imported = counts_of("imported", self.imported, MAX_IMPORTED_COUNTS)?;
        let omitted = counts_of("omitted", self.omitted, MAX_OMITTED_COUNTS)?;
        commit(cx, request, ImportAction::End { number, cancel: self.cancel, imported, omitted }).await?;
        Ok(v1::EndImportResponse { import: Some(read_import(cx, number).await?) })
    }
}

impl Serve for v1::ImportUsersRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        if self.users.len() > MAX_IMPORTED_USERS {
            return Err(too_long(reason::INVALID_ARGUMENT, "users", self.users.len(), MAX_IMPORTED_USERS, "users"));
        }
        let number = self.import_number;
        let manifest = approved_manifest(cx, number).await?;
        let (mut people, mut additions) = (Vec::new(), Vec::new());
        for user in &self.users {
            let source_id = required_line("users.source_id", &user.source_id, MAX_EXPORT_ID_BYTES)?;
            let name = if user.name.is_empty() { &source_id } else { &user.name };
            let name = required_line("users.name", name, MAX_AUTHOR_NAME_BYTES)?;
            let person = locked_account_id(&manifest.source, &manifest.workspace, &source_id);
            people.push(person.to_string());
            additions.push((person, ImportAction::AddUser { number, person, source_id, name }));
        }
        // Skip existing accounts, because even a refused command would record a name that may have been erased.
        let known = cx.read(Target::Meta, &v1::GetPeopleRequest { ids: people.clone() }).await?;
        let mut seen: HashSet<String> = known.people.into_iter().map(|person| person.id).collect();
        additions.retain(|(person, _)| seen.insert(person.to_string()));
        // Concurrent commands share a few Raft entries. The account's id, not the request id, prevents duplicates.
        let mut calls = Vec::new();
        for (_, action) in additions {
            calls.push(commit(cx, RequestId::from_bytes(cx.edge.entropy().id()), action));
        }
        let mut faults = join_all(calls).await.into_iter().filter_map(Result::err);
        if let Some(fault) = faults.find(|fault| !fault.has_reason(Refusal::AccountExists.reason())) {
            let text = format!(
                "import {number} was approved for at most {} locked accounts: request a new import",
                manifest.unmatched_users
            );
            return Err(explain_limit(fault, text));
        }
        Ok(v1::ImportUsersResponse { people })
    }
}

impl Serve for v1::MatchUsersRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        if self.users.len() > MAX_IMPORTED_USERS {
            return Err(too_long(reason::INVALID_ARGUMENT, "users", self.users.len(), MAX_IMPORTED_USERS, "users"));
        }
        let number = self.import_number;
        let v1::ImportManifest { source, workspace, .. } = approved_manifest(cx, number).await?;
        let source_ids =
            self.users.iter().map(|it| required_line("users.source_id", &it.source_id, MAX_EXPORT_ID_BYTES));
        let source_ids = source_ids.collect::<Result<_, _>>()?;
        let wanted = v1::GetUserMatchesRequest { source: source.clone(), workspace: workspace.clone(), source_ids };
        let recorded = cx.read(Target::Meta, &wanted).await?.matches;
        let matches = self.users.iter().zip(recorded).map(async |(user, recorded)| -> Result<String, Fault> {
            let person = match (user.person.is_empty(), user.email.is_empty()) {
                (true, true) => None,
                (true, false) => Some(create_expected_account(cx, user).await?),
                (false, _) => Some(fields::person("users.person", &user.person)?),
            };
            let id = person.map(|person| person.to_string()).unwrap_or_default();
            if id != recorded.person {
                let imported_user = locked_account_id(&source, &workspace, &recorded.source_id);
                let slack_id = if source == "slack" { recorded.source_id } else { String::new() };
                let action = ImportAction::MatchUser {
                    number,
                    imported_user,
                    person: person.unwrap_or(imported_user),
                    slack_id,
                };
                commit(cx, RequestId::from_bytes(cx.edge.entropy().id()), action).await?;
            }
            Ok(id)
        });
        Ok(v1::MatchUsersResponse { people: join_all(matches).await.into_iter().collect::<Result<_, _>>()? })
    }
}

/// Creates the account that the first sign-in with a user's address claims, unless it exists.
async fn create_expected_account(cx: &Cx<'_>, user: &v1::MatchedUser) -> Result<PersonId, Fault> {
    let email = required_line("users.email", user.email.trim(), MAX_EMAIL_BYTES)?;
    let person = expected_account_id(&email);
    // Even a refused command would record a name that may have been erased.
    if cx.read(Target::Meta, &v1::GetPeopleRequest { ids: vec![person.to_string()] }).await?.people.is_empty() {
        let name = fields::line("users.name", &user.name, MAX_AUTHOR_NAME_BYTES)?;
        let attributes = Attributes::default().with(Attribute::Name, name).with(Attribute::Email, &email);
        let (issuer, subject) = (EXPECTED_ISSUER.to_owned(), person.to_string());
        let action = AccountAction::MakeAccount { person, issuer, subject, attributes };
        match cx.change(RequestId::from_bytes(cx.edge.entropy().id()), &action).await {
            Err(fault) if !fault.has_reason(Refusal::AccountExists.reason()) => return Err(fault),
            _ => {}
        }
    }
    Ok(person)
}

impl Serve for v1::RequestWithdrawalRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        cx.only_operators()?;
        let action = AccountAction::RequestApproval(ApprovalAction::WithdrawImport(self.import_number));
        let done = cx.change(request, &action).await.map_err(social::level_too_low)?;
        Ok(v1::RequestWithdrawalResponse { approval_request: done.act.to_string() })
    }
}

async fn commit(cx: &Cx<'_>, request: RequestId, action: ImportAction) -> Result<wire::MetaChanged, Fault> {
    cx.change(request, &AccountAction::Import(action)).await.map_err(social::level_too_low)
}

/// Replaces the general message of a `TOO_MANY` refusal.
fn explain_limit(fault: Fault, text: String) -> Fault {
    let reason = Refusal::TooMany.reason();
    if fault.has_reason(reason) { Fault::Node(status::new(Code::ResourceExhausted, reason, text)) } else { fault }
}

/// Returns the manifest of an import that the caller may run. `meta` checks this again for each command.
async fn approved_manifest(cx: &Cx<'_>, number: u64) -> Result<v1::ImportManifest, Fault> {
    let import = read_import(cx, number).await;
    // An isolated office answers from its own replica of `meta`, which may lack the approval or the import's end.
    if cx.edge.directory().isolation().is_some() {
        return Err(Fault::Router(status::office_isolated(cx.edge.upstream.site())));
    }
    let import = import?;
    let refusal = match import.state() {
        v1::ImportState::Approved if import.requested_by == cx.who.person.to_string() => {
            return import.manifest.ok_or_else(unexpected_response);
        }
        v1::ImportState::Requested | v1::ImportState::Approved => Refusal::ImportNotApproved,
        _ => Refusal::ImportEnded,
    };
    Err(Fault::Router(status::from_refusal(refusal)))
}

async fn read_import(cx: &Cx<'_>, number: u64) -> Result<v1::Import, Fault> {
    // The list is sorted newest first, and a page starts below the number in its token.
    let wanted = v1::ListImportsRequest { page_size: 1, page_token: number.saturating_add(1).to_string() };
    let found = cx.read(Target::Meta, &wanted).await?.imports.into_iter().find(|import| import.number == number);
    found.ok_or_else(|| Fault::Router(status::from_refusal(Refusal::ImportUnknown)))
}
