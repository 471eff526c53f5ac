//! Decodes the escapes that ordinary software adds to a text: those of JSON strings and of URLs.

/// Returns the decoded text, or `None` if it has no escapes. A decoded character has the tag of its escape's start.
pub(super) fn decode<T: Clone>(chars: &[(char, T)]) -> Option<Vec<(char, T)>> {
    let (mut decoded, mut rest, mut in_query, mut is_changed) = (Vec::new(), chars, false, false);
    while let Some((first, tag)) = rest.first() {
        in_query = *first == '?' || (in_query && !first.is_whitespace());
        let escape = match first {
            '\\' => json_escape(rest),
            '%' => percent_escape(rest),
            '+' if in_query => Some((' ', 1)),
            _ => None,
        };
        is_changed |= escape.is_some();
        let (c, length) = escape.unwrap_or((*first, 1));
        decoded.push((c, tag.clone()));
        rest = &rest[length..];
    }
    is_changed.then_some(decoded)
}

/// Returns the character, and the length of its escape. JSON inside a JSON string has more backslashes.
fn json_escape<T>(chars: &[(char, T)]) -> Option<(char, usize)> {
    let backslashes = chars.iter().take(4).take_while(|(c, _)| *c == '\\').count();
    match chars.get(backslashes)?.0 {
        'n' | 'r' | 'f' => Some(('\n', backslashes + 1)),
        't' => Some(('\t', backslashes + 1)),
        'b' => Some(('\u{8}', backslashes + 1)),
        'u' => Some((char::from_u32(hex(chars.get(backslashes + 1..backslashes + 5)?)?)?, backslashes + 5)),
        _ => None,
    }
}

fn percent_escape<T>(chars: &[(char, T)]) -> Option<(char, usize)> {
    let mut bytes = [0; 4];
    let (escapes, _) = chars.as_chunks::<3>();
    for (at, escape) in escapes.iter().take(bytes.len()).take_while(|escape| escape[0].0 == '%').enumerate() {
        bytes[at] = u8::try_from(hex(&escape[1..])?).ok()?;
        if let Ok(text) = str::from_utf8(&bytes[..=at]) {
            return Some((text.chars().next()?, 3 * (at + 1)));
        }
    }
    None
}

fn hex<T>(digits: &[(char, T)]) -> Option<u32> {
    digits.iter().try_fold(0, |value, (digit, _)| Some(16 * value + digit.to_digit(16)?))
}
