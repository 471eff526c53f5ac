//! The options with which commands connect to a router: `--router`, `--token`, `--ca` and `--output`.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_client::{Client, Config, RequestId, Token, TokenFuture};
use hansard_runtime::text;

use crate::exit::Failure;
use crate::output::Output;
use crate::output::waiting::waiting_for;

/// How long a command retries a router that refuses connections. This is long enough for a router to restart.
const ROUTER_ABSENT_TIMEOUT: Duration = Duration::from_secs(1);

/// The `--help` heading for the options that all commands share. A command's own options are listed first.
const CONNECTION: &str = "Common options";

/// The routers to connect to, the caller's token and the output format.
#[derive(Debug, Clone, Args)]
pub(crate) struct ConnectArgs {
    /// Comma-separated router URLs, such as http://127.0.0.1:7500. If one fails, the next is tried.
    #[arg(long, env = "HANSARD_ROUTER", value_delimiter = ',', value_name = "URL", global = true, help_heading = CONNECTION)]
    pub(crate) router: Vec<String>,
    /// Your access token. Prefer the environment variable, because other users of this machine can see flags.
    #[arg(long, env = "HANSARD_TOKEN", hide_env_values = true, value_name = "TOKEN", global = true, help_heading = CONNECTION)]
    pub(crate) token: Option<String>,
    /// A file containing your access token. It is read again for each new session.
    #[arg(long, env = "HANSARD_TOKEN_FILE", value_name = "FILE", conflicts_with = "token", global = true, help_heading = CONNECTION)]
    pub(crate) token_file: Option<PathBuf>,
    /// A PEM file of CA certificates to trust for HTTPS routers [default: the system's CAs].
    #[arg(long, env = "HANSARD_CA", value_name = "FILE", global = true, help_heading = CONNECTION)]
    pub(crate) ca: Option<PathBuf>,
    /// The output format.
    #[arg(long, env = "HANSARD_OUTPUT", value_enum, default_value_t, global = true, help_heading = CONNECTION)]
    pub(crate) output: Output,
}

/// The option for safely retrying a command that changes state.
#[derive(Debug, Clone, Args)]
pub(crate) struct RetryArgs {
    /// Retry a command whose outcome was unknown, using the request id that it printed. The command takes effect at
    /// most once, and prints the result. Read-only commands do not need it. If the cluster archives history, retry
    /// within 90 days.
    #[arg(long, value_name = "ID", global = true, help_heading = CONNECTION)]
    pub(crate) request_id: Option<RequestId>,
}

impl RetryArgs {
    /// Gives the client the request id from the command line, if there is one.
    pub(crate) fn with(&self, client: Client) -> Client {
        self.request_id.map_or(client.clone(), |id| client.with_request_id(id))
    }
}

impl ConnectArgs {
    /// Builds the SDK's configuration. Fails with a usage error if no router or token was given.
    pub(crate) fn config(&self) -> Result<Config> {
        if self.router.iter().all(String::is_empty) {
            return Err(Failure::usage(
                "no router specified; pass --router http://host:port or set HANSARD_ROUTER (with `hansard dev`: eval \
                 \"$(hansard dev env alice)\")",
            )
            .into());
        }
        let token = match (&self.token, &self.token_file) {
            (Some(token), _) => Token::Fixed(token.trim().to_owned()),
            (None, Some(file)) => token_from_file(file)?,
            (None, None) => {
                return Err(Failure::usage(
                    "no token specified; set HANSARD_TOKEN or pass --token (with `hansard dev`: eval \"$(hansard dev \
                     env alice)\")",
                )
                .into());
            }
        };
        let mut config = Config::new(self.router.iter().filter(|router| !router.is_empty()), "");
        config.token = token;
        config.agent = concat!("hansard/", env!("CARGO_PKG_VERSION")).to_owned();
        if let Some(ca) = &self.ca {
            let pem = std::fs::read(ca)
                .with_context(|| format!("cannot read the CA certificates in {} (--ca)", ca.display()))?;
            config.ca_pem = Some(text::utf8(pem));
        }
        Ok(config)
    }

    /// Connects to a router. Retries for up to 30 seconds, like a send, but fails sooner if no router is listening.
    pub(crate) async fn connect(&self) -> Result<Client> {
        Self::open(self.config()?).await
    }

    /// Like [`Self::connect`], for a long operation whose requests are each retried for up to `deadline`.
    pub(crate) async fn connect_with_deadline(&self, deadline: Duration) -> Result<Client> {
        Self::open(Config { deadline, ..self.config()? }).await
    }

    async fn open(mut config: Config) -> Result<Client> {
        config.connect_deadline = Duration::from_secs(30);
        config.absent_deadline = Some(ROUTER_ABSENT_TIMEOUT);
        let awaited = format!(
            "a session at {}: the routers are not responding, or cannot reach the cluster; check that --router \
             names a gRPC port, such as 7500",
            config.routers.join(", ")
        );
        let client = waiting_for(&awaited, Client::connect(config)).await?;
        client.on_provisional_call(note_provisional);
        Ok(client)
    }
}

/// Returns a token provider that reads the file again for each new session, so that a long-running command picks up a
/// refreshed token.
fn token_from_file(file: &Path) -> Result<Token> {
    read_token(file)?;
    let file = file.to_owned();
    let read = move || {
        let token = read_token(&file).map_err(|error| format!("{error:#}"));
        Box::pin(std::future::ready(token)) as TokenFuture
    };
    Ok(Token::Provider(Arc::new(read)))
}

fn read_token(file: &Path) -> Result<String> {
    let token = text::read(file);
    let token = token.with_context(|| format!("cannot read the token from {} (--token-file)", file.display()))?;
    Ok(token.trim().to_owned())
}

/// Says, once per run, that a change has no copy at a second site.
pub(crate) fn note_provisional() {
    static NOTE: std::sync::Once = std::sync::Once::new();
    NOTE.call_once(|| {
        eprintln!("note: this change is provisional: it has no off-site copy yet, and is lost if its site is destroyed")
    });
}
