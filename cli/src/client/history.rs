//! `hansard history`: prints a part of a room's history, read page by page.

use std::{collections::HashMap, time::Duration};

use anyhow::Context;
use hansard_client::{
    Client, ClientError,
    v1::{Event, Gap, ListHistoryResponse, ReactionCount},
};
use hansard_domain::Refusal;

use super::args::HistoryArgs;
use super::tail::Printer;
use crate::lookup::people::NameCache;
use crate::lookup::rooms::room_id;
use crate::output::print::{self, shell_word};
use crate::output::waiting::waiting_for;
use crate::output::{Output, render};

const MAX_PAGE_SIZE: usize = 1_000;
/// How long a table waits for the history stores once it has newer events. A node waits for up to three seconds.
const ARCHIVE_WAIT: Duration = Duration::from_secs(5);

/// Prints a part of a room's history, oldest first, and the data's age if a stale read was allowed.
///
/// Table output defaults to the newest events, applies edits to the messages, and shows the command for reading more.
pub(crate) async fn run(args: &HistoryArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let is_table = args.options.output == Output::Table;
    let room = room_id(&client, &args.room).await?;
    let (reactions, replies) = (HashMap::new(), HashMap::new());
    let mut reader =
        Reader { client: client.clone(), room, args, age: Duration::ZERO, as_of_s: None, reactions, replies };
    let mut part = match (args.before, args.after) {
        (Some(before), _) => reader.backwards(before).await?,
        (None, None) if is_table => reader.backwards(u64::MAX).await?,
        (None, after) => reader.forwards(after.unwrap_or(0)).await?,
    };
    if is_table {
        reader.apply_edits(&mut part.events).await?;
    }
    let mut printer = Printer { output: args.options.output, names: NameCache::default() };
    printer.names.fetch_for_events(&client, &part.events).await;
    if is_table && let Some(before) = part.older {
        print_paging_hint(args, "older", "--before", before);
    }
    let mut gaps = part.gaps.iter().peekable();
    for event in &part.events {
        while let Some(gap) = gaps.next_if(|gap| gap.from_seq < event.seq) {
            printer.gap(gap)?;
        }
        printer.event(event, reader.reactions.get(&event.seq).map_or(&[], Vec::as_slice))?;
        if let Some(replies) = reader.replies.get(&event.seq).filter(|_| is_table) {
            print::line(&render::replies(*replies))?;
        }
    }
    gaps.try_for_each(|gap| printer.gap(gap))?;
    if is_table && let Some(after) = part.newer {
        print_paging_hint(args, "newer", "--after", after);
    }
    if let Some(seconds) = reader.as_of_s {
        eprintln!(
            "({}; to continue in a local room: hansard room branch {})",
            render::as_of(seconds),
            shell_word(&args.room)
        );
    }
    if args.max_staleness.is_some() {
        // Print to stderr, because a program may be parsing the events on stdout.
        eprintln!("(the data is at most {:.3} s old)", reader.age.as_secs_f64());
    }
    Ok(())
}

fn print_paging_hint(args: &HistoryArgs, which: &str, flag: &str, seq: u64) {
    eprintln!("({which} messages: hansard history {} {flag} {seq} --limit {})", shell_word(&args.room), args.limit);
}

/// The events and gaps that were read, oldest first.
#[derive(Default)]
struct HistorySlice {
    events: Vec<Event>,
    gaps: Vec<Gap>,
    /// The `--before` value for reading older events, if there are any.
    older: Option<u64>,
    /// The `--after` value for reading newer events, if there are any.
    newer: Option<u64>,
}

struct Reader<'a> {
    client: Client,
    /// The room's id.
    room: String,
    args: &'a HistoryArgs,
    /// The highest staleness among the pages read so far.
    age: Duration,
    /// If the room is unreachable, the time of the most outdated page, in seconds since the Unix epoch.
    as_of_s: Option<i64>,
    /// Reaction counts, keyed by the message's seq.
    reactions: HashMap<u64, Vec<ReactionCount>>,
    /// Reply counts, keyed by the seq of the thread's first message.
    replies: HashMap<u64, u64>,
}

impl Reader<'_> {
    async fn page(&mut self, max_events: usize, after: u64, before: u64) -> anyhow::Result<ListHistoryResponse> {
        let size = max_events.min(MAX_PAGE_SIZE) as i32;
        let reading = async {
            match self.args.max_staleness {
                Some(age) => self.client.history_within(age, &self.room, after, before, size).await,
                None if self.args.as_of || self.args.options.output == Output::Table => {
                    let response = self.client.history_as_of(&self.room, after, before, size).await?;
                    self.as_of_s = self.as_of_s.into_iter().chain(response.as_of.map(|time| time.seconds)).min();
                    Ok(response.answer)
                }
                None => self.client.history(&self.room, after, before, size).await,
            }
        };
        let mut page = waiting_for("the room's shard to return its history", reading).await?;
        self.reactions.extend(page.reactions.drain(..).map(|reactions| (reactions.seq, reactions.counts)));
        self.replies.extend(page.threads.drain(..).map(|thread| (thread.seq, thread.replies)));
        let age = page
            .staleness
            .map(Duration::try_from)
            .transpose()
            .context("the server returned a negative data age; please report this")?;
        self.age = self.age.max(age.unwrap_or_default());
        Ok(page)
    }

    /// Reads the page before `before`. Returns `None` if it is archived, and the history stores are unavailable.
    async fn page_if_available(&mut self, size: usize, before: u64) -> anyhow::Result<Option<ListHistoryResponse>> {
        let impatient = self.client.with_deadline(ARCHIVE_WAIT);
        let patient = std::mem::replace(&mut self.client, impatient);
        let page = self.page(size, 0, before).await;
        self.client = patient;
        match page.as_ref().map_err(|error| error.downcast_ref::<ClientError>()) {
            Err(Some(error)) if error.reason() == Some(Refusal::HistoryUnavailable.reason()) => Ok(None),
            // Any other delay, such as an election, gets the usual time.
            Err(Some(ClientError::Unknown { .. })) => self.page(size, 0, before).await.map(Some),
            _ => page.map(Some),
        }
    }

    async fn forwards(&mut self, from: u64) -> anyhow::Result<HistorySlice> {
        let (limit, mut part, mut after) = (self.args.limit as usize, HistorySlice::default(), from);
        let mut size = limit;
        while part.events.len() < limit {
            let mut page = self.page(size, after, 0).await?;
            keep_oldest(&mut page, limit - part.events.len());
            size = next_page_size(&page, limit - part.events.len());
            part.events.extend(page.events);
            part.gaps.extend(page.gaps);
            part.newer = Some(page.to_seq).filter(|to| *to > after && *to < page.head_seq);
            let Some(to) = part.newer else { break };
            after = to;
        }
        Ok(part)
    }

    async fn backwards(&mut self, from: u64) -> anyhow::Result<HistorySlice> {
        let (limit, mut part, mut before) = (self.args.limit as usize, HistorySlice::default(), from);
        let mut size = limit;
        while part.events.len() < limit && before > 1 {
            let mut page = if self.args.options.output == Output::Table && !part.events.is_empty() {
                // An outage of the history stores must not hide the recent events.
                let Some(page) = self.page_if_available(size, before).await? else {
                    eprintln!("(older history is temporarily unavailable)");
                    break;
                };
                page
            } else {
                self.page(size, 0, before).await?
            };
            keep_newest(&mut page, limit - part.events.len());
            size = next_page_size(&page, limit - part.events.len());
            part.older = Some(page.from_seq).filter(|from| *from > 1 && *from < before);
            if page.from_seq == 0 || page.from_seq >= before {
                break;
            }
            before = page.from_seq;
            part.events.splice(0..0, page.events);
            part.gaps.splice(0..0, page.gaps);
        }
        Ok(part)
    }

    /// Replaces the text of each edited message with its latest version.
    async fn apply_edits(&mut self, events: &mut [Event]) -> anyhow::Result<()> {
        let edits = events.iter().filter(|event| event.kind == "edit");
        let mut edits: HashMap<u64, Event> = edits.map(|edit| (edit.seq, edit.clone())).collect();
        for message in events.iter_mut().filter(|event| event.changed_by_seq > 0 && !event.text.is_empty()) {
            let edit_seq = message.changed_by_seq;
            if !edits.contains_key(&edit_seq) {
                let page = self.page(1, edit_seq - 1, 0).await?;
                edits.extend(page.events.into_iter().map(|edit| (edit.seq, edit)));
            }
            if let Some(edit) = edits.get(&edit_seq) {
                message.text.clone_from(&edit.text);
                if edit.imported.is_some() {
                    message.imported.clone_from(&edit.imported);
                }
            }
        }
        Ok(())
    }
}

/// Returns the size of the page after `page`, of which `wanted` events were needed. Expired entries count towards a
/// page's size, so a long run of them is crossed with full pages.
fn next_page_size(page: &ListHistoryResponse, wanted: usize) -> usize {
    if page.events.is_empty() { MAX_PAGE_SIZE } else { wanted - page.events.len() }
}

/// Shortens a page to its first `count` events, which must be at least 1.
fn keep_oldest(page: &mut ListHistoryResponse, count: usize) {
    if page.events.len() > count {
        page.events.truncate(count);
        page.to_seq = page.events[count - 1].seq;
        page.gaps.retain(|gap| gap.from_seq < page.to_seq);
    }
}

/// Shortens a page to its last `count` events, which must be at least 1.
fn keep_newest(page: &mut ListHistoryResponse, count: usize) {
    if page.events.len() > count {
        page.events.drain(..page.events.len() - count);
        page.from_seq = page.events[0].seq;
        page.gaps.retain(|gap| gap.from_seq > page.from_seq);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_page_after_a_gap_is_shortened_to_the_limit() {
        let events = [3, 5, 7].map(|seq| Event { seq, ..Event::default() }).to_vec();
        let gaps = [2, 4, 6, 8].map(|seq| Gap { from_seq: seq, to_seq: seq, ..Gap::default() }).to_vec();
        let page = ListHistoryResponse { events, gaps, from_seq: 2, to_seq: 8, ..ListHistoryResponse::default() };
        let shortened = |keep: fn(&mut ListHistoryResponse, usize), count| {
            let mut page = page.clone();
            keep(&mut page, count);
            let events: Vec<u64> = page.events.iter().map(|event| event.seq).collect();
            let gaps: Vec<u64> = page.gaps.iter().map(|gap| gap.from_seq).collect();
            (page.from_seq, events, gaps, page.to_seq)
        };
        assert_eq!(shortened(keep_oldest, 2), (2, vec![3, 5], vec![2, 4], 5));
        assert_eq!(shortened(keep_newest, 2), (5, vec![5, 7], vec![6, 8], 8));
        assert_eq!(shortened(keep_oldest, 3), (2, vec![3, 5, 7], vec![2, 4, 6, 8], 8));
        assert_eq!(next_page_size(&page, 5), 2);
        assert_eq!(next_page_size(&ListHistoryResponse::default(), 5), MAX_PAGE_SIZE);
    }
}
