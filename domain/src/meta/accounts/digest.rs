//! A person's settings for digests: the e-mails that say that unread messages are waiting.

/// The longest time that one can be away before, hours: a month.
pub const MAX_AFTER_HOURS: u16 = 31 * 24;
/// Minutes of a day.
const DAY: u16 = 24 * 60;

/// A person's settings for digests. The default is the company's setting, at any time of the day.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DigestWish {
    /// Never.
    pub off: bool,
    /// After so many hours without a sign of life; 0: as the company has it.
    pub after_hours: u16,
    /// From and until when not, minutes of the person's own day; the same if that is at no time.
    pub quiet: (u16, u16),
}

impl DigestWish {
    /// As an account keeps it, such as `off` or `48 1320-420`; nothing if nothing is set.
    pub fn to_text(self) -> String {
        match self {
            Self { off: true, .. } => "off".to_owned(),
            wish if wish == Self::default() => String::new(),
            Self { after_hours, quiet: (from, until), .. } => format!("{after_hours} {from}-{until}"),
        }
    }

    /// Reads what [`DigestWish::to_text`] wrote; whatever else there is sets nothing.
    pub fn read(text: &str) -> Self {
        if text == "off" {
            return Self { off: true, ..Self::default() };
        }
        let read = || {
            let (after, quiet) = text.split_once(' ')?;
            let (from, until) = quiet.split_once('-')?;
            let wish =
                Self { off: false, after_hours: after.parse().ok()?, quiet: (from.parse().ok()?, until.parse().ok()?) };
            wish.is_possible().then_some(wish)
        };
        read().unwrap_or_default()
    }

    /// Whether there are such hours.
    pub fn is_possible(self) -> bool {
        self.after_hours <= MAX_AFTER_HOURS && self.quiet.0 < DAY && self.quiet.1 < DAY
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wishes_come_back_and_what_is_none_sets_nothing() {
        let night = DigestWish { off: false, after_hours: 48, quiet: (1_320, 420) };
        for wish in [DigestWish::default(), night, DigestWish { off: true, ..DigestWish::default() }] {
            assert_eq!(DigestWish::read(&wish.to_text()), wish);
        }
        for text in ["", "48", "48 1-2000", "9999 0-0", "x 1-2", "-1 0-0"] {
            assert_eq!(DigestWish::read(text), DigestWish::default(), "{text}");
        }
    }
}
