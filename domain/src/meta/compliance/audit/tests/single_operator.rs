//! Tests scopes that grant no reading, and the auditing of changes that a single operator can make.

use super::*;
use crate::level::{LIMITED_SCOPES, OPERATOR_AUDIT};
use crate::meta::compliance::audit::read::may_count;
use crate::meta::compliance::policy::{CoverageGap, reviewers};
use crate::meta::model::policy::content::{ContentAction, ContentRule};
use crate::meta::model::policy::{Policy, PolicySpec};

/// Returns the users whose messages no reviewer could release, under a rule that holds messages for review.
fn unreviewed(world: &World) -> Vec<CoverageGap> {
    let words = vec!["falcon".to_owned()];
    let rule = ContentRule { name: "falcon".into(), words, action: ContentAction::Hold, ..ContentRule::default() };
    let policy = Policy::new(PolicySpec { content: vec![rule], ..PolicySpec::default() }).expect("a policy");
    reviewers::unreviewed(&world.rows, &policy, world.now_us).unwrap_or_default()
}

#[test]
fn statistics_scope_needs_approval_and_grants_no_reading() {
    let mut world = world_with_case();
    let (day_us, grant) = (24 * HOUR_US, Grant::Statistics);
    let request = |scope, extent, ends_us| {
        let case = "2026-17".to_owned();
        audit(AuditAction::RequestScope { scope, case, auditor: BEN, extent, ends_us, grant })
    };
    let ends_us = world.now_us + HOUR_US;
    assert_eq!(world.refused(ANN, OFFICER, request(SCOPE, of_room(), ends_us)), Refusal::InvalidContent, "too narrow");
    let open_ended = Extent { from_us: 10 * day_us, ..Extent::default() };
    world.ok(ANN, OFFICER, request(SCOPE, open_ended, ends_us));
    let may = |world: &World, from_us, now_us| {
        let Ok(may) = may_count(&world.rows, "2026-17", from_us..from_us + 30 * day_us, now_us);
        may
    };
    let now_us = world.now_us;
    assert!(!may(&world, 10 * day_us, now_us), "statistics need a second approval");
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    assert!(may(&world, 10 * day_us, now_us) && !may(&world, 8 * day_us, now_us) && !may(&world, 10 * day_us, ends_us));
    assert_eq!(world.refused(BEN, AUDITOR, access("2026-17", "who writes")), Refusal::OutOfScope);
    assert!(unreviewed(&world)[0].people > 1, "the auditor is not a reviewer");
}

#[test]
fn deactivation_by_an_operator_is_an_audit_event() {
    let mut world = world_with_case();
    world.level = OPERATOR_AUDIT;
    let event_count = |world: &World| listed(world, ListKind::AuditEvents, &RecordFilter::default()).len();
    let before = event_count(&world);
    let mut changes = Attributes::default();
    changes.set_flag(Attribute::Inactive, true);
    world.ok(OLGA, OPERATOR, AccountAction::ChangeAccount { person: CID, revision: 0, changes });
    assert_eq!(event_count(&world), before + 1);
    let changes = Attributes::default().with(Attribute::Title, "Engineer");
    world.ok(OLGA, OPERATOR, AccountAction::ChangeAccount { person: CID, revision: 0, changes });
    assert_eq!(event_count(&world), before + 1, "a title change is not an audit event");
}

#[test]
fn review_scope_grants_no_other_reading() {
    let mut world = world_with_case();
    let (case, ends_us, grant) = ("2026-17".to_owned(), world.now_us + HOUR_US, Grant::Reviews);
    let request = AuditAction::RequestScope { scope: SCOPE, case, auditor: BEN, extent: of_room(), ends_us, grant };
    assert_eq!(audit(request.clone()).min_level(), LIMITED_SCOPES, "no earlier release can read it");
    assert!(unreviewed(&world)[0].people > 1, "no reviewer could release anything");
    world.ok(ANN, OFFICER, audit(request));
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    let scopes = |wanted| scopes(&world.rows, BEN, "2026-17", world.now_us, wanted).map(|scopes| scopes.len());
    assert_eq!([Grant::Reviews, Grant::Reading, Grant::DirectExports].map(scopes), [Ok(1), Ok(0), Ok(0)]);
    assert_eq!(unreviewed(&world)[0].examples, [BEN], "self-review does not count");
    world.ok(BEN, AUDITOR, access("2026-17", "what waits"));
    let (case, name, note) = ("2026-17".into(), "Mine".into(), String::new());
    assert_eq!(
        world.refused(BEN, AUDITOR, audit(AuditAction::SaveCollection { case, name, note })),
        Refusal::OutOfScope
    );
    let (case, reason, details) = ("2026-17".into(), "court".into(), String::new());
    let export = audit(AuditAction::Export { case, reason, room: None, details, direct: false });
    assert_eq!(world.refused(BEN, AUDITOR, export), Refusal::OutOfScope);
}
