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
    /// Reads `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and the optional `AWS_SESSION_TOKEN`. If those are unset,
    /// reads the profile `AWS_PROFILE` from `AWS_SHARED_CREDENTIALS_FILE`, which defaults to `~/.aws/credentials`. No
    /// metadata service is contacted.
    ///
    /// # Errors
    /// Fails if no credentials are found, or the file cannot be read.
    pub fn from_environment() -> Result<Self, ObjectsError> {
        let var = |name: &str| env::var(name).ok().filter(|value| !value.is_empty());
        if let (Some(id), Some(secret)) = (var("AWS_ACCESS_KEY_ID"), var("AWS_SECRET_ACCESS_KEY")) {
            return Ok(Self { id, secret, session: var("AWS_SESSION_TOKEN") });
        }
        let file = var("AWS_SHARED_CREDENTIALS_FILE").map(PathBuf::from);
        let file = file.or_else(|| Some(PathBuf::from(var("HOME")?).join(".aws/credentials")).filter(|f| f.exists()));
        let missing = "a bucket needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_SHARED_CREDENTIALS_FILE";
        let file = file.ok_or_else(|| ObjectsError::Credentials(missing.to_owned()))?;
        Self::from_file(&file, &var("AWS_PROFILE").unwrap_or_else(|| "default".to_owned()))
    }

    /// Reads a profile from an AWS credentials file.
    pub fn from_file(file: &Path, profile: &str) -> Result<Self, ObjectsError> {
        let shown = file.display();
        let text = hansard_text::read(file)
            .map_err(|error| ObjectsError::Credentials(format!("reading credentials from {shown}: {error}")))?;
        let missing = || ObjectsError::Credentials(format!("{shown} has no keys under [{profile}]"));
        Self::parse(&text, profile).ok_or_else(missing)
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
    fn profile_is_parsed_and_debug_hides_keys() {
        let text = "[default]\naws_access_key_id = a\n\n[ backup ]\n# keys\naws_access_key_id=b\naws_secret_access_key = c=d\n[x]\n";
        let found = Credentials::parse(text, "backup").unwrap();
        assert_eq!((&*found.id, &*found.secret, &found.session), ("b", "c=d", &None));
        assert_eq!(Credentials::parse(text, "default"), None, "the secret key is missing");
        assert_eq!(Credentials::parse(text, "other"), None);
        assert_eq!(format!("{found:?}"), "Credentials");
    }
}
