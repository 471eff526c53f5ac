//! The client for clamd's own protocol: one command per connection. Command and reply both end with a zero byte.

use crate::address::Address;
use crate::content::Content;
use crate::date;
use crate::scanner::{Signatures, Verdict, threat_verdict};
use crate::wire::{self, Failure, Writer, invalid_response};

pub(crate) async fn signatures(address: &Address) -> Result<Signatures, Failure> {
    let (mut reader, mut writer) = wire::connect(address).await?;
    wire::send(&mut writer, &b"zVERSION\0"[..]).await?;
    let reply = wire::await_response(wire::read_to(&mut reader, 0)).await?;
    version(&String::from_utf8_lossy(&reply)).ok_or_else(|| invalid_response(&reply))
}

/// Parses a reply such as `ClamAV 1.4.6/27500/Mon Dec 21 08:00:00 2026`. The reply has only the first part if clamd has
/// only custom signatures.
fn version(reply: &str) -> Option<Signatures> {
    let mut parts = reply.split('/');
    let scanner = parts.next().filter(|program| program.starts_with("ClamAV "))?.to_owned();
    let (version, date) =
        (parts.next().unwrap_or_default().to_owned(), parts.next().and_then(date::parse_unix_seconds));
    Some(Signatures { scanner, version, date_s: date })
}

pub(crate) async fn scan(address: &Address, mut content: impl Content) -> Result<Verdict, Failure> {
    let (mut reader, mut writer) = wire::connect(address).await?;
    let receiving = async { verdict(&wire::read_to(&mut reader, 0).await?) };
    let (verdict, sent_all) = wire::exchange(stream(&mut writer, &mut content), receiving).await?;
    Ok(verdict.downgrade_if_partial(sent_all))
}

/// Sends the `INSTREAM` command, and then the file as length-prefixed chunks.
async fn stream(writer: &mut Writer, content: &mut impl Content) -> Result<(), Failure> {
    wire::send(writer, &b"zINSTREAM\0"[..]).await?;
    while let Some(mut piece) = content.next_chunk().await.map_err(Failure::Content)? {
        // An empty chunk would end the stream.
        while !piece.is_empty() {
            let part = piece.split_to(piece.len().min(1 << 20));
            wire::send_chunk(writer, &(part.len() as u32).to_be_bytes(), part, &[]).await?;
        }
    }
    wire::send(writer, &[0; 4][..]).await
}

fn verdict(reply: &[u8]) -> Result<Verdict, Failure> {
    let text = String::from_utf8_lossy(reply);
    if text == "INSTREAM size limit exceeded. ERROR" {
        return Ok(Verdict::Unscannable("the file is larger than clamd's StreamMaxLength".to_owned()));
    }
    match text.strip_prefix("stream: ") {
        Some("OK") => Ok(Verdict::Clean),
        Some(rest) if rest.ends_with(" FOUND") => Ok(threat_verdict(rest.trim_end_matches(" FOUND"))),
        _ if text.ends_with(" ERROR") => Err(Failure::Scanner(text.into_owned())),
        _ => Err(invalid_response(reply)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_replies_give_a_verdict() {
        let parse = |text: &str| verdict(text.as_bytes()).ok();
        assert_eq!(parse("stream: OK"), Some(Verdict::Clean));
        assert_eq!(parse("stream: Win.Test FOUND"), Some(Verdict::Infected("Win.Test".to_owned())));
        for name in ["Heuristics.Encrypted.Zip", "Heuristics.Limits.Exceeded.MaxFileSize"] {
            assert_eq!(parse(&format!("stream: {name} FOUND")), Some(Verdict::Unscannable(name.to_owned())));
        }
        for text in ["", "OK", "stream: ", "stream: OK OK", "stream: Can't allocate memory ERROR", "HTTP/1.1 200 OK"] {
            assert_eq!(parse(text), None, "{text:?}");
        }
    }

    #[test]
    fn version_reply_gives_signature_date() {
        let full = version("ClamAV 1.4.6/27500/Mon Dec 21 08:00:00 2026").unwrap();
        assert_eq!((&*full.scanner, &*full.version, full.date_s), ("ClamAV 1.4.6", "27500", Some(1_797_840_000)));
        assert_eq!(version("ClamAV 1.4.6").unwrap().date_s, None);
        assert_eq!(version("UNKNOWN COMMAND"), None);
    }
}
