//! Converts e-mail addresses to a form that every mail server accepts: few support non-ASCII domains, but all accept
//! their `xn--` form.

use lettre::Address;
use lettre::message::Mailbox;

// The parameters of Punycode, RFC 3492.
const DIGITS: &[u8; 36] = b"abcdefghijklmnopqrstuvwxyz0123456789";
const BASE: usize = DIGITS.len();
const MIN_THRESHOLD: usize = 1;
const MAX_THRESHOLD: usize = 26;
const SKEW: usize = 38;
const FIRST_DAMPING: usize = 700;
const FIRST_BIAS: usize = 72;

/// Parses an address and converts its domain to ASCII. Returns `None` if the address is invalid.
pub(crate) fn parse(text: &str) -> Option<Address> {
    let (user, domain) = text.trim().rsplit_once('@')?;
    let address = checked(user, domain)?;
    let label = |label: &str| if label.is_ascii() { label.to_owned() } else { punycode(&label.to_lowercase()) };
    checked(user, &address.domain().split('.').map(label).collect::<Vec<_>>().join("."))
}

/// Parses an address that may have a name, such as `Hansard <chat@example.com>`.
pub(crate) fn parse_mailbox(text: &str) -> Option<Mailbox> {
    text.parse().ok().or_else(|| {
        let (start, end) = text.rsplit_once('@')?;
        let Mailbox { name, email } = format!("{start}@{}", end.replace('_', "x")).parse().ok()?;
        Some(Mailbox::new(name, checked(email.user(), end.get(..email.domain().len())?)?))
    })
}

/// Validates an address as lettre does, but allows underscores in the domain. Some internal domains have them.
fn checked(user: &str, domain: &str) -> Option<Address> {
    Address::new(user, domain.replace('_', "x")).is_ok().then(|| Address::new_dangerous(user, domain))
}

fn punycode(label: &str) -> String {
    let plain: String = label.chars().filter(char::is_ascii).collect();
    let mut encoded = if plain.is_empty() { "xn--".to_owned() } else { format!("xn--{plain}-") };
    // The non-ASCII characters are inserted in code point order. Each encoded number counts the (character, position)
    // pairs between one insertion and the next.
    let mut non_ascii: Vec<(char, usize)> =
        label.chars().zip(0..).filter(|(character, _)| !character.is_ascii()).collect();
    non_ascii.sort_unstable();
    let (mut last_code_point, mut next_place, mut bias) = (0x80, 0, FIRST_BIAS);
    for (inserted, (character, at)) in non_ascii.into_iter().enumerate() {
        let places = plain.len() + inserted + 1;
        let place = label.chars().take(at).filter(|before| *before <= character).count();
        let delta = (character as usize - last_code_point) * places + place - next_place;
        write_number(&mut encoded, delta, bias);
        bias = adapt(delta / if inserted == 0 { FIRST_DAMPING } else { 2 }, places);
        (last_code_point, next_place) = (character as usize, place + 1);
    }
    encoded
}

fn write_number(encoded: &mut String, mut number: usize, bias: usize) {
    for step in (BASE..).step_by(BASE) {
        let threshold = step.saturating_sub(bias).clamp(MIN_THRESHOLD, MAX_THRESHOLD);
        if number < threshold {
            break;
        }
        encoded.push(DIGITS[threshold + (number - threshold) % (BASE - threshold)].into());
        number = (number - threshold) / (BASE - threshold);
    }
    encoded.push(DIGITS[number].into());
}

/// Returns the bias for the next number.
fn adapt(damped: usize, places: usize) -> usize {
    let (mut delta, mut bias) = (damped + damped / places, 0);
    while delta > (BASE - MIN_THRESHOLD) * MAX_THRESHOLD / 2 {
        delta /= BASE - MIN_THRESHOLD;
        bias += BASE;
    }
    bias + BASE * delta / (delta + SKEW)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn domains_are_sent_in_ascii() {
        for (typed, sent) in [
            (" Ann@Example.com ", "Ann@Example.com"),
            ("ann@München.example", "ann@xn--mnchen-3ya.example"),
            ("ann@größenänderung.example", "ann@xn--grennderung-w6a1e1n.example"),
            ("ann@пример.испытание", "ann@xn--e1afmkfd.xn--80akhbyknj4f"),
            ("ann@例え.テスト", "ann@xn--r8jz45g.xn--zckzah"),
        ] {
            assert_eq!(parse(typed).unwrap().to_string(), sent);
        }
        assert!(parse("nobody").is_none());
    }
}
