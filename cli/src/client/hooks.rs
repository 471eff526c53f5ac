//! `hansard hook`: manages a room's webhooks and slash commands.

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hansard_client::v1::{CreateHookRequest, Hook, HookFailure, HookFailureCode, HookKind, HookState};
use hansard_client::{Client, ClientError, HookSecret};
use hansard_command::text::normalized;
use hansard_webhooks::slack_app_url;
use serde_json::json;

use super::advice::{CreatorOnly, NewSecret};
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::lookup::people::{NameCache, bot_id, is_id};
use crate::lookup::rooms::room_id;
use crate::output::{Output, print, render};

#[derive(Debug, Args)]
pub(crate) struct HookArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: HookCommand,
}

#[derive(Debug, Subcommand)]
enum HookCommand {
    /// Create a webhook or slash command, and print its URL or signing secret (room owners).
    ///
    /// Without --url, creates an incoming webhook, which accepts the same requests as those of Slack and Mattermost.
    /// The URL or secret is shown only once.
    Create(CreateArgs),
    /// List a room's webhooks and slash commands. Owners also see the state of their deliveries.
    List {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
    /// Replace a webhook's URL or signing secret, and print the new one. The old one stops working (room owners).
    ///
    /// Only its creator can rotate an incoming webhook.
    Rotate {
        #[command(flatten)]
        which: WhichHook,
        #[command(flatten)]
        secret: SecretArgs,
        #[command(flatten)]
        web: WebUrlArgs,
    },
    /// Take over a webhook whose creator has left, and print its new URL or signing secret (room owners).
    ///
    /// The webhook is replaced by one of your own, with the same name and settings. The old secret stops working.
    Adopt {
        #[command(flatten)]
        which: WhichHook,
        /// For an outgoing webhook or slash command: the URL that will receive the room's messages.
        #[arg(long, value_name = "URL")]
        url: Option<String>,
        #[command(flatten)]
        secret: SecretArgs,
        #[command(flatten)]
        web: WebUrlArgs,
    },
    /// Retry the deliveries of a paused or failing webhook now (room owners).
    Resume {
        #[command(flatten)]
        which: WhichHook,
        /// Skip all messages that are not delivered yet. This cannot be undone.
        #[arg(long)]
        skip: bool,
    },
    /// Delete a webhook and remove its bot from the room. Its messages remain (room owners).
    Revoke(WhichHook),
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// The room's id, or its name if that is unique among your rooms.
    room: String,
    /// The name of the webhook's bot, which members see as the sender.
    name: String,
    /// Create an outgoing webhook, which sends the room's messages to this URL. The policy must allow its host.
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Create a slash command, which sends only the messages that start with /WORD to the URL.
    #[arg(long = "command", value_name = "WORD", requires = "url")]
    word: Option<String>,
    /// Send the messages as Slack's Events API does, to an app that uses the token of this bot (an id or a name).
    #[arg(long, value_name = "BOT", requires = "url", conflicts_with = "word")]
    slack_app: Option<String>,
    /// Send only these events to the Slack app. The default is both.
    #[arg(long, value_name = "EVENT", requires = "slack_app", value_delimiter = ',')]
    #[arg(value_parser = ["message", "app_mention"])]
    slack_events: Vec<String>,
    #[command(flatten)]
    secret: SecretArgs,
    /// Let the webhook's messages notify users through mentions.
    #[arg(long)]
    allow_mentions: bool,
    #[command(flatten)]
    web: WebUrlArgs,
}

#[derive(Debug, Args)]
struct WhichHook {
    /// The room's id, or its name if that is unique among your rooms.
    room: String,
    /// The webhook's id or name, or a slash command such as /deploy.
    hook: String,
}

#[derive(Debug, Args)]
struct SecretArgs {
    /// Use the signing secret in this file instead of a new one, for a receiver that has several webhooks.
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

impl SecretArgs {
    fn read_or_generate(&self, kind: HookKind) -> Result<HookSecret> {
        let Some(file) = &self.secret_file else { return Ok(HookSecret::generate()) };
        if kind == HookKind::Incoming {
            return Err(Failure::usage("an incoming webhook has no signing secret; omit --secret-file").into());
        }
        let text =
            std::fs::read_to_string(file).with_context(|| format!("cannot read {} (--secret-file)", file.display()))?;
        let advice =
            "--secret-file must contain a signing secret that `hansard hook` has printed, which starts with whsec_";
        HookSecret::from_signing_secret(text.trim()).ok_or_else(|| Failure::usage(advice).into())
    }
}

#[derive(Debug, Args)]
struct WebUrlArgs {
    /// The web client's address, such as https://chat.example.com, with which an incoming webhook's URL starts. Of
    /// several comma-separated addresses, the first is used.
    #[arg(long, env = "HANSARD_URL", value_name = "URL")]
    web_url: Option<String>,
}

impl WebUrlArgs {
    /// Returns the start of an incoming webhook's URL, or `None` for the other kinds. Call this before the change,
    /// because a secret that is not printed is lost.
    fn origin(&self, kind: HookKind) -> Result<Option<String>, Failure> {
        if kind != HookKind::Incoming {
            return Ok(None);
        }
        self.web_url.as_deref().and_then(http_origin).map(Some).ok_or_else(|| {
            Failure::usage(
                "the webhook's URL needs the web client's address, such as https://chat.example.com; pass --web-url or \
                 set HANSARD_URL",
            )
        })
    }
}

/// Returns the scheme and host of the first address in `HANSARD_URL`, which the SDKs also accept in WebSocket form.
fn http_origin(urls: &str) -> Option<String> {
    let (scheme, rest) = urls.split(',').next()?.trim().split_once("://")?;
    let scheme = match scheme {
        "http" | "ws" => "http",
        "https" | "wss" => "https",
        _ => return None,
    };
    let host = rest.split(['/', '?', '#']).next().filter(|host| !host.is_empty())?;
    Some(format!("{scheme}://{host}"))
}

pub(crate) async fn run(args: &HookArgs) -> Result<()> {
    let session = args.options.connect().await?;
    let client = args.repeat.with(session.clone());
    let output = args.options.output;
    match &args.command {
        HookCommand::Create(new) => create(&client, output, new).await,
        HookCommand::List { room } => list(&client, output, room).await,
        HookCommand::Rotate { which, secret, web } => {
            let hook = which.find(&client).await?;
            warn_if_orphaned(&hook);
            let (origin, secret) = (web.origin(hook.kind())?, secret.read_or_generate(hook.kind())?);
            client.rotate_hook(&hook, &secret).await.map_err(|error| match error.reason() {
                Some("NOT_ALLOWED") if hook.kind() == HookKind::Incoming => {
                    anyhow::Error::new(error).context(CreatorOnly)
                }
                _ => mark_new_secret(error),
            })?;
            show_secret(output, &hook, &secret, origin)
        }
        // An adoption is two requests, which cannot share an id.
        HookCommand::Adopt { which, url, secret, web } => {
            adopt(&session, output, which.find(&client).await?, url.clone(), secret, web).await
        }
        HookCommand::Resume { which, skip } => {
            let hook = which.find(&client).await?;
            warn_if_orphaned(&hook);
            if hook.kind() == HookKind::Incoming {
                return Err(Failure::usage("only outgoing webhooks and slash commands can be resumed").into());
            }
            show_change(output, "resumed", &hook.id, client.resume_hook(&hook.room, &hook.id, *skip).await?)
        }
        HookCommand::Revoke(which) => {
            let (room, hook) = which.ids(&client).await?;
            show_change(output, "revoked", &hook, client.revoke_hook(&room, &hook).await?)
        }
    }
}

async fn create(client: &Client, output: Output, args: &CreateArgs) -> Result<()> {
    let kind = match (&args.url, &args.word) {
        (None, _) => HookKind::Incoming,
        (Some(_), None) => HookKind::Outgoing,
        (Some(_), Some(_)) => HookKind::Command,
    };
    let (origin, secret) = (args.web.origin(kind)?, args.secret.read_or_generate(kind)?);
    let mut url = args.url.clone().unwrap_or_default();
    if let Some(bot) = &args.slack_app {
        url = slack_app_url(&url, &bot_id(client, bot).await?, &args.slack_events);
    }
    let word = args.word.as_deref().unwrap_or_default();
    let request = CreateHookRequest {
        room: room_id(client, &args.room).await?,
        kind: kind.into(),
        name: args.name.clone(),
        url,
        command: word.strip_prefix('/').unwrap_or(word).to_owned(),
        allow_mentions: args.allow_mentions,
        ..CreateHookRequest::default()
    };
    let hook = client.create_hook(request, &secret).await.map_err(mark_new_secret)?;
    show_secret(output, &hook, &secret, origin)
}

fn warn_if_orphaned(hook: &Hook) {
    if hook.orphaned && hook.kind() != HookKind::Incoming {
        eprintln!(
            "warning: this webhook's creator has left, so it receives nothing until you run `hansard hook adopt`"
        );
    }
}

async fn adopt(
    client: &Client,
    output: Output,
    old: Hook,
    url: Option<String>,
    secret: &SecretArgs,
    web: &WebUrlArgs,
) -> Result<()> {
    if !old.orphaned {
        return Err(Failure::usage("only a room owner can adopt a webhook, and only after its creator has left").into());
    }
    if url.is_none() && old.kind() != HookKind::Incoming {
        let text = format!(
            "this webhook sends the room's messages to {:?}; check who controls that address, then pass it or another one with --url",
            old.url
        );
        return Err(Failure::usage(text).into());
    }
    let (origin, secret) = (web.origin(old.kind())?, secret.read_or_generate(old.kind())?);
    let Hook { id, room, kind, name, command, allow_mentions, .. } = old;
    let request = CreateHookRequest {
        room: room.clone(),
        kind,
        name,
        url: url.unwrap_or_default(),
        command,
        allow_mentions,
        ..CreateHookRequest::default()
    };
    // The old webhook goes last, so that a refusal changes nothing, unless it is itself the obstacle.
    match client.create_hook(request.clone(), &secret).await {
        Err(error) if matches!(error.reason(), Some("COMMAND_TAKEN" | "TOO_MANY_HOOKS")) => {
            client.revoke_hook(&room, &id).await?;
            show_secret(output, &client.create_hook(request, &secret).await?, &secret, origin)
        }
        created => {
            show_secret(output, &created?, &secret, origin)?;
            Ok(client.revoke_hook(&room, &id).await.map(drop)?)
        }
    }
}

/// Each run generates its own secret, so a retry with `--request-id` is refused if the first run took effect.
fn mark_new_secret(error: ClientError) -> anyhow::Error {
    match error.reason() {
        Some("REQUEST_REUSED") => anyhow::Error::new(error).context(NewSecret),
        _ => error.into(),
    }
}

fn show_secret(output: Output, hook: &Hook, secret: &HookSecret, origin: Option<String>) -> Result<()> {
    let (key, label, value) = match origin {
        Some(origin) => ("url", "URL", origin + &secret.path(hook)),
        None => ("signingSecret", "signing secret", secret.signing_secret()),
    };
    if output == Output::Json {
        return print::line(&json!({"id": hook.id, "room": hook.room, key: value}).to_string());
    }
    eprintln!("note: the {label} is shown only once; store it like a password");
    print::line(&value)
}

fn show_change(output: Output, verb: &str, hook: &str, seq: u64) -> Result<()> {
    match output {
        Output::Table => print::line(&format!("{verb} {hook}")),
        Output::Json => print::line(&json!({"id": hook, "seq": seq.to_string()}).to_string()),
    }
}

impl WhichHook {
    async fn find(&self, client: &Client) -> Result<Hook> {
        Ok(pick(client.hooks(&room_id(client, &self.room).await?).await?, &self.hook)?)
    }

    /// Returns the ids of the room and the webhook. An id is not looked up, so that a revocation can be retried.
    async fn ids(&self, client: &Client) -> Result<(String, String)> {
        if is_id(&self.hook) {
            return Ok((room_id(client, &self.room).await?, self.hook.to_ascii_lowercase()));
        }
        self.find(client).await.map(|hook| (hook.room, hook.id))
    }
}

fn pick(mut hooks: Vec<Hook>, wanted: &str) -> Result<Hook, Failure> {
    let word = wanted.strip_prefix('/').filter(|word| !word.is_empty());
    hooks.retain(|hook| match is_id(wanted) {
        true => hook.id.eq_ignore_ascii_case(wanted),
        false => normalized(&hook.name) == normalized(wanted) || word == Some(hook.command.as_str()),
    });
    if hooks.len() > 1 {
        let ids = hooks.iter().map(|hook| hook.id.as_str()).collect::<Vec<_>>().join(", ");
        return Err(Failure::usage(format!("{wanted:?} matches several webhooks; use one of these ids: {ids}")));
    }
    let unknown = || Failure::not_found(format!("the room has no webhook {wanted:?}; see `hansard hook list ROOM`"));
    hooks.pop().ok_or_else(unknown)
}

async fn list(client: &Client, output: Output, room: &str) -> Result<()> {
    let hooks = client.hooks(&room_id(client, room).await?).await?;
    if output == Output::Json {
        return hooks.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(client, hooks.iter().map(|hook| hook.creator.as_str())).await;
    let rows = hooks.iter().map(|hook| {
        let kind = match hook.kind() {
            HookKind::Incoming => "incoming".to_owned(),
            HookKind::Outgoing => "outgoing".to_owned(),
            HookKind::Command => format!("/{}", hook.command),
            HookKind::Unspecified => String::new(),
        };
        vec![
            hook.id.clone(),
            hook.name.clone(),
            kind,
            names.show(&hook.creator).to_owned(),
            if hook.url.is_empty() { hook.host.clone() } else { hook.url.clone() },
            state_cell(hook.state()).to_owned() + if hook.orphaned { "; creator has left" } else { "" },
            if hook.delivered_seq == 0 { String::new() } else { hook.delivered_seq.to_string() },
            hook.last_failure.as_ref().map_or_else(String::new, failure_cell),
        ]
    });
    render::table(&["id", "name", "kind", "creator", "target", "state", "delivered seq", "last failure"], rows)
}

fn state_cell(state: HookState) -> &'static str {
    match state {
        HookState::Unspecified => "",
        HookState::Active => "active",
        HookState::Failing => "failing",
        HookState::Paused => "paused",
        HookState::Blocked => "blocked by the policy",
        HookState::NoAccess => "no access",
        HookState::SecretRevoked => "secret revoked: rotate it",
    }
}

fn failure_cell(failure: &HookFailure) -> String {
    let status = format!("status {}", failure.http_status);
    let cause = match failure.code() {
        HookFailureCode::Unspecified => "failed",
        HookFailureCode::Dns => "host not found",
        HookFailureCode::AddressNotAllowed => "address not allowed",
        HookFailureCode::Connection => "connection failed",
        HookFailureCode::Tls => "TLS handshake failed",
        HookFailureCode::Timeout => "timed out",
        HookFailureCode::Redirect => "redirect not followed",
        HookFailureCode::HttpStatus => status.as_str(),
        HookFailureCode::AnswerNotPosted => "answer not posted",
    };
    format!("{cause} at {} (attempt {})", render::time_cell(failure.time), failure.attempts)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::Exit;

    #[test]
    fn webhook_url_starts_with_the_first_web_address() {
        assert_eq!(http_origin("https://chat.example.com/").unwrap(), "https://chat.example.com");
        assert_eq!(http_origin("ws://127.0.0.1:1/v1/connect,ws://127.0.0.1:2").unwrap(), "http://127.0.0.1:1");
        for wrong in ["", "chat.example.com", "ftp://chat.example.com", "https://"] {
            assert_eq!(http_origin(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn webhook_is_selected_only_by_a_unique_name_or_its_id() {
        let (first, second) = ("a".repeat(32), "b".repeat(32));
        let hook = |id: &str, name: &str, command: &str| Hook {
            id: id.into(),
            name: name.into(),
            command: command.into(),
            ..Hook::default()
        };
        let hooks = vec![hook(&first, "CI", ""), hook(&second, "CI", "deploy"), hook("c", &first, "")];
        let picked = |wanted: &str| {
            pick(hooks.clone(), wanted).map(|hook| hook.id).map_err(|no| crate::exit::exit_code(&no.into()))
        };
        assert_eq!(picked(&first), Ok(first.clone()));
        assert_eq!(picked("/deploy"), Ok(second.clone()));
        assert_eq!(picked("CI"), Err(Exit::Usage));
        assert_eq!(picked("/"), Err(Exit::NotFound));
    }
}
