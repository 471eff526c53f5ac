//! "Did you mean" suggestions for a name that was not found: known names that differ by a typo, or that start with it.

const MAX_SUGGESTIONS: usize = 3;
/// The maximum edit distance between the wanted name and a suggestion.
const MAX_EDITS: usize = 2;
/// One edit is allowed per this many characters of the name. It is also the minimum length for a prefix match.
const CHARS_PER_EDIT: usize = 3;

/// The closest names among those considered so far.
pub(crate) struct Suggestions {
    wanted: String,
    /// Pairs of an edit distance and a name, closest first.
    found: Vec<(usize, String)>,
}

impl Suggestions {
    pub(crate) fn to(wanted: &str) -> Self {
        Self { wanted: wanted.to_lowercase(), found: Vec::new() }
    }

    /// Adds `name` to the suggestions if it is close enough.
    pub(crate) fn consider(&mut self, name: &str) {
        let lower = name.to_lowercase();
        let letters = self.wanted.chars().count();
        let allowed = (letters / CHARS_PER_EDIT).min(MAX_EDITS);
        let distance = match lower.starts_with(&self.wanted) && letters >= CHARS_PER_EDIT {
            true => 0,
            // Skip the distance computation if the lengths differ too much, which is true of most names.
            false if lower.len().abs_diff(self.wanted.len()) > 4 * MAX_EDITS => return,
            false => strsim::damerau_levenshtein(&lower, &self.wanted),
        };
        if distance <= allowed && !self.found.iter().any(|(_, known)| known == name) {
            self.found.push((distance, name.to_owned()));
            self.found.sort();
            self.found.truncate(MAX_SUGGESTIONS);
        }
    }

    /// Returns the "did you mean" text to append to an error message, or an empty string if no name is close.
    pub(crate) fn hint(&self) -> String {
        let names: Vec<String> = self.found.iter().map(|(_, name)| format!("{name:?}")).collect();
        if names.is_empty() { String::new() } else { format!("; did you mean {}?", names.join(" or ")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hint(wanted: &str, names: &[&str]) -> String {
        let mut suggestions = Suggestions::to(wanted);
        names.iter().for_each(|name| suggestions.consider(name));
        suggestions.hint()
    }

    #[test]
    fn suggests_names_for_typos_and_prefixes() {
        let people = ["alice", "bob", "carol", "zoe@example.com"];
        assert_eq!(hint("bbo", &["bob", "bob"]), "; did you mean \"bob\"?");
        assert_eq!(hint("Alcie", &people), "; did you mean \"alice\"?");
        assert_eq!(hint("zoe", &people), "; did you mean \"zoe@example.com\"?");
        assert_eq!(hint("newcomer", &people), "");
        assert_eq!(hint("al", &people), "");
        assert_eq!(hint("room", &["rooma", "roomb", "roomc", "roomd"]).matches("room").count(), 3);
    }
}
