//! `hansard key certificates`: keeps the CA and the role certificates in a directory.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use hansard_command::exit::Failure;
use hansard_command::{files, print};
use hansard_dev::signing::now_s;

use crate::authority::{Authority, BUNDLE_FILE, KEY_FILE, NEXT_KEY_FILE, ROLES, Step, role_names};

#[derive(Debug, Args)]
pub struct CertificatesArgs {
    /// The directory of the CA and the certificates.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Give each of these offices its own certificates, in a subdirectory.
    #[arg(long, value_delimiter = ',', value_name = "NAME,...", value_parser = parse_office)]
    offices: Vec<String>,
    /// Perform one of the three steps that replace the CA. Install the files everywhere before the next step.
    #[arg(long, value_name = "STEP")]
    replace_ca: Option<Step>,
}

pub(crate) fn parse_office(name: &str) -> Result<String, String> {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let is_label = (1..=63).contains(&name.len()) && name.chars().all(is_allowed) && name.trim_matches('-') == name;
    is_label.then(|| name.to_owned()).ok_or_else(|| "use lower-case letters, digits and hyphens".to_owned())
}

/// Issues new role certificates. Creates the CA if the directory has none.
pub fn write_certificates(args: &CertificatesArgs) -> Result<()> {
    let (folder, now_s) = (&args.folder, now_s());
    let refuse = |reason: &str| Err(Failure::usage(format!("{} {reason}", folder.display())).into());
    let mut authority = match (read(folder, BUNDLE_FILE)?, read(folder, KEY_FILE)?) {
        (Some(bundle), Some(key)) => Authority::parse(&bundle, &key, read(folder, NEXT_KEY_FILE)?.as_deref())?,
        (None, None) if args.replace_ca.is_none() => Authority::generate(now_s)?,
        (None, None) => return refuse("has no CA to replace"),
        // Running processes would reject the certificates of a new CA.
        _ => return refuse("has only one of ca.crt and ca.key: restore the other, or use an empty directory"),
    };
    if let Some(step) = args.replace_ca {
        authority.apply(step, now_s)?;
    }
    // Issuing comes first, so that an unusable CA is left unchanged.
    let mut identities = Vec::new();
    let offices = args.offices.iter().map(|office| Some(office.as_str()));
    for office in offices.chain(args.offices.is_empty().then_some(None)) {
        for (name, role) in ROLES {
            let into = folder.join(office.unwrap_or_default());
            identities.push((into, name, authority.issue(&role_names(role, office), now_s)?));
        }
    }

    files::private_directory(folder)?;
    for (name, content) in authority.files() {
        let path = folder.join(name);
        match content {
            Some(content) => files::write_private(&path, content.as_bytes())?,
            None if path.exists() => std::fs::remove_file(&path)?,
            None => {}
        }
    }
    for (into, name, identity) in identities {
        files::private_directory(&into)?;
        files::write_private(&into.join(format!("{name}.key")), identity.key.as_bytes())?;
        files::write_private(&into.join(format!("{name}.crt")), identity.certificate.as_bytes())?;
    }
    let next = match authority.next_step() {
        Step::Add => "",
        Step::Switch => ", and then continue with --replace-ca switch",
        Step::Drop => ", and then continue with --replace-ca drop",
    };
    print::line(&format!("issued certificates in {}; install them and ca.crt everywhere{next}", folder.display()))
}

fn read(folder: &Path, name: &str) -> Result<Option<String>> {
    let path = folder.join(name);
    match std::fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        text => text.map(Some).with_context(|| format!("cannot read {}", path.display())),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use hansard_runtime::net::{Role, Tls, TlsPaths};

    use super::*;

    fn run(folder: &Path, replace_ca: Option<Step>) -> Result<()> {
        write_certificates(&CertificatesArgs { folder: folder.to_owned(), offices: Vec::new(), replace_ca })
    }

    /// Loads a copy of the node's files, as a machine on which they were installed would.
    fn install(folder: &Path) -> Arc<Tls> {
        let machine = tempfile::tempdir_in(folder).unwrap().keep();
        let [cert, key, ca] = ["node.crt", "node.key", "ca.crt"].map(|name| {
            std::fs::copy(folder.join(name), machine.join(name)).unwrap();
            machine.join(name)
        });
        Tls::load(&TlsPaths::mutual(cert, key, ca)).unwrap()
    }

    async fn connects(client: &Tls, server: &Tls) -> bool {
        let (near, far) = tokio::io::duplex(16 << 10);
        let (accepted, connected) =
            tokio::join!(server.accept(Box::new(far)), client.connect(Box::new(near), "node:7400", Role::Node));
        accepted.is_ok() && connected.is_ok()
    }

    #[tokio::test]
    async fn consecutive_steps_trust_each_other_and_the_last_rejects_the_old_ca() {
        let folder = tempfile::tempdir().unwrap();
        let mut machines = Vec::new();
        // Each step is repeated, as after an interruption.
        for step in [None, Some(Step::Add), Some(Step::Switch), Some(Step::Drop)].into_iter().flat_map(|step| [step; 2])
        {
            run(folder.path(), step).unwrap();
            machines.push(install(folder.path()));
        }
        for pair in machines.windows(2) {
            assert!(connects(&pair[0], &pair[1]).await && connects(&pair[1], &pair[0]).await);
        }
        assert!(!connects(&machines[3], &machines[7]).await);
        assert!(!folder.path().join(NEXT_KEY_FILE).exists());
    }

    #[test]
    fn skipped_step_and_missing_key_are_refused() {
        let folder = tempfile::tempdir().unwrap();
        let error = |step| run(folder.path(), step).unwrap_err().to_string();
        assert!(error(Some(Step::Add)).contains("no CA to replace"));
        run(folder.path(), None).unwrap();
        assert!(error(Some(Step::Switch)).contains("is `add`"));
        run(folder.path(), Some(Step::Add)).unwrap();
        assert!(error(Some(Step::Drop)).contains("is `switch`"));
        std::fs::remove_file(folder.path().join(KEY_FILE)).unwrap();
        assert!(error(None).contains("restore the other"));
    }

    #[test]
    fn switch_that_wrote_only_the_key_can_be_repeated() {
        let folder = tempfile::tempdir().unwrap();
        run(folder.path(), None).unwrap();
        run(folder.path(), Some(Step::Add)).unwrap();
        std::fs::copy(folder.path().join(NEXT_KEY_FILE), folder.path().join(KEY_FILE)).unwrap();
        run(folder.path(), Some(Step::Switch)).unwrap();
        run(folder.path(), Some(Step::Drop)).unwrap();
        let path = |name| folder.path().join(name);
        TlsPaths::mutual(path("router.crt"), path("router.key"), path("ca.crt")).check(Role::Router).unwrap();
    }

    #[test]
    fn office_certificate_is_valid_only_at_its_site() {
        let folder = tempfile::tempdir().unwrap();
        let args = CertificatesArgs { folder: folder.path().into(), offices: vec!["boston".into()], replace_ca: None };
        write_certificates(&args).unwrap();
        let path = |name| folder.path().join(name);
        let paths = TlsPaths::mutual(path("boston/node.crt"), path("boston/node.key"), path("ca.crt"));
        assert!(paths.check_site("boston").is_ok() && paths.check_site("denver").is_err());
        assert!(parse_office("../boston").is_err());
    }
}
