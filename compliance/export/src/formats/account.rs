//! Describes a user's entries in the audit log of `meta` as readable text: their account, their sign-in methods, and
//! their actions other than messages.

use data_encoding::HEXLOWER;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::identity::social::SocialAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{Kind, ShardId};
use serde::Deserialize;

use crate::error::Result;
use crate::folder::Folder;
use crate::shard_file_name;

pub(super) struct AccountEvent {
    pub(super) time: String,
    pub(super) actor: String,
    pub(super) what: String,
}

#[derive(Deserialize)]
struct Line {
    time: String,
    kind: String,
    kind_number: u16,
    actor: String,
    content_hex: Option<String>,
    #[serde(default)]
    content_text: Vec<String>,
    #[serde(default)]
    state: String,
}

pub(super) fn read(folder: Folder<'_>) -> Result<Vec<AccountEvent>> {
    let mut found = Vec::new();
    for line in folder.lines(&shard_file_name(ShardId::META))? {
        let Ok(Line { time, kind, kind_number, actor, content_hex, content_text, state }) =
            serde_json::from_str(&line?)
        else {
            continue;
        };
        let content = content_hex.and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok()).unwrap_or_default();
        let action = Kind::from_number(kind_number).and_then(|kind| MetaAction::of_entry(kind, &content).ok());
        let details = match action.map(|action| details(&action)).filter(|details| !details.is_empty()) {
            Some(details) => details,
            None if state == "erased" => "(erased)".to_owned(),
            None => content_text.join("; "),
        };
        let colon = if details.is_empty() { "" } else { ": " };
        found.push(AccountEvent { time, actor, what: format!("{}{colon}{details}", kind.replace('_', " ")) });
    }
    Ok(found)
}

fn details(action: &MetaAction) -> String {
    match action {
        MetaAction::EnrollPerson { issuer, subject, .. }
        | MetaAction::Account(AccountAction::LinkSubject { issuer, subject, .. }) => format!("{subject} at {issuer}"),
        MetaAction::Account(
            AccountAction::MakeAccount { attributes, .. }
            | AccountAction::ChangeAccount { changes: attributes, .. }
            | AccountAction::AcceptInvitation { attributes, .. }
            | AccountAction::MakeCredential { attributes, .. },
        ) => describe_attributes(attributes),
        MetaAction::Account(AccountAction::SaveNotes { text, .. }) => text.clone(),
        MetaAction::Account(AccountAction::Social(action)) => social_details(action),
        _ => String::new(),
    }
}

/// For pictures, the audit log of `meta` has only the hash.
fn social_details(action: &SocialAction) -> String {
    match action {
        SocialAction::SetAvatar { picture, .. } => format!("SHA-256 {}", picture.digest),
        SocialAction::RemoveAvatar { .. } => String::new(),
        SocialAction::EraseAvatar { ground, .. } => ground.clone(),
        SocialAction::CreateGroup { group, name, .. } | SocialAction::RenameGroup { group, name } => {
            format!("{name} ({group})")
        }
        SocialAction::ChangeMembers { group, add, remove } => {
            format!("{} added to and {} removed from {group}", add.len(), remove.len())
        }
        SocialAction::EraseProfile { index, ground, kept, .. } if !kept.0.is_empty() => {
            format!("entry {index} ({ground}), which created {}", kept.0)
        }
        SocialAction::EraseProfile { index, ground, .. } => {
            format!("entry {index} ({})", if ground.is_empty() { "expired" } else { ground.as_str() })
        }
        SocialAction::EndGroup { group } => group.to_string(),
        SocialAction::AddEmoji { name, .. } | SocialAction::RemoveEmoji { name } => name.clone(),
    }
}

/// Describes all attributes that are set, except secrets.
fn describe_attributes(attributes: &Attributes) -> String {
    let descriptions =
        Attribute::ALL.iter().filter(|attribute| attributes.mentions(**attribute)).filter_map(|attribute| {
            let name: String = format!("{attribute:?}").chars().fold(String::new(), |mut name, c| {
                if c.is_uppercase() && !name.is_empty() {
                    name.push(' ');
                }
                name.push(c.to_ascii_lowercase());
                name
            });
            Some(format!("{name} {}", attribute.display_value(attributes.get(*attribute))?))
        });
    descriptions.collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn account_description_omits_secrets() {
        let attributes =
            Attributes::default().with(Attribute::GivenName, "Ann <b>").with(Attribute::SecretHash, [7; 32]);
        let attributes = attributes.with(Attribute::Inactive, [1]).with(Attribute::Email, "");
        assert_eq!(describe_attributes(&attributes), "given name Ann <b>; email (none); inactive yes");
    }
}
