use hansard_slack::Names;
use hansard_slack::history::{self, Markup, Note, Parts};

struct Directory;

impl Names for Directory {
    fn user(&self, id: &str) -> Option<String> {
        (id == "U1").then(|| "Mia Roth".to_owned())
    }

    fn channel(&self, _id: &str) -> Option<String> {
        None
    }
}

fn convert(markup: Markup, text: &str, notes: &[Note]) -> String {
    history::convert(&Parts { markup, text, blocks: &[], attachments: &[], sender: None, notes }, &Directory, 1_000).0
}

#[test]
fn syntax_is_not_guessed() {
    assert_eq!(convert(Markup::Mrkdwn, "*one* and **two**", &[]), "**one** and **two**");
    assert_eq!(convert(Markup::Markdown, "*one*", &[]), "_one_");
}

#[test]
fn references_without_a_label_or_a_web_address_become_text() {
    let text = "<@U1> <!subteam^S1> <tel:+15550100|555 0100> <slack://open>";
    assert_eq!(convert(Markup::Mrkdwn, text, &[]), "@Mia Roth @S1 555 0100 slack://open");
}

#[test]
fn prose_is_the_same_with_and_without_parsing() {
    let note = [Note { text: "note".to_owned(), url: None }];
    for text in ["Yes.", "A - b (c), \"d\"; e/f 5%? It's 1. ok!  ", "Grüße 你好", "www.example.com", "a --- b"] {
        for markup in [Markup::Mrkdwn, Markup::Markdown] {
            assert_eq!(convert(markup, text, &[]) + "\n\n_note_", convert(markup, text, &note));
        }
    }
}

#[test]
fn plain_text_keeps_the_address_of_a_link() {
    let text = "Ask <@U1> &amp; see <https://a.example|this>,\n<https://b.example> or <mailto:c@d.example|c@d.example>";
    let expected = "Ask @Mia Roth & see this (https://a.example), https://b.example or c@d.example";
    assert_eq!(history::plain(text, &Directory), expected);
}

#[test]
fn skin_tone_follows_the_only_person_in_an_emoji() {
    for (short_code, expected) in [
        ("+1::skin-tone-2", Some("👍🏻")),
        ("wave_medium_dark_skin_tone", Some("👋🏾")),
        ("man_shrugging_light_skin_tone", Some("🤷🏻\u{200d}♂\u{fe0f}")),
        ("fire::skin-tone-3", Some("🔥")),
        ("thinking", Some("🤔")),
        ("our-logo", None),
    ] {
        assert_eq!(history::emoji(short_code).as_deref(), expected, "for {short_code}");
    }
    assert_eq!(convert(Markup::Mrkdwn, "ok :+1::skin-tone-6: :fire:", &[]), "ok 👍🏿 🔥");
}
