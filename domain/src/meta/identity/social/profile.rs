//! Declares the content that users write outside rooms and that other users read.
//!
//! Each such value becomes a message in its author's profile history before `meta` publishes it. Content rules, review,
//! holds, retention, erasure, search and exports then treat it like any other message (ADR 39).

use super::read::{avatar, emoji, emoji_picture};
use crate::base::ids::{PersonId, RequestId};
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::command::policy::PolicyAction;
use crate::meta::command::social::SocialAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::CredentialKind;
use crate::meta::model::social::Picture;
use crate::model::content::Content;
use crate::store::rows::Rows;

/// The attributes that users write, with their labels. Labels are stored in the audit log.
pub(in crate::meta) const ATTRIBUTES: [(Attribute, &str); 7] = [
    (Attribute::Name, "Display name"),
    (Attribute::Title, "Title"),
    (Attribute::Office, "Office"),
    (Attribute::TimeZone, "Time zone"),
    (Attribute::AbsenceNote, "Out-of-office note"),
    (Attribute::AbsenceAnswer, "Automatic reply"),
    (Attribute::Status, "Status"),
];

/// A field that a user writes outside rooms.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProfileField {
    /// An attribute of the user's account, identified by its label.
    Account(&'static str),
    Avatar,
    /// The name and picture of a custom emoji.
    Emoji,
    /// The name of a custom group.
    Group,
    /// The name of a bot.
    Bot,
    /// The name and the reason in a contact request.
    ContactRequest,
    /// A name that identifies a new account, with the field's label. `meta` keeps such names permanently.
    AccountName(&'static str),
}

/// A new value of a field.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProfileItem {
    pub field: ProfileField,
    pub text: String,
    pub picture: Option<Picture>,
}

impl ProfileItem {
    fn new(field: ProfileField, text: &str, picture: Option<&Picture>) -> Self {
        Self { field, text: text.to_owned(), picture: picture.cloned() }
    }

    /// Returns the text that content rules check. Rules separate words by spaces, which group and emoji names cannot
    /// contain, so a variant of the name with spaces is appended.
    pub fn screened(&self) -> String {
        match self.field {
            ProfileField::Emoji | ProfileField::Group => {
                format!("{}\n{}", self.text, self.text.replace(['-', '_'], " "))
            }
            _ => self.text.clone(),
        }
    }

    /// Returns the message that records this value in the profile history.
    pub fn message(&self) -> Content {
        let label = match self.field {
            ProfileField::Account(label) | ProfileField::AccountName(label) => label,
            ProfileField::Avatar => "Avatar",
            ProfileField::Emoji => "Custom emoji",
            ProfileField::Group => "Custom group",
            ProfileField::Bot => "Bot name",
            ProfileField::ContactRequest => "Contact request",
        };
        let text = if self.text.is_empty() { label.to_owned() } else { format!("{label}: {}", self.text) };
        let Some(Picture { digest, data }) = &self.picture else { return Content::text(text) };
        let digits = data.iter().flat_map(|byte| [byte >> 4, byte & 15]);
        let hex = digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect();
        Content { picture: Some(hex), ..Content::text(format!("{text} (picture with SHA-256 {digest})")) }
    }
}

/// Parses the emoji's name and its picture's SHA-256 from a message that records an emoji. Users cannot imitate such a
/// message, because only profile histories have pictures.
pub fn emoji_in(message: &Content) -> Option<(&str, &str)> {
    let text = message.text.as_deref().filter(|_| message.picture.is_some())?;
    text.split_once("Custom emoji: ")?.1.strip_suffix(')')?.split_once(" (picture with SHA-256 ")
}

/// Whether the change is a user's own edit of their profile. Users cannot set an e-mail address, so a change that has
/// one comes from the identity provider. Only the company directory's account declares itself a bot.
pub(in crate::meta::identity) fn is_own_change(actor: PersonId, person: PersonId, changes: &Attributes) -> bool {
    actor == person && !changes.mentions(Attribute::Email) && !changes.mentions(Attribute::Bot)
}

/// The attributes that record where an account's new name comes from.
pub(in crate::meta) fn name_origin(before: &Attributes, is_chosen: bool) -> Attributes {
    // A bot has no assigned name, because a user chose its initial name too.
    let assigned = if is_chosen && !before.has(Attribute::Owner) { before.assigned_name() } else { "" };
    let mut origin = Attributes::default().with(Attribute::AssignedName, assigned);
    origin.set_flag(Attribute::NameChosen, is_chosen);
    origin
}

/// Returns the profile values that `actor` publishes with an action. Each must first be recorded in their profile
/// history.
pub fn profile_items(actor: PersonId, action: &MetaAction) -> Vec<ProfileItem> {
    let one = |field, text: &str, picture| vec![ProfileItem::new(field, text, picture)];
    match action {
        MetaAction::Account(AccountAction::ChangeAccount { person, changes, .. })
            if is_own_change(actor, *person, changes) =>
        {
            let written = ATTRIBUTES.into_iter().filter(|(attribute, _)| changes.has(*attribute));
            written.map(|(it, label)| ProfileItem::new(ProfileField::Account(label), changes.text(it), None)).collect()
        }
        MetaAction::Account(AccountAction::MakeAccount { attributes, .. })
            if attributes.id(Attribute::Owner) == Some(actor) =>
        {
            one(ProfileField::Bot, attributes.text(Attribute::Name), None)
        }
        MetaAction::Account(AccountAction::MakeAccount { attributes, .. }) if attributes.has(Attribute::InvitedBy) => {
            account_names(
                attributes,
                &[
                    (Attribute::Name, "Invited user"),
                    (Attribute::Email, "Address"),
                    (Attribute::Organisation, "Organisation"),
                ],
            )
        }
        MetaAction::EnrollPerson { subject, .. } => one(ProfileField::AccountName("New user"), subject, None),
        MetaAction::Account(AccountAction::MakeCredential { kind: CredentialKind::Invitation, attributes, .. })
            if attributes.has(Attribute::Name) && !attributes.has(Attribute::Guest) =>
        {
            one(ProfileField::AccountName("Invited user"), attributes.text(Attribute::Name), None)
        }
        MetaAction::Account(AccountAction::AcceptInvitation { attributes, .. }) => {
            account_names(attributes, &[(Attribute::Name, "Display name"), (Attribute::UserName, "User name")])
        }
        MetaAction::Account(AccountAction::Social(action)) => match action {
            SocialAction::SetAvatar { picture, .. } => one(ProfileField::Avatar, "", Some(picture)),
            SocialAction::AddEmoji { name, picture } => one(ProfileField::Emoji, name, Some(picture)),
            SocialAction::CreateGroup { name, .. } | SocialAction::RenameGroup { name, .. } => {
                one(ProfileField::Group, name, None)
            }
            _ => Vec::new(),
        },
        MetaAction::Policy(PolicyAction::RequestContact { name, reason, .. }) => {
            one(ProfileField::ContactRequest, &format!("{name}\n{reason}"), None)
        }
        _ => Vec::new(),
    }
}

fn account_names(attributes: &Attributes, labelled: &[(Attribute, &'static str)]) -> Vec<ProfileItem> {
    let present = labelled.iter().filter(|(attribute, _)| attributes.has(*attribute));
    present.map(|(it, label)| ProfileItem::new(ProfileField::AccountName(label), attributes.text(*it), None)).collect()
}

/// Returns the picture that an action replaces or removes, with its author.
pub fn replaced_picture<R: Rows>(rows: &R, action: &MetaAction) -> Result<Option<(PersonId, ProfileItem)>, R::Error> {
    let MetaAction::Account(AccountAction::Social(action)) = action else { return Ok(None) };
    let avatar_item = |person, old: Picture| (person, ProfileItem::new(ProfileField::Avatar, "", Some(&old)));
    Ok(match action {
        SocialAction::SetAvatar { person, picture } => {
            avatar(rows, *person)?.filter(|old| old != picture).map(|old| avatar_item(*person, old))
        }
        SocialAction::RemoveAvatar { person } => avatar(rows, *person)?.map(|old| avatar_item(*person, old)),
        SocialAction::RemoveEmoji { name } => {
            let found = emoji(rows, name)?.zip(emoji_picture(rows, name)?);
            found.map(|(emoji, old)| (emoji.creator, ProfileItem::new(ProfileField::Emoji, name, Some(&old))))
        }
        _ => None,
    })
}

/// Derives the request id of the message that records a request in a profile history. The id is public, so it must not
/// depend on the user's text.
pub fn history_request(request: RequestId, message: &Content) -> RequestId {
    let note = message.automatic.as_ref().map_or([0; 2], |_| [1, u8::from(message.picture.is_some())]);
    RequestId::from_parts(&[b"profile history", request.as_bytes(), &note])
}
