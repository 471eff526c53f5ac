//! Converts GitHub's own webhook events. All their text is literal, so that a commit message cannot notify a room.

use serde_json::Value;

use crate::document::{Document, Span, is_blank};
use crate::json::{self, string};

/// The most commits of one push that are listed.
const MAX_COMMITS: usize = 10;
/// How much of a comment is quoted, in lines and in bytes. The link leads to the rest.
const MAX_QUOTED_LINES: usize = 12;
const MAX_QUOTED_BYTES: usize = 1_000;
/// The fields that hold what an event is about, if that is not the field with the event's name.
const SUBJECTS: [&str; 7] = ["alert", "member", "package", "registry_package", "team", "build", "key"];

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
        "discussion" if has("discussion") => issue(body, &body["discussion"], "discussion", document),
        _ if !has("sender") || event.is_empty() => {}
        "issue_comment" | "commit_comment" | "discussion_comment" | "pull_request_review_comment" if has("comment") => {
            comment(body, document);
        }
        "pull_request_review" if has("review") => review(body, document),
        "pull_request_review_thread" => {
            let verb = format!("{} a thread on", action(body));
            document.line(sentence(body, &verb, parent(body, "")));
        }
        "create" | "delete" if body["ref"].is_string() => {
            let verb = format!("{event}d {}", string(&body["ref_type"]));
            document.line(sentence(body, &verb, vec![Span::code(string(&body["ref"]))]));
        }
        "fork" => document.line(sentence(body, "forked the repository to", named(&body["forkee"]))),
        "star" | "watch" => {
            let verb = if body["action"] == "deleted" { "unstarred" } else { "starred" };
            document.line(sentence(body, verb, vec![Span::text("the repository")]));
        }
        "gollum" => {
            for page in json::items(&body["pages"]).iter().take(MAX_COMMITS) {
                document.line(sentence(body, &format!("{} wiki page", string(&page["action"])), named(page)));
            }
        }
        "status" => check(body, body, document),
        "check_run" | "check_suite" | "workflow_job" | "deployment_status" if has(event) => {
            check(body, &body[event], document);
        }
        _ => other(body, event, document),
    }
}

fn infer_event(body: &Value) -> Option<&'static str> {
    let has = |name: &str| !body[name].is_null();
    if has("zen") && has("hook_id") {
        return Some("ping");
    }
    if !body["repository"]["full_name"].is_string() {
        return None;
    }
    // Comments and reviews come first, because they also name their issue or pull request.
    let events = [
        ("review", "pull_request_review"),
        ("comment", "issue_comment"),
        ("thread", "pull_request_review_thread"),
        ("discussion", "discussion"),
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

/// Returns a line that says what the sender did.
fn sentence(body: &Value, verb: &str, object: Vec<Span>) -> Vec<Span> {
    [repository(body), vec![Span::text(&format!("{} {verb} ", sender(body)))], object].concat()
}

/// Returns the name of an object, as a link if it has a page.
fn named(object: &Value) -> Vec<Span> {
    let own = ["full_name", "title", "name", "login", "environment"].map(|name| &object[name]);
    let alerts = [&object["security_advisory"]["summary"], &object["rule"]["description"], &object["secret_type"]];
    let name = own.into_iter().chain(alerts).find_map(json::text).unwrap_or_default();
    vec![Span::link(&name, string(&object["html_url"]))]
}

/// Names what a comment or a review belongs to. The link leads to `url`, unless that is empty.
fn parent(body: &Value, url: &str) -> Vec<Span> {
    let Some(field) = ["pull_request", "issue", "discussion"].into_iter().find(|name| body[*name].is_object()) else {
        let id: String = string(&body["comment"]["commit_id"]).chars().take(7).collect();
        return vec![Span::text("commit "), Span::link(&id, url)];
    };
    let item = &body[field];
    let kind = if item["pull_request"].is_object() { "pull_request" } else { field };
    let url = if url.is_empty() { string(&item["html_url"]) } else { url };
    vec![Span::text(&format!("{} ", kind.replace('_', " "))), Span::link(&title(item), url)]
}

fn title(item: &Value) -> String {
    format!("#{} {}", json::text(&item["number"]).unwrap_or_default(), string(&item["title"]))
}

fn comment(body: &Value, document: &mut Document<'_>) {
    let comment = &body["comment"];
    let verb =
        if body["action"] == "created" { "commented on".to_owned() } else { format!("{} a comment on", action(body)) };
    let mut line = sentence(body, &verb, parent(body, string(&comment["html_url"])));
    if let Some(path) = json::text(&comment["path"]) {
        line.extend([Span::text(" in "), Span::code(&path)]);
    }
    document.line(line);
    // A comment may have been deleted because it should not be read.
    if body["action"] != "deleted" {
        quote(string(&comment["body"]), document);
    }
}

fn review(body: &Value, document: &mut Document<'_>) {
    let review = &body["review"];
    let (marker, verb) = match (string(&body["action"]), string(&review["state"]).to_lowercase().as_str()) {
        ("submitted", "approved") => (Some("🟢"), "approved".to_owned()),
        ("submitted", "changes_requested") => (Some("🔴"), "requested changes to".to_owned()),
        ("submitted", _) => (None, "reviewed".to_owned()),
        _ => (None, format!("{} a review of", action(body))),
    };
    document.marker = marker;
    document.line(sentence(body, &verb, parent(body, string(&review["html_url"]))));
    quote(string(&review["body"]), document);
}

/// Quotes the start of a text, and marks where it continues.
fn quote(text: &str, document: &mut Document<'_>) {
    let start = &text[..text.floor_char_boundary(MAX_QUOTED_BYTES)];
    let mut lines = start.lines().filter(|line| !line.trim().is_empty());
    for line in lines.by_ref().take(MAX_QUOTED_LINES) {
        document.prefixed_line("> ", vec![Span::text(line)]);
    }
    if lines.next().is_some() || start.len() < text.len() {
        document.prefixed_line("> ", vec![Span::text("… (continued on GitHub)").italic()]);
    }
}

/// Converts the state of a check, a job, a commit or a deployment.
fn check(body: &Value, check: &Value, document: &mut Document<'_>) {
    let first = |values: &[&Value]| values.iter().find_map(|value| json::text(value)).unwrap_or_default().into_owned();
    let name = first(&[&check["context"], &check["environment"], &check["name"], &check["app"]["name"]]);
    let url = first(&[&check["html_url"], &check["target_url"], &check["log_url"]]);
    let (marker, outcome) = outcome(&first(&[&check["conclusion"], &check["state"], &check["status"]]));
    let kind = if body["deployment_status"].is_object() { "deployment to " } else { "check " };
    let mut line = repository(body);
    line.extend([Span::text(kind), Span::link(&name, &url), Span::text(&format!(" {outcome}"))]);
    if let Some(branch) = json::text(&check["head_branch"]).or(json::text(&check["check_suite"]["head_branch"])) {
        line.extend([Span::text(" on "), Span::code(&branch)]);
    }
    document.marker = marker;
    document.line(line);
    quote(&first(&[&check["description"], &check["output"]["title"]]), document);
}

/// Converts an event about one object, such as a label or a security alert. Adds nothing if that has no name.
fn other(body: &Value, event: &str, document: &mut Document<'_>) {
    let mut objects = [event].into_iter().chain(SUBJECTS).map(|name| named(&body[name]));
    if let Some(object) = objects.find(|object| !is_blank(object)) {
        document.line(sentence(body, &format!("{} {}", action(body), event.replace('_', " ")), object));
    }
}

fn outcome(state: &str) -> (Option<&'static str>, String) {
    match state {
        "success" => (Some("🟢"), "succeeded".to_owned()),
        "failure" | "startup_failure" | "error" => (Some("🔴"), "failed".to_owned()),
        "timed_out" => (Some("🔴"), "timed out".to_owned()),
        "action_required" => (Some("🟠"), "needs approval".to_owned()),
        "cancelled" | "skipped" => (None, format!("was {state}")),
        _ => (None, format!("is {}", state.replace('_', " "))),
    }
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
    document.marker = marker;
    document.line(sentence(
        body,
        &format!("{verb} {kind}"),
        vec![Span::link(&title(issue), string(&issue["html_url"]))],
    ));
}

fn release(body: &Value, document: &mut Document<'_>) {
    let release = &body["release"];
    let name = json::text(&release["name"]).or(json::text(&release["tag_name"])).unwrap_or_default();
    let kind = if release["prerelease"] == true { "pre-release" } else { "release" };
    let link = Span::link(&name, string(&release["html_url"]));
    document.line(sentence(body, &format!("{} {kind}", action(body)), vec![link]));
}

fn workflow_run(body: &Value, document: &mut Document<'_>) {
    let run = &body["workflow_run"];
    let (marker, outcome) = outcome(run["conclusion"].as_str().unwrap_or(string(&run["status"])));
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
