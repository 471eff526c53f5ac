//! Matches the export's users to accounts: by e-mail address or by the operator's file, and never by name.

use std::collections::{HashMap, HashSet};
use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result, anyhow, bail};
use aws_lc_rs::digest;
use data_encoding::HEXLOWER;
use hansard_client::v1::Person;
use hansard_command::exit::Failure;
use hansard_command::text::printable;
use hansard_domain::meta::compliance::imports::expected_account_id;
use hansard_import::{ConversationKind, User};
use hansard_runtime::text;
use serde_json::Value;

use super::earlier::Earlier;
use super::input::{Input, Overrides};
use super::survey::Survey;

const NO_ACCOUNT: &str = "no account has this address";
/// The longest address that an account can have.
const MAX_EMAIL_BYTES: usize = 254;

/// A user who is a member of a conversation, or has written or reacted in one.
pub(super) struct Participant {
    pub(super) user: User,
    /// The user's account, or the reason why there is none.
    pub(super) account: Result<Person, &'static str>,
    /// Whether `--map`, now or in an earlier import, has chosen another account than the e-mail address would.
    pub(super) is_overridden: bool,
    /// Whether the import creates the account.
    pub(super) is_new: bool,
    /// Whether the history refers to the user. Otherwise, the user is only a member of channels.
    pub(super) is_in_history: bool,
}

/// The participants, sorted by id.
pub(super) struct Mapping(pub(super) Vec<Participant>);

/// Reads the `--map` file, if there is one.
pub fn read_overrides(path: Option<&Path>) -> Result<Overrides> {
    let Some(path) = path else { return Ok(Overrides::new()) };
    let text = text::read(path).with_context(|| format!("cannot read {} (--map)", path.display()))?;
    toml::from_str(&text).map_err(|error: toml::de::Error| {
        let start = error.span().map_or(0, |span| span.start);
        let line = 1 + text.bytes().take(start).filter(|byte| *byte == b'\n').count();
        let (path, problem) = (path.display(), printable(error.message()));
        anyhow!("{path}, line {line}: {problem}; each line must have the form \"USER-ID\" = \"ACCOUNT\"")
    })
}

impl Mapping {
    pub(super) fn new(survey: &Survey, earlier: &Earlier, input: &Input) -> Result<Self> {
        if input.create_accounts && !earlier.can_repair {
            return Err(Failure::refused("--create-accounts needs feature level 5; finish the upgrade first").into());
        }
        let accounts: Vec<Person> = earlier.people.values().cloned().collect();
        let mut matched = match_users(&survey.users, &accounts, &input.overrides)?;
        let mut by_address = match_users(&survey.users, &accounts, &Overrides::new())?;
        for ((user, account), by_address) in survey.users.iter().zip(&mut matched).zip(&mut by_address) {
            if account.is_ok() || input.overrides.contains_key(&user.id) {
                continue;
            }
            // A user keeps their history if they have changed their address.
            if let Some(recorded) = earlier.account_of(&user.id) {
                *account = Ok(recorded.clone());
            } else if input.create_accounts && *account == Err(NO_ACCOUNT) {
                *account = expected_account(user, earlier);
                by_address.clone_from(account);
            }
        }
        let mut in_history: HashSet<&String> = survey.authors.keys().collect();
        let mut members: HashSet<&String> = HashSet::new();
        for room in &survey.rooms {
            let is_direct = room.conversation.kind == ConversationKind::Direct;
            let users = if is_direct { &mut in_history } else { &mut members };
            users.extend(&room.conversation.members);
        }
        let participants =
            survey.users.iter().zip(matched).zip(by_address).filter_map(|((user, account), by_address)| {
                let is_overridden = account != by_address;
                let is_in_history = in_history.contains(&user.id);
                let takes_part = is_in_history || members.contains(&user.id);
                let is_new = account.as_ref().is_ok_and(|account| !earlier.people.contains_key(&account.id));
                takes_part.then(|| Participant { user: user.clone(), account, is_overridden, is_new, is_in_history })
            });
        Ok(Self(participants.collect()))
    }

    pub(super) fn matched(&self) -> u64 {
        self.0.iter().filter(|participant| participant.account.is_ok()).count() as u64
    }

    /// Returns the users who get a locked account.
    pub(super) fn placeholders(&self) -> impl Iterator<Item = &User> {
        self.0.iter().filter(|it| it.account.is_err() && it.is_in_history).map(|participant| &participant.user)
    }

    /// Returns the hash that the second operator approves, in hexadecimal. It covers `--private`, the omission of
    /// unusable records, and only ids, so renaming an account does not change it.
    pub(super) fn sha256(&self, survey: &Survey) -> String {
        let mut hash = digest::Context::new(&digest::SHA256);
        hash.update(&[u8::from(survey.is_private)]);
        for participant in &self.0 {
            let account = participant.account.as_ref().map_or("", |account| account.id.as_str());
            for field in [participant.user.id.as_str(), account] {
                hash.update(&(field.len() as u64).to_be_bytes());
                hash.update(field.as_bytes());
            }
        }
        // The export's own hash fixes which records these are. Without any, approvals of earlier releases stay valid.
        if survey.unusable.count() > 0 {
            hash.update(format!("unusable records: {}", survey.unusable.count()).as_bytes());
        }
        HEXLOWER.encode(hash.finish().as_ref())
    }

    /// Writes a `--map` file that reproduces this mapping, whichever accounts are created later.
    pub(super) fn write(&self, path: &Path) -> Result<()> {
        let mut text =
            "# \"USER-ID\" = \"ACCOUNT\": an account's id, e-mail address or user name, or \"\" for none.\n".to_owned();
        for Participant { user, account, is_new, .. } in &self.0 {
            let (id, outcome) = match account {
                Ok(_) if *is_new => ("", "gets a new account".to_owned()),
                Ok(account) => (account.id.as_str(), format!("matched to {}", account_name(account))),
                Err(reason) => ("", (*reason).to_owned()),
            };
            let address = user.email.as_ref().map_or_else(String::new, |address| format!(" <{address}>"));
            let comment = printable(&format!("{}{address}: {outcome}", user.name));
            // Apart from DEL, a JSON string is also a TOML string.
            let key = Value::from(user.id.as_str()).to_string().replace('\u{7f}', "\\u007f");
            text += &format!("{}{key} = \"{id}\"  # {comment}\n", if *is_new { "# " } else { "" });
        }
        let file = OpenOptions::new().write(true).create_new(true).open(path);
        file.and_then(|mut file| file.write_all(text.as_bytes()))
            .with_context(|| format!("cannot create {} (--write-map)", path.display()))
    }
}

/// Returns the account that `--create-accounts` gives a user whose address no account has.
fn expected_account(user: &User, earlier: &Earlier) -> Result<Person, &'static str> {
    let email = user.email.as_deref().unwrap_or_default().trim().to_owned();
    let id = expected_account_id(&email).to_string();
    match user {
        User { is_deactivated: true, .. } => Err("is deactivated in the export"),
        User { is_guest: true, .. } => Err("is a guest, and must be invited"),
        _ if email.len() > MAX_EMAIL_BYTES || email.contains(char::is_control) => Err("has an invalid address"),
        _ if earlier.people.contains_key(&id) => {
            Err("the account that was created for this address has another one now")
        }
        _ => Ok(Person { id, email, name: printable(&user.name).trim().to_owned(), ..Person::default() }),
    }
}

/// Returns the most specific name of an account.
pub(super) fn account_name(account: &Person) -> &str {
    let names = [&account.email, &account.user_name, &account.subject];
    names.into_iter().find(|name| !name.is_empty()).unwrap_or(&account.id)
}

fn fold_case(address: &str) -> String {
    // Unicode case folding would let a lookalike, such as the Kelvin sign for K, match another user's address.
    address.trim().to_ascii_lowercase()
}

/// Indexes the accounts by each of their non-empty `names`.
fn index<'a>(
    accounts: impl Iterator<Item = &'a Person>,
    names: impl Fn(&'a Person) -> Vec<&'a String>,
) -> HashMap<String, Vec<&'a Person>> {
    let mut index: HashMap<String, Vec<&Person>> = HashMap::new();
    for account in accounts {
        let names: HashSet<String> = names(account).into_iter().map(|name| fold_case(name)).collect();
        for name in names.into_iter().filter(|name| !name.is_empty()) {
            index.entry(name).or_default().push(account);
        }
    }
    index
}

/// Returns each user's account, or the reason why there is none.
fn match_users(
    users: &[User],
    accounts: &[Person],
    overrides: &Overrides,
) -> Result<Vec<Result<Person, &'static str>>> {
    let ids: HashSet<&String> = users.iter().map(|user| &user.id).collect();
    // A later export may lack an unmatched author of the first one, so only a mistyped match is an error.
    if let Some((id, _)) = overrides.iter().find(|(id, name)| !name.is_empty() && !ids.contains(id)) {
        bail!("--map names the user {id:?}, who is not in the export; `hansard import check` lists the users' ids");
    }
    let current = || accounts.iter().filter(|account| account.successor.is_empty());
    let by_address = index(current().filter(|account| !account.bot), |account| vec![&account.email]);
    let by_name = index(current(), |it| vec![&it.id, &it.email, &it.user_name, &it.subject]);
    let mut users_by_address: HashMap<String, usize> = HashMap::new();
    for address in users.iter().filter(|user| !user.is_bot).filter_map(|user| user.email.as_deref()) {
        *users_by_address.entry(fold_case(address)).or_default() += 1;
    }
    let by_email = |user: &User| {
        let address = fold_case(user.email.as_deref().unwrap_or_default());
        match by_address.get(&address).map(Vec::as_slice) {
            _ if user.is_bot => Err("is a bot"),
            _ if address.is_empty() => Err("has no e-mail address in the export"),
            None if users_by_address[&address] > 1 => Err("several users in the export have this address"),
            None => Err(NO_ACCOUNT),
            // The address of an employee who has left may have been given to another.
            Some([account]) if user.is_deactivated && !account.inactive => {
                Err("is deactivated in the export, but the account with this address is active")
            }
            Some([account]) if users_by_address[&address] == 1 => Ok(Person::clone(account)),
            Some([_]) => Err("several users in the export have this address"),
            Some(_) => Err("several accounts have this address"),
        }
    };
    let mut matched = Vec::with_capacity(users.len());
    for user in users {
        matched.push(match overrides.get(&user.id) {
            None => by_email(user),
            Some(name) if name.is_empty() => Err("left unmatched by --map"),
            Some(name) => match by_name.get(&fold_case(name)).map(Vec::as_slice) {
                Some([account]) => Ok(Person::clone(account)),
                Some(_) => bail!("--map: several accounts are named {name:?}; use an id from `hansard people`"),
                None => bail!("--map: no account is named {name:?}; create it first, or see `hansard people`"),
            },
        });
    }
    Ok(matched)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(id: &str, email: Option<&str>) -> User {
        User { id: id.into(), name: "Ann".into(), email: email.map(str::to_owned), ..User::default() }
    }

    fn account(id: &str, email: &str) -> Person {
        Person { id: id.into(), name: "Ann".into(), email: email.into(), ..Person::default() }
    }

    /// Returns each user's account id, or `-`.
    fn ids(users: &[User], accounts: &[Person], overrides: &[(&str, &str)]) -> Result<String> {
        let overrides = overrides.iter().map(|(id, name)| ((*id).to_owned(), (*name).to_owned())).collect();
        let matched = match_users(users, accounts, &overrides)?.into_iter();
        Ok(matched.map(|account| account.map_or_else(|_| "-".to_owned(), |account| account.id)).collect())
    }

    #[test]
    fn only_an_unambiguous_address_matches() {
        let accounts = [
            account("a", "ann@x"),
            account("b", "two@x"),
            account("c", "TWO@x"),
            account("d", ""),
            account("k", "k@x"),
        ];
        let users =
            [user("1", Some("Ann@X")), user("2", Some("two@x")), user("3", None), user("4", Some("\u{212a}@x"))];
        assert_eq!(ids(&users, &accounts, &[]).unwrap(), "a---");
        assert_eq!(ids(&[user("1", Some("ann@x")), user("2", Some("ann@x"))], &accounts, &[]).unwrap(), "--");
        assert_eq!(ids(&[User { is_bot: true, ..user("1", Some("ann@x")) }], &accounts, &[]).unwrap(), "-");
        let departed = [User { is_deactivated: true, ..user("1", Some("ann@x")) }];
        assert_eq!(ids(&departed, &accounts, &[]).unwrap(), "-");
        assert_eq!(ids(&departed, &[Person { inactive: true, ..account("a", "ann@x") }], &[]).unwrap(), "a");
    }

    #[test]
    fn map_overrides_addresses_and_rejects_unknown_names() {
        let accounts = [account("a", "ann@x"), account("b", "bob@x")];
        let users = [user("1", Some("ann@x")), user("2", None)];
        assert_eq!(ids(&users, &accounts, &[("1", ""), ("2", "BOB@x"), ("9", "")]).unwrap(), "-b");
        assert!(ids(&users, &accounts, &[("2", "Ann")]).unwrap_err().to_string().contains("no account is named"));
        assert!(ids(&users, &accounts, &[("9", "a")]).unwrap_err().to_string().contains("not in the export"));
    }

    #[test]
    fn written_map_reads_back_with_any_id() {
        let (directory, id) = (tempfile::tempdir().unwrap(), "a.b \"c\"\n\u{7f}#");
        let user = User { name: "x\n\"U2\" = \"b\"".into(), ..user(id, None) };
        let account = Ok(account("a", ""));
        let mapping =
            Mapping(vec![Participant { user, account, is_overridden: false, is_new: false, is_in_history: true }]);
        let path = directory.path().join("map.toml");
        mapping.write(&path).unwrap();
        assert_eq!(read_overrides(Some(&path)).unwrap(), Overrides::from([(id.to_owned(), "a".to_owned())]));
        assert!(mapping.write(&path).is_err(), "an edited file is not overwritten");
    }
}
