//! The arguments of the `hansard audit` commands that go through a router.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use hansard_client::v1::Look;
use hansard_export::production;
use prost_types::Timestamp;

use crate::parse::duration;
use crate::parse::format::FormatName;
use crate::parse::timestamp::time;

#[derive(Debug, Subcommand)]
pub(crate) enum Officer {
    /// Make a user a records officer. Requires approval by a second operator.
    Add {
        /// The user: an id, a user name or a token subject.
        person: String,
    },
    /// Remove a user's records officer role. Requires approval by a second operator.
    Remove {
        /// The user: an id, a user name or a token subject.
        person: String,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum Case {
    /// Open a case, or change its title.
    Open {
        /// Your company's case number, at most 40 bytes.
        number: String,
        /// The case title.
        title: String,
    },
    /// Close a case, which ends all auditor access for it.
    Close {
        /// The case number.
        number: String,
        /// A new title [default: the current title].
        title: Option<String>,
    },
    /// List cases. Auditors see only their own cases.
    List,
}

/// Selects messages. The filters intersect: users and rooms together select what those users could see in those rooms.
#[derive(Debug, Args)]
pub(crate) struct ExtentArgs {
    /// Limit to the messages that this user could see. Can be repeated.
    #[arg(long, value_name = "PERSON")]
    pub(crate) person: Vec<String>,
    /// Limit to the room with this id. Can be repeated.
    #[arg(long, value_name = "ROOM")]
    pub(crate) room: Vec<String>,
    /// Limit to messages sent at or after this time, such as 2026-03-01 or "2026-03-01 12:30".
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) from: Option<Timestamp>,
    /// Limit to messages sent before this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) until: Option<Timestamp>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Scope {
    /// Request a scope (read access) for an auditor. It takes effect after approval.
    ///
    /// Another records officer or operator must approve the request with `hansard audit confirm`. The auditor cannot
    /// approve it.
    Give {
        /// The user who receives the scope.
        auditor: String,
        /// The case number.
        #[arg(long)]
        case: String,
        #[command(flatten)]
        extent: ExtentArgs,
        /// Limit to the messages that members of the group with this id could see. Can be repeated.
        #[arg(long, value_name = "GROUP")]
        group: Vec<String>,
        /// How long the scope is valid, such as 30d.
        #[arg(long, default_value = "30d", value_parser = duration::parse, value_name = "DURATION")]
        life: Duration,
        /// Also allow the export of direct messages and group DMs.
        #[arg(long)]
        exports_direct: bool,
        /// Grant access to the review queue only.
        #[arg(long, conflicts_with = "exports_direct")]
        reviews_alone: bool,
        /// Allow only anonymous statistics (`hansard worker figures`), for groups of at least ten users. Grants no
        /// access to messages.
        #[arg(long, requires = "from", conflicts_with_all = ["exports_direct", "reviews_alone", "person", "room", "group"])]
        figures_alone: bool,
    },
    /// Revoke a scope immediately.
    End {
        /// The id, as shown by the `list` subcommand.
        id: String,
    },
    /// List scopes. Auditors see only their own scopes.
    List {
        /// Filter by case number.
        #[arg(long, default_value = "")]
        case: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ApprovalArgs {
    /// The number of the approval request, as shown by `hansard operator acts`.
    #[arg(value_name = "REQUEST")]
    pub(crate) act: String,
}

/// The case and reason for an audited access. Both are recorded in the audit log before any content is shown.
#[derive(Debug, Args)]
pub(crate) struct AuditedAccessArgs {
    /// The case number.
    #[arg(long, default_value = "")]
    case: String,
    /// The reason for this access, recorded in the audit log.
    #[arg(long, default_value = "")]
    reason: String,
}

impl AuditedAccessArgs {
    pub(crate) fn to_proto(&self) -> Option<Look> {
        Some(Look { case: self.case.clone(), reason: self.reason.clone() })
    }
}

#[derive(Debug, Args)]
pub(crate) struct RoomsArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ReadArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
    /// The room's id.
    pub(crate) room: String,
    /// Show the conversation as it was at this time, such as "2026-03-01 12:30".
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) at: Option<Timestamp>,
    /// Show messages as originally written, including those that were later edited or deleted.
    #[arg(long)]
    pub(crate) as_written: bool,
    /// Also list the room's members at that time.
    #[arg(long)]
    pub(crate) people: bool,
    /// Show the entries that follow this sequence number.
    #[arg(long, conflicts_with = "before")]
    pub(crate) after: Option<u64>,
    /// Show the entries that precede this sequence number.
    #[arg(long)]
    pub(crate) before: Option<u64>,
    /// Maximum number of entries.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(i32).range(1..=1_000))]
    pub(crate) limit: i32,
}

/// The arguments of `audit versions` and `audit confirmations`.
#[derive(Debug, Args)]
pub(crate) struct MessageArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
    /// The room's id.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
}

#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
    /// The query, in the syntax of `hansard search`: words, "an exact phrase", from:ann, in:ROOM_ID.
    #[arg(required_unless_present_any = ["person", "room", "from", "until"])]
    pub(crate) words: Vec<String>,
    /// Limit to messages sent by this user. Can be repeated.
    #[arg(long, value_name = "PERSON")]
    pub(crate) person: Vec<String>,
    /// Limit to the room with this id. Can be repeated.
    #[arg(long, value_name = "ROOM")]
    pub(crate) room: Vec<String>,
    /// Limit to messages sent at or after this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) from: Option<Timestamp>,
    /// Limit to messages sent before this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) until: Option<Timestamp>,
    /// Sort by relevance instead of newest first.
    #[arg(long)]
    pub(crate) best: bool,
    /// Maximum number of results.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Collection {
    /// Create a collection, or update its description.
    Make {
        /// The collection's name, unique within the case.
        name: String,
        /// The case number.
        #[arg(long)]
        case: String,
        /// A description of the collection.
        #[arg(long, default_value = "")]
        note: String,
    },
    /// List collections.
    List {
        /// Filter by case number.
        #[arg(long, default_value = "")]
        case: String,
    },
    /// Add messages to a collection, or update their note and tags.
    Add {
        #[command(flatten)]
        messages: MessagesArgs,
        /// A note to attach to the messages.
        #[arg(long, default_value = "")]
        note: String,
        /// A tag to attach to the messages. Can be repeated.
        #[arg(long, value_name = "TAG")]
        tag: Vec<String>,
    },
    /// Remove messages from a collection.
    Remove(MessagesArgs),
    /// List the messages in a collection.
    Show {
        #[command(flatten)]
        look: AuditedAccessArgs,
        /// The collection's name.
        name: String,
    },
}

/// The messages to add to a collection or remove from it.
#[derive(Debug, Args)]
pub(crate) struct MessagesArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
    /// The collection's name.
    pub(crate) name: String,
    /// The room's id.
    pub(crate) room: String,
    /// The messages' sequence numbers, at most 100.
    #[arg(required = true)]
    pub(crate) seqs: Vec<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
    /// The collection's name.
    #[arg(long, value_name = "NAME")]
    pub(crate) collection: String,
    /// The output directory. Use a separate one for each export.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// Comma-separated formats to write in addition to JSON Lines. Each gets its own subdirectory.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "jsonl")]
    pub(crate) format: Vec<FormatName>,
    /// Also export attached files. The eml and rsmf formats then embed them.
    #[arg(long)]
    pub(crate) files: bool,
    /// Give each exported item a production (Bates) number with this prefix, such as ACME for ACME000001.
    #[arg(long, value_name = "PREFIX", value_parser = production::prefix)]
    pub(crate) numbers: Option<String>,
    /// The first production number. Use it to continue the numbering of an earlier export.
    #[arg(long, value_name = "NUMBER", default_value_t = 1, requires = "numbers")]
    pub(crate) first_number: u64,
    /// Omit the auditors' notes and tags.
    #[arg(long)]
    pub(crate) without_notes: bool,
    /// Mask the passages and files listed in this CSV file (columns: room, seq, passage, file, ground). The export
    /// shows the legal ground in their place, and omits notes and tags.
    #[arg(long = "mask", alias = "blacken", value_name = "FILE")]
    pub(crate) blacken: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct ProofArgs {
    #[command(flatten)]
    pub(crate) look: AuditedAccessArgs,
    /// The room's id.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// The output file [default: ROOM-SEQ.tlog-proof].
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct LogArgs {
    /// Filter by case number.
    #[arg(long, default_value = "")]
    pub(crate) case: String,
    /// Filter by the user who acted.
    #[arg(long, default_value = "")]
    pub(crate) person: String,
    /// Filter by kind of event, such as auditor_read.
    #[arg(long, default_value = "")]
    pub(crate) kind: String,
    /// Maximum number of results, counted from the newest.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Hold {
    /// Place a legal hold. It is in effect in all rooms when the command returns.
    Place {
        /// The case number.
        #[arg(long)]
        case: String,
        /// The reason for the legal hold.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        extent: ExtentArgs,
        /// Limit to the messages that members of the group with this id could see, including members who later join or
        /// leave. Can be repeated.
        #[arg(long, value_name = "GROUP")]
        group: Vec<String>,
        /// Limit to messages that contain this word in any version. Can be repeated.
        #[arg(long, value_name = "WORD")]
        word: Vec<String>,
    },
    /// Lift a legal hold. Requires approval by a second records officer or operator.
    ///
    /// WARNING: messages that are past their retention period and under no other hold are then erased permanently.
    Lift {
        /// The id, as shown by the `list` subcommand.
        id: String,
    },
    /// List legal holds.
    List {
        /// Include lifted holds.
        #[arg(long)]
        lifted: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct EraseArgs {
    /// The room's id.
    pub(crate) room: String,
    /// The messages' sequence numbers, at most 100.
    #[arg(required_unless_present = "person", conflicts_with = "person")]
    pub(crate) seqs: Vec<u64>,
    /// Erase all of this user's messages in the room.
    #[arg(long, value_name = "PERSON")]
    pub(crate) person: Option<String>,
    /// The legal ground for the erasure. The room's members can see it.
    #[arg(long)]
    pub(crate) ground: String,
    /// The case number, if any.
    #[arg(long, default_value = "")]
    pub(crate) case: String,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Notice {
    /// Publish a recording notice. Users are refused access until they accept it.
    Publish {
        /// The text of the notice.
        text: String,
        /// The URL of the web client, where users accept the notice.
        #[arg(long, value_name = "URL")]
        address: String,
        /// Exempt the existing tokens of bots and other programs until this time.
        #[arg(long, value_name = "TIME", value_parser = time)]
        programs_until: Option<Timestamp>,
    },
    /// Show the notice, and whether you have accepted it.
    Show,
    /// Accept the notice, for yourself and your bots.
    Accept,
    /// List which users have accepted which version of the notice.
    Accepted,
}
