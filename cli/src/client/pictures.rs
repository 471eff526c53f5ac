//! `hansard face` and `hansard emoji`.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::Picture;
use hansard_files::Icon;

use super::pages;
use crate::connect::{ConnectArgs, RepeatArgs};
use crate::exit::Failure;
use crate::lookup::people::{NameCache, person_id};
use crate::output::{Output, print, render};

/// The largest file that is read: more than a camera's photo takes.
const MAX_FILE_BYTES: usize = 32 << 20;
/// What a picture is shrunk to, so that its request fits into a session's frame.
const MAX_SENT_BYTES: usize = 48 << 10;

/// `face …`
#[derive(Debug, Args)]
pub(crate) struct FaceArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    #[command(subcommand)]
    command: FaceCommand,
}

#[derive(Debug, Subcommand)]
enum FaceCommand {
    /// Set your picture. Its middle square is kept.
    Set {
        /// A PNG, JPEG, GIF or WebP file.
        file: PathBuf,
    },
    /// Store somebody's picture here.
    Get {
        /// Whose: an id, a user name, or the subject of the person's tokens.
        person: String,
        /// Where to store it, as JPEG or PNG; a file that is there is left alone.
        to: PathBuf,
    },
    /// Remove your picture.
    Remove {
        /// For operators: that of somebody else.
        person: Option<String>,
    },
}

/// `emoji …`
#[derive(Debug, Args)]
pub(crate) struct EmojiArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    #[command(subcommand)]
    command: EmojiCommand,
}

#[derive(Debug, Subcommand)]
enum EmojiCommand {
    /// List the emoji that people have added.
    List,
    /// Add an emoji, which texts and reactions name as :NAME:.
    Add {
        /// Its name: 2 to 32 of a-z, 0-9, - and _.
        name: String,
        /// A PNG, JPEG, GIF or WebP file.
        file: PathBuf,
    },
    /// Store an emoji's picture here.
    Get {
        /// Its name, without colons.
        name: String,
        /// Where to store it, as JPEG or PNG; a file that is there is left alone.
        to: PathBuf,
    },
    /// Remove an emoji that you have added; operators remove any.
    Remove {
        /// Its name, without colons.
        name: String,
    },
}

/// Runs a command about a person's picture.
pub(crate) async fn face(args: &FaceArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let person = match &args.command {
        FaceCommand::Set { file } => client.set_face(shrunk(file, Icon::Face).await?).await?,
        FaceCommand::Remove { person: None } => client.remove_face("").await?,
        FaceCommand::Remove { person: Some(person) } => client.remove_face(&person_id(&client, person).await?).await?,
        FaceCommand::Get { person, to } => {
            return store(&client.pictures(&[person_id(&client, person).await?], &[]).await?, person, to);
        }
    };
    if args.options.output == Output::Json { render::message(&person) } else { Ok(()) }
}

/// Runs a command about custom emoji.
pub(crate) async fn emoji(args: &EmojiArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    match &args.command {
        EmojiCommand::List => list_emoji(&client, args.options.output).await,
        EmojiCommand::Add { name, file } => Ok(client.add_emoji(name, shrunk(file, Icon::Emoji).await?).await?),
        EmojiCommand::Get { name, to } => store(&client.pictures(&[], std::slice::from_ref(name)).await?, name, to),
        EmojiCommand::Remove { name } => Ok(client.remove_emoji(name).await?),
    }
}

async fn list_emoji(client: &Client, output: Output) -> Result<()> {
    let mut all =
        pages::all(async |size, token| client.emoji(size, token).await.map(|page| (page.emoji, page.next_page_token)))
            .await?;
    all.sort_by(|one, other| one.name.cmp(&other.name));
    if output == Output::Json {
        return all.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.learn(client, all.iter().map(|emoji| emoji.creator.as_str())).await;
    render::table(
        &["name", "added by"],
        all.into_iter().map(|emoji| vec![emoji.name, names.show(&emoji.creator).to_owned()]),
    )
}

/// The picture of a file, small enough to be sent.
async fn shrunk(path: &Path, icon: Icon) -> Result<Vec<u8>> {
    let (shown, mut bytes) = (path.display(), Vec::new());
    let read = File::open(path).and_then(|file| file.take(MAX_FILE_BYTES as u64 + 1).read_to_end(&mut bytes));
    if read.with_context(|| format!("can't read {shown}"))? <= MAX_FILE_BYTES
        && let Some(picture) = hansard_files::icon(bytes.into(), icon, MAX_SENT_BYTES).await
    {
        return Ok(picture.into());
    }
    Err(Failure::usage(format!("{shown} is no picture or too large: give a PNG, JPEG, GIF or WebP file")).into())
}

fn store(found: &[Picture], of: &str, to: &Path) -> Result<()> {
    let picture = found.first().ok_or_else(|| Failure::not_found(format!("there is no picture of {of:?}")))?;
    let written = File::create_new(to).and_then(|mut file| file.write_all(&picture.data));
    written.with_context(|| format!("can't write {}", to.display()))?;
    print::line(&to.display().to_string())
}
