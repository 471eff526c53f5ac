use super::*;
use proptest::prelude::*;

#[test]
fn decode_rejects_non_canonical_content() {
    for bad in [&[1, 1][..], &[0, 0], &[99, 0], &[1, 0, 1, 0], &[2, 0, 1, 0], &[1, 1, 0xff], &[1, 0x80, 0x00]] {
        assert!(Content::decode(bad).is_err(), "{bad:?}");
    }
    assert_eq!(Content::decode(&[]), Ok(Content::default()));
}

#[test]
fn value_numbers_ascend_and_fit_the_bit_mask() {
    assert!(Value::ALL.is_sorted_by_key(|value| *value as u8));
    assert!(Value::ALL.iter().all(|value| (1..64).contains(&(*value as u8)) && value.level() <= crate::level::NEWEST));
}

#[test]
fn check_rejects_missing_extra_and_malformed_values() {
    let takes = Takes::only(&[Value::Name], &[Value::Topic]);
    let named = |name: &str, topic: Option<&str>| Content {
        name: Some(name.into()),
        topic: topic.map(Into::into),
        ..Content::default()
    };
    for good in [named("Incident 7", None), named("ops", Some(""))] {
        assert_eq!(takes.check(&good, FIRST), Ok(()), "{good:?}");
    }
    for bad in ["", " ", "two\nlines", "bell\u{7}"] {
        assert_eq!(takes.check(&named(bad, None), FIRST), Err(Refusal::InvalidContent), "{bad:?}");
    }
    assert_eq!(takes.check(&Content::default(), FIRST), Err(Refusal::InvalidContent));
    let more = Content { text: Some("x".into()), ..named("ops", None) };
    assert_eq!(takes.check(&more, FIRST), Err(Refusal::InvalidContent));
    assert_eq!(Takes::ANYTHING.check(&named("", None), FIRST), Ok(()));
    let reaction = Content { reaction: Some("x".into()), ..Content::default() };
    assert_eq!(Takes::ANYTHING.check(&reaction, FIRST), Err(Refusal::LevelTooLow), "earlier releases cannot read it");
    assert_eq!(Takes::ANYTHING.check(&reaction, 2), Ok(()));
}

#[test]
fn seq_lists_must_be_canonical_and_bounded() {
    for (seqs, text) in [(vec![3], "3"), (vec![3, 7, 8, 9], "3,7-9"), ((1..=500).collect(), "1-500")] {
        assert_eq!((seqs_text(&seqs).as_str(), super::seqs(text)), (text, Some(seqs)));
    }
    for bad in
        ["", "0", "3,3", "4,3", "3-3", "3,4", "1-501", "1-499,501-502", "x", "3-", "+3", "1-18446744073709551615"]
    {
        assert_eq!(super::seqs(bad), None, "{bad}");
    }
}

#[test]
fn text_bytes_matches_general_encoding() {
    for text in ["", "x", &"é".repeat(100), &"x".repeat(MAX_TEXT_BYTES)] {
        assert_eq!(Content::text_bytes(text), Content::text(text).encode());
        assert_eq!(Content::text_in(&Content::text_bytes(text)), Some(text));
    }
}

#[test]
fn decode_rejects_text_over_limit() {
    assert!(Content::decode(&Content::text("x".repeat(MAX_TEXT_BYTES)).encode()).is_ok());
    assert!(Content::decode(&Content::text("x".repeat(MAX_TEXT_BYTES + 1)).encode()).is_err());
}

proptest! {
    #[test]
    fn content_round_trips(text: Option<String>, name in prop::option::of("[a-z]{0,20}"), topic: Option<String>, reason: Option<String>) {
        let content = Content { text, name, topic, reason, ..Content::default() };
        prop_assert_eq!(Content::from_named(content.named()), Some(content.clone()));
        prop_assert_eq!(Content::decode(&content.encode()), Ok(content));
    }

    #[test]
    fn accepted_bytes_encode_unchanged(bytes: Vec<u8>) {
        if let Ok(content) = Content::decode(&bytes) {
            prop_assert_eq!(&content.encode()[..], &bytes[..]);
        }
    }
}
