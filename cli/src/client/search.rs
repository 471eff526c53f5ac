//! `hansard search`: finds messages in the user's rooms.

use chrono::Local;
use hansard_client::v1::{RoomFilter, SearchHit, SearchMessagesRequest, SearchOrder};

use super::args::SearchArgs;
use crate::lookup::people::NameCache;
use crate::lookup::rooms::{rooms, titles};
use crate::output::{Output, render};

const MAX_PAGE_SIZE: usize = 100;

/// The command prints a note if the search index lags by more than this many seconds.
const MAX_INDEX_LAG_S: i64 = 10;

pub(crate) async fn run(args: &SearchArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let (mut hits, limit) = (Vec::<SearchHit>::new(), args.limit as usize);
    let mut request = SearchMessagesRequest {
        text: args.words.join(" "),
        order: if args.best { SearchOrder::Best } else { SearchOrder::Newest }.into(),
        utc_offset_minutes: Local::now().offset().local_minus_utc() / 60,
        ..SearchMessagesRequest::default()
    };
    let mut incomplete = false;
    let indexed_until = loop {
        request.page_size = MAX_PAGE_SIZE.min(limit - hits.len()) as i32;
        let page = client.search(&request).await?;
        incomplete |= page.incomplete;
        hits.extend(page.hits);
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() || hits.len() >= limit {
            break page.searched_until;
        }
    };
    if incomplete {
        eprintln!("note: the results are incomplete, because some messages are unavailable or not indexed yet");
    }
    if let Some(until) = indexed_until.filter(|until| Local::now().timestamp() - until.seconds > MAX_INDEX_LAG_S) {
        eprintln!("note: some messages sent after {} are not indexed yet", render::local_time(until.seconds));
    }
    if args.options.output == Output::Json {
        return hits.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(&client, hits.iter().filter_map(|hit| Some(hit.event.as_ref()?.sender.as_str()))).await;
    let titles = titles(&client, &rooms(&client, RoomFilter::Joined).await?).await;
    let rows = hits.into_iter().map(|SearchHit { event, excerpt }| {
        let event = event.unwrap_or_default();
        let (time, note) = (render::time_cell(event.original_time()), render::import_note(&event));
        let title = titles.get(&event.room).cloned().unwrap_or(event.room);
        let text = if excerpt.is_empty() { event.text } else { excerpt.into_iter().map(|piece| piece.text).collect() };
        vec![title, event.seq.to_string(), time, names.show(&event.sender).to_owned(), text + &note]
    });
    render::table(&["room", "seq", "time", "from", "text"], rows)?;
    if !request.page_token.is_empty() {
        eprintln!("(there may be more results; try --limit {})", limit.saturating_mul(5).min(10_000));
    }
    Ok(())
}
