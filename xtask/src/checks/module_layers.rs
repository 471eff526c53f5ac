//! Checks the imports between the modules of a large crate (ADR 25).
//!
//! The crate's manifest has the rules under `[package.metadata]`:
//!
//! - `layers.crate` lists the top-level modules from lowest to highest, and `layers.NAME` lists the children of the
//!   top-level module `NAME`. A module may not import from a higher layer.
//! - `acyclic` lists top-level modules, or `crate`, that must not contain an import cycle at any depth.

use std::collections::BTreeSet;

use toml::{Table, Value};

use crate::{
    finding::Finding,
    modules::{Import, Modules},
    source::Token,
    tree::Tree,
};

/// The crates that must list their layers. Any other crate may.
const LARGE: [&str; 4] = ["cli", "domain", "node", "router"];

/// Checks each crate that has such rules. Tests may import from any layer.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = vec![];
    for (manifest, text) in &tree.files {
        let Some(folder) = manifest.strip_suffix("/Cargo.toml") else { continue };
        let table: Table = text.parse().unwrap_or_default();
        let metadata = |key| table.get("package")?.get("metadata")?.get(key);
        let layers = metadata("layers").and_then(Value::as_table);
        if layers.is_none() && LARGE.contains(&folder) {
            findings.push(Finding::file(manifest, "list the modules under [package.metadata.layers]"));
        }
        if layers.is_none() && metadata("acyclic").is_none() {
            continue;
        }
        let modules = Modules::read(tree, folder);
        let imports = modules.imports();
        for (key, list) in layers.into_iter().flatten() {
            let (parent, list) = (module_path(key), strings(list));
            findings.extend(list_errors(&list, &modules.children(&parent), key).map(|e| Finding::file(manifest, e)));
            findings.extend(upward_imports(&imports, &parent, &list));
        }
        for key in metadata("acyclic").map(strings).unwrap_or_default() {
            let root = module_path(key);
            if !modules.0.contains_key(&root) {
                findings.push(Finding::file(manifest, format!("there is no module `{key}`")));
            }
            findings.extend(cycles(&imports, &root));
        }
        if layers.is_some() {
            findings.extend(foreign_methods(&modules));
        }
    }
    findings
}

fn strings(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

fn module_path(key: &str) -> Vec<&str> {
    if key == "crate" { vec![] } else { vec![key] }
}

fn list_errors(list: &[&str], children: &[&str], key: &str) -> impl Iterator<Item = String> {
    let unlisted = children.iter().filter(|child| !list.contains(child));
    let stale = list.iter().filter(|layer| !children.contains(layer));
    unlisted
        .map(move |child| format!("add `{child}` to `layers.{key}`"))
        .chain(stale.map(|layer| format!("there is no module `{layer}`")))
}

fn upward_imports(imports: &[Import<'_, '_>], parent: &[&str], list: &[&str]) -> Vec<Finding> {
    let layer = |module| list.iter().position(|layer| *layer == module);
    let siblings = imports.iter().filter(|import| import.parent == parent);
    let upward = siblings.filter(|import| layer(import.from).zip(layer(import.to)).is_some_and(|(from, to)| from < to));
    let finding = |Import { file, line, from, to, .. }: &Import<'_, '_>| {
        Finding::at(file, *line, format!("`{from}` imports from `{to}`, which is in a higher layer"))
    };
    upward.map(finding).collect()
}

/// Reports each pair of modules below `root` whose import is part of a cycle.
fn cycles(imports: &[Import<'_, '_>], root: &[&str]) -> Vec<Finding> {
    let mut edges = BTreeSet::new();
    let below_root = imports.iter().filter(|import| import.parent.starts_with(root));
    let distinct: Vec<_> = below_root.filter(|import| edges.insert((import.parent, import.from, import.to))).collect();
    let is_circular = |import: &&Import<'_, '_>| {
        let mut reached = BTreeSet::from([import.to]);
        let mut pending = vec![import.to];
        while let Some(module) = pending.pop() {
            let next = edges.iter().filter(|(parent, from, _)| (*parent, *from) == (import.parent, module));
            pending.extend(next.map(|(_, _, to)| *to).filter(|to| reached.insert(to)));
        }
        reached.contains(import.from)
    };
    let finding = |Import { file, line, from, to, .. }: &Import<'_, '_>| {
        Finding::at(file, *line, format!("`{from}` imports from `{to}`, which closes an import cycle"))
    };
    distinct.into_iter().filter(is_circular).map(finding).collect()
}

/// Reports methods on a type of another top-level module. Lower layers could call them without an import.
fn foreign_methods(modules: &Modules<'_>) -> Vec<Finding> {
    let mut findings = vec![];
    for (path, module) in &modules.0 {
        let Some(top) = path.first() else { continue };
        for Token { line, text: name } in inherent_impls(&module.tokens) {
            let mut own = modules.0.iter().filter(|(other, _)| other.first() == Some(top));
            if !own.any(|(_, other)| defines(&other.tokens, name)) {
                let message = format!("`{name}` is not a type of `{top}`: write functions that take it");
                findings.push(Finding::at(module.file, line, message));
            }
        }
    }
    findings
}

/// Returns the type of each `impl Type {`.
fn inherent_impls<'a>(tokens: &[Token<'a>]) -> Vec<Token<'a>> {
    let starts =
        (1..tokens.len()).filter(|&at| tokens[at].text == "impl" && [";", "}", "]"].contains(&tokens[at - 1].text));
    let heads = starts.filter_map(|at| tokens[at + 1..].split(|token| token.text == "{").next());
    // In a macro, `impl $name` belongs to the macro's caller.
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

/// Returns whether the code defines the type, directly or as the first argument of a macro.
fn defines(tokens: &[Token<'_>], name: &str) -> bool {
    let directly = |pair: &[Token<'_>]| ["struct", "enum", "trait"].contains(&pair[0].text) && pair[1].text == name;
    let by_macro = |three: &[Token<'_>]| three[0].text == "!" && three[2].text == name;
    tokens.windows(2).any(directly) || tokens.windows(3).any(by_macro)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MANIFEST: &str = "[package.metadata]\nacyclic = ['high']\nlayers.crate = ['low', 'high']\n";
    const ROOT: &str = "mod high;\npub mod low;\npub use high::{Roof, Tile as Slate};\n#[cfg(test)]\nmod kit;";
    const UPWARDS: &str = "`low` imports from `high`, which is in a higher layer";

    fn findings_with(manifest: &str, files: &[(&str, &str)]) -> Vec<String> {
        let mut tree = Tree::of(&[("node/Cargo.toml", &format!("{MANIFEST}{manifest}"))]);
        for (path, text) in [("lib.rs", ROOT), ("low/mod.rs", ""), ("high.rs", ""), ("kit.rs", "")].iter().chain(files)
        {
            tree.files.insert(format!("node/src/{path}"), (*text).to_owned());
        }
        check(&tree).into_iter().map(|finding| finding.message).collect()
    }

    fn findings(path: &str, text: &str) -> Vec<String> {
        findings_with("", &[(path, text)])
    }

    #[test]
    fn upward_import_is_reported_in_every_syntax() {
        for (path, text) in [
            ("low/mod.rs", "use crate::high::Roof;"),
            ("low/mod.rs", "use crate::{\n    low::{a, b},\n    high,\n};"),
            ("low/mod.rs", "fn a() { crate::Slate::new() }"),
            ("low/mod.rs", "pub use super::high::Roof;"),
            ("low/cellar.rs", "use super::super::Roof;"),
        ] {
            assert_eq!(findings(path, text), [UPWARDS], "{text}");
        }
    }

    #[test]
    fn downward_imports_and_test_imports_are_accepted() {
        for (path, text) in [
            ("high.rs", "use crate::low::Door;"),
            ("low/cellar.rs", "use super::high;\nuse crate::{low::{high}};"),
            ("low/mod.rs", "/// See [`crate::high`].\nconst A: &str = \"crate::high\";"),
            ("low/mod.rs", "#[cfg(test)]\nmod tests {\n    use crate::high::Roof;\n}"),
        ] {
            assert_eq!(findings(path, text), [""; 0], "{text}");
        }
    }

    #[test]
    fn nested_layers_are_enforced() {
        let files = [("low/a.rs", "use super::b::B;"), ("low/b.rs", "")];
        assert_eq!(findings_with("layers.low = ['b', 'a']", &files), [""; 0]);
        let upward = "`a` imports from `b`, which is in a higher layer";
        assert_eq!(findings_with("layers.low = ['a', 'b']", &files), [upward]);
    }

    #[test]
    fn cycle_is_reported_only_in_acyclic_modules() {
        let cycle = |top: &str| {
            let [parent, a, b] = ["in", "in/a", "in/b"].map(|name| format!("{top}/{name}.rs"));
            findings_with("", &[(&parent, "pub use a::A;"), (&a, "use super::b::B;"), (&b, "use super::A;")])
        };
        assert_eq!(cycle("low"), [""; 0]);
        assert_eq!(
            cycle("high"),
            [
                "`a` imports from `b`, which closes an import cycle",
                "`b` imports from `a`, which closes an import cycle"
            ]
        );
    }

    #[test]
    fn parent_that_calls_its_child_cannot_be_imported_by_it() {
        let with_parent = |text| findings_with("", &[("high.rs", text), ("high/a.rs", "use super::Context;")]);
        assert_eq!(with_parent("pub use a::run;\nstruct Context;"), [""; 0]);
        assert_eq!(with_parent("struct Context;\nfn main() { a::run() }").len(), 2);
    }

    #[test]
    fn methods_on_foreign_types_are_reported() {
        let own = "struct Roof<T>(T);\nimpl<T: Into<u8>> Roof<T> {}\nimpl Drop for Door {}\nfn a(_: impl Door) {}";
        assert_eq!(findings("high.rs", own), [""; 0]);
        let foreign = findings("high.rs", "use crate::low::Door;\nimpl<'a> Door<'a> {}");
        assert_eq!(foreign, ["`Door` is not a type of `high`: write functions that take it"]);
    }

    #[test]
    fn layer_list_must_match_the_modules() {
        assert_eq!(findings("attic.rs", ""), ["add `attic` to `layers.crate`"]);
        assert_eq!(findings_with("layers.low = ['attic']", &[]), ["there is no module `attic`"]);
        assert_eq!(check(&Tree::of(&[("node/Cargo.toml", ""), ("storage/Cargo.toml", "")])).len(), 1);
    }
}
