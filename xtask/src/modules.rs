//! The modules of a crate and the imports between them, without test code.

use std::collections::BTreeMap;

use crate::{
    source::{Token, test_files, tokens, without_tests},
    tree::Tree,
};

/// A chain of re-exports that is longer than this is assumed to be circular.
const MAX_RE_EXPORTS: usize = 8;

/// The names from the crate's root to a module or item. The root's path is empty.
pub type ModulePath<'a> = Vec<&'a str>;

/// The source files of one crate, by module.
pub struct Modules<'a>(pub BTreeMap<ModulePath<'a>, Module<'a>>);

/// One source file.
pub struct Module<'a> {
    /// The file's path, relative to the root of the tree.
    pub file: &'a str,
    /// The file's code, without its inline tests.
    pub tokens: Vec<Token<'a>>,
    references: Vec<Reference<'a>>,
}

/// A path in the code, or one leaf of a `use` tree.
struct Reference<'a> {
    line: usize,
    names: Vec<&'a str>,
    /// The name that a `use` brings into scope.
    alias: Option<&'a str>,
    is_re_export: bool,
}

/// One module's use of an item of another module.
pub struct Import<'m, 'a> {
    /// The file that has the import.
    pub file: &'a str,
    /// The line of the import, from 1.
    pub line: usize,
    /// The closest module that contains both sides.
    pub parent: &'m [&'a str],
    /// The child of `parent` that contains the import, or `self` for the parent's own file.
    pub from: &'a str,
    /// The child of `parent` that contains the item, or `self` for the parent's own file.
    pub to: &'a str,
}

impl<'a> Modules<'a> {
    /// Reads the crate whose manifest is in `folder`.
    pub fn read(tree: &'a Tree, folder: &str) -> Self {
        let (src, tests) = (format!("{folder}/src/"), test_files(tree));
        let files = tree.with_extension("rs").filter(|(file, _)| !tests.iter().any(|test| file.starts_with(test)));
        let modules = files.filter_map(|(file, text)| {
            let path = match file.strip_prefix(&src)?.trim_end_matches(".rs").trim_end_matches("/mod") {
                "lib" | "main" => vec![],
                inner => inner.split('/').collect(),
            };
            let tokens = tokens(without_tests(text));
            Some((path, Module { file, references: references(&tokens), tokens }))
        });
        Self(modules.collect())
    }

    /// Returns the names of the modules directly below `parent`.
    pub fn children(&self, parent: &[&str]) -> Vec<&'a str> {
        let paths = self.0.keys().filter_map(|path| path.split_last());
        paths.filter(|(_, start)| *start == parent).map(|(name, _)| *name).collect()
    }

    /// Returns all imports. An import through a re-export counts for the module that defines the item. A module that
    /// re-exports from its own children does not depend on them.
    pub fn imports(&self) -> Vec<Import<'_, 'a>> {
        let mut imports = vec![];
        for (from, module) in &self.0 {
            for reference in &module.references {
                let Some(to) = self.resolve(from, &reference.names, MAX_RE_EXPORTS) else { continue };
                let names_ancestor = from.starts_with(&to) && to.last() == reference.names.last();
                if to == *from || names_ancestor || (reference.is_re_export && to.starts_with(from)) {
                    continue;
                }
                let shared = from.iter().zip(&to).take_while(|(from, to)| from == to).count();
                let child = |path: &[&'a str]| path.get(shared).copied().unwrap_or("self");
                let (file, line) = (module.file, reference.line);
                imports.push(Import { file, line, parent: &from[..shared], from: child(from), to: child(&to) });
            }
        }
        imports
    }

    /// Returns the module that `names` leads to from `start`, or `None` if it is in another crate.
    fn resolve(&self, start: &[&'a str], names: &[&'a str], re_exports: usize) -> Option<ModulePath<'a>> {
        let mut path = start.to_vec();
        for (position, &name) in names.iter().enumerate() {
            match name {
                "crate" => path.clear(),
                "super" => _ = path.pop()?,
                "self" => {}
                _ if self.0.contains_key(&[&path[..], &[name]].concat()) => path.push(name),
                _ => {
                    let mut references = self.0.get(&path).into_iter().flat_map(|module| &module.references);
                    let Some(import) = references.find(|reference| reference.alias == Some(name)) else {
                        return (position > 0).then_some(path);
                    };
                    let names = [&import.names[..], &names[position + 1..]].concat();
                    return self.resolve(&path, &names, re_exports.checked_sub(1)?);
                }
            }
        }
        Some(path)
    }
}

fn references<'a>(tokens: &[Token<'a>]) -> Vec<Reference<'a>> {
    let mut references = vec![];
    let mut rest = tokens;
    let mut previous = "";
    while let Some((first, after)) = rest.split_first() {
        let length = if first.text == "use" {
            let tree = after.split(|token| token.text == ";").next().unwrap_or_default();
            references.extend(use_leaves(tree, ["pub", ")"].contains(&previous)));
            1 + tree.len()
        } else {
            let is_segment = |pair: &&[Token<'_>; 2]| pair[0].text == "::" && is_name(pair[1].text);
            let segments = after.as_chunks().0.iter().take_while(is_segment).map(|pair| pair[1].text);
            let names: Vec<_> = [first.text].into_iter().chain(segments).collect();
            let length = 2 * names.len() - 1;
            // In `pub(in crate::shard)`, the path is not an import.
            if names.len() > 1 && is_name(first.text) && !(previous == "in" && is_visibility(rest, length)) {
                references.push(Reference { line: first.line, names, alias: None, is_re_export: false });
            }
            length
        };
        (previous, rest) = (first.text, &rest[length..]);
    }
    references
}

fn is_visibility(path: &[Token<'_>], length: usize) -> bool {
    path.get(length).is_some_and(|token| token.text == ")")
}

/// Flattens a `use` tree: `a::{b, c as d}` becomes `a::b` and `a::c`.
fn use_leaves<'a>(tree: &[Token<'a>], is_re_export: bool) -> Vec<Reference<'a>> {
    let mut leaves = vec![];
    let mut names = vec![];
    // The length of `names` at each open brace.
    let mut prefixes = vec![];
    for (at, token) in tree.iter().enumerate() {
        let next = |offset: usize| tree.get(at + offset).map_or(",", |token| token.text);
        match token.text {
            "{" => prefixes.push(names.len()),
            "}" => _ = prefixes.pop(),
            "," => names.truncate(prefixes.last().copied().unwrap_or(0)),
            "::" | "as" => {}
            _ if at > 0 && tree[at - 1].text == "as" => {}
            name => {
                names.extend((name != "self" || names.is_empty()).then_some(name));
                if next(1) != "::" {
                    let alias = if next(1) == "as" { Some(next(2)) } else { names.last().copied() };
                    leaves.push(Reference { line: token.line, names: names.clone(), alias, is_re_export });
                }
            }
        }
    }
    leaves
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_alphabetic() || c == '_')
}
