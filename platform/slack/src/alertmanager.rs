//! Converts the body of Alertmanager's `webhook_configs`. Grafana's webhook contact point sends the same fields.

use serde_json::Value;

use crate::document::{Document, Span, joined, safe_url};
use crate::json;

/// The annotations that describe an alert in prose, in the order in which they are shown.
const PROSE: [&str; 3] = ["summary", "description", "message"];

/// Adds nothing if the body has another format.
pub(crate) fn convert(body: &Value, document: &mut Document<'_>) {
    let alerts = json::items(&body["alerts"]);
    if !body["status"].is_string() || !alerts.first().is_some_and(|alert| alert["labels"].is_object()) {
        return;
    }
    // Firing alerts come first, so that a truncated message loses resolved ones.
    let (resolved, firing): (Vec<_>, Vec<_>) = alerts.iter().partition(|alert| is_resolved(alert));
    let (labels, annotations) = match alerts {
        [alert] => (&alert["labels"], &alert["annotations"]),
        _ => (&body["commonLabels"], &body["commonAnnotations"]),
    };
    let name = json::text(&labels["alertname"]).or(json::text(&body["receiver"])).unwrap_or("alerts".into());
    let title = match (firing.len(), resolved.len()) {
        (1, 0) => format!("Firing: {name}"),
        (0, 1) => format!("Resolved: {name}"),
        (count, 0) => format!("Firing: {name} ({count} alerts)"),
        (0, count) => format!("Resolved: {name} ({count} alerts)"),
        (count, resolved) => format!("Firing: {name} ({count} firing, {resolved} resolved)"),
    };
    document.marker = Some(marker(firing.is_empty(), labels));
    document.line(vec![Span::link(&title, json::string(&body["externalURL"])).bold()]);
    let links = add_details(labels, annotations, &Value::Null, document);
    if let [alert] = alerts {
        return add_origin(alert, links, document);
    }
    document.line(joined(links));
    for alert in firing.into_iter().chain(resolved) {
        document.end_paragraph();
        document.marker = Some(marker(is_resolved(alert), &alert["labels"]));
        if labels["alertname"].is_null() {
            document.line(vec![Span::text(json::string(&alert["labels"]["alertname"])).bold()]);
        }
        let links = add_details(&alert["labels"], &alert["annotations"], body, document);
        add_origin(alert, links, document);
        document.marker = None;
    }
    if let Some(count) = body["truncatedAlerts"].as_u64().filter(|count| *count > 0) {
        document.end_paragraph();
        document.line(vec![Span::text(&format!("Alertmanager left out {count} more.")).italic()]);
    }
}

fn is_resolved(alert: &Value) -> bool {
    alert["status"] == "resolved"
}

fn marker(is_resolved: bool, labels: &Value) -> &'static str {
    match json::string(&labels["severity"]) {
        _ if is_resolved => "🟢",
        "warning" => "🟠",
        "info" => "🔵",
        _ => "🔴",
    }
}

/// Adds the labels and annotations that are not common to the `group`, and returns the annotations that are links.
fn add_details(labels: &Value, annotations: &Value, group: &Value, document: &mut Document<'_>) -> Vec<Vec<Span>> {
    let is_own = |name: &str| group["commonAnnotations"][name].is_null();
    for name in PROSE.into_iter().filter(|name| is_own(name)) {
        document.literal(&json::text(&annotations[name]).unwrap_or_default());
    }
    let pair = |name: &str, value: &str| vec![Span::text(&format!("{name}:")).bold(), Span::text(&format!(" {value}"))];
    let labels = json::fields(labels).filter(|(name, _)| *name != "alertname" && group["commonLabels"][name].is_null());
    document.line(joined(labels.filter_map(|(name, value)| Some(pair(name, &json::text(value)?)))));
    let mut links = Vec::new();
    for (name, value) in json::fields(annotations).filter(|(name, _)| is_own(name) && !PROSE.contains(&name.as_str())) {
        match json::text(value) {
            Some(url) if !url.trim().contains(char::is_whitespace) && safe_url(&url).is_some() => {
                links.push(vec![Span::link(&link_label(name), &url)]);
            }
            Some(text) => document.line(pair(name, &text)),
            None => {}
        }
    }
    links
}

/// Turns the name of an annotation, such as `runbook_url`, into a label, such as "Runbook".
fn link_label(name: &str) -> String {
    let name = name.strip_suffix("_url").unwrap_or(name).replace('_', " ");
    let mut chars = name.chars();
    chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).collect()
}

/// Adds a line with the links of an alert, and the time at which it started or ended.
fn add_origin(alert: &Value, mut parts: Vec<Vec<Span>>, document: &mut Document<'_>) {
    let links = [("Source", "generatorURL"), ("Dashboard", "dashboardURL"), ("Silence", "silenceURL")];
    for (label, field) in links {
        parts.extend(safe_url(json::string(&alert[field])).map(|url| vec![Span::link(label, &url)]));
    }
    let (word, field) = if is_resolved(alert) { ("resolved", "endsAt") } else { ("since", "startsAt") };
    if let Some(time) = json::text(&alert[field]) {
        parts.push(vec![Span::text(&format!("{word} {}", short_time(&time).as_deref().unwrap_or(&time))).italic()]);
    }
    document.line(joined(parts));
}

/// Shortens an RFC 3339 time to minutes, and keeps its zone.
fn short_time(time: &str) -> Option<String> {
    let (date, clock) = time.split_once('T')?;
    let zone = &clock[clock.find(['Z', '+', '-'])?..];
    Some(format!("{date} {} UTC{}", clock.get(..5)?, zone.trim_start_matches('Z')))
}
