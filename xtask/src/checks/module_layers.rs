//! Inside a large crate, a module imports only from modules on lower floors.
//!
//! The crate's manifest lists its top-level modules from the bottom up, as `floors` under `[package.metadata]`. An import through a re-export
//! of the crate's root counts as one from the module that has the item. Methods of a type stand in the module that defines it, since a lower
//! module could otherwise call a higher one without importing it.

use std::collections::BTreeMap;

use toml::Table;

use super::imports::test_folders;
use crate::{
    finding::Finding,
    source::{Token, test_modules, tokens, without_tests},
    tree::Tree,
};

/// The crates that must list their floors. Any other may.
const LARGE: [&str; 4] = ["cli", "domain", "node", "router"];

/// Checks each crate that lists its floors; tests are left out.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let tests = test_folders(tree);
    let mut findings = vec![];
    for (path, text) in &tree.files {
        let Some(folder) = path.strip_suffix("/Cargo.toml") else { continue };
        match floors_of(text) {
            Some(floors) => findings.extend(Crate::read(tree, folder, floors, &tests).check(path)),
            None if LARGE.contains(&folder) => {
                findings.push(Finding::file(path, "list the modules as `floors` under [package.metadata]"));
            }
            None => {}
        }
    }
    findings
}

fn floors_of(manifest: &str) -> Option<Vec<String>> {
    let manifest = manifest.parse::<Table>().ok()?;
    let floors = manifest.get("package")?.get("metadata")?.get("floors")?.as_array()?;
    Some(floors.iter().filter_map(|floor| floor.as_str().map(str::to_owned)).collect())
}

struct Crate<'a> {
    floors: Vec<String>,
    /// The modules that the root declares.
    modules: Vec<&'a str>,
    /// The module behind each name that the root imports.
    re_exports: BTreeMap<&'a str, &'a str>,
    files: Vec<SourceFile<'a>>,
}

struct SourceFile<'a> {
    path: &'a str,
    /// The top-level module that it is part of.
    module: &'a str,
    /// How many times `super` leads from it to the root.
    depth: usize,
    tokens: Vec<Token<'a>>,
}

impl<'a> Crate<'a> {
    fn read(tree: &'a Tree, folder: &str, floors: Vec<String>, tests: &[String]) -> Self {
        let src = format!("{folder}/src/");
        let mut read = Crate { floors, modules: vec![], re_exports: BTreeMap::new(), files: vec![] };
        for (path, text) in tree.with_extension("rs") {
            let Some(inner) = path.strip_prefix(&src) else { continue };
            if tests.iter().any(|test| path.starts_with(test)) {
                continue;
            }
            let tokens = tokens(without_tests(text));
            if inner == "lib.rs" || inner == "main.rs" {
                read.read_root(&tokens, &test_modules(text).collect::<Vec<_>>());
            } else {
                let parts: Vec<_> = inner.trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect();
                read.files.push(SourceFile { path, module: parts[0], depth: parts.len(), tokens });
            }
        }
        read
    }

    fn read_root(&mut self, tokens: &[Token<'a>], test_modules: &[&str]) {
        let words: Vec<_> = tokens.iter().map(|token| token.text).collect();
        for statement in words.split(|word| *word == ";") {
            let start = statement.iter().position(|word| ["mod", "use"].contains(word)).unwrap_or(0);
            match statement[start..] {
                ["mod", name] if !test_modules.contains(&name) => self.modules.push(name),
                ["use", "crate" | "self", "::", module, ref names @ ..] | ["use", module, ref names @ ..] => {
                    let names = names.iter().filter(|name| name.starts_with(char::is_alphabetic));
                    self.re_exports.extend(names.map(|name| (*name, module)));
                }
                _ => {}
            }
        }
    }

    fn floor_of(&self, module: &str) -> Option<usize> {
        self.floors.iter().position(|floor| floor == module)
    }

    fn check(&self, manifest: &str) -> Vec<Finding> {
        let unlisted = self.modules.iter().filter(|module| self.floor_of(module).is_none());
        let stale = self.floors.iter().filter(|floor| !self.modules.contains(&floor.as_str()));
        let mut findings: Vec<_> = unlisted
            .map(|module| Finding::file(manifest, format!("add `{module}` to `floors`")))
            .chain(stale.map(|floor| Finding::file(manifest, format!("there is no module `{floor}`"))))
            .collect();
        for file in &self.files {
            findings.extend(self.upward_imports(file));
            findings.extend(self.foreign_methods(file));
        }
        findings
    }

    fn upward_imports(&self, file: &SourceFile<'_>) -> Vec<Finding> {
        let Some(own) = self.floor_of(file.module) else { return vec![] };
        let mut findings = vec![];
        for Token { line, text: name } in file.names_from_root() {
            let module = if self.modules.contains(&name) { name } else { self.re_exports.get(name).unwrap_or(&name) };
            if self.floor_of(module).is_some_and(|floor| floor > own) {
                let what = format!("`{}` imports from `{module}`, which is in a higher layer", file.module);
                findings.push(Finding::at(file.path, line, what));
            }
        }
        findings
    }

    fn foreign_methods(&self, file: &SourceFile<'_>) -> Vec<Finding> {
        let defines = |name| self.files.iter().any(|other| other.module == file.module && other.defines(name));
        let foreign = file.inherent_impls().into_iter().filter(|token| !defines(token.text));
        let what = |name| format!("`{name}` is not a type of `{}`: write functions that take it", file.module);
        foreign.map(|token| Finding::at(file.path, token.line, what(token.text))).collect()
    }
}

impl<'a> SourceFile<'a> {
    /// The first name of each path that starts at the crate's root.
    fn names_from_root(&self) -> Vec<Token<'a>> {
        let upwards = ["super", "::"].repeat(self.depth);
        let mut names = vec![];
        for start in 0..self.tokens.len() {
            let rest = &self.tokens[start..];
            let Some(rest) = after(rest, &["crate", "::"]).or_else(|| after(rest, &upwards)) else { continue };
            let Some(group) = after(rest, &["{"]) else {
                names.extend(rest.first());
                continue;
            };
            let mut depth = 1;
            let mut is_first = true;
            for token in group {
                if depth == 1 && is_first {
                    names.push(*token);
                }
                is_first = token.text == ",";
                depth += i32::from(token.text == "{") - i32::from(token.text == "}");
                if depth == 0 {
                    break;
                }
            }
        }
        names
    }

    /// The type of each `impl Type {`.
    fn inherent_impls(&self) -> Vec<Token<'a>> {
        let starts = (1..self.tokens.len())
            .filter(|&at| self.tokens[at].text == "impl" && [";", "}", "]"].contains(&self.tokens[at - 1].text));
        let heads = starts.filter_map(|at| self.tokens[at + 1..].split(|token| token.text == "{").next());
        // A macro's `impl $name` is for whoever calls the macro.
        let inherent = heads.filter(|head| !head.iter().any(|token| ["for", "$"].contains(&token.text)));
        let named = inherent.filter_map(|head| {
            let mut depth = 0;
            let outside_generics = head.iter().take_while(|token| token.text != "where").filter(|token| {
                depth += i32::from(token.text == "<") - i32::from(token.text == ">");
                depth == 0 && token.text != ">"
            });
            outside_generics.last().copied()
        });
        named.collect()
    }

    /// Whether it defines the type, by hand or as an argument of a macro.
    fn defines(&self, name: &str) -> bool {
        let by_hand = |pair: &[Token<'_>]| ["struct", "enum", "trait"].contains(&pair[0].text) && pair[1].text == name;
        let by_macro = |three: &[Token<'_>]| three[0].text == "!" && three[2].text == name;
        self.tokens.windows(2).any(by_hand) || self.tokens.windows(3).any(by_macro)
    }
}

/// What follows these words, if the tokens begin with them.
fn after<'t, 'a>(tokens: &'t [Token<'a>], words: &[&str]) -> Option<&'t [Token<'a>]> {
    let (head, rest) = tokens.split_at_checked(words.len())?;
    head.iter().map(|token| token.text).eq(words.iter().copied()).then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MANIFEST: &str = "[package.metadata]\nfloors = ['low', 'high']";
    const ROOT: &str = "mod high;\npub mod low;\npub use high::{Roof, Tile as Slate};\n#[cfg(test)]\nmod kit;";
    const UPWARDS: &str = "`low` imports from `high`, which is in a higher layer";

    fn found(path: &str, text: &str) -> Vec<String> {
        let path = format!("node/src/{path}");
        let tree = Tree::of(&[("node/Cargo.toml", MANIFEST), ("node/src/lib.rs", ROOT), (&path, text)]);
        check(&tree).into_iter().map(|finding| finding.what).collect()
    }

    #[test]
    fn refuses_an_import_upwards_however_it_is_written() {
        for (path, text) in [
            ("low.rs", "use crate::high::Roof;"),
            ("low.rs", "use crate::{\n    low::{a, b},\n    high,\n};"),
            ("low.rs", "fn a() { crate::Slate::new() }"),
            ("low/mod.rs", "pub use super::high::Roof;"),
            ("low/cellar.rs", "use super::super::Roof;"),
        ] {
            assert_eq!(found(path, text), [UPWARDS], "{text}");
        }
    }

    #[test]
    fn accepts_imports_downwards_and_those_of_tests() {
        for (path, text) in [
            ("high.rs", "use crate::low::Wall;"),
            ("low/cellar.rs", "use super::high;\nuse crate::{low::{high}};"),
            ("low.rs", "/// See [`crate::high`].\nconst A: &str = \"crate::high\";"),
            ("low.rs", "#[cfg(test)]\nmod tests {\n    use crate::high::Roof;\n}"),
        ] {
            assert_eq!(found(path, text), [""; 0], "{text}");
        }
    }

    #[test]
    fn refuses_methods_on_a_type_of_another_module() {
        let own = "struct Roof<T>(T);\nimpl<T: Into<u8>> Roof<T> {}\nimpl Drop for Wall {}\nfn a(_: impl Wall) {}";
        assert_eq!(found("high.rs", own), [""; 0]);
        let foreign = found("high.rs", "use crate::low::Wall;\nimpl<'a> Wall<'a> {}");
        assert_eq!(foreign, ["`Wall` is not a type of `high`: write functions that take it"]);
    }

    #[test]
    fn the_list_has_exactly_the_modules() {
        assert_eq!(found("lib.rs", "mod low;\nmod attic;"), ["add `attic` to `floors`", "there is no module `high`"]);
        assert_eq!(check(&Tree::of(&[("node/Cargo.toml", ""), ("storage/Cargo.toml", "")])).len(), 1);
    }
}
