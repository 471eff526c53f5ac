//! The credentials for a bucket, from the environment or from a file in the format of the AWS tools. They are never
//! part of a command line.

use std::env;
use std::path::{Path, PathBuf};

use crate::error::ObjectsError;

/// The access key for a bucket.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    pub(crate) id: String,
    pub(crate) secret: String,
    pub(crate) session: Option<String>,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Credentials")
    }
}

impl Credentials {
    /// `AWS_ACCESS_KEY_ID` with `AWS_SECRET_ACCESS_KEY` (and `AWS_SESSION_TOKEN`), or the profile `AWS_PROFILE` of
    /// `AWS_SHARED_CREDENTIALS_FILE`, which is `~/.aws/credentials` where nothing is said. No machine is asked for any.
    ///
    /// # Errors
    /// There are none, or the file can't be read.
    pub fn from_environment() -> Result<Self, ObjectsError> {
        let of = |name: &str| env::var(name).ok().filter(|value| !value.is_empty());
        if let (Some(id), Some(secret)) = (of("AWS_ACCESS_KEY_ID"), of("AWS_SECRET_ACCESS_KEY")) {
            return Ok(Self { id, secret, session: of("AWS_SESSION_TOKEN") });
        }
        let file = of("AWS_SHARED_CREDENTIALS_FILE").map(PathBuf::from);
        let file = file.or_else(|| Some(PathBuf::from(of("HOME")?).join(".aws/credentials")).filter(|f| f.exists()));
        let none = "a bucket needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_SHARED_CREDENTIALS_FILE";
        let file = file.ok_or_else(|| ObjectsError::Credentials(none.to_owned()))?;
        Self::from_file(&file, &of("AWS_PROFILE").unwrap_or_else(|| "default".to_owned()))
    }

    /// A profile of such a file.
    ///
    /// # Errors
    /// It can't be read, or has no keys there.
    pub fn from_file(file: &Path, profile: &str) -> Result<Self, ObjectsError> {
        let shown = file.display();
        let text = hansard_text::read(file)
            .map_err(|error| ObjectsError::Credentials(format!("reading credentials from {shown}: {error}")))?;
        let none = || ObjectsError::Credentials(format!("{shown} has no keys under [{profile}]"));
        Self::parse(&text, profile).ok_or_else(none)
    }

    fn parse(text: &str, profile: &str) -> Option<Self> {
        let lines = text.lines().map(str::trim).skip_while(|line| {
            let name = line.strip_prefix('[').and_then(|line| line.strip_suffix(']'));
            name.map(str::trim) != Some(profile)
        });
        let (mut id, mut secret, mut session) = (None, None, None);
        for line in lines.skip(1).take_while(|line| !line.starts_with('[')) {
            let Some((key, value)) = line.split_once('=') else { continue };
            let value = Some(value.trim().to_owned()).filter(|value| !value.is_empty());
            match key.trim() {
                "aws_access_key_id" => id = value,
                "aws_secret_access_key" => secret = value,
                "aws_session_token" => session = value,
                _ => {}
            }
        }
        Some(Self { id: id?, secret: secret?, session })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_profile_is_read_and_nothing_is_shown() {
        let text = "[default]\naws_access_key_id = a\n\n[ backup ]\n# keys\naws_access_key_id=b\naws_secret_access_key = c=d\n[x]\n";
        let found = Credentials::parse(text, "backup").unwrap();
        assert_eq!((&*found.id, &*found.secret, &found.session), ("b", "c=d", &None));
        assert_eq!(Credentials::parse(text, "default"), None, "half a pair is none");
        assert_eq!(Credentials::parse(text, "other"), None);
        assert_eq!(format!("{found:?}"), "Credentials");
    }
}
