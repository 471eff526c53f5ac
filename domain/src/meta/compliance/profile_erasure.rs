//! Erases the entries of `meta` that hold user-written content, at whichever feature level they were written. The
//! header and the commitment remain, so the Merkle tree does not change.

use bytes::Bytes;

use super::audit::retention;
use super::policy::rows::{ContactRequest, ContactRequestState};
use crate::audit_log::record::Header;
use crate::base::ids::{CredentialId, GroupId, PersonId, RequestId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Body;
use crate::level::{GOVERNED_CONTENT, KEPT_SCOPES, NEWEST};
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::command::import::ImportAction;
use crate::meta::command::policy::PolicyAction;
use crate::meta::command::social::{KeptFacts, SocialAction};
use crate::meta::context::{Checked, Cx};
use crate::meta::identity::push;
use crate::meta::identity::social::avatars::{has_avatar, remove};
use crate::meta::identity::social::profile::{ATTRIBUTES, name_origin, profile_items};
use crate::meta::identity::social::{avatars, emoji, groups};
use crate::meta::model::account::{Account, NotesKind, decode_notes, encode_notes};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{Credential, CredentialKind};
use crate::meta::model::encoding::decode;
use crate::meta::model::extent::ResolvedExtent;
use crate::meta::model::names::{word_key, words};
use crate::meta::model::social::{CustomEmoji, CustomGroup, name_key};
use crate::meta::rows::{account_index, audit, users};
use crate::model::policy_head::{HEAD, PolicyHead};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// A function that reads a row, from either the committed or the staged state.
type Get<'a, E> = &'a dyn Fn(Table, &[u8]) -> Result<Option<Bytes>, E>;

/// Whether `meta` entries of this kind can hold user-written content.
pub const fn is_profile_kind(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::AccountCreated
            | Kind::AccountChanged
            | Kind::FaceSet
            | Kind::EmojiAdded
            | Kind::EmojiRemoved
            | Kind::CustomGroupCreated
            | Kind::CustomGroupRenamed
            | Kind::ContactAsked
            | Kind::NotesKept
            | Kind::CredentialCreated
            | Kind::AccountImported
    )
}

/// Returns an action's text if other users cannot read it: client settings, or the label of a token or passkey. Such
/// text is in no profile history and never expires, but is erased with the profile.
fn private_text(action: &MetaAction) -> Option<&str> {
    let MetaAction::Account(action) = action else { return None };
    let text = match action {
        AccountAction::SaveNotes { kind: NotesKind::Settings, text, .. } => text.as_str(),
        AccountAction::MakeCredential { kind: CredentialKind::Token | CredentialKind::Passkey, attributes, .. } => {
            attributes.text(Attribute::Label)
        }
        _ => return None,
    };
    (!text.is_empty()).then_some(text)
}

/// Whether a user may have profile entries: they have sent a command to `meta`, or an import created their account.
pub fn may_have_entries<R: Rows>(rows: &R, person: PersonId) -> Result<bool, R::Error> {
    let mut found = super::imports::is_locked_account(rows, person)?;
    rows.scan(Table::Dedup, person.as_bytes(), &keys::end_of(person.as_bytes()), false, &mut |_, _| {
        found = true;
        false
    })?;
    Ok(found)
}

/// Whether `meta` has the outcome of a user's request.
pub fn has_outcome<R: Rows>(rows: &R, person: PersonId, request: RequestId) -> Result<bool, R::Error> {
    Ok(rows.get(Table::Dedup, &keys::dedup(&keys::pair(person.as_bytes(), person.as_bytes()), request))?.is_some())
}

/// An entry of `meta` that holds user-written content. The change may have been refused.
#[derive(Clone, Debug)]
pub struct ProfileEntry {
    pub header: Header,
    /// The user whose profile this is: the entry's actor, or the account that an import created.
    pub author: PersonId,
    action: MetaAction,
    texts: Vec<String>,
}

/// A row that still has an entry's content.
enum Published {
    /// An account, and the changes that remove the content from it.
    Account(PersonId, Account, Attributes),
    Avatar(PersonId),
    Emoji(CustomEmoji),
    Group(GroupId, CustomGroup),
    ContactRequest(u64, ContactRequest),
    /// The owner of client settings, and their revision.
    Settings(PersonId, u64),
    Label(CredentialId, Credential),
}

impl ProfileEntry {
    /// Returns `None` if the entry has no user-written content, or is already erased.
    pub fn of(header: &Header, body: &Body) -> Option<Self> {
        let kind = header.refused.map_or(Some(header.kind), |refused| Kind::from_number(refused.action));
        let Body::Kept { content, .. } = body else { return None };
        let action = MetaAction::of_entry(kind.filter(|kind| is_profile_kind(*kind))?, &content.open()).ok()?;
        if let MetaAction::Account(AccountAction::Import(ImportAction::AddUser { person, name, .. })) = action {
            // The name is published and erased like that of any new account.
            let attributes = Attributes::default().with(Attribute::Name, &name);
            let made = AccountAction::MakeAccount { person, issuer: String::new(), subject: String::new(), attributes };
            return Some(Self {
                header: *header,
                author: person,
                action: MetaAction::Account(made),
                texts: vec![name],
            });
        }
        let texts = match &action {
            MetaAction::Account(AccountAction::Social(SocialAction::RemoveEmoji { name })) => vec![name.clone()],
            // `private_text` excludes invitations, because accounts are created from them.
            MetaAction::Account(AccountAction::SaveNotes { .. } | AccountAction::MakeCredential { .. }) => {
                vec![private_text(&action)?.to_owned()]
            }
            // These names identify another user, who keeps them when the inviter's profile is erased.
            MetaAction::Account(AccountAction::MakeAccount { attributes, .. })
                if attributes.has(Attribute::InvitedBy) && header.refused.is_none() =>
            {
                return None;
            }
            action => profile_items(header.actor, action).into_iter().map(|item| item.text).collect(),
        };
        (!texts.is_empty()).then_some(Self { header: *header, author: header.actor, action, texts })
    }

    pub fn is_held(&self, holds: &[ResolvedExtent]) -> bool {
        // An imported name identifies the author of messages from any earlier time.
        let is_imported = self.header.kind == Kind::AccountImported;
        holds.iter().any(|hold| (is_imported || hold.has_time(self.header.time_us)) && self.matches(hold))
    }

    /// Whether the entry published a picture that is still shown and under a legal hold, even if it was uploaded before
    /// the hold's period.
    pub fn shows_held_picture<R: Rows>(&self, rows: &R, holds: &[ResolvedExtent]) -> Result<bool, R::Error> {
        let published = self.published(&|table, key| rows.get(table, key))?;
        let is_picture = matches!(published, Some(Published::Avatar(_) | Published::Emoji(_)));
        // Any message since the upload can have used an emoji.
        let is_emoji = matches!(published, Some(Published::Emoji(_)));
        let covers = |hold: &ResolvedExtent| self.matches(hold) || (is_emoji && hold.until_us > self.header.time_us);
        Ok(is_picture && holds.iter().any(covers))
    }

    /// Whether the entry published an emoji that is still available.
    pub fn shows_emoji<R: Rows>(&self, rows: &R) -> Result<bool, R::Error> {
        let published = self.published(&|table, key| rows.get(table, key))?;
        Ok(matches!(published, Some(Published::Emoji(_))))
    }

    fn matches(&self, hold: &ResolvedExtent) -> bool {
        hold.has_profile(self.author) && self.texts.iter().any(|text| hold.has_word(text))
    }

    /// Whether other users can still read the entry's content, or the content is private. Such an entry does not
    /// expire.
    pub fn is_in_use<R: Rows>(&self, rows: &R, now_us: i64) -> Result<bool, R::Error> {
        if private_text(&self.action).is_some() {
            return Ok(true);
        }
        Ok(self.published(&|table, key| rows.get(table, key))?.is_some_and(|row| row.is_in_use(now_us)))
    }

    /// Returns the action that erases the entry. `holds` is the revision of the legal holds that the caller checked.
    /// `ground` is the legal basis, or empty if the entry has expired.
    pub fn erasure(&self, holds: u64, ground: &str) -> MetaAction {
        self.erasure_at(NEWEST, holds, ground)
    }

    /// Like [`Self::erasure`], for a cluster at this feature level. The levels differ only for a credential's label.
    pub fn erasure_at(&self, level: u64, holds: u64, ground: &str) -> MetaAction {
        let kept = match &self.action {
            MetaAction::Account(AccountAction::MakeCredential { id, kind, attributes, .. })
                if level >= KEPT_SCOPES && self.header.refused.is_none() =>
            {
                let kind = if *kind == CredentialKind::Token { "token" } else { "passkey" };
                let expires_s = attributes.number(Attribute::ExpiresS).unwrap_or(0);
                KeptFacts(format!("{kind}={id} expires_s={expires_s} scopes={}", attributes.text(Attribute::Scopes)))
            }
            _ => KeptFacts::default(),
        };
        let (person, index, ground) = (self.author, self.header.index, ground.to_owned());
        MetaAction::Account(AccountAction::Social(SocialAction::EraseProfile { person, index, holds, ground, kept }))
    }

    fn published<E>(&self, get: Get<'_, E>) -> Result<Option<Published>, E> {
        let action = match &self.action {
            _ if self.header.refused.is_some() => return Ok(None),
            MetaAction::Policy(PolicyAction::RequestContact { .. }) => {
                return contact_request(get, self.header.time_us);
            }
            MetaAction::Account(action) => action,
            _ => return Ok(None),
        };
        let account = |person: PersonId| {
            let row = get(Table::Account, person.as_bytes())?;
            Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
        };
        Ok(match action {
            AccountAction::ChangeAccount { person, changes: written, .. }
            | AccountAction::MakeAccount { person, attributes: written, .. } => {
                let person = users::follow_merges(&account, *person)?;
                let account = account(person)?;
                let has_origin = self.header.kind == Kind::AccountChanged && self.header.level >= GOVERNED_CONTENT;
                let changes = removal(&account.attributes, written, has_origin);
                (!changes.is_empty()).then_some(Published::Account(person, account, changes))
            }
            AccountAction::Social(SocialAction::SetAvatar { person, picture }) => {
                (account(*person)?.attributes.get(Attribute::Face) == picture.digest.0)
                    .then_some(Published::Avatar(*person))
            }
            AccountAction::Social(SocialAction::AddEmoji { name, picture }) => {
                let row = get(Table::Emoji, &name_key(name))?.map(|row| expect_intact(decode(&row), Table::Emoji));
                row.filter(|emoji: &CustomEmoji| emoji.creator == self.header.actor && emoji.digest == picture.digest)
                    .map(Published::Emoji)
            }
            AccountAction::Social(
                SocialAction::CreateGroup { group, name, .. } | SocialAction::RenameGroup { group, name },
            ) => {
                let row = get(Table::CustomGroup, group.as_bytes())?
                    .map(|row| expect_intact(decode(&row), Table::CustomGroup));
                row.filter(|row: &CustomGroup| row.name == *name).map(|row| Published::Group(*group, row))
            }
            AccountAction::SaveNotes { person, kind, text, .. } => {
                get(Table::Notes, &users::notes_key(*person, *kind))?
                    .map(|row| expect_intact(decode_notes(&row), Table::Notes))
                    .filter(|(_, current)| current == text)
                    .map(|(revision, _)| Published::Settings(*person, revision))
            }
            AccountAction::MakeCredential { id, attributes, .. } => get(Table::Credential, id.as_bytes())?
                .map(|row| expect_intact(Credential::decode(&row), Table::Credential))
                .filter(|row| row.attributes.get(Attribute::Label) == attributes.get(Attribute::Label))
                .map(|row| Published::Label(*id, row)),
            _ => None,
        })
    }

    /// Marks every row that ever held the entry's content to be scrubbed from disk.
    fn scrub(&self, cx: &mut Cx<'_, '_>) {
        let MetaAction::Account(action) = &self.action else { return };
        match action {
            AccountAction::ChangeAccount { person, changes: written, .. }
            | AccountAction::MakeAccount { person, attributes: written, .. } => {
                cx.stage.erased(Table::Account, person.as_bytes());
                for word in words(written.text(Attribute::Name)) {
                    cx.stage.erased(Table::PersonWord, &keys::pair(&word_key(&word), person.as_bytes()));
                }
            }
            AccountAction::Social(SocialAction::SetAvatar { person, .. }) => {
                cx.stage.erased(Table::Face, person.as_bytes())
            }
            AccountAction::Social(SocialAction::AddEmoji { name, .. }) => {
                cx.stage.erased(Table::Emoji, &name_key(name));
                cx.stage.erased(Table::EmojiPicture, &name_key(name));
            }
            AccountAction::Social(
                SocialAction::CreateGroup { group, .. } | SocialAction::RenameGroup { group, .. },
            ) => {
                cx.stage.erased(Table::CustomGroup, group.as_bytes());
            }
            AccountAction::SaveNotes { person, kind, .. } => {
                cx.stage.erased(Table::Notes, &users::notes_key(*person, *kind));
            }
            AccountAction::MakeCredential { id, .. } => cx.stage.erased(Table::Credential, id.as_bytes()),
            _ => {}
        }
    }
}

impl Published {
    fn is_in_use(&self, now_us: i64) -> bool {
        match self {
            Self::Account(_, account, changes)
                if changes.is_valid(&[Attribute::AbsenceNote, Attribute::AbsenceAnswer]) =>
            {
                account.attributes.number(Attribute::AbsentUntil).is_none_or(|until_us| until_us > now_us)
            }
            Self::Account(_, account, changes) if changes.is_valid(&[Attribute::Status]) => {
                account.attributes.number(Attribute::StatusUntil).is_none_or(|until_us| until_us > now_us)
            }
            Self::ContactRequest(_, request) => request.state == ContactRequestState::Open,
            _ => true,
        }
    }

    fn remove(self, cx: &mut Cx<'_, '_>) -> Result<(), ReadFailed> {
        match self {
            Self::Account(person, before, changes) => {
                cx.stage.erased(Table::Account, person.as_bytes());
                account_index::put(cx, person, &before, &before.attributes.changed(&changes))
            }
            Self::Avatar(person) => avatars::remove(cx, person),
            Self::Emoji(emoji) => emoji::delete(cx, &emoji),
            Self::Group(id, group) => groups::delete(cx, id, &group),
            Self::Settings(person, revision) => {
                // The new revision makes clients read the settings again before they write.
                let key = users::notes_key(person, NotesKind::Settings);
                cx.stage.put(Table::Notes, &key, Some(encode_notes(revision + 1, "")));
                Ok(())
            }
            Self::Label(id, mut credential) => {
                credential.attributes =
                    credential.attributes.changed(&Attributes::default().with(Attribute::Label, ""));
                cx.stage.put(Table::Credential, id.as_bytes(), Some(credential.encode()));
                Ok(())
            }
            Self::ContactRequest(number, request) => {
                let blank = ContactRequest { name: String::new(), reason: String::new(), ..request };
                cx.stage.put(Table::ContactAsk, &number.to_be_bytes(), Some(blank.encode()));
                cx.stage.erased(Table::ContactAsk, &number.to_be_bytes());
                Ok(())
            }
        }
    }
}

/// Returns the changes that remove `written` from an account. A chosen name is replaced by the assigned name.
/// `has_origin` is true if the change recorded that its name was chosen. An equal assigned name is then not a copy of
/// it, and is kept.
fn removal(account: &Attributes, written: &Attributes, has_origin: bool) -> Attributes {
    let name = written.text(Attribute::Name);
    let has_name = |attribute| !name.is_empty() && account.text(attribute) == name;
    let mut changes = Attributes::default();
    if has_origin {
        if has_name(Attribute::Name) && account.has(Attribute::NameChosen) {
            changes = name_origin(account, false).with(Attribute::Name, account.assigned_name());
        }
    } else if has_name(Attribute::Name) {
        let assigned = if has_name(Attribute::AssignedName) { "" } else { account.text(Attribute::AssignedName) };
        changes = name_origin(account, false).with(Attribute::Name, assigned);
    } else if has_name(Attribute::AssignedName) {
        // The user chose this name before feature level 4.
        changes.set(Attribute::AssignedName, "");
    }
    for (attribute, _) in ATTRIBUTES {
        if attribute != Attribute::Name && written.has(attribute) && account.get(attribute) == written.get(attribute) {
            changes.set(attribute, "");
        }
    }
    changes
}

/// Finds the contact request that was made at `time_us`. Requests are numbered in chronological order.
fn contact_request<E>(get: Get<'_, E>, time_us: i64) -> Result<Option<Published>, E> {
    let head = get(Table::Book, &HEAD)?.map(|row| expect_intact(PolicyHead::decode(&row), Table::Book));
    let (mut low, mut high) = (1, head.map_or(0, |head| head.last_request));
    while low <= high {
        let middle = u64::midpoint(low, high);
        match get(Table::ContactAsk, &middle.to_be_bytes())?
            .map(|row| expect_intact(ContactRequest::decode(&row), Table::ContactAsk))
        {
            Some(request) if request.requested_us == time_us => {
                return Ok(Some(Published::ContactRequest(middle, request)));
            }
            Some(request) if request.requested_us > time_us => high = middle - 1,
            _ => low = middle + 1,
        }
    }
    Ok(None)
}

/// Applies [`SocialAction::EraseProfile`]. It is refused if the legal holds have changed since the proposer checked
/// them, or if content that is to expire is still in use.
pub(in crate::meta) fn erase(cx: &mut Cx<'_, '_>, index: u64, holds: u64, ground: &str) -> Checked {
    if cx.level < GOVERNED_CONTENT {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let Some(entry) = cx.stage.inline_entry(index)?.and_then(|(header, body)| ProfileEntry::of(&header, &body)) else {
        return Ok(Err(Refusal::TargetUnknown));
    };
    let published = entry.published(&|table, key| cx.stage.get(table, key))?;
    let is_needed = ground.is_empty() && published.as_ref().is_some_and(|row| row.is_in_use(cx.time_us));
    if is_needed || audit::holds_row(cx.stage)?.0 != holds {
        return Ok(Err(Refusal::PolicyChanged));
    }
    if let Some(row) = published {
        row.remove(cx)?;
    }
    entry.scrub(cx);
    cx.stage.withhold(index)?;
    audit::count_erasure(cx.stage).map(Ok)
}

/// Erases a user's avatar on a legal basis, and has it and all earlier avatars scrubbed from disk. This is the step of
/// a user's erasure that runs in `meta`, so it erases their push subscriptions too.
pub(in crate::meta) fn erase_avatar(cx: &mut Cx<'_, '_>, person: PersonId, case: &str, ground: &str) -> Checked {
    if !super::audit::manages_compliance(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    if let Err(refusal) = retention::check_erasure(cx, case, ground)? {
        return Ok(Err(refusal));
    }
    // Skip the hold check when a restore replays an erasure: the restored holds had been lifted before that erasure.
    if cx.actor != PersonId::SYSTEM && has_avatar(cx, person)? && audit::holds_person(cx.stage, person)? {
        return Ok(Err(Refusal::Held));
    }
    cx.stage.erased(Table::Face, person.as_bytes());
    cx.stage.erased(Table::PushSubscriptions, person.as_bytes());
    push::remove_all(cx.stage, person)?;
    remove(cx, person).map(Ok)
}
