//! Generates a table of the web client's built files in `dist/`, each with its compressed variants if they exist. This
//! script does not build the client: `dist` is checked in, and may be empty.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() {
    println!("cargo::rerun-if-changed=dist");
    println!("cargo::rerun-if-changed=build.rs");
    let dist = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("set by cargo")).join("dist");
    let mut files = BTreeSet::new();
    collect_files(&dist, "", &mut files);
    let mut table = "&[\n".to_owned();
    for name in files.iter().filter(|name| !is_compressed(name, &files)) {
        let bytes = fs::read(dist.join(name)).expect("a file of dist can be read");
        // The path is resolved at compile time, so the generated table stays valid if the source tree is moved.
        let include = |name: &str| {
            format!("include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {:?}))", format!("/dist/{name}"))
        };
        let compressed_variant = |extension: &str| {
            let name = format!("{name}.{extension}");
            if files.contains(&name) { format!("Some({})", include(&name)) } else { "None".to_owned() }
        };
        // Writing into a string cannot fail.
        let _ = writeln!(
            table,
            "    File {{ name: {name:?}, tag: \"{:032x}\", plain: {}, brotli: {}, gzip: {} }},",
            digest(&bytes),
            include(name),
            compressed_variant("br"),
            compressed_variant("gz"),
        );
    }
    table.push(']');
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("set by cargo"));
    fs::write(out.join("files.rs"), table).expect("cargo's folder can be written");
}

/// Recursively adds the non-hidden files in `folder`, as paths relative to `dist`.
fn collect_files(folder: &Path, prefix: &str, files: &mut BTreeSet<String>) {
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let entry = entry.expect("a folder of dist can be read");
        let name = entry.file_name().into_string().expect("names in dist are UTF-8");
        if name.starts_with('.') {
            continue;
        }
        let path = format!("{prefix}{name}");
        if entry.path().is_dir() {
            collect_files(&entry.path(), &format!("{path}/"), files);
        } else {
            files.insert(path);
        }
    }
}

/// Whether `name` is the compressed variant of another file.
fn is_compressed(name: &str, files: &BTreeSet<String>) -> bool {
    [".br", ".gz"].iter().any(|extension| name.strip_suffix(extension).is_some_and(|plain| files.contains(plain)))
}

/// 128-bit FNV-1a. It distinguishes versions of a file and is reproducible across builds. It need not resist attacks.
fn digest(bytes: &[u8]) -> u128 {
    bytes.iter().fold(0x6c62_272e_07bb_0142_62b8_2175_6295_c58d, |hash: u128, byte| {
        (hash ^ u128::from(*byte)).wrapping_mul(0x0100_0000_0000_0000_0000_013b)
    })
}
