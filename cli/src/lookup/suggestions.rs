//! "Did you mean" suggestions for a name that was not found: names with a typo, or names that begin with it.

/// How many names are suggested at most.
const MOST: usize = 3;
/// How many letters of a name may be wrong, missing or too many, and how many letters it takes to allow one.
const WRONG: (usize, usize) = (2, 3);

/// The closest names among those considered so far.
pub(crate) struct Suggestions {
    wanted: String,
    /// The closest first.
    found: Vec<(usize, String)>,
}

impl Suggestions {
    /// Names that are close to this one.
    pub(crate) fn to(wanted: &str) -> Self {
        Self { wanted: wanted.to_lowercase(), found: Vec::new() }
    }

    /// Considers a name.
    pub(crate) fn consider(&mut self, name: &str) {
        let lower = name.to_lowercase();
        let letters = self.wanted.chars().count();
        let allowed = (letters / WRONG.1).min(WRONG.0);
        let distance = match lower.starts_with(&self.wanted) && letters >= WRONG.1 {
            true => 0,
            // Most names are told apart by their lengths.
            false if lower.len().abs_diff(self.wanted.len()) > 4 * WRONG.0 => return,
            false => strsim::damerau_levenshtein(&lower, &self.wanted),
        };
        if distance <= allowed && !self.found.iter().any(|(_, known)| known == name) {
            self.found.push((distance, name.to_owned()));
            self.found.sort();
            self.found.truncate(MOST);
        }
    }

    /// A question to put behind what went wrong; empty if no name is close.
    pub(crate) fn question(&self) -> String {
        let names: Vec<String> = self.found.iter().map(|(_, name)| format!("{name:?}")).collect();
        if names.is_empty() { String::new() } else { format!("; did you mean {}?", names.join(" or ")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn question(wanted: &str, names: &[&str]) -> String {
        let mut near = Suggestions::to(wanted);
        names.iter().for_each(|name| near.consider(name));
        near.question()
    }

    #[test]
    fn tells_typos_and_beginnings() {
        let people = ["alice", "bob", "carol", "zoe@example.com"];
        assert_eq!(question("bbo", &["bob", "bob"]), "; did you mean \"bob\"?");
        assert_eq!(question("Alcie", &people), "; did you mean \"alice\"?");
        assert_eq!(question("zoe", &people), "; did you mean \"zoe@example.com\"?");
        assert_eq!(question("newcomer", &people), "");
        assert_eq!(question("al", &people), "");
        assert_eq!(question("room", &["rooma", "roomb", "roomc", "roomd"]).matches("room").count(), 3);
    }
}
