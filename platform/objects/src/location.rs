//! The location of an object store, as text: `/srv/backup`, `file:///srv/backup`,
//! `s3://bucket/prefix?region=…&endpoint=…`.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use percent_encoding::percent_decode_str;

use crate::error::ObjectsError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Location {
    Directory(PathBuf),
    Bucket {
        bucket: String,
        /// The prefix of all object names. May be empty.
        prefix: String,
        region: String,
        /// The URL of a store other than AWS, such as `https://host:port`.
        endpoint: Option<String>,
        /// Whether writes send the header `x-amz-checksum-sha256`, which some stores reject.
        checksums: bool,
    },
}

impl FromStr for Location {
    type Err = ObjectsError;

    fn from_str(text: &str) -> Result<Self, ObjectsError> {
        let bad = |why: &str| ObjectsError::Location(format!("invalid storage location {text:?}: {why}"));
        if let Some(rest) = text.strip_prefix("s3://") {
            return bucket(rest).map_err(|why| bad(&why));
        }
        let path = match text.strip_prefix("file://") {
            Some(path) if path.starts_with('/') => decoded(path).map_err(|why| bad(&why))?,
            Some(_) => return Err(bad("file:// requires an absolute path, such as file:///srv/backup")),
            None if text.contains("://") => return Err(bad("only file:// and s3:// are supported")),
            None if text.is_empty() => return Err(bad("expected a directory or s3://BUCKET/PREFIX")),
            None => text.to_owned(),
        };
        Ok(Self::Directory(path.into()))
    }
}

fn bucket(rest: &str) -> Result<Location, String> {
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (bucket, prefix) = path.split_once('/').unwrap_or((path, ""));
    let is_name_byte = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b".-".contains(&byte);
    if bucket.is_empty() || !bucket.bytes().all(is_name_byte) {
        return Err("a bucket name must consist of lower-case letters, digits, dots and dashes".to_owned());
    }
    let (mut region, mut endpoint, mut plaintext, mut checksums) = (None, None, false, true);
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        match key {
            "region" => region = Some(decoded(value)?),
            "endpoint" => endpoint = Some(decoded(value)?.trim_end_matches('/').to_owned()),
            "plaintext" if value == "true" => plaintext = true,
            "checksums" if value == "false" => checksums = false,
            _ => {
                return Err(format!(
                    "unknown option {key:?}; expected region, endpoint, plaintext=true or checksums=false"
                ));
            }
        }
    }
    if let Some(endpoint) = &endpoint {
        let host = endpoint.strip_prefix("http://").map(|rest| rest.rsplit_once(':').map_or(rest, |(host, _)| host));
        let loopback = host.is_some_and(|host| ["127.0.0.1", "localhost", "[::1]"].contains(&host));
        if host.is_none() && !endpoint.starts_with("https://") {
            return Err("the endpoint must start with https://".to_owned());
        }
        if host.is_some() && !loopback && !plaintext {
            return Err("the endpoint is not encrypted: use https://, or add plaintext=true".to_owned());
        }
    }
    let prefix = decoded(prefix)?.trim_matches('/').to_owned();
    let region = region.unwrap_or_else(|| "us-east-1".to_owned());
    Ok(Location::Bucket { bucket: bucket.to_owned(), prefix, region, endpoint, checksums })
}

fn decoded(text: &str) -> Result<String, String> {
    let text = percent_decode_str(text).decode_utf8().map_err(|_| "invalid UTF-8".to_owned())?;
    Ok(text.into_owned())
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(path) => write!(f, "{}", path.display()),
            Self::Bucket { bucket, prefix, .. } if prefix.is_empty() => write!(f, "s3://{bucket}"),
            Self::Bucket { bucket, prefix, .. } => write!(f, "s3://{bucket}/{prefix}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locations_parse_and_errors_explain_the_mistake() {
        let read = |text: &str| text.parse::<Location>().map_err(|error| error.to_string());
        assert_eq!(read("file:///srv/a%20b"), Ok(Location::Directory("/srv/a b".into())));
        assert_eq!(read("./backup"), Ok(Location::Directory("./backup".into())));
        let bucket = |prefix: &str, region: &str, endpoint: Option<&str>| Location::Bucket {
            bucket: "chat".into(),
            prefix: prefix.into(),
            region: region.into(),
            endpoint: endpoint.map(str::to_owned),
            checksums: true,
        };
        assert_eq!(read("s3://chat"), Ok(bucket("", "us-east-1", None)));
        let local = "s3://chat/a/b/?endpoint=http://127.0.0.1:9000/&region=eu";
        assert_eq!(read(local), Ok(bucket("a/b", "eu", Some("http://127.0.0.1:9000"))));
        for (text, why) in [
            ("", "expected a directory"),
            ("file://srv", "absolute"),
            ("gs://chat", "file:// and s3://"),
            ("s3://", "a bucket name"),
            ("s3://chat?key=1", "unknown option \"key\""),
            ("s3://chat?endpoint=store:9000", "https://"),
            ("s3://chat?endpoint=http://store:9000", "not encrypted"),
        ] {
            assert!(read(text).unwrap_err().contains(why), "{text}");
        }
        assert!(read("s3://chat?endpoint=http://store:9000&plaintext=true").is_ok());
    }
}
