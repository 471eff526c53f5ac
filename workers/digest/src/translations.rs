//! The texts of the e-mails, in the languages of the web client.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    English,
    German,
}

impl Language {
    /// Returns the language of a locale such as `de-AT`. Unsupported locales give English.
    pub(crate) fn from_locale(locale: &str) -> Self {
        match locale.to_ascii_lowercase().split(['-', '_']).next() {
            Some("de") => Self::German,
            _ => Self::English,
        }
    }

    /// Returns the value for the HTML `lang` attribute.
    pub(crate) fn code(self) -> &'static str {
        if self == Self::German { "de" } else { "en" }
    }

    pub(crate) fn subject(self, messages: u64) -> String {
        match (self, messages) {
            (Self::English, 1) => "You have 1 unread message".to_owned(),
            (Self::English, _) => format!("You have {messages} unread messages"),
            (Self::German, 1) => "Sie haben 1 ungelesene Nachricht".to_owned(),
            (Self::German, _) => format!("Sie haben {messages} ungelesene Nachrichten"),
        }
    }

    pub(crate) fn greeting(self, name: &str) -> String {
        match self {
            Self::English => format!("Hello {name},"),
            Self::German => format!("Guten Tag {name},"),
        }
    }

    pub(crate) fn intro(self) -> &'static str {
        match self {
            Self::English => "You received new messages while you were away:",
            Self::German => "während Ihrer Abwesenheit haben Sie neue Nachrichten erhalten:",
        }
    }

    /// Describes the numbers of unread messages and mentions in a room.
    pub(crate) fn count(self, messages: u64, mentions: u64) -> String {
        let messages = match (self, messages) {
            (Self::English, 1) => "1 message".to_owned(),
            (Self::English, _) => format!("{messages} messages"),
            (Self::German, 1) => "1 Nachricht".to_owned(),
            (Self::German, _) => format!("{messages} Nachrichten"),
        };
        match (self, mentions) {
            (_, 0) => messages,
            (Self::English, 1) => format!("{messages}, 1 mentions you"),
            (Self::English, _) => format!("{messages}, {mentions} mention you"),
            (Self::German, 1) => format!("{messages}, 1 erwähnt Sie"),
            (Self::German, _) => format!("{messages}, {mentions} erwähnen Sie"),
        }
    }

    /// Returns the line that counts the rooms that are not listed.
    pub(crate) fn more(self, rooms: usize) -> String {
        match self {
            Self::English => format!("and {rooms} more"),
            Self::German => format!("und {rooms} weitere"),
        }
    }

    pub(crate) fn reset_intro(self) -> &'static str {
        match self {
            Self::English => {
                "An operator has requested a password reset for your account. This link is valid for one day and was \
                 sent only to you:"
            }
            Self::German => {
                "ein Operator hat das Zurücksetzen Ihres Passworts angefordert. Dieser Link ist einen Tag gültig und \
                 wurde nur an Sie gesendet:"
            }
        }
    }

    /// Returns the introduction and the footer of a reset that a guest requested.
    pub(crate) fn own_reset(self) -> [&'static str; 2] {
        match self {
            Self::English => [
                "A password reset was requested for your account. This link is valid for one day:",
                "If you did not ask for this, ignore this e-mail. Your password stays the same.",
            ],
            Self::German => [
                "für Ihr Konto wurde das Zurücksetzen des Passworts angefordert. Dieser Link ist einen Tag gültig:",
                "Wenn Sie dies nicht angefordert haben, ignorieren Sie diese E-Mail. Ihr Passwort bleibt gleich.",
            ],
        }
    }

    /// Returns the subject, the introduction, the link's label and the footer of an invitation.
    pub(crate) fn invitation(self, inviter: &str) -> [String; 4] {
        match self {
            Self::English => [
                format!("{inviter} has invited you to chat"),
                format!("{inviter} has invited you to their company's chat. This link is valid for seven days:"),
                "Accept the invitation".to_owned(),
                "The link is only for you, so do not forward it. If you do not know the sender, ignore this e-mail."
                    .to_owned(),
            ],
            Self::German => [
                format!("{inviter} hat Sie zum Chat eingeladen"),
                format!("{inviter} hat Sie zum Chat des Unternehmens eingeladen. Dieser Link ist sieben Tage gültig:"),
                "Einladung annehmen".to_owned(),
                "Der Link ist nur für Sie bestimmt. Wenn Sie den Absender nicht kennen, ignorieren Sie diese E-Mail."
                    .to_owned(),
            ],
        }
    }

    pub(crate) fn reset_label(self) -> &'static str {
        if self == Self::German { "Passwort zurücksetzen" } else { "Reset your password" }
    }

    pub(crate) fn reset_footer(self) -> &'static str {
        match self {
            Self::English => "If you did not ask for this, do not open the link. Contact your IT team.",
            Self::German => {
                "Wenn Sie dies nicht angefordert haben, öffnen Sie den Link nicht und wenden Sie sich an Ihre IT."
            }
        }
    }

    pub(crate) fn reminder_subject(self, messages: usize) -> String {
        match (self, messages) {
            (Self::English, 1) => "Reminder: 1 message needs your attention".to_owned(),
            (Self::English, _) => format!("Reminder: {messages} messages need your attention"),
            (Self::German, 1) => "Erinnerung: Eine Nachricht wartet auf Sie".to_owned(),
            (Self::German, _) => format!("Erinnerung: {messages} Nachrichten warten auf Sie"),
        }
    }

    pub(crate) fn reminder_intro(self) -> &'static str {
        match self {
            Self::English => "This is a reminder about messages that you saved or were asked to confirm:",
            Self::German => {
                "dies ist eine Erinnerung an Nachrichten, die Sie gespeichert haben oder bestätigen sollen:"
            }
        }
    }

    pub(crate) fn open_saved(self) -> &'static str {
        if self == Self::German { "Gespeicherte Nachrichten öffnen" } else { "Open your saved messages" }
    }

    pub(crate) fn reminder_footer(self) -> &'static str {
        match self {
            Self::English => "This e-mail contains no message content. Please do not reply.",
            Self::German => "Diese E-Mail enthält keine Nachrichteninhalte. Bitte antworten Sie nicht darauf.",
        }
    }

    pub(crate) fn read_label(self) -> &'static str {
        if self == Self::German { "Lesen" } else { "Read your messages" }
    }

    pub(crate) fn digest_footer(self) -> &'static str {
        match self {
            Self::English => {
                "You receive one such e-mail each time you are away. It contains no message content. Please do not \
                 reply. You can change or turn off these e-mails in your settings."
            }
            Self::German => {
                "Sie erhalten pro Abwesenheit eine solche E-Mail. Sie enthält keine Nachrichteninhalte. Bitte \
                 antworten Sie nicht darauf. In Ihren Einstellungen können Sie diese E-Mails anpassen oder \
                 abschalten."
            }
        }
    }
}
