//! `AuditService`: the methods for records officers, and for the recording notice.

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::level::GROUP_HOLDS;
use hansard_domain::limits::{MAX_CASE_BYTES, MAX_HOLD_WORDS, MAX_TITLE_BYTES};
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::compliance::audit::{AuditAction, Extent, Grant, ListKind};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::{GroupId, HoldId, PersonId, RequestId, ScopeId, stored_text};
use hansard_proto::audit_fields::{key_of_token, time_us, token_of_key};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::audit::{self as shown, RowConverter};
use hansard_proto::convert::bytes;
use hansard_proto::{fields, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::account::commit_with_approval;
use super::{Cx, Serve};

/// The number of shards that are notified of a hold concurrently.
const CONCURRENT_SHARDS: usize = 16;
/// The maximum number of messages that one call erases by seq.
const MAX_ERASED_SEQS: usize = 100;

pub(super) fn audit(action: AuditAction) -> AccountAction {
    AccountAction::Audit(action)
}

/// Derives an id from the caller and the request id, so that a retry gets the same id.
fn derive_id(cx: &Cx<'_>, request: RequestId) -> [u8; 16] {
    *PersonId::derive(cx.who.person, request).as_bytes()
}

/// Reads a page of compliance rows from `meta`, such as cases or holds. Returns them converted by `show`, and the
/// pagination token of the next page.
pub(super) async fn scan<T>(
    cx: &Cx<'_>,
    listed: ListKind,
    wanted: wire::ScanKeeping,
    token: &str,
    show: RowConverter<T>,
) -> Result<(Vec<T>, String), Fault> {
    let call =
        Call::ScanKeeping(wire::ScanKeeping { what: listed as u32, after: key_of_token(token)?.into(), ..wanted });
    let Outcome::Keeping(page) = cx.call_node(Target::Meta, call).await? else { return Err(unexpected_response()) };
    let items = page.rows.iter().map(|row| show(&row.id, &row.row)).collect::<Option<_>>();
    Ok((items.ok_or_else(unexpected_response)?, token_of_key(&page.next)))
}

/// Reads back the row with this id, which a command has just written.
pub(super) async fn read_row<T>(cx: &Cx<'_>, listed: ListKind, id: &[u8], show: RowConverter<T>) -> Result<T, Fault> {
    let wanted = wire::ScanKeeping { id: id.to_vec().into(), limit: 1, ..wire::ScanKeeping::default() };
    scan(cx, listed, wanted, "", show).await?.0.into_iter().next().ok_or_else(unexpected_response)
}

fn extent(requested: Option<v1::Extent>) -> Result<Extent, Fault> {
    let requested = requested
        .ok_or_else(|| invalid_argument("extent", "`extent` is missing: specify which messages are covered"))?;
    let groups = fields::people("extent.groups", &requested.groups)?;
    Ok(Extent {
        people: fields::people("extent.people", &requested.people)?,
        groups: groups.iter().map(|id| GroupId::from_bytes(*id.as_bytes())).collect(),
        rooms: fields::rooms(&requested.rooms)?,
        words: requested.words,
        from_us: time_us("extent.from", requested.from)?,
        until_us: time_us("extent.until", requested.until)?,
    })
}

impl Serve for v1::SaveCaseRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let number = fields::line("number", &self.number, MAX_CASE_BYTES)?.to_owned();
        let title = fields::line("title", &self.title, MAX_TITLE_BYTES)?.to_owned();
        if number.is_empty() || title.is_empty() {
            return Err(invalid_argument("number", "a case needs a `number` and a `title`"));
        }
        cx.change(request, &audit(AuditAction::SaveCase { number: number.clone(), title, closed: self.closed }))
            .await?;
        let mut key = number.into_bytes();
        key.resize(MAX_CASE_BYTES, 0);
        Ok(v1::SaveCaseResponse { case: Some(read_row(cx, ListKind::Cases, &key, shown::case).await?) })
    }
}

impl Serve for v1::AskScopeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let (auditor, ends_us) = (fields::person("auditor", &self.auditor)?, time_us("ends", self.ends)?);
        let grant = match (self.reviews_alone, self.exports_direct, self.figures_alone) {
            (false, false, false) => Grant::Reading,
            (false, true, false) => Grant::DirectExports,
            (true, false, false) => Grant::Reviews,
            (false, false, true) => Grant::Statistics,
            _ => {
                let text = "set at most one of `exports_direct`, `reviews_alone` and `figures_alone`: a review or statistics \
                     scope grants nothing else";
                return Err(invalid_argument("reviews_alone", text));
            }
        };
        let scope = ScopeId::from_bytes(derive_id(cx, request));
        let action =
            AuditAction::RequestScope { scope, case: self.case, auditor, extent: extent(self.extent)?, ends_us, grant };
        let act = commit_with_approval(cx, request, &audit(action)).await?;
        let scope = read_row(cx, ListKind::Scopes, scope.as_bytes(), shown::scope).await?;
        Ok(v1::AskScopeResponse { scope: Some(scope), act })
    }
}

impl Serve for v1::EndScopeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, id) = (fields::request(&self.request_id)?, fields::person("id", &self.id)?);
        cx.change(request, &audit(AuditAction::EndScope { scope: ScopeId::from_bytes(*id.as_bytes()) })).await?;
        Ok(v1::EndScopeResponse {})
    }
}

impl Serve for v1::PlaceHoldRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let hold = HoldId::from_bytes(derive_id(cx, request));
        let (reason, extent) = (fields::stated_reason(&self.reason)?.to_owned(), extent(self.extent)?);
        check_hold(&extent, cx.edge.directory().feature_level())?;
        let place = AuditAction::PlaceHold { hold, case: self.case, reason, extent };
        let done = cx.change(request, &audit(place)).await?;
        sync_holds(cx, done.time_us).await?;
        Ok(v1::PlaceHoldResponse { hold: Some(read_row(cx, ListKind::Holds, hold.as_bytes(), shown::hold).await?) })
    }
}

/// Validates a hold here, because nodes would refuse it without saying what is wrong.
fn check_hold(extent: &Extent, level: u64) -> Result<(), Fault> {
    let Extent { people, groups, rooms, words, from_us, until_us } = extent;
    let (name, text) = if !groups.is_empty() && level < GROUP_HOLDS {
        ("extent.groups", "a legal hold on groups needs feature level 5: finish the upgrade, or list the users")
    } else if people.is_empty()
        && groups.is_empty()
        && rooms.is_empty()
        && words.is_empty()
        && *from_us == 0
        && *until_us == 0
    {
        let text = "`extent` is empty: specify users, rooms, words or a time range. To hold everything, start the range at \
             1970-01-02";
        ("extent", text)
    } else if *until_us != 0 && until_us <= from_us {
        ("extent.until", "`extent.until` must be after `extent.from`")
    } else if words.len() > MAX_HOLD_WORDS
        || words.iter().any(|word| word.trim().is_empty() || word.len() > MAX_TITLE_BYTES)
    {
        ("extent.words", "`extent.words` has too many words, or one that is empty or too long")
    } else {
        return Ok(());
    };
    Err(invalid_argument(name, text))
}

/// Brings all shards up to date with the holds. Once it returns, no shard erases based on an older set of holds.
pub(super) async fn sync_holds(cx: &Cx<'_>, time_us: i64) -> Result<(), Fault> {
    let notify = |shard| cx.call_node(Target::Ordinal(shard), Call::FollowHolds(wire::FollowHolds { time_us }));
    stream::iter((0..cx.confirmed_shards().await?).map(notify))
        .buffer_unordered(CONCURRENT_SHARDS)
        .try_for_each(|_| async { Ok(()) })
        .await
}

impl Serve for v1::LiftHoldRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, id) = (fields::request(&self.request_id)?, fields::person("id", &self.id)?);
        let lift = AccountAction::RequestApproval(ApprovalAction::LiftHold(HoldId::from_bytes(*id.as_bytes())));
        Ok(v1::LiftHoldResponse { act: commit_with_approval(cx, request, &lift).await? })
    }
}

/// Derives the request id for a second entry that follows the request's own.
fn follow_up_id(request: RequestId) -> RequestId {
    let mut id = *request.as_bytes();
    id[15] ^= 1;
    RequestId::from_bytes(id)
}

pub(super) async fn erase_messages(
    cx: &Cx<'_>,
    req: v1::EraseMessagesRequest,
) -> Result<v1::EraseMessagesResponse, Fault> {
    let (request, room) = (fields::request(&req.request_id)?, fields::room(&req.room)?);
    let ground = fields::stated_reason(&req.ground)?.to_owned();
    if ground.trim().is_empty() {
        return Err(invalid_argument("ground", "`ground` is missing: an erasure requires a legal basis"));
    }
    let person = match req.person.is_empty() {
        true => None,
        false => Some(fields::person("person", &req.person)?),
    };
    if req.seqs.is_empty() != person.is_some() || req.seqs.len() > MAX_ERASED_SEQS || req.seqs.contains(&0) {
        let text = format!("specify either 1 to {MAX_ERASED_SEQS} messages in `seqs`, or a `person`");
        return Err(invalid_argument("seqs", text));
    }
    let details = req.seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
    let note = |details| {
        let (case, ground) = (req.case.clone(), ground.clone());
        audit(AuditAction::RecordErasure { case, ground, room: Some(room), person, details })
    };
    let noted = cx.change(request, &note(details.clone())).await?;
    let erase = wire::EraseContents {
        room: bytes(room),
        seqs: req.seqs,
        person: person.map(bytes).unwrap_or_default(),
        after_seq: req.after_seq,
        ground: ground.clone(),
        request_id: bytes(request),
        time_us: noted.time_us,
    };
    let Outcome::Erased(done) = cx.call_node(Target::Room(room), Call::EraseContents(erase)).await? else {
        return Err(unexpected_response());
    };
    if !done.held_seqs.is_empty() {
        // Record the held seqs too. Otherwise the audit trail would suggest that they were erased.
        let held = done.held_seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
        let step = match req.after_seq {
            0 => follow_up_id(request),
            after => RequestId::from_parts(&[b"held in a step", request.as_bytes(), &after.to_be_bytes()]),
        };
        cx.change(step, &note(format!("{}{held}", stored_text::event::HELD))).await?;
    }
    let act = match done.early_seqs.is_empty() {
        true => None,
        false => {
            let action = AuditAction::RequestErasure { case: req.case.clone(), ground, room, person, details };
            commit_with_approval(cx, RequestId::from_bytes(derive_id(cx, request)), &audit(action)).await?
        }
    };
    Ok(v1::EraseMessagesResponse {
        erased: done.erased,
        held_seqs: done.held_seqs,
        next_seq: done.next_seq,
        early_seqs: done.early_seqs,
        locked_seqs: done.locked_seqs,
        act,
    })
}

impl Serve for v1::PublishNoticeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let programs_until_us = time_us("programs_until", self.programs_until)?;
        let publish = AuditAction::PublishNotice { text: self.text, address: self.address, programs_until_us };
        cx.change(request, &audit(publish)).await?;
        Ok(v1::PublishNoticeResponse { notice: cx.read(Target::Meta, &v1::GetNoticeRequest {}).await?.notice })
    }
}

impl Serve for v1::AcceptNoticeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        cx.change(request, &audit(AuditAction::AcceptNotice { version: self.version })).await?;
        cx.edge.directory().accepted(cx.who.person, self.version);
        Ok(v1::AcceptNoticeResponse {})
    }
}
