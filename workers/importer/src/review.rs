//! The consequences of a mapping that an operator must review, because they decide who can read the history.

use std::collections::{BTreeMap, HashMap};

use hansard_command::text::printable;
use hansard_import::ConversationKind;
use serde::Serialize;

use super::mapping::{Mapping, Participant, account_name};
use super::survey::{Activity, Survey};

/// A user whom `--map` gives an account that the e-mail address would not.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ManualMatch {
    id: String,
    name: String,
    email: Option<String>,
    account: String,
    account_name: String,
}

/// An account to which several users are matched.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SharedAccount {
    account_name: String,
    users: Vec<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Review {
    matched_by_map: Vec<ManualMatch>,
    shared_accounts: Vec<SharedAccount>,
    pub rooms_without_members: Vec<String>,
}

impl Review {
    pub(super) fn new(survey: &Survey, mapping: &Mapping) -> Self {
        let (mut matched_by_map, mut by_account) = (Vec::new(), BTreeMap::new());
        for Participant { user, account, is_overridden, .. } in &mapping.0 {
            let Ok(account) = account else { continue };
            let account_name = account_name(account).to_owned();
            let unshared = SharedAccount { account_name: account_name.clone(), users: Vec::new() };
            by_account.entry(&account.id).or_insert(unshared).users.push(user.id.clone());
            if *is_overridden {
                let (id, name, email) = (user.id.clone(), user.name.clone(), user.email.clone());
                matched_by_map.push(ManualMatch { id, name, email, account: account.id.clone(), account_name });
            }
        }
        let participants: HashMap<&String, &Participant> = mapping.0.iter().map(|it| (&it.user.id, it)).collect();
        let is_accessible = |room: &Activity| {
            let kind = room.conversation.kind;
            let mut members = room.conversation.members.iter().filter_map(|id| participants.get(id));
            kind == ConversationKind::Public
                || members.any(|member| {
                    let keeps_membership = kind == ConversationKind::Direct || !member.user.is_deactivated;
                    keeps_membership && member.account.as_ref().is_ok_and(|account| !account.inactive)
                })
        };
        let inaccessible = survey.rooms.iter().filter(|room| !is_accessible(room));
        Self {
            matched_by_map,
            shared_accounts: by_account.into_values().filter(|account| account.users.len() > 1).collect(),
            rooms_without_members: inaccessible.map(|room| room.conversation.name.clone()).collect(),
        }
    }

    /// Describes every match that `--map` has made, and every shared account. The lines are never shortened.
    pub fn match_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.matched_by_map.is_empty() {
            lines.push("Matched by --map, and not by address. Each account can read that user's conversations:".into());
        }
        for ManualMatch { id, name, email, account_name, .. } in &self.matched_by_map {
            lines.push(format!(" {id} ({name}, {}) -> {account_name}", email.as_deref().unwrap_or("no address")));
        }
        for SharedAccount { account_name, users } in &self.shared_accounts {
            lines.push(format!("WARNING: several users are matched to {account_name}: {}", users.join(", ")));
        }
        lines.iter().map(|line| printable(line)).collect()
    }
}
