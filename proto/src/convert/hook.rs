//! Converts webhooks, and validates the requests that define them.

use hansard_domain::hook::{Failure, FailureCode, Hook, HookKind, HookSecret, NewHook, is_command_word};
use hansard_domain::{HookUrl, Refusal};

use super::{ConvertError, text, timestamp};
use crate::v1;

/// Validates a new webhook's kind, URL, command word and secret. Errors never repeat the URL or the secret.
pub fn new_hook(request: &v1::CreateHookRequest) -> Result<(NewHook, HookSecret), ConvertError> {
    let kind = u8::try_from(request.kind).ok().and_then(HookKind::from_number);
    let kind = kind.ok_or_else(|| ConvertError::new("kind", "must be incoming, outgoing or command"))?;
    if kind.is_outbound() {
        request.url.parse::<HookUrl>().map_err(|error| ConvertError::new("url", error.to_string()))?;
    } else if !request.url.is_empty() {
        return Err(ConvertError::new("url", "an incoming webhook has no target: leave this field empty"));
    }
    if kind != HookKind::Command && !request.command.is_empty() {
        return Err(ConvertError::new("command", "only a slash command has a command word: leave this field empty"));
    }
    if kind == HookKind::Command && !is_command_word(&request.command) {
        return Err(ConvertError::new("command", Refusal::BadHookCommand.to_string()));
    }
    let secret = match (kind.is_outbound(), request.secret_hash.is_empty(), request.signing_secret.is_empty()) {
        (true, true, _) => HookSecret::Signing(key("signing_secret", &request.signing_secret)?),
        (false, _, true) => HookSecret::Hash(key("secret_hash", &request.secret_hash)?),
        (true, false, _) => return Err(ConvertError::new("secret_hash", "this kind takes `signing_secret` instead")),
        (false, _, false) => return Err(ConvertError::new("signing_secret", "this kind takes `secret_hash` instead")),
    };
    Ok((NewHook { kind, command: request.command.clone(), url: request.url.clone() }, secret))
}

/// Reads a secret from a request that must set exactly one of the two fields.
pub fn hook_secret(secret_hash: &[u8], signing_secret: &[u8]) -> Result<HookSecret, ConvertError> {
    match (secret_hash, signing_secret) {
        ([_, ..], []) => key("secret_hash", secret_hash).map(HookSecret::Hash),
        ([], [_, ..]) => key("signing_secret", signing_secret).map(HookSecret::Signing),
        _ => Err(ConvertError::new("secret_hash", "set this for an incoming webhook, or else `signing_secret`")),
    }
}

fn key(field: &'static str, bytes: &[u8]) -> Result<[u8; 32], ConvertError> {
    bytes.try_into().map_err(|_| ConvertError::new(field, format!("expected 32 bytes, found {}", bytes.len())))
}

/// Converts a webhook for a client. `state` is `None` for a member who does not own the room, and who therefore gets
/// neither the URL nor the delivery details.
pub fn hook(hook: &Hook, name: String, state: Option<v1::HookState>) -> v1::Hook {
    let shown = v1::Hook {
        id: text(hook.id),
        room: text(hook.room),
        kind: hook.kind.number().into(),
        name,
        creator: text(hook.creator),
        created: Some(timestamp(hook.created_us)),
        allow_mentions: hook.allow_mentions,
        command: hook.command.clone(),
        host: hook.target().map(|url| url.authority()).unwrap_or_default(),
        ..v1::Hook::default()
    };
    let Some(state) = state else { return shown };
    let last_failure = hook.failure.map(failure);
    v1::Hook { url: hook.url.clone(), state: state.into(), delivered_seq: hook.cursor, last_failure, ..shown }
}

fn failure(Failure { code, status, time_us, attempts }: Failure) -> v1::HookFailure {
    v1::HookFailure {
        code: code.number().into(),
        http_status: status.into(),
        time: Some(timestamp(time_us)),
        attempts: u32::try_from(attempts).unwrap_or(u32::MAX),
    }
}

/// Converts a `HookFailureCode`. Returns `None` if it is unset or unknown.
pub fn hook_failure(code: i32) -> Option<FailureCode> {
    u8::try_from(code).ok().and_then(FailureCode::from_number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command() -> v1::CreateHookRequest {
        v1::CreateHookRequest {
            kind: v1::HookKind::Command.into(),
            url: "https://ci.example.com/run?key=s3cret".into(),
            command: "deploy".into(),
            signing_secret: vec![7_u8; 32].into(),
            ..Default::default()
        }
    }

    #[test]
    fn valid_request_passes_the_domain_check() {
        let (new, secret) = new_hook(&command()).unwrap();
        assert_eq!((new.check(), secret), (Ok(()), HookSecret::Signing([7; 32])));
    }

    #[test]
    fn invalid_request_names_the_field_but_not_the_url() {
        let incoming = v1::CreateHookRequest { kind: v1::HookKind::Incoming.into(), ..command() };
        let bare = v1::CreateHookRequest { url: String::new(), command: String::new(), ..incoming.clone() };
        for (field, request) in [
            ("kind", v1::CreateHookRequest { kind: 0, ..command() }),
            ("url", v1::CreateHookRequest { url: "https://ann:s3cret@example.com/".into(), ..command() }),
            ("url", incoming),
            ("command", v1::CreateHookRequest { command: "/deploy".into(), ..command() }),
            ("command", v1::CreateHookRequest { kind: v1::HookKind::Outgoing.into(), ..command() }),
            ("signing_secret", v1::CreateHookRequest { signing_secret: vec![7_u8; 31].into(), ..command() }),
            ("secret_hash", v1::CreateHookRequest { secret_hash: vec![7_u8; 32].into(), ..command() }),
            ("signing_secret", bare),
        ] {
            let error = new_hook(&request).unwrap_err();
            assert_eq!(error.field, field, "{error}");
            assert!(!error.problem.contains("s3cret"), "{error}");
        }
    }

    #[test]
    fn rotation_takes_exactly_one_secret() {
        assert_eq!(hook_secret(&[1; 32], &[]), Ok(HookSecret::Hash([1; 32])));
        assert_eq!(hook_secret(&[], &[2; 32]), Ok(HookSecret::Signing([2; 32])));
        assert!(hook_secret(&[], &[]).is_err() && hook_secret(&[1; 32], &[2; 32]).is_err());
    }

    #[test]
    fn domain_and_wire_numbers_agree() {
        let plain = |name: &str| name.replace('_', "").to_lowercase();
        for kind in HookKind::ALL {
            let wire = v1::HookKind::try_from(i32::from(kind.number())).unwrap();
            assert_eq!(plain(wire.as_str_name()), format!("hookkind{}", kind.name()));
        }
        for code in FailureCode::ALL {
            let wire = v1::HookFailureCode::try_from(i32::from(code.number())).unwrap();
            assert_eq!(plain(wire.as_str_name()), plain(&format!("HookFailureCode{code:?}")));
            assert_eq!(hook_failure(wire.into()), Some(*code));
        }
    }
}
