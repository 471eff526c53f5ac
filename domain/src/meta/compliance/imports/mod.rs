//! Imports of another messenger's history (ADR 49).
//!
//! An operator requests an import with the export's manifest, and a second operator approves it like any other request.
//! The requester may then write history until the import ends or its approval expires. Authors without an account get a
//! locked account, with which signing in is impossible.

mod matches;
#[cfg(test)]
mod tests;
mod withdrawal;

pub use self::matches::{expected_account, handed_to, imported_user};
pub use self::withdrawal::withdrawn_us;
pub(super) use self::withdrawal::{check_withdrawal, withdraw};
pub use crate::meta::command::import::ImportAction;
pub use crate::meta::model::import::{
    EXPECTED_ISSUER, Import, ImportCount, ImportState, ImportedUser, MAX_AUTHOR_NAME_BYTES, MAX_EXPORT_ID_BYTES,
    MAX_EXPORT_NAME_BYTES, MAX_IMPORTED_COUNTS, MAX_OMITTED_COUNTS, Manifest, SOURCES, expected_account_id,
    locked_account_id,
};
pub use crate::meta::model::social::Digest;

use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::IMPORTS;
use crate::limits::{IMPORT_APPROVAL_US, MAX_OPEN_IMPORTS, MAX_PAGE};
use crate::lookup::listing::Listing;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::Account;
use crate::meta::model::approval::{ApprovalAction, ApprovalRequest, ApprovalState};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::model::import::is_line;
use crate::meta::rows::audit_keys::row_kind;
use crate::meta::rows::encoding::{encode_person, get};
use crate::meta::rows::{account_index, approvals, audit, users};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

/// The key of the row that lists the imports that were open when the latest one was requested.
const OPEN_KEY: [u8; 17] = [row_kind::OPEN_IMPORTS; 17];

/// Returns an import's manifest if `actor` may write its history at `now_us`.
pub fn authorise<R: Rows>(
    rows: &R,
    number: u64,
    actor: PersonId,
    now_us: i64,
) -> Result<Result<Manifest, Refusal>, R::Error> {
    let principal = users::account_of(rows, users::principal_of(rows, actor)?)?;
    Ok(check_can_write(import(rows, number)?, actor, &principal.attributes, now_us).map(|import| import.manifest))
}

pub fn import<R: Rows>(rows: &R, number: u64) -> Result<Option<Import>, R::Error> {
    Ok(rows.get(Table::Import, &number.to_be_bytes())?.map(|row| expect_intact(decode(&row), Table::Import)))
}

/// Returns up to `limit` imports with numbers below `before`, the newest first. 0 starts at the newest.
pub fn list<R: Rows>(rows: &R, before: u64, limit: usize) -> Result<Listing<(u64, Import)>, R::Error> {
    let end = if before == 0 { u64::MAX } else { before };
    let limit = limit.clamp(1, MAX_PAGE);
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Import, &[], &end.to_be_bytes(), true, &mut |key, value| {
        listing.more = listing.items.len() == limit;
        if !listing.more {
            let number = u64::from_be_bytes(key.try_into().expect("keys of this table are numbers"));
            listing.items.push((number, expect_intact(decode(value), Table::Import)));
        }
        !listing.more
    })?;
    Ok(listing)
}

/// Whether an import created this account.
pub fn is_locked_account<R: Rows>(rows: &R, person: PersonId) -> Result<bool, R::Error> {
    Ok(users::account_of(rows, person)?.attributes.has(Attribute::Imported))
}

/// `principal` is the account of the actor, or of its owner if the actor is a bot.
fn check_can_write(
    import: Option<Import>,
    actor: PersonId,
    principal: &Attributes,
    now_us: i64,
) -> Result<Import, Refusal> {
    if principal.has(Attribute::Inactive) || !users::is_operator(principal, now_us) {
        return Err(Refusal::NotOperator);
    }
    let import = import.ok_or(Refusal::ImportUnknown)?;
    match import.state(now_us) {
        ImportState::Approved if import.requested_by == actor => Ok(import),
        ImportState::Requested | ImportState::Approved => Err(Refusal::ImportNotApproved),
        ImportState::Finished | ImportState::Cancelled | ImportState::Expired => Err(Refusal::ImportEnded),
    }
}

/// Returns an import if the command's actor may write its history.
fn writable(cx: &Cx<'_, '_>, number: u64) -> Result<Result<Import, Refusal>, ReadFailed> {
    let principal = users::account(cx.stage, users::principal(cx.stage, cx.actor)?)?;
    Ok(check_can_write(stored(cx.stage, number)?, cx.actor, &principal.attributes, cx.time_us))
}

/// Applies an import action. A refused action changes nothing.
pub(in crate::meta) fn apply(cx: &mut Cx<'_, '_>, action: &ImportAction) -> Checked {
    if cx.level < IMPORTS {
        return Ok(Err(Refusal::LevelTooLow));
    }
    if cx.rule != RuleId::OperatorsOperate.number() {
        return Ok(Err(Refusal::NotOperator));
    }
    match action {
        ImportAction::Request { manifest } => request(cx, manifest),
        ImportAction::End { number, cancel, imported, omitted } => end(cx, *number, *cancel, imported, omitted),
        ImportAction::AddUser { number, person, source_id, name } => add_user(cx, *number, *person, source_id, name),
        ImportAction::MatchUser { number, imported_user, person, slack_id } => match writable(cx, *number)? {
            Ok(import) => matches::apply(cx, &import.manifest, (*imported_user, *person), slack_id),
            Err(refusal) => Ok(Err(refusal)),
        },
    }
}

fn request(cx: &mut Cx<'_, '_>, manifest: &Manifest) -> Checked {
    if !manifest.is_valid() {
        return Ok(Err(Refusal::InvalidContent));
    }
    let mut open: Vec<u64> = open_imports(cx.stage, cx.time_us)?.into_iter().map(|(number, _)| number).collect();
    if open.len() >= MAX_OPEN_IMPORTS {
        return Ok(Err(Refusal::TooMany));
    }
    let number = approvals::board(cx.stage)?.last_request + 1;
    if let Err(refusal) = approvals::submit(cx, ApprovalAction::Import(number))? {
        return Ok(Err(refusal));
    }
    open.push(number);
    cx.stage.put(Table::Keeping, &OPEN_KEY, Some(encode(&open)));
    let import =
        Import { manifest: manifest.clone(), requested_by: cx.actor, requested_us: cx.time_us, ..Import::default() };
    put(cx.stage, number, &import);
    audit::index_event(cx, Kind::ImportRequested);
    Ok(Ok(()))
}

/// Applies the approval or rejection of an import.
pub(super) fn settle(cx: &mut Cx<'_, '_>, number: u64, approve: bool) -> Checked {
    let Some(import) = stored(cx.stage, number)? else { return Ok(Err(Refusal::ImportUnknown)) };
    let decided = match approve {
        true => Import { approved_by: Some(cx.actor), expires_us: cx.time_us + IMPORT_APPROVAL_US, ..import },
        false => Import { ended_us: cx.time_us, cancelled: true, ..import },
    };
    put(cx.stage, number, &decided);
    Ok(Ok(()))
}

/// Any operator may cancel an import, but only its requester may report it as complete. A run may finish just as its
/// approval expires, so an expired import can still be ended.
fn end(cx: &mut Cx<'_, '_>, number: u64, cancel: bool, imported: &[ImportCount], omitted: &[ImportCount]) -> Checked {
    let fits = imported.len() <= MAX_IMPORTED_COUNTS && omitted.len() <= MAX_OMITTED_COUNTS;
    if !fits || !imported.iter().chain(omitted).all(ImportCount::is_valid) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let Some(import) = stored(cx.stage, number)? else { return Ok(Err(Refusal::ImportUnknown)) };
    if import.ended_us != 0 {
        return Ok(Err(Refusal::ImportEnded));
    }
    if !cancel && (import.approved_by.is_none() || import.requested_by != cx.actor) {
        return Ok(Err(Refusal::ImportNotApproved));
    }
    let row = cx.stage.get(Table::Act, &number.to_be_bytes())?;
    let request = row.map(|row| expect_intact(ApprovalRequest::decode(&row), Table::Act));
    if let Some(request) = request.filter(|request| request.state == ApprovalState::Open) {
        let (state, decided_by, decided_us) = (ApprovalState::Refused, cx.actor, cx.time_us);
        approvals::close(cx, number, ApprovalRequest { state, decided_by, decided_us, ..request })?;
    }
    let (imported, omitted) = (imported.to_vec(), omitted.to_vec());
    put(cx.stage, number, &Import { ended_us: cx.time_us, cancelled: cancel, imported, omitted, ..import });
    audit::index_event(cx, Kind::ImportEnded);
    Ok(Ok(()))
}

/// Creates a locked account. It has no row in `Table::Subject` and no user name, so no token, directory or invitation
/// can resolve to it. The approved manifest, instead of a daily quota, limits the number of accounts.
fn add_user(cx: &mut Cx<'_, '_>, number: u64, person: PersonId, source_id: &str, name: &str) -> Checked {
    let mut import = match writable(cx, number)? {
        Ok(import) => import,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let Manifest { source, workspace, unmatched_users, .. } = &import.manifest;
    let is_valid = is_line(source_id, MAX_EXPORT_ID_BYTES) && is_line(name, MAX_AUTHOR_NAME_BYTES);
    if !is_valid || person != locked_account_id(source, workspace, source_id) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if users::is_known(cx.stage, person)? {
        let is_locked = users::account(cx.stage, person)?.attributes.has(Attribute::Imported);
        return Ok(Err(if is_locked { Refusal::AccountExists } else { Refusal::InvalidAction }));
    }
    if import.accounts >= *unmatched_users {
        return Ok(Err(Refusal::TooMany));
    }
    // The subject is permanent, so it must not be the source id, which may be the user's name.
    let row = encode_person(&format!("import:{source}"), &person.to_string());
    cx.stage.put(Table::Person, person.as_bytes(), Some(row));
    let named = Attributes::default().with(Attribute::Name, name);
    let attributes = named.with(Attribute::Inactive, [1]).with(Attribute::Imported, [1]);
    account_index::put(cx, person, &Account::default(), &attributes)?;
    import.accounts += 1;
    put(cx.stage, number, &import);
    Ok(Ok(()))
}

/// Cancels all approved imports after a restore, which may have lost their end. `time_us` is the time of the restore's
/// entry.
pub(in crate::meta) fn cancel_approved(stage: &mut Stage<'_>, time_us: i64) -> Result<(), ReadFailed> {
    for (number, import) in open_imports(stage, time_us)? {
        if import.approved_by.is_some() {
            put(stage, number, &Import { ended_us: time_us, cancelled: true, ..import });
        }
    }
    Ok(())
}

/// Returns the imports that await approval or are approved.
fn open_imports(stage: &Stage<'_>, now_us: i64) -> Result<Vec<(u64, Import)>, ReadFailed> {
    let is_open = |import: &Import| matches!(import.state(now_us), ImportState::Requested | ImportState::Approved);
    let mut open = Vec::new();
    for number in get::<Vec<u64>>(stage, Table::Keeping, &OPEN_KEY)?.unwrap_or_default() {
        open.extend(stored(stage, number)?.filter(is_open).map(|import| (number, import)));
    }
    Ok(open)
}

fn stored(stage: &Stage<'_>, number: u64) -> Result<Option<Import>, ReadFailed> {
    get(stage, Table::Import, &number.to_be_bytes())
}

fn put(stage: &mut Stage<'_>, number: u64, import: &Import) {
    stage.put(Table::Import, &number.to_be_bytes(), Some(encode(import)));
}
