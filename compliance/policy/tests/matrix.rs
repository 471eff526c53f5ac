//! Compares the access matrix with the reviewed text file `matrix.txt`. With `HANSARD_BLESS=1`, rewrites the file.
//! Changing the matrix requires a new feature level: see `docs/integrate/compatibility.md`.

// Promise roles-are-enforced.

use std::fmt::Write;
use std::path::Path;

use hansard_domain::hook::{HookKind, HookSecret, NewHook};
use hansard_domain::import::Claim;
use hansard_domain::level::{IMPORTS, NEWEST};
use hansard_domain::{
    Action, Content, Facts, Interval, Kind, Member, PersonId, Refusal, RequestId, Role, Room, RoomId, RoomSettings,
    RuleId, Target, Visibility,
};
use hansard_policy::{decide, decide_import};

const ROOM: RoomId = RoomId::from_bytes([1; 16]);
const ACTOR: PersonId = PersonId::from_bytes([2; 16]);
const OTHER: PersonId = PersonId::from_bytes([3; 16]);

fn attachment() -> hansard_domain::File {
    let (id, key) = (hansard_domain::FileId::from_bytes([1; 16]), hansard_domain::FileKey([2; 32]));
    hansard_domain::File { id, key, sha256: [3; 32], bytes: 4, media_type: "text/plain".into(), name: "a.txt".into() }
}

fn room(visibility: Visibility, open: bool) -> Room {
    let pair = (visibility == Visibility::Direct).then_some([ACTOR, OTHER]);
    Room {
        visibility,
        open,
        closed: false,
        head: 9,
        created_us: 0,
        members: 5,
        owners: 2,
        messages: 3,
        topic_seq: 1,
        settings: RoomSettings::default(),
        pair,
        origin: None,
    }
}

fn member(role: Role, current: bool, removed: bool) -> Member {
    let to = (!current).then_some(8);
    Member { removed, intervals: vec![Interval { from: 1, to }], ..Member::new(role, 1, 1) }
}

fn actors() -> Vec<(&'static str, Option<Member>)> {
    vec![
        ("owner", Some(member(Role::Owner, true, false))),
        ("member", Some(member(Role::Member, true, false))),
        ("guest", Some(member(Role::Guest, true, false))),
        ("left", Some(member(Role::Member, false, false))),
        ("removed", Some(member(Role::Member, false, true))),
        ("invited", Some(Member { invited: Some(Role::Guest), ..member(Role::Member, false, false) })),
        ("outsider", None),
    ]
}

fn actions() -> Vec<(&'static str, Action, Content, Facts<'static>)> {
    let target =
        |author| Facts { target: Some(Target { author, kind: Kind::Message, redacted: false }), ..Facts::default() };
    let subject = |role, current, removed| {
        let subject: &'static Member = Box::leak(Box::new(member(role, current, removed)));
        Facts { subject: Some(subject), ..Facts::default() }
    };
    let reaction = || Content { reaction: Some("x".into()), ..Content::default() };
    let everyone = || Content { reason: Some("everyone".into()), ..Content::default() };
    let (none, nothing) = (Content::default, Facts::default());
    let due = |content| Content { due: Some("9".into()), ..content };
    let invite = |role| Action::Invite { room: ROOM, person: OTHER, role };
    let (edit, redact) =
        (Action::EditMessage { room: ROOM, target: 5 }, Action::RedactMessage { room: ROOM, target: 5 });
    let (secret, worker) = (HookSecret::Hash([4; 32]), RequestId::from_bytes([5; 16]));
    let add_hook = Action::AddHook { room: ROOM, person: OTHER, secret, allow_mentions: false };
    let new_hook = || NewHook { kind: HookKind::Incoming, command: String::new(), url: String::new() }.content();
    vec![
        ("send", Action::SendMessage { room: ROOM }, Content::text("x"), nothing),
        ("mark read", Action::MarkRead { room: ROOM, seq: 3 }, none(), nothing),
        ("edit own", edit, Content::text("x"), target(ACTOR)),
        ("edit other's", edit, Content::text("x"), target(OTHER)),
        ("redact own", redact, none(), target(ACTOR)),
        ("redact other's", redact, none(), target(OTHER)),
        ("redact an unknown message", redact, none(), nothing),
        ("react", Action::React { room: ROOM, target: 5 }, reaction(), target(OTHER)),
        ("react to an unknown message", Action::React { room: ROOM, target: 5 }, reaction(), nothing),
        ("remove own reaction", Action::Unreact { room: ROOM, target: 5 }, reaction(), target(OTHER)),
        ("reply", Action::Reply { room: ROOM, target: 5 }, Content::text("x"), target(OTHER)),
        ("reply to an unknown message", Action::Reply { room: ROOM, target: 5 }, Content::text("x"), nothing),
        ("pin", Action::Pin { room: ROOM, target: 5 }, none(), target(OTHER)),
        ("unpin", Action::Unpin { room: ROOM, target: 5 }, none(), target(OTHER)),
        ("set notifications", Action::SetNotify { room: ROOM, notify: None }, none(), nothing),
        ("join", Action::Join { room: ROOM }, none(), nothing),
        ("leave", Action::Leave { room: ROOM }, none(), nothing),
        ("invite guest", invite(Role::Guest), none(), nothing),
        ("invite owner", invite(Role::Owner), none(), nothing),
        ("invite a current member", invite(Role::Member), none(), subject(Role::Member, true, false)),
        ("invite a user who left", invite(Role::Member), none(), subject(Role::Member, false, false)),
        ("invite a removed user", invite(Role::Member), none(), subject(Role::Member, false, true)),
        ("remove", Action::Remove { room: ROOM, person: OTHER }, none(), subject(Role::Owner, true, false)),
        (
            "set role",
            Action::SetRole { room: ROOM, person: OTHER, role: Role::Guest },
            none(),
            subject(Role::Member, true, false),
        ),
        ("close", Action::Close { room: ROOM }, none(), nothing),
        ("close as an operator", Action::Close { room: ROOM }, none(), Facts { operator: true, ..nothing }),
        (
            "name an owner as an operator",
            Action::NameOwner { room: ROOM, person: OTHER },
            none(),
            Facts { operator: true, ..subject(Role::Member, true, false) },
        ),
        ("erase", Action::Erase { room: ROOM, holds: 0, changed: 0 }, none(), nothing),
        ("expire", Action::Expire { room: ROOM, holds: 0, changed: 0 }, none(), nothing),
        ("open a profile history", Action::OpenProfile { room: ROOM }, none(), nothing),
        ("log a profile change", Action::LogProfile { room: ROOM }, none(), nothing),
        ("restate", Action::Restate { room: ROOM, person: OTHER }, none(), nothing),
        ("record a scan verdict", Action::JudgeFile { room: ROOM, target: 9 }, none(), nothing),
        ("release a file", Action::ReleaseFile { room: ROOM, target: 9 }, none(), nothing),
        ("review", Action::Review { room: ROOM, item: 9, rejected: true }, none(), nothing),
        ("set topic", Action::SetTopic { room: ROOM }, Content { topic: Some("x".into()), ..none() }, nothing),
        ("resume after a restore", Action::Resume { room: ROOM, kept: 9, seq: 10 }, none(), nothing),
        (
            "create a branch",
            Action::CreateBranch { room: ROOM, origin: ROOM, since: 9, role: Role::Owner },
            none(),
            nothing,
        ),
        ("join a branch", Action::JoinBranch { room: ROOM, role: Role::Owner, from_start: true }, none(), nothing),
        ("link a branch", Action::LinkBranch { room: ROOM }, none(), nothing),
        ("rejoin a branch", Action::RejoinBranch { room: ROOM }, none(), nothing),
        ("save", Action::Save { room: ROOM, target: 5, remind_us: 0 }, none(), target(OTHER)),
        ("remove from saved messages", Action::Unsave { room: ROOM, seq: 5 }, none(), nothing),
        ("claim a reminder", Action::ClaimReminder { room: ROOM, person: OTHER, seq: 5, end: false }, none(), nothing),
        ("mark replies read", Action::MarkRepliesRead { room: ROOM, root: 0, seq: 3 }, none(), nothing),
        ("mark unread", Action::MarkUnread { room: ROOM, seq: 3 }, none(), nothing),
        ("mark a mention read", Action::MarkMentionRead { room: ROOM, seq: 3 }, none(), nothing),
        ("rename", Action::Rename { room: ROOM }, Content { name: Some("x".into()), ..none() }, nothing),
        ("archive", Action::Archive { room: ROOM }, none(), nothing),
        ("unarchive", Action::Unarchive { room: ROOM }, none(), nothing),
        ("make private", Action::MakePrivate { room: ROOM }, none(), nothing),
        ("share history", Action::ShareHistory { room: ROOM }, none(), nothing),
        ("unshare history", Action::UnshareHistory { room: ROOM }, none(), nothing),
        ("restrict posting", Action::RestrictPosting { room: ROOM }, none(), nothing),
        ("open posting", Action::OpenPosting { room: ROOM }, none(), nothing),
        ("link a group", Action::LinkGroup { room: ROOM }, everyone(), nothing),
        (
            "link a group, as an operator",
            Action::LinkGroup { room: ROOM },
            everyone(),
            Facts { operator: true, ..nothing },
        ),
        ("unlink the group", Action::UnlinkGroup { room: ROOM }, none(), nothing),
        ("add by group", Action::AddByGroup { room: ROOM, person: OTHER, link_seq: 2, synced_us: 0 }, none(), nothing),
        ("withdraw items", Action::WithdrawItems { room: ROOM }, Content { gone: Some("2".into()), ..none() }, nothing),
        ("withdraw a room", Action::WithdrawRoom { room: ROOM }, none(), nothing),
        (
            "remove by group",
            Action::RemoveByGroup { room: ROOM, person: OTHER, link_seq: 2, synced_us: 0 },
            everyone(),
            subject(Role::Member, true, false),
        ),
        ("join a call", Action::JoinCall { room: ROOM, target: 5 }, none(), target(OTHER)),
        ("follow a thread", Action::FollowThread { room: ROOM, target: 5, stop: false }, none(), target(OTHER)),
        ("remind about another's message", Action::RemindNow { room: ROOM, target: 5 }, none(), target(OTHER)),
        (
            "request confirmation of own",
            Action::AskAcknowledgement { room: ROOM, target: 5 },
            due(none()),
            target(ACTOR),
        ),
        (
            "request confirmation of other's",
            Action::AskAcknowledgement { room: ROOM, target: 5 },
            due(none()),
            target(OTHER),
        ),
        ("confirm", Action::Acknowledge { room: ROOM, target: 5 }, none(), target(OTHER)),
        ("remind", Action::Remind { room: ROOM, target: 5 }, none(), target(ACTOR)),
        ("end reminding", Action::EndReminding { room: ROOM, target: 5, any_reminded: true }, none(), target(ACTOR)),
        ("schedule", Action::Schedule { room: ROOM, target: 0 }, due(Content::text("x")), nothing),
        (
            "schedule with token",
            Action::ScheduleWithToken { room: ROOM, target: 0, token: hansard_domain::TokenHash::of("t") },
            due(Content::text("x")),
            nothing,
        ),
        ("save a draft", Action::SaveDraft { room: ROOM, target: 0, replaces: 0 }, Content::text("x"), nothing),
        ("clear a draft", Action::ClearDraft { room: ROOM, thread: 0, replaces: 5 }, none(), nothing),
        (
            "schedule with files",
            Action::ScheduleWithFiles { room: ROOM, target: 0, source: 0, token: None },
            due(Content { files: Some(hansard_domain::file::files_text(&[attachment()])), ..Content::text("x") }),
            nothing,
        ),
        ("cancel scheduled", Action::CancelScheduled { room: ROOM, seq: 5 }, none(), nothing),
        (
            "settle a scheduled message",
            Action::SettleScheduled { room: ROOM, person: OTHER, seq: 5, refusal: 0 },
            none(),
            nothing,
        ),
        ("add a webhook", add_hook, new_hook(), subject(Role::Member, true, false)),
        ("add a webhook whose bot was removed", add_hook, new_hook(), subject(Role::Member, false, true)),
        ("rotate a webhook", Action::RotateHook { room: ROOM, person: OTHER, secret }, none(), nothing),
        ("resume a webhook", Action::ResumeHook { room: ROOM, person: OTHER, skip: false }, none(), nothing),
        ("revoke a webhook", Action::RevokeHook { room: ROOM, person: OTHER }, none(), nothing),
        ("record link previews", Action::RecordPreviews { room: ROOM, target: 5, version: 5 }, none(), target(ACTOR)),
        (
            "send links",
            Action::SendLinks { room: ROOM, target: 5, version: 5, policy: 0 },
            Content { sent: Some("1".into()), ..none() },
            target(ACTOR),
        ),
        ("remove own link previews", Action::RemovePreviews { room: ROOM, target: 5 }, none(), target(ACTOR)),
        ("remove another's link previews", Action::RemovePreviews { room: ROOM, target: 5 }, none(), target(OTHER)),
        (
            "claim a webhook",
            Action::ClaimHook { room: ROOM, person: OTHER, worker, after: 5, through: 9, policy: 0 },
            none(),
            nothing,
        ),
        (
            "settle a webhook",
            Action::SettleHook {
                room: ROOM,
                person: OTHER,
                worker,
                delivered: 9,
                failure: None,
                status: 0,
                retry_after_ms: 0,
            },
            none(),
            nothing,
        ),
    ]
}

/// The actions of an import, with valid content, as an operator would request them.
fn import_actions() -> Vec<(&'static str, Action, Content, Facts<'static>)> {
    let (room, item, none) = (ROOM, RequestId::from_bytes([5; 16]), Content::default);
    let create = Action::ImportRoom { room, visibility: Visibility::Group, peer: None, role: None };
    let reaction = Content { reaction: Some("x".into()), ..none() };
    let actions = [
        ("import a room", create, none()),
        ("begin an import", Action::BeginImport { room }, none()),
        ("import a member", Action::ImportMember { room, role: Some(Role::Owner) }, none()),
        ("import a message", Action::ImportMessage { room, parent: None }, Content::text("x")),
        ("import an edit", Action::ImportEdit { room, item }, Content::text("x")),
        ("import a reaction", Action::ImportReaction { room, item }, reaction),
        ("import a pin", Action::ImportPin { room, item }, none()),
        ("import a topic", Action::ImportTopic { room }, Content { topic: Some("x".into()), ..none() }),
        ("import an archived state", Action::ImportArchive { room }, none()),
        ("import a late member", Action::ImportLateMember { room, role: Role::Member, reads_all: false }, none()),
        ("import a removal", Action::ImportRemoval { room }, none()),
        ("import a deletion", Action::ImportDeletion { room, item, is_moved: false }, none()),
        ("import a private state", Action::ImportPrivate { room }, none()),
    ];
    let claim = Claim { source: "slack".into(), import: 1, ..Claim::default() };
    let operator = Facts { operator: true, ..Facts::default() };
    actions.map(|(name, action, base)| (name, action, action.imported_content(base, &claim, Some(9)), operator)).into()
}

fn matrix() -> String {
    let mut text = format!("feature level {NEWEST}: room, action, actor: rule or refusal\n");
    let archived = RoomSettings { archived: true, ..RoomSettings::default() };
    let restricted = RoomSettings { posting_restricted: true, ..RoomSettings::default() };
    let rooms = [
        ("public", Some(room(Visibility::Public, true))),
        ("private", Some(room(Visibility::Private, true))),
        ("direct", Some(room(Visibility::Direct, true))),
        ("closed public", Some(room(Visibility::Public, false))),
        ("closed private", Some(room(Visibility::Private, false))),
        ("permanently closed", Some(Room { closed: true, ..room(Visibility::Public, true) })),
        ("unknown", None),
        ("group DM", Some(room(Visibility::Group, true))),
        ("archived", Some(Room { settings: archived, ..room(Visibility::Public, true) })),
        ("restricted", Some(Room { settings: restricted, ..room(Visibility::Public, true) })),
    ];
    for (state, room) in &rooms {
        for (name, action, content, facts) in actions().into_iter().chain(import_actions()) {
            writeln!(text, "\n{state} room, {name}").expect("writing to a string cannot fail");
            for (role, actor) in actors() {
                let facts = Facts { level: NEWEST, room: room.as_ref(), actor: actor.as_ref(), ..facts };
                let outcome = match decide(ACTOR, &action, &content, &facts) {
                    Ok(permit) => format!("yes  {:?}", permit.rule()),
                    Err(refusal) => format!("no   {}", refusal.reason()),
                };
                writeln!(text, "  {role:<9} {outcome}").expect("writing to a string cannot fail");
            }
        }
    }
    text
}

#[test]
fn access_matrix_matches_reviewed_file() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/matrix.txt");
    let found = matrix();
    if std::env::var_os("HANSARD_BLESS").is_some() {
        std::fs::write(&path, &found).expect("the matrix can be written");
    }
    let reviewed = std::fs::read_to_string(&path).unwrap_or_default();
    for (line, (found, reviewed)) in found.lines().zip(reviewed.lines()).enumerate() {
        assert_eq!(found, reviewed, "tests/matrix.txt, line {}", line + 1);
    }
    assert_eq!(found.len(), reviewed.len(), "tests/matrix.txt has a different length");
}

#[test]
fn matrix_covers_every_room_action() {
    let listed: Vec<u16> = actions().iter().chain(&import_actions()).map(|(_, action, ..)| action.number()).collect();
    // Skip room creation, which has no existing room to check.
    let wanted = Action::EXAMPLES.iter().filter(|action| action.place().is_some() && action.visibility().is_none());
    for action in wanted {
        assert!(listed.contains(&action.number()), "{action:?}");
    }
}

#[test]
fn action_is_refused_below_its_feature_level() {
    let member = member(Role::Owner, true, false);
    let room = room(Visibility::Private, true);
    let (name, react, content, facts) = actions().swap_remove(7);
    assert_eq!(name, "react");
    let at = |level| Facts { level, room: Some(&room), actor: Some(&member), ..facts };
    assert_eq!(decide(ACTOR, &react, &content, &at(1)), Err(Refusal::LevelTooLow));
    assert!(decide(ACTOR, &react, &content, &at(2)).is_ok());
    let barrier = Action::RaiseLevel { level: 2 };
    assert_eq!(decide(ACTOR, &barrier, &Content::default(), &at(2)), Err(Refusal::NotAllowed));
}

#[test]
fn no_user_or_operator_can_change_the_archive() {
    for operator in [false, true] {
        let facts = Facts { level: NEWEST, operator, ..Facts::default() };
        assert_eq!(decide(ACTOR, &Action::ChangeArchive {}, &Content::default(), &facts), Err(Refusal::NotAllowed));
    }
}

#[test]
fn import_permit_is_given_only_for_import_actions_with_a_claim() {
    for (name, action, content, _) in import_actions() {
        let rule =
            |level, actor, content: &Content| decide_import(level, 3, actor, &action, content).map(|it| it.rule());
        let is_witnessed = matches!(action, Action::BeginImport { .. });
        let expected = if is_witnessed { RuleId::OperatorsOperate } else { RuleId::OperatorsImport };
        let level = action.level().max(IMPORTS);
        assert_eq!(rule(level, ACTOR, &content), Ok(expected), "{name}");
        assert_eq!(rule(level - 1, ACTOR, &content), Err(Refusal::LevelTooLow), "{name}");
        assert_eq!(rule(level, PersonId::SYSTEM, &content), Err(Refusal::NotAllowed), "{name}");
        let unclaimed = Content { imported: None, ..content };
        assert_eq!(rule(level, ACTOR, &unclaimed), Err(Refusal::InvalidContent), "{name}");
    }
    for (name, action, content, _) in actions() {
        assert_eq!(decide_import(IMPORTS, 0, ACTOR, &action, &content), Err(Refusal::NotAllowed), "{name}");
    }
}

#[test]
fn system_actor_is_never_given_permit() {
    let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None };
    let content = Content { name: Some("room".into()), ..Content::default() };
    assert!(decide(PersonId::SYSTEM, &create, &content, &Facts::default()).is_err());
    let permit = decide(ACTOR, &create, &content, &Facts::default()).expect("anyone creates");
    assert_eq!((permit.actor(), *permit.action(), permit.rule()), (ACTOR, create, RuleId::AnyoneCreates));
}
