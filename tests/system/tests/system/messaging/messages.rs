//! Reactions, marking as unread, the inbox, a room's file list, forwards and quotes.

use serde_json::json;

use super::{new_users, picture};

// Promise counts-are-right.
#[test]
fn author_sees_replies_and_mark_unread_keeps_the_read_mark() {
    let [ann, ben, cid] = new_users(["ann", "ben", "cid"]);
    ann.room("ops", &[&ben, &cid]);
    let seq = ann.seq("send ops 'who has the key?'");
    ben.run(&format!("react ops {seq} eyes"));
    cid.run(&format!("react ops {seq} shrug"));
    cid.run(&format!("react ops {seq} shrug --remove"));
    ann.sees(&format!("reactions ops {seq}"), &[&ben.name, "eyes"], &[&cid.name]);

    let first = ben.seq(&format!("reply ops {seq} 'not me'"));
    let second = cid.seq(&format!("reply ops {seq} 'under the mat'"));
    let last = cid.seq(&format!("send ops lunch --mention {ann}"));
    ann.sees("inbox", &["not me", "under the mat", "lunch"], &[]);
    ann.sees("inbox --limit 1", &["lunch"], &["under the mat"]);
    ann.sees("mentions", &["lunch"], &["not me"]);
    ben.sees("inbox", &["under the mat"], &["not me", "lunch"]);
    assert_eq!(ann.json("unread ops")[0]["replySeqs"], json!([first, second]));
    ben.run(&format!("redact ops {first}"));
    assert_eq!(ann.json("inbox").len(), 2);

    ann.run(&format!("read ops {last}"));
    ann.run(&format!("mark-unread ops {second}"));
    let unread = &ann.json("unread ops")[0];
    assert_eq!(json!([unread["readSeq"], unread["markedSeq"], unread["replySeqs"]]), json!([last, second, []]));
    assert_eq!(ben.json("unread ops")[0]["markedSeq"], "0");
    ann.run("mark-unread ops --clear");
    assert_eq!(ann.json("unread ops")[0]["markedSeq"], "0");
}

// Promise members-only.
#[test]
fn file_lists_and_forwards_include_only_readable_messages() {
    let [ann, ben, cid] = new_users(["ann", "ben", "cid"]);
    let room = ann.room("ops", &[&ben]);
    let seq = ann.seq(&format!("send ops Monday --file '{}'", picture()));
    ann.run(&format!("edit ops {seq} Tuesday"));
    ann.run(&format!("room invite ops {cid}"));
    ben.sees("file list ops", &["cluster-phone.png", &ann.name], &[]);
    cid.sees("file list ops", &[], &["png"]);
    cid.refused(&format!("quote ops {seq} what"), "or you cannot read it");

    ben.room("blog", &[&cid]);
    ben.run(&format!("forward ops {seq} blog 'for you' --url https://chat.example.com/"));
    let copy = format!(
        "> [{ann}](https://chat.example.com/rooms/{room}/{seq}):\n> Tuesday\n> 📎 cluster-phone.png\n\nfor you"
    );
    assert_eq!(cid.json("history blog").last().unwrap()["text"], copy);
    ann.run(&format!("redact ops {seq}"));
    assert!(ben.json("file list ops").is_empty());
    ben.refused(&format!("forward ops {seq} blog"), "or you cannot read it");
}
