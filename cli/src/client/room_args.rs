//! The arguments of `hansard room`.

use clap::{Args, Subcommand, ValueEnum};

use crate::connect::{ConnectArgs, RepeatArgs};

/// `room …`
#[derive(Debug, Args)]
pub(crate) struct RoomArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RepeatArgs,
    #[command(subcommand)]
    pub(crate) command: RoomCommand,
}

/// What to do with rooms. A ROOM is an id (32 hexadecimal digits), or a name that only one of your rooms has. A PERSON is an id or the
/// subject of the person's tokens.
#[derive(Debug, Subcommand)]
pub(crate) enum RoomCommand {
    /// Create a room; prints its id, alone where the output is no terminal.
    Create {
        /// Its name, 1 to 128 bytes.
        name: String,
        /// Everybody may find and join it; private otherwise.
        #[arg(long)]
        public: bool,
        /// What it is about.
        #[arg(long, default_value = "")]
        topic: String,
        /// The office where it is at home [default: that of the router].
        #[arg(long, value_name = "SITE")]
        office: Option<String>,
        /// It is for the whole company, and at home in no office.
        #[arg(long, conflicts_with = "office")]
        company: bool,
    },
    /// List your rooms, or the public ones.
    List {
        /// Public rooms, whether you are in them or not.
        #[arg(long)]
        public: bool,
        /// Rooms that you have left and are invited to come back to.
        #[arg(long, conflicts_with = "public")]
        invited: bool,
    },
    /// Enter a public room, or one that you are invited to.
    Join {
        /// The public room's id or name.
        room: String,
    },
    /// Talk on in a room of your office while a room's home can't be reached; prints the branch's id.
    Branch {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// Enter the branch with this id instead, to which the room links.
        #[arg(long, value_name = "BRANCH")]
        join: Option<String>,
    },
    /// Leave a room. A direct or closed one is hidden and muted for you alone.
    Leave {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
    },
    /// List a room's members.
    Members {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
    },
    /// Make somebody a member at once, or invite somebody who has left.
    Invite {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// Whom: an id, or the subject of the person's tokens, who may not have come yet.
        person: String,
        /// The role to give.
        #[arg(long, value_enum, default_value_t = RoleName::Member)]
        role: RoleName,
        /// Refuse a subject that nobody has had yet: it may be a typo.
        #[arg(long)]
        known: bool,
    },
    /// Remove a member.
    Remove {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// Whom: an id, or the subject of the person's tokens.
        person: String,
        /// Why, for the record.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Change a member's role.
    Role {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// Whom: an id, or the subject of the person's tokens.
        person: String,
        /// The new role.
        #[arg(value_enum)]
        role: RoleName,
    },
    /// For operators: close a room for good. Its members can read it, and it takes nothing more.
    Close {
        /// The room's id.
        room: String,
        /// Why, for the record.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// For operators: make a member an owner, where the last one is gone for good.
    Owner {
        /// The room's id.
        room: String,
        /// Whom: an id, or the subject of the person's tokens.
        person: String,
        /// Why, for the record.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Say of what in a room you want to be notified; clients on all your devices heed it.
    Notify {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// Of what.
        #[arg(value_enum)]
        of: NotifyName,
    },
    /// Give a room another name. A group talk becomes a private room by it, which you own.
    Rename {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// The new name, 1 to 128 bytes.
        name: String,
        /// It is meant so, though a content rule of the company has asked.
        #[arg(long)]
        confirmed: bool,
    },
    /// Archive a room: it is still read and searched, and takes no messages, changes or members.
    Archive {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
    },
    /// Bring an archived room back.
    Unarchive {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
    },
    /// Make a public room private. There is no way back.
    MakePrivate {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
    },
    /// Let those who enter a private room from now on read what was said before.
    ShareHistory {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// End that. Nobody loses sight of what they see.
        #[arg(long)]
        stop: bool,
    },
    /// Let only owners post. The others still reply in threads, react and confirm.
    RestrictPosting {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// Let everybody post again.
        #[arg(long)]
        stop: bool,
    },
    /// Change the topic.
    Topic {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// The new topic.
        topic: String,
    },
}

/// A member's role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleName {
    /// Reads, speaks, and governs the room.
    Owner,
    /// Reads and speaks.
    Member,
    /// Reads and speaks; can't invite.
    Guest,
}

/// Of what somebody wants to be notified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum NotifyName {
    /// Every message.
    All,
    /// Messages that mention you.
    Mentions,
    /// None.
    Nothing,
    /// As the client does by itself.
    Default,
}
