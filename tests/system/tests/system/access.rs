//! The access matrix: every API method is called about one private room, by users with different rights to that room.

use std::fmt::Write;

use data_encoding::BASE64;
use serde_json::json;

use crate::{
    caller::{Caller, METHODS, in_days},
    harness::{Cluster, ExtraRouter, Hook, Receiver, eventually, hansard, request_id},
    policy::{BARRIER_POLICY, activate_policy, provision_groups},
};

/// The request for each method. Words in capitals are placeholders for the room, a message in it, a member, and so on.
const CALLS: &[(&str, &str)] = &[
    ("AccountService/GetAccount", r#"{}"#),
    ("AccountService/SetSettings", r#"{"settings":"{}"}"#),
    ("AccountService/SetDigest", r#"{}"#),
    ("AccountService/ListPushSubscriptions", r#"{}"#),
    ("AccountService/SubscribePush", r#"{}"#),
    ("AccountService/UnsubscribePush", r#"{"credential":"BOB"}"#),
    ("AccountService/TestPush", r#"{}"#),
    ("AccountService/ListNotifications", r#"{}"#),
    ("AccountService/GetQuietTimes", r#"{"room":"ROOM"}"#),
    ("AccountService/ListCredentials", r#"{"person":"BOB"}"#),
    (
        "AccountService/CreateToken",
        r#"{"person":"BOB","label":"x","scopes":["chat"],"secretHash":"HASH","expires":"SOON"}"#,
    ),
    ("AccountService/EndCredential", r#"{"id":"BOB"}"#),
    ("AccountService/CreateBot", r#"{"name":"x"}"#),
    ("AccountService/SetBotOwner", r#"{"bot":"BOB","owner":"BOB"}"#),
    ("AccountService/CreateInvitation", r#"{"person":"BOB","secretHash":"HASH"}"#),
    ("AccountService/SetPersonActive", r#"{"person":"BOB","active":false}"#),
    ("AccountService/SetPersonZone", r#"{"person":"BOB","zone":"ZONE_DMZ"}"#),
    ("AccountService/AskAct", r#"{"what":{"setOperator":{"person":"BOB","operator":true}}}"#),
    ("AccountService/ConfirmAct", r#"{"id":"1"}"#),
    ("AccountService/RefuseAct", r#"{"id":"1"}"#),
    ("AccountService/ListActs", r#"{}"#),
    ("AuditService/SaveCase", r#"{"number":"x","title":"x"}"#),
    ("AuditService/ListCases", r#"{}"#),
    ("AuditService/AskScope", r#"{"case":"x","auditor":"BOB","extent":{"rooms":["ROOM"]},"ends":"SOON"}"#),
    ("AuditService/EndScope", r#"{"id":"BOB"}"#),
    ("AuditService/ListScopes", r#"{}"#),
    ("AuditService/ListScopedRooms", r#"{"look":LOOK}"#),
    ("AuditService/ListTalk", r#"{"look":LOOK,"room":"ROOM"}"#),
    ("AuditService/ListVersions", r#"{"look":LOOK,"room":"ROOM","seq":"SEQ"}"#),
    ("AuditService/AuditAcknowledgements", r#"{"look":LOOK,"room":"ROOM","seq":"SEQ"}"#),
    ("AuditService/ListDeeds", r#"{}"#),
    ("AuditService/PlaceHold", r#"{"case":"x","reason":"x","extent":{"rooms":["ROOM"]}}"#),
    ("AuditService/LiftHold", r#"{"id":"BOB"}"#),
    ("AuditService/ListHolds", r#"{}"#),
    ("AuditService/SetRetention", r#"{"retention":{"room":"ROOM","keep":"8640000s"}}"#),
    ("AuditService/ListRetention", r#"{}"#),
    ("AuditService/SetLeastTime", r#"{"least":{"room":"ROOM","keep":"8640000s"}}"#),
    ("AuditService/EraseMessages", r#"{"room":"ROOM","seqs":["SEQ"],"ground":"x"}"#),
    ("AuditService/ListQuarantine", r#"{}"#),
    ("AuditService/ListCuts", r#"{}"#),
    ("AuditService/ReleaseFile", r#"{"room":"ROOM","seq":"SEQ","file":1,"reason":"x"}"#),
    ("AuditService/PublishNotice", r#"{"text":"x","address":"https://x.example"}"#),
    ("AuditService/GetNotice", r#"{}"#),
    ("AuditService/AcceptNotice", r#"{"version":"1"}"#),
    ("AuditService/ListAcceptances", r#"{}"#),
    ("AuditService/SearchRecord", r#"{"look":LOOK,"search":{"text":"bird"}}"#),
    ("AuditService/SaveCollection", r#"{"case":"x","name":"x"}"#),
    ("AuditService/ListCollections", r#"{}"#),
    ("AuditService/CollectMessages", r#"{"look":LOOK,"collection":"x","messages":[{"room":"ROOM","seq":"SEQ"}]}"#),
    ("AuditService/ListCollected", r#"{"look":LOOK,"collection":"x"}"#),
    ("AuditService/ExportMessages", r#"{"look":LOOK,"messages":[{"room":"ROOM","seq":"SEQ"}]}"#),
    ("AuditService/ListRecordHashes", r#"{"shard":"0"}"#),
    ("AuditService/ListSigners", r#"{}"#),
    ("AuditService/ListNames", r#"{"people":["BOB"]}"#),
    ("AuditService/ErasePerson", r#"{"person":"BOB","ground":"x"}"#),
    ("AuditService/ListAuthored", r#"{"look":LOOK,"person":"ANN"}"#),
    ("AuditService/ListReviews", r#"{"look":LOOK}"#),
    ("AuditService/DecideReview", r#"{"case":"x","id":"ITEM","note":"x","decision":"REVIEW_DECISION_RELEASED"}"#),
    ("ClusterService/GetClusterStatus", r#"{}"#),
    ("ClusterService/JoinNode", r#"{"node":"9"}"#),
    ("ClusterService/DecommissionNode", r#"{"node":"9"}"#),
    ("ClusterService/TransferLeader", r#"{"shard":"0","toNode":"9"}"#),
    ("ClusterService/MoveReplica", r#"{"shard":"0","fromNode":"8","toNode":"9"}"#),
    ("ClusterService/RebalanceShard", r#"{"shard":"0"}"#),
    ("ClusterService/AddShards", r#"{"count":1,"office":"nowhere"}"#),
    ("ClusterService/CancelShards", r#"{}"#),
    ("ClusterService/SetShard", r#"{"change":{"shard":"0","home":"nowhere"}}"#),
    ("ClusterService/RemoveOffice", r#"{"site":"nowhere"}"#),
    ("ClusterService/PreviewLayout", r#"{}"#),
    ("ClusterService/SetShardWeight", r#"{"shard":"0","weight":100}"#),
    ("ClusterService/RescueOffice", r#"{"rescue":{"office":"nowhere"}}"#),
    ("ClusterService/DeclareShardLost", r#"{"lostShard":{"shard":"0"}}"#),
    ("ClusterService/ListUnreachedOffices", r#"{}"#),
    ("ClusterService/SetOffice", r#"{"office":{"site":"nowhere","alone":"60s"}}"#),
    ("ClusterService/UpgradeCluster", r#"{}"#),
    ("ClusterService/RevokeToken", r#"{"person":"BOB"}"#),
    ("ClusterService/MeasureCluster", r#"{}"#),
    ("ClusterService/GetCheckpoints", r#"{}"#),
    ("ClusterService/MeasureFiles", r#"{}"#),
    ("ClusterService/GetBacklog", r#"{}"#),
    ("GuestService/CreateGuest", r#"{"name":"x","email":"x@x.example","organisation":"x","ends":"SOON"}"#),
    ("GuestService/SendGuestInvitation", r#"{"person":"BOB","secretHash":"HASH"}"#),
    ("GuestService/SetGuestEnd", r#"{"person":"BOB"}"#),
    ("GuestService/ListGuests", r#"{}"#),
    ("HookService/CreateHook", r#"{"room":"ROOM","kind":"HOOK_KIND_INCOMING","name":"x","secretHash":"HASH"}"#),
    ("HookService/ListHooks", r#"{"room":"ROOM"}"#),
    ("HookService/RotateHook", r#"{"room":"ROOM","hook":"WEBHOOK","signingSecret":"HASH"}"#),
    ("HookService/ResumeHook", r#"{"room":"ROOM","hook":"WEBHOOK","skip":true}"#),
    ("HookService/RevokeHook", r#"{"room":"ROOM","hook":"WEBHOOK"}"#),
    ("ImportService/RequestImport", r#"{"manifest":{"source":"slack","workspace":"x"}}"#),
    ("ImportService/ListImports", r#"{}"#),
    ("ImportService/ImportUsers", r#"{"importNumber":"1","users":[{"sourceId":"x"}]}"#),
    (
        "ImportService/ImportRoom",
        r#"{"importNumber":"1","conversation":"x","visibility":"VISIBILITY_PRIVATE","name":"x"}"#,
    ),
    ("ImportService/ImportItems", r#"{"importNumber":"1","room":"ROOM","dryRun":true}"#),
    ("ImportService/EndImport", r#"{"importNumber":"1","cancel":true}"#),
    ("ImportService/GetUserMatches", r#"{"source":"slack","workspace":"x","sourceIds":["x"]}"#),
    ("ImportService/MatchUsers", r#"{"importNumber":"1","users":[{"sourceId":"x"}]}"#),
    (
        "ImportService/PreviewImportRoom",
        r#"{"source":"slack","conversation":{"conversation":"x","visibility":"VISIBILITY_PRIVATE","name":"x"}}"#,
    ),
    ("ImportService/ListImportedMessages", r#"{"importNumber":"1","room":"ROOM"}"#),
    ("ImportService/RequestWithdrawal", r#"{"importNumber":"1"}"#),
    ("ImportService/WithdrawImport", r#"{"importNumber":"1"}"#),
    ("MessageService/SendMessage", r#"{"room":"ROOM","text":"x"}"#),
    ("MessageService/EditMessage", r#"{"room":"ROOM","targetSeq":"SEQ","text":"x"}"#),
    ("MessageService/RedactMessage", r#"{"room":"ROOM","targetSeq":"SEQ"}"#),
    ("MessageService/React", r#"{"room":"ROOM","targetSeq":"SEQ","reaction":"x"}"#),
    ("MessageService/ListHistory", r#"{"room":"ROOM"}"#),
    ("MessageService/MarkRead", r#"{"room":"ROOM","seq":"1"}"#),
    ("MessageService/ListUnread", r#"{"rooms":["ROOM"]}"#),
    ("MessageService/SyncRooms", r#"{}"#),
    ("MessageService/ListThread", r#"{"room":"ROOM","rootSeq":"SEQ"}"#),
    ("MessageService/PinMessage", r#"{"room":"ROOM","targetSeq":"SEQ"}"#),
    ("MessageService/RemoveLinkPreviews", r#"{"room":"ROOM","targetSeq":"SEQ"}"#),
    ("MessageService/ListPins", r#"{"room":"ROOM"}"#),
    ("MessageService/ListMentions", r#"{}"#),
    ("MessageService/SaveMessage", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/ListSaved", r#"{}"#),
    ("MessageService/ReadAsOf", r#"{"listHistory":{"room":"ROOM"}}"#),
    ("MessageService/CheckCommits", r#"{"room":"ROOM","seqs":["SEQ"]}"#),
    ("MessageService/ListReactions", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/MarkRepliesRead", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/MarkMentionRead", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/MarkUnread", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/ListInbox", r#"{}"#),
    ("MessageService/ListFiles", r#"{"room":"ROOM"}"#),
    ("MessageService/ScheduleMessage", r#"{"room":"ROOM","text":"x","sendAt":"SOON"}"#),
    ("MessageService/CancelScheduled", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/ListScheduled", r#"{}"#),
    ("MessageService/SaveDraft", r#"{"room":"ROOM","text":"x"}"#),
    ("MessageService/ListDrafts", r#"{}"#),
    ("MessageService/AskAcknowledgement", r#"{"room":"ROOM","seq":"SEQ","due":"SOON"}"#),
    ("MessageService/Acknowledge", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/ListAcknowledgementRequests", r#"{"room":"ROOM"}"#),
    ("MessageService/ListAcknowledgements", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/ListUnacknowledged", r#"{}"#),
    ("MessageService/RemindUnacknowledged", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("MessageService/ListFollowedThreads", r#"{}"#),
    ("MessageService/FollowThread", r#"{"room":"ROOM","rootSeq":"SEQ"}"#),
    ("MessageService/GetCallSettings", r#"{}"#),
    ("MessageService/StartCall", r#"{"room":"ROOM"}"#),
    ("MessageService/JoinCall", r#"{"room":"ROOM","seq":"SEQ"}"#),
    ("OperatorService/CutPerson", r#"{"person":"BOB","reason":"x"}"#),
    ("OperatorService/ReadmitPerson", r#"{"person":"BOB"}"#),
    ("OperatorService/ListSent", r#"{"person":"BOB","since":"TODAY"}"#),
    ("OperatorService/RedactSent", r#"{"person":"BOB","since":"TODAY","reason":"x"}"#),
    ("OperatorService/ListStopped", r#"{}"#),
    ("OperatorService/ReleaseSending", r#"{"person":"BOB"}"#),
    ("OperatorService/SetReach", r#"{"person":"BOB","talks":50}"#),
    ("OperatorService/ListBusiest", r#"{}"#),
    ("OperatorService/SetAccountEnd", r#"{"person":"BOB","ends":"SOON"}"#),
    ("OperatorService/InviteGuest", r#"{"invitation":{"secretHash":"HASH"},"accountEnds":"SOON"}"#),
    ("OperatorService/InviteByEmail", r#"{"email":"x@x.example"}"#),
    ("OperatorService/OffboardPerson", r#"{"person":"BOB"}"#),
    ("PersonService/GetPeople", r#"{"ids":["BOB"]}"#),
    ("PersonService/ResolvePerson", r#"{"subject":"nobody-has-this-name","onlyKnown":true}"#),
    ("PersonService/ListPeople", r#"{}"#),
    ("PersonService/FindPeople", r#"{"query":"bird"}"#),
    ("PersonService/SetAbsence", r#"{}"#),
    ("PersonService/SetStatus", r#"{}"#),
    ("PersonService/SetProfile", r#"{"office":"x"}"#),
    ("PersonService/ListGroups", r#"{}"#),
    ("PersonService/ListGroupMembers", r#"{"group":"BOB"}"#),
    ("PersonService/ListDirectory", r#"{}"#),
    ("PersonService/SetFace", r#"{"picture":"HASH"}"#),
    ("PersonService/RemoveFace", r#"{"person":"BOB"}"#),
    ("PersonService/GetPictures", r#"{"people":["BOB"]}"#),
    ("PersonService/CreateCustomGroup", r#"{"name":"xx","members":["BOB"]}"#),
    ("PersonService/RenameCustomGroup", r#"{"group":"BOB","name":"xx"}"#),
    ("PersonService/ChangeCustomGroupMembers", r#"{"group":"BOB","add":["BOB"]}"#),
    ("PersonService/EndCustomGroup", r#"{"group":"BOB"}"#),
    ("PersonService/ListCustomGroups", r#"{"member":"BOB"}"#),
    ("PersonService/AddEmoji", r#"{"name":"xx","picture":"HASH"}"#),
    ("PersonService/RemoveEmoji", r#"{"name":"xx"}"#),
    ("PersonService/ListEmoji", r#"{}"#),
    ("PolicyService/GetPolicy", r#"{}"#),
    ("PolicyService/ProposePolicy", r#"{"text":"wrong"}"#),
    ("PolicyService/CheckPolicy", r#"{}"#),
    ("PolicyService/RehearsePolicy", r#"{"days":1,"look":LOOK}"#),
    ("PolicyService/ExplainPolicy", r#"{"person":"BOB"}"#),
    ("PolicyService/AskContact", r#"{"name":"x"}"#),
    ("PolicyService/ListContacts", r#"{}"#),
    ("PolicyService/AllowContact", r#"{"person":"BOB","room":"ROOM"}"#),
    ("PolicyService/AskRoomAccess", r#"{"room":"ROOM","person":"BOB"}"#),
    ("PolicyService/AllowRoomAccess", r#"{"ask":"1","room":"ROOM","person":"BOB"}"#),
    ("PolicyService/RefuseContact", r#"{"ask":"1"}"#),
    ("PolicyService/EndContact", r#"{"person":"BOB"}"#),
    ("RoomService/CreateRoom", r#"{"name":"x","visibility":"VISIBILITY_PRIVATE"}"#),
    ("RoomService/OpenDirectRoom", r#"{"person":"BOB"}"#),
    ("RoomService/BranchRoom", r#"{"room":"ROOM"}"#),
    ("RoomService/GetRoom", r#"{"room":"ROOM"}"#),
    ("RoomService/ListRooms", r#"{}"#),
    ("RoomService/JoinRoom", r#"{"room":"ROOM"}"#),
    ("RoomService/LeaveRoom", r#"{"room":"ROOM"}"#),
    ("RoomService/InviteMember", r#"{"room":"ROOM","person":"BOB"}"#),
    ("RoomService/RemoveMember", r#"{"room":"ROOM","person":"BOB"}"#),
    ("RoomService/SetMemberRole", r#"{"room":"ROOM","person":"BOB","role":"ROLE_OWNER"}"#),
    ("RoomService/SetRoomTopic", r#"{"room":"ROOM","topic":"x"}"#),
    ("RoomService/ListMembers", r#"{"room":"ROOM"}"#),
    ("RoomService/CloseRoom", r#"{"room":"ROOM"}"#),
    ("RoomService/NameRoomOwner", r#"{"room":"ROOM","person":"BOB"}"#),
    ("RoomService/SetRoomNotify", r#"{"room":"ROOM","notify":"ROOM_NOTIFY_NOTHING"}"#),
    ("RoomService/OpenGroupTalk", r#"{"people":["BOB","ANN"]}"#),
    ("RoomService/RenameRoom", r#"{"room":"ROOM","name":"x"}"#),
    ("RoomService/ArchiveRoom", r#"{"room":"ROOM"}"#),
    ("RoomService/MakeRoomPrivate", r#"{"room":"ROOM"}"#),
    ("RoomService/ShareRoomHistory", r#"{"room":"ROOM"}"#),
    ("RoomService/RestrictPosting", r#"{"room":"ROOM"}"#),
    ("RoomService/SetRoomGroup", r#"{"room":"ROOM","group":"everyone"}"#),
    ("RoomService/GetRoomGroup", r#"{"room":"ROOM"}"#),
    ("SearchService/SearchMessages", r#"{"text":"bird"}"#),
];

/// Each secret's label, and the marker word that reveals it in a response. The `later` secrets were added after some
/// users had left.
const SECRETS: [(&str, &str); 13] = [
    ("name", "heron"),
    ("text", "falcon"),
    ("reply", "plover"),
    ("later-text", "kestrel"),
    ("later-reply", "curlew"),
    ("later-edit", "merlin"),
    ("later-reaction", "osprey"),
    ("later-topic", "puffin"),
    ("later-name", "egret"),
    ("scheduled", "avocet"),
    ("draft", "dunlin"),
    ("later-command", "gannet"),
    ("webhook-url", "fulmar"),
];

/// The secrets that each kind of user learns from each method. Users who are not listed learn nothing: a stranger, a
/// user behind an information barrier, a guest, a member's bot and a deactivated member. `id` means that the response
/// names the room although the request did not.
const MATRIX: &str = "\
member, ListNotifications: id later-text
member, ListHooks: later-command
member, ListHistory: text reply later-text later-reply later-edit later-reaction later-topic later-name later-command
member, SyncRooms: id later-topic later-name
member, ListThread: text reply later-reply later-reaction
member, ListPins: text
member, ListMentions: id later-text
member, ListSaved: id text
member, ReadAsOf: text reply later-text later-reply later-edit later-reaction later-topic later-name later-command
member, ListReactions: later-reaction
member, ListInbox: id later-text later-reply
member, ListUnacknowledged: id text
member, ListFollowedThreads: id text later-reply
member, GetRoom: later-topic later-name
member, ListRooms: id later-topic later-name
member, SearchMessages: id text reply later-text later-reply later-edit
ex-employee's bot, SyncRooms: id later-name
ex-employee's bot, GetRoom: later-name
ex-employee's bot, ListRooms: id later-name
operator, ListDeeds: id
operator, ListRetention: id
removed, ListHistory: text reply
removed, SyncRooms: id
removed, ListThread: text reply
removed, ListSaved: id
removed, ReadAsOf: text reply
left, ListHistory: text reply
left, ListThread: text reply
left, ReadAsOf: text reply
";

const OPEN_TO_OWNERLESS_BOTS: &str = "GetAccount GetNotice GetClusterStatus SendMessage ListHistory MarkRead ListUnread \
SyncRooms ReadAsOf CheckCommits GetCallSettings StartCall GetPeople GetRoom ListRooms LeaveRoom";

/// The values of the placeholders in [`CALLS`].
struct Placeholders {
    room: String,
    seq: String,
    bob: String,
    ann: String,
    hook: String,
}

/// Calls a method, and returns the status and the whole response as text.
fn call_method(caller: &Caller, (method, request): (&str, &str), placeholders: &Placeholders) -> String {
    let mut request = request.to_owned();
    for (word, value) in [
        ("ROOM\"", format!("{}\"", placeholders.room)),
        ("SEQ\"", format!("{}\"", placeholders.seq)),
        ("ITEM", format!("{}.1", placeholders.room)),
        ("BOB", placeholders.bob.clone()),
        ("ANN", placeholders.ann.clone()),
        ("WEBHOOK", placeholders.hook.clone()),
        ("LOOK", r#"{"case":"x","reason":"x"}"#.to_owned()),
        ("SOON", in_days(1)),
        ("TODAY", in_days(0)),
        ("HASH", BASE64.encode(&[7; 32])),
    ] {
        request = request.replace(word, &value);
    }
    let (status, response) = caller.call(method, serde_json::from_str(&request).unwrap());
    let response = response.to_string();
    assert!(status < 500 && !response.contains("unknown field"), "{method}: {status} {response}");
    format!("{status} {response}")
}

fn is_read_only(method: &str) -> bool {
    let name = method.split('/').nth(1).unwrap();
    ["Get", "List", "Find", "Search", "Check", "Explain", "Measure", "Read", "Sync"]
        .iter()
        .any(|verb| name.starts_with(verb))
}

#[derive(Clone, Copy, PartialEq)]
enum Relationship {
    /// The user could change the room, so the test calls only read-only methods.
    Inside,
    /// The user is a former member, and knows that the room exists.
    Gone,
    /// The user must not be able to distinguish the room from a nonexistent one.
    Outside,
}

// Promise members-only: The matrix states what each kind of user learns from every method, so that no method is missed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_method_reveals_only_what_the_access_matrix_allows() {
    let new: Vec<&String> = METHODS.keys().filter(|method| CALLS.iter().all(|(known, _)| known != method)).collect();
    assert!(new.is_empty() && CALLS.len() == METHODS.len(), "add a request for each of {new:?} to CALLS");

    let calls = "call_url = 'https://meet.example/{meeting}'";
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2", "--router-setting", calls]);
    provision_groups(&cluster, &[("Research", &["ann"]), ("Sales", &["sam"])]);
    let [alice, ann, bob, carl, dora, eli, sam, mut gil, sue, lea] =
        ["alice", "ann", "bob", "carl", "dora", "eli", "sam", "gil", "sue", "lea"]
            .map(|name| Caller::new(&cluster, name));
    let [bobs_bot, leas_bot] = ["bob", "lea"].map(|owner| Caller::bot(&cluster, owner));
    let receiver = Receiver::start();
    activate_policy(&cluster, &format!("{BARRIER_POLICY}{}", receiver.target(true)));
    alice.ok("AccountService/SetPersonZone", json!({"person": gil.id, "zone": "ZONE_OUTSIDE"}));
    let dmz = ExtraRouter::start(&cluster, &["--zone", "dmz"]);
    gil.router = dmz.router.clone();

    let room = ann.room("heron", "PRIVATE", &[&bob, &carl, &dora, &sue, &leas_bot]);
    let (seq, edited) = (ann.say(&room, "bird falcon"), ann.say(&room, "bird"));
    let reply =
        |text: &str| ann.ok("MessageService/SendMessage", json!({"room": room, "text": text, "threadSeq": seq}));
    reply("bird plover");
    ann.ok("MessageService/PinMessage", json!({"room": room, "targetSeq": seq}));
    ann.ok("MessageService/AskAcknowledgement", json!({"room": room, "seq": seq, "due": in_days(9)}));
    let scheduled =
        json!({"room": room, "text": "bird avocet", "threadSeq": seq, "mentionAll": true, "sendAt": in_days(9)});
    ann.ok("MessageService/ScheduleMessage", scheduled);
    ann.ok("MessageService/SaveDraft", json!({"room": room, "text": "bird dunlin", "threadSeq": seq}));
    for caller in [&bob, &carl, &leas_bot] {
        caller.ok("MessageService/SaveMessage", json!({"room": room, "seq": seq}));
        caller.ok("MessageService/FollowThread", json!({"room": room, "rootSeq": seq}));
    }
    ann.ok("RoomService/RemoveMember", json!({"room": room, "person": carl.id}));
    dora.ok("RoomService/LeaveRoom", json!({"room": room}));
    for gone in [&sue, &lea] {
        alice.ok("AccountService/SetPersonActive", json!({"person": gone.id, "active": false}));
    }
    let rule = json!({"room": room, "keep": "8640000s"});
    alice.ok("AuditService/SetLeastTime", json!({"least": rule}));
    ann.ok("MessageService/React", json!({"room": room, "targetSeq": seq, "reaction": "osprey"}));
    ann.ok("MessageService/EditMessage", json!({"room": room, "targetSeq": edited, "text": "bird merlin"}));
    ann.ok("RoomService/SetRoomTopic", json!({"room": room, "topic": "puffin"}));
    ann.ok("RoomService/RenameRoom", json!({"room": room, "name": "egret"}));
    let url = format!("{}/fulmar", receiver.url());
    let hook = Hook::create(&cluster, "ann", &room, "Deploy", &["--url", &url, "--command", "gannet"]).id;
    reply("bird curlew");
    ann.ok("MessageService/SendMessage", json!({"room": room, "text": "bird kestrel", "mentionAll": true}));
    eventually("the last message is indexed", || {
        bob.call("SearchService/SearchMessages", json!({"text": "bird"})).1.to_string().contains("kestrel")
    })
    .await;

    let nowhere = Placeholders {
        room: request_id(),
        seq: seq.clone(),
        bob: bob.id.clone(),
        ann: ann.id.clone(),
        hook: hook.clone(),
    };
    let here = Placeholders { room, seq, bob: bob.id.clone(), ann: ann.id.clone(), hook };
    let list_hooks = || ann.ok("HookService/ListHooks", json!({"room": here.room}));
    let hooks = list_hooks();
    assert!(hooks.to_string().contains("fulmar"), "the creator sees the URL: {hooks}");
    let mut matrix = String::new();
    for (name, caller, relationship) in [
        ("member", &bob, Relationship::Inside),
        ("ex-employee's bot", &leas_bot, Relationship::Inside),
        ("operator", &alice, Relationship::Inside),
        ("removed", &carl, Relationship::Gone),
        ("left", &dora, Relationship::Gone),
        ("locked out", &sue, Relationship::Gone),
        ("stranger", &eli, Relationship::Outside),
        ("user behind a barrier", &sam, Relationship::Outside),
        ("guest", &gil, Relationship::Outside),
        ("member's bot", &bobs_bot, Relationship::Outside),
    ] {
        for &call in CALLS.iter().filter(|(method, _)| relationship != Relationship::Inside || is_read_only(method)) {
            let (response, names_room) = (call_method(caller, call, &here), call.1.contains("ROOM\""));
            if relationship == Relationship::Outside && names_room {
                let for_missing_room = call_method(caller, call, &nowhere).replace(&nowhere.room, &here.room);
                assert_eq!(response, for_missing_room, "{} tells a {name} that there is a room", call.0);
            }
            let id = (!names_room && response.contains(&here.room)).then_some("id");
            let revealed = SECRETS.iter().filter(|(_, word)| response.contains(word)).map(|(what, _)| *what);
            let learned: Vec<&str> = id.into_iter().chain(revealed).collect();
            if !learned.is_empty() {
                writeln!(matrix, "{name}, {}: {}", call.0.split('/').nth(1).unwrap(), learned.join(" ")).unwrap();
            }
        }
    }
    assert!(matrix == MATRIX, "the access matrix differs:\n{matrix}");

    for caller in [&bob, &alice] {
        for &call in CALLS.iter().filter(|(method, _)| method.starts_with("HookService/") && !is_read_only(method)) {
            let response = call_method(caller, call, &here);
            assert!(response.starts_with('4'), "only owners can call {}: {response}", call.0);
        }
    }
    assert!(!ann.history_contains(&here.room, "hook_rotated") && !ann.history_contains(&here.room, "hook_resumed"));
    assert_eq!(list_hooks(), hooks, "no other user has changed the room's webhooks");

    let succeeds = |call: &&(&str, &str)| call_method(&leas_bot, **call, &here).starts_with('2');
    let open: Vec<&str> = CALLS.iter().filter(succeeds).map(|(method, _)| method.split('/').nth(1).unwrap()).collect();
    assert_eq!(open.join(" "), OPEN_TO_OWNERLESS_BOTS);
    assert_each_denial_is_recorded(&cluster, &here).await;
}

/// Calls each method as a new user, and finds every user who was denied access in the audit log.
async fn assert_each_denial_is_recorded(cluster: &Cluster, here: &Placeholders) {
    let mut denied = Vec::new();
    for (number, call) in CALLS.iter().enumerate() {
        let stranger = Caller::new(cluster, &format!("stranger{number}"));
        let response = call_method(&stranger, *call, here);
        if response.starts_with("403") || response.contains("ROOM_UNKNOWN") {
            denied.push((call.0, stranger.id));
        }
    }
    assert!(denied.len() > CALLS.len() / 2, "{denied:?}");
    let folder = tempfile::tempdir().unwrap();
    eventually("every denial is recorded", || {
        let mut export = hansard();
        export
            .args(["worker", "export", "--config"])
            .arg(cluster.data().join("dev/worker.toml"))
            .arg("--folder")
            .arg(folder.path());
        assert!(export.output().unwrap().status.success());
        let files = std::fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().path());
        let log: String = files.filter_map(|path| std::fs::read_to_string(path).ok()).collect();
        let refusals: String = log.lines().filter(|line| line.contains(r#""kind":"refused""#)).collect();
        denied.retain(|(_, id)| !refusals.contains(id));
        eprintln!("not recorded yet: {denied:?}");
        denied.is_empty()
    })
    .await;
}
