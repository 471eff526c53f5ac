//! Slack's emoji short codes, and the emoji that stand for the colour of an attachment.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::LazyLock;

use serde_json::Value;

use crate::json;

/// The web client's emoji, in groups. Each is a list of the emoji, its name, and keywords that include `:short_code`.
pub(crate) const TABLE: &str = include_str!("../../../web/src/emoji/en.json");
const SKIN_TONES: [(&str, &str); 5] = [
    ("skin-tone-2", "\u{1f3fb}"),
    ("skin-tone-3", "\u{1f3fc}"),
    ("skin-tone-4", "\u{1f3fd}"),
    ("skin-tone-5", "\u{1f3fe}"),
    ("skin-tone-6", "\u{1f3ff}"),
];
/// Mattermost's suffixes for the skin tones. One that is the end of another comes after it.
const TONE_SUFFIXES: [(&str, &str); 5] = [
    ("_medium_light_skin_tone", "skin-tone-3"),
    ("_medium_dark_skin_tone", "skin-tone-5"),
    ("_light_skin_tone", "skin-tone-2"),
    ("_medium_skin_tone", "skin-tone-4"),
    ("_dark_skin_tone", "skin-tone-6"),
];
/// Common short codes that the web client's table has under another name.
const ALIASES: [(&str, &str); 6] = [
    ("hugs", "hugging_face"),
    ("robot", "robot_face"),
    ("rofl", "rolling_on_the_floor_laughing"),
    ("roll_eyes", "face_with_rolling_eyes"),
    ("simple_smile", "slightly_smiling_face"),
    ("thinking", "thinking_face"),
];

static SHORT_CODES: LazyLock<HashMap<String, String>> = LazyLock::new(|| {
    let groups: Value = serde_json::from_str(TABLE).unwrap_or_default();
    let mut codes = HashMap::from(SKIN_TONES.map(|(code, emoji)| (code.to_owned(), emoji.to_owned())));
    for entry in json::items(&groups).iter().flat_map(|group| json::items(&group["emoji"])) {
        for code in json::string(&entry[2]).split(' ').filter_map(|word| word.strip_prefix(':')) {
            codes.insert(code.to_owned(), json::string(&entry[0]).to_owned());
        }
    }
    codes
});

pub(crate) fn named(short_code: &str) -> Option<&'static str> {
    SHORT_CODES.get(short_code).map(String::as_str)
}

/// Returns the emoji for a short code of Slack or Mattermost, which may end with a skin tone.
pub(crate) fn resolve(short_code: &str) -> Option<Cow<'static, str>> {
    let (name, tone) = short_code
        .split_once("::")
        .or_else(|| TONE_SUFFIXES.iter().find_map(|(suffix, tone)| Some((short_code.strip_suffix(suffix)?, *tone))))
        .unwrap_or((short_code, ""));
    let emoji = named(name)
        .or_else(|| named(&name.replace('_', "-")))
        .or_else(|| named(ALIASES.iter().find(|(alias, _)| *alias == name)?.1))?;
    let modifier = SKIN_TONES.iter().find(|(code, _)| *code == tone).map(|(_, modifier)| modifier);
    // As in the web client, only an emoji that shows one person or hand takes a skin tone.
    let mut bases = emoji.match_indices(has_skin);
    Some(match (modifier, bases.next(), bases.next()) {
        (Some(modifier), Some((at, base)), None) => {
            let (start, end) = emoji.split_at(at + base.len());
            Cow::Owned([start, modifier, end.trim_start_matches('\u{fe0f}')].concat())
        }
        _ => Cow::Borrowed(emoji),
    })
}

/// Whether a character has the Unicode property `Emoji_Modifier_Base`.
fn has_skin(c: char) -> bool {
    matches!(u32::from(c),
        0x261d | 0x26f9 | 0x270a..=0x270d | 0x1f385 | 0x1f3c2..=0x1f3c4 | 0x1f3c7 | 0x1f3ca..=0x1f3cc
        | 0x1f442..=0x1f443 | 0x1f446..=0x1f450 | 0x1f466..=0x1f478 | 0x1f47c | 0x1f481..=0x1f483 | 0x1f485..=0x1f487
        | 0x1f48f | 0x1f491 | 0x1f4aa | 0x1f574..=0x1f575 | 0x1f57a | 0x1f590 | 0x1f595..=0x1f596 | 0x1f645..=0x1f647
        | 0x1f64b..=0x1f64f | 0x1f6a3 | 0x1f6b4..=0x1f6b6 | 0x1f6c0 | 0x1f6cc | 0x1f90c | 0x1f90f | 0x1f918..=0x1f91f
        | 0x1f926 | 0x1f930..=0x1f939 | 0x1f93c..=0x1f93e | 0x1f977 | 0x1f9b5..=0x1f9b6 | 0x1f9b8..=0x1f9b9 | 0x1f9bb
        | 0x1f9cd..=0x1f9cf | 0x1f9d1..=0x1f9dd | 0x1fac3..=0x1fac5 | 0x1faf0..=0x1faf8)
}

/// Returns the circle nearest in hue to a named or hexadecimal colour. Greys carry no meaning, and have none.
pub(crate) fn circle(colour: &str) -> Option<&'static str> {
    let colour = colour.trim().trim_start_matches('#').to_ascii_lowercase();
    let hue = match colour.as_str() {
        "danger" | "red" => 0,
        "warning" | "orange" => 30,
        "yellow" => 60,
        "good" | "green" => 120,
        "blue" => 240,
        hex => hue(hex)?,
    };
    Some(match hue {
        16..43 => "🟠",
        43..70 => "🟡",
        70..175 => "🟢",
        175..255 => "🔵",
        255..325 => "🟣",
        _ => "🔴",
    })
}

/// Returns the hue of `rgb` or `rrggbb` in degrees, unless the colour is almost grey.
fn hue(hex: &str) -> Option<i32> {
    let number = i32::from_str_radix(hex, 16).ok()?;
    let [red, green, blue] = match hex.len() {
        3 => [8, 4, 0].map(|shift| ((number >> shift) & 0xf) * 0x11),
        6 => [16, 8, 0].map(|shift| (number >> shift) & 0xff),
        _ => return None,
    };
    let highest = red.max(green).max(blue);
    let chroma = highest - red.min(green).min(blue);
    let (base, offset) = match highest {
        _ if highest == red => (360, green - blue),
        _ if highest == green => (120, blue - red),
        _ => (240, red - green),
    };
    (chroma >= 48).then(|| (base + 60 * offset / chroma) % 360)
}
