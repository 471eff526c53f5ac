//! `hansard key`: manages the key file for encryption at rest, its escrow copy, certificates and the Web Push key.

use std::io::{BufRead, IsTerminal};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hansard_backup::escrow;
use hansard_command::files;
use hansard_kubernetes::{CertificatesArgs, write_certificates};
use hansard_runtime::text;
use hansard_storage::{ClusterKey, KeyFile, KeySource, Keyring, keys_needed};
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};

use crate::exit::{Exit, Failure};
use crate::output::print;

/// The minimum length of a passphrase, in characters. It protects all messages for years, so eight are not enough.
const MIN_PASSPHRASE_CHARS: usize = 12;

#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Create a cluster key file for encryption at rest.
    ///
    /// Copy the file to every node, and pass it with --cluster-key.
    ///
    /// WARNING: if you lose the file, the nodes' data and the backups cannot be read. Keep a copy made with `hansard
    /// key escrow`.
    Make(FileArgs),
    /// Add a new encryption key to a key file. The older keys remain for decryption.
    ///
    /// Copy the file to all nodes first, then restart them one at a time. Each node re-encrypts its data with the new
    /// key. Keep an older key for as long as `hansard backup list` shows it.
    Rotate(FileArgs),
    /// List the keys in key files, and check that all the files match.
    Check(CheckArgs),
    /// Write a passphrase-protected copy of a key file, for storage elsewhere.
    Escrow(CopyArgs),
    /// Restore a key file from a copy made by `key escrow`.
    Restore(CopyArgs),
    /// Create the VAPID key for Web Push, for use with `hansard worker push --vapid-key`.
    Vapid(FileArgs),
    /// Issue or renew the certificates of nodes, routers and workers, or replace their CA.
    ///
    /// Creates a certificate authority (CA) if the directory has none. The certificates are valid for a year.
    ///
    /// WARNING: the holder of ca.key can read all messages and impersonate any user. Do not install it on the servers.
    Certificates(CertificatesArgs),
}

#[derive(Debug, Args)]
pub(crate) struct FileArgs {
    /// The key file.
    #[arg(value_name = "FILE")]
    file: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// Key files, such as those of several nodes.
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Also show which keys are still needed by the node with this data directory.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct CopyArgs {
    /// The input file.
    #[arg(value_name = "FROM")]
    from: PathBuf,
    /// The output file, which must not exist yet.
    #[arg(value_name = "TO")]
    to: PathBuf,
    /// A file whose first line is the passphrase [default: the first line of standard input].
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
}

pub(crate) fn run(command: KeyCommand) -> Result<Exit> {
    match command {
        KeyCommand::Make(FileArgs { file }) => {
            files::write_new(&file, &Keyring::new(ClusterKey::generate()?).text())?;
            print::line(&format!(
                "created {}; keep a copy with `hansard key escrow`: data and backups cannot be read without it",
                file.display()
            ))?;
            print_encryption_key(&file)?;
        }
        KeyCommand::Rotate(FileArgs { file }) => {
            let ring = KeyFile(file.clone()).keyring()?.with(ClusterKey::generate()?)?;
            files::write_private(&file, ring.text().as_bytes())?;
            print_encryption_key(&file)?;
        }
        KeyCommand::Vapid(FileArgs { file }) => {
            files::write_new(&file, &KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?.serialize_pem())?;
            print::line(&format!(
                "keep a copy of {}: changing the key invalidates all push subscriptions",
                file.display()
            ))?;
        }
        KeyCommand::Certificates(args) => write_certificates(&args)?,
        KeyCommand::Check(args) => return check(&args),
        KeyCommand::Escrow(args) => {
            let ring = KeyFile(args.from.clone()).keyring()?;
            files::write_new(&args.to, &escrow::encrypt(&ring, passphrase(&args, true)?.as_bytes())?)?;
            print::line(&format!(
                "wrote {}; you need this file and the passphrase to restore the keys, so keep both, in separate places",
                args.to.display()
            ))?;
        }
        KeyCommand::Restore(args) => {
            let copy = text::read(&args.from).with_context(|| format!("cannot read {}", args.from.display()))?;
            let ring = escrow::decrypt(&copy, passphrase(&args, false)?.as_bytes())
                .with_context(|| format!("cannot restore the keys from {}", args.from.display()))?;
            files::write_new(&args.to, &ring.text())?;
            print_encryption_key(&args.to)?;
        }
    }
    Ok(Exit::Ok)
}

fn print_encryption_key(file: &Path) -> Result<()> {
    let ring = KeyFile(file.to_owned()).keyring()?;
    print::line(&format!("{} encrypts with key {}", file.display(), ring.newest().id()))
}

fn check(args: &CheckArgs) -> Result<Exit> {
    let needed = args.data.as_deref().map(keys_needed).transpose()?;
    let mut first: Option<Keyring> = None;
    for file in &args.files {
        let ring = KeyFile(file.clone()).keyring()?;
        print::line(&format!("{}:", file.display()))?;
        for (at, key) in ring.keys().iter().enumerate() {
            let key_use = if at == 0 { "encrypts" } else { "decrypts" };
            let is_needed = needed.as_ref().map(|needed| needed.contains(&key.id()));
            let need_note = match is_needed {
                Some(true) => ", needed here",
                Some(false) if at > 0 => ", unused here",
                _ => "",
            };
            print::line(&format!("  {} {key_use}{need_note}", key.id()))?;
        }
        if let Some(id) = needed.iter().flatten().find(|id| ring.keys().iter().all(|key| key.id() != **id)) {
            return Err(
                Failure::usage(format!("{} does not contain key {id}, which the data needs", file.display())).into()
            );
        }
        if first.as_ref().is_some_and(|first| *first != ring) {
            let (file, other) = (file.display(), args.files[0].display());
            return Err(Failure::usage(format!(
                "{file} and {other} contain different keys; all nodes need the same file"
            ))
            .into());
        }
        first.get_or_insert(ring);
    }
    Ok(Exit::Ok)
}

fn passphrase(args: &CopyArgs, is_new: bool) -> Result<String> {
    let given = match &args.passphrase_file {
        Some(file) => text::read(file).with_context(|| format!("cannot read {}", file.display()))?,
        None => {
            let mut line = String::new();
            if std::io::stdin().is_terminal() {
                eprint!("Passphrase (visible as you type): ");
            }
            std::io::stdin().lock().read_line(&mut line)?;
            line
        }
    };
    let given = given.lines().next().unwrap_or_default().trim().to_owned();
    if is_new && given.chars().count() < MIN_PASSPHRASE_CHARS {
        let message = format!(
            "the passphrase protects all messages and must have at least {MIN_PASSPHRASE_CHARS} characters, such as four words"
        );
        return Err(Failure::usage(message).into());
    }
    Ok(given)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_make_refuses_existing_file_and_rotate_keeps_old_key() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("cluster.key");
        assert!(run(KeyCommand::Make(FileArgs { file: file.clone() })).is_ok());
        let created = KeyFile(file.clone()).keyring().unwrap();
        assert!(run(KeyCommand::Make(FileArgs { file: file.clone() })).is_err());
        assert!(run(KeyCommand::Rotate(FileArgs { file: file.clone() })).is_ok());
        let rotated = KeyFile(file).keyring().unwrap();
        assert!(rotated.keys().len() == 2 && rotated.keys()[1] == *created.newest());
    }
}
