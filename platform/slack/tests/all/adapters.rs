use hansard_slack::{Message, Options, convert};
use serde_json::{Value, json};

use crate::render;

fn alert(status: &str, host: &str) -> Value {
    json!({
        "status": status,
        "labels": { "alertname": "HighLoad", "host": host, "severity": "warning" },
        "annotations": { "summary": format!("{host} is busy"), "runbook_url": "https://example.com/r" },
        "startsAt": "2026-03-01T02:10:09.5Z",
        "endsAt": "2026-03-01T03:00:00+01:00",
    })
}

#[test]
fn single_alert_shows_its_labels_and_links() {
    let body =
        json!({ "status": "resolved", "alerts": [alert("resolved", "w1")], "externalURL": "https://am.example" });
    let expected = "🟢 [**Resolved: HighLoad**](https://am.example)\nw1 is busy\n**host:** w1 · **severity:** warning\n\
        [Runbook](https://example.com/r) · _resolved 2026-03-01 03:00 UTC+01:00_";
    assert_eq!(render(body), expected);
}

#[test]
fn alert_group_shows_common_details_once_and_firing_alerts_first() {
    let body = json!({
        "status": "firing",
        "alerts": [alert("resolved", "w1"), alert("firing", "w2")],
        "commonLabels": { "alertname": "HighLoad", "severity": "warning" },
        "commonAnnotations": { "runbook_url": "https://example.com/r" },
        "truncatedAlerts": 3,
    });
    let expected = "🟠 **Firing: HighLoad (1 firing, 1 resolved)**\n**severity:** warning\n\
        [Runbook](https://example.com/r)\n\n\
        🟠 w2 is busy\n**host:** w2\n_since 2026-03-01 02:10 UTC_\n\n\
        🟢 w1 is busy\n**host:** w1\n_resolved 2026-03-01 03:00 UTC+01:00_\n\n\
        _Alertmanager left out 3 more._";
    assert_eq!(render(body), expected);
}

/// Converts an event, and checks that the result is the same without the header.
fn github(event: &str, mut body: Value) -> Message {
    body["repository"] = json!({ "full_name": "acme/api" });
    body["sender"] = json!({ "login": "bo" });
    let options = Options { mentions: true, ..Options::default() };
    let message = convert(&body, &Options { github_event: Some(event), ..options }).unwrap();
    assert_eq!(convert(&body, &options).unwrap(), message);
    message
}

#[test]
fn push_lists_its_first_commits_as_literal_text() {
    let commit = json!({ "id": "0123456789", "message": "Ask <!here>\n\nDetails", "author": { "name": "Bo" } });
    let message = github("push", json!({ "ref": "refs/heads/main", "pusher": {}, "commits": vec![commit; 12] }));
    let commits = "0123456 Ask <!here> – Bo\n".repeat(10);
    assert_eq!(message.text, format!("**acme/api**: bo pushed 12 commits to `main`\n{commits}_and 2 more_"));
    assert!(!message.mentions_everyone);
}

#[test]
fn github_events_become_summaries() {
    let item = json!({ "number": 5, "title": "Retry", "html_url": "https://g.example", "merged": true });
    let run = json!({ "name": "CI", "run_number": 9, "conclusion": "failure", "head_branch": "main" });
    let cases = [
        ("push", json!({ "ref": "refs/tags/v1", "pusher": {}, "deleted": true }), "**acme/api**: bo deleted tag `v1`"),
        (
            "pull_request",
            json!({ "action": "closed", "pull_request": item }),
            "🟣 **acme/api**: bo merged pull request [#5 Retry](https://g.example)",
        ),
        (
            "issues",
            json!({ "action": "opened", "issue": item }),
            "🟢 **acme/api**: bo opened issue [#5 Retry](https://g.example)",
        ),
        (
            "release",
            json!({ "action": "published", "release": { "name": null, "tag_name": "v2" } }),
            "**acme/api**: bo published release v2",
        ),
        ("workflow_run", json!({ "workflow_run": run }), "🔴 **acme/api**: CI #9 failed on `main`"),
        ("ping", json!({ "zen": "Hi.", "hook_id": 1 }), "**acme/api**: GitHub is connected to this room."),
    ];
    for (event, body, expected) in cases {
        assert_eq!(github(event, body).text, expected);
    }
}

#[test]
fn comments_and_reviews_are_quoted_as_literal_text() {
    let item = json!({ "number": 5, "title": "Retry", "pull_request": {} });
    let comment = json!({ "body": "Why, @here?\r\n\r\n*Now*", "html_url": "https://g.example/c", "state": "approved" });
    let quote = "pull request [#5 Retry](https://g.example/c)\n> Why, @here?\n> \\*Now*";
    let message = github("issue_comment", json!({ "action": "created", "issue": item, "comment": comment }));
    assert_eq!((message.text, message.mentions_everyone), (format!("**acme/api**: bo commented on {quote}"), false));
    let review = json!({ "action": "submitted", "pull_request": item, "review": comment });
    assert_eq!(github("pull_request_review", review).text, format!("🟢 **acme/api**: bo approved {quote}"));
    let long = json!({ "action": "created", "issue": item, "comment": { "body": "a\n".repeat(100) } });
    assert!(github("issue_comment", long).text.ends_with("> a\n> _… (continued on GitHub)_"));
}

#[test]
fn events_that_only_the_header_names_become_summaries() {
    let check = json!({ "name": "lint", "conclusion": "failure" });
    for (event, mut body, expected) in [
        ("create", json!({ "ref": "v1", "ref_type": "tag" }), "bo created tag `v1`"),
        ("fork", json!({ "forkee": { "full_name": "bo/api" } }), "bo forked the repository to bo/api"),
        ("check_run", json!({ "check_run": check }), "🔴 check lint failed"),
        ("label", json!({ "action": "created", "label": { "name": "bug" } }), "bo created label bug"),
        ("meta", json!({}), "```json\n{\n  \"sender\": {\n    \"login\": \"bo\"\n  }\n}\n```"),
    ] {
        body["sender"] = json!({ "login": "bo" });
        assert_eq!(
            convert(&body, &Options { github_event: Some(event), ..Options::default() }).unwrap().text,
            expected
        );
    }
}

#[test]
fn slack_body_takes_precedence_over_the_github_header() {
    assert_eq!(github("push", json!({ "text": "from Gitea", "ref": "main" })).text, "from Gitea");
}
