//! Group DMs, and renaming, archiving, making private and sharing the history of rooms.

use super::new_users;
use crate::harness::request_id;

// Promise members-only.
#[test]
fn group_dm_is_named_after_its_members_until_renamed() {
    let [ann, ben, cid, dan, others @ .., eighth] = new_users(["ann", "ben", "cid", "dan", "eva", "fay", "gus", "hal"]);
    let group_dm = ann.run(&format!("dm {ben} {cid}"));
    let reopen = format!("dm {ben} {ann} --request-id {}", request_id());
    assert_eq!(cid.run(&reopen), group_dm);
    ann.run(&format!("send {cid},{ben} 'a gift for Dan'"));
    ben.sees("room list", &[&format!("{ann},{cid}"), "group"], &["owner"]);
    ben.sees(&format!("history {ann},{cid}"), &["a gift for Dan"], &[]);
    dan.refused(&format!("room join {group_dm}"), "ROOM_UNKNOWN");
    ann.refused(&format!("room remove {group_dm} {ben}"), "NOT_ALLOWED");

    ben.run(&format!("room invite {group_dm} {dan}"));
    cid.run(&format!("send {group_dm} welcome"));
    dan.sees(&format!("history {group_dm}"), &["welcome"], &["gift"]);
    assert_ne!(ann.run(&format!("dm {ben} {cid}")), group_dm, "the old group DM now has a fourth member");
    assert_eq!(cid.run(&reopen), group_dm, "a retry returns the first result");
    for other in others {
        dan.run(&format!("room invite {group_dm} {other}"));
    }
    dan.refused(&format!("room invite {group_dm} {eighth}"), "GROUP_TALK_FULL");

    dan.run(&format!("room rename {group_dm} party"));
    dan.sees("room list", &["party", "private", "owner"], &["group"]);
    ann.refused("room rename party mine", "NOT_ALLOWED");
    // Sharing the history does not reveal the messages from when the room was a group DM.
    dan.run("room share-history party");
    dan.run(&format!("room invite party {eighth}"));
    eighth.sees("history party", &["renamed the room to party"], &["gift", "welcome"]);
}

// Promise roles-are-enforced.
#[test]
fn archived_room_is_read_only_until_unarchived() {
    let [ann, ben, cid] = new_users(["ann", "ben", "cid"]);
    ann.room("fair", &[&ben]);
    let seq = ben.seq("send fair 'hall 4'");
    for change in ["archive fair", "rename fair show", "share-history fair"] {
        ben.refused(&format!("room {change}"), "NOT_ALLOWED");
    }
    ann.run("room archive fair");
    for line in [
        "send fair more",
        "send fair more --at 1h",
        &format!("edit fair {seq} more"),
        &format!("react fair {seq} yes"),
        &format!("room invite fair {cid}"),
        &format!("confirmations ask fair {seq} --until 1d"),
    ] {
        ben.refused(line, "ROOM_ARCHIVED");
    }
    ben.sees("room list", &["archived"], &[]);
    ben.sees("history fair", &["hall 4", "archived the room"], &[]);
    ben.run(&format!("read fair {seq}"));
    ann.run("room unarchive fair");
    ann.refused("room unarchive fair", "NOTHING_TO_CHANGE");
    ben.run("send fair again");
}

// Promise members-only.
#[test]
fn room_made_private_shows_newcomers_history_only_if_shared() {
    let [ann, ben, cid, dan, eva] = new_users(["ann", "ben", "cid", "dan", "eva"]);
    let room = ann.run("room create plans --public");
    ann.run("send plans 'first thoughts'");
    ben.run(&format!("room join {room}"));
    cid.sees("room list --public", &[&room], &[]);
    ben.refused("room make-private plans", "NOT_ALLOWED");
    ann.run("room make-private plans");
    cid.sees("room list --public", &[], &[&room]);
    cid.refused(&format!("room join {room}"), "ROOM_UNKNOWN");
    cid.refused(&format!("history {room}"), "ROOM_UNKNOWN");
    ann.run(&format!("room invite plans {cid}"));
    ann.run("room share-history plans");
    ann.run(&format!("room invite plans {dan}"));
    ann.run("room share-history plans --stop");
    ann.run(&format!("room invite plans {eva}"));
    assert_eq!(
        [ben, cid, dan, eva].map(|who| who.api.history_contains(&room, "first thoughts")),
        [true, false, true, false]
    );
}

#[test]
fn members_can_reply_and_follow_when_posting_is_restricted() {
    let [ann, ben] = new_users(["ann", "ben"]);
    ann.room("blog", &[&ben]);
    // This makes the leader cache Ben's permission to post.
    ben.run("send blog hello");
    ben.refused("room restrict-posting blog", "NOT_ALLOWED");
    ann.run("room restrict-posting blog");
    for line in ["send blog mine", "send blog mine --at 2h"] {
        ben.refused(line, "ONLY_OWNERS_POST");
    }
    let seq = ann.seq("send blog 'we move'");
    ben.run(&format!("threads follow blog {seq}"));
    ann.run(&format!("reply blog {seq} 'in May'"));
    ben.sees("inbox", &["in May"], &[]);
    ben.sees("threads", &["we move"], &[]);
    ann.run(&format!("threads unfollow blog {seq}"));
    ben.run(&format!("reply blog {seq} good"));
    assert!(ann.json("inbox").is_empty() && ann.json("threads").is_empty());
    ben.run(&format!("reply blog {seq} 'pay it?' --mention {ann}"));
    ben.run(&format!("reply blog {seq} 'do not'"));
    ann.sees("inbox", &["pay it?", "do not"], &["good"]);
    ann.run("room restrict-posting blog --stop");
    ben.run("send blog mine");
}

#[test]
fn dm_with_oneself_is_one_dedicated_room() {
    let [ann] = new_users(["ann"]);
    let other = ann.room("alone", &[]);
    let notes = ann.run(&format!("dm {ann}"));
    assert!(notes != other && notes == ann.run(&format!("dm {ann}")));
    ann.run("send me milk");
    assert!(ann.api.history_contains(&notes, "milk"));
}
