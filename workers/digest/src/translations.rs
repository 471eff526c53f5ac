//! The texts of the e-mails, in the languages of the web client.

/// A language.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    English,
    German,
}

impl Language {
    /// The one that somebody's settings name, such as `de-AT`; English for others.
    pub(crate) fn of(locale: &str) -> Self {
        match locale.to_ascii_lowercase().split(['-', '_']).next() {
            Some("de") => Self::German,
            _ => Self::English,
        }
    }

    /// For the page's head.
    pub(crate) fn code(self) -> &'static str {
        if self == Self::German { "de" } else { "en" }
    }

    pub(crate) fn subject(self, messages: u64) -> String {
        match (self, messages) {
            (Self::English, 1) => "A message waits for you".to_owned(),
            (Self::English, _) => format!("{messages} messages wait for you"),
            (Self::German, 1) => "Eine Nachricht wartet auf Sie".to_owned(),
            (Self::German, _) => format!("{messages} Nachrichten warten auf Sie"),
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
            Self::English => "while you were away, messages have come that you have not read:",
            Self::German => "während Sie fort waren, sind Nachrichten gekommen, die Sie noch nicht gelesen haben:",
        }
    }

    /// How much waits in a room.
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

    /// Rooms that are not listed.
    pub(crate) fn more(self, rooms: usize) -> String {
        match self {
            Self::English => format!("and {rooms} more"),
            Self::German => format!("und {rooms} weitere"),
        }
    }

    pub(crate) fn reset(self) -> &'static str {
        match self {
            Self::English => {
                "an operator has asked for a link by which you choose another password. It is good for a day, and only you have got it:"
            }
            Self::German => {
                "ein Operator hat einen Link angefordert, mit dem Sie ein anderes Passwort wählen. Er gilt einen Tag, und nur Sie haben ihn bekommen:"
            }
        }
    }

    pub(crate) fn choose(self) -> &'static str {
        if self == Self::German { "Ein anderes Passwort wählen" } else { "Choose another password" }
    }

    pub(crate) fn not_asked(self) -> &'static str {
        match self {
            Self::English => "If you did not ask for this, leave it, and tell your IT.",
            Self::German => {
                "Wenn Sie nicht darum gebeten haben, lassen Sie ihn liegen und sagen Sie Ihrer IT Bescheid."
            }
        }
    }

    pub(crate) fn reminder_subject(self, messages: usize) -> String {
        match (self, messages) {
            (Self::English, 1) => "Reminder: a message waits for you".to_owned(),
            (Self::English, _) => format!("Reminder: {messages} messages wait for you"),
            (Self::German, 1) => "Erinnerung: Eine Nachricht wartet auf Sie".to_owned(),
            (Self::German, _) => format!("Erinnerung: {messages} Nachrichten warten auf Sie"),
        }
    }

    pub(crate) fn reminder_intro(self) -> &'static str {
        match self {
            Self::English => "this is to remind you of something that you saved, or are asked to confirm:",
            Self::German => "dies erinnert Sie an etwas, das Sie sich gemerkt haben oder bestätigen sollen:",
        }
    }

    pub(crate) fn open_saved(self) -> &'static str {
        if self == Self::German { "Gemerkte Nachrichten öffnen" } else { "Open your saved messages" }
    }

    pub(crate) fn reminder_why(self) -> &'static str {
        match self {
            Self::English => "This e-mail holds no messages, and nobody reads answers to it.",
            Self::German => "Diese E-Mail enthält keine Nachrichten, und niemand liest Antworten darauf.",
        }
    }

    pub(crate) fn read(self) -> &'static str {
        if self == Self::German { "Lesen" } else { "Read them" }
    }

    pub(crate) fn why(self) -> &'static str {
        match self {
            Self::English => {
                "You get one such e-mail each time you are away. It holds no messages, and nobody reads answers to it. Your settings say whether and when it comes."
            }
            Self::German => {
                "Sie bekommen eine solche E-Mail, sooft Sie länger fort sind. Sie enthält keine Nachrichten, und niemand liest Antworten darauf. Ihre Einstellungen sagen, ob und wann sie kommt."
            }
        }
    }
}
