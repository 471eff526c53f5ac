//! `hansard token`: issues tokens that a local key signs, revokes tokens, and manages the cluster's own credentials.

mod credentials;

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use hansard_client::v1::{RevokedToken, revoke_token_request::Target};
use hansard_proto::convert::timestamp;

use crate::connect::{ConnectArgs, RepeatArgs};
use crate::dev::Layout;
use crate::exit::{Exit, Failure};
use crate::lookup::offices::warn_of_unreached;
use crate::lookup::people::{new_person_id, person_id};
use crate::output::{Output, print};
use crate::parse::duration;
use crate::signing::{AUDIENCE, DEV_ISSUER, Grant, SigningKey, check_subject, issue, now_s};

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Issue a token and print it.
    Issue(IssueArgs),
    /// Print what routers check such tokens by: the public half of the signing key, which is made if there is none.
    ///
    /// It is what their setting `jwks` names: hansard token keys signing.key > jwks.json
    Keys {
        /// The signing key, for `hansard token issue --key`.
        #[arg(value_name = "FILE")]
        key: PathBuf,
    },
    /// Revoke a token, or all tokens that a person was issued until now. Live sessions end within a second, except in
    /// an isolated office, which the command names.
    ///
    /// Clocks differ, so tokens of the next few seconds are revoked too: who comes with one is told from when on new
    /// ones are good.
    ///
    /// Needs the token of an operator.
    Revoke(RevokeArgs),
    /// Make a token that the cluster itself knows, for you or a bot of yours, and print it.
    Create(credentials::CreateArgs),
    /// List by what you come in: browsers, tokens, passkeys, invitations.
    List(credentials::ListArgs),
    /// End one of them. Live sessions that came by it end within a second, except in an isolated office.
    End(credentials::EndArgs),
}

/// What a person may do beyond talking.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleName {
    /// Operate the cluster and revoke tokens.
    Operator,
}

/// What a signed token may be used for beyond its person's rights.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ScopeName {
    /// Open trunks, on a cluster that was founded for load tests.
    Trunk,
}

#[derive(Debug, Args)]
pub(crate) struct IssueArgs {
    /// Whom the token speaks for, by the name the issuer knows them by.
    #[arg(long, value_name = "NAME")]
    subject: String,
    /// What the person may do beyond talking.
    #[arg(long, value_enum)]
    role: Option<RoleName>,
    /// What else the token may be used for; only with --role operator.
    #[arg(long, value_enum, requires = "role")]
    scope: Option<ScopeName>,
    /// How long the token holds, such as 15m, 12h or 30d.
    #[arg(long, default_value = "30d", value_parser = duration::parse, value_name = "TIME")]
    ttl: std::time::Duration,
    /// The data directory of the development cluster whose key signs.
    #[arg(long, default_value = "./data", value_name = "DIR")]
    data: PathBuf,
    /// The signing key, an Ed25519 private key as PKCS #8 PEM [default: dev/signing.key in the data directory].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Who says so: the iss claim, which routers compare.
    #[arg(long, default_value = DEV_ISSUER, value_name = "URL")]
    issuer: String,
    /// Whom the token is for: the aud claim, which routers compare.
    #[arg(long, default_value = AUDIENCE, value_name = "NAME")]
    audience: String,
    /// How to write the result: the bare token, or an object with its id and expiry too.
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    /// The token's id: its jti claim, which `token issue --output json` prints.
    #[arg(long, value_name = "ID", conflicts_with = "person", required_unless_present = "person")]
    id: Option<String>,
    /// When the token ends, its exp claim, in seconds since 1970: it is remembered until then, and otherwise for 400
    /// days.
    #[arg(long, requires = "id", value_name = "SECONDS")]
    expires: Option<i64>,
    /// The person, by id (32 hexadecimal digits) or by subject.
    #[arg(long, value_name = "PERSON")]
    person: Option<String>,
    /// The person may never have come: the tokens are revoked that a subject which nobody has had yet was issued.
    #[arg(long, requires = "person")]
    unseen: bool,
    #[command(flatten)]
    connect: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
}

/// Runs a token command.
pub(crate) async fn run(command: TokenCommand) -> Result<Exit> {
    match command {
        TokenCommand::Issue(args) => issue_token(&args)?,
        TokenCommand::Keys { key } => print::line(&SigningKey::load_or_create(&key)?.jwks().to_string())?,
        TokenCommand::Revoke(args) => revoke(args).await?,
        TokenCommand::Create(args) => credentials::create(args).await?,
        TokenCommand::List(args) => credentials::list(args).await?,
        TokenCommand::End(args) => credentials::end(args).await?,
    }
    Ok(Exit::Ok)
}

fn issue_token(args: &IssueArgs) -> Result<()> {
    let path = args.key.clone().unwrap_or_else(|| Layout::new(&args.data).signing_key());
    let key = SigningKey::load(&path)?;
    check_subject(&args.subject)?;
    let grant = Grant {
        issuer: &args.issuer,
        audience: &args.audience,
        subject: &args.subject,
        operator: args.role == Some(RoleName::Operator),
        trunk: args.scope == Some(ScopeName::Trunk),
        ttl: args.ttl,
    };
    let token = issue(&key, &grant, now_s())?;
    match args.output {
        Output::Table => print::line(&token.text),
        Output::Json => {
            let (token, id, expires) = (token.text, token.id, token.expires_s);
            let object = serde_json::json!({ "token": token, "id": id, "subject": args.subject, "expires": expires });
            print::line(&object.to_string())
        }
    }
}

async fn revoke(args: RevokeArgs) -> Result<()> {
    let client = args.repeat.with(args.connect.connect().await?);
    let (target, said) = match (args.id, args.person) {
        (Some(id), _) => {
            let said = format!("token {id}");
            let target = match args.expires {
                Some(seconds) => {
                    Target::Token(RevokedToken { id, expires: Some(timestamp(seconds.saturating_mul(1_000_000))) })
                }
                None => Target::TokenId(id),
            };
            (target, said)
        }
        (None, Some(person)) => {
            let id = match args.unseen {
                true => new_person_id(&client, &person).await?,
                false => person_id(&client, &person).await?,
            };
            (Target::Person(id), format!("every token that {person} was issued until now"))
        }
        (None, None) => {
            return Err(Failure::usage("say what to revoke with --id or --person").into());
        }
    };
    let act = client.revoke(target).await?.act;
    if act.is_empty() {
        warn_of_unreached(&client).await;
    } else {
        eprintln!(
            "Their tokens were ended within the last day, and they are an operator, too: ending them again waits for \
             another operator's yes: hansard operator confirm {act}"
        );
    }
    match args.connect.output {
        Output::Json if !act.is_empty() => print::line(&serde_json::json!({"act": act}).to_string()),
        Output::Table if !act.is_empty() => Ok(()),
        Output::Table => print::line(&format!("revoked {said}")),
        Output::Json => print::line("{}"),
    }
}
