//! The definition of a new webhook, and its forms in a command and in the audit log.

use std::fmt;

use bytes::Bytes;

use super::HookKind;
use crate::base::hook_url::HookUrl;
use crate::base::refusal::Refusal;
use crate::limits::MAX_HOOK_COMMAND_BYTES;
use crate::model::content::Content;

#[derive(Clone, PartialEq, Eq)]
pub struct NewHook {
    pub kind: HookKind,
    /// A slash command's word, without the slash. Otherwise empty.
    pub command: String,
    /// The receiver's URL, which may contain a secret. Empty for an incoming webhook.
    pub url: String,
}

impl fmt::Debug for NewHook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewHook").field("kind", &self.kind).finish_non_exhaustive()
    }
}

impl NewHook {
    /// Checks that the webhook has a valid command word and URL if its kind needs them, and none otherwise.
    pub fn check(&self) -> Result<(), Refusal> {
        let is_command = self.kind == HookKind::Command;
        if is_command && !is_command_word(&self.command) {
            return Err(Refusal::BadHookCommand);
        }
        if self.kind.is_outbound() && self.target().is_none() {
            return Err(Refusal::BadHookUrl);
        }
        let fits = (is_command || self.command.is_empty()) && (self.kind.is_outbound() || self.url.is_empty());
        if fits { Ok(()) } else { Err(Refusal::InvalidAction) }
    }

    pub fn target(&self) -> Option<HookUrl> {
        self.url.parse().ok()
    }

    /// Returns the content of the command that adds the webhook.
    pub fn content(&self) -> Content {
        let present = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        Content {
            hook: Some(self.kind.name().to_owned()),
            name: present(&self.command),
            url: present(&self.url),
            ..Content::default()
        }
    }

    /// Reads and checks the output of [`Self::content`].
    pub fn from_content(content: &Content) -> Result<Self, Refusal> {
        let kind = content.hook.as_deref().and_then(HookKind::from_name).ok_or(Refusal::InvalidContent)?;
        let (command, url) = (content.name.clone().unwrap_or_default(), content.url.clone().unwrap_or_default());
        let new = Self { kind, command, url };
        new.check().map(|()| new)
    }
}

/// Converts the content of a command that adds a webhook into that of its entry. Many URLs contain a secret, so only
/// auditors may get the form `with_url`.
pub(crate) fn logged_content(command: &[u8], with_url: bool) -> Bytes {
    let Content { hook, name, url, .. } = Content::decode(command).unwrap_or_default();
    let host = url.as_ref().and_then(|url| url.parse::<HookUrl>().ok()).map(|url| url.authority());
    Content { hook, name, host, url: url.filter(|_| with_url), ..Content::default() }.encode()
}

/// Whether a word can name a slash command.
pub fn is_command_word(word: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || matches!(byte, b'-' | b'_');
    word.len() <= MAX_HOOK_COMMAND_BYTES
        && word.starts_with(|first: char| first.is_ascii_lowercase())
        && word.bytes().all(is_allowed)
}

/// Returns the text after `/word`, or `None` if the message is not that command. The word's case is ignored, because
/// phone keyboards capitalise it.
pub fn command_arguments<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let text = text.strip_prefix('/')?;
    let (typed, arguments) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    typed.eq_ignore_ascii_case(word).then(|| arguments.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    const URL: &str = "https://ci.example.com/run?key=s3cret";

    fn new(kind: HookKind, command: &str, url: &str) -> NewHook {
        NewHook { kind, command: command.into(), url: url.into() }
    }

    #[test]
    fn each_kind_takes_only_its_own_fields() {
        use HookKind::{Command, Incoming, Outgoing};
        for good in [new(Incoming, "", ""), new(Outgoing, "", URL), new(Command, "deploy_2-x", URL)] {
            assert_eq!(NewHook::from_content(&good.content()), Ok(good));
        }
        for (bad, refusal) in [
            (new(Incoming, "", URL), Refusal::InvalidAction),
            (new(Outgoing, "deploy", URL), Refusal::InvalidAction),
            (new(Outgoing, "", ""), Refusal::BadHookUrl),
            (new(Command, "deploy", "ftp://example.com/"), Refusal::BadHookUrl),
            (new(Command, "", URL), Refusal::BadHookCommand),
        ] {
            assert_eq!(NewHook::from_content(&bad.content()), Err(refusal), "{bad:?}");
        }
        assert_eq!(NewHook::from_content(&Content::default()), Err(Refusal::InvalidContent));
    }

    #[test]
    fn command_words_are_short_lower_case_ascii() {
        assert!(is_command_word(&"a".repeat(MAX_HOOK_COMMAND_BYTES)));
        for bad in ["", "/deploy", "Deploy", "2fa", "two words", "déploy", &"a".repeat(MAX_HOOK_COMMAND_BYTES + 1)] {
            assert!(!is_command_word(bad), "{bad:?}");
        }
    }

    #[test]
    fn command_matches_only_the_whole_first_word() {
        for (text, arguments) in [("/deploy", ""), ("/Deploy  api now ", "api now"), ("/deploy\napi", "api")] {
            assert_eq!(command_arguments(text, "deploy"), Some(arguments), "{text:?}");
        }
        for text in ["deploy", " /deploy", "/deployment", "/deploy/api", "/", "see /deploy"] {
            assert_eq!(command_arguments(text, "deploy"), None, "{text:?}");
        }
    }
}
