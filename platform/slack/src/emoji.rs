//! Slack's emoji short codes, and the emoji that stand for the colour of an attachment.

use std::collections::HashMap;
use std::sync::LazyLock;

use serde_json::Value;

use crate::json;

/// The web client's emoji, in groups. Each is a list of the emoji, its name, and keywords that include `:short_code`.
const TABLE: &str = include_str!("../../../web/src/emoji/en.json");
const SKIN_TONES: [(&str, &str); 5] = [
    ("skin-tone-2", "\u{1f3fb}"),
    ("skin-tone-3", "\u{1f3fc}"),
    ("skin-tone-4", "\u{1f3fd}"),
    ("skin-tone-5", "\u{1f3fe}"),
    ("skin-tone-6", "\u{1f3ff}"),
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
