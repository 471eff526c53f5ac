//! Decides which account a typed name selects.
//!
//! Any user can create a bot with any name, and a bot can rename itself. A bot's name therefore counts only together
//! with its owner: `NAME` selects one of the caller's own bots, and `OWNER/NAME` one of that user's. An
//! existing user's subject or user name takes precedence over `NAME`, so that no bot can make it unusable.

use hansard_client::v1::Person;
use hansard_command::text::normalized;

/// The maximum number of accounts of each kind that are kept, for an error message.
const MAX_LISTED: usize = 10;

/// What a command's argument may refer to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Expected {
    /// An existing user or bot.
    Existing,
    /// An existing user or bot, or the subject of a user who has never signed in.
    ExistingOrNew,
    /// A bot. The name cannot be meant for a user, so it needs no owner.
    Bot,
}

/// The result of looking up a name.
#[derive(Debug, PartialEq)]
pub(super) enum Selection {
    /// An account with this subject or user name, and the bots with the same name, which it does not select.
    User(Person, Vec<Person>),
    /// A bot, selected by its name.
    Bot(Person),
    Ambiguous(Vec<Person>),
    /// One of the caller's bots, whose name could also be the subject of a user who has never signed in.
    BotOrNewUser(Person),
    /// No account. Holds the bots that may have been meant.
    Unknown(Vec<Person>),
}

/// The accounts that match a name, among those considered so far.
pub(super) struct Matches {
    name: String,
    expected: Expected,
    caller: String,
    /// The owner's id and the bot's name, if the name has the form `OWNER/NAME` and that owner exists.
    qualified: Option<(String, String)>,
    /// The accounts that have the name as their subject or user name.
    users: Vec<Person>,
    /// The bots that the name selects.
    bots: Vec<Person>,
    /// The bots that have the name, but another owner or another spelling.
    other_bots: Vec<Person>,
    /// The users whose display name or address resembles the name.
    namesakes: Vec<Person>,
}

impl Matches {
    /// `owner` is the id of the user whom the text before the first slash names, if any.
    pub(super) fn new(name: &str, expected: Expected, caller: String, owner: Option<String>) -> Self {
        let name = normalized(name);
        let qualified = owner.zip(name.split_once('/').map(|(_, bot)| bot.to_owned()));
        let [users, bots, other_bots, namesakes] = [const { Vec::new() }; 4];
        Self { name, expected, caller, qualified, users, bots, other_bots, namesakes }
    }

    /// Returns the name that a matching bot would have.
    pub(super) fn bot_name(&self) -> &str {
        self.qualified.as_ref().map_or(&self.name, |(_, bot)| bot)
    }

    /// Adds an account that has the name as its subject or user name.
    pub(super) fn add_user(&mut self, user: Person) {
        keep(&mut self.users, user);
    }

    pub(super) fn consider(&mut self, account: Person) {
        if normalized(&account.subject) == self.name {
            self.add_user(account);
        } else if account.bot {
            self.consider_bot(account);
        } else if self.resembles(&account) {
            keep(&mut self.namesakes, account);
        }
    }

    pub(super) fn consider_bot(&mut self, bot: Person) {
        let name = normalized(&bot.name);
        // An address always means a user.
        let is_own = bot.owner == self.caller && !name.contains('@');
        let by_name = name == self.name && (is_own || self.expected == Expected::Bot);
        let by_owner = self.qualified.as_ref().is_some_and(|(owner, wanted)| *owner == bot.owner && *wanted == name);
        if by_name || by_owner {
            keep(&mut self.bots, bot);
        } else if [self.name.as_str(), self.bot_name()].map(str::to_lowercase).contains(&name.to_lowercase()) {
            keep(&mut self.other_bots, bot);
        }
    }

    fn resembles(&self, user: &Person) -> bool {
        let wanted = self.name.to_lowercase();
        [&user.name, &user.user_name, &user.email, &user.subject]
            .into_iter()
            .any(|text| normalized(text).to_lowercase().split('@').next() == Some(wanted.as_str()))
    }

    pub(super) fn select(self) -> Selection {
        let is_qualified = self.qualified.as_ref().is_some_and(|(owner, _)| {
            self.bots.iter().any(|bot| bot.owner == *owner && normalized(&bot.name) == self.bot_name())
        });
        let Self { name, expected, mut users, mut bots, mut other_bots, namesakes, .. } = self;
        if !users.is_empty() && !is_qualified && expected != Expected::Bot {
            other_bots.append(&mut bots);
        }
        if bots.is_empty() {
            return match users.len() {
                0 => Selection::Unknown(other_bots),
                1 => Selection::User(users.remove(0), other_bots),
                _ => Selection::Ambiguous(users),
            };
        }
        let mut accounts = [users, bots].concat();
        if !is_qualified && expected != Expected::Bot {
            accounts.extend(namesakes.into_iter().chain(other_bots));
        }
        if accounts.len() > 1 {
            Selection::Ambiguous(accounts)
        } else if !is_qualified && expected == Expected::ExistingOrNew && could_be_subject(&name) {
            Selection::BotOrNewUser(accounts.remove(0))
        } else {
            Selection::Bot(accounts.remove(0))
        }
    }
}

/// Whether a name looks like a token subject. Display names usually have spaces, and subjects do not.
pub(super) fn could_be_subject(name: &str) -> bool {
    !name.contains(char::is_whitespace)
}

fn keep(accounts: &mut Vec<Person>, account: Person) {
    if accounts.len() < MAX_LISTED {
        accounts.push(account);
    }
}

#[cfg(test)]
mod tests {
    use super::Expected::{Bot, Existing, ExistingOrNew};
    use super::*;

    fn bot(owner: &str, name: &str) -> Person {
        Person { id: format!("{owner}:{name}"), bot: true, owner: owner.into(), name: name.into(), ..Person::default() }
    }

    fn user(subject: &str, name: &str) -> Person {
        Person { id: subject.into(), subject: subject.into(), name: name.into(), ..Person::default() }
    }

    /// Looks up a name as the user `ann`. A user's id is their subject.
    fn select(name: &str, expected: Expected, accounts: &[&Person]) -> Selection {
        let owner = name.split_once('/').map(|(owner, _)| owner.to_owned());
        let mut matches = Matches::new(name, expected, "ann".into(), owner);
        accounts.iter().for_each(|account| matches.consider(Person::clone(account)));
        matches.select()
    }

    #[test]
    fn own_bot_is_selected_by_name_and_any_bot_with_its_owner() {
        let (own, other) = (bot("ann", "Zo\u{eb} bot"), bot("ben", "CI/CD"));
        for expected in [Existing, ExistingOrNew, Bot] {
            assert_eq!(select("Zoe\u{308} bot", expected, &[&own, &other]), Selection::Bot(own.clone()));
            assert_eq!(select("ben/CI/CD", expected, &[&own, &other]), Selection::Bot(other.clone()));
        }
        assert_eq!(select("CI/CD", Bot, &[&own, &other]), Selection::Bot(other.clone()));
        assert_eq!(select("ann/CI/CD", Existing, &[&own, &other]), Selection::Unknown(vec![other]));
    }

    #[test]
    fn bot_that_copies_a_name_or_address_is_not_selected() {
        for copy in [bot("ben", "dana"), bot("ben", "Dana Roy"), bot("ann", "dana@example.com")] {
            let dana = user(&copy.name, "");
            for expected in [Existing, ExistingOrNew] {
                assert_eq!(select(&copy.name, expected, &[&copy]), Selection::Unknown(vec![copy.clone()]));
                let selected = select(&copy.name, expected, &[&copy, &dana]);
                assert_eq!(selected, Selection::User(dana.clone(), vec![copy.clone()]));
            }
        }
        let own = bot("ann", "dana");
        assert_eq!(select("dana", ExistingOrNew, &[&own]), Selection::BotOrNewUser(own.clone()));
        assert_eq!(select("ann/dana", ExistingOrNew, &[&own]), Selection::Bot(own));
    }

    #[test]
    fn name_shared_with_another_account_is_ambiguous() {
        let own = bot("ann", "Dana");
        let others = [user("7", "dana"), user("dana@example.com", ""), bot("ben", "Dana")];
        for other in &others {
            let selected = select("Dana", Existing, &[&own, other]);
            assert!(matches!(&selected, Selection::Ambiguous(both) if both.len() == 2), "{selected:?}");
            assert_eq!(select("ann/Dana", Existing, &[&own, other]), Selection::Bot(own.clone()));
        }
        let impostor = user("ann/Dana", "");
        assert_eq!(select("ann/Dana", Existing, &[&own, &impostor]), Selection::Ambiguous(vec![impostor, own]));
    }

    #[test]
    fn existing_user_takes_precedence_over_own_bot() {
        let (own, dana) = (bot("ann", "dana"), user("dana", ""));
        for expected in [Existing, ExistingOrNew] {
            assert_eq!(select("dana", expected, &[&own, &dana]), Selection::User(dana.clone(), vec![own.clone()]));
            assert_eq!(select("ann/dana", expected, &[&own, &dana]), Selection::Bot(own.clone()));
        }
    }
}
