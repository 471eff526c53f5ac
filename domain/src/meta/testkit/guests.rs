//! A `meta` whose policy lets Ann sponsor guests.

use super::{ANN, BEN, OLGA, OPERATE, World, two_operators};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::GUESTS;
use crate::lookup::record::{RecordEntry, record};
use crate::meta::compliance::policy::{GuestRules, Policy, PolicyAction, PolicySpec, Segment, Segments, Zone};
use crate::meta::identity::social::Digest;
use crate::meta::identity::{AccountAction, Attribute, Attributes, InvitationAction, OWN_ISSUER, id_of_hash};
use crate::meta::rows::approvals::open_approval_requests;
use crate::meta::{MetaAction, MetaOutcome, Replay};
use crate::rules::rule_id::RuleId;
use crate::store::rows::MemRows;
use crate::{ShardId, limits};

pub(in crate::meta) const GUS: PersonId = PersonId::from_bytes([0x61; 16]);
pub(in crate::meta) const GIL: PersonId = PersonId::from_bytes([0x62; 16]);
pub(in crate::meta) const EVE: PersonId = PersonId::from_bytes([0xe1; 16]);
pub(in crate::meta) const SPONSOR: RuleId = RuleId::SponsorsInvite;
pub(in crate::meta) const SYSTEM: PersonId = PersonId::SYSTEM;
pub(in crate::meta) const DAY_US: i64 = 24 * 3_600 * 1_000_000;
pub(in crate::meta) const MAX_DAYS: u16 = 30;
pub(in crate::meta) const ADDRESS: &str = "gus@acme.example";

/// Returns a policy under which these users may sponsor guests.
pub(in crate::meta) fn sponsored_by(people: &[PersonId]) -> PolicySpec {
    PolicySpec {
        segments: vec![Segment { name: "sales".into(), groups: Vec::new(), people: people.to_vec() }],
        guests: GuestRules { invited_by: Segments::of(0), max_days: MAX_DAYS, url: "https://partners.example".into() },
        ..PolicySpec::default()
    }
}

/// Returns the action that creates an account with these attributes, for a user whom `inviter` invites.
pub(in crate::meta) fn invite(inviter: PersonId, person: PersonId, attributes: Attributes) -> AccountAction {
    let invited = Attributes::default().with(Attribute::Name, "Gus").with(Attribute::Email, ADDRESS);
    let attributes = invited.with(Attribute::InvitedBy, inviter.as_bytes()).changed(&attributes);
    AccountAction::MakeAccount { person, issuer: OWN_ISSUER.into(), subject: person.to_string(), attributes }
}

pub(in crate::meta) fn guest(sponsor: PersonId, organisation: &str, ends_us: i64) -> Attributes {
    Attributes::default()
        .with(Attribute::Organisation, organisation)
        .with(Attribute::Sponsor, sponsor.as_bytes())
        .with(Attribute::Zone, (Zone::Outside as i64).to_be_bytes())
        .with(Attribute::Ends, ends_us.to_be_bytes())
}

pub(in crate::meta) fn request_link(person: PersonId) -> AccountAction {
    AccountAction::Invitation(InvitationAction::RequestLink { person })
}

pub(in crate::meta) fn create_link(person: PersonId, secret: u8) -> AccountAction {
    AccountAction::Invitation(InvitationAction::CreateLink { person, hash: Digest([secret; 32]) })
}

pub(in crate::meta) fn set_end(person: PersonId, ends_us: i64) -> AccountAction {
    AccountAction::Invitation(InvitationAction::SetGuestEnd { person, ends_us })
}

pub(in crate::meta) fn change(person: PersonId, attribute: Attribute, value: impl AsRef<[u8]>) -> AccountAction {
    AccountAction::ChangeAccount { person, revision: 0, changes: Attributes::default().with(attribute, value) }
}

impl World {
    /// Returns a world in which Olga and Ben are operators, and only Ann may sponsor guests.
    pub(in crate::meta) fn with_sponsor() -> Self {
        let mut world = two_operators();
        world.run(SYSTEM, 0, MetaAction::RaiseLevel(GUESTS));
        world.level = GUESTS;
        world.activate(sponsored_by(&[ANN]));
        world
    }

    /// Returns a world in which Ann has created Gus's account, but no link yet.
    pub(in crate::meta) fn with_invited_guest() -> Self {
        let mut world = Self::with_sponsor();
        world.sponsor(GUS, "Acme");
        world
    }

    /// Returns a world in which Gus has accepted Ann's e-mailed invitation.
    pub(in crate::meta) fn with_guest() -> Self {
        let mut world = Self::with_invited_guest();
        world.mail_link(ANN, GUS, 1);
        assert_eq!(world.accept(GUS, 1, "gus"), Ok(()));
        world
    }

    pub(in crate::meta) fn activate(&mut self, spec: PolicySpec) {
        let propose = PolicyAction::Propose(Box::new(Policy::new(spec).expect("a policy")));
        assert_eq!(self.outcome(OLGA, OPERATE, MetaAction::Policy(propose)), Ok(()));
        let Ok(open) = open_approval_requests(&self.rows);
        self.ok(BEN, OPERATE, AccountAction::Approve(open[0].0));
    }

    /// Has Ann create a guest's account, which lasts for 20 days.
    pub(in crate::meta) fn sponsor(&mut self, person: PersonId, organisation: &str) {
        self.ok(ANN, SPONSOR, invite(ANN, person, guest(ANN, organisation, self.now_us + 20 * DAY_US)));
    }

    /// Requests an e-mail, and creates its link as the e-mail worker does.
    pub(in crate::meta) fn mail_link(&mut self, requester: PersonId, person: PersonId, secret: u8) {
        self.ok(requester, SPONSOR, request_link(person));
        self.ok(SYSTEM, RuleId::ClusterKeepsItself, create_link(person, secret));
    }

    /// Uses a link to set a password, whose hash names the link.
    pub(in crate::meta) fn accept(&mut self, person: PersonId, secret: u8, user_name: &str) -> Result<(), Refusal> {
        let accept = AccountAction::AcceptInvitation {
            invitation: id_of_hash(&[secret; 32]),
            person,
            attributes: Attributes::default().with(Attribute::UserName, user_name),
            data: format!("hash {secret}").into(),
        };
        self.outcome(person, RuleId::InvitedEnter, MetaAction::Account(accept))
    }

    pub(in crate::meta) fn outcome(
        &mut self,
        actor: PersonId,
        rule: RuleId,
        action: MetaAction,
    ) -> Result<(), Refusal> {
        match self.run(actor, rule.number(), action) {
            MetaOutcome::Refused(refusal) => Err(refusal),
            _ => Ok(()),
        }
    }

    pub(in crate::meta) fn has(&self, person: PersonId, attribute: Attribute) -> bool {
        self.account(person).attributes.has(attribute)
    }

    pub(in crate::meta) fn entries(&self) -> Vec<RecordEntry> {
        let Ok(entries) = record(&self.rows, ShardId::META, 0, limits::MAX_PAGE, usize::MAX);
        assert_eq!(entries.len() as u64, self.meta.record_size());
        entries
    }

    pub(in crate::meta) fn last_entry(&self) -> RecordEntry {
        self.entries().pop().expect("an entry")
    }

    /// Rebuilds the rows from the audit log.
    pub(in crate::meta) fn replayed(&self) -> MemRows {
        let mut replay = Replay::default();
        self.entries().iter().for_each(|entry| replay.apply_entry(entry));
        replay.rows().clone()
    }
}
