//! `load history`: reads pages from full rooms, forwards and backwards from any position.

use std::{
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use anyhow::{Context, Result};
use hansard_client::{Client, v1::ListHistoryResponse};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep_until},
};

use crate::{
    args::HistoryArgs,
    fill::{self, Room},
    latency::Latencies,
    lock,
    meter::Costs,
    payload::TextGenerator,
    readback::{check, read_room},
    report::Report,
    target::{Target, with_target},
    transcript::{ReadbackErrors, Texts},
};

/// The server ends a page early when its contents reach this size. See docs/integrate/protocol-reference.md.
const PAGE_BYTES: usize = 1 << 20;

struct Load {
    rooms: Vec<Arc<Room>>,
    page: u64,
    measure_from: Instant,
    until: Instant,
    tally: Mutex<Tally>,
}

struct Tally {
    pages: u64,
    messages: u64,
    /// The number of pages that had a hole, too few entries or a wrong text.
    wrong: u64,
    first_wrong: Option<String>,
    forwards: Latencies,
    backwards: Latencies,
}

impl Load {
    fn tally(&self) -> MutexGuard<'_, Tally> {
        lock(&self.tally)
    }
}

/// Runs the test; returns whether it passed.
pub(crate) async fn run(args: HistoryArgs) -> Result<bool> {
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &HistoryArgs, target: &Target) -> Result<Report> {
    let clients = target.connect_many(args.readers).await.context("cannot connect the readers")?;
    let texts = Texts { seed: args.common.seed, room: 0, bytes: args.bytes as usize };
    let rooms = fill::rooms(&clients, args.rooms, texts).await?;
    let filling = Instant::now();
    fill::fill(&rooms, args.messages.into()).await.context("cannot fill the rooms")?;
    let filling = filling.elapsed();

    let measure_from = Instant::now() + Duration::from_secs(args.common.warmup);
    let until = measure_from + Duration::from_secs(args.common.seconds);
    let (forwards, backwards) = (Latencies::new(), Latencies::new());
    let tally = Tally { pages: 0, messages: 0, wrong: 0, first_wrong: None, forwards, backwards };
    let load = Arc::new(Load { rooms, page: args.page.into(), measure_from, until, tally: Mutex::new(tally) });
    let mut readers = JoinSet::new();
    for (client, number) in clients.into_iter().zip(0..) {
        let rng = TextGenerator::new(args.common.seed, u64::MAX - number);
        readers.spawn(read(client, rng, load.clone()));
    }
    sleep_until(measure_from).await;
    let before = target.meter.sample().await;
    while let Some(reader) = readers.join_next().await {
        reader?.context("cannot read a history page")?;
    }
    let costs = target.meter.sample().await.since(&before);

    let mut report = Report::new("history", &args.common);
    report.add("rooms", args.rooms);
    report.add("messages_per_room", args.messages);
    report.add("bytes", args.bytes);
    report.add("readers", args.readers);
    report.add("page", args.page);
    report.add_rounded("fill_rate", fill::acked(&load.rooms) as f64 / filling.as_secs_f64());
    load.tally().report(&mut report, costs);
    let found = verify_rooms(&load.rooms).await?;
    report.add("lost", found.lost);
    report.add("duplicated", found.doubled);
    report.add("misplaced", found.wrong);
    if found.has_violations() {
        report.fail(format!("acked messages are missing or out of place: {found:?}"));
    }
    report.check(&args.common, "messages_per_second", "forwards_p99_ms", "server_cpu_us_per_message");
    Ok(report)
}

impl Tally {
    fn report(&self, report: &mut Report, costs: Costs) {
        let seconds = costs.elapsed.as_secs_f64();
        report.add("pages", self.pages);
        report.add("messages", self.messages);
        report.add_rounded("pages_per_second", self.pages as f64 / seconds);
        report.add_rounded("messages_per_second", self.messages as f64 / seconds);
        report.add_latencies("forwards", self.forwards.percentiles());
        report.add_latencies("backwards", self.backwards.percentiles());
        let servers = costs.servers.map(|servers| servers.cpu_us as f64 / self.messages as f64);
        report.add_rounded("server_cpu_us_per_message", servers);
        report.add_costs("page", self.pages, costs);
        report.add("wrong_pages", self.wrong);
        report.add("first_wrong_page", &self.first_wrong);
        if self.wrong > 0 {
            report.fail(format!("{} pages differ from the messages sent: {:?}", self.wrong, self.first_wrong));
        }
        if self.pages == 0 {
            report.fail("no page was read");
        }
    }
}

/// Reads every room completely, and compares it with the messages sent.
pub(crate) async fn verify_rooms(rooms: &[Arc<Room>]) -> Result<ReadbackErrors> {
    const AT_ONCE: usize = 8;
    let mut found = ReadbackErrors::default();
    for chunk in rooms.chunks(AT_ONCE) {
        let mut chunk = chunk.iter();
        let reading = crate::connect::try_join_n(chunk.len(), || {
            let room = chunk.next().cloned();
            async move {
                let room = room.context("each task has a room")?;
                let mut reading = room.transcript.readback();
                read_room(&room.client, &room.id, |event| reading.check_event(event)).await?;
                Ok(reading.finish())
            }
        });
        reading.await?.into_iter().for_each(|one| found.add(one));
    }
    Ok(found)
}

/// Runs one reader, which repeatedly reads a page from a random position of a random room, in a random direction.
async fn read(client: Client, mut rng: TextGenerator, load: Arc<Load>) -> Result<()> {
    loop {
        let started = Instant::now();
        if started >= load.until {
            return Ok(());
        }
        let room = &load.rooms[rng.below(load.rooms.len() as u64) as usize];
        // One entry for the room's creation, plus its messages.
        let head = room.transcript.count() + 1;
        let backwards = rng.below(2) == 1;
        let cursor = rng.below(head);
        let (after, before) = if backwards { (0, cursor + 2) } else { (cursor, 0) };
        let page = client.history(&room.id, after, before, i32::try_from(load.page)?).await?;
        if started < load.measure_from {
            continue;
        }
        let took = started.elapsed();
        let checked = check_page(&page, (after, before), head, load.page).and_then(|()| check_texts(&page, room));
        let mut tally = load.tally();
        tally.pages += 1;
        tally.messages += page.events.len() as u64;
        if backwards { &mut tally.backwards } else { &mut tally.forwards }.record(took);
        if let Err(error) = checked {
            tally.wrong += 1;
            tally.first_wrong.get_or_insert_with(|| format!("after {after} before {before}: {error}"));
        }
    }
}

/// Checks that a page covers the requested range without holes. A page that reached the size limit may be shorter.
fn check_page(page: &ListHistoryResponse, (after, before): (u64, u64), head: u64, limit: u64) -> Result<()> {
    let (from, to) = match before {
        0 => (after + 1, head.min(after + limit)),
        before => ((before - 1).saturating_sub(limit) + 1, before - 1),
    };
    let full = page.events.iter().map(|event| event.text.len()).sum::<usize>() + PAGE_BYTES / 16 >= PAGE_BYTES;
    let (from, to) = match before {
        0 if full => (from, page.to_seq),
        _ if full => (page.from_seq, to),
        _ => (from, to),
    };
    anyhow::ensure!(
        (page.from_seq, page.to_seq, page.head_seq) == (from, to, head),
        "got seqs {} to {} of {}, expected {from} to {to} of {head}",
        page.from_seq,
        page.to_seq,
        page.head_seq
    );
    check(page, from - 1)
}

fn check_texts(page: &ListHistoryResponse, room: &Room) -> Result<()> {
    let mut messages = page.events.iter().filter(|event| event.kind == "message");
    match messages.find(|event| room.transcript.find(event).is_none()) {
        Some(event) => anyhow::bail!("seq {} differs from the message sent", event.seq),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::Event;

    use super::*;

    fn page(from: u64, to: u64, head: u64) -> ListHistoryResponse {
        let events = (from..=to).map(|seq| Event { seq, ..Event::default() }).collect();
        ListHistoryResponse { events, from_seq: from, to_seq: to, head_seq: head, ..ListHistoryResponse::default() }
    }

    #[test]
    fn history_page_check_requires_exactly_the_requested_range() {
        let good = |from, to, cursor| check_page(&page(from, to, 50), cursor, 50, 10).is_ok();
        assert!(good(1, 10, (0, 0)) && good(48, 50, (47, 0)), "forwards");
        assert!(good(40, 49, (0, 50)) && good(1, 3, (0, 4)) && good(41, 50, (0, 51)), "backwards");
        assert!(!good(1, 9, (0, 0)) && !good(2, 11, (0, 0)) && !good(41, 49, (0, 50)) && !good(39, 48, (0, 50)));
        assert!(check_page(&page(1, 10, 49), (0, 0), 50, 10).is_err(), "wrong head seq");
        let mut hole = page(1, 10, 50);
        hole.events.remove(4);
        assert!(check_page(&hole, (0, 0), 50, 10).is_err());
    }
}
