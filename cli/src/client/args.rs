//! The tree of client commands, and the arguments of those about messages, people and the cluster.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};

use super::files::FileArgs;
use super::forecast::ForecastArgs;
use super::offices::OfficeCommand;
use super::operator::OperatorArgs;
use super::people::PeopleCommand;
use super::policy::{ContactArgs, PolicyArgs};
use super::room_args::RoomArgs;
use super::schedule::LaterArgs;
use crate::connect::{ConnectArgs, RepeatArgs};

/// The commands that talk to a router.
#[derive(Debug, Subcommand)]
pub(crate) enum ClientCommand {
    /// Create rooms, and govern who is in them.
    Room(RoomArgs),
    /// Open the direct room of you and somebody else, or a group talk with two to six others.
    ///
    /// Other commands take the people for the room: bob for a direct room, bob,carol for a group talk.
    Dm(DmArgs),
    /// Say something in a room; prints the room, seq and time once it is committed.
    Send(SendArgs),
    /// Show your messages that are to be sent later or were refused then, or take one back.
    Scheduled(super::schedule::ScheduledArgs),
    /// Send a copy of a message to another room, with its author and a link to it.
    Forward(super::quote::ForwardArgs),
    /// Say something below a quote of a message, in the same room.
    Quote(super::quote::QuoteArgs),
    /// Confirm that you have read a message that asks for it. It can't be taken back.
    Confirm(super::confirmations::ConfirmArgs),
    /// Show the messages that you have yet to confirm; ask others to confirm one, and see who has.
    Confirmations(super::confirmations::ConfirmationsArgs),
    /// List and store files that came with messages.
    File(FileArgs),
    /// Show what happens in a room, from its first entry on.
    Tail(TailArgs),
    /// Show a room's newest history, or a part of it.
    ///
    /// Messages are shown as they read now, in local time. With --output json: from the first entry on, each as it was written.
    History(HistoryArgs),
    /// Put a new text in the place of one of your messages.
    Edit(EditArgs),
    /// Hide a message.
    Redact(RedactArgs),
    /// React to a message with an emoji or a word, or take that reaction away.
    React(ReactArgs),
    /// Show who reacts to a message, and with what.
    Reactions(ReactionsArgs),
    /// Mark a room as read up to a seq.
    Read(ReadArgs),
    /// Mark a room as unread from a message on, for yourself alone, or clear that mark.
    MarkUnread(MarkUnreadArgs),
    /// Show how many messages you have not read.
    Unread(UnreadArgs),
    /// Say something in reply to a message: it stands in the room, and in the message's thread.
    Reply(ReplyArgs),
    /// Show a thread: the message that began it, and the replies.
    Thread(ThreadArgs),
    /// Pin a message to its room, or take the pin away.
    Pin(PinArgs),
    /// Show a room's pinned messages.
    Pins(PinsArgs),
    /// Show what was said to you over all rooms, newest first.
    Mentions(MentionsArgs),
    /// Show mentions, and replies in threads that you follow, newest first.
    Inbox(MentionsArgs),
    /// List the threads that you follow, the one with the newest reply first; follow one, or stop that.
    Threads(super::followed::ThreadsArgs),
    /// Start or join a meeting at the company's provider. What is said there is not on the record.
    Call(super::calls::CallArgs),
    /// Keep a message for later, for yourself alone, or take it off that list.
    Save(super::saved::SaveArgs),
    /// Show your saved messages, the last one first.
    Saved(ConnectArgs),
    /// Find what was said in your rooms, newest first.
    ///
    /// Every word must be there, whatever its case and accents. Also: '"in quotes"' for words one after the other, deploy* for words that
    /// begin so, from:ann, in:ops, after:2026-03-01 (from that day on), before:2026-04, on:2026-03-17, has:mentions (of you).
    Search(SearchArgs),
    /// List, find, invite and lock out people.
    People(PeopleArgs),
    /// Show your colleagues, with what they do, their office and their local time.
    Directory(super::directory::DirectoryArgs),
    /// Set or remove your picture.
    Face(super::pictures::FaceArgs),
    /// Make and change groups of people, to mention them.
    Group(super::groups::GroupArgs),
    /// Add and remove emoji of your own.
    Emoji(super::pictures::EmojiArgs),
    /// See, check and change the rule book: who may talk to whom.
    Policy(PolicyArgs),
    /// Ask for contacts, and approve them, where the rule book wants that.
    Contact(ContactArgs),
    /// Say who operates the cluster, by two people; stop accounts that do harm.
    Operator(OperatorArgs),
    /// See and change the cluster.
    Cluster(ClusterArgs),
}

/// Whom a message mentions, and whether it is meant so.
#[derive(Debug, Args)]
pub(crate) struct MentionArgs {
    /// Mention somebody: an id, or the subject of the person's tokens. May be given again.
    #[arg(long, value_name = "PERSON")]
    pub(crate) mention: Vec<String>,
    /// Mention everybody in the room.
    #[arg(long)]
    pub(crate) mention_all: bool,
    /// Mention those in the room who are members of a group: its id, or a name of `hansard group list`. May be given again.
    #[arg(long, value_name = "GROUP")]
    pub(crate) mention_group: Vec<String>,
    /// It is meant so, though a content rule of the company has asked.
    #[arg(long)]
    pub(crate) confirmed: bool,
}

/// `reply ROOM SEQ TEXT`
#[derive(Debug, Args)]
pub(crate) struct ReplyArgs {
    #[command(flatten)]
    pub(crate) later: LaterArgs,
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(flatten)]
    pub(crate) mentions: MentionArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
    /// What to say.
    #[arg(allow_hyphen_values = true)]
    pub(crate) text: String,
}

/// `thread ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct ThreadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The seq of the message that began the thread.
    pub(crate) seq: u64,
    /// How many messages, the newest ones.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
}

/// `pin ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct PinArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
    /// Take the pin away.
    #[arg(long)]
    pub(crate) remove: bool,
}

/// `pins ROOM`
#[derive(Debug, Args)]
pub(crate) struct PinsArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
}

/// `mentions` and `inbox`
#[derive(Debug, Args)]
pub(crate) struct MentionsArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// How many, the newest ones.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
}

/// `search WORDS...`
#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// What to look for.
    #[arg(required = true, value_name = "WORDS")]
    pub(crate) words: Vec<String>,
    /// What fits best first, instead of the newest.
    #[arg(long)]
    pub(crate) best: bool,
    /// At most how many messages.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) limit: u32,
}

/// `dm PERSON...`
#[derive(Debug, Args)]
pub(crate) struct DmArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    /// The others: each an id, or the subject of the person's tokens.
    #[arg(required = true, value_name = "PERSON")]
    pub(crate) people: Vec<String>,
}

/// `send ROOM TEXT`
#[derive(Debug, Args)]
pub(crate) struct SendArgs {
    #[command(flatten)]
    pub(crate) later: LaterArgs,
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(flatten)]
    pub(crate) mentions: MentionArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// Send a file with it. May be given again, up to ten times.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["at", "morning_of"])]
    pub(crate) file: Vec<PathBuf>,
    /// What to say; `-` sends each line of standard input. Nothing is needed where a file is sent.
    #[arg(allow_hyphen_values = true, required_unless_present = "file")]
    pub(crate) text: Option<String>,
}

/// `tail ROOM`
#[derive(Debug, Args)]
pub(crate) struct TailArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// Where to start: `now`, or a seq; the first entry if not said.
    #[arg(long, value_parser = parse_from, default_value = "1", value_name = "now|SEQ")]
    pub(crate) from: TailFrom,
    /// Stop after so many events.
    #[arg(long)]
    pub(crate) count: Option<u64>,
}

/// Where a tail starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TailFrom {
    /// With what happens from now on.
    Now,
    /// At this seq.
    Seq(u64),
}

fn parse_from(text: &str) -> Result<TailFrom, String> {
    match text {
        "now" => Ok(TailFrom::Now),
        number => number.parse().map(TailFrom::Seq).map_err(|_| "write `now` or a seq such as 17".to_owned()),
    }
}

/// `history ROOM`
#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The oldest events above this seq.
    #[arg(long, conflicts_with = "before")]
    pub(crate) after: Option<u64>,
    /// The newest events below this seq.
    #[arg(long)]
    pub(crate) before: Option<u64>,
    /// How many events.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
    /// Seconds, such as 0.5, at most 60: a view of this age will do, which a node at the router's site may have. How old it is, is
    /// told on stderr.
    #[arg(long, value_name = "SECONDS", value_parser = parse_age)]
    pub(crate) max_staleness: Option<Duration>,
    /// If the room's home can't be reached, take it as it stood when it last could; as of when is told on stderr. Tables
    /// do so by themselves.
    #[arg(long, conflicts_with = "max_staleness")]
    pub(crate) as_of: bool,
}

fn parse_age(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().filter(|seconds| (0.001..=60.0).contains(seconds));
    seconds.map(Duration::from_secs_f64).ok_or_else(|| "write seconds from 0.001 to 60".to_owned())
}

/// `edit ROOM SEQ TEXT`
#[derive(Debug, Args)]
pub(crate) struct EditArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(flatten)]
    pub(crate) mentions: MentionArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
    /// The new text.
    #[arg(allow_hyphen_values = true)]
    pub(crate) text: String,
}

/// `redact ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct RedactArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
    /// Why, for the record.
    #[arg(long, default_value = "")]
    pub(crate) reason: String,
}

/// `react ROOM SEQ REACTION`
#[derive(Debug, Args)]
pub(crate) struct ReactArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
    /// An emoji or a word, 1 to 40 bytes.
    pub(crate) reaction: String,
    /// Take the reaction away.
    #[arg(long)]
    pub(crate) remove: bool,
}

/// `reactions ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct ReactionsArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
}

/// `mark-unread ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct MarkUnreadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// The first message that is to count as unread.
    #[arg(required_unless_present = "clear", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) seq: Option<u64>,
    /// Clear the mark.
    #[arg(long, conflicts_with = "seq")]
    pub(crate) clear: bool,
}

/// `read ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct ReadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    /// The room: its id, or its name if only one of your rooms has it.
    pub(crate) room: String,
    /// All up to here is read.
    pub(crate) seq: u64,
}

/// `unread [ROOM...]`
#[derive(Debug, Args)]
pub(crate) struct UnreadArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    /// Which rooms; all of yours if not said.
    pub(crate) rooms: Vec<String>,
}

/// `people`
#[derive(Debug, Args)]
pub(crate) struct PeopleArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(subcommand)]
    pub(crate) command: Option<PeopleCommand>,
}

/// `cluster …`
#[derive(Debug, Args)]
pub(crate) struct ClusterArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(subcommand)]
    pub(crate) command: ClusterCommand,
}

/// What to do with the cluster. A NODE is an id or a name; a SHARD is an id, an ordinal, or `meta`.
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Show nodes, shards, and who leads what.
    Status,
    /// Tell what a year takes on the disks, by person, room and shard, from what was measured; and what all that is stored takes and costs over some years.
    Forecast(ForecastArgs),
    /// Give a standby node its share of the shards.
    Join {
        /// The node's id or name.
        node: String,
    },
    /// Move every replica off a node, then remove it for good.
    Decommission {
        /// The node's id or name.
        node: String,
    },
    /// Hand a shard's leadership to another voter, which keeps it until `cluster rebalance`.
    Transfer {
        /// The shard's id or name.
        shard: String,
        /// Who should lead: a node's id or name.
        to: String,
    },
    /// Move a shard's replica from one node to another, where it stays until `cluster rebalance`.
    Move {
        /// The shard's id or name.
        shard: String,
        /// The node to retire, by id or name.
        from: String,
        /// The node to take its place, by id or name.
        to: String,
    },
    /// Let the cluster place a shard by itself again, after `cluster transfer` and `cluster move`.
    Rebalance {
        /// The shard's id or name; all that an operator has placed, if none is named.
        shard: Option<String>,
    },
    /// Show the offices: their shards, their leases, and whether their shards have come home.
    Offices,
    /// Set an office.
    #[command(subcommand)]
    Office(OfficeCommand),
    /// Ask for the shards of an office that is lost to go on from their copies outside; another operator says yes. Its
    /// nodes never come back, and what only they had is given up.
    Rescue(super::rescue::RescueArgs),
    /// Raise the feature level to the newest that all nodes can serve: earlier releases cannot be started on this data
    /// again.
    Upgrade,
}
