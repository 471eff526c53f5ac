//! The commands for messaging and for operating a cluster. They connect to a router through the SDK, except `operator
//! invite` and `policy dry-run`, which contact nodes directly.

mod abuse;
mod advice;
mod args;
mod busiest;
mod calls;
mod cluster;
mod confirmations;
mod directory;
mod dry_run;
mod failover;
mod files;
mod followed;
mod forecast;
mod groups;
mod history;
mod isolation;
mod links;
mod messages;
mod offices;
mod operator;
mod pages;
mod people;
mod pictures;
mod policy;
mod quote;
mod room_args;
mod rooms;
mod saved;
mod schedule;
mod search;
mod tail;
mod threads;

use anyhow::Result;

pub(crate) use advice::advice;
pub(crate) use args::ClientCommand;
pub(crate) use cluster::show as show_status;

use crate::exit::Exit;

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
        ClientCommand::Policy(args) => policy::run(args).await,
        ClientCommand::Contact(args) => policy::contact(args).await,
        ClientCommand::Operator(args) => operator::run(args.command).await,
        ClientCommand::Cluster(args) => cluster::run(&args.options, &args.repeat, args.command).await,
    }?;
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::args::{ClientCommand, TailFrom};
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
