//! Decodes names that are not in UTF-8. Windows writes them in the machine's code page, which an archive does not name.
//! The export's own JSON has the same names in UTF-8, which shows the right decoding.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use data_encoding::HEXLOWER;
use encoding_rs::Encoding;
use unicode_normalization::UnicodeNormalization;

/// The characters 128 to 255 of the OEM code pages that `encoding_rs` lacks.
const OEM: [&str; 8] = [
    // 437
    "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧\
     ╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u{a0}",
    // 720
    "\u{80}\u{81}éâ\u{84}à\u{86}çêëèïî\u{8d}\u{8e}\u{8f}\u{90}\u{651}\u{652}ô¤ـûùءآأؤ\
     £إئابةتثجحخدذرزسشص«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀ضطظعغفµقكلمن\
     هوىي\u{2261}\u{64b}\u{64c}\u{64d}\u{64e}\u{64f}\u{650}\u{2248}°\u{2219}·\u{221a}\
     ⁿ²■\u{a0}",
    // 737
    "ΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩαβγδεζηθικλμνξοπρσςτυφχψ░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧\
     ╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀ωάέήϊίόύϋώΆΈΉΊΌΎΏ±≥≤ΪΫ÷≈°∙·√ⁿ²■\u{a0}",
    // 775
    "ĆüéāäģåćłēŖŗīŹÄÅÉæÆōöĢ¢ŚśÖÜø£Ø×¤ĀĪóŻżź”¦©®¬½¼Ł«»░▒▓│┤ĄČĘĖ╣║╗╝ĮŠ┐└┴┬├─┼ŲŪ╚╔╩╦╠═╬Ž\
     ąčęėįšųūž┘┌█▄▌▐▀ÓßŌŃõÕµńĶķĻļņĒŅ’\u{ad}±“¾¶§÷„°∙·¹³²■\u{a0}",
    // 850
    "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤\
     ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{ad}±‗¾¶§÷¸°¨·¹³²■\u{a0}",
    // 852
    "ÇüéâäůćçłëŐőîŹÄĆÉĹĺôöĽľŚśÖÜŤťŁ×čáíóúĄąŽžĘę¬źČş«»░▒▓│┤ÁÂĚŞ╣║╗╝Żż┐└┴┬├─┼Ăă╚╔╩╦╠═╬¤\
     đĐĎËďŇÍÎě┘┌█▄ŢŮ▀ÓßÔŃńňŠšŔÚŕŰýÝţ´\u{ad}˝˛ˇ˘§÷¸°¨˙űŘř■\u{a0}",
    // 857
    "ÇüéâäàåçêëèïîıÄÅÉæÆôöòûùİÖÜø£ØŞşáíóúñÑĞğ¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤\
     ºªÊËÈ�ÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµ�×ÚÛÙìÿ¯´\u{ad}±�¾¶§÷¸°¨·¹³²■\u{a0}",
    // 862
    "אבגדהוזחטיךכלםמןנסעףפץצקרשת¢£¥\u{20a7}ƒáíóúñÑªº¿\u{2310}¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴\
     ┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ\u{221e}φε\u{2229}\u{2261}±\u{2265}\
     \u{2264}\u{2320}\u{2321}÷\u{2248}°\u{2219}·\u{221a}ⁿ²■\u{a0}",
];
const ENCODINGS: [&str; 15] = [
    "ibm866",
    "shift_jis",
    "gbk",
    "euc-kr",
    "big5",
    "windows-874",
    "windows-1250",
    "windows-1251",
    "windows-1252",
    "windows-1253",
    "windows-1254",
    "windows-1255",
    "windows-1256",
    "windows-1257",
    "windows-1258",
];

#[derive(Clone, Copy)]
enum CodePage {
    Oem(&'static str),
    Standard(&'static Encoding),
    /// UTF-8 that a tool has read as code page 437, because Slack does not mark its names as UTF-8.
    Misread,
}

impl CodePage {
    fn all() -> Vec<Self> {
        let standard = ENCODINGS.iter().filter_map(|label| Encoding::for_label(label.as_bytes())).map(Self::Standard);
        OEM.into_iter().map(Self::Oem).chain(standard).chain([Self::Misread]).collect()
    }

    fn decode(self, raw: &[u8]) -> Option<String> {
        let text = match self {
            Self::Oem(table) => decode_oem(table, raw),
            Self::Standard(encoding) => encoding.decode_without_bom_handling_and_without_replacement(raw)?.into_owned(),
            Self::Misread => {
                let byte = |c: char| match c.is_ascii() {
                    true => u8::try_from(c).ok(),
                    false => OEM[0].chars().zip(128..=255).find(|(other, _)| *other == c).map(|(_, byte)| byte),
                };
                String::from_utf8(str::from_utf8(raw).ok()?.nfc().map(byte).collect::<Option<_>>()?).ok()?
            }
        };
        (!text.contains(char::is_control)).then(|| text.nfc().collect())
    }
}

fn decode_oem(table: &str, raw: &[u8]) -> String {
    let decode =
        |byte: &u8| byte.checked_sub(128).and_then(|at| table.chars().nth(at.into())).unwrap_or((*byte).into());
    raw.iter().map(decode).collect()
}

/// Decodes a name as the ZIP format specifies: as UTF-8 if possible, and otherwise in code page 437.
pub(super) fn default_name(raw: &[u8]) -> String {
    str::from_utf8(raw).map_or_else(|_| decode_oem(OEM[0], raw), str::to_owned)
}

/// Returns the parts of a path. A backslash may be half of a character, so it is not a separator yet.
pub(super) fn components(raw: &[u8]) -> impl Iterator<Item = &[u8]> {
    raw.split(|byte| *byte == b'/')
}

/// Returns the decodings that differ from [`default_name`]. `expected` has the names that the export refers to.
pub(super) fn decode(components: BTreeSet<&[u8]>, expected: &HashSet<String>) -> HashMap<Box<[u8]>, String> {
    let expected_part = |text: &str| text.split('\\').find(|part| expected.contains(*part)).map(str::to_owned);
    let is_settled = |raw: &[u8]| {
        raw.is_ascii() || str::from_utf8(raw).is_ok_and(|text| expected_part(&text.nfc().collect::<String>()).is_some())
    };
    let components: Vec<&[u8]> = components.into_iter().filter(|raw| !is_settled(raw)).collect();
    let matches = |page: CodePage, raw: &[u8]| page.decode(raw).and_then(|text| expected_part(&text));
    let score = |page: CodePage| components.iter().filter(|raw| matches(page, raw).is_some()).count();
    let mut pages: Vec<_> = CodePage::all().into_iter().map(|page| (score(page), page)).collect();
    pages.retain(|(score, _)| *score > 0);
    pages.sort_by_key(|(score, _)| Reverse(*score));
    let decode_one = |raw: &[u8]| {
        let mut candidates = BTreeMap::new();
        for (score, page) in &pages {
            if let Some(name) = matches(*page, raw) {
                candidates.entry((Reverse(*score), name)).or_insert(*page);
            }
        }
        let mut candidates = candidates.into_iter();
        match (candidates.next(), candidates.next()) {
            // A guess could show a private channel's messages to the members of another channel.
            (Some(((best, _), _)), Some(((next, _), _))) if best == next => Some(format!("%{}", HEXLOWER.encode(raw))),
            (Some((_, page)), _) => page.decode(raw),
            (None, _) => pages.first().filter(|_| str::from_utf8(raw).is_err())?.1.decode(raw),
        }
    };
    components.iter().filter_map(|raw| Some(((*raw).into(), decode_one(raw)?))).collect()
}
