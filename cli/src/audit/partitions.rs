//! `hansard audit partitions`: lists the periods in which shards ran in an isolated office.

use anyhow::Result;
use clap::Args;
use hansard_client::v1::{Cut, ListCutsRequest};

use super::compliance::PAGE;
use super::show::{Show, time};
use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;
use crate::output::render;

#[derive(Debug, Args)]
pub(crate) struct CutsArgs {
    /// The number of a case in which you have a scope. Required for auditors, but not for records officers.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) case: Option<String>,
}

/// Fetches and prints all partitions.
pub(super) async fn list(options: &ConnectArgs, args: CutsArgs) -> Result<()> {
    let client = options.connect().await?;
    let mut request = ListCutsRequest { page_size: PAGE, case: args.case.unwrap_or_default(), ..Default::default() };
    let mut cuts = Vec::new();
    loop {
        let page = client.cuts(&request).await?;
        render::note_incomplete(page.incomplete);
        cuts.extend(page.cuts);
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            break;
        }
    }
    let row = |cut: &Cut, _: &NameCache| {
        let back = if cut.back.is_some() { time(cut.back.as_ref()) } else { "not yet".to_owned() };
        let back = if cut.failover { format!("never (failover at {back})") } else { back };
        let entries = format!("{}-{}", cut.alone_index, cut.back_index);
        vec![cut.shard_name.clone(), time(cut.since.as_ref()), back, entries, cut.reason.clone()]
    };
    Show::new(&client, options)
        .list(cuts, &["shard", "isolated", "reconnected", "entries", "reason"], |_| Vec::new(), row)
        .await
}
