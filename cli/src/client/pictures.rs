//! `hansard avatar` and `hansard emoji`.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::Picture;
use hansard_files::Icon;

use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::lookup::people::{NameCache, person_id};
use crate::output::{Output, print, render};
use crate::pages;

/// The maximum size of an input image, chosen to exceed the size of a camera photo.
const MAX_FILE_BYTES: usize = 32 << 20;
/// The size to which an image is shrunk, so that the request fits into one session frame.
const MAX_SENT_BYTES: usize = 48 << 10;

#[derive(Debug, Args)]
pub(crate) struct AvatarArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: AvatarCommand,
}

#[derive(Debug, Subcommand)]
enum AvatarCommand {
    /// Set your avatar. The image is cropped to a centred square.
    Set {
        /// A PNG, JPEG, GIF or WebP file.
        file: PathBuf,
    },
    /// Download a user's avatar.
    Get {
        /// The user: an id, a user name or a token subject.
        person: String,
        /// The output file, which must not exist yet. The image is a JPEG or PNG.
        to: PathBuf,
    },
    /// Remove your avatar.
    Remove {
        /// Remove this user's avatar instead (operators).
        person: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct EmojiArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: EmojiCommand,
}

#[derive(Debug, Subcommand)]
enum EmojiCommand {
    /// List custom emoji.
    List,
    /// Add a custom emoji, for use as :NAME: in messages and reactions.
    Add {
        /// The name: 2 to 32 characters from a-z, 0-9, - and _.
        name: String,
        /// A PNG, JPEG, GIF or WebP file.
        file: PathBuf,
    },
    /// Download an emoji's image.
    Get {
        /// The emoji's name, without colons.
        name: String,
        /// The output file, which must not exist yet. The image is a JPEG or PNG.
        to: PathBuf,
    },
    /// Remove an emoji that you added. Operators can remove any emoji.
    Remove {
        /// The emoji's name, without colons.
        name: String,
    },
}

pub(crate) async fn avatar(args: &AvatarArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let person = match &args.command {
        AvatarCommand::Set { file } => client.set_face(read_and_shrink(file, Icon::Avatar).await?).await?,
        AvatarCommand::Remove { person: None } => client.remove_face("").await?,
        AvatarCommand::Remove { person: Some(person) } => {
            client.remove_face(&person_id(&client, person).await?).await?
        }
        AvatarCommand::Get { person, to } => {
            return store(&client.pictures(&[person_id(&client, person).await?], &[]).await?, person, to);
        }
    };
    if args.options.output == Output::Json { render::message(&person) } else { Ok(()) }
}

pub(crate) async fn emoji(args: &EmojiArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    match &args.command {
        EmojiCommand::List => list_emoji(&client, args.options.output).await,
        EmojiCommand::Add { name, file } => {
            Ok(client.add_emoji(name, read_and_shrink(file, Icon::Emoji).await?).await?)
        }
        EmojiCommand::Get { name, to } => store(&client.pictures(&[], std::slice::from_ref(name)).await?, name, to),
        EmojiCommand::Remove { name } => Ok(client.remove_emoji(name).await?),
    }
}

async fn list_emoji(client: &Client, output: Output) -> Result<()> {
    let mut all =
        pages::all(async |size, token| client.emoji(size, token).await.map(|page| (page.emoji, page.next_page_token)))
            .await?;
    all.sort_by(|a, b| a.name.cmp(&b.name));
    if output == Output::Json {
        return all.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(client, all.iter().map(|emoji| emoji.creator.as_str())).await;
    render::table(
        &["name", "added by"],
        all.into_iter().map(|emoji| vec![emoji.name, names.show(&emoji.creator).to_owned()]),
    )
}

async fn read_and_shrink(path: &Path, icon: Icon) -> Result<Vec<u8>> {
    let (shown, mut bytes) = (path.display(), Vec::new());
    let read = File::open(path).and_then(|file| file.take(MAX_FILE_BYTES as u64 + 1).read_to_end(&mut bytes));
    if read.with_context(|| format!("cannot read {shown}"))? <= MAX_FILE_BYTES
        && let Some(picture) = hansard_files::icon(bytes.into(), icon, MAX_SENT_BYTES).await
    {
        return Ok(picture.into());
    }
    Err(Failure::usage(format!("{shown} is too large or not an image; use a PNG, JPEG, GIF or WebP file")).into())
}

fn store(pictures: &[Picture], name: &str, to: &Path) -> Result<()> {
    let picture = pictures.first().ok_or_else(|| Failure::not_found(format!("no image found for {name:?}")))?;
    let written = File::create_new(to).and_then(|mut file| file.write_all(&picture.data));
    written.with_context(|| format!("cannot write {}", to.display()))?;
    print::line(&to.display().to_string())
}
