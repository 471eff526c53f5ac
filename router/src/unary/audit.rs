//! `AuditService`: the methods for records officers, and for the recording notice.

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::limits::{MAX_CASE_BYTES, MAX_HOLD_WORDS, MAX_TITLE_BYTES};
use hansard_domain::meta::accounts::audit::{AuditAction, Extent, Grant, Listed};
use hansard_domain::meta::accounts::{AccountAction, Deed};
use hansard_domain::{GroupId, HoldId, PersonId, RequestId, ScopeId, stored_text};
use hansard_proto::audit_fields::{key_of_token, time_us, token_of_key};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::audit::{self as shown, ShowRow};
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, wrong_answer};

use super::Cx;
use super::account::act;

/// The number of shards that are notified of a hold concurrently.
const AT_ONCE: usize = 16;
/// The maximum number of messages that one call erases by seq.
const ERASED: usize = 100;

pub(super) fn audit(action: AuditAction) -> AccountAction {
    AccountAction::Audit(action)
}

/// Derives an id from the caller and the request id, so that a retry gets the same id.
fn made_by(cx: &Cx<'_>, request: RequestId) -> [u8; 16] {
    *PersonId::derive(cx.who.person, request).as_bytes()
}

/// Returns a page of rows, each converted by `show`, and the token of the next page.
pub(super) async fn scan<T>(
    cx: &Cx<'_>,
    listed: Listed,
    wanted: wire::ScanKeeping,
    token: &str,
    show: ShowRow<T>,
) -> Result<(Vec<T>, String), Fault> {
    let call =
        Call::ScanKeeping(wire::ScanKeeping { what: listed as u32, after: key_of_token(token)?.into(), ..wanted });
    let Outcome::Keeping(page) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    let items = page.rows.iter().map(|row| show(&row.id, &row.row)).collect::<Option<_>>();
    Ok((items.ok_or_else(wrong_answer)?, token_of_key(&page.next)))
}

/// Reads back the row with this id, which a command has just written.
pub(super) async fn one<T>(cx: &Cx<'_>, listed: Listed, id: &[u8], show: ShowRow<T>) -> Result<T, Fault> {
    let wanted = wire::ScanKeeping { id: id.to_vec().into(), limit: 1, ..wire::ScanKeeping::default() };
    scan(cx, listed, wanted, "", show).await?.0.into_iter().next().ok_or_else(wrong_answer)
}

fn extent(requested: Option<v1::Extent>) -> Result<Extent, Fault> {
    let requested = requested.ok_or_else(|| {
        field(reason::INVALID_ARGUMENT, "extent", "`extent` is missing: specify which messages are covered")
    })?;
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

pub(super) async fn save_case(cx: &Cx<'_>, asked: v1::SaveCaseRequest) -> Result<v1::SaveCaseResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let number = fields::line("number", &asked.number, MAX_CASE_BYTES)?.to_owned();
    let title = fields::line("title", &asked.title, MAX_TITLE_BYTES)?.to_owned();
    if number.is_empty() || title.is_empty() {
        return Err(field(reason::INVALID_ARGUMENT, "number", "a case needs a `number` and a `title`"));
    }
    cx.change(request, &audit(AuditAction::SaveCase { number: number.clone(), title, closed: asked.closed })).await?;
    let mut key = number.into_bytes();
    key.resize(MAX_CASE_BYTES, 0);
    Ok(v1::SaveCaseResponse { case: Some(one(cx, Listed::Cases, &key, shown::case).await?) })
}

pub(super) async fn ask_scope(cx: &Cx<'_>, asked: v1::AskScopeRequest) -> Result<v1::AskScopeResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let (auditor, ends_us) = (fields::person("auditor", &asked.auditor)?, time_us("ends", asked.ends)?);
    let grant = match (asked.reviews_alone, asked.exports_direct, asked.figures_alone) {
        (false, false, false) => Grant::Reading,
        (false, true, false) => Grant::DirectExports,
        (true, false, false) => Grant::Reviews,
        (false, false, true) => Grant::Figures,
        _ => {
            let text = "set at most one of `exports_direct`, `reviews_alone` and `figures_alone`: a review or statistics \
                 scope grants nothing else";
            return Err(field(reason::INVALID_ARGUMENT, "reviews_alone", text));
        }
    };
    let scope = ScopeId::from_bytes(made_by(cx, request));
    let ask = AuditAction::AskScope { scope, case: asked.case, auditor, extent: extent(asked.extent)?, ends_us, grant };
    let act = act(cx, request, &audit(ask)).await?;
    let scope = one(cx, Listed::Scopes, scope.as_bytes(), shown::scope).await?;
    Ok(v1::AskScopeResponse { scope: Some(scope), act })
}

pub(super) async fn end_scope(cx: &Cx<'_>, asked: v1::EndScopeRequest) -> Result<v1::EndScopeResponse, Fault> {
    let (request, id) = (fields::request(&asked.request_id)?, fields::person("id", &asked.id)?);
    cx.change(request, &audit(AuditAction::EndScope { scope: ScopeId::from_bytes(*id.as_bytes()) })).await?;
    Ok(v1::EndScopeResponse {})
}

pub(super) async fn place_hold(cx: &Cx<'_>, asked: v1::PlaceHoldRequest) -> Result<v1::PlaceHoldResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let hold = HoldId::from_bytes(made_by(cx, request));
    let (reason, extent) = (fields::why(&asked.reason)?.to_owned(), extent(asked.extent)?);
    check_hold(&extent)?;
    let place = AuditAction::PlaceHold { hold, case: asked.case, reason, extent };
    let done = cx.change(request, &audit(place)).await?;
    tell_shards(cx, done.time_us).await?;
    Ok(v1::PlaceHoldResponse { hold: Some(one(cx, Listed::Holds, hold.as_bytes(), shown::hold).await?) })
}

/// Validates a hold here, because nodes would refuse it without saying what is wrong.
fn check_hold(extent: &Extent) -> Result<(), Fault> {
    let Extent { people, groups, rooms, words, from_us, until_us } = extent;
    let (name, text) = if !groups.is_empty() {
        ("extent.groups", "a legal hold cannot use `extent.groups`, because membership changes: list the users instead")
    } else if people.is_empty() && rooms.is_empty() && words.is_empty() && *from_us == 0 && *until_us == 0 {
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
    Err(field(reason::INVALID_ARGUMENT, name, text))
}

/// Brings all shards up to date with the holds. Once it returns, no shard erases based on an older set of holds.
pub(super) async fn tell_shards(cx: &Cx<'_>, time_us: i64) -> Result<(), Fault> {
    let tell = |shard| cx.ask(Target::Ordinal(shard), Call::FollowHolds(wire::FollowHolds { time_us }));
    stream::iter((0..cx.edge.directory.shards()).map(tell))
        .buffer_unordered(AT_ONCE)
        .try_for_each(|_| async { Ok(()) })
        .await
}

pub(super) async fn lift_hold(cx: &Cx<'_>, asked: v1::LiftHoldRequest) -> Result<v1::LiftHoldResponse, Fault> {
    let (request, id) = (fields::request(&asked.request_id)?, fields::person("id", &asked.id)?);
    let lift = AccountAction::AskAct(Deed::LiftHold(HoldId::from_bytes(*id.as_bytes())));
    Ok(v1::LiftHoldResponse { act: act(cx, request, &lift).await? })
}

/// Derives the request id for a second entry that follows the request's own.
fn second(request: RequestId) -> RequestId {
    let mut id = *request.as_bytes();
    id[15] ^= 1;
    RequestId::from_bytes(id)
}

pub(super) async fn erase_messages(
    cx: &Cx<'_>,
    asked: v1::EraseMessagesRequest,
) -> Result<v1::EraseMessagesResponse, Fault> {
    let (request, room) = (fields::request(&asked.request_id)?, fields::room(&asked.room)?);
    let ground = fields::why(&asked.ground)?.to_owned();
    if ground.trim().is_empty() {
        return Err(field(
            reason::INVALID_ARGUMENT,
            "ground",
            "`ground` is missing: an erasure requires a legal basis",
        ));
    }
    let person = match asked.person.is_empty() {
        true => None,
        false => Some(fields::person("person", &asked.person)?),
    };
    if asked.seqs.is_empty() != person.is_some() || asked.seqs.len() > ERASED || asked.seqs.contains(&0) {
        let text = format!("specify either 1 to {ERASED} messages in `seqs`, or a `person`");
        return Err(field(reason::INVALID_ARGUMENT, "seqs", text));
    }
    let what = asked.seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
    let note = |what| {
        let (case, ground) = (asked.case.clone(), ground.clone());
        audit(AuditAction::NoteErasure { case, ground, room: Some(room), person, what })
    };
    let noted = cx.change(request, &note(what.clone())).await?;
    let erase = wire::EraseContents {
        room: bytes(room),
        seqs: asked.seqs,
        person: person.map(bytes).unwrap_or_default(),
        after_seq: asked.after_seq,
        ground: ground.clone(),
        request_id: bytes(request),
        time_us: noted.time_us,
    };
    let Outcome::Erased(done) = cx.ask(Target::Room(room), Call::EraseContents(erase)).await? else {
        return Err(wrong_answer());
    };
    if !done.held_seqs.is_empty() {
        // Record the held seqs too. Otherwise the audit trail would suggest that they were erased.
        let held = done.held_seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
        let step = match asked.after_seq {
            0 => second(request),
            after => RequestId::derive_answer(&[b"held in a step", request.as_bytes(), &after.to_be_bytes()]),
        };
        cx.change(step, &note(format!("{}{held}", stored_text::event::HELD))).await?;
    }
    let act = match done.early_seqs.is_empty() {
        true => None,
        false => {
            let ask = AuditAction::AskErasure { case: asked.case.clone(), ground, room, person, what };
            act(cx, RequestId::from_bytes(made_by(cx, request)), &audit(ask)).await?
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

pub(super) async fn publish_notice(
    cx: &Cx<'_>,
    asked: v1::PublishNoticeRequest,
) -> Result<v1::PublishNoticeResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let programs_until_us = time_us("programs_until", asked.programs_until)?;
    let publish = AuditAction::PublishNotice { text: asked.text, address: asked.address, programs_until_us };
    cx.change(request, &audit(publish)).await?;
    Ok(v1::PublishNoticeResponse { notice: cx.read(Target::Meta, &v1::GetNoticeRequest {}).await?.notice })
}

pub(super) async fn accept_notice(
    cx: &Cx<'_>,
    asked: v1::AcceptNoticeRequest,
) -> Result<v1::AcceptNoticeResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    cx.change(request, &audit(AuditAction::AcceptNotice { version: asked.version })).await?;
    cx.edge.directory.accepted(cx.who.person, asked.version);
    Ok(v1::AcceptNoticeResponse {})
}
