//! Checks the group conversation: each change happens once, and a scheduled message is sent once unless it was
//! cancelled or a failover holds it.

use hansard_domain::{Kind, Refusal, RequestId};

use super::Features;
use crate::evidence::{Evidence, Stored};

/// Returns the violations, and takes the conversation out of the evidence, because the other invariants do not know it.
pub(crate) fn check(features: &Features, evidence: &mut Evidence) -> Vec<String> {
    let Some(room) = features.room.as_ref().and_then(|room| evidence.rooms.remove(room)) else {
        return vec!["features: the group conversation is missing".to_owned()];
    };
    let made_by = |id: &str| room.entries.iter().filter(|entry| entry.is_made_by(id)).collect::<Vec<&Stored>>();
    let failover = room.entries.iter().find(|entry| entry.kind == Kind::RoomRestored).map(|entry| entry.seq);
    let mut violations = if failover.is_none() { features.surprises.clone() } else { Vec::new() };
    for (kind, id, commit) in &features.acks {
        let may_be_lost = commit.provisional && failover.is_some();
        let found = made_by(&id.to_string());
        let is_right = match found[..] {
            [entry] => entry.kind.name() == kind.name() && (entry.seq == commit.seq || may_be_lost),
            // Only messages are resent.
            [] => may_be_lost && *kind != Kind::Message,
            _ => false,
        };
        if !is_right {
            violations.push(format!("{kind:?} {id} was acked with {commit:?}, and is stored as {found:?}"));
        }
    }
    for seq in room.entries.iter().filter(|entry| entry.kind == Kind::Scheduled).map(|entry| entry.seq) {
        let sent = made_by(&RequestId::of_scheduled(seq).to_string());
        let holds = |entry: &Stored| entry.target == Some(seq) && entry.text == Refusal::ScheduleUnconfirmed.reason();
        let is_cancelled = features.cancelled.contains(&seq);
        let is_right = match sent[..] {
            [] => is_cancelled || room.entries.iter().any(holds),
            // The office had sent it. Its author could not know that, and may have cancelled the held copy since.
            [message] if message.recovered => true,
            [message] => !is_cancelled && failover.is_none_or(|failover| !(seq..message.seq).contains(&failover)),
            _ => false,
        };
        if !is_right {
            violations.push(format!("scheduled message {seq} (cancelled: {is_cancelled}) was sent as {sent:?}"));
        }
    }
    violations.extend(super::profile::check(&features.profile, evidence));
    violations.into_iter().map(|what| format!("features: {what}")).collect()
}
