//! Converts accented, styled and look-alike letters to the ASCII letters that they resemble.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// Latin letters that Unicode does not decompose, with their ASCII equivalents in the same order.
const LATIN: &[(&str, &str)] =
    &[("øØłŁđĐħıƒɑɡ", "oOlLdDhifag"), ("ᴀʙᴄᴅᴇꜰɢʜɪᴊᴋʟᴍɴᴏᴘʀꜱᴛᴜᴠᴡʏᴢ", "abcdefghijklmnoprstuvwyz")];

/// Cyrillic, Greek and Armenian look-alikes, with their ASCII equivalents in the same order.
const OTHER_SCRIPTS: &[(&str, &str)] = &[
    ("асԁеһіјкӏопрԛгѕѵԝху", "acdehijklonpqrsvwxy"),
    ("АВСЕНІӀЈКМОРԚЅТԜХУҮ", "ABCEHIIJKMOPQSTWXYY"),
    ("αςεικηορτυνχγ", "aceiknoptuvxy"),
    ("ΑΒΕϜΗΙΚΜΝΟΡΤΧΥΖ", "ABEFHIKMNOPTXYZ"),
    ("հոօս", "hnou"),
];

/// Returns the converted text if it differs. Words without any Latin letter keep their script, so that ordinary Russian
/// or Greek does not match English words.
pub(crate) fn to_latin(text: &str) -> Option<String> {
    if text.is_ascii() {
        return None;
    }
    let chars: Vec<char> = text.chars().collect();
    let is_in_word = |c: &char| c.is_alphanumeric() || is_combining_mark(*c);
    let mut out = String::with_capacity(text.len());
    for word in chars.chunk_by(|a, b| is_in_word(a) && is_in_word(b)) {
        let bare = || word.iter().copied().nfkd().filter(|c| !is_combining_mark(*c)).map(|c| replace(c, LATIN));
        if is_in_word(&word[0]) && bare().any(|c| c.is_ascii_alphanumeric()) {
            out.extend(bare().map(|c| replace(c, OTHER_SCRIPTS)));
        } else {
            out.extend(word);
        }
    }
    (out != text).then_some(out)
}

fn replace(c: char, table: &[(&str, &str)]) -> char {
    if c.is_ascii() {
        return c;
    }
    let ascii = table.iter().find_map(|(from, to)| to.chars().nth(from[..from.find(c)?].chars().count()));
    ascii.unwrap_or(c)
}
