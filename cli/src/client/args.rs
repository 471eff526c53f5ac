//! The arguments of the commands for messages, users and the cluster.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};

use super::forecast::ForecastArgs;
use super::offices::OfficeCommand;
use super::people::PeopleCommand;
use super::schedule::SendAtArgs;
use crate::connect::{ConnectArgs, RetryArgs};

/// The mentions in a message, and the flag that overrides a content rule's warning.
#[derive(Debug, Args)]
pub(crate) struct MentionArgs {
    /// Mention a user, by id or token subject. Can be repeated.
    #[arg(long, value_name = "PERSON")]
    pub(crate) mention: Vec<String>,
    /// Mention all members of the room.
    #[arg(long)]
    pub(crate) mention_all: bool,
    /// Mention the room members who are in this group (an id, or a name from `hansard group list`). Can be repeated.
    #[arg(long, value_name = "GROUP")]
    pub(crate) mention_group: Vec<String>,
    /// Proceed despite a content rule's warning.
    #[arg(long)]
    pub(crate) confirmed: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReplyArgs {
    #[command(flatten)]
    pub(crate) later: SendAtArgs,
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(flatten)]
    pub(crate) mentions: MentionArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// Show the reply in the room as well as in its thread.
    #[arg(long)]
    pub(crate) also_in_room: bool,
    /// The message text.
    #[arg(allow_hyphen_values = true)]
    pub(crate) text: String,
}

#[derive(Debug, Args)]
pub(crate) struct ThreadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The sequence number of the thread's first message.
    pub(crate) seq: u64,
    /// Maximum number of messages, counted from the newest.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct PinArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// Unpin the message.
    #[arg(long)]
    pub(crate) remove: bool,
}

#[derive(Debug, Args)]
pub(crate) struct PinsArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
}

/// The arguments of `mentions` and `inbox`.
#[derive(Debug, Args)]
pub(crate) struct MentionsArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// Maximum number of results, counted from the newest.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The search query.
    #[arg(required = true, value_name = "WORDS")]
    pub(crate) words: Vec<String>,
    /// Sort by relevance instead of newest first.
    #[arg(long)]
    pub(crate) best: bool,
    /// Maximum number of results.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct SendArgs {
    #[command(flatten)]
    pub(crate) later: SendAtArgs,
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(flatten)]
    pub(crate) mentions: MentionArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// Attach a file. Can be repeated, for up to ten files.
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Vec<PathBuf>,
    /// The message text, or `-` to send each line of standard input as a message. Optional with --file.
    #[arg(allow_hyphen_values = true, required_unless_present = "file")]
    pub(crate) text: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct TailArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The sequence number to start from, or `now` for new events only.
    #[arg(long, value_parser = parse_from, default_value = "1", value_name = "now|SEQ")]
    pub(crate) from: TailFrom,
    /// Exit after this many events.
    #[arg(long)]
    pub(crate) count: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TailFrom {
    Now,
    Seq(u64),
}

fn parse_from(text: &str) -> Result<TailFrom, String> {
    match text {
        "now" => Ok(TailFrom::Now),
        number => {
            number.parse().map(TailFrom::Seq).map_err(|_| "expected `now` or a sequence number such as 17".to_owned())
        }
    }
}

#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// Show the events that follow this sequence number.
    #[arg(long, conflicts_with = "before")]
    pub(crate) after: Option<u64>,
    /// Show the events that precede this sequence number.
    #[arg(long)]
    pub(crate) before: Option<u64>,
    /// Maximum number of events.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
    /// Accept data up to this many seconds old (0.001 to 60), so that a node at the router's site can answer. The
    /// data's age is printed to stderr.
    #[arg(long, value_name = "SECONDS", value_parser = parse_age)]
    pub(crate) max_staleness: Option<Duration>,
    /// If the room's home office is unreachable, show the last known state and print its time to stderr. Table output
    /// does this by default.
    #[arg(long, conflicts_with = "max_staleness")]
    pub(crate) as_of: bool,
}

fn parse_age(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().filter(|seconds| (0.001..=60.0).contains(seconds));
    seconds.map(Duration::from_secs_f64).ok_or_else(|| "expected a number of seconds from 0.001 to 60".to_owned())
}

#[derive(Debug, Args)]
pub(crate) struct EditArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(flatten)]
    pub(crate) mentions: MentionArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// The new text.
    #[arg(allow_hyphen_values = true)]
    pub(crate) text: String,
}

#[derive(Debug, Args)]
pub(crate) struct RedactArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// The reason, recorded in the audit log.
    #[arg(long, default_value = "")]
    pub(crate) reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct ReactArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// An emoji or a word, 1 to 40 bytes.
    pub(crate) reaction: String,
    /// Remove the reaction.
    #[arg(long)]
    pub(crate) remove: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReactionsArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
}

#[derive(Debug, Args)]
pub(crate) struct MarkUnreadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The sequence number of the first message to mark as unread.
    #[arg(required_unless_present = "clear", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) seq: Option<u64>,
    /// Clear the mark.
    #[arg(long, conflicts_with = "seq")]
    pub(crate) clear: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    pub(crate) room: String,
    /// The sequence number of the last message to mark as read.
    pub(crate) seq: u64,
}

#[derive(Debug, Args)]
pub(crate) struct UnreadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The rooms to show [default: all your rooms].
    pub(crate) rooms: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct PeopleArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(subcommand)]
    pub(crate) command: Option<PeopleCommand>,
}

#[derive(Debug, Args)]
pub(crate) struct ClusterArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(flatten)]
    pub(crate) preview: super::layout::PreviewArgs,
    #[command(subcommand)]
    pub(crate) command: ClusterCommand,
}

/// The subcommands of `hansard cluster`.
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Show the nodes, the shards and their leaders.
    Status,
    /// Forecast storage use and cost from the measured growth.
    Forecast(ForecastArgs),
    /// Activate a standby node, so that it receives its share of the replicas, or cancel a decommission.
    Join {
        /// The node's id or name.
        node: String,
    },
    /// Move all replicas off nodes, then permanently remove them from the cluster.
    ///
    /// `cluster join` cancels the removal while the node is still decommissioning.
    ///
    /// WARNING: once it is decommissioned, the node can never start again with its current data directory.
    Decommission(super::decommission::DecommissionArgs),
    /// Replace a node with a standby node, and wait until the replicas have moved.
    ///
    /// Waits for a standby node with the same name, activates it, and decommissions the old node. You can interrupt and
    /// repeat the command at any time.
    ///
    /// WARNING: once it is decommissioned, the old node can never start again with its current data directory.
    Replace(super::replace::ReplaceArgs),
    /// Transfer a shard's leadership to another voter, and pin it there until `cluster rebalance`.
    Transfer {
        /// The shard's id or name.
        shard: String,
        /// The new leader's node id or name.
        to: String,
    },
    /// Move a shard's replica to another node, and pin it there until `cluster rebalance`.
    Move {
        /// The shard's id or name.
        shard: String,
        /// The source node's id or name.
        from: String,
        /// The destination node's id or name.
        to: String,
    },
    /// Resume automatic placement of shards pinned by `cluster transfer` or `cluster move`.
    Rebalance {
        /// The shard's id or name [default: all pinned shards].
        shard: Option<String>,
    },
    /// Add shards, or change their home, their sites or their share of new rooms and users.
    #[command(subcommand)]
    Shards(super::shards::ShardsCommand),
    /// List the offices, their settings, and how many of their shards have finished moving there.
    Offices,
    /// Configure or remove an office.
    #[command(subcommand)]
    Office(OfficeCommand),
    /// Fail over a destroyed office's shards to their off-site replicas. Can lose data.
    ///
    /// WARNING: the office's nodes can never rejoin. Messages, deletions, member removals and revocations that were
    /// stored only there are lost. If a disk survives, `hansard recover-office` can recover them.
    ///
    /// Requires approval by a second operator. The failover then waits for the office's lease to expire, unless you
    /// pass --gone. Do not use this for a network partition: an isolated office recovers by itself when it reconnects.
    #[command(name = "failover", alias = "rescue")]
    Rescue(super::failover::FailoverArgs),
    /// Restart a shard that has permanently lost its quorum: from its best surviving replica, or else empty.
    ///
    /// WARNING: the shard's lost nodes can never rejoin. Changes that only they stored are lost. If no replica
    /// survives, that includes all the shard's rooms and its audit log.
    ///
    /// First decommission the lost nodes, or fail over their office. Requires approval by a second operator, and
    /// feature level 5.
    DeclareLost(super::failover::DeclareLostArgs),
    /// Raise the feature level to the highest that all nodes support.
    ///
    /// WARNING: you lose the ability to roll back. Earlier releases can no longer start on this data.
    Upgrade {
        /// Do not wait for routers and workers of earlier releases. Those workers stop, including backup jobs and
        /// witnesses.
        #[arg(long)]
        force: bool,
    },
}
