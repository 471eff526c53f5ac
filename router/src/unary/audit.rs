//! `AuditService`: the calls of those who are responsible for the record, and the notice.

use bytes::Bytes;
use data_encoding::HEXLOWER;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::limits::{MAX_CASE_BYTES, MAX_HOLD_WORDS, MAX_TITLE_BYTES};
use hansard_domain::meta::accounts::audit::{
    Acceptance, AuditAction, Case, Extent, Grant, Hold, Listed, Notice, RecordDeed, Scope,
};
use hansard_domain::meta::accounts::{AccountAction, Attribute, Deed};
use hansard_domain::meta::book::Zone;
use hansard_domain::read::RecordEntry;
use hansard_domain::{ErasureId, GroupId, HoldId, Kind, PersonId, RequestId, ScopeId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::people::named;
use hansard_proto::convert::{bytes, id_of_bytes};
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::{convert, reason};

use super::Cx;
use super::account::act;
use super::retention::{least_words, retention_words};

/// Shards that are told of a hold at once.
const AT_ONCE: usize = 16;
/// Messages that one call erases by their seqs.
const ERASED: usize = 100;

pub(super) fn audit(action: AuditAction) -> AccountAction {
    AccountAction::Audit(action)
}

/// Derives an id from the caller and the request id, so that a retry gets the same id.
fn made_by(cx: &Cx<'_>, request: RequestId) -> [u8; 16] {
    *PersonId::derive(cx.who.person, request).as_bytes()
}

/// A page of rows, with the token of the next one.
pub(super) async fn scan(
    cx: &Cx<'_>,
    listed: Listed,
    wanted: wire::ScanKeeping,
    token: &str,
) -> Result<(Vec<wire::KeepingRow>, String), Fault> {
    let after = HEXLOWER.decode(token.as_bytes());
    let after = after.map_err(|_| Fault::from(fields::bad_page_token()))?;
    let call = Call::ScanKeeping(wire::ScanKeeping { what: listed as u32, after: after.into(), ..wanted });
    let Outcome::Keeping(page) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    Ok((page.rows, HEXLOWER.encode(&page.next)))
}

/// The row with an id.
pub(super) async fn one(cx: &Cx<'_>, listed: Listed, id: &[u8]) -> Result<wire::KeepingRow, Fault> {
    let wanted = wire::ScanKeeping { id: id.to_vec().into(), limit: 1, ..wire::ScanKeeping::default() };
    scan(cx, listed, wanted, "").await?.0.into_iter().next().ok_or_else(wrong_answer)
}

pub(super) fn time_us(name: &str, at: Option<prost_types::Timestamp>) -> Result<i64, Fault> {
    let Some(at) = at else { return Ok(0) };
    let us = at.seconds.checked_mul(1_000_000).and_then(|us| us.checked_add(i64::from(at.nanos) / 1_000));
    let bad = || field(reason::INVALID_ARGUMENT, name, format!("`{name}` is no time that can be"));
    us.filter(|us| *us > 0).ok_or_else(bad)
}

pub(super) fn time(us: i64) -> Option<prost_types::Timestamp> {
    (us != 0).then(|| convert::timestamp(us))
}

fn extent(asked: Option<v1::Extent>) -> Result<Extent, Fault> {
    let asked =
        asked.ok_or_else(|| field(reason::INVALID_ARGUMENT, "extent", "`extent` is missing: say what it is about"))?;
    let groups = fields::people("extent.groups", &asked.groups)?;
    Ok(Extent {
        people: fields::people("extent.people", &asked.people)?,
        groups: groups.iter().map(|id| GroupId::from_bytes(*id.as_bytes())).collect(),
        rooms: fields::rooms(&asked.rooms)?,
        words: asked.words,
        from_us: time_us("extent.from", asked.from)?,
        until_us: time_us("extent.until", asked.until)?,
    })
}

fn shown_extent(extent: &Extent) -> v1::Extent {
    v1::Extent {
        people: extent.people.iter().map(ToString::to_string).collect(),
        groups: extent.groups.iter().map(ToString::to_string).collect(),
        rooms: extent.rooms.iter().map(ToString::to_string).collect(),
        from: time(extent.from_us),
        until: time(extent.until_us),
        words: extent.words.clone(),
    }
}

fn shown_case(row: &wire::KeepingRow) -> Result<v1::Case, Fault> {
    let case = Case::decode(&row.row).map_err(|_| wrong_answer())?;
    Ok(v1::Case {
        number: case.number,
        title: case.title,
        people: case.people.iter().map(ToString::to_string).collect(),
        opened_by: named(case.opened_by),
        opened: time(case.opened_us),
        closed: time(case.closed_us),
    })
}

fn shown_scope(row: &wire::KeepingRow) -> Result<v1::AuditScope, Fault> {
    let scope = Scope::decode(&row.row).map_err(|_| wrong_answer())?;
    Ok(v1::AuditScope {
        id: convert::person_text(&row.id),
        case: scope.case,
        auditor: scope.auditor.to_string(),
        extent: Some(shown_extent(&scope.extent)),
        ends: time(scope.ends_us),
        state: scope.state as i32,
        asked_by: scope.asked_by.to_string(),
        asked: time(scope.asked_us),
        exports_direct: scope.grant == Grant::DirectExports,
        reviews_alone: scope.grant == Grant::Reviews,
        figures_alone: scope.grant == Grant::Figures,
    })
}

fn shown_hold(row: &wire::KeepingRow) -> Result<v1::Hold, Fault> {
    let hold = Hold::decode(&row.row).map_err(|_| wrong_answer())?;
    Ok(v1::Hold {
        id: convert::person_text(&row.id),
        case: hold.case,
        reason: hold.reason,
        extent: Some(shown_extent(&hold.extent)),
        placed_by: named(hold.placed_by),
        placed: time(hold.placed_us),
        lifted: time(hold.lifted_us),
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
    Ok(v1::SaveCaseResponse { case: Some(shown_case(&one(cx, Listed::Cases, &key).await?)?) })
}

pub(super) async fn list_cases(cx: &Cx<'_>, asked: v1::ListCasesRequest) -> Result<v1::ListCasesResponse, Fault> {
    let wanted = wire::ScanKeeping { limit: fields::page_size(asked.page_size)?, ..wire::ScanKeeping::default() };
    let (rows, next_page_token) = scan(cx, Listed::Cases, wanted, &asked.page_token).await?;
    Ok(v1::ListCasesResponse { cases: rows.iter().map(shown_case).collect::<Result<_, _>>()?, next_page_token })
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
            let text = "a scope for reviews or figures alone is good for nothing else: say one of `exports_direct`, `reviews_alone` and `figures_alone`";
            return Err(field(reason::INVALID_ARGUMENT, "reviews_alone", text));
        }
    };
    let scope = ScopeId::from_bytes(made_by(cx, request));
    let ask = AuditAction::AskScope { scope, case: asked.case, auditor, extent: extent(asked.extent)?, ends_us, grant };
    let act = act(cx, request, &audit(ask)).await?;
    let scope = shown_scope(&one(cx, Listed::Scopes, scope.as_bytes()).await?)?;
    Ok(v1::AskScopeResponse { scope: Some(scope), act })
}

pub(super) async fn end_scope(cx: &Cx<'_>, asked: v1::EndScopeRequest) -> Result<v1::EndScopeResponse, Fault> {
    let (request, id) = (fields::request(&asked.request_id)?, fields::person("id", &asked.id)?);
    cx.change(request, &audit(AuditAction::EndScope { scope: ScopeId::from_bytes(*id.as_bytes()) })).await?;
    Ok(v1::EndScopeResponse {})
}

pub(super) async fn list_scopes(cx: &Cx<'_>, asked: v1::ListScopesRequest) -> Result<v1::ListScopesResponse, Fault> {
    let limit = fields::page_size(asked.page_size)?;
    let wanted = wire::ScanKeeping { limit, case: asked.case, ..wire::ScanKeeping::default() };
    let (rows, next_page_token) = scan(cx, Listed::Scopes, wanted, &asked.page_token).await?;
    Ok(v1::ListScopesResponse { scopes: rows.iter().map(shown_scope).collect::<Result<_, _>>()?, next_page_token })
}

pub(super) async fn list_deeds(cx: &Cx<'_>, asked: v1::ListDeedsRequest) -> Result<v1::ListDeedsResponse, Fault> {
    let kind = match asked.kind.as_str() {
        "" => 0,
        name => {
            let acts = [Kind::ActAsked, Kind::ActConfirmed, Kind::ActRefused, Kind::ResetMailed];
            let found =
                AuditAction::EXAMPLES.iter().map(AuditAction::kind).chain(acts).find(|kind| kind.name() == name);
            let unknown = || field(reason::INVALID_ARGUMENT, "kind", "`kind` is none that is listed here");
            found.ok_or_else(unknown)?.number().into()
        }
    };
    let person = match asked.person.is_empty() {
        true => Bytes::new(),
        false => bytes(fields::person("person", &asked.person)?),
    };
    let limit = fields::page_size(asked.page_size)?;
    let wanted = wire::ScanKeeping { limit, case: asked.case, person, kind, ..wire::ScanKeeping::default() };
    let (rows, next_page_token) = scan(cx, Listed::Deeds, wanted, &asked.page_token).await?;
    let deeds = rows.into_iter().map(|row| deed(row.row)).collect::<Result<_, _>>()?;
    Ok(v1::ListDeedsResponse { deeds, next_page_token })
}

fn deed(row: Bytes) -> Result<v1::RecordDeed, Fault> {
    let RecordDeed { case, act, entry } = RecordDeed::decode(&row).map_err(|_| wrong_answer())?;
    let action = entry.content().and_then(|content| AuditAction::from_content(entry.header.kind, &content).ok());
    let (reason, room, what) = match &action {
        Some(AuditAction::Look { reason, room, what, .. } | AuditAction::Export { reason, room, what, .. }) => {
            (reason.clone(), *room, what.clone())
        }
        Some(AuditAction::NoteErasure { ground, room, what, .. }) => (ground.clone(), *room, what.clone()),
        Some(AuditAction::PlaceHold { reason, hold, .. }) => (reason.clone(), None, format!("hold {hold}")),
        Some(AuditAction::SaveCase { title, closed, .. }) => {
            (String::new(), None, if *closed { format!("closed: {title}") } else { title.clone() })
        }
        Some(AuditAction::AskScope { scope, auditor, .. }) => {
            (String::new(), None, format!("scope {scope} for {auditor}"))
        }
        Some(AuditAction::EndScope { scope }) => (String::new(), None, format!("scope {scope}")),
        Some(AuditAction::SetRetention { of, rule }) => (String::new(), None, retention_words(*of, *rule)),
        Some(AuditAction::SetLeast { of, least }) => (String::new(), None, least_words(*of, *least)),
        Some(AuditAction::AskErasure { ground, room, person, what, .. }) => {
            let id = ErasureId::derive(*room, *person, what);
            let what = person.map_or_else(|| format!("messages {what}"), |person| format!("all of {person}"));
            (ground.clone(), Some(*room), format!("early erasure {id}: {what}"))
        }
        Some(AuditAction::PublishNotice { address, .. }) => (String::new(), None, address.clone()),
        Some(AuditAction::AcceptNotice { version }) => (String::new(), None, format!("version {version}")),
        Some(AuditAction::SaveCollection { name, note, .. }) => (note.clone(), None, format!("collection {name}")),
        Some(AuditAction::Collect { name, messages, out, note, .. }) => {
            let how = if *out { "out of" } else { "into" };
            (note.clone(), None, format!("{} messages {how} collection {name}", messages.len()))
        }
        None => (String::new(), None, act.map(act_words).or_else(|| account_words(&entry)).unwrap_or_default()),
    };
    Ok(v1::RecordDeed {
        index: entry.header.index,
        time: time(entry.header.time_us),
        kind: entry.header.kind.name().to_owned(),
        person: named(entry.header.actor),
        case,
        reason,
        room: room.map(|room| room.to_string()).unwrap_or_default(),
        what,
    })
}

/// What an operator or a directory has done to somebody's account.
fn account_words(entry: &RecordEntry) -> Option<String> {
    let action = AccountAction::from_content(entry.header.kind, &entry.content()?).ok()?;
    if let AccountAction::LinkSubject { person, subject, .. } = action {
        return Some(format!("{person} signs in as {subject}, too"));
    }
    let AccountAction::ChangeAccount { person, changes, .. } = action else { return None };
    Some(if changes.has(Attribute::Cut) {
        format!("cut off {person}")
    } else if changes.has(Attribute::Inactive) {
        format!("locked out {person}")
    } else if changes.speaks_of(Attribute::Inactive) {
        format!("let {person} in again")
    } else if changes.speaks_of(Attribute::Ends) {
        let ends = changes.number(Attribute::Ends).map(convert::timestamp);
        format!("let the account of {person} end {}", ends.map_or("never".to_owned(), |ends| format!("at {ends}")))
    } else {
        let zone = changes.number(Attribute::Zone).and_then(Zone::from_number).unwrap_or_default();
        format!("moved {person} to the zone {}", zone.name())
    })
}

/// What an act of two people does to the record.
fn act_words(act: Deed) -> String {
    match act {
        Deed::GiveScope(scope) => format!("scope {scope}"),
        Deed::LiftHold(hold) => format!("the end of hold {hold}"),
        Deed::KeepLess { of, rule } => retention_words(of, rule),
        Deed::SetLeast { of, least } => least_words(of, least),
        Deed::EraseEarly(erasure) => format!("early erasure {erasure}"),
        Deed::ResetPassword(person) => format!("a link for another password of {person}"),
        Deed::LockOut(person) => format!("locking out {person}, whom the directory has switched off"),
        Deed::ChangeSignIns(directory) => format!("{directory} changes for a day by what names people sign in"),
        Deed::SetOperator { .. }
        | Deed::SetOfficer { .. }
        | Deed::PutUpBook { .. }
        | Deed::BelieveTime { .. }
        | Deed::EndTokens(_) => String::new(),
    }
}

pub(super) async fn place_hold(cx: &Cx<'_>, asked: v1::PlaceHoldRequest) -> Result<v1::PlaceHoldResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let hold = HoldId::from_bytes(made_by(cx, request));
    let (reason, extent) = (fields::why(&asked.reason)?.to_owned(), extent(asked.extent)?);
    check_hold(&extent)?;
    let place = AuditAction::PlaceHold { hold, case: asked.case, reason, extent };
    let done = cx.change(request, &audit(place)).await?;
    tell_shards(cx, done.time_us).await?;
    Ok(v1::PlaceHoldResponse { hold: Some(shown_hold(&one(cx, Listed::Holds, hold.as_bytes()).await?)?) })
}

/// Validates a hold here, because nodes would refuse it without saying what is wrong.
fn check_hold(extent: &Extent) -> Result<(), Fault> {
    let Extent { people, groups, rooms, words, from_us, until_us } = extent;
    let (name, text) = if !groups.is_empty() {
        ("extent.groups", "`extent.groups` is not for holds, as groups change: name their people")
    } else if people.is_empty() && rooms.is_empty() && words.is_empty() && *from_us == 0 && *until_us == 0 {
        let text = "`extent` says nothing: name people, rooms, words or a time. All that is kept is what was said from 1970-01-02 on";
        ("extent", text)
    } else if *until_us != 0 && until_us <= from_us {
        ("extent.until", "`extent.until` is not after `extent.from`")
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

pub(super) async fn list_holds(cx: &Cx<'_>, asked: v1::ListHoldsRequest) -> Result<v1::ListHoldsResponse, Fault> {
    let wanted = wire::ScanKeeping { limit: fields::page_size(asked.page_size)?, ..wire::ScanKeeping::default() };
    let (rows, next_page_token) = scan(cx, Listed::Holds, wanted, &asked.page_token).await?;
    let mut holds = rows.iter().map(shown_hold).collect::<Result<Vec<_>, _>>()?;
    holds.retain(|hold| asked.lifted || hold.lifted.is_none());
    Ok(v1::ListHoldsResponse { holds, next_page_token })
}

/// The prefix of the list of seqs that holds protected from an erasure, in the entry that records them.
const KEPT: &str = "holds keep ";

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
        return Err(field(reason::INVALID_ARGUMENT, "ground", "`ground` is missing: an erasure has a legal ground"));
    }
    let person = match asked.person.is_empty() {
        true => None,
        false => Some(fields::person("person", &asked.person)?),
    };
    if asked.seqs.is_empty() != person.is_some() || asked.seqs.len() > ERASED || asked.seqs.contains(&0) {
        let text = format!("name 1 to {ERASED} messages by `seqs`, or a `person`");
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
        cx.change(second(request), &note(format!("{KEPT}{held}"))).await?;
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

async fn notice(cx: &Cx<'_>) -> Result<Option<v1::Notice>, Fault> {
    let wanted = wire::ScanKeeping { limit: 1, ..wire::ScanKeeping::default() };
    let Some(row) = scan(cx, Listed::Notices, wanted, "").await?.0.into_iter().next() else { return Ok(None) };
    let notice = Notice::decode(&row.row).map_err(|_| wrong_answer())?;
    let version = row.id.last_chunk().copied().map(u64::from_be_bytes).ok_or_else(wrong_answer)?;
    Ok(Some(v1::Notice {
        version,
        text: notice.text,
        address: notice.address,
        published_by: notice.published_by.to_string(),
        published: time(notice.published_us),
        programs_until: time(notice.programs_until_us),
    }))
}

pub(super) async fn publish_notice(
    cx: &Cx<'_>,
    asked: v1::PublishNoticeRequest,
) -> Result<v1::PublishNoticeResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let programs_until_us = time_us("programs_until", asked.programs_until)?;
    let publish = AuditAction::PublishNotice { text: asked.text, address: asked.address, programs_until_us };
    cx.change(request, &audit(publish)).await?;
    Ok(v1::PublishNoticeResponse { notice: notice(cx).await? })
}

pub(super) async fn get_notice(cx: &Cx<'_>, _asked: v1::GetNoticeRequest) -> Result<v1::GetNoticeResponse, Fault> {
    let Some(notice) = notice(cx).await? else { return Ok(v1::GetNoticeResponse::default()) };
    let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(cx.who.person)], ..wire::ReadPeople::default() });
    let Outcome::People(page) = cx.ask(Target::Meta, call).await? else { return Err(wrong_answer()) };
    let accepted = page.people.first().is_some_and(|person| person.notice >= notice.version);
    Ok(v1::GetNoticeResponse { notice: Some(notice), accepted })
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

pub(super) async fn list_acceptances(
    cx: &Cx<'_>,
    asked: v1::ListAcceptancesRequest,
) -> Result<v1::ListAcceptancesResponse, Fault> {
    let wanted = wire::ScanKeeping { limit: fields::page_size(asked.page_size)?, ..wire::ScanKeeping::default() };
    let (rows, next_page_token) = scan(cx, Listed::Acceptances, wanted, &asked.page_token).await?;
    let acceptances = rows.iter().map(|row| {
        let accepted = Acceptance::decode(&row.row).map_err(|_| wrong_answer())?;
        let person: PersonId =
            id_of_bytes("person", row.id.get(1..).unwrap_or_default()).map_err(|_| wrong_answer())?;
        Ok(v1::Acceptance { person: person.to_string(), version: accepted.version, time: time(accepted.time_us) })
    });
    Ok(v1::ListAcceptancesResponse { acceptances: acceptances.collect::<Result<_, Fault>>()?, next_page_token })
}
