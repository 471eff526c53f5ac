//! Derives a room's membership periods from its entries.

use std::collections::BTreeMap;

use hansard_domain::RuleId;
use hansard_domain::level::{REJOIN_CONSENT, TWO_PERSON_RULE};
use serde::{Deserialize, Serialize};

/// One period of a user's membership in a room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MembershipPeriod {
    pub person: String,
    /// The user's last role in this period.
    pub role: String,
    /// The seq and time of the entry that began the membership.
    pub from_seq: u64,
    pub from: String,
    /// The seq and time of the entry that ended the membership. `None` if it lasted until the end of the export.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_seq: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The first seq that the user could read from before joining, in a public or imported room, a branch or a shared
    /// history.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reads_from_seq: Option<u64>,
    /// The last seq that the user could read from before joining, if an import added them to a room that was in use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reads_to_seq: Option<u64>,
}

impl MembershipPeriod {
    pub fn contains(&self, seq: u64) -> bool {
        self.from_seq <= seq && self.to_seq.is_none_or(|to| seq < to)
    }
}

/// The fields of a room's entry that affect membership.
#[derive(Debug, Default, Deserialize)]
pub struct Step {
    pub seq: u64,
    pub kind: String,
    pub time: String,
    pub actor: String,
    #[serde(default)]
    pub level: u64,
    #[serde(default)]
    pub rule: u16,
    pub target_seq: Option<u64>,
    pub person: Option<String>,
    pub role: Option<String>,
    pub visibility: Option<String>,
}

impl Step {
    fn is_imported(&self) -> bool {
        self.rule == RuleId::OperatorsImport.number()
    }

    /// Whether the policy hides the room's earlier messages from the user who joins with this entry.
    fn hides_earlier(&self) -> bool {
        self.level >= TWO_PERSON_RULE
            && [RuleId::ContactsTalk, RuleId::SeenFromNow].map(RuleId::number).contains(&self.rule)
    }
}

/// Tracks a room's membership, entry by entry.
#[derive(Debug, Default)]
pub struct Members {
    periods: Vec<MembershipPeriod>,
    /// For each user, the index of their latest period, and whether they left voluntarily. An invitation does not
    /// re-add a user who did.
    newest: BTreeMap<String, (usize, bool)>,
    /// The seq from which the history was most recently shared.
    shared_from: Option<u64>,
    /// The indexes of the periods whose view of the history the policy did not restrict. If the room is later made
    /// private, they began while it was public.
    unrestricted: Vec<usize>,
    is_public: bool,
}

impl Members {
    /// Applies the room's next entry.
    pub fn apply(&mut self, step: &Step) {
        let role = step.role.as_deref();
        match step.kind.as_str() {
            "room_created" => {
                self.is_public = step.visibility.as_deref() == Some("public");
                // An import creates a room without a role if it cannot admit any user.
                if role.is_none() && step.is_imported() {
                    return;
                }
                self.enter(&step.actor, role.unwrap_or("owner"), step);
                if let Some(person) = &step.person {
                    self.enter(person, role.unwrap_or("owner"), step);
                }
            }
            // An entry that reopens a DM also names the peer.
            "joined" => {
                for person in std::iter::once(&step.actor).chain(&step.person) {
                    self.enter(person, role.unwrap_or("member"), step);
                }
            }
            "invited" => {
                let Some(person) = &step.person else { return };
                let must_rejoin =
                    step.level >= REJOIN_CONSENT && self.newest.get(person).is_some_and(|(_, left)| *left);
                if !must_rejoin {
                    self.enter(person, role.unwrap_or("member"), step);
                }
            }
            "left" => self.end(&step.actor, true, step),
            "removed" => step.person.iter().for_each(|person| self.end(person, false, step)),
            "role" | "owner_named" => {
                let place = step.person.as_ref().and_then(|person| self.newest.get(person));
                if let Some((at, _)) = place {
                    self.periods[*at].role = role.unwrap_or("owner").to_owned();
                }
            }
            // Only owners can rename a room, and a user who names a group DM becomes its owner.
            "renamed" => {
                if let Some((at, _)) = self.newest.get(&step.actor) {
                    "owner".clone_into(&mut self.periods[*at].role);
                }
            }
            "made_private" => {
                self.open_history();
                self.is_public = false;
            }
            "history_shared" => self.shared_from = step.target_seq,
            _ => {}
        }
    }

    /// Returns all periods, in the order in which they began.
    pub fn into_periods(mut self) -> Vec<MembershipPeriod> {
        if self.is_public {
            self.open_history();
        }
        self.periods
    }

    /// Records that the members so far joined a public room, and could read its entire history.
    fn open_history(&mut self) {
        self.unrestricted.iter().for_each(|at| self.periods[*at].reads_from_seq = Some(1));
    }

    fn enter(&mut self, person: &str, role: &str, step: &Step) {
        if self.newest.get(person).is_some_and(|(at, _)| self.periods[*at].to_seq.is_none()) {
            return;
        }
        self.newest.insert(person.to_owned(), (self.periods.len(), false));
        if step.seq > 1 && !step.hides_earlier() {
            self.unrestricted.push(self.periods.len());
        }
        let reads_all = step.rule == RuleId::MembersBranch.number() || step.is_imported();
        let from_start = (step.seq > 1 && reads_all).then_some(1);
        let reads_to_seq = step.target_seq.filter(|_| step.is_imported());
        let shared_from = self.shared_from.filter(|_| step.rule == RuleId::ReadsSharedHistory.number());
        self.periods.push(MembershipPeriod {
            person: person.to_owned(),
            role: role.to_owned(),
            from_seq: step.seq,
            from: step.time.clone(),
            to_seq: None,
            to: None,
            reads_from_seq: shared_from.or(from_start),
            reads_to_seq,
        });
    }

    fn end(&mut self, person: &str, left: bool, step: &Step) {
        let Some((at, has_left)) = self.newest.get_mut(person) else { return };
        let period = &mut self.periods[*at];
        if period.to_seq.is_none() {
            (period.to_seq, period.to) = (Some(step.seq), Some(step.time.clone()));
            *has_left = left;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joiners_of_public_or_shared_rooms_read_earlier_history() {
        let (mut members, restricted) = (Members::default(), RuleId::SeenFromNow.number());
        let steps = [
            ("room_created", "ann", 0),
            ("joined", "public", 0),
            ("joined", "restricted", restricted),
            ("made_private", "ann", 0),
            ("joined", "private", 0),
            ("history_shared", "ann", 0),
            ("joined", "shared", RuleId::ReadsSharedHistory.number()),
            ("joined", "also restricted", restricted),
            ("history_unshared", "ann", 0),
            ("joined", "unshared", 0),
            ("joined", "branch", RuleId::MembersBranch.number()),
        ];
        for ((kind, actor, rule), seq) in steps.into_iter().zip(1..) {
            members.apply(&Step {
                seq,
                kind: kind.into(),
                actor: actor.into(),
                level: 3,
                rule,
                target_seq: Some(2),
                ..Step::default()
            });
        }
        let readers =
            members.into_periods().into_iter().filter_map(|period| Some((period.person, period.reads_from_seq?)));
        assert_eq!(readers.collect::<Vec<_>>(), [("public".into(), 1), ("shared".into(), 2), ("branch".into(), 1)]);
    }

    #[test]
    fn reopened_dm_lists_both_users() {
        let mut members = Members::default();
        let steps = [("room_created", "bob"), ("removed", "ann"), ("removed", "bob"), ("joined", "bob")];
        for ((kind, person), seq) in steps.into_iter().zip(1..) {
            let (kind, actor, person) = (kind.into(), "ann".into(), Some(person.into()));
            members.apply(&Step { seq, kind, actor, person, ..Step::default() });
        }
        let current = members.into_periods().into_iter().filter(|period| period.contains(4));
        assert_eq!(Vec::from_iter(current.map(|period| period.person)), ["ann", "bob"]);
    }

    #[test]
    fn membership_periods_follow_joins_and_departures() {
        let mut members = Members::default();
        let steps = [
            ("room_created", "ann", None, Some("owner")),
            ("invited", "ann", Some("bob"), Some("member")),
            ("message", "bob", None, None),
            ("role", "ann", Some("bob"), Some("guest")),
            ("left", "bob", None, None),
            ("invited", "ann", Some("bob"), Some("member")),
            ("joined", "bob", None, Some("member")),
            ("removed", "ann", Some("bob"), None),
            ("invited", "ann", Some("bob"), Some("member")),
        ];
        for ((kind, actor, person, role), seq) in steps.into_iter().zip(1..) {
            members.apply(&Step {
                seq,
                kind: kind.to_owned(),
                time: format!("t{seq}"),
                actor: actor.to_owned(),
                level: 2,
                rule: 0,
                target_seq: None,
                person: person.map(str::to_owned),
                role: role.map(str::to_owned),
                visibility: None,
            });
        }
        let periods = members.into_periods();
        let actual: Vec<_> = periods.iter().map(|s| (&*s.person, &*s.role, s.from_seq, s.to_seq)).collect();
        let expected = [
            ("ann", "owner", 1, None),
            ("bob", "guest", 2, Some(5)),
            ("bob", "member", 7, Some(8)),
            ("bob", "member", 9, None),
        ];
        assert_eq!(actual, expected);
    }
}
