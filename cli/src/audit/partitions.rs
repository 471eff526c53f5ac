//! `hansard audit partitions`: lists the periods in which shards ran in an isolated office.

use anyhow::Result;
use clap::Args;
use hansard_client::v1::{Cut, ListCutsRequest};

use super::show::{Printer, time};
use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;
use crate::output::render;
use crate::pages;

#[derive(Debug, Args)]
pub(crate) struct PartitionsArgs {
    /// The number of a case in which you have a scope. Required for auditors, but not for records officers.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) case: Option<String>,
}

pub(super) async fn list(options: &ConnectArgs, args: PartitionsArgs) -> Result<()> {
    let client = options.connect().await?;
    let case = args.case.unwrap_or_default();
    let partitions = pages::all(async |page_size, token| {
        let page =
            client.cuts(&ListCutsRequest { page_size, page_token: token.to_owned(), case: case.clone() }).await?;
        render::note_incomplete(page.incomplete);
        Ok((page.cuts, page.next_page_token))
    })
    .await?;
    let row = |partition: &Cut, _: &NameCache| {
        let reconnected = if partition.back.is_some() { time(partition.back.as_ref()) } else { "not yet".to_owned() };
        let reconnected = if partition.failover { format!("never (failover at {reconnected})") } else { reconnected };
        let entries = format!("{}-{}", partition.alone_index, partition.back_index);
        vec![
            partition.shard_name.clone(),
            time(partition.since.as_ref()),
            reconnected,
            entries,
            partition.reason.clone(),
        ]
    };
    Printer::new(&client, options)
        .list(partitions, &["shard", "isolated", "reconnected", "entries", "reason"], |_| Vec::new(), row)
        .await
}
