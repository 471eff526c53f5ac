//! An in-memory snapshot of the source tree's text files.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context;

/// Folders that contain no project sources.
const SKIPPED: [&str; 4] = [".git", "target", "data", "node_modules"];
/// The compiler output of the TypeScript SDK, which is not checked in.
const BUILD_OUTPUT: [&str; 2] = ["sdk/typescript/dist", "sdk/typescript/build"];
/// The folders that are generated from the `.proto` files.
const GENERATED: [&str; 3] = ["/src/gen/", "sdk/python/hansard/v1/", "sdk/python/hansard/_generated/"];

/// Returns whether a file is generated code. The style checks skip it: it cannot be edited, and its source is checked
/// instead.
pub fn is_generated(path: &str) -> bool {
    GENERATED.iter().any(|folder| path.contains(folder))
}

/// Text files, keyed by their `/`-separated path relative to the root.
#[derive(Debug, Default, Clone)]
pub struct Tree {
    pub files: BTreeMap<String, String>,
    /// The paths of files that are not UTF-8, such as images.
    pub others: BTreeSet<String>,
}

impl Tree {
    /// Returns the workspace's root folder.
    pub fn root() -> PathBuf {
        let here = Path::new(env!("CARGO_MANIFEST_DIR"));
        here.parent().expect("xtask is a folder of the workspace").to_owned()
    }

    /// Reads a tree from disk.
    pub fn read(root: &Path) -> anyhow::Result<Tree> {
        let mut tree = Tree::default();
        tree.add_folder(root, root)?;
        Ok(tree)
    }

    /// Builds a tree from paths and contents, for the checks' own tests.
    pub fn of(files: &[(&str, &str)]) -> Tree {
        let pairs = files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned()));
        Tree { files: pairs.collect(), ..Tree::default() }
    }

    /// Returns a file's text, if the file exists.
    pub fn get(&self, path: &str) -> Option<&str> {
        self.files.get(path).map(String::as_str)
    }

    /// Returns all files with this extension, sorted by path.
    pub fn with_extension(&self, extension: &str) -> impl Iterator<Item = (&str, &str)> {
        let suffix = format!(".{extension}");
        let files = self.files.iter().filter(move |(path, _)| path.ends_with(&suffix));
        files.map(|(path, text)| (path.as_str(), text.as_str()))
    }

    fn add_folder(&mut self, root: &Path, folder: &Path) -> anyhow::Result<()> {
        let entries = fs::read_dir(folder).with_context(|| format!("reading {}", folder.display()))?;
        for entry in entries {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if SKIPPED.contains(&name.as_ref()) || BUILD_OUTPUT.iter().any(|output| path == root.join(output)) {
                continue;
            }
            if path.is_dir() {
                self.add_folder(root, &path)?;
                continue;
            }
            let relative = path.strip_prefix(root).expect("walked from the root");
            let parts: Vec<_> = relative.iter().map(|part| part.to_string_lossy()).collect();
            if let Ok(text) = fs::read_to_string(&path) {
                self.files.insert(parts.join("/"), text);
            } else {
                self.others.insert(parts.join("/"));
            }
        }
        Ok(())
    }
}
