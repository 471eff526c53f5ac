//! Composes one e-mail. Names are untrusted input: they stay plain text in the headers, the text part and the HTML
//! part.

use lettre::Message;
use lettre::message::header::{Header, HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart};

use crate::address;
use crate::addressee::{Addressee, UnreadRoom, UnreadSummary};
use crate::translations::Language;

/// The maximum number of rooms that a digest lists. The remaining rooms are only counted.
const ROOMS: usize = 20;
/// The maximum number of characters shown of a name.
const NAME: usize = 100;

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
pub(crate) fn compose(from: &Mailbox, who: &Addressee, waits: &UnreadSummary, link: &str) -> Option<Message> {
    let address = address::parse(&who.email)?;
    let language = Language::of(&who.language);
    let name = line(&who.name);
    let mut rooms: Vec<&UnreadRoom> = waits.rooms.iter().collect();
    rooms.sort_by_key(|room| std::cmp::Reverse((room.mentions, room.messages)));
    let (shown, more) = (&rooms[..rooms.len().min(ROOMS)], rooms.len().saturating_sub(ROOMS));
    // The Message-ID is deterministic, so that mail servers can recognise duplicates of the same digest.
    let id = format!("<{}.{}@{}>", who.person, who.revision, from.email.domain());
    let builder = Message::builder()
        .from(from.clone())
        .to(Mailbox::new((!name.is_empty()).then(|| name.clone()), address))
        .subject(language.subject(waits.messages()))
        .message_id(Some(id))
        .header(AutoSubmitted)
        .header(NoReplies);
    let parts = MultiPart::alternative_plain_html(
        plain(language, &name, shown, more, link),
        page(language, &name, shown, more, link),
    );
    builder.multipart(parts).ok()
}

/// Composes the e-mail with a password reset link. Returns `None` if the recipient's address is invalid.
pub(crate) fn compose_reset(from: &Mailbox, who: &Addressee, link: &str) -> Option<Message> {
    let language = Language::of(&who.language);
    with_link(from, who, [language.choose(), language.reset(), language.choose(), language.not_asked()], link)
}

/// Composes a reminder about `count` saved messages. Returns `None` if the recipient's address is invalid.
pub(crate) fn compose_reminder(from: &Mailbox, who: &Addressee, count: usize, link: &str) -> Option<Message> {
    let language = Language::of(&who.language);
    let (subject, intro) = (language.reminder_subject(count), language.reminder_intro());
    with_link(from, who, [&subject, intro, language.open_saved(), language.reminder_why()], link)
}

/// Composes an e-mail that consists of an introduction, a link and a footer.
fn with_link(
    from: &Mailbox,
    who: &Addressee,
    [subject, intro, label, footer]: [&str; 4],
    link: &str,
) -> Option<Message> {
    let address = address::parse(&who.email)?;
    let (language, name) = (Language::of(&who.language), line(&who.name));
    let text = format!("{}\n\n{intro}\n\n{link}\n\n{footer}\n", language.greeting(&name));
    let page = format!(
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
    let builder = Message::builder()
        .from(from.clone())
        .to(Mailbox::new((!name.is_empty()).then_some(name), address))
        .subject(subject)
        .header(AutoSubmitted)
        .header(NoReplies);
    builder.multipart(MultiPart::alternative_plain_html(text, page)).ok()
}

fn plain(language: Language, name: &str, rooms: &[&UnreadRoom], more: usize, link: &str) -> String {
    let mut text = format!("{}\n\n{}\n\n", language.greeting(name), language.intro());
    for room in rooms {
        text.push_str(&format!("- {}: {}\n", line(&room.name), language.count(room.messages, room.mentions)));
    }
    if more > 0 {
        text.push_str(&format!("- {}\n", language.more(more)));
    }
    text.push_str(&format!("\n{}: {link}\n\n-- \n{}\n", language.read(), language.why()));
    text
}

fn page(language: Language, name: &str, rooms: &[&UnreadRoom], more: usize, link: &str) -> String {
    let mut items = String::new();
    for room in rooms {
        let count = language.count(room.messages, room.mentions);
        items.push_str(&format!("<li><b>{}</b>: {}</li>\n", escaped(&line(&room.name)), escaped(&count)));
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
        escaped(language.read()),
        escaped(language.why()),
    )
}

/// Replaces control characters in a name with spaces, and truncates it to [`MAX_NAME_CHARS`].
fn line(name: &str) -> String {
    let plain = name.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    plain.take(NAME).collect::<String>().trim().to_owned()
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use hansard_domain::PersonId;
    use hansard_domain::meta::accounts::DigestWish;

    use super::*;

    fn letter(name: &str, room: &str, language: &str) -> (String, String, String) {
        let who = Addressee {
            person: PersonId::from_bytes([1; 16]),
            name: name.to_owned(),
            email: "ann@example.com".to_owned(),
            language: language.to_owned(),
            time_zone: String::new(),
            wish: DigestWish::default(),
            since_us: 0,
            told_us: 0,
            revision: 7,
        };
        let room = UnreadRoom { name: room.to_owned(), peer: None, messages: 3, mentions: 1 };
        let (from, waits) = (
            "chat@example.com".parse().unwrap(),
            UnreadSummary { rooms: vec![room.clone(); 22], ..UnreadSummary::default() },
        );
        let language = Language::of(language);
        let text = plain(language, &line(name), &[&room], 2, "https://x");
        let page = page(language, &line(name), &[&room], 2, "https://x");
        (String::from_utf8(compose(&from, &who, &waits, "https://x").unwrap().formatted()).unwrap(), text, page)
    }

    // Promise people-are-told.
    #[test]
    fn names_cannot_inject_headers_or_html() {
        let (whole, text, page) = letter("Ann\r\nBcc: all@example.com", "<img src=x>\n\nfoo", "en");
        let head = whole.split("\r\n\r\n").next().unwrap();
        assert!(!head.lines().any(|line| line.starts_with("Bcc")), "{head}");
        assert!(head.contains("X-Auto-Response-Suppress: All"), "{head}");
        assert!(head.contains("Auto-Submitted: auto-generated") && head.contains("66 unread messages"), "{head}");
        assert!(text.contains("- <img src=x>  foo: 3 messages, 1 mentions you\n- and 2 more\n"), "{text}");
        assert!(page.contains("&lt;img src=x&gt;") && !page.contains("<img"), "{page}");
    }

    // Promise two-person-rule.
    #[test]
    fn reset_link_is_sent_only_to_the_user() {
        let who = Addressee {
            person: PersonId::from_bytes([1; 16]),
            name: "Ann\r\nBcc: all@example.com".to_owned(),
            email: "ann@example.com".to_owned(),
            language: "en".to_owned(),
            time_zone: String::new(),
            wish: DigestWish::default(),
            since_us: 0,
            told_us: 0,
            revision: 0,
        };
        let from = "chat@example.com".parse().unwrap();
        let letter = compose_reset(&from, &who, "https://x/join#hansard_s").unwrap();
        assert_eq!(letter.envelope().to().len(), 1);
        let whole = String::from_utf8(letter.formatted()).unwrap();
        assert!(whole.contains("https://x/join#hansard_s") && whole.contains("If you did not ask"), "{whole}");
        assert!(compose_reset(&from, &Addressee { email: "none".to_owned(), ..who }, "https://x").is_none());
    }

    #[test]
    fn email_uses_the_recipients_language() {
        let (_, text, page) = letter("Jörg", "Brücken", "de-AT");
        assert!(
            text.contains("Guten Tag Jörg")
                && text.contains("3 Nachrichten, 1 erwähnt Sie")
                && page.contains("lang=\"de\"")
        );
        assert_eq!(
            (Language::of("DE"), Language::of("den"), Language::of("")),
            (Language::German, Language::English, Language::English)
        );
    }
}
