//! Validates and converts imports and their manifests.

use data_encoding::HEXLOWER_PERMISSIVE;
use hansard_domain::meta::compliance::imports::{
    Digest, Import, ImportCount, MAX_EXPORT_ID_BYTES, MAX_EXPORT_NAME_BYTES, Manifest, SOURCES,
};

use super::{SECONDS, clamped_timestamp, micros, optional_timestamp, person_text};
use crate::fields::{self, Checked, InvalidField};
use crate::{reason, v1};

pub fn import(number: u64, import: Import, withdrawn_us: Option<i64>, now_us: i64) -> v1::Import {
    let convert = |counts: Vec<ImportCount>| -> Vec<v1::ImportCount> {
        counts.into_iter().map(|ImportCount { name, count }| v1::ImportCount { name, count }).collect()
    };
    v1::Import {
        number,
        state: import.state(now_us) as i32,
        manifest: Some(manifest(import.manifest)),
        requested_by: person_text(import.requested_by),
        requested: optional_timestamp(import.requested_us),
        approved_by: import.approved_by.map(person_text).unwrap_or_default(),
        expires: optional_timestamp(import.expires_us),
        ended: optional_timestamp(import.ended_us),
        imported: convert(import.imported),
        omitted: convert(import.omitted),
        withdrawn: withdrawn_us.map(clamped_timestamp),
    }
}

pub fn manifest(manifest: Manifest) -> v1::ImportManifest {
    v1::ImportManifest {
        source: manifest.source,
        workspace: manifest.workspace,
        file_name: manifest.file_name,
        sha256: manifest.sha256.to_string(),
        mapping_sha256: manifest.mapping_sha256.to_string(),
        matched_users: manifest.matched_users,
        unmatched_users: manifest.unmatched_users,
        rooms: manifest.rooms,
        messages: manifest.messages,
        files: manifest.files,
        first: manifest.first_us.map(clamped_timestamp),
        last: manifest.last_us.map(clamped_timestamp),
    }
}

/// Validates a client's manifest.
pub fn manifest_of(manifest: Option<v1::ImportManifest>) -> Checked<Manifest> {
    let manifest = manifest.ok_or_else(|| invalid("manifest", "is missing"))?;
    if !SOURCES.contains(&manifest.source.as_str()) {
        return Err(invalid("manifest.source", &format!("must be one of: {}", SOURCES.join(", "))));
    }
    let (first_us, last_us) = (time_us("manifest.first", manifest.first)?, time_us("manifest.last", manifest.last)?);
    if first_us.is_some() != last_us.is_some() || first_us > last_us {
        return Err(invalid("manifest.last", "must be set together with `manifest.first`, and must not precede it"));
    }
    Ok(Manifest {
        workspace: required_line("manifest.workspace", &manifest.workspace, MAX_EXPORT_ID_BYTES)?,
        file_name: required_line("manifest.file_name", &manifest.file_name, MAX_EXPORT_NAME_BYTES)?,
        sha256: digest("manifest.sha256", &manifest.sha256)?,
        mapping_sha256: digest("manifest.mapping_sha256", &manifest.mapping_sha256)?,
        source: manifest.source,
        matched_users: manifest.matched_users,
        unmatched_users: manifest.unmatched_users,
        rooms: manifest.rooms,
        messages: manifest.messages,
        files: manifest.files,
        first_us,
        last_us,
    })
}

/// Validates a list of at most `max` counts.
pub fn counts_of(name: &str, counts: Vec<v1::ImportCount>, max: usize) -> Checked<Vec<ImportCount>> {
    if counts.len() > max {
        return Err(fields::too_long(reason::INVALID_ARGUMENT, name, counts.len(), max, "counts"));
    }
    let counts: Vec<_> = counts.into_iter().map(|count| ImportCount { name: count.name, count: count.count }).collect();
    match counts.iter().all(ImportCount::is_valid) {
        true => Ok(counts),
        false => Err(invalid(name, "must have names of 1 to 64 characters from a-z and _")),
    }
}

/// Validates a single line of text that must not be empty.
pub fn required_line(name: &str, text: &str, limit: usize) -> Checked<String> {
    if text.is_empty() {
        return Err(invalid(name, "is missing"));
    }
    fields::line(name, text, limit).map(str::to_owned)
}

fn digest(name: &str, hex: &str) -> Checked<Digest> {
    let bytes = HEXLOWER_PERMISSIVE.decode(hex.as_bytes()).ok().and_then(|bytes| <[u8; 32]>::try_from(bytes).ok());
    bytes.map(Digest).ok_or_else(|| invalid(name, "must be a SHA-256 hash of 64 hexadecimal digits"))
}

fn time_us(name: &'static str, time: Option<prost_types::Timestamp>) -> Checked<Option<i64>> {
    let Some(time) = time else { return Ok(None) };
    let time_us = micros(name, &time).ok().filter(|_| SECONDS.contains(&time.seconds));
    time_us.map(Some).ok_or_else(|| invalid(name, "is not a valid time"))
}

fn invalid(name: &str, problem: &str) -> InvalidField {
    fields::field(reason::INVALID_ARGUMENT, name, format!("`{name}` {problem}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rpc::Status;

    fn valid() -> v1::ImportManifest {
        v1::ImportManifest {
            source: "slack".into(),
            workspace: "T1".into(),
            file_name: "<b>export.zip".into(),
            sha256: "ab".repeat(32),
            mapping_sha256: "cd".repeat(32),
            matched_users: 1,
            unmatched_users: 2,
            rooms: 3,
            messages: 4,
            files: 5,
            first: Some(clamped_timestamp(0)),
            last: Some(clamped_timestamp(7)),
        }
    }

    #[test]
    fn valid_manifest_round_trips() {
        assert_eq!(manifest_of(Some(valid())).ok().map(manifest), Some(valid()));
    }

    // Promise bad-input-is-refused.
    #[test]
    fn error_names_the_invalid_field_of_a_manifest() {
        let far = prost_types::Timestamp { seconds: SECONDS.end() + 1, nanos: 0 };
        for (name, bad) in [
            ("source", v1::ImportManifest { source: "teams".into(), ..valid() }),
            ("workspace", v1::ImportManifest { workspace: String::new(), ..valid() }),
            ("file_name", v1::ImportManifest { file_name: "a\nb".into(), ..valid() }),
            ("sha256", v1::ImportManifest { sha256: "ab".into(), ..valid() }),
            ("last", v1::ImportManifest { first: None, ..valid() }),
            ("last", v1::ImportManifest { last: Some(far), ..valid() }),
        ] {
            let message = Status::from(manifest_of(Some(bad)).unwrap_err()).message;
            assert!(message.starts_with(&format!("`manifest.{name}`")), "{message}");
        }
    }
}
