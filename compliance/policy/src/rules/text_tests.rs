//! Tests of the policy file's `[guests]` table, and of the file that is kept with a policy.

use hansard_domain::meta::compliance::policy::{GuestRules, Policy, Segments, Zone};
use hansard_domain::{GroupId, PersonId};

use super::{Draft, TextError, write};

const TEXT: &str = r#"# Ask Müller before you rename "Sales".
[guests]
invited_by = ["Sales", "dmz"]
max_days = 30
url = "https://partners.example.com/"

[segments.sales]
groups = ['sales', "Support"] # Both serve customers.
people = ["ann"]

[segments.all]
groups = [
  "Support", # Since March.
]
"#;

const SALES: GroupId = GroupId::from_bytes([1; 16]);
const SUPPORT: GroupId = GroupId::from_bytes([2; 16]);
const ANN: PersonId = PersonId::from_bytes([7; 16]);

/// The names of the two groups.
type Names = [&'static str; 2];

const NAMES: Names = ["Sales", "Support"];

fn resolve(text: &str, names: Names) -> Result<Policy, TextError> {
    let group = |name: &str| names.iter().position(|it| it.eq_ignore_ascii_case(name)).map(|at| [SALES, SUPPORT][at]);
    Draft::read(text)?.resolve(group, |name| name.starts_with("ann").then_some(ANN))
}

fn name_of(group: GroupId, names: Names) -> String {
    names[usize::from(group == SUPPORT)].to_owned()
}

/// Returns the file as it is shown once the groups and Ann have these names.
fn shown(names: Names, ann: &[&str]) -> String {
    let (draft, policy) = (Draft::read(TEXT).expect("a file"), resolve(TEXT, NAMES).expect("a policy"));
    let person = |_: PersonId| ann.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
    draft.with_current_names(&policy, |group| vec![name_of(group, names)], person)
}

#[test]
fn guest_table_round_trips() {
    let policy = resolve(TEXT, NAMES).expect("a policy");
    let invited_by = Segments::of(1).union(Segments::zone(Zone::Dmz));
    assert_eq!(
        policy.spec().guests,
        GuestRules { invited_by, max_days: 30, url: "https://partners.example.com".into() }
    );
    let written = write(&policy, |group| name_of(group, NAMES), |_| "ann".to_owned());
    assert_eq!(resolve(&written, NAMES), Ok(policy), "{written}");
}

#[test]
fn no_user_sponsors_guests_by_default() {
    let without = resolve("", NAMES).expect("a policy");
    assert_eq!(without.spec().guests, GuestRules::default());
    assert!(!write(&without, |_| String::new(), |_| String::new()).contains("[guests]"));
    let empty = resolve("[guests]", NAMES).expect("a policy");
    assert_eq!(empty.spec().guests, GuestRules { max_days: 90, ..GuestRules::default() });
    assert_eq!(resolve(&write(&empty, |_| String::new(), |_| String::new()), NAMES), Ok(empty));
}

#[test]
fn errors_in_the_guest_table_report_line_and_key() {
    for (from, to, line, key, expected) in [
        ("\"dmz\"", "\"legal\"", 3, "invited_by", "no such segment"),
        ("url = ", "# url = ", 3, "invited_by", "also set `url`"),
        ("max_days = 30", "max_days = 0", 4, "max_days", "nonzero"),
        ("max_days = 30", "days = 30", 4, "days", "unknown field `days`"),
        ("https://", "", 5, "url", "URL of the DMZ routers"),
        (".com/", ".com/chat", 5, "url", "URL of the DMZ routers"),
    ] {
        let error = resolve(&TEXT.replacen(from, to, 1), NAMES).unwrap_err();
        assert_eq!((error.line, &error.key[..]), (line, key), "{error}");
        assert!(error.why.contains(expected), "{error}");
    }
}

#[test]
fn file_is_shown_unchanged_while_its_names_are_valid() {
    assert_eq!(shown(NAMES, &["ann@example.com", "ann"]), TEXT);
}

#[test]
fn renamed_groups_and_users_are_replaced_and_comments_stay() {
    let names = ["Vertrieb \"Süd\"", "Sales"];
    let text = shown(names, &["anna", "anna@example.com"]);
    let expected = TEXT.replace("\"Support\"", "\"Sales\"").replace("'sales'", r#""Vertrieb \"Süd\"""#);
    assert_eq!(text, expected.replace("\"ann\"", "\"anna\""));
    assert_eq!(resolve(&text, names), resolve(TEXT, NAMES));
}
