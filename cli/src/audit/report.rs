//! `hansard audit queue report`: shows which messages were reviewed, by which reviewer and after how long. The report
//! serves as evidence of supervision.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hansard_client::Client;
use hansard_client::v1::{ListReviewsRequest, ReviewDecision, ReviewItem, ReviewReason};
use hansard_export::line;
use prost_types::Timestamp;
use serde_json::{Value, json};

use super::args::AuditedAccessArgs;
use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;
use crate::output::csv::cell;
use crate::output::{Output, print, render};
use crate::pages;
use crate::parse::duration;
use crate::parse::timestamp::time;

const COLUMNS: [&str; 12] =
    ["id", "why", "rules", "writer", "written", "room", "seq", "decision", "reviewer", "decided", "waited", "note"];

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    #[command(flatten)]
    look: AuditedAccessArgs,
    /// Limit to messages written at or after this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    from: Option<Timestamp>,
    /// Limit to messages written before this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    until: Option<Timestamp>,
    /// The review deadline, such as 3d. Reviews that took longer are counted as late.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    within: Option<Duration>,
    /// Print CSV.
    #[arg(long)]
    csv: bool,
}

/// Statistics for the reviews that share one review reason.
#[derive(Debug, Default, PartialEq, Eq)]
struct ReviewStats {
    all: u64,
    reviewed: u64,
    late: u64,
    longest_s: i64,
}

pub(super) async fn run(client: &Client, options: &ConnectArgs, args: ReportArgs) -> Result<()> {
    let mut items = fetch_reviews(client, &args.look, true, usize::MAX).await?;
    items.extend(fetch_reviews(client, &args.look, false, usize::MAX).await?);
    let written = |item: &ReviewItem| item.written.as_ref().map_or(0, |at| at.seconds);
    items.retain(|item| {
        let (from, until) = (args.from.as_ref(), args.until.as_ref());
        from.is_none_or(|from| written(item) >= from.seconds) && until.is_none_or(|until| written(item) < until.seconds)
    });
    items.sort_by_cached_key(|item| (written(item), item.id.clone()));
    let mut names = NameCache::default();
    let people = items.iter().flat_map(|item| [&*item.writer, &*item.decided_by]);
    names.fetch(client, people.filter(|id| !id.is_empty())).await;

    let now_s = chrono::Utc::now().timestamp();
    let rows: Vec<[String; 12]> = items.iter().map(|item| row(item, &names, now_s)).collect();
    let within_s = args.within.map(|within| i64::try_from(within.as_secs()).unwrap_or(i64::MAX));
    let stats = [ReviewReason::Drawn, ReviewReason::Found, ReviewReason::Held].map(|reason| {
        let stats = count(items.iter().filter(|item| item.reason() == reason), now_s, within_s);
        (reason_label(reason), stats)
    });
    if args.csv {
        let lines = [COLUMNS.map(str::to_owned)].into_iter().chain(rows);
        return lines.map(|cells| cells.map(|text| cell(&text)).join(",")).try_for_each(|line| print::line(&line));
    }
    if options.output == Output::Json {
        let items = rows.iter().zip(&items).map(|(cells, item)| {
            let mut line: Value =
                COLUMNS.iter().zip(cells).map(|(name, text)| ((*name).to_owned(), json!(text))).collect();
            line["waited"] = waited_s(item, now_s).into();
            line
        });
        let summary = stats.iter().map(|(label, totals)| {
            json!({ "why": label, "all": totals.all, "reviewed": totals.reviewed, "late": within_s.map(|_| totals.late), "longest": totals.longest_s })
        });
        let report = json!({ "summary": summary.collect::<Vec<_>>(), "items": items.collect::<Vec<_>>() });
        return print::line(&report.to_string());
    }
    let shown = rows.into_iter().map(|mut cells| {
        let at = |text: &str| chrono::DateTime::parse_from_rfc3339(text).map(|at| render::zoned_time(at.timestamp()));
        for place in [4, 9] {
            cells[place] = at(&cells[place]).unwrap_or_default();
        }
        cells.to_vec()
    });
    render::table(&COLUMNS, shown)?;
    print::line("")?;
    let late = |totals: &ReviewStats| within_s.map_or_else(String::new, |_| totals.late.to_string());
    let summary = stats.iter().map(|(label, totals)| {
        let pending = totals.all - totals.reviewed;
        vec![
            (*label).to_owned(),
            totals.all.to_string(),
            totals.reviewed.to_string(),
            pending.to_string(),
            late(totals),
            format_duration(totals.longest_s),
        ]
    });
    render::table(&["why", "all", "reviewed", "waiting", "late", "longest wait"], summary)
}

/// Returns the seconds from when a message was written until its review was decided, or until now if it is pending.
fn waited_s(item: &ReviewItem, now_s: i64) -> i64 {
    let until = item.decided.as_ref().map_or(now_s, |at| at.seconds);
    (until - item.written.as_ref().map_or(until, |at| at.seconds)).max(0)
}

fn count<'a>(items: impl Iterator<Item = &'a ReviewItem>, now_s: i64, within_s: Option<i64>) -> ReviewStats {
    let mut stats = ReviewStats::default();
    for item in items {
        let waited_s = waited_s(item, now_s);
        stats.all += 1;
        stats.reviewed += u64::from(item.decided.is_some());
        stats.late += u64::from(within_s.is_some_and(|within_s| waited_s > within_s));
        stats.longest_s = stats.longest_s.max(waited_s);
    }
    stats
}

fn row(item: &ReviewItem, names: &NameCache, now_s: i64) -> [String; 12] {
    let at = |at: Option<&Timestamp>| at.map_or_else(String::new, |at| line::time(at.seconds * 1_000_000));
    let decision = match item.decision() {
        ReviewDecision::Unspecified => "waits".to_owned(),
        decision => format!("{decision:?}").to_lowercase(),
    };
    let reviewer = if item.decided_by.is_empty() { "" } else { names.show(&item.decided_by) };
    [
        item.id.clone(),
        reason_label(item.reason()).to_owned(),
        item.rules.join(", "),
        names.show(&item.writer).to_owned(),
        at(item.written.as_ref()),
        item.room.clone(),
        if item.seq == 0 { String::new() } else { item.seq.to_string() },
        decision,
        reviewer.to_owned(),
        at(item.decided.as_ref()),
        format_duration(waited_s(item, now_s)),
        item.note.clone(),
    ]
}

/// Formats a duration in at most two units, such as `2 h 1 min`.
fn format_duration(seconds: i64) -> String {
    let (days, hours, minutes) = (seconds / 86_400, seconds / 3_600 % 24, seconds / 60 % 60);
    match (days, hours) {
        (0, 0) => format!("{minutes} min"),
        (0, _) => format!("{hours} h {minutes} min"),
        _ => format!("{days} d {hours} h"),
    }
}

/// Fetches up to `limit` pending reviews, or completed reviews if `decided` is set.
pub(super) async fn fetch_reviews(
    client: &Client,
    look: &AuditedAccessArgs,
    decided: bool,
    limit: usize,
) -> Result<Vec<ReviewItem>> {
    let items = pages::first(limit, async |page_size, token| {
        let request = ListReviewsRequest { look: look.to_proto(), decided, page_size, page_token: token.to_owned() };
        client.reviews(&request).await.map(|page| (page.items, page.next_page_token))
    });
    Ok(items.await?)
}

pub(super) fn reason_label(reason: ReviewReason) -> &'static str {
    match reason {
        ReviewReason::Held => "held",
        ReviewReason::Found => "found",
        ReviewReason::Drawn => "drawn",
        ReviewReason::Unspecified => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn item(written: i64, decided: Option<i64>) -> ReviewItem {
        let at = |seconds| Timestamp { seconds, nanos: 0 };
        ReviewItem {
            written: Some(at(written)),
            decided: decided.map(at),
            decision: decided.map_or(0, |_| ReviewDecision::Seen.into()),
            note: "=HYPERLINK(\"x\")".into(),
            ..ReviewItem::default()
        }
    }

    #[test]
    fn pending_review_past_deadline_counts_as_late() {
        let items = [item(0, Some(3_600)), item(0, Some(90_000)), item(3_600, None)];
        let stats = count(items.iter(), 200_000, Some(86_400));
        assert_eq!(stats, ReviewStats { all: 3, reviewed: 2, late: 2, longest_s: 196_400 });
        assert_eq!([59, 7_260, 196_400].map(format_duration), ["0 min", "2 h 1 min", "2 d 6 h"]);
    }

    #[test]
    fn csv_escapes_user_text_that_resembles_a_formula() {
        let cells = row(&item(0, Some(60)), &NameCache::default(), 0);
        assert_eq!((cells[4].as_str(), cells[7].as_str()), ("1970-01-01T00:00:00.000000Z", "seen"));
        assert_eq!(cell(&cells[11]), "\"'=HYPERLINK(\"\"x\"\")\"");
        assert_eq!(cell("fine"), "\"fine\"");
    }
}
