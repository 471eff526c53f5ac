//! Screens texts against the policy's content rules. Screening runs before a proposal, and in a policy dry run over the
//! audit log. Replicas never run it, so that different library versions cannot make them diverge.

use hansard_dlp::{Criteria, CriteriaError, Finder, Number};
use hansard_domain::Content;
use hansard_domain::limits::MAX_FOUND_RULES_BYTES;
use hansard_domain::matching::forms;
use hansard_domain::meta::compliance::policy::{ContentAction, ContentRule, Policy, ReviewShare, Segments};

/// A policy's content rules and review shares, compiled for matching.
#[derive(Debug)]
pub struct Screen {
    /// `None` if the rules could not be compiled.
    finder: Option<Finder>,
    rules: Vec<ContentRule>,
    shares: Vec<(ReviewShare, String)>,
}

/// The outcome for a text that matched at least one content rule.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ScreenMatch {
    pub action: ContentAction,
    /// The note shown to the sender. May be empty.
    pub note: String,
    /// The names of all matching rules, one per line.
    pub rules: String,
}

impl Screen {
    /// Compiles a policy's content rules. Returns `None` if it has neither content rules nor review shares.
    pub fn new(policy: &Policy) -> Result<Option<Self>, CriteriaError> {
        let rules = &policy.spec().content;
        if rules.is_empty() && policy.spec().shares.is_empty() {
            return Ok(None);
        }
        let criteria = |rule: &ContentRule| Criteria {
            numbers: rule.numbers.iter().filter_map(|name| Number::from_name(name)).collect(),
            words: rule.words.clone(),
            patterns: rule.patterns.clone(),
            near: rule.near.clone(),
            min_matches: rule.min_matches as usize,
        };
        let finder = Finder::new(&rules.iter().map(criteria).collect::<Vec<_>>())?;
        Ok(Some(Self::with(policy, Some(finder))))
    }

    /// The fallback for rules that [`Screen::new`] cannot compile. Every rule then matches every text between the users
    /// it applies to, so that nothing passes unscreened.
    pub fn failing_closed(policy: &Policy) -> Self {
        let mut screen = Self::with(policy, None);
        for rule in &mut screen.rules {
            rule.note = "Messages cannot be checked against company policy right now. Contact your IT team.".to_owned();
        }
        screen
    }

    fn with(policy: &Policy, finder: Option<Finder>) -> Self {
        let segments = &policy.spec().segments;
        let shares = policy.spec().shares.iter().map(|share| {
            let named = share.senders.named().map(|segment| segments[segment].name.as_str());
            let who: Vec<&str> = named.chain(share.senders.zones().map(|zone| zone.name())).collect();
            (*share, format!("{} % of {}", share.percent, who.join(", ")))
        });
        Self { finder, shares: shares.collect(), rules: policy.spec().content.clone() }
    }

    /// Returns the indexes of the rules that match the content.
    pub fn find(&self, content: &Content) -> Vec<usize> {
        let mut found = Vec::new();
        let files = content.attached();
        for text in content.typed().chain(files.iter().map(|file| file.name.as_str())) {
            let Some(finder) = &self.finder else { return (0..self.rules.len()).collect() };
            for rule in forms(text).flat_map(|form| finder.find(&form)) {
                if !found.contains(&rule) {
                    found.push(rule);
                }
            }
        }
        found
    }

    /// Decides the outcome for a text from `writer` to `readers` that matched the rules in `found`. Returns `None` if
    /// none of those rules applies to these users.
    pub fn evaluate(&self, found: &[usize], writer: Segments, readers: Segments) -> Option<ScreenMatch> {
        let mut applicable: Vec<&ContentRule> = found.iter().map(|place| &self.rules[*place]).collect();
        applicable.retain(|rule| rule.is_between(writer, readers));
        // The first of the strictest rules provides the action and the note.
        let first = applicable.iter().rev().max_by_key(|rule| rule.action)?;
        let mut rules = String::new();
        for rule in &applicable {
            if rules.len() + rule.name.len() < MAX_FOUND_RULES_BYTES {
                rules += if rules.is_empty() { "" } else { "\n" };
                rules += &rule.name;
            }
        }
        Some(ScreenMatch { action: first.action, note: first.note.clone(), rules })
    }

    /// Whether the policy samples some messages for review, regardless of their content.
    pub fn has_sampling(&self) -> bool {
        !self.shares.is_empty()
    }

    /// Returns the name of the review share that samples this message, if any. `random` must be uniformly distributed.
    pub fn sample(&self, writer: Segments, random: u64) -> Option<&str> {
        let sampled = |(share, _): &&(ReviewShare, String)| {
            share.senders.intersects(writer) && random % 100 < u64::from(share.percent)
        };
        self.shares.iter().find(sampled).map(|(_, name)| name.as_str())
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::compliance::policy::{PolicySpec, Segment, Zone};

    use super::*;

    const INSIDE: Segments = Segments::zone(Zone::Inside);
    const OUTSIDE: Segments = Segments::zone(Zone::Outside);

    fn screen() -> Screen {
        let rule = |name: &str, word: &str, answer, other| ContentRule {
            name: name.into(),
            words: vec![word.into()],
            between: [INSIDE, other],
            action: answer,
            note: format!("{name}?"),
            ..ContentRule::default()
        };
        let content = vec![
            rule("all", "secret", ContentAction::Log, Segments::EVERYBODY),
            rule("to outside", "secret", ContentAction::Hold, OUTSIDE),
            rule("also", "secret", ContentAction::Hold, OUTSIDE),
            rule("never", "bomb", ContentAction::Refuse, OUTSIDE),
        ];
        let segments = vec![Segment { name: "traders".into(), ..Segment::default() }];
        let shares = vec![ReviewShare { senders: Segments::of(0), percent: 5 }];
        let policy = Policy::new(PolicySpec { content, segments, shares, ..PolicySpec::default() }).expect("a policy");
        Screen::new(&policy).expect("rules").expect("the policy has content rules")
    }

    // Promise content-is-screened-first.
    #[test]
    fn strictest_applicable_rule_decides_action() {
        let screen = screen();
        let found = screen.find(&Content::text("a secret"));
        let inside = screen.evaluate(&found, INSIDE, INSIDE).expect("a rule");
        assert_eq!((inside.action, &inside.rules[..]), (ContentAction::Log, "all"));
        for (writer, readers) in [(INSIDE, INSIDE.union(OUTSIDE)), (OUTSIDE, INSIDE)] {
            let outside = screen.evaluate(&found, writer, readers).expect("a rule");
            assert_eq!((outside.action, &outside.note[..]), (ContentAction::Hold, "to outside?"));
            assert_eq!(outside.rules, "all\nto outside\nalso");
        }
        assert_eq!(screen.evaluate(&screen.find(&Content::text("a bomb")), INSIDE, INSIDE), None);
        assert!(screen.find(&Content::text("lunch")).is_empty());
        let topic = Content { topic: Some("secret".into()), ..Content::default() };
        assert_eq!(screen.find(&topic), [0, 1, 2]);
    }

    // Promise content-is-screened-first: If a release cannot compile the rules, no text that they apply to passes
    // unscreened.
    #[test]
    fn uncompilable_rules_match_every_text() {
        let (patterns, between) = (vec!["(".to_owned()], [INSIDE, OUTSIDE]);
        let rule =
            ContentRule { name: "odd".into(), patterns, between, action: ContentAction::Refuse, ..Default::default() };
        let policy = Policy::new(PolicySpec { content: vec![rule], ..PolicySpec::default() }).expect("a policy");
        assert!(Screen::new(&policy).is_err());
        let screen = Screen::failing_closed(&policy);
        let found = screen.find(&Content::text("lunch"));
        assert_eq!(screen.evaluate(&found, INSIDE, OUTSIDE).map(|found| found.action), Some(ContentAction::Refuse));
        assert_eq!(screen.evaluate(&found, INSIDE, INSIDE), None);
    }

    #[test]
    fn review_share_samples_only_its_segment() {
        let screen = screen();
        let sampled = |writer| (0..1_000).filter_map(|random| screen.sample(writer, random)).collect::<Vec<_>>();
        assert_eq!(sampled(Segments::of(0)), ["5 % of traders"; 50]);
        assert!(sampled(INSIDE).is_empty());
        assert!(Screen::new(&Policy::default()).expect("no rules").is_none());
    }

    #[test]
    fn rules_match_formatted_and_disguised_text() {
        let words = vec!["falcon".to_owned(), "project heron".to_owned()];
        let finder = Finder::new(&[Criteria { words, numbers: vec![Number::Card], ..Criteria::default() }]).ok();
        let screen = Screen { finder, shares: Vec::new(), rules: Vec::new() };
        for text in [
            "project  heron",
            "project\nheron",
            "project **heron**",
            "project_heron",
            "_falcon_",
            "fal**con**",
            "falcon_plan.xlsx",
            "fal\u{e0020}con",
            "f\u{430}l**cón**",
            "\u{202e}noclaf",
            "4111  1111  1111  1111",
            "4111 **1111** 1111 1111",
        ] {
            assert_eq!(screen.find(&Content::text(text)), [0], "{text:?}");
        }
        for text in ["**falconry**", "falcon\u{ad}ry", "fal\ncon", "noclaf", "my project.\nHeron is next"] {
            assert!(screen.find(&Content::text(text)).is_empty(), "{text:?}");
        }
    }
}
