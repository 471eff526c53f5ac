//! `hansard token create`, `list` and `end`: manage the credentials that the cluster itself stores, which need no
//! signing key.

use std::time::Duration;

use anyhow::Result;
use chrono::DateTime;
use clap::Args;
use hansard_client::v1::CredentialKind;

use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::person_id;
use crate::output::{Output, print, render};
use crate::parse::duration;

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// A label that identifies the token in `hansard token list`.
    label: String,
    /// Comma-separated permissions: `chat`, and for operators also `provision` (SCIM), `operate` and `trunk` (load
    /// tests).
    #[arg(long, value_delimiter = ',', default_value = "chat", value_name = "SCOPE,...")]
    scope: Vec<String>,
    /// How long the token is valid, such as 12h or 90d, at most 400 days.
    #[arg(long, default_value = "90d", value_parser = duration::parse, value_name = "DURATION")]
    ttl: Duration,
    /// Create the token for your bot with this id or name [default: yourself].
    #[arg(long = "for", value_name = "BOT")]
    holder: Option<String>,
    #[command(flatten)]
    connect: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// List the credentials of one of your bots, by id or name. Operators can specify any user.
    #[arg(long = "of", value_name = "PERSON")]
    person: Option<String>,
    #[command(flatten)]
    connect: ConnectArgs,
}

#[derive(Debug, Args)]
pub(crate) struct EndArgs {
    /// The credential's id, as shown by `hansard token list`.
    id: String,
    #[command(flatten)]
    connect: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
}

pub(super) async fn create(args: CreateArgs) -> Result<()> {
    let client = args.repeat.with(args.connect.connect().await?);
    let holder = match &args.holder {
        Some(bot) => person_id(&client, bot).await?,
        None => String::new(),
    };
    let issued = client.create_token(&args.label, &args.scope, args.ttl, &holder).await?;
    match args.connect.output {
        Output::Table => print::line(&issued.secret),
        Output::Json => {
            let expires = issued.credential.expires.map(|at| at.seconds);
            let object = serde_json::json!({"token": issued.secret, "id": issued.credential.id, "expires": expires});
            print::line(&object.to_string())
        }
    }
}

pub(super) async fn list(args: ListArgs) -> Result<()> {
    let client = args.connect.connect().await?;
    let person = match &args.person {
        Some(person) => person_id(&client, person).await?,
        None => String::new(),
    };
    let credentials = client.credentials(&person).await?;
    if args.connect.output == Output::Json {
        return credentials.iter().try_for_each(render::message);
    }
    let rows = credentials.into_iter().map(|credential| {
        let kind = match credential.kind() {
            CredentialKind::Browser => "browser",
            CredentialKind::Token => "token",
            CredentialKind::Password => "password",
            CredentialKind::Passkey => "passkey",
            CredentialKind::Totp => "second factor",
            CredentialKind::Invitation => "invitation",
            CredentialKind::Unspecified => "",
        };
        let time = |seconds: Option<i64>| seconds.map_or_else(String::new, render::local_time);
        let scopes = scopes_cell(credential.kind(), &credential.scopes);
        let (expires, used) = (credential.expires.map(|at| at.seconds), credential.last_used.map(|at| at.seconds));
        vec![credential.id, kind.to_owned(), credential.label, scopes, time(expires), date_cell(used)]
    });
    render::table(&["id", "kind", "label", "scopes", "expires", "last used"], rows)
}

/// Formats a credential's scopes. A token or browser session without scopes has all of its user's permissions. The
/// other kinds are only used to sign in.
fn scopes_cell(kind: CredentialKind, scopes: &[String]) -> String {
    match kind {
        CredentialKind::Token | CredentialKind::Browser if scopes.is_empty() => "full access".to_owned(),
        _ => scopes.join(","),
    }
}

/// Formats a time as a date, because the cluster records only the UTC day of a credential's last use.
fn date_cell(seconds: Option<i64>) -> String {
    let time = seconds.and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    time.map_or_else(String::new, |time| time.date_naive().to_string())
}

pub(super) async fn end(args: EndArgs) -> Result<()> {
    let client = args.repeat.with(args.connect.connect().await?);
    client.end_credential(&args.id).await?;
    warn_about_unreached_offices(&client).await;
    match args.connect.output {
        Output::Table => print::line(&format!("revoked {}", args.id)),
        Output::Json => print::line("{}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credential_table_shows_full_access_and_last_use_date() {
        assert_eq!(scopes_cell(CredentialKind::Token, &[]), "full access");
        assert_eq!(scopes_cell(CredentialKind::Token, &["chat".to_owned()]), "chat");
        assert_eq!(scopes_cell(CredentialKind::Invitation, &[]), "");
        assert_eq!(date_cell(Some(86_400)), "1970-01-02");
        assert_eq!(date_cell(None), "");
    }
}
