//! The directory, avatars, custom groups and custom emoji.

use data_encoding::BASE64;
use serde_json::json;

use super::{new_users, picture};
use crate::harness::shared;

#[test]
fn other_users_can_view_but_not_remove_avatars_and_emoji() {
    let [ann, ben] = new_users(["ann", "ben"]);
    let profile = json!({"name": "Ann Lee", "title": "Glassblower", "office": "Denver", "timeZone": "America/Denver"});
    ann.api.ok("PersonService/SetProfile", profile);
    ben.sees("directory glassb denv", &["Ann Lee", "Glassblower", "LOCAL TIME"], &[&ben.name]);

    let folder = tempfile::tempdir().unwrap();
    let get = |what: &str, file: &str| format!("{what} '{}'", folder.path().join(file).display());
    let svg = json!({"picture": BASE64.encode(b"<svg xmlns='http://www.w3.org/2000/svg'/>")});
    assert_eq!(ann.api.refusal("PersonService/SetFace", svg), "INVALID_ARGUMENT");
    ann.refused("avatar set Cargo.toml", "not an image");
    ann.run(&format!("avatar set '{}'", picture()));
    ann.run(&format!("emoji add vase '{}'", picture()));
    for line in [get(&format!("avatar get {ann}"), "face"), get("emoji get vase", "vase")] {
        let picture = std::fs::read(ben.run(&line)).unwrap();
        assert!(picture.len() <= 16 << 10 && (picture.starts_with(b"\x89PNG") || picture.starts_with(b"\xff\xd8")));
        ben.refused(&line, "cannot write");
    }
    ben.refused(&format!("avatar remove {ann}"), "NOT_OPERATOR");
    shared().run("alice", 0, &["face", "remove", &ann.name]);
    ben.refused(&get(&format!("avatar get {ann}"), "gone"), "no image found");
    ben.refused(&format!("emoji add vase '{}'", picture()), "NAME_TAKEN");
    ben.refused("emoji remove vase", "NOT_CREATOR");
    ann.run("emoji remove vase");
    ann.refused("emoji remove vase", "EMOJI_UNKNOWN");
}

// Promise counts-are-right.
#[test]
fn custom_group_can_be_mentioned_by_name() {
    let [ann, ben, cid] = new_users(["ann", "ben", "cid"]);
    ann.room("ops", &[&ben, &cid]);
    ann.refused(&format!("group create 'On Call' {ben}"), "BAD_NAME");
    ann.refused(&format!("group create everyone {ben}"), "NAME_TAKEN");
    let group = ann.run(&format!("group create on-call {ben}"));
    ann.run("send ops alarm --mention-group on-call");
    assert_eq!([&ben, &cid].map(|who| who.json("mentions").len()), [1, 0]);
    cid.refused(&format!("group add on-call {cid}"), "NOT_CREATOR");
    ben.refused("group end on-call", "NOT_CREATOR");
    ben.run(&format!("group add on-call {cid}"));
    ben.run(&format!("group remove on-call {ben}"));
    ann.run("group rename on-call night-shift");
    ann.sees("group members night-shift", &[&cid.name], &[&ben.name]);
    cid.sees(&format!("group list --member {cid}"), &["night-shift", "  member"], &[]);
    ann.run("group end night-shift");
    ann.refused(&format!("group end {group}"), "GROUP_UNKNOWN");
}
