//! The arguments of `hansard room`.

use clap::{Args, Subcommand, ValueEnum};

use crate::connect::{ConnectArgs, RetryArgs};

#[derive(Debug, Args)]
pub(crate) struct RoomArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(subcommand)]
    pub(crate) command: RoomCommand,
}

/// The subcommands of `hansard room`.
#[derive(Debug, Subcommand)]
pub(crate) enum RoomCommand {
    /// Create a room. If the output is not a terminal, prints only the room's id.
    Create {
        /// The room's name, 1 to 128 bytes.
        name: String,
        /// Allow any user to find and join the room. Rooms are private by default.
        #[arg(long)]
        public: bool,
        /// The room's topic.
        #[arg(long, default_value = "")]
        topic: String,
        /// The room's home office [default: the router's office].
        #[arg(long, value_name = "SITE")]
        office: Option<String>,
        /// Create a company-wide room, which has no home office.
        #[arg(long, conflicts_with = "office")]
        company: bool,
    },
    /// List your rooms, or the public ones.
    List {
        /// List all public rooms, including those you have not joined.
        #[arg(long)]
        public: bool,
        /// List rooms that you left and have been invited to rejoin.
        #[arg(long, conflicts_with = "public")]
        invited: bool,
    },
    /// Join a public room, or accept an invitation.
    Join {
        /// The public room's id or name.
        room: String,
    },
    /// Open a branch: a local room for use while a room's home office is unreachable. Prints its id.
    ///
    /// When the offices reconnect, the original room links to the branch. The branch stays open and keeps its messages.
    Branch {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// Join the existing branch with this id, which the original room links to.
        #[arg(long, value_name = "BRANCH")]
        join: Option<String>,
    },
    /// Leave a room. Direct messages and closed rooms are hidden and muted for you instead.
    Leave {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
    /// List a room's members.
    Members {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
    /// Add a user to a room. A user who previously left receives an invitation instead.
    Invite {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The user's id or token subject, or a bot as OWNER/NAME. The user does not need to have signed in yet.
        person: String,
        /// The new member's role.
        #[arg(long, value_enum, default_value_t = RoleName::Member)]
        role: RoleName,
        /// Fail if the user does not exist yet, to catch typos.
        #[arg(long)]
        known: bool,
    },
    /// Remove a member.
    Remove {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The user's id or token subject.
        person: String,
        /// The reason, recorded in the audit log.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Change a member's role.
    Role {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The user's id or token subject.
        person: String,
        /// The new role.
        #[arg(value_enum)]
        role: RoleName,
    },
    /// Permanently close a room (operators).
    ///
    /// WARNING: this cannot be undone. Members can still read the room, but can never post again. For a reversible
    /// alternative, use `hansard room archive`.
    Close {
        /// The room's id.
        room: String,
        /// The reason, recorded in the audit log.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Make a member the owner of a room whose last owner is no longer available (operators).
    Owner {
        /// The room's id.
        room: String,
        /// The user's id or token subject.
        person: String,
        /// The reason, recorded in the audit log.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Set your notification level for a room, on all your devices.
    Notify {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The messages to be notified about.
        #[arg(value_enum)]
        of: NotifyName,
    },
    /// Rename a room. Naming a group DM converts it to a private room that you own.
    Rename {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The new name, 1 to 128 bytes.
        name: String,
        /// Proceed despite a content rule's warning.
        #[arg(long)]
        confirmed: bool,
    },
    /// Archive a room. It remains readable and searchable, but accepts no messages, changes or new members.
    ///
    /// Room owners can archive a room, and undo that with `hansard room unarchive`.
    Archive {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
    /// Reopen an archived room.
    Unarchive {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
    /// Make a public room private. This cannot be undone.
    MakePrivate {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
    /// Allow users who join a private room from now on to read its earlier messages.
    ShareHistory {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// Stop sharing the history. Current members keep their access.
        #[arg(long)]
        stop: bool,
    },
    /// Allow only owners to post. Other members can still reply in threads, react and confirm.
    RestrictPosting {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// Allow all members to post again.
        #[arg(long)]
        stop: bool,
    },
    /// Show or set the directory group that a room's members follow.
    ///
    /// The group's members are added to the room. Users who leave the group are removed, unless the room is public. To
    /// set a group, you must own the room and be an operator.
    Group {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The id or name of a group in the company's directory.
        #[arg(conflicts_with_all = ["everyone", "none"])]
        group: Option<String>,
        /// Make this a default room, to which all present and future employees are added.
        #[arg(long, conflicts_with = "none")]
        everyone: bool,
        /// Stop following a group. The members stay.
        #[arg(long)]
        none: bool,
    },
    /// Set a room's topic.
    Topic {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The new topic.
        topic: String,
    },
}

/// A member's role, as given on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleName {
    /// Can read, post and manage the room.
    Owner,
    /// Can read and post.
    Member,
    /// Can read and post, but cannot invite.
    Guest,
}

/// A room's notification level, as given on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum NotifyName {
    /// Every message.
    All,
    /// Messages that mention you.
    Mentions,
    /// No messages.
    Nothing,
    /// The client's default.
    Default,
}

#[derive(Debug, Args)]
pub(crate) struct DmArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    /// The other users, each by id or token subject.
    #[arg(required = true, value_name = "PERSON")]
    pub(crate) people: Vec<String>,
}
