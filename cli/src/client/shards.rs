//! `hansard cluster shards`: adds shards, and changes their homes, sites and weights.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::{ArgGroup, Args, Subcommand};
use hansard_client::v1::{
    self, FormingShard, GetClusterStatusResponse, NodeState, ShardChange, preview_layout_request::Change, shard_change,
};
use hansard_client::{Client, ClientError};
use hansard_domain::Refusal;
use hansard_domain::limits::REPLICAS;
use serde_json::{Map, Value};

use crate::exit::Failure;
use crate::output::render;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The subcommands of `hansard cluster shards`.
#[derive(Debug, Subcommand)]
pub(crate) enum ShardsCommand {
    /// Add empty shards for new rooms and users, and wait until they are open.
    ///
    /// Existing rooms and users stay in their shards. If you interrupt the command, the shards still open.
    ///
    /// WARNING: open shards cannot be removed, and routers and workers of releases up to 0.3 can no longer use the
    /// cluster.
    Add(AddArgs),
    /// Cancel the addition of all shards that are not open yet.
    Cancel,
    /// Change a shard's home office, or the sites to which it is confined.
    ///
    /// Requires approval by a second operator. The shard's rooms move with it.
    Set(SetArgs),
    /// Set a shard's share of new rooms and users.
    Weight {
        /// The shard's id or name.
        shard: String,
        /// The weight, from 0 to 10000. Shards start with 100. With 0, the shard receives no new rooms or users.
        weight: u32,
    },
}

/// The shards to add.
#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    /// The number of shards to add.
    count: u32,
    /// The shards' home office [default: spread over all sites].
    #[arg(long, value_name = "SITE")]
    office: Option<String>,
    /// Store the shards' content only at these sites, separated by commas.
    #[arg(long, value_name = "SITES", value_delimiter = ',')]
    confined: Vec<String>,
    /// Return as soon as the request is recorded.
    #[arg(long)]
    no_wait: bool,
}

/// One change to a shard.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true))]
pub(crate) struct SetArgs {
    /// The shard's number.
    shard: String,
    /// Make this office the shard's home.
    #[arg(long, value_name = "SITE", group = "change")]
    office: Option<String>,
    /// Remove the shard's home, and spread its voters over the sites.
    #[arg(long, group = "change")]
    spread: bool,
    /// Allow a confined shard at this site too.
    #[arg(long, value_name = "SITE", group = "change")]
    add_site: Option<String>,
    /// Forbid this site of a confined shard. First move the shard's voters away, or decommission their nodes.
    #[arg(long, value_name = "SITE", group = "change")]
    remove_site: Option<String>,
    /// Allow a confined shard at all sites. WARNING: it cannot be confined again.
    #[arg(long, group = "change")]
    unconfine: bool,
}

impl SetArgs {
    pub(super) fn change(&self) -> ShardChange {
        use shard_change::Change::{AddSite, Home, RemoveSite, Spread, Unconfine};
        let options = [
            self.office.clone().map(Home),
            self.spread.then_some(Spread(true)),
            self.add_site.clone().map(AddSite),
            self.remove_site.clone().map(RemoveSite),
            self.unconfine.then_some(Unconfine(true)),
        ];
        ShardChange { shard: self.shard.clone(), change: options.into_iter().flatten().next() }
    }
}

pub(super) fn describe_request(ShardChange { shard, change }: &ShardChange) -> String {
    match change {
        Some(shard_change::Change::Home(site)) => format!("make {site} the home office of shard {shard}"),
        Some(shard_change::Change::Spread(_)) => format!("remove the home office of shard {shard}"),
        Some(shard_change::Change::AddSite(site)) => format!("allow confined shard {shard} at {site} too"),
        Some(shard_change::Change::RemoveSite(site)) => format!("stop storing confined shard {shard} at {site}"),
        Some(shard_change::Change::Unconfine(_)) => format!("permanently allow confined shard {shard} at ALL sites"),
        None => format!("change shard {shard}"),
    }
}

pub(super) fn layout_change(command: &ShardsCommand) -> Change {
    let request_id = String::new();
    match command {
        ShardsCommand::Add(args) => {
            let (office, confined) = (args.office.clone().unwrap_or_default(), args.confined.clone());
            Change::AddShards(v1::AddShardsRequest { request_id, count: args.count, office, confined })
        }
        ShardsCommand::Cancel => Change::CancelShards(v1::CancelShardsRequest { request_id }),
        ShardsCommand::Set(args) => Change::SetShard(v1::SetShardRequest { request_id, change: Some(args.change()) }),
        ShardsCommand::Weight { shard, weight } => Change::SetShardWeight(v1::SetShardWeightRequest {
            request_id,
            shard: shard.clone(),
            weight: Some(*weight),
        }),
    }
}

/// Adds shards, and returns the result as text and as JSON.
pub(super) async fn add(client: &Client, args: &AddArgs) -> anyhow::Result<(String, Map<String, Value>)> {
    let before = client.cluster_status().await?;
    let added = client.add_shards(args.count, args.office.as_deref().unwrap_or_default(), &args.confined).await;
    let too_few = Refusal::TooFewNodesAtSites.reason();
    if added.as_ref().is_err_and(|error| error.reason() == Some(too_few)) {
        // The server's message assumes a cluster of at least three nodes.
        let shortage = node_shortage(&before, &args.confined);
        let text = format!("refused ({too_few}): {shortage}: check the site names, or add nodes there");
        return Err(Failure::refused(text).into());
    }
    added?;
    let before = before.shards.len();
    let mut shown = Vec::new();
    let (opened, forming) = loop {
        // Do not fail: the operator would repeat the command, and add the shards twice.
        let status = match client.cluster_status().await {
            Ok(status) if !status.unconfirmed => status,
            Ok(_) | Err(ClientError::Unknown { .. } | ClientError::Unreachable(_)) => {
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            }
            Err(error) => {
                let text = "the shards were added, but their progress is unknown: see `hansard cluster status`";
                return Err(anyhow::Error::new(error).context(text));
            }
        };
        let forming: Vec<_> =
            status.forming.iter().filter(|shard| args.matches(&shard.home, &shard.confined)).collect();
        if forming.is_empty() || args.no_wait {
            let opened = status.shards.iter().skip(before).filter(|shard| args.matches(&shard.home, &shard.confined));
            break (opened.map(|shard| shard.name.clone()).collect::<Vec<_>>(), forming.len());
        }
        let progress = forming_lines(forming);
        if progress != shown {
            progress.iter().for_each(|line| eprintln!("{line}"));
            shown = progress;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    let text = match (forming, opened.is_empty()) {
        (0, true) if !shown.is_empty() => anyhow::bail!("an operator cancelled the addition before a shard opened"),
        (0, true) => "an earlier attempt has already opened the shards".to_owned(),
        (0, false) => format!("opened shards: {}", opened.join(", ")),
        _ => format!("forming shards: {forming}; see `hansard cluster status`"),
    };
    Ok((text, [("shards".to_owned(), opened.into()), ("forming".to_owned(), forming.into())].into_iter().collect()))
}

/// Compares the active nodes at the sites of a confined shard with the number that it needs.
fn node_shortage(status: &GetClusterStatusResponse, confined: &[String]) -> String {
    let mut sites: BTreeMap<&str, usize> = confined.iter().map(|site| (site.as_str(), 0)).collect();
    for node in status.nodes.iter().filter(|node| node.state() == NodeState::Active) {
        *sites.entry(&node.site).or_default() += 1;
    }
    let needed = REPLICAS.min(sites.values().sum());
    let list = |is_named: bool| {
        let sites = sites.iter().filter(|(site, _)| confined.iter().any(|named| named == *site) == is_named);
        sites.map(|(site, count)| format!("{site} has {count}")).collect::<Vec<_>>().join(", ")
    };
    let others = Some(list(false)).filter(|others| !others.is_empty());
    let others = others.map(|others| format!(" (at other sites, {others})")).unwrap_or_default();
    let text = format!("the shards need 1 active node at each site and {needed} in total, but {}{others}", list(true));
    render::printable(&text)
}

impl AddArgs {
    /// Whether a shard is of the requested kind. Another request's shards may wait for a site that is down.
    fn matches(&self, home: &str, confined: &[String]) -> bool {
        let sites = |sites: &[String]| sites.iter().map(|site| site.to_ascii_lowercase()).collect::<BTreeSet<_>>();
        home.eq_ignore_ascii_case(self.office.as_deref().unwrap_or_default())
            && sites(confined) == sites(&self.confined)
    }
}

/// Returns the lines of `cluster status` about forming shards, and about the reasons to add more.
pub(super) fn status_lines(status: &GetClusterStatusResponse) -> Vec<String> {
    let advice = status.shard_advice.iter().map(|advice| format!("MORE SHARDS NEEDED: {}", render::printable(advice)));
    forming_lines(&status.forming).into_iter().chain(advice).collect()
}

/// Describes forming shards, with one line for all that are alike.
fn forming_lines<'a>(shards: impl IntoIterator<Item = &'a FormingShard>) -> Vec<String> {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for FormingShard { home, confined, waits_for, .. } in shards {
        let details = [("home", home.clone()), ("confined to", confined.join(",")), ("blocked:", waits_for.clone())];
        let details = details.iter().filter(|(_, value)| !value.is_empty());
        *counts.entry(details.map(|(label, value)| format!("; {label} {value}")).collect()).or_default() += 1;
    }
    counts.iter().map(|(details, count)| render::printable(&format!("forming shards: {count}{details}"))).collect()
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::Node;

    use super::*;

    #[test]
    fn node_shortage_counts_the_active_nodes_of_each_site() {
        let node = |site: &str, state: NodeState| Node { site: site.into(), state: state.into(), ..Node::default() };
        let mut nodes = Vec::from(["bonn", "boston", "boston", "paris"].map(|site| node(site, NodeState::Active)));
        nodes.push(node("bonn", NodeState::Standby));
        let status = GetClusterStatusResponse { nodes, ..GetClusterStatusResponse::default() };
        assert_eq!(
            node_shortage(&status, &["pariss".into(), "bonn".into()]),
            "the shards need 1 active node at each site and 3 in total, but bonn has 1, pariss has 0 (at other sites, \
             boston has 2, paris has 1)"
        );
    }

    #[test]
    fn status_groups_forming_shards_and_shows_advice() {
        let blocked = FormingShard {
            home: "lyon".into(),
            confined: vec!["lyon".into(), "paris".into()],
            waits_for: "paris is down".into(),
            ..FormingShard::default()
        };
        let status = GetClusterStatusResponse {
            forming: vec![blocked.clone(), FormingShard::default(), blocked],
            shard_advice: vec!["add 2".into()],
            ..GetClusterStatusResponse::default()
        };
        let expected = [
            "forming shards: 1",
            "forming shards: 2; home lyon; confined to lyon,paris; blocked: paris is down",
            "MORE SHARDS NEEDED: add 2",
        ];
        assert_eq!(status_lines(&status), expected);
    }
}
