use std::ops::ControlFlow;

use hansard_import::Omitted;
use serde_json::json;

use crate::mattermost::{export, line, post, reply};
use crate::{DAY, Fixture, assert_has, merged, plain};

#[test]
fn every_unusable_slack_record_is_listed_once_and_the_others_are_read() {
    let (first, last) = (plain(0, "a"), plain(1, "b"));
    let day = format!("[{first},\n7 ,\"],\",[{{}}],\n{{\"text\" 1}},{{\"text\":\"no time\"}},{last},null]");
    let fixture = Fixture::slack(json!([])).file(DAY, day).json("users.json", json!([{ "id": 1 }, { "id": "U1" }]));
    let parts = ["users.json, line 1, record 1 at", "line 2, record 4: each", "the JSON is invalid", "record 6: `ts`"];
    assert_has(&fixture.unusable(), &parts);
    let mut contents = fixture.read();
    assert_eq!((contents.texts(), contents.export.unusable().count()), (vec!["a", "b"], 7));
    contents.export.read(0, &mut Omitted::default(), &mut |_| ControlFlow::Continue(())).unwrap();
    contents.export.downloads(&mut drop).unwrap();
    assert_eq!(contents.export.unusable().count(), 7);
}

#[test]
fn frequent_reason_hides_no_other() {
    let direct = line("direct_post", merged(reply(0, "mia", "a"), json!({ "channel_members": [] })));
    let contents = export(vec![direct; 1_500].into_iter().chain([json!({}), post(0, "mia", "b", json!({}))])).read();
    let listed: Vec<_> = contents.export.unusable().0.iter().map(|it| (it.count, it.places.len())).collect();
    assert_eq!((listed, contents.texts()), (vec![(1_500, 1_000), (1, 1)], vec!["b"]));
}

#[test]
fn broken_line_costs_no_other_line() {
    let [version, first, hidden, last] = [
        line("version", json!(1)),
        post(0, "mia", "a", json!({})),
        post(1, "mia", "x", json!({})),
        post(2, "mia", "b", json!({})),
    ];
    let fixture =
        Fixture::new().file("import.jsonl", format!("{version}\n{{\"a\":\"\\\n{first}\n? {hidden}\n{last}\n?"));
    assert_has(&fixture.unusable(), &["line 2: the line ends inside", "line 4: each line", "line 6: each line"]);
    assert_eq!(fixture.read().texts(), ["a", "b"]);
}

#[test]
fn unusable_post_costs_no_other_post_of_its_thread() {
    let notice = merged(reply(1, "tom", "joined"), json!({ "type": "system_join_channel" }));
    let replies = json!([notice, { "user": "tom" }, { "create_at": "today" }, reply(2, "tom", "b")]);
    let contents = export([
        post(0, "mia", "a", json!({ "replies": replies })),
        post(3, "", "without an author", json!({ "replies": [reply(4, "tom", "c")] })),
        post(5, "mia", "nowhere", json!({ "team": null, "replies": [reply(6, "tom", "nowhere")] })),
    ])
    .read();
    assert_eq!((contents.texts(), contents.counts()), (vec!["a", "b", "c"], vec![("system_messages", 1)]));
    assert_eq!(contents.messages[0][1].thread, Some(contents.messages[0][0].id));
    assert_eq!(contents.export.unusable().count(), 5);
}
