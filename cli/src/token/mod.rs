//! `hansard token`: issues tokens signed with a local key, revokes tokens, and manages the cluster's own credentials.

mod credentials;

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use hansard_client::ClientError;
use hansard_client::v1::{RevokedToken, revoke_token_request::Target};
use hansard_dev::Layout;
use hansard_dev::signing::{AUDIENCE, DEV_ISSUER, Grant, SigningKey, check_subject, issue, now_s};
use hansard_proto::convert::timestamp;

use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::{Exit, Failure};
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{new_person_id, person_id_to_restrict};
use crate::output::{Output, print};
use crate::parse::duration;

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Sign a token (JWT) with a local key and print it.
    Issue(IssueArgs),
    /// Print the public key (JWKS) with which routers verify tokens from `token issue`.
    ///
    /// Creates the signing key if the file does not exist. Save the output to a file, and point the routers' `jwks`
    /// setting at it.
    Keys {
        /// The signing key, for `hansard token issue --key`.
        #[arg(value_name = "FILE")]
        key: PathBuf,
    },
    /// Revoke a signed token, or all tokens issued to a user so far (operators).
    ///
    /// This cannot be undone. Active sessions are closed within a second, except in isolated offices, which the command
    /// lists.
    ///
    /// To allow for clock skew, --person also revokes tokens issued in the next few seconds. The error for such a token
    /// states when new tokens become valid.
    Revoke(RevokeArgs),
    /// Create a cluster-managed token for yourself or one of your bots, and print it.
    Create(credentials::CreateArgs),
    /// List your credentials: browser sessions, tokens, passkeys and invitations.
    List(credentials::ListArgs),
    /// Revoke a credential from `token list`. Its sessions are closed within a second, except in an isolated office.
    End(credentials::EndArgs),
}

/// A role that a token can grant in addition to messaging.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum RoleName {
    /// Operate the cluster and revoke tokens.
    Operator,
}

/// A permission that a signed token can carry in addition to its user's rights.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ScopeName {
    /// Open trunks (multiplexed sessions) on a load-test cluster.
    Trunk,
}

#[derive(Debug, Args)]
pub(crate) struct IssueArgs {
    /// The user that the token identifies (the `sub` claim).
    #[arg(long, value_name = "NAME")]
    subject: String,
    /// An additional role for the user.
    #[arg(long, value_enum)]
    role: Option<RoleName>,
    /// An additional permission for the token. Requires --role operator.
    #[arg(long, value_enum, requires = "role")]
    scope: Option<ScopeName>,
    /// How long the token is valid, such as 15m, 12h or 30d.
    #[arg(long, default_value = "30d", value_parser = duration::parse, value_name = "DURATION")]
    ttl: std::time::Duration,
    /// Sign with the key of the development cluster in this data directory.
    #[arg(long, default_value = "./data", value_name = "DIR")]
    data: PathBuf,
    /// The signing key, an Ed25519 private key as PKCS #8 PEM [default: dev/signing.key in the data directory].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// The `iss` claim. It must match the routers' `issuer` setting.
    #[arg(long, default_value = DEV_ISSUER, value_name = "URL")]
    issuer: String,
    /// The `aud` claim. It must match the routers' `audience` setting.
    #[arg(long, default_value = AUDIENCE, value_name = "NAME")]
    audience: String,
    /// The output format: only the token, or JSON that also has its id and expiry.
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    /// The token's id: its jti claim, which `token issue --output json` prints.
    #[arg(long, value_name = "ID", conflicts_with = "person", required_unless_present = "person")]
    id: Option<String>,
    /// The token's expiry (the `exp` claim) as a Unix time. The revocation is kept until then [default: for 400 days].
    #[arg(long, requires = "id", value_name = "SECONDS")]
    expires: Option<i64>,
    /// Revoke all tokens of this user, given by id (32 hexadecimal digits) or token subject.
    #[arg(long, value_name = "PERSON")]
    person: Option<String>,
    /// Allow a subject that has never signed in.
    #[arg(long, requires = "person")]
    unseen: bool,
    #[command(flatten)]
    connect: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
}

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
    let (target, description) = match (args.id, args.person) {
        (Some(id), _) => {
            let description = format!("token {id}");
            let target = match args.expires {
                Some(seconds) => {
                    Target::Token(RevokedToken { id, expires: Some(timestamp(seconds.saturating_mul(1_000_000))) })
                }
                None => Target::TokenId(id),
            };
            (target, description)
        }
        (None, Some(person)) => {
            let id = match args.unseen {
                true => new_person_id(&client, &person).await?,
                false => person_id_to_restrict(&client, &person).await?,
            };
            (Target::Person(id), format!("all tokens issued to {person} so far"))
        }
        (None, None) => {
            return Err(Failure::usage("specify what to revoke with --id or --person").into());
        }
    };
    let result = client.revoke(target).await;
    let pending = match &result {
        // Routers of release 0.3.0 report a revocation that awaits approval in a successful response.
        Ok(response) => Some(response.act.clone()).filter(|approval_id| !approval_id.is_empty()),
        Err(ClientError::Refused(detail)) => detail.metadata.get("act").cloned(),
        Err(_) => None,
    };
    if let (Some(approval_id), Output::Json) = (&pending, &args.connect.output) {
        print::line(&serde_json::json!({"act": approval_id}).to_string())?;
    }
    result?;
    if let Some(approval_id) = pending {
        let text =
            format!("nothing is revoked yet: a second operator must run: hansard operator approve {approval_id}");
        return Err(Failure::refused(text).into());
    }
    warn_about_unreached_offices(&client).await;
    match args.connect.output {
        Output::Table => print::line(&format!("revoked {description}")),
        Output::Json => print::line("{}"),
    }
}
