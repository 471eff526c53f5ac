//! The commands for messaging and for operating a cluster. They connect to a router through the SDK, except `operator
//! invite` and `policy dry-run`, which contact nodes directly.

mod abuse;
mod advice;
mod archive;
mod args;
mod busiest;
mod calls;
mod cluster;
mod confirmations;
mod decommission;
mod directory;
mod dry_run;
mod failover;
mod files;
mod followed;
mod forecast;
mod groups;
mod history;
mod hooks;
mod isolation;
mod layout;
mod links;
mod messages;
mod node_changes;
mod offboarding;
mod offices;
mod operator;
mod people;
mod pictures;
mod policy;
mod quote;
mod replace;
mod room_args;
mod room_group;
mod rooms;
mod saved;
mod schedule;
mod search;
mod shards;
mod tail;
mod threads;

use anyhow::Result;
use clap::Subcommand;

pub(crate) use advice::advice;
pub(crate) use cluster::show as show_status;

use crate::connect::ConnectArgs;
use crate::exit::Exit;

/// The commands that connect to a router.
#[derive(Debug, Subcommand)]
pub(crate) enum ClientCommand {
    /// Create and manage rooms and their members.
    Room(room_args::RoomArgs),
    /// Open a direct message with one user, or a group DM with two to six.
    ///
    /// In other commands, use the user names as the room: bob for a direct message, or bob,carol for a group DM.
    Dm(room_args::DmArgs),
    /// Send a message to a room.
    ///
    /// Prints the room, sequence number (seq) and time once the message is committed.
    Send(args::SendArgs),
    /// List, confirm or cancel your scheduled messages.
    Scheduled(schedule::ScheduledArgs),
    /// Forward a message to another room, with its author and a link to the original.
    Forward(quote::ForwardArgs),
    /// Quote a message and add a comment, in the same room.
    Quote(quote::QuoteArgs),
    /// Confirm that you have read a message. This cannot be undone.
    Confirm(confirmations::ConfirmArgs),
    /// List the messages awaiting your read confirmation, or request confirmations.
    Confirmations(confirmations::ConfirmationsArgs),
    /// List and download attached files.
    File(files::FileArgs),
    /// Print a room's messages and follow new ones.
    Tail(args::TailArgs),
    /// Show a room's message history.
    ///
    /// By default, shows the latest messages with edits applied, in local time. With --output json, starts at the first
    /// entry and shows each message as originally written.
    History(args::HistoryArgs),
    /// Edit one of your messages.
    Edit(args::EditArgs),
    /// Delete a message.
    ///
    /// This cannot be undone. The text is hidden from the room, but remains in the audit log for auditors.
    Redact(args::RedactArgs),
    /// Add or remove a reaction.
    React(args::ReactArgs),
    /// List the reactions to a message.
    Reactions(args::ReactionsArgs),
    /// Mark a room as read up to a message.
    Read(args::ReadArgs),
    /// Mark a room as unread from a message onwards, or clear the mark.
    MarkUnread(args::MarkUnreadArgs),
    /// Show your unread message counts.
    Unread(args::UnreadArgs),
    /// Reply in a message's thread. Add --also-in-room to show the reply in the room too.
    Reply(args::ReplyArgs),
    /// Show a thread's first message and its replies.
    Thread(args::ThreadArgs),
    /// Pin or unpin a message.
    Pin(args::PinArgs),
    /// List a room's pinned messages.
    Pins(args::PinsArgs),
    /// List the messages that mention you, newest first.
    Mentions(args::MentionsArgs),
    /// List your mentions and the replies in threads you follow, newest first.
    Inbox(args::MentionsArgs),
    /// List the threads you follow, or follow or unfollow a thread.
    Threads(followed::ThreadsArgs),
    /// Start or join a call at your company's meeting provider. Hansard does not record calls.
    Call(calls::CallArgs),
    /// Add a message to your private saved list, or remove it.
    Save(saved::SaveArgs),
    /// List your saved messages, most recently saved first.
    Saved(ConnectArgs),
    /// Search the messages in your rooms.
    ///
    /// Results contain every word of the query, ignoring case and accents. Use '"two words"' for an exact phrase and
    /// deploy* for a prefix.
    ///
    /// Filters: from:ann, in:ops, after:2026-03-01 (including that day), before:2026-04, on:2026-03-17, has:mentions
    /// (messages that mention you), has:file (messages with an attachment).
    Search(args::SearchArgs),
    /// List, find, invite and deactivate users, and manage bots.
    People(args::PeopleArgs),
    /// List colleagues with their job title, office and local time.
    Directory(directory::DirectoryArgs),
    /// Set, download or remove an avatar.
    #[command(name = "avatar", alias = "face")]
    Face(pictures::AvatarArgs),
    /// Manage user groups for mentions.
    Group(groups::GroupArgs),
    /// Manage custom emoji.
    Emoji(pictures::EmojiArgs),
    /// Connect a room to other programs with webhooks and slash commands.
    Hook(hooks::HookArgs),
    /// Show, test and change the policy that controls who can communicate with whom.
    Policy(policy::PolicyArgs),
    /// Request and approve contacts between users, where the policy requires it.
    Contact(policy::ContactArgs),
    /// Manage operators, approve requests and suspend abusive accounts.
    Operator(operator::OperatorArgs),
    /// Show the cluster's status, and manage nodes, shards and offices.
    Cluster(args::ClusterArgs),
}

/// Runs a client command. A refusal by the cluster is returned as a [`hansard_client::ClientError`].
pub(crate) async fn run(command: ClientCommand) -> Result<Exit> {
    match command {
        ClientCommand::Room(args) => rooms::run(&args.options, &args.repeat, args.command).await,
        ClientCommand::Dm(args) => rooms::dm(&args).await,
        ClientCommand::Send(args) => messages::send(&args).await,
        ClientCommand::Scheduled(args) => schedule::run(&args).await,
        ClientCommand::Forward(args) => quote::forward(&args).await,
        ClientCommand::Quote(args) => quote::quote(&args).await,
        ClientCommand::Confirm(args) => confirmations::confirm(&args).await,
        ClientCommand::Confirmations(args) => confirmations::run(&args).await,
        ClientCommand::File(args) => files::run(&args).await,
        ClientCommand::Tail(args) => tail::run(&args).await,
        ClientCommand::History(args) => history::run(&args).await,
        ClientCommand::Edit(args) => messages::edit(&args).await,
        ClientCommand::Redact(args) => messages::redact(&args).await,
        ClientCommand::React(args) => messages::react(&args).await,
        ClientCommand::Reactions(args) => messages::reactions(&args).await,
        ClientCommand::Read(args) => messages::read(&args).await,
        ClientCommand::MarkUnread(args) => messages::mark_unread(&args).await,
        ClientCommand::Unread(args) => messages::unread(&args).await,
        ClientCommand::Reply(args) => threads::reply(&args).await,
        ClientCommand::Thread(args) => threads::thread(&args).await,
        ClientCommand::Pin(args) => threads::pin(&args).await,
        ClientCommand::Pins(args) => threads::pins(&args).await,
        ClientCommand::Mentions(args) => threads::mentions(&args).await,
        ClientCommand::Inbox(args) => threads::inbox(&args).await,
        ClientCommand::Threads(args) => followed::run(&args).await,
        ClientCommand::Call(args) => calls::run(&args).await,
        ClientCommand::Save(args) => saved::save(&args).await,
        ClientCommand::Saved(options) => saved::list(&options).await,
        ClientCommand::Search(args) => search::run(&args).await,
        ClientCommand::People(args) => people::run(&args.options, &args.repeat, args.command).await,
        ClientCommand::Directory(args) => directory::run(&args).await,
        ClientCommand::Face(args) => pictures::avatar(&args).await,
        ClientCommand::Group(args) => groups::run(&args).await,
        ClientCommand::Emoji(args) => pictures::emoji(&args).await,
        ClientCommand::Hook(args) => hooks::run(&args).await,
        ClientCommand::Policy(args) => policy::run(args).await,
        ClientCommand::Contact(args) => policy::contact(args).await,
        ClientCommand::Operator(args) => operator::run(args.command).await,
        ClientCommand::Cluster(args) => cluster::run(&args.options, &args.repeat, args.preview, args.command).await,
    }?;
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::ClientCommand;
    use super::args::TailFrom;
    use super::room_args::RoomCommand;
    use crate::output::Output;

    #[derive(Parser)]
    struct Cli {
        #[command(subcommand)]
        command: ClientCommand,
    }

    fn parse(line: &str) -> Result<ClientCommand, clap::Error> {
        Cli::try_parse_from(line.split_whitespace()).map(|cli| cli.command)
    }

    #[test]
    fn connection_options_parse_before_or_after_subcommand() {
        for line in [
            "hansard room create ops --public --router http://a:1,http://b:2 --token t --output json",
            "hansard room --router http://a:1,http://b:2 --output json --token t create ops --public",
        ] {
            let Ok(ClientCommand::Room(room)) = parse(line) else { panic!("{line}") };
            assert_eq!(room.options.router, ["http://a:1", "http://b:2"]);
            assert_eq!(room.options.output, Output::Json);
            assert!(matches!(room.command, RoomCommand::Create { public: true, .. }));
        }
    }

    #[test]
    fn tail_starts_at_first_entry_by_default() {
        let from = |line: &str| match parse(line).unwrap() {
            ClientCommand::Tail(tail) => tail.from,
            other => panic!("{other:?}"),
        };
        assert_eq!(from("hansard tail R"), TailFrom::Seq(1));
        assert_eq!(from("hansard tail R --from now"), TailFrom::Now);
        assert_eq!(from("hansard tail R --from 17 --count 3"), TailFrom::Seq(17));
        assert!(parse("hansard tail R --from then").is_err());
        assert!(parse("hansard history R --after 1 --before 2").is_err());
    }
}
