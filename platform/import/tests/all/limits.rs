use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::{Fixture, message, plain, ts};

const MAX_TEXT_BYTES: usize = 16_384;
const CONTINUED: &str = "_(continued)_";

#[test]
fn long_text_continues_in_replies_without_losing_a_character() {
    assert_eq!(Fixture::slack(json!([plain(0, &"a".repeat(MAX_TEXT_BYTES))])).read().messages[0].len(), 1);
    let text = "😀".repeat(10_000);
    let contents = Fixture::slack(json!([message(0, &text, json!({ "pinned_to": ["C1"] }))])).read();
    let [first, rest @ ..] = &contents.messages[0][..] else { panic!("there are messages") };
    assert!(contents.texts().iter().all(|text| text.len() <= MAX_TEXT_BYTES));
    assert_eq!(contents.texts().concat().replace(&format!("{CONTINUED}\n\n"), ""), text);
    assert!(
        rest.iter().all(|part| part.thread == Some(first.id) && part.pin.is_none() && part.text.starts_with(CONTINUED))
    );
    assert_eq!(rest.iter().map(|part| part.source_id.clone()).collect::<Vec<_>>(), [ts(0) + "#2", ts(0) + "#3"]);
    assert!(first.id < rest[0].id && rest[0].id < rest[1].id);
}

#[test]
fn long_reply_continues_in_its_own_thread() {
    let reply = message(1, &"word ".repeat(4_000), json!({ "thread_ts": ts(0) }));
    let contents = Fixture::slack(json!([plain(0, "Root"), reply])).read();
    let [root, first, second] = &contents.messages[0][..] else { panic!("the reply has two parts") };
    assert_eq!([first.thread, second.thread], [Some(root.id); 2]);
    assert!(first.text.ends_with(" word") && second.text.starts_with(&format!("{CONTINUED}\n\nword ")));
}

#[test]
fn split_code_block_is_closed_and_reopened() {
    let block = json!({ "type": "markdown", "text": format!("```sql\n{}```\nDone", "select *;\n".repeat(2_000)) });
    let contents = Fixture::slack(json!([message(0, "", json!({ "blocks": [block] }))])).read();
    let [first, second] = contents.texts()[..] else { panic!("the text has two parts") };
    assert!(first.starts_with("```sql\nselect") && first.ends_with("select *;\n```"));
    assert!(second.starts_with(&format!("{CONTINUED}\n\n```sql\nselect")) && second.ends_with("*;\n```\nDone"));
    assert_eq!(contents.texts().concat().matches("select *;").count(), 2_000);
}

#[test]
fn split_code_block_stays_in_its_quote() {
    let contents = Fixture::slack(json!([plain(0, &format!("&gt; ```{}```", "*a*".repeat(6_000)))])).read();
    let [first, second] = contents.texts()[..] else { panic!("the text has two parts") };
    assert!(first.starts_with("> ```\n> *a*") && first.ends_with("\n> ```"));
    assert!(second.starts_with(&format!("{CONTINUED}\n\n> ```\n> ")) && second.ends_with("*a*\n> ```"));
}

#[test]
fn text_beyond_any_messenger_is_truncated_and_counted() {
    let contents = Fixture::slack(json!([plain(0, &"word ".repeat(60_000))])).read();
    assert_eq!(contents.counts(), [("truncated_texts", 1)]);
    assert!(contents.texts().last().unwrap().contains("truncated"));
}

#[test]
fn files_beyond_ten_continue_in_replies() {
    let files: Value =
        (0..21).map(|number| json!({ "id": format!("F{number}"), "name": number.to_string() })).collect();
    let fixture = Fixture::slack(json!([message(0, "Photos", json!({ "files": files }))]));
    let contents = (0..21).fold(fixture, |fixture, number| fixture.file(&format!("__uploads/F{number}/a"), "a")).read();
    assert_eq!(contents.texts(), ["Photos", CONTINUED, CONTINUED]);
    let files: Vec<_> =
        contents.messages[0].iter().map(|part| (part.files.len(), part.files[0].name.as_str())).collect();
    assert_eq!(files, [(10, "0"), (10, "10"), (1, "20")]);
}

#[test]
fn names_topics_and_reactions_are_shortened() {
    let long = "€".repeat(400);
    let reactions: Value = (0..22).map(|kind| json!({ "name": format!("{kind:02}{long}"), "users": ["U1"] })).collect();
    let contents = Fixture::slack(json!([message(0, "a", json!({ "reactions": reactions }))]))
        .json("users.json", json!([{ "id": "U1", "real_name": long }]))
        .json("channels.json", json!([{ "id": "launch", "name": "€".repeat(80), "topic": { "value": long } }]))
        .read();
    let channel = &contents.export.conversations()[0];
    assert_eq!([contents.export.users()[0].name.len(), channel.name.len(), channel.topic.len()], [126, 126, 1_023]);
    let reactions = &contents.messages[0][0].reactions;
    assert_eq!(reactions.iter().map(|reaction| reaction.emoji.len()).collect::<Vec<_>>(), [40; 20]);
    assert_eq!(contents.counts(), [("excess_reactions", 2)]);
}

#[test]
fn day_that_exceeds_the_spools_buffer_is_sorted() {
    let text = |number: u32| format!("Message {number} {}", "x".repeat(400));
    let contents = Fixture::slack((0..6_000).map(|at| at * 7 % 6_000).map(|at| plain(at, &text(at))).collect()).read();
    assert!(contents.texts() == (0..6_000).map(text).collect::<Vec<_>>());
    assert_eq!(contents.messages[0].iter().map(|message| message.id).collect::<BTreeSet<_>>().len(), 6_000);
}
