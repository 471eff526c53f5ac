//! Composes one e-mail. Names are untrusted input: they stay plain text in the headers, the text part and the HTML
//! part.

use lettre::Message;
use lettre::address::Envelope;
use lettre::message::header::{self, Header, HeaderName, HeaderValue};
use lettre::message::{Mailbox, Mailboxes, MessageBuilder, MultiPart};

use crate::address;
use crate::addressee::{Addressee, UnreadRoom, UnreadSummary};
use crate::translations::Language;

/// The maximum number of rooms that a digest lists. The remaining rooms are only counted.
const MAX_LISTED_ROOMS: usize = 20;
/// The maximum number of characters shown of a name.
const MAX_NAME_CHARS: usize = 100;

/// Marks the e-mail as automatic, so that other programs do not reply to it (RFC 3834).
#[derive(Clone)]
struct AutoSubmitted;

impl Header for AutoSubmitted {
    fn name() -> HeaderName {
        HeaderName::new_from_ascii_str("Auto-Submitted")
    }

    fn parse(_: &str) -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        Ok(Self)
    }

    fn display(&self) -> HeaderValue {
        HeaderValue::new(Self::name(), "auto-generated".to_owned())
    }
}

/// Suppresses out-of-office replies from Exchange, which honours only this header (MS-OXCMAIL 2.1.3.2.20).
#[derive(Clone)]
struct NoReplies;

impl Header for NoReplies {
    fn name() -> HeaderName {
        HeaderName::new_from_ascii_str("X-Auto-Response-Suppress")
    }

    fn parse(_: &str) -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        Ok(Self)
    }

    fn display(&self) -> HeaderValue {
        HeaderValue::new(Self::name(), "All".to_owned())
    }
}

/// Composes a digest. Returns `None` if the recipient's address is invalid.
pub(crate) fn compose(from: &Mailbox, recipient: &Addressee, unread: &UnreadSummary, link: &str) -> Option<Message> {
    let language = Language::from_locale(&recipient.language);
    let name = single_line(&recipient.name);
    let mut rooms: Vec<&UnreadRoom> = unread.rooms.iter().collect();
    rooms.sort_by_key(|room| std::cmp::Reverse((room.mentions, room.messages)));
    let (shown, more) = (&rooms[..rooms.len().min(MAX_LISTED_ROOMS)], rooms.len().saturating_sub(MAX_LISTED_ROOMS));
    // The Message-ID is deterministic, so that mail servers can recognise duplicates of the same digest.
    let id = format!("<{}.{}@{}>", recipient.person, recipient.revision, from.email.domain());
    let builder = Message::builder().subject(language.subject(unread.messages())).message_id(Some(id));
    let parts = MultiPart::alternative_plain_html(
        plain_text(language, &name, shown, more, link),
        html(language, &name, shown, more, link),
    );
    addressed(builder, from, recipient, parts)
}

/// Composes the e-mail with a password reset link. Returns `None` if the recipient's address is invalid.
pub(crate) fn compose_reset(
    from: &Mailbox,
    recipient: &Addressee,
    is_own_request: bool,
    link: &str,
) -> Option<Message> {
    let language = Language::from_locale(&recipient.language);
    let (label, [intro, footer]) = match is_own_request {
        true => (language.reset_label(), language.own_reset()),
        false => (language.reset_label(), [language.reset_intro(), language.reset_footer()]),
    };
    with_link(from, recipient, [label, intro, label, footer], link)
}

/// Composes an invitation. Returns `None` if the recipient's address is invalid.
pub(crate) fn compose_invitation(from: &Mailbox, recipient: &Addressee, inviter: &str, link: &str) -> Option<Message> {
    let texts = Language::from_locale(&recipient.language).invitation(&single_line(inviter));
    with_link(from, recipient, texts.each_ref().map(String::as_str), link)
}

/// Composes a reminder about `count` saved messages. Returns `None` if the recipient's address is invalid.
pub(crate) fn compose_reminder(from: &Mailbox, recipient: &Addressee, count: usize, link: &str) -> Option<Message> {
    let language = Language::from_locale(&recipient.language);
    let (subject, intro) = (language.reminder_subject(count), language.reminder_intro());
    with_link(from, recipient, [&subject, intro, language.open_saved(), language.reminder_footer()], link)
}

/// Composes an e-mail that consists of an introduction, a link and a footer.
fn with_link(
    from: &Mailbox,
    recipient: &Addressee,
    [subject, intro, label, footer]: [&str; 4],
    link: &str,
) -> Option<Message> {
    let (language, name) = (Language::from_locale(&recipient.language), single_line(&recipient.name));
    let text = format!("{}\n\n{intro}\n\n{link}\n\n{footer}\n", language.greeting(&name));
    let html = format!(
        "<!doctype html><html lang=\"{}\"><meta charset=\"utf-8\">\n\
         <body style=\"font-family: sans-serif; line-height: 1.5\">\n<p>{}</p>\n<p>{}</p>\n\
         <p><a href=\"{}\">{}</a></p>\n<p>{}</p>\n</body></html>\n",
        language.code(),
        escaped(&language.greeting(&name)),
        escaped(intro),
        escaped(link),
        escaped(label),
        escaped(footer),
    );
    addressed(Message::builder().subject(subject), from, recipient, MultiPart::alternative_plain_html(text, html))
}

/// Completes an e-mail. Returns `None` if the recipient's address is invalid.
fn addressed(builder: MessageBuilder, from: &Mailbox, recipient: &Addressee, parts: MultiPart) -> Option<Message> {
    let (address, name) = (address::parse(&recipient.email)?, single_line(&recipient.name));
    let mut message = builder
        .envelope(Envelope::new(Some(from.email.clone()), vec![address.clone()]).ok()?)
        // The builder parses its sender again and would refuse an underscore, so the real one is set afterwards.
        .from("placeholder@example.com".parse().ok()?)
        .to(Mailbox::new((!name.is_empty()).then_some(name), address))
        .header(AutoSubmitted)
        .header(NoReplies)
        .multipart(parts)
        .ok()?;
    message.headers_mut().set(header::From::from(Mailboxes::from(from.clone())));
    Some(message)
}

fn plain_text(language: Language, name: &str, rooms: &[&UnreadRoom], more: usize, link: &str) -> String {
    let mut text = format!("{}\n\n{}\n\n", language.greeting(name), language.intro());
    for room in rooms {
        text.push_str(&format!("- {}: {}\n", single_line(&room.name), language.count(room.messages, room.mentions)));
    }
    if more > 0 {
        text.push_str(&format!("- {}\n", language.more(more)));
    }
    text.push_str(&format!("\n{}: {link}\n\n-- \n{}\n", language.read_label(), language.digest_footer()));
    text
}

fn html(language: Language, name: &str, rooms: &[&UnreadRoom], more: usize, link: &str) -> String {
    let mut items = String::new();
    for room in rooms {
        let count = language.count(room.messages, room.mentions);
        items.push_str(&format!("<li><b>{}</b>: {}</li>\n", escaped(&single_line(&room.name)), escaped(&count)));
    }
    if more > 0 {
        items.push_str(&format!("<li>{}</li>\n", escaped(&language.more(more))));
    }
    // Keep the lines short, because some transfer encodings break long lines at any position.
    format!(
        "<!doctype html><html lang=\"{}\"><meta charset=\"utf-8\">\n\
         <body style=\"font-family: sans-serif; line-height: 1.5\">\n<p>{}</p>\n<p>{}</p>\n<ul>\n{items}</ul>\n\
         <p><a href=\"{}\">{}</a></p>\n<p style=\"color: #666; font-size: 0.85em\">{}</p>\n</body></html>\n",
        language.code(),
        escaped(&language.greeting(name)),
        escaped(language.intro()),
        escaped(link),
        escaped(language.read_label()),
        escaped(language.digest_footer()),
    )
}

/// Replaces control characters in a name with spaces, and truncates it to [`MAX_NAME_CHARS`].
fn single_line(name: &str) -> String {
    let plain_text = name.chars().map(|c| if c.is_control() { ' ' } else { c });
    plain_text.take(MAX_NAME_CHARS).collect::<String>().trim().to_owned()
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use hansard_domain::PersonId;
    use hansard_domain::meta::identity::DigestSettings;

    use super::*;

    fn addressee(name: &str, email: &str, language: &str) -> Addressee {
        Addressee {
            url: String::new(),
            person: PersonId::from_bytes([1; 16]),
            name: name.to_owned(),
            email: email.to_owned(),
            language: language.to_owned(),
            time_zone: String::new(),
            preferences: DigestSettings::default(),
            since_us: 0,
            last_digest_us: 0,
            revision: 7,
        }
    }

    #[test]
    fn domains_may_contain_underscores() {
        let from = address::parse_mailbox("Our_Chat <our_chat@corp_ny.example>").unwrap();
        let recipient = addressee("Ann", "ann@corp_la.example", "en");
        let digest = compose(&from, &recipient, &UnreadSummary::default(), "https://x");
        for message in [digest, compose_reminder(&from, &recipient, 1, "https://x")].map(Option::unwrap) {
            assert_eq!(message.envelope().from().unwrap().to_string(), "our_chat@corp_ny.example");
            assert_eq!(message.envelope().to()[0].to_string(), "ann@corp_la.example");
            assert_eq!(message.headers().get_raw("From"), Some("Our_Chat <our_chat@corp_ny.example>"));
            assert_eq!(message.headers().get_raw("To"), Some("Ann <ann@corp_la.example>"));
        }
        assert!(address::parse("ann@corp_la.example>\r\nDATA").is_none());
        assert!(address::parse_mailbox("chat@corp_ny example").is_none());
    }

    fn render(name: &str, room: &str, language: &str) -> (String, String, String) {
        let recipient = addressee(name, "ann@example.com", language);
        let room = UnreadRoom { name: room.to_owned(), peer: None, messages: 3, mentions: 1 };
        let (from, unread) = (
            "chat@example.com".parse().unwrap(),
            UnreadSummary { rooms: vec![room.clone(); 22], ..UnreadSummary::default() },
        );
        let language = Language::from_locale(language);
        let text = plain_text(language, &single_line(name), &[&room], 2, "https://x");
        let html = html(language, &single_line(name), &[&room], 2, "https://x");
        (String::from_utf8(compose(&from, &recipient, &unread, "https://x").unwrap().formatted()).unwrap(), text, html)
    }

    // Promise users-are-informed.
    #[test]
    fn names_cannot_inject_headers_or_html() {
        let (raw, text, html) = render("Ann\r\nBcc: all@example.com", "<img src=x>\n\nfoo", "en");
        let head = raw.split("\r\n\r\n").next().unwrap();
        assert!(!head.lines().any(|header| header.starts_with("Bcc")), "{head}");
        assert!(head.contains("X-Auto-Response-Suppress: All"), "{head}");
        assert!(head.contains("Auto-Submitted: auto-generated") && head.contains("66 unread messages"), "{head}");
        assert!(text.contains("- <img src=x>  foo: 3 messages, 1 mentions you\n- and 2 more\n"), "{text}");
        assert!(html.contains("&lt;img src=x&gt;") && !html.contains("<img"), "{html}");
    }

    // Promise two-person-rule.
    #[test]
    fn reset_link_is_sent_only_to_the_user() {
        let recipient = Addressee {
            url: String::new(),
            person: PersonId::from_bytes([1; 16]),
            name: "Ann\r\nBcc: all@example.com".to_owned(),
            email: "ann@example.com".to_owned(),
            language: "en".to_owned(),
            time_zone: String::new(),
            preferences: DigestSettings::default(),
            since_us: 0,
            last_digest_us: 0,
            revision: 0,
        };
        let from = "chat@example.com".parse().unwrap();
        let email = compose_reset(&from, &recipient, false, "https://x/join#hansard_s").unwrap();
        assert_eq!(email.envelope().to().len(), 1);
        let raw = String::from_utf8(email.formatted()).unwrap();
        assert!(raw.contains("https://x/join#hansard_s") && raw.contains("If you did not ask"), "{raw}");
        assert!(
            compose_reset(&from, &Addressee { email: "none".to_owned(), ..recipient }, false, "https://x").is_none()
        );
    }

    #[test]
    fn email_uses_the_recipients_language() {
        let (_, text, html) = render("Jörg", "Brücken", "de-AT");
        assert!(
            text.contains("Guten Tag Jörg")
                && text.contains("3 Nachrichten, 1 erwähnt Sie")
                && html.contains("lang=\"de\"")
        );
        assert_eq!(
            (Language::from_locale("DE"), Language::from_locale("den"), Language::from_locale("")),
            (Language::German, Language::English, Language::English)
        );
    }
}
