//! Targets for ids, page tokens and other short text formats.

use std::fmt::Display;
use std::str::FromStr;

use hansard_client::RequestId;
use hansard_domain::RoomId;
use hansard_evidence::{Checkpoint, Note, TlogProof};
use hansard_proto::convert::{id_of_text, text};
use hansard_router::fuzzing as router;
use hansard_runtime::fuzzing as runtime;

use crate::property::{reencodes_stably, refused, require};
use crate::target::{Handled, Target, Verdict};

pub(super) const TARGETS: [Target; 7] = [
    words("text/id", ids, id),
    words("text/request-id", ids, request_id),
    words("text/checkpoint", checkpoints, checkpoint),
    words("text/tlog-proof", proofs, proof),
    words("text/page-token", page_tokens, page_token),
    words("text/traceparent", traceparents, traceparent),
    words("text/scim", directories, directory),
];

const fn words(name: &'static str, seeds: fn() -> Vec<Vec<u8>>, check: fn(&[u8]) -> Verdict) -> Target {
    Target::new(name, seeds, check).text(&[])
}

/// Checks that parsing and formatting gives a stable text. Invalid UTF-8 counts as refused.
fn round_trip<E: Display>(input: &[u8], read: impl Fn(&str) -> Result<String, E>) -> Verdict {
    reencodes_stably(input, |bytes| {
        let text = std::str::from_utf8(bytes).map_err(|error| error.to_string())?;
        read(text).map(String::into_bytes).map_err(|error| error.to_string())
    })
}

fn ids() -> Vec<Vec<u8>> {
    ["0123456789abcdef0123456789abcdef", "01234567-89AB-cdef-0123-456789abcdef"].map(Into::into).to_vec()
}

/// The two parsers of ids agree, and so do the two formatters.
fn id(input: &[u8]) -> Verdict {
    let seen = round_trip(input, |text| text.parse::<RoomId>().map(|room| room.to_string()))?;
    if let Ok(text) = std::str::from_utf8(input) {
        let other: Option<RoomId> = id_of_text("room", text).ok();
        require(other == text.parse().ok(), || "the readers differ".to_owned())?;
        require(other.is_none_or(|room| self::text(room) == room.to_string()), || "the writers differ".to_owned())?;
    }
    Ok(seen)
}

fn checkpoints() -> Vec<Vec<u8>> {
    let origin = format!("hansard/{}/{}", "8".repeat(32), "1".repeat(32));
    let root = "CsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=";
    let note = |size: u64| format!("{origin}\n{size}\n{root}\n\n\u{2014} hansard/node/1 AAAAAQID\n");
    [0, 20_852_163].map(|size| note(size).into_bytes()).to_vec()
}

fn proofs() -> Vec<Vec<u8>> {
    let hash = "CsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=\n";
    let note = checkpoints().into_iter().map(|note| String::from_utf8(note).expect("it is text"));
    note.map(|note| format!("c2sp.org/tlog-proof@v1\nextra e30K\nindex 7\n{hash}{hash}\n{note}").into_bytes()).collect()
}

/// A proof survives a round trip.
fn proof(input: &[u8]) -> Verdict {
    round_trip(input, |text| TlogProof::parse(text).map(|proof| proof.to_string()))
}

/// A parsed checkpoint formats to exactly the bytes that were signed.
fn checkpoint(input: &[u8]) -> Verdict {
    let seen = round_trip(input, |text| Note::parse(text).map(|note| note.to_string()))?;
    let note = std::str::from_utf8(input).ok().and_then(|text| Note::parse(text).ok());
    if let Some((note, read)) = note.and_then(|note| Checkpoint::parse(&note.text).ok().map(|read| (note, read))) {
        require(note.text.starts_with(&read.to_string()), || format!("{:?} is written as {read}", note.text))?;
    }
    Ok(seen)
}

/// Clients and routers accept the same request ids.
fn request_id(input: &[u8]) -> Verdict {
    let seen = round_trip(input, |text| RequestId::from_str(text).map(|id| id.to_string()))?;
    if let Ok(text) = std::str::from_utf8(input) {
        let client = text.parse::<RequestId>().ok().map(|id| id.to_string());
        let router = text.parse::<hansard_domain::RequestId>().ok().map(|id| id.to_string());
        require(client == router, || format!("a client reads {client:?}, a router {router:?}"))?;
    }
    Ok(seen)
}

fn page_tokens() -> Vec<Vec<u8>> {
    ["0.", "7.0123456789abcdef0123456789abcdef"].map(Into::into).to_vec()
}

fn page_token(input: &[u8]) -> Verdict {
    round_trip(input, router::page_token)
}

fn traceparents() -> Vec<Vec<u8>> {
    let sampled = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    [sampled, "01-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00-more"].map(Into::into).to_vec()
}

fn traceparent(input: &[u8]) -> Verdict {
    round_trip(input, |text| runtime::traceparent(text).ok_or("no traceparent"))
}

/// A SCIM filter and, on the next line, a patch, as the company's directory sends them.
fn directories() -> Vec<Vec<u8>> {
    let change = r#"{"Operations":[{"op":"Replace","path":"emails[type eq \"work\"].value","value":"a"},{"op":"add","value":{"name.givenName":"A","active":"False"}}]}"#;
    vec![format!("userName eq \"ann\" and emails[type eq \"work\"].value eq \"a\"\n{change}").into_bytes()]
}

fn directory(input: &[u8]) -> Verdict {
    let Some((filter, change)) = std::str::from_utf8(input).ok().and_then(|text| text.split_once('\n')) else {
        return Ok(Handled::Refused);
    };
    match router::directory_change(filter, change) {
        Ok(()) => Ok(Handled::Accepted),
        Err(error) => refused(input, &error),
    }
}
