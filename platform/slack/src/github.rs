//! Converts GitHub's own webhook events. All their text is literal, so that a commit message cannot notify a room.

use serde_json::Value;

use crate::document::{Document, Span};
use crate::json::{self, string};

/// The most commits of one push that are listed.
const MAX_COMMITS: usize = 10;

/// Adds nothing if the body has another format, or is another kind of event.
pub(crate) fn convert(body: &Value, document: &mut Document<'_>) {
    let event = document.options.github_event.or_else(|| infer_event(body)).unwrap_or_default();
    let has = |name: &str| body[name].is_object();
    match event {
        "ping" if body["zen"].is_string() => {
            document.line([repository(body), vec![Span::text("GitHub is connected to this room.")]].concat());
        }
        "push" if body["ref"].is_string() => push(body, document),
        "pull_request" if has("pull_request") => issue(body, &body["pull_request"], "pull request", document),
        "issues" if has("issue") => issue(body, &body["issue"], "issue", document),
        "release" if has("release") => release(body, document),
        "workflow_run" if has("workflow_run") => workflow_run(body, document),
        _ => {}
    }
}

fn infer_event(body: &Value) -> Option<&'static str> {
    let has = |name: &str| !body[name].is_null();
    if has("zen") && has("hook_id") {
        return Some("ping");
    }
    // Comments and reviews also name their issue or pull request.
    if !body["repository"]["full_name"].is_string() || ["comment", "review", "thread"].into_iter().any(has) {
        return None;
    }
    let events = [
        ("pusher", "push"),
        ("pull_request", "pull_request"),
        ("issue", "issues"),
        ("release", "release"),
        ("workflow_run", "workflow_run"),
    ];
    events.into_iter().find(|(field, _)| has(field)).map(|(_, event)| event)
}

/// Returns the start of an event's first line: the repository or, for an organisation's events, nothing.
fn repository(body: &Value) -> Vec<Span> {
    let Some(name) = json::text(&body["repository"]["full_name"]) else { return Vec::new() };
    vec![Span::link(&name, string(&body["repository"]["html_url"])).bold(), Span::text(": ")]
}

fn sender(body: &Value) -> &str {
    body["sender"]["login"].as_str().or(body["pusher"]["name"].as_str()).unwrap_or("A user")
}

fn action(body: &Value) -> String {
    body["action"].as_str().unwrap_or("updated").replace('_', " ")
}

fn push(body: &Value, document: &mut Document<'_>) {
    let reference = string(&body["ref"]);
    let (kind, name) = match reference.strip_prefix("refs/tags/") {
        Some(tag) => ("tag", tag),
        None => ("branch", reference.strip_prefix("refs/heads/").unwrap_or(reference)),
    };
    let commits = json::items(&body["commits"]);
    let verb = match ["deleted", "forced", "created"].map(|flag| body[flag] == true) {
        [true, _, _] => "deleted",
        [_, true, _] => "force-pushed",
        [_, _, true] if commits.is_empty() => "created",
        _ => "pushed",
    };
    let mut line = repository(body);
    line.push(Span::text(&format!("{} {verb} ", sender(body))));
    if commits.is_empty() {
        line.push(Span::text(&format!("{kind} ")));
    } else {
        let count = if commits.len() == 1 { "1 commit".to_owned() } else { format!("{} commits", commits.len()) };
        let url = body.get("compare").unwrap_or(&body["compare_url"]);
        line.extend([Span::link(&count, string(url)), Span::text(" to ")]);
    }
    line.push(Span::code(name));
    document.line(line);
    for commit in commits.iter().take(MAX_COMMITS) {
        let id: String = string(&commit["id"]).chars().take(7).collect();
        let subject = string(&commit["message"]).lines().next().unwrap_or_default();
        let mut line = vec![Span::link(&id, string(&commit["url"])), Span::text(&format!(" {subject}"))];
        line.extend(json::text(&commit["author"]["name"]).map(|author| Span::text(&format!(" – {author}"))));
        document.line(line);
    }
    if commits.len() > MAX_COMMITS {
        document.line(vec![Span::text(&format!("and {} more", commits.len() - MAX_COMMITS)).italic()]);
    }
}

/// Converts an event of an issue or a pull request.
fn issue(body: &Value, issue: &Value, kind: &str, document: &mut Document<'_>) {
    let (marker, verb) = match string(&body["action"]) {
        "closed" if issue["merged"] == true => (Some("🟣"), "merged".to_owned()),
        "opened" | "reopened" => (Some("🟢"), action(body)),
        "synchronize" => (None, "pushed to".to_owned()),
        "review_requested" => (None, "requested a review of".to_owned()),
        "ready_for_review" => (None, "marked as ready".to_owned()),
        other if other.contains('_') => (None, format!("updated ({})", action(body))),
        _ => (None, action(body)),
    };
    let title = format!("#{} {}", json::text(&issue["number"]).unwrap_or_default(), string(&issue["title"]));
    let mut line = repository(body);
    line.push(Span::text(&format!("{} {verb} {kind} ", sender(body))));
    line.push(Span::link(&title, string(&issue["html_url"])));
    document.marker = marker;
    document.line(line);
}

fn release(body: &Value, document: &mut Document<'_>) {
    let release = &body["release"];
    let name = json::text(&release["name"]).or(json::text(&release["tag_name"])).unwrap_or_default();
    let kind = if release["prerelease"] == true { "pre-release" } else { "release" };
    let mut line = repository(body);
    line.push(Span::text(&format!("{} {} {kind} ", sender(body), action(body))));
    line.push(Span::link(&name, string(&release["html_url"])));
    document.line(line);
}

fn workflow_run(body: &Value, document: &mut Document<'_>) {
    let run = &body["workflow_run"];
    let (marker, outcome) = match run["conclusion"].as_str().unwrap_or(string(&run["status"])) {
        "success" => (Some("🟢"), "succeeded".to_owned()),
        "failure" | "startup_failure" => (Some("🔴"), "failed".to_owned()),
        "timed_out" => (Some("🔴"), "timed out".to_owned()),
        "action_required" => (Some("🟠"), "needs approval".to_owned()),
        other @ ("cancelled" | "skipped") => (None, format!("was {other}")),
        other => (None, format!("is {}", other.replace('_', " "))),
    };
    let number = json::text(&run["run_number"]).map(|number| format!(" #{number}")).unwrap_or_default();
    let mut line = repository(body);
    line.push(Span::link(&format!("{}{number}", string(&run["name"])), string(&run["html_url"])));
    line.push(Span::text(&format!(" {outcome}")));
    if let Some(branch) = json::text(&run["head_branch"]) {
        line.extend([Span::text(" on "), Span::code(&branch)]);
    }
    document.marker = marker;
    document.line(line);
    document.literal(string(&run["display_title"]));
}
