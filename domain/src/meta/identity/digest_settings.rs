//! A user's settings for digests: the e-mails that report unread messages.

/// The maximum value of [`DigestSettings::after_hours`]: one month.
pub const MAX_AFTER_HOURS: u16 = 31 * 24;
const MINUTES_PER_DAY: u16 = 24 * 60;

/// A user's digest settings. The default uses the company's delay and has no quiet hours.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DigestSettings {
    pub off: bool,
    /// The hours of inactivity after which a digest is sent, or 0 for the company's default.
    pub after_hours: u16,
    /// The start and end of the quiet hours, in minutes of the user's local day. Equal values mean no quiet hours.
    pub quiet: (u16, u16),
}

impl DigestSettings {
    /// Returns the stored form, such as `off` or `48 1320-420`. It is empty for the default settings.
    pub fn to_text(self) -> String {
        match self {
            Self { off: true, .. } => "off".to_owned(),
            settings if settings == Self::default() => String::new(),
            Self { after_hours, quiet: (from, until), .. } => format!("{after_hours} {from}-{until}"),
        }
    }

    /// Parses the output of [`DigestSettings::to_text`]. Any other text gives the default settings.
    pub fn read(text: &str) -> Self {
        if text == "off" {
            return Self { off: true, ..Self::default() };
        }
        let read = || {
            let (after, quiet) = text.split_once(' ')?;
            let (from, until) = quiet.split_once('-')?;
            let settings =
                Self { off: false, after_hours: after.parse().ok()?, quiet: (from.parse().ok()?, until.parse().ok()?) };
            settings.is_valid().then_some(settings)
        };
        read().unwrap_or_default()
    }

    pub fn is_valid(self) -> bool {
        self.after_hours <= MAX_AFTER_HOURS && self.quiet.0 < MINUTES_PER_DAY && self.quiet.1 < MINUTES_PER_DAY
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_round_trip_and_invalid_text_gives_defaults() {
        let night = DigestSettings { off: false, after_hours: 48, quiet: (1_320, 420) };
        for settings in [DigestSettings::default(), night, DigestSettings { off: true, ..DigestSettings::default() }] {
            assert_eq!(DigestSettings::read(&settings.to_text()), settings);
        }
        for text in ["", "48", "48 1-2000", "9999 0-0", "x 1-2", "-1 0-0"] {
            assert_eq!(DigestSettings::read(text), DigestSettings::default(), "{text}");
        }
    }
}
