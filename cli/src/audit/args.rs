//! The arguments of the `hansard audit` commands that go through a router.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use hansard_client::v1::Look;
use hansard_export::production;
use prost_types::Timestamp;

use super::cuts::CutsArgs;
use super::forget::ForgetArgs;
use super::quarantine::{QuarantineArgs, ReleaseArgs};
use super::queue::Queue;
use super::retention::Retention;
use crate::connect::{ConnectArgs, RepeatArgs};
use crate::export::format::FormatName;
use crate::parse::duration;
use crate::parse::timestamp::time;

/// What to do with the record. A PERSON is an id, a user name, or the subject of the person's tokens; rooms are given by id. Times are
/// written 2026-03-01, "2026-03-01 12:30" or as RFC 3339.
#[derive(Debug, Subcommand)]
pub(crate) enum ComplianceCommand {
    /// Say who are the records officers, by two operators.
    Officer(With<OfficerCommand>),
    /// Open, close and list cases.
    Case(With<CaseCommand>),
    /// Say what an auditor may read, for a case and until a day, by two people.
    Scope(With<ScopeCommand>),
    /// Say yes to what another records officer or operator asked for.
    Confirm(With<ActArgs>),
    /// For auditors: find the rooms in which your scopes show something.
    Rooms(With<RoomsArgs>),
    /// For auditors: read a talk as its people saw it, at any moment.
    Read(With<ReadArgs>),
    /// For auditors: show each version of a message, and what hid it.
    Versions(With<MessageArgs>),
    /// For auditors: show who has confirmed a message since when, and which members have not.
    Confirmations(With<MessageArgs>),
    /// For auditors: find in scope what was said, in each version of a message.
    Search(With<SearchArgs>),
    /// For auditors: put messages together in a case, with notes and tags.
    Collection(With<CollectionCommand>),
    /// For auditors: write a collection into a folder, with what proves it to `hansard audit verify`.
    Export(With<ExportArgs>),
    /// For auditors: prove a single message by a file in C2SP's format tlog-proof. Prints the line that it proves.
    Proof(With<ProofArgs>),
    /// For auditors, as reviewers: see what waits for a look, and decide about it.
    Queue(With<QueueCommand>),
    /// Show looks, exports, holds, erasures and all else that was done with the record, newest first.
    Log(With<LogArgs>),
    /// Keep contents from being erased.
    Hold(With<HoldCommand>),
    /// Say how long contents are kept.
    Retention(With<RetentionCommand>),
    /// Erase messages for good, on a legal ground. Their places and hashes stay, so that the record still verifies.
    /// What a hold keeps is named, and stays as it was: then it ends with 3.
    Erase(With<EraseArgs>),
    /// Erase all that somebody has said, in all rooms, on a legal ground. It says what stays, and why, and then ends with 3.
    Forget(With<ForgetArgs>),
    /// List files that nobody can open, since a virus was found in them, or no scanner can look into them.
    Quarantine(With<QuarantineArgs>),
    /// Release a file that no scanner can look into, to those who see its message. Files with a virus stay closed.
    Release(With<ReleaseArgs>),
    /// List when offices went on alone while they were cut off, and which entries of which records that was.
    Cuts(With<CutsArgs>),
    /// Tell people that talks are recorded, and see who has accepted it.
    Notice(With<NoticeCommand>),
}

/// A command with where the cluster is, and who asks.
#[derive(Debug, Args)]
pub(crate) struct With<T: Args> {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(flatten)]
    pub(crate) what: T,
}

macro_rules! commands {
    ($($name:ident has $of:ident;)*) => {
        $(
            /// See its commands.
            #[derive(Debug, Args)]
            pub(crate) struct $name {
                #[command(subcommand)]
                pub(crate) command: $of,
            }
        )*
    };
}

commands! {
    OfficerCommand has Officer;
    CaseCommand has Case;
    ScopeCommand has Scope;
    CollectionCommand has Collection;
    QueueCommand has Queue;
    HoldCommand has Hold;
    RetentionCommand has Retention;
    NoticeCommand has Notice;
}

#[derive(Debug, Subcommand)]
pub(crate) enum Officer {
    /// Ask for somebody to become a records officer.
    Add {
        /// Whom.
        person: String,
    },
    /// Ask for somebody to be a records officer no more.
    Remove {
        /// Whom.
        person: String,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum Case {
    /// Open a case, or give it another title.
    Open {
        /// The company's own number of it, at most 40 bytes.
        number: String,
        /// What it is about.
        title: String,
    },
    /// Close a case: nobody looks for it any more.
    Close {
        /// Its number.
        number: String,
        /// What it was about.
        title: String,
    },
    /// List cases: all, or those that you work on.
    List,
}

/// Which contents. Each part narrows it: with people and rooms it is what these people could see in these rooms.
#[derive(Debug, Args)]
pub(crate) struct ExtentArgs {
    /// What somebody could see. May be given again.
    #[arg(long, value_name = "PERSON")]
    pub(crate) person: Vec<String>,
    /// In a room, by its id. May be given again.
    #[arg(long, value_name = "ROOM")]
    pub(crate) room: Vec<String>,
    /// From this time on.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) from: Option<Timestamp>,
    /// Before this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) until: Option<Timestamp>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Scope {
    /// Ask for an auditor to get a scope. A second person says yes by `hansard audit confirm`.
    Give {
        /// Who is to look.
        auditor: String,
        /// The number of the case.
        #[arg(long)]
        case: String,
        #[command(flatten)]
        extent: ExtentArgs,
        /// What the members of a group could see, by its id. May be given again.
        #[arg(long, value_name = "GROUP")]
        group: Vec<String>,
        /// For how long it holds, such as 30d.
        #[arg(long, default_value = "30d", value_parser = duration::parse, value_name = "SPAN")]
        life: Duration,
        /// Direct talks may be exported too.
        #[arg(long)]
        exports_direct: bool,
        /// It is good for the review queue alone: who has it reads nothing else.
        #[arg(long, conflicts_with = "exports_direct")]
        reviews_alone: bool,
        /// By it `hansard worker figures` may count how much is said, for whoever gets the scope: without names, and never of fewer than ten people. It
        /// lets nobody read.
        #[arg(long, requires = "from", conflicts_with_all = ["exports_direct", "reviews_alone", "person", "room", "group"])]
        figures_alone: bool,
    },
    /// End a scope at once.
    End {
        /// Its id.
        id: String,
    },
    /// List scopes: all, or yours.
    List {
        /// Only of this case.
        #[arg(long, default_value = "")]
        case: String,
    },
}

/// Which act.
#[derive(Debug, Args)]
pub(crate) struct ActArgs {
    /// Its number, as `hansard operator acts` shows it.
    pub(crate) act: String,
}

/// Why you look: both are recorded before anything is shown.
#[derive(Debug, Args)]
pub(crate) struct LookArgs {
    /// The number of the case.
    #[arg(long, default_value = "")]
    case: String,
    /// What for.
    #[arg(long, default_value = "")]
    reason: String,
}

impl LookArgs {
    pub(crate) fn look(&self) -> Option<Look> {
        Some(Look { case: self.case.clone(), reason: self.reason.clone() })
    }
}

/// `audit rooms`
#[derive(Debug, Args)]
pub(crate) struct RoomsArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
}

/// `audit read ROOM`
#[derive(Debug, Args)]
pub(crate) struct ReadArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
    /// The room's id.
    pub(crate) room: String,
    /// As it was at this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) at: Option<Timestamp>,
    /// All that was written, redacted texts and first versions included.
    #[arg(long)]
    pub(crate) as_written: bool,
    /// Who was in the room then, too.
    #[arg(long)]
    pub(crate) people: bool,
    /// The oldest entries above this seq.
    #[arg(long, conflicts_with = "before")]
    pub(crate) after: Option<u64>,
    /// The newest entries below this seq.
    #[arg(long)]
    pub(crate) before: Option<u64>,
    /// How many entries.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(i32).range(1..=1_000))]
    pub(crate) limit: i32,
}

/// `audit versions ROOM SEQ` and `audit confirmations ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct MessageArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
    /// The room's id.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
}

/// `audit search WORDS`
#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
    /// What to look for, as `hansard search` takes it: words, "words in quotes", from:ann, in:ROOM with a room's id.
    #[arg(required_unless_present_any = ["person", "room", "from", "until"])]
    pub(crate) words: Vec<String>,
    /// Said by somebody. May be given again.
    #[arg(long, value_name = "PERSON")]
    pub(crate) person: Vec<String>,
    /// In a room, by its id. May be given again.
    #[arg(long, value_name = "ROOM")]
    pub(crate) room: Vec<String>,
    /// Said at this time or later.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) from: Option<Timestamp>,
    /// Said before this time.
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(crate) until: Option<Timestamp>,
    /// What fits best first, instead of the newest.
    #[arg(long)]
    pub(crate) best: bool,
    /// How many texts.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Collection {
    /// Make a collection, or say anew what it is for.
    Make {
        /// What it is called, in its case.
        name: String,
        /// The number of the case.
        #[arg(long)]
        case: String,
        /// What it is for.
        #[arg(long, default_value = "")]
        note: String,
    },
    /// List collections.
    List {
        /// Only of this case.
        #[arg(long, default_value = "")]
        case: String,
    },
    /// Put messages into a collection, or say something else of them.
    Add {
        #[command(flatten)]
        messages: MessagesArgs,
        /// Why they are there.
        #[arg(long, default_value = "")]
        note: String,
        /// By what they are found again. May be given again.
        #[arg(long, value_name = "TAG")]
        tag: Vec<String>,
    },
    /// Take messages out of a collection.
    Remove(MessagesArgs),
    /// Show what is in a collection.
    Show {
        #[command(flatten)]
        look: LookArgs,
        /// Its name.
        name: String,
    },
}

/// Messages of a room, for a collection.
#[derive(Debug, Args)]
pub(crate) struct MessagesArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
    /// The collection's name.
    pub(crate) name: String,
    /// The room's id.
    pub(crate) room: String,
    /// The messages' seqs, at most 100.
    #[arg(required = true)]
    pub(crate) seqs: Vec<u64>,
}

/// `audit export`
#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
    /// The collection's name.
    #[arg(long, value_name = "NAME")]
    pub(crate) collection: String,
    /// Where it is written; a folder for each export.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// Formats to write besides the lines, separated by commas, each into a folder of its own.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "jsonl")]
    pub(crate) format: Vec<FormatName>,
    /// Write the files of messages, too. E-mails and RSMF hold them.
    #[arg(long)]
    pub(crate) files: bool,
    /// Number all that is there, as in ACME000001, for those who will speak of it.
    #[arg(long, value_name = "PREFIX", value_parser = production::prefix)]
    pub(crate) numbers: Option<String>,
    /// The first number, where an earlier production has ended.
    #[arg(long, value_name = "NUMBER", default_value_t = 1, requires = "numbers")]
    pub(crate) first_number: u64,
    /// Leave out what was noted of the messages, and their tags: for those who are not to know what you think of them.
    #[arg(long)]
    pub(crate) without_notes: bool,
    /// Keep passages back that this table names, as CSV: room, seq, passage or file, ground. The ground stands in their place. Notes and tags are left
    /// out, too.
    #[arg(long, value_name = "FILE")]
    pub(crate) blacken: Option<PathBuf>,
}

/// `audit proof ROOM SEQ`
#[derive(Debug, Args)]
pub(crate) struct ProofArgs {
    #[command(flatten)]
    pub(crate) look: LookArgs,
    /// The room's id.
    pub(crate) room: String,
    /// The message's seq.
    pub(crate) seq: u64,
    /// Where the proof is written [default: ROOM-SEQ.tlog-proof].
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
}

/// `audit log`
#[derive(Debug, Args)]
pub(crate) struct LogArgs {
    /// Only for this case.
    #[arg(long, default_value = "")]
    pub(crate) case: String,
    /// Only of this person.
    #[arg(long, default_value = "")]
    pub(crate) person: String,
    /// Only of this kind, such as auditor_read.
    #[arg(long, default_value = "")]
    pub(crate) kind: String,
    /// How many, the newest ones.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub(crate) limit: u32,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Hold {
    /// Place a hold. It is in force in all rooms once this returns.
    Place {
        /// The number of the case.
        #[arg(long)]
        case: String,
        /// Why.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        extent: ExtentArgs,
        /// Only messages that have this word in any version. May be given again.
        #[arg(long, value_name = "WORD")]
        word: Vec<String>,
    },
    /// Ask for a hold to be lifted.
    Lift {
        /// Its id.
        id: String,
    },
    /// List holds.
    List {
        /// Those that were lifted, too.
        #[arg(long)]
        lifted: bool,
    },
}

/// `audit erase ROOM SEQ...`
#[derive(Debug, Args)]
pub(crate) struct EraseArgs {
    /// The room's id.
    pub(crate) room: String,
    /// The messages' seqs, at most 100.
    #[arg(required_unless_present = "person", conflicts_with = "person")]
    pub(crate) seqs: Vec<u64>,
    /// All that somebody has said in the room.
    #[arg(long, value_name = "PERSON")]
    pub(crate) person: Option<String>,
    /// The legal ground, which the room's members see.
    #[arg(long)]
    pub(crate) ground: String,
    /// The number of the case, if there is one.
    #[arg(long, default_value = "")]
    pub(crate) case: String,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Notice {
    /// Publish a notice: from then on only those are let in who have accepted it.
    Publish {
        /// What it says.
        text: String,
        /// Where people accept it: where they reach a router with their browser.
        #[arg(long, value_name = "URL")]
        address: String,
        /// Until then tokens that programs have by now are good without it.
        #[arg(long, value_name = "TIME", value_parser = time)]
        programs_until: Option<Timestamp>,
    },
    /// Show the notice, and whether you have accepted it.
    Show,
    /// Accept the notice, for yourself and your bots.
    Accept,
    /// Show who has accepted which notice.
    Accepted,
}
