//! `hansard audit search` and `hansard audit collection`.

use anyhow::Result;
use chrono::Local;
use hansard_client::Client;
use hansard_client::v1::{
    CollectMessagesRequest, ListCollectedRequest, ListCollectionsRequest, MessagePlace, SaveCollectionRequest,
    SearchMessagesRequest, SearchOrder, SearchRecordRequest,
};

use super::args::{Collection, MessagesArgs, SearchArgs};
use super::show::Printer;
use crate::lookup::people::person_id;
use crate::output::render;
use crate::pages::pages;

const MAX_PAGE_SIZE: usize = 100;

/// The command prints a note if the search index lags by more than this many seconds.
const MAX_INDEX_LAG_S: i64 = 10;

pub(super) async fn search(client: &Client, show: Printer<'_>, args: SearchArgs) -> Result<()> {
    let mut senders = Vec::with_capacity(args.person.len());
    for person in &args.person {
        senders.push(person_id(client, person).await?);
    }
    let mut search = SearchMessagesRequest {
        text: args.words.join(" "),
        rooms: args.room,
        senders,
        after: args.from,
        before: args.until,
        order: if args.best { SearchOrder::Best } else { SearchOrder::Newest }.into(),
        utc_offset_minutes: Local::now().offset().local_minus_utc() / 60,
        ..SearchMessagesRequest::default()
    };
    let (mut hits, limit) = (Vec::new(), args.limit as usize);
    let indexed_until = loop {
        search.page_size = MAX_PAGE_SIZE.min(limit - hits.len()) as i32;
        let request = SearchRecordRequest { look: args.look.to_proto(), search: Some(search.clone()) };
        let page = client.search_record(&request).await?;
        hits.extend(page.hits);
        search.page_token = page.next_page_token;
        if search.page_token.is_empty() || hits.len() >= limit {
            break page.searched_until;
        }
    };
    if let Some(until) = indexed_until.filter(|until| Local::now().timestamp() - until.seconds > MAX_INDEX_LAG_S) {
        eprintln!("note: some messages sent after {} are not indexed yet", render::local_time(until.seconds));
    }
    show.hits(hits).await?;
    if !search.page_token.is_empty() {
        eprintln!("(there may be more results; try --limit {})", limit.saturating_mul(5).min(10_000));
    }
    Ok(())
}

pub(super) async fn run(client: &Client, show: Printer<'_>, command: Collection) -> Result<()> {
    let changed = match command {
        Collection::List { case } => {
            let all = pages!(client.collections(ListCollectionsRequest { case: case.clone() }).collections);
            return show.collections(all).await;
        }
        Collection::Show { look, name } => {
            let request = pages!(
                client.collected(ListCollectedRequest { look: look.to_proto(), collection: name.clone() }).messages
            );
            return show.collected(request).await;
        }
        Collection::Make { name, case, note } => {
            let request = SaveCollectionRequest { case, name, note, ..Default::default() };
            client.save_collection(request).await?.collection
        }
        Collection::Add { messages, note, tag: tags } => {
            let request = CollectMessagesRequest { note, tags, ..request(messages) };
            client.collect_messages(request).await?.collection
        }
        Collection::Remove(messages) => {
            let request = CollectMessagesRequest { remove: true, ..request(messages) };
            client.collect_messages(request).await?.collection
        }
    };
    show.collections(changed.into_iter().collect()).await
}

fn request(args: MessagesArgs) -> CollectMessagesRequest {
    let MessagesArgs { look, name, room, seqs } = args;
    let messages = seqs.into_iter().map(|seq| MessagePlace { room: room.clone(), seq });
    CollectMessagesRequest {
        look: look.to_proto(),
        collection: name,
        messages: messages.collect(),
        ..Default::default()
    }
}
